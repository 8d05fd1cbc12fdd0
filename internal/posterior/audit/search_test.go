package audit_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// recordOf returns the record of an audit.
func recordOf(t *testing.T, target audit.Target, o audit.Options) *store.ModeSearch {
	t.Helper()
	return testmodels.Must(testmodels.Audit(t, target, o).Record())
}

// modesOf is recordOf with the default options.
func modesOf(t *testing.T, run *bundle.Reduced, s *structure.Structure, seed uint64) *store.ModeSearch {
	t.Helper()
	return recordOf(t, testmodels.Target(run, s), testmodels.AuditOptions(run, seed))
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
			testmodels.CheckSecondMode(t, modes, "x", n-1, -math.Abs(math.Log(weight/(1-weight))), 0.15)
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
	modes := modesOf(t, run, testmodels.FirstGlobal(0, size), 1)
	if modes.NotMade != "" || !audit.Dominant(modes) || modes.Optima != 1 {
		t.Fatalf("got %+v", modes)
	}
}

// TestOneElementIsNotNear: the mean of the squared distances would hide it among the others.
func TestOneElementIsNotNear(t *testing.T) {
	const size = 1000
	run := testmodels.RunOf(func(c *model.Context) { c.Plate("i", size).Sample("x", dist.StudentT(5, 0, 1)) })
	s := testmodels.FirstGlobal(0, size)
	p := testmodels.Problem(t, run, s)
	m := p.Polish(p.FindMode())
	for distance, want := range map[float64]bool{1: true, 5: false} {
		g := *m.Normal
		if g.Mean = vec.Moved(g.Mean, 7, distance*g.SD[7]); audit.Near(p, m, &g) != want {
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

// TestFailedSearchesCheckNothing has a density that is finite only around its mode. Each start tries 100 points, and so
// gets there with a probability of 10⁻⁴.
func TestFailedSearchesCheckNothing(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 20).Sample("x", dist.Normal(0, 0.05))
		c.Factor("wall", tensor.Sub(1.0, x.Square()).Log().Sum())
	})
	modes := modesOf(t, run, testmodels.FirstGlobal(20, 0), 1)
	if !strings.Contains(modes.NotMade, "other modes") || modes.Failed == 0 {
		t.Errorf("got %+v", modes)
	}
}

// TestOneBimodalElement has no global parameter, and one element of many is an equal mixture of unit normals at ±4.
// The first search ends between them.
func TestOneBimodalElement(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		x := c.Plate("i", 120).Sample("x", dist.Normal(0, 1)).Take(0, 0).Mul(4.0)
		c.Factor("peaks", x.Add(x.Mul(-2.0).Softplus())) // log 2·cosh
	})
	testmodels.CheckSecondMode(t, modesOf(t, run, testmodels.FirstGlobal(0, 120), 1), "x", 0, 0, 0.2)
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

// TestPreciseCrossedEffects has so little noise that only the priors identify the difference of two factors' means. All
// searches must end at the one mode, and the intercept must have its whole variance.
func TestPreciseCrossedEffects(t *testing.T) {
	const levels, rows = 200, 4000
	g := testmodels.NewGenerator(1)
	effects, y, user, item := g.Normals(2*levels, 1), g.Normals(rows, 0.01), make([]int32, rows), make([]int32, rows)
	for i := range y {
		user[i], item[i] = int32(i%levels), g.Int32N(levels)
		y[i] += effects[user[i]] + effects[levels+item[i]]
	}
	run := testmodels.RunOf(func(c *model.Context) {
		mean, sigma := c.Sample("intercept", dist.Normal(0, 5)), c.Sample("sigma", dist.HalfNormal(1))
		mean = mean.Add(c.Plate("user", levels).Sample("u", dist.Normal(0, 1)).Take(user, 0))
		mean = mean.Add(c.Plate("item", levels).Sample("v", dist.Normal(0, 1)).Take(item, 0))
		c.Factor("y", dist.Normal(mean, sigma).LogProb(tensor.Lift(y)).Sum())
	})
	s, graph := testmodels.FirstGlobal(2, 2*levels), sparse.NewBuilder(2*levels)
	for i := range y {
		graph.Add(user[i], levels+item[i])
		s.Group[levels+item[i]] = 1
	}
	s.Graph = graph.Graph()
	a := testmodels.DefaultAudit(t, run, s)
	p, m := a.Heaviest()
	if want := math.Sqrt(2.0 / levels); p.Exact() || !(math.Abs(m.Deviation[0]/want-1) < 0.03) {
		t.Errorf("the intercept's sd is %v, want %v; complete factor: %v", m.Deviation[0], want, p.Exact())
	}
	if modes := testmodels.Must(a.Record()); modes.Optima != 1 || modes.NotMade != "" {
		t.Errorf("got %+v", modes)
	}
}

func TestManyFactorsKeepBothSigns(t *testing.T) {
	run, s := testmodels.ManyFactors(func(c *model.Context) tensor.Value {
		mu := c.Sample("mu", dist.Normal(0.1, 2))
		c.Factor("sign", mu.Square().Sub(1.0).Square().Mul(-20.0))
		return mu.Square().Sub(1.0)
	})
	// The prior favours +1 by the factor exp(2 · 0.1 / 2²).
	testmodels.CheckSecondMode(t, modesOf(t, run, s, 1), "mu", 0, -0.05, 0.5)
}

// TestPeakAtWallIsReported has nearly all its mass against a wall, where no search from afar can converge.
func TestPeakAtWallIsReported(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		u := c.Sample("scale", dist.LogNormal(0, 100)).Log()
		ramp := tensor.Select(u.Lt(9.0), u.Sub(5.5).Mul(3000.0), math.Inf(-1))
		c.Factor("prior", dist.Normal(0, 1).LogProb(u).LogAddExp(ramp))
	})
	target, o := testmodels.Target(run, testmodels.FirstGlobal(1, 0)), testmodels.AuditOptions(run, 1)
	if modes := recordOf(t, target, o); len(modes.Others) != 1 || !(modes.Others[0].Parameters[0].Main > 8000) {
		t.Errorf("a scout should reach the wall: got %+v", modes)
	}
	o.Budget.Scouts = 0
	modes := recordOf(t, testmodels.Target(run, testmodels.FirstGlobal(1, 0)), o)
	if len(modes.Others) != 1 || !math.IsNaN(float64(modes.Others[0].LogMassRatio)) || !(modes.Others[0].Parameters[0].Value > 200) {
		t.Errorf("got %+v", modes)
	}
}
