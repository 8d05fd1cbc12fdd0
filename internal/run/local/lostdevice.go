package local

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/engine"
)

// explainLostDevice adds the remedy to the error of a device that has failed in the run in dir, which is "" for a run in
// memory. It returns other errors unchanged.
func explainLostDevice(err error, dir string) error {
	const otherwise = "If it fails again, try another device or the engine wasm"
	switch {
	case !errors.As(err, new(*engine.DeviceLostError)):
		return err
	case dir == "":
		return fmt.Errorf("%w\nOnly a new process can use the device again. %s", err, otherwise)
	}
	return fmt.Errorf("%w\nThe draws so far are kept: drey resume %s continues the run in a new process. %s", err, dir, otherwise)
}
