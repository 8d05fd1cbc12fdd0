package diag_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/diag"
)

// TestStreamAgreesWithSummary: the live ESS is near the summary's, early and late in a run, on healthy, slow and stuck
// chains. The median ratio is within the bias of plain batch means at shortBatch, 25 %, and a third for the noise of
// two estimates from few effective draws. Single runs have heavy tails, because the stream chooses between two
// estimators by a test: 3 of 400 "slow" ones were off by a factor of 3 to 3.6, and 3 of 60 "many slow" ones by 2.
func TestStreamAgreesWithSummary(t *testing.T) {
	shift := func(by float64) func(c, _ int, x float64) float64 {
		return func(c, _ int, x float64) float64 { return x + by*float64(c%2) }
	}
	for _, c := range []struct {
		name   string
		chains int
		phi    float64
		change func(c, t int, x float64) float64
	}{
		{"independent", 4, 0, shift(0)},
		{"antithetic", 4, -0.3, shift(0)},
		{"correlated", 4, 0.7, shift(0)},
		{"slow", 4, 0.97, shift(0)},
		{"very slow", 4, 0.998, shift(0)},
		{"many slow", 64, 0.99, shift(0)},
		{"two modes", 8, 0, shift(30)},
		{"two modes, two chains", 2, 0, shift(30)},
		{"two modes, many chains", 128, 0.5, shift(30)},
		{"modes that overlap", 4, 0, shift(1)},
		{"a trend", 4, 0, func(_, t int, x float64) float64 { return x + float64(t)/50 }},
	} {
		for _, draws := range []int{400, 1000, 3200} {
			var ratios []float64
			for seed := range uint64(max(5, 60/c.chains)) {
				x := mapped(ar1Chains(100*seed+1, c.chains, draws, c.phi), c.change)
				s := streamed(t, [][][]float64{x}, c.chains, 1, 50)
				for i := range x {
					x[i] = x[i][:s.Draws()]
				}
				ratios = append(ratios, s.Parameter(0).ESS/diag.ESSMean(x))
			}
			slices.Sort(ratios)
			least, median, most := ratios[0], ratios[len(ratios)/2], ratios[len(ratios)-1]
			t.Logf("%s, %d draws: live over summary %.2f (%.2f to %.2f)", c.name, draws, median, least, most)
			if !(math.Abs(math.Log(median)) < math.Log(1.25*4/3) && least > 1.0/5 && most < 3) {
				t.Errorf("%s, %d draws: the live ESS is %.2f times the summary's (%.2f to %.2f)", c.name, draws, median, least, most)
			}
		}
	}
}

// TestStuckChainsGainNothing: chains that never meet have an ESS of at most their number, from the first block on. The
// summary's bulk ESS is up to twice that, since ranks have no gap between the modes.
func TestStuckChainsGainNothing(t *testing.T) {
	const chains = 8
	for _, blocks := range []int{1, 2, 3, 5, 20, 64, 200} {
		x := mapped(normalChains(1, chains, 50*blocks), func(c, _ int, x float64) float64 { return x + 34*float64(c%2) })
		live, bulk := streamed(t, [][][]float64{x}, chains, 1, 50).Parameter(0).ESS, diag.ESSBulk(x)
		if !(live <= chains*1.01 && live > bulk/2.5) {
			t.Errorf("after %d blocks the live ESS is %.1f, the summary's %.1f", blocks, live, bulk)
		}
	}
}

// TestStreamOfStuckSuperchains: many short chains that remember the starts of their superchains count as ManyChains
// counts them.
func TestStreamOfStuckSuperchains(t *testing.T) {
	const chains, superchains = 256, 16
	for _, apart := range []float64{0, 3} {
		x := mapped(normalChains(1, chains, 20), func(c, _ int, x float64) float64 { return x + apart*float64(c/superchains%2) })
		_, want := diag.ManyChains(x, superchains)
		got := streamed(t, [][][]float64{x}, superchains, 8, 10).Parameter(0).ESS
		if limit := 3 * math.Sqrt(2.0/(superchains-1)); !(math.Abs(math.Log(got/want)) < limit) { // ManyChains' own error
			t.Errorf("superchains %v apart: the live ESS is %.0f, the summary's %.0f", apart, got, want)
		}
	}
}
