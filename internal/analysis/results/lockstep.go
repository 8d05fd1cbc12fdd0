package results

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// Lockstep describes the warmup of a run whose chains warmed up in lockstep.
type Lockstep struct {
	Gradients int `json:"warmup_gradients"` // sequential ones
	Replaced  int `json:"replaced_chains"`  // by copies of others
	// OtherMode is the log mass of another mode that warmup found, relative to the sampled one; NaN if it found none.
	OtherMode store.Float `json:"other_mode"`
	NUTS      bool        `json:"nuts"` // warmup handed the chains over to NUTS
}

// LacksWarmupMode reports whether warmup found a mode that the draws lack, unless the audit has shown it to be negligible.
func (s *Summary) LacksWarmupMode() bool {
	return s.Lockstep != nil && verdict.LacksWarmupMode(s.Run, float64(s.Lockstep.OtherMode))
}

// lockstepOf reads a Lockstep from the statistics, which repeat it in every draw; nil if there are no draws. depths are
// the tree depths.
func lockstepOf(read func(name string) ([][]float64, error), depths [][]float64) (*Lockstep, error) {
	var first []float64
	for _, name := range []string{"warmup_gradients", "replaced_chains", "other_mode"} {
		chains, err := read(name)
		if err != nil || len(chains) == 0 || len(chains[0]) == 0 {
			return nil, err
		}
		first = append(first, chains[0][0])
	}
	return &Lockstep{Gradients: int(first[0]), Replaced: int(first[1]), OtherMode: store.Float(first[2]), NUTS: countAtLeast(depths, 1) > 0}, nil
}

// plannedWarmup returns the most warmup transitions per chain. It is 0 in lockstep, where warmup counts gradients instead.
func (s *Summary) plannedWarmup() int {
	if settings.TraitsOf(s.Run.Settings.Kernel).Lockstep {
		return 0
	}
	return s.Run.Settings.Warmup
}

// lockstepObject returns the value of "lockstep" in the JSON, or nil.
func (s *Summary) lockstepObject() any {
	if s.Lockstep == nil {
		return nil
	}
	return s.Lockstep
}
