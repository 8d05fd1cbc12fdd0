package engines

import (
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/store"
)

// Usage returns an engine's counts, summed over its devices. They are zero unless it is an engine.Metered.
func Usage(e engine.Engine) (sum store.DeviceUsage) {
	metered, ok := e.(engine.Metered)
	if !ok {
		return sum
	}
	for _, u := range metered.Usage() {
		sum = sum.Add(store.DeviceUsage{
			Calls:           u.Calls,
			BytesToDevice:   u.BytesToDevice,
			BytesFromDevice: u.BytesFromDevice,
			BusySeconds:     store.Float(u.Busy.Seconds()),
		})
	}
	return sum
}
