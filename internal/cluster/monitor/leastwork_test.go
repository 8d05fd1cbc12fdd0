package monitor

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// evenSteps are 16 chains of 300 draws, whose trajectories all have the same length.
type evenSteps struct {
	verdict.Draws
	steps   float64
	centred bool
}

func (d evenSteps) Run() *store.Run {
	return &store.Run{Schema: store.Schema{SampleStats: true, Sites: []store.Site{{Centred: d.centred}}}}
}

func (d evenSteps) Statistic(string, store.Phase) ([][]float64, error) {
	return slices.Repeat([][]float64{slices.Repeat([]float64{d.steps}, 300)}, 16), nil
}

// TestLeastGradients finds the first draw with enough gradients. Later draws, which may be stored already, must not count.
func TestLeastGradients(t *testing.T) {
	for _, c := range []struct {
		kernel     string
		ess, steps float64
		thin       uint32
		want       uint64
	}{
		{"lockstep", 400, 1, 1, 250}, {"lockstep", 400, 2, 1, 125}, {"lockstep", 0, 2, 0, 125}, {"lockstep", 1000, 2, 1, 125},
		{"lockstep", 100, 2, 1, 32}, {"lockstep", 400, 2, 5, 25}, {"nuts", 400, 2, 1, 0},
	} {
		m := &transport.Manifest{Chains: 16, Thin: c.thin, Stop: transport.StopRule{ESS: c.ess}}
		m.Kernel.Name = c.kernel
		for draws := range uint64(300) {
			if got, err := explored(evenSteps{steps: c.steps}, m, draws); err != nil || got != (draws >= c.want) {
				t.Fatalf("%+v: %v, %v after %d draws", c, got, err, draws)
			}
		}
	}
}

func TestCentredEffectsNeedMoreDraws(t *testing.T) {
	m := &transport.Manifest{Chains: 16}
	m.Kernel.Name = "lockstep"
	for draws, want := range map[uint64]bool{249: false, 250: true} {
		if got, err := explored(evenSteps{steps: 8, centred: true}, m, draws); err != nil || got != want {
			t.Errorf("%v, %v after %d draws", got, err, draws)
		}
	}
}

// TestLeastWorkOfAnyKernel: it depends on the number of chains. Runs that record no rule keep the one that they began with.
func TestLeastWorkOfAnyKernel(t *testing.T) {
	const recorded = `{"stop_rule": {"ess": 400}}`
	for _, c := range []struct {
		chains uint32
		about  string
		want   float64
	}{{16, recorded, minTransitions}, {15, recorded, 0}, {16, "{}", 0}} {
		m := &transport.Manifest{Chains: c.chains, About: []byte(c.about)}
		m.Kernel.Name = "split"
		if got := leastWork(m, minTransitions); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
