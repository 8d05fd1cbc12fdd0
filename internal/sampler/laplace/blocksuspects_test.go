package laplace

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSuspectsOfExcludedSites has data whose variance is as likely signal as noise. The pilot must ask for the search for
// modes even if no stored site shows the second one.
func TestSuspectsOfExcludedSites(t *testing.T) {
	y := make([]float64, 200)
	for i := range y {
		y[i] = 2 * math.Sqrt2 * math.Erfinv(float64(2*i+1)/float64(len(y))-1)
	}
	run := runOf(func(c *model.Context) {
		c.Sample("apart", dist.Normal(0, 1))
		noise, signal := c.Sample("noise", dist.LogNormal(-1.6, 0.35)), c.Sample("signal", dist.LogNormal(-1.6, 0.35))
		c.Factor("y", dist.Normal(standard(c, "z", len(y)).Mul(signal), noise).LogProb(tensor.Lift(y)).Sum())
	})
	for _, stored := range []int{1, 3} {
		o := options(run, 1)
		o.Sites, o.Starts = o.Sites[:stored], [][]float64{append([]float64{0, 0.7, -2.3}, make([]float64, len(y))...)}
		r, err := FitBlocks(t.Context(), run, must(structure.FindCut(run.Bundle)), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Ends == nil || (r.Suspects != nil) != (stored > 1) {
			t.Errorf("%d stored sites: %d starts for the search, and the suspects %+v", stored, len(r.Ends), r.Suspects)
		}
	}
}

// TestSeparateChains moves one of the chains away. It is a suspect if it is far, unless its density is negligible.
func TestSeparateChains(t *testing.T) {
	for _, c := range []struct {
		shift, logDensity float64
		want              int
	}{{0, 0, 0}, {2, -1, 0}, {50, -1, 1}, {50, -1e4, 0}} {
		var pilot blockPilot
		r := rand.New(rand.NewPCG(1, 2))
		for i := range 6 * pilotChains {
			s := state{q: make([]float64, 2), position: []float64{r.NormFloat64(), r.NormFloat64()}}
			if i%pilotChains == 3 {
				s.position[1], s.value = s.position[1]+c.shift, c.logDensity
			}
			pilot.window = append(pilot.window, s)
		}
		pilot.chains = pilot.window[:pilotChains]
		found := pilot.separateChains()
		if len(found) != c.want || c.want > 0 && math.Abs(found[0].other[1]-found[0].main[1]-c.shift) > 2 {
			t.Errorf("%+v: %d suspects, or at the wrong place", c, len(found))
		}
	}
}
