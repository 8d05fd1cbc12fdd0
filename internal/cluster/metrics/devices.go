package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drey-sampler/drey/internal/engine"
)

// WatchDevices exports the memory and the busy time of each device of a worker's engine, if it is an engine.Metered.
func (m *Metrics) WatchDevices(e engine.Engine) {
	metered, ok := e.(engine.Metered)
	if !ok {
		return
	}
	limit := engine.DevicesOf(e).Memory
	for device := range metered.Usage() {
		labels := prometheus.Labels{"device": strconv.Itoa(device)}
		busy := prometheus.CounterOpts{
			Name:        "drey_worker_device_busy_seconds_total",
			Help:        "Time during which at least one of this worker's calls ran on a device.",
			ConstLabels: labels,
		}
		m.registry.MustRegister(prometheus.NewCounterFunc(busy, func() float64 { return metered.Usage()[device].Busy.Seconds() }))
		inUse := prometheus.GaugeOpts{
			Name:        "drey_worker_device_memory_bytes",
			Help:        "Memory that this worker's arrays take on a device.",
			ConstLabels: labels,
		}
		m.registry.MustRegister(prometheus.NewGaugeFunc(inUse, func() float64 { return float64(metered.MemoryInUse(device)) }))
		if limit > 0 {
			most := prometheus.GaugeOpts{
				Name:        "drey_worker_device_memory_limit_bytes",
				Help:        "Memory that this worker may allocate on a device.",
				ConstLabels: labels,
			}
			m.registry.MustRegister(prometheus.NewGaugeFunc(most, func() float64 { return float64(engine.DevicesOf(e).Memory) }))
		}
	}
}
