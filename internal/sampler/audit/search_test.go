package audit

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// modesOf returns what a fit has learnt about the modes, whether or not it has a map.
func modesOf(t *testing.T, run *bundle.Reduced, s *structure.Structure, seed uint64) *store.ModeSearch {
	t.Helper()
	_, modes, err := laplace.Fit(t.Context(), run, s, laplace.options(run, seed))
	if err != nil && !errors.As(err, new(*transportmap.Refusal)) || modes == nil {
		t.Fatalf("no modes: %v", err)
	}
	return modes
}

// checkSecondMode checks that the only other mode has the opposite sign in one element, and the given log mass ratio.
func checkSecondMode(t *testing.T, modes *store.ModeSearch, site string, element int, logRatio, tolerance float64) {
	t.Helper()
	if len(modes.Others) != 1 {
		t.Fatalf("got the modes %+v", modes)
	}
	other := modes.Others[0]
	p := other.Parameters[0]
	if p.Site != site || p.Element != element || !(p.Main*p.Value < 0) || !(math.Abs(float64(other.LogMassRatio)-logRatio) < tolerance) {
		t.Errorf("got %+v, want the other sign of %s[%d] with the log mass ratio %.2f", other, site, element, logRatio)
	}
}

// TestModesAreWeighed hides a second mode in one global or local element. Laplace's method is exact for these modes, and
// the narrow one is the higher even where it is the lighter.
func TestModesAreWeighed(t *testing.T) {
	for _, size := range [][2]int{{1, 0}, {6, 0}, {0, 1}, {0, 2}, {1, 300}} {
		for _, weight := range []float64{0.02, 0.3, 0.9} {
			n := size[0] + size[1]
			run := testmodels.RunOf(func(c *model.Context) {
				x := c.Plate("i", n).Sample("x", dist.Normal(0, 2))
				last := x.At(n - 1)
				c.Factor("mixture", testmodels.TwoNormals(last, weight).Sub(dist.Normal(0, 2).LogProb(last)))
			})
			modes := modesOf(t, run, testmodels.FirstGlobal(size[0], size[1]), 1)
			checkSecondMode(t, modes, "x", n-1, -math.Abs(math.Log(weight/(1-weight))), 0.15)
			if main := modes.Others[0].Parameters[0].Main; (main > 0) != (weight > 0.5) {
				t.Errorf("%v parameters, weight %v: the heaviest mode is at %v", size, weight, main)
			}
		}
	}
}

// TestNegligibleModesAreIgnored gives every local element a second mode without mass, so that no search starts in the
// basin of the main mode.
func TestNegligibleModesAreIgnored(t *testing.T) {
	const size = 50
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", size).Sample("x", dist.Normal(0, 2))
		c.Factor("mixture", testmodels.TwoNormals(x, 1-1e-9).Sum())
	})
	r, modes, err := laplace.Fit(t.Context(), run, testmodels.FirstGlobal(0, size), laplace.options(run, 1))
	if err != nil || r.Multimodal || modes.Optima != 1 {
		t.Fatalf("got %+v: %v", modes, err)
	}
}

// TestOneElementIsNotNear: the mean of the squared distances would hide it among the others.
func TestOneElementIsNotNear(t *testing.T) {
	const size = 1000
	run := testmodels.RunOf(func(c *model.Context) { c.Plate("i", size).Sample("x", dist.StudentT(5, 0, 1)) })
	s := testmodels.FirstGlobal(0, size)
	p := marginal.NewProblem(laplace.open(t, run, s), &run.Manifest, s)
	m := testmodels.Must(p.FindMode())
	for distance, want := range map[float64]bool{1: true, 5: false} {
		g := *m.Normal
		if g.Mean = vec.Moved(g.Mean, 7, distance*g.SD[7]); near(p, m, &g) != want {
			t.Errorf("%v sd away: near is %v", distance, !want)
		}
	}
}

// TestProfileFindsDistantScale has nearly all its mass at a scale that no dispersed start leads to.
func TestProfileFindsDistantScale(t *testing.T) {
	for _, far := range []float64{-8, 7} {
		run := testmodels.RunOf(func(c *model.Context) {
			scale := c.Sample("scale", dist.LogNormal(0, 100))
			u := scale.Log()
			c.Factor("prior", dist.Normal(0, 1).LogProb(u).LogAddExp(dist.Normal(far, 0.5).LogProb(u).Add(4.0)))
			c.Plate("i", 20).Sample("x", dist.Normal(0, scale))
		})
		modes := modesOf(t, run, testmodels.FirstGlobal(1, 20), 1)
		if len(modes.Others) != 1 {
			t.Fatalf("got %+v", modes)
		}
		p, ratio := modes.Others[0].Parameters[0], float64(modes.Others[0].LogMassRatio)
		if p.Site != "scale" || !(math.Abs(math.Log(float64(p.Main))-far) < 0.5) || !(math.Abs(ratio+4) < 0.2) {
			t.Errorf("got %+v, want the log scale %v and the log mass ratio -4", modes.Others[0], far)
		}
	}
}

// TestManyModesAreIncomplete has a mode in every tenth of the range of the starts, each far lighter than the next.
func TestManyModesAreIncomplete(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 2).Sample("x", dist.Normal(0, 3))
		c.Factor("ripples", x.Mul(15.0).Cos().Mul(200.0).Add(x.Mul(20.0)).Sum())
	})
	if modes := modesOf(t, run, testmodels.FirstGlobal(2, 0), 1); !modes.Incomplete || modes.Searches < 20 {
		t.Errorf("got %+v", modes)
	}
}

