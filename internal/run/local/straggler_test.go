package local

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
)

// at returns a chain with 1000 warmup and 1000 sampling transitions that has made the given number, at the given number
// of steps per transition in its current phase.
func at(transitions, steps int64) chainProgress {
	c := chainProgress{Status: chain.Status{Warm: transitions >= 1000, Transitions: transitions, Warmup: 1000, Leapfrogs: steps * transitions}, target: 2000}
	if c.Warm {
		c.Leapfrogs = steps * (transitions - 1000)
	}
	return c
}

// TestStraggler checks that a straggler is distinguished from chains whose posterior needs many steps, and from chains
// that have only just started.
func TestStraggler(t *testing.T) {
	quick := at(1200, 7)
	for name, c := range map[string]struct {
		chains []chainProgress
		want   int // -1: none
	}{
		"one creeps":            {[]chainProgress{quick, at(100, 900), quick, at(0, 0)}, 1},
		"half of them":          {[]chainProgress{quick, at(120, 900), at(110, 950), quick}, 2},
		"the others are done":   {[]chainProgress{at(2000, 7), at(1300, 1000)}, 1},
		"it is done":            {[]chainProgress{quick, at(2000, 1000)}, -1},
		"it has only begun":     {[]chainProgress{quick, at(60, 900)}, -1},
		"all take many":         {[]chainProgress{at(1200, 500), at(900, 1000)}, -1},
		"alone":                 {[]chainProgress{at(900, 1000)}, -1},
		"no trajectories":       {[]chainProgress{at(900, 0), at(900, 0)}, -1},
		"nothing has begun yet": {make([]chainProgress, 4), -1},
	} {
		got, times, ok := straggler(c.chains)
		if ok != (c.want >= 0) || ok && (got != c.want || times < stragglerSteps) {
			t.Errorf("%s: chain %d, %v times, %v; want %d", name, got, times, ok, c.want)
		}
	}
	for from, want := range map[string]string{"uniform": "--init prior", "prior": "--init median"} {
		if note := stragglerNote(1, 130, from); !strings.Contains(note, want) {
			t.Errorf("from %s: %s", from, note)
		}
	}
}
