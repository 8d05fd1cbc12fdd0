package diag_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/diag"
)

// figuresOfUnit are functions of draws: those that a unit does not change, and those that it changes as it does the draws.
var figuresOfUnit = []struct {
	name  string
	power float64 // of the unit, in the figure
	moves bool    // with an offset
	f     func(x [][]float64) float64
}{
	{"RHat", 0, false, diag.RHat},
	{"GelmanRubin", 0, false, diag.GelmanRubin},
	{"SplitGelmanRubin", 0, false, diag.SplitGelmanRubin},
	{"NestedRHat", 0, false, func(x [][]float64) float64 { return diag.NestedRHat(x, 2) }},
	{"ESSBulk", 0, false, diag.ESSBulk},
	{"ESSTail", 0, false, diag.ESSTail},
	{"ESSMean", 0, false, diag.ESSMean},
	{"ESSSD", 0, false, diag.ESSSD},
	{"EBFMI", 0, false, func(x [][]float64) float64 { return diag.EBFMI(x)[1] }},
	{"Autocorrelation", 0, false, func(x [][]float64) float64 { return diag.Autocorrelation(x[0])[1] }},
	{"MCSEMean", 1, false, diag.MCSEMean},
	{"MCSESD", 1, false, diag.MCSESD},
	{"summary's SD", 1, false, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).SD }},
	{"summary's MCSEMean", 1, false, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).MCSEMean }},
	{"summary's MCSESD", 1, false, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).MCSESD }},
	{"summary's ESSBulk", 0, false, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).ESSBulk }},
	{"summary's Mean", 1, true, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).Mean }},
	{"summary's Median", 1, true, func(x [][]float64) float64 { return diag.Summarise(x, 0.9).Median }},
	{"HPDI's width", 1, false, func(x [][]float64) float64 { low, high := diag.HPDI(x, 0.9); return high - low }},
	{"HPDI's low end", 1, true, func(x [][]float64) float64 { low, _ := diag.HPDI(x, 0.9); return low }},
}

// TestUnits: a posterior in another unit, or about another origin, has the same R-hat, ESS and E-BFMI, and its errors, spreads and
// places are in that unit.
func TestUnits(t *testing.T) {
	x := mapped(ar1Chains(12, 4, 301, 0.4), func(_, _ int, v float64) float64 { return math.Exp(v / 2) })
	for _, c := range []struct{ unit, offset, tolerance float64 }{
		{1e-300, 0, 1e-9}, {1e-170, 0, 1e-9}, {1e-17, 0, 1e-9}, {1e-10, 0, 1e-9}, {1e10, 0, 1e-9}, {1e200, 0, 1e-9}, {1e305, 0, 1e-9},
		{1, 1e6, 1e-7}, {1e-6, 5000, 1e-4}, {1e-300, 1e-290, 1e-3}, {1e200, -1e210, 1e-3}, // the offsets leave 10, 6 and 5 digits of a spread
	} {
		y := mapped(x, func(_, _ int, v float64) float64 { return v*c.unit + c.offset })
		for _, figure := range figuresOfUnit {
			tolerance := c.tolerance
			if figure.name == "RHat" {
				tolerance = max(tolerance, 2e-3) // the two draws about the median are equally far from it but for rounding, which orders them
			}
			want := figure.f(x)
			if figure.power == 1 {
				want *= c.unit
			}
			if figure.moves {
				want += c.offset
			}
			if got := figure.f(y); !(math.Abs(got-want) <= tolerance*math.Abs(want)) {
				t.Errorf("%s of draws times %g plus %g is %v, want %v", figure.name, c.unit, c.offset, got, want)
			}
		}
	}
}

// TestConstantButForRounding: draws that differ in their last digits have no distribution to estimate: they are their ESS.
func TestConstantButForRounding(t *testing.T) {
	for _, unit := range []float64{1e-200, 1, 1e200} {
		x := mapped(normalChains(4, 2, 100), func(_, _ int, v float64) float64 {
			if v > 0 {
				return 3 * unit
			}
			return 3 * unit * (1 + 0x1p-52)
		})
		if ess := diag.ESSMean(x); ess != 200 {
			t.Errorf("ESSMean of 200 draws that are equal but for rounding is %v", ess)
		}
	}
}

// TestRatiosOffset: importance ratios are known up to a constant; their weights do not depend on it.
func TestRatiosOffset(t *testing.T) {
	x := normalChains(8, 1, 1000)[0]
	want, shape := diag.PSIS(x, 1)
	for _, offset := range []float64{-1e6, 700, 1e6} {
		y := mapped([][]float64{x}, func(_, _ int, v float64) float64 { return v + offset })[0]
		got, k := diag.PSIS(y, 1)
		if math.Abs(k-shape) > 1e-6 || math.Abs(got[17]-want[17]) > 1e-6 {
			t.Errorf("ratios plus %g: shape %v, want %v; a weight %v, want %v", offset, k, shape, got[17], want[17])
		}
	}
}