// TestFailedSearchesCheckNothing has a density that is finite only around its mode.
func TestFailedSearchesCheckNothing(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 10).Sample("x", dist.Normal(0, 0.05))
		c.Factor("wall", tensor.Sub(1.0, x.Square()).Log().Sum())
	})
	_, modes, err := laplace.Fit(t.Context(), run, testmodels.FirstGlobal(10, 0), laplace.options(run, 1))
	if !errors.Is(err, errUnchecked) || modes.Failed == 0 {
		t.Errorf("got %+v: %v", modes, err)
	}
}

// TestChainsStartWhereTheirSearchesEnd also checks that no two chains or seeds share a start.
func TestChainsStartWhereTheirSearchesEnd(t *testing.T) {
	run, s := testmodels.Funnel()
	var seen []float64
	for _, seed := range []uint64{1, 2} {
		j, c, _, err := laplace.fit(t, run, s, laplace.options(run, seed))
		if err != nil {
			t.Fatal(err)
		}
		starts := laplace.starts(j.census, c, 4)
		for _, q := range starts {
			seen = append(seen, q[len(q)-1])
		}
		if slices.EqualFunc(j.census.Ends[0], j.census.Ends[1], func(a, b float64) bool { return a == b }) {
			t.Errorf("seed %d: two searches end at %v", seed, j.census.Ends[0])
		}
		g := testmodels.Generator{rand.New(rand.NewPCG(seed, 2))}
		for range 10 {
			u := vec.Each(g.Normals(len(c.Transformed), 1), func(x float64) float64 { return vec.Clamp(x, -marginal.StartRadius, marginal.StartRadius) })
			theta, _, _ := c.global.at(u)
			if got := c.invert(theta); !(vec.Norm(vec.Plus(got, -1, u)) < 0.05) {
				t.Errorf("the inverse of %v is %v", u, got)
			}
		}
	}
	if slices.Sort(seen); len(slices.Compact(seen)) != 8 {
		t.Errorf("8 chains start from %v", seen)
	}
}

// TestOneBimodalElement has no global parameter, and one element of many is an equal mixture of unit normals at ±4.
// The first search ends between them.
func TestOneBimodalElement(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 120).Sample("x", dist.Normal(0, 1)).Take(0, 0).Mul(4.0)
		c.Factor("peaks", x.Add(x.Mul(-2.0).Softplus())) // log 2·cosh
	})
	checkSecondMode(t, modesOf(t, run, testmodels.FirstGlobal(0, 120), 1), "x", 0, 0, 0.2)
}

// TestPlateauIsWeighed compares the mass where a scale is near 0 with quadrature, for both parameterisations. Laplace's method
// is a few tenths off for the skewed main mode. A prior that is finite at 0 leaves no plateau.
func TestPlateauIsWeighed(t *testing.T) {
	y := []float64{-3, -1.8, -1, -0.3, 0.3, 1, 1.8, 3}
	for _, shape := range []float64{0.05, 1} {
		for _, centred := range []bool{false, true} {
			run := testmodels.RunOf(func(c *model.Context) {
				tau, x := c.Sample("tau", dist.Gamma(shape, 0.05)), tensor.Value{}
				if centred {
					x = c.Plate("i", len(y)).Sample("x", dist.Normal(0, tau))
				} else {
					x = testmodels.Standard(c, "x", len(y)).Mul(tau)
				}
				c.Factor("y", dist.Normal(x, 1).LogProb(tensor.Lift(y)).Sum())
			})
			others := modesOf(t, run, testmodels.FirstGlobal(1, len(y)), 1).Others
			i := slices.IndexFunc(others, func(m store.OtherMode) bool { return m.Parameters[0].Site == "tau" && m.Parameters[0].Value < 1e-5 })
			if i >= 0 != (shape < 1) {
				t.Errorf("shape %v, centred %v: got %+v", shape, centred, others)
			}
			if i < 0 {
				continue
			}
			mass := func(from, to float64) (sum float64) {
				for u := from; u < to; u += 0.01 {
					variance := 1 + math.Exp(2*u)
					sum += math.Exp(shape*u - 0.05*math.Exp(u) - (float64(len(y))*math.Log(variance)+vec.Dot(y, y)/variance)/2)
				}
				return sum
			}
			want := math.Log(2 * mass(-300, math.Log(float64(others[i].Parameters[0].Value))) / mass(-1, 5))
			if got := float64(others[i].LogMassRatio); !(math.Abs(got-want) < 0.3) {
				t.Errorf("centred %v: the log mass ratio is %.2f, want %.2f", centred, got, want)
			}
		}
	}
}

// TestSearchLeavesInvalidOrigin has a density that is finite on an eighth of the range of dispersed starts.
func TestSearchLeavesInvalidOrigin(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) { c.Factor("wall", c.Sample("x", dist.Normal(9, 0.1)).Sub(1.5).Log()) })
	s := testmodels.FirstGlobal(1, 0)
	if m, err := marginal.NewProblem(laplace.open(t, run, s), &run.Manifest, s).FindMode(); err != nil || !m.Within([]float64{9}, 0.5) {
		t.Errorf("got %+v: %v", m, err)
	}
}
