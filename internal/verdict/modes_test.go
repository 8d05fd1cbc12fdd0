package verdict

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
)

// TestMissedModes compares draws with a main mode at 0 and another at 4, both with an sd of 1.
func TestMissedModes(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	sometimes := func(share float64) func(int, int) bool {
		return func(int, int) bool { return random.Float64() < share }
	}
	for _, c := range []struct {
		name    string
		mass    store.Float
		inOther func(chain, draw int) bool
		missed  bool
	}{
		{"negligible and never visited", 1e-9, sometimes(0), false},
		{"light, and reached only by the main mode's tail", 0.01, sometimes(0), true},
		{"light and visited", 0.01, sometimes(0.01), false},
		{"heavier than estimated, and visited often", 0.05, sometimes(0.4), false},
		{"negligible, with all draws", 1e-9, sometimes(1), true},
		{"unweighed and never visited", store.Float(math.NaN()), sometimes(0), true},
		{"unweighed and visited", store.Float(math.NaN()), sometimes(0.01), false},
		{"unweighed, with all draws", store.Float(math.NaN()), sometimes(1), true},
		{"half of the chains in each", 0.5, func(chain, _ int) bool { return chain < 2 }, true},
		{"one switch in each chain", 0.5, func(_, draw int) bool { return draw < 500 }, true},
	} {
		draws := make([][]float64, 4)
		for chain := range draws {
			for draw := range 1000 {
				x := random.NormFloat64()
				if c.inOther(chain, draw) {
					x += 4
				}
				draws[chain] = append(draws[chain], x)
			}
		}
		if m := compareMode(draws, 0, 4, float64(c.mass), false); m.Missed() != c.missed {
			t.Errorf("%s: missed is %v, with the share %v; mixed: %v", c.name, m.Missed(), m.Share, m.Mixed)
		}
	}
}

// TestModesOfOtherKernels has modes at 0 and 20, in the draws of tempering, SMC and many short chains.
func TestModesOfOtherKernels(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 3))
	independent := func(int, int) bool { return random.Float64() < 0.3 }
	first := func(n int) func(int, int) bool { return func(_, draw int) bool { return draw < n } }
	for _, c := range []struct {
		name             string
		chains, draws    int
		mass             float64
		inOther          func(chain, draw int) bool
		tempered, missed bool
	}{
		{"particles in the order of their ancestors", 4, 1000, 0.3, first(300), true, false},
		{"lighter than Laplace's method says", 4, 1000, 0.45, first(50), true, false},
		{"too light for a short run", 2, 250, 0.004, first(0), true, false},
		{"lost by the particles", 4, 1000, 0.05, first(0), true, true},
		{"negligible, with all particles", 4, 1000, 1e-9, first(1000), true, true},
		{"short chains", 128, 32, 0.3, independent, false, false},
		{"very short chains", 128, 4, 0.3, independent, false, false},
		{"chains of two draws", 512, 2, 0.3, independent, false, false},
		{"short chains that never switch", 128, 4, 0.3, func(chain, _ int) bool { return chain < 64 }, false, true},
	} {
		draws := make([][]float64, c.chains)
		for chain := range draws {
			for draw := range c.draws {
				x := random.NormFloat64()
				if c.inOther(chain, draw) {
					x += 20
				}
				draws[chain] = append(draws[chain], x)
			}
		}
		if m := compareMode(draws, 0, 20, c.mass, c.tempered); m.Missed() != c.missed {
			t.Errorf("%s: missed is %v, with the share %v; mixed: %v", c.name, m.Missed(), m.Share, m.Mixed)
		}
	}
}

// TestPeaksBetween has normal draws, and optima at 0 and 4.
func TestPeaksBetween(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	for _, c := range []struct {
		name     string
		mean, sd float64
		want     bool
	}{
		{"one wide mode", 2.7, 1.4, true},
		{"a third mode", 2, 0.2, false},
		{"the tail of the main mode", 0, 2, false},
		{"the tail of the other", 4, 2, false},
	} {
		draws := make([]float64, 4000)
		for i := range draws {
			draws[i] = c.mean + c.sd*random.NormFloat64()
		}
		if got := peaksBetween([][]float64{draws}, 0, 4); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

// TestBriefVisitsAreNotRare has one chain like that of NumPyro's hmm.py: of 1,000 draws, 400 lie beyond either centre.
func TestBriefVisitsAreNotRare(t *testing.T) {
	for visit, mixed := range map[int]bool{2: true, 5: true, 20: false} {
		var chain []float64
		for i := range 400 {
			chain = append(chain, float64(i/visit%2*6-1))
			for range 1 + i%2 {
				chain = append(chain, 2)
			}
		}
		if _, got := visits([][]float64{chain}, 0, 4); got != mixed {
			t.Errorf("visits of %d draws: mixed is %v", visit, got)
		}
	}
}

// TestSecondModeHasFewerDraws: the text is the same whichever mode the audit took for the heavier.
func TestSecondModeHasFewerDraws(t *testing.T) {
	const want = "a second mode, where z is near 6 instead of 0, with about 60 % of the two modes' mass and none of the draws"
	for _, m := range []OtherMode{
		{OtherMode: store.OtherMode{Parameters: []store.ModeParameter{{Label: "z", Main: 6, Value: 1.06e-22}}}, Mass: 0.4, Share: 1},
		{OtherMode: store.OtherMode{Parameters: []store.ModeParameter{{Label: "z", Main: 1.06e-22, Value: 6}}}, Mass: 0.6, Share: 0},
	} {
		for range 2 { // it leaves the record alone
			if got := m.String(); got != want {
				t.Error(got)
			}
		}
	}
}

func TestJumpsAreForeseen(t *testing.T) {
	other := store.OtherMode{Parameters: []store.ModeParameter{{Label: "z", Value: 6}}}
	run := &store.Run{ModeSearch: &store.ModeSearch{Others: []store.OtherMode{other}}}
	without := Foreseen(run)
	run.SampledModes = make([]store.SampledMode, 2)
	if with := Foreseen(run); len(without.Reasons) != 1 || len(with.Reasons) != 0 {
		t.Errorf("without jumps %+v, with them %+v", without, with)
	}
}

// TestLocation: two modes never look alike, whatever their units.
func TestLocation(t *testing.T) {
	for _, c := range []struct {
		value, other store.Float
		want         string
	}{
		{1.5349, -1.5, "1.53"}, {1e-22, 4, "0"}, {1996.24, 2003, "1996.2"}, {5850.2, 120, "5850"}, {999.7, 0, "999.7"},
		{2459000.514, 2459003, "2459000.5"}, {3.2e12, 1, "3.2e+12"}, {7, 7, "7"},
	} {
		if got := Location(c.value, c.other); got != c.want {
			t.Errorf("%v beside %v: got %s, want %s", c.value, c.other, got, c.want)
		}
	}
}
