package chain_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// TestTrajectoryHasItsLength checks the error for a step size too small for the requested HMC trajectory length.
func TestTrajectoryHasItsLength(t *testing.T) {
	for _, c := range []struct {
		kernel       chain.Kernel
		step, jitter float64
		length       float64
		refused      bool
	}{
		{chain.HMC, 1e-6, 0, 6.28, true},
		{chain.HMC, 0, 0, 1e9, false}, // warmup finds a step size, and the summary reports the result
		{chain.HMC, 1, 0, 65536, false},
		{chain.HMC, 1, 0.1, 65536, true},
		{chain.NUTS, 1e-6, 0, 6.28, false},
	} {
		cfg := chain.DefaultConfig()
		cfg.Kernel, cfg.StepSize, cfg.TrajectoryLength, cfg.TrajectoryJitter = c.kernel, c.step, c.length, c.jitter
		if err := cfg.CheckTrajectory(); (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
