package perdraw

import (
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
)

// UseDevice makes open stand for the engine of any run until the end of a test, and the device pay for any work.
func UseDevice(t *testing.T, open func() (engine.Engine, error)) {
	opened, pays := openEngine, devicePays
	openEngine = func(string, float64) (engine.Engine, error) { return open() }
	devicePays = func(Work, int) bool { return true }
	t.Cleanup(func() { openEngine, devicePays = opened, pays })
}
