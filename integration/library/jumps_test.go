package library

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A peak is a component of a normal mixture in two dimensions.
type peak struct{ weight, x, y, sd float64 }

func (p peak) logDensity(x, y float64) float64 {
	return math.Log(p.weight/(p.sd*p.sd)) - (math.Pow(x-p.x, 2)+math.Pow(y-p.y, 2))/(2*p.sd*p.sd)
}

func samplePeaks(t *testing.T, peaks []peak, options ...drey.Option) *drey.Posterior {
	t.Helper()
	mixture := func(c *model.Context, _ struct{}) {
		prior := dist.Normal(0, 1)
		x, y := c.Sample("x", prior), c.Sample("y", prior)
		var terms []any
		for _, p := range peaks {
			terms = append(terms, dist.Normal(p.x, p.sd).LogProb(x).Add(dist.Normal(p.y, p.sd).LogProb(y)).Add(math.Log(p.weight)))
		}
		c.Factor("peaks", tensor.Stack(0, terms...).LogSumExp().Sub(prior.LogProb(x)).Sub(prior.LogProb(y)))
	}
	p, err := drey.Sample(t.Context(), mixture, nil, append(options, drey.Seed(testseed.Shift(1)))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

// checkShare compares the share of the draws that meet a condition with a probability.
func checkShare(t *testing.T, name string, chains int, met []bool, want float64) {
	t.Helper()
	indicator, share := make([]float64, len(met)), 0.0
	for i, is := range met {
		if is {
			indicator[i] = 1
			share += 1 / float64(len(met))
		}
	}
	ess := diag.ESSMean(slices.Collect(slices.Chunk(indicator, len(met)/chains)))
	if !(ess > float64(len(met))/4 && math.Abs(share-want) < 4.5*math.Sqrt(want*(1-want)/ess)) {
		t.Errorf("%s has %.3f of the draws with an ESS of %.0f, want %.3f", name, share, ess, want)
	}
}

// TestJumpsReachAllModes has modes of different widths, one of them far beyond the dispersed starts.
func TestJumpsReachAllModes(t *testing.T) {
	peaks := []peak{{0.6, -1.5, 0, 0.2}, {0.3, 1, 1, 0.3}, {0.1, 9, -7, 0.25}}
	for _, chains := range []int{1, 4} {
		p := samplePeaks(t, peaks, drey.Chains(chains), drey.Draws(4000/chains))
		x, y := slices.Concat(p.Draws("x").Chains()...), slices.Concat(p.Draws("y").Chains()...)
		lp, mode := slices.Concat(p.SampleStats("lp").Chains()...), slices.Concat(p.SampleStats("mode").Chains()...)
		for k, c := range peaks {
			in := make([]bool, len(x))
			for i := range x {
				in[i] = math.Hypot(x[i]-c.x, y[i]-c.y) < 6*c.sd
				isCentral := math.Hypot(x[i]-c.x, y[i]-c.y) < c.sd
				want := c.logDensity(x[i], y[i]) - math.Log(2*math.Pi)
				if isCentral && (mode[i] != float64(k) || math.Abs(lp[i]-want) > 1e-6) {
					t.Fatalf("draw %d has the mode %v and lp %v, want %d and %v", i, mode[i], lp[i], k, want)
				}
			}
			checkShare(t, "a peak", chains, in, c.weight)
		}
	}
}

// TestJumpsFindSmallBasins has parameters in large units, and a third mode that is narrow and on no axis through the others.
func TestJumpsFindSmallBasins(t *testing.T) {
	p := samplePeaks(t, []peak{{0.4, -100, -280, 20}, {0.4, 210, 210, 20}, {0.2, 700, -700, 7}})
	var inThird []bool
	for _, x := range slices.Concat(p.Draws("x").Chains()...) {
		inThird = append(inThird, x > 500)
	}
	checkShare(t, "the narrow peak", 4, inThird, 0.2)
}

// TestJumpsFindNeedle has half of its mass in a narrow mode, which lies far off the line through the other two.
func TestJumpsFindNeedle(t *testing.T) {
	p := samplePeaks(t, []peak{{0.5, -252, -86.6, 2.8}, {0.11, 55.3, -245.9, 17.8}, {0.39, -180.5, -250.3, 16.9}})
	var inNeedle []bool
	for _, y := range slices.Concat(p.Draws("y").Chains()...) {
		inNeedle = append(inNeedle, y > -120)
	}
	checkShare(t, "the needle", 4, inNeedle, 0.5)
}

// TestJumpsCombineLocalModes has two effects with two modes each. The search meets only three of the four combinations.
func TestJumpsCombineLocalModes(t *testing.T) {
	effects := func(c *model.Context, _ struct{}) {
		u := c.Plate("group", 30).Sample("u", dist.Normal(0, 0.3))
		c.Sample("other", dist.Normal(0, 1))
		pair := u.Slice(0, 0, 2)
		odds := dist.Normal([]float64{4, 5}, 0.2).LogProb(pair).Sub(dist.Normal(0, 0.3).LogProb(pair)).Add(math.Log(0.5))
		c.Factor("second modes", odds.Softplus().Sum())
	}
	p, err := drey.Sample(t.Context(), effects, nil, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	var both []bool
	second := slices.Concat(p.Draws("u").Chains(1)...)
	for i, first := range slices.Concat(p.Draws("u").Chains(0)...) {
		both = append(both, first > 2 && second[i] > 2)
	}
	checkShare(t, "the mode of both", 4, both, 1.0/9)
}

// TestJumpsBetweenUnequalSigns: mirror images with different weights are no symmetry.
func TestJumpsBetweenUnequalSigns(t *testing.T) {
	p := samplePeaks(t, []peak{{0.4, -3, 0, 0.5}, {0.6, 3, 0, 0.5}})
	var positive []bool
	for _, x := range slices.Concat(p.Draws("x").Chains()...) {
		positive = append(positive, x > 0)
	}
	checkShare(t, "the positive mode", 4, positive, 0.6)
}

// TestNoJumpsBetweenLabels: the two modes are each other's relabelling.
func TestNoJumpsBetweenLabels(t *testing.T) {
	p := samplePeaks(t, []peak{{0.5, -1, 1.5, 0.1}, {0.5, 1.5, -1, 0.1}}, drey.Draws(300))
	for _, chain := range p.Draws("x").Chains() {
		if slices.Max(chain)-slices.Min(chain) > 1.5 {
			t.Error("a chain has changed its labels")
		}
	}
}

// TestNoJumpsBetweenLabelsWithFactorPriors has a mixture whose priors are factors, as those in a loop of Stan are.
func TestNoJumpsBetweenLabelsWithFactorPriors(t *testing.T) {
	for _, summed := range []bool{false, true} { // the likelihood of a hidden Markov model is one term
		mixture := func(c *model.Context, _ struct{}) {
			mu := c.Plate("component", 2).Sample("mu", dist.Normal(0, 10))
			y := vec.Vector([]float64{-1.2, -1, -0.9, -0.8, 3.8, 4, 4.1, 4.3})
			likelihood := dist.Normal(y, 0.3).LogProb(mu.At(0)).LogAddExp(dist.Normal(y, 0.3).LogProb(mu.At(1)))
			centres := []float64{0, 1}
			if summed {
				likelihood, centres = likelihood.Sum(), []float64{0, 0}
			}
			c.Factor("prior", dist.Normal(centres, 3).LogProb(mu))
			c.Factor("likelihood", likelihood)
		}
		p, err := drey.Sample(t.Context(), mixture, nil, drey.Seed(testseed.Shift(1)), drey.Draws(300))
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		for _, chain := range p.Draws("mu").Chains(0) {
			if slices.Max(chain)-slices.Min(chain) > 3 {
				t.Errorf("summed is %v: a chain has changed its labels", summed)
			}
		}
	}
}
