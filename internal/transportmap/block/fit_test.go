package block

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A mapCase is a linear predictor of caseRows normal observations, and the forms of its stages.
type mapCase struct {
	predictor func(c *model.Context, g testmodels.Generator) tensor.Value
	forms     []stageForm
	// exact says that x is normal given θ and that the map can follow it, so that z is standard normal.
	exact bool
}

const caseRows = 240

func matrix(g testmodels.Generator, rows, columns int) *tensor.Array {
	return tensor.ArrayOf(tensor.F64, []int{rows, columns}, g.Normals(rows*columns, 1))
}

// levels assigns the rows to groups.
func levels(g testmodels.Generator, groups int) []int32 {
	out := make([]int32, caseRows)
	for i := range out {
		out[i] = int32(g.IntN(groups))
	}
	return out
}

// slopes returns the predictor of correlated random slopes.
func slopes(c *model.Context, g testmodels.Generator, name string, terms, groups int) tensor.Value {
	sd := c.Plate(name+"term", terms).Sample(name+"sd", dist.LogNormal(0, 0.3))
	effects := c.Sample(name+"L", dist.LKJCholesky(terms, 2)).Mul(sd.ExpandDims(1)).MatMul(testmodels.Standard(c, name, terms, groups))
	return effects.Take(levels(g, groups), 1).Mul(matrix(g, terms, caseRows)).Sum(0)
}

// packedSlopes is slopes in the coordinates of PyMC's LKJCholeskyCov. The standard deviations have exponential priors, and
// the data put them near 0.
func packedSlopes(c *model.Context, g testmodels.Generator) tensor.Value {
	const terms, groups = 3, 20
	packed := c.Plate("entry", terms*(terms+1)/2).Sample("packed", dist.Normal(0, 100))
	var rows []any
	for k, from := 0, 0; k < terms; k, from = k+1, from+k+1 {
		logDiagonal := packed.Slice(0, from+k, from+k+1)
		row := transportmap.Join(packed.Slice(0, from, from+k), logDiagonal.Exp())
		sd := row.Square().Sum().Sqrt()
		c.Factor(fmt.Sprint("row", k), logDiagonal.Sum().Mul(2.0).Sub(sd.Log().Mul(float64(k+1))).Sub(sd))
		rows = append(rows, row.Pad(0.0, []int{0}, []int{terms - 1 - k}).Reshape(1, terms))
	}
	effects := tensor.Concat(0, rows...).MatMul(testmodels.Standard(c, "z", terms, groups))
	return effects.Take(levels(g, groups), 1).Mul(matrix(g, terms, caseRows)).Sum(0)
}

func scaled(c *model.Context, name string, size int) tensor.Value {
	return testmodels.Standard(c, name, size).Mul(c.Sample(name+"sd", dist.LogNormal(0, 0.3)))
}

func gaussianProcess(c *model.Context, g testmodels.Generator, points int) tensor.Value {
	x := tensor.Lift(g.Normals(points, 2))
	kernel := x.ExpandDims(1).Sub(x).Abs().Neg().Div(c.Sample("length", dist.LogNormal(0, 0.3))).Exp()
	return kernel.Cholesky().MatMul(testmodels.Standard(c, "z", points)).Take(levels(g, points), 0)
}

var mapCases = map[string]mapCase{
	"correlated slopes":      {func(c *model.Context, g testmodels.Generator) tensor.Value { return slopes(c, g, "z", 3, 20) }, []stageForm{manyBlocks}, true},
	"few groups":             {func(c *model.Context, g testmodels.Generator) tensor.Value { return slopes(c, g, "z", 2, 6) }, []stageForm{denseBlock}, true},
	"packed Cholesky factor": {packedSlopes, []stageForm{manyBlocks}, true},
	"one group":              {func(c *model.Context, g testmodels.Generator) tensor.Value { return slopes(c, g, "z", 2, 1) }, []stageForm{denseBlock}, true},
	"two levels": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		return scaled(c, "z", 2).Take(levels(g, 2), 0)
	}, []stageForm{denseBlock}, true},
	"centred": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		prior := dist.Normal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.LogNormal(0, 0.3)))
		return c.Plate("group", 30).Sample("x", prior).Take(levels(g, 30), 0)
	}, []stageForm{manyBlocks}, true},
	"lognormal": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		prior := dist.LogNormal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.LogNormal(0, 0.3)))
		return c.Plate("group", 30).Sample("x", prior).Take(levels(g, 30), 0)
	}, []stageForm{manyBlocks}, false},
	"separate sites of the same groups": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		levels := levels(g, 30)
		return scaled(c, "a", 30).Take(levels, 0).Add(scaled(c, "b", 30).Take(levels, 0).Mul(g.Normals(caseRows, 1)))
	}, []stageForm{manyBlocks}, true},
	"scaled row by row": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		sd := c.Plate("term", 2).Sample("sd", dist.LogNormal(0, 0.3))
		smooth := tensor.Lift(matrix(g, caseRows, 5)).MatMul(testmodels.Standard(c, "b", 5))
		return sd.At(0).Mul(testmodels.Standard(c, "a", 8).Take(levels(g, 8), 0)).Add(smooth.Mul(sd.At(1)))
	}, []stageForm{denseBlock}, true},
	"sites joined before their prior": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		group, flat := c.Plate("group", 15), dist.Normal(0, 1e4)
		a, b, levels := group.Sample("a", flat).Reshape(1, 15), group.Sample("b", flat).Reshape(1, 15), levels(g, 15)
		root := c.Sample("L", dist.LKJCholesky(2, 2)).Mul(c.Sample("sd", dist.LogNormal(0, 0.3)))
		c.Factor("prior", root.TriangularSolve(tensor.Concat(0, a, b), true, false).Square().Sum().Mul(-0.5).Sub(root.Diagonal().Log().Sum().Mul(15.0)))
		return a.At(0).Take(levels, 0).Add(b.At(0).Take(levels, 0).Mul(g.Normals(caseRows, 1)))
	}, []stageForm{manyBlocks}, true},
	"mean subtracted before scaling": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		z := testmodels.Standard(c, "z", 12)
		return z.Sub(z.Mean()).Mul(c.Sample("sd", dist.LogNormal(0, 0.3))).Take(levels(g, 12), 0)
	}, []stageForm{denseBlock}, true},
	"means of components subtracted before scaling": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		z, component := testmodels.Standard(c, "z", 12), slices.Repeat([]int32{0, 1, 2}, 4)
		means := tensor.Lift(make([]float64, 3)).ScatterAdd(0, component, z).Div(4.0)
		return z.Sub(means.Take(component, 0)).Mul(c.Sample("sd", dist.LogNormal(0, 0.3))).Take(levels(g, 12), 0)
	}, []stageForm{denseBlock}, true},
	"random walk": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		return testmodels.Standard(c, "z", 50).Cumsum(0).Mul(c.Sample("sd", dist.LogNormal(-2, 0.3))).Take(levels(g, 50), 0)
	}, []stageForm{eigenBlock}, true},
	"smooths": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		design := func(columns int) tensor.Value { return tensor.Lift(matrix(g, caseRows, columns)) }
		return design(8).MatMul(scaled(c, "a", 8)).Add(design(30).MatMul(scaled(c, "b", 30)))
	}, []stageForm{denseBlock}, true},
	"relatedness matrix": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		root := tensor.Lift(matrix(g, 50, 50)).Tril(0).Mul(0.2)
		return root.MatMul(testmodels.Standard(c, "z", 50)).Mul(c.Sample("sd", dist.LogNormal(0, 0.3))).Take(levels(g, 50), 0)
	}, []stageForm{eigenBlock}, true},
	"Gaussian process": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		return gaussianProcess(c, g, 14)
	}, []stageForm{denseBlock}, true},
	"effects of rows, added to a smooth": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		return tensor.Lift(matrix(g, caseRows, 8)).MatMul(scaled(c, "a", 8)).Add(scaled(c, "z", caseRows))
	}, []stageForm{denseBlock, manyBlocks}, false},
	"crossed slopes and coefficients": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		return slopes(c, g, "a", 2, 14).Add(slopes(c, g, "b", 2, 18)).Add(tensor.Lift(matrix(g, caseRows, 2)).MatMul(testmodels.Standard(c, "beta", 2)))
	}, []stageForm{denseBlock, manyBlocks, manyBlocks}, false},
	"relatedness matrix and groups": {func(c *model.Context, g testmodels.Generator) tensor.Value {
		root := tensor.Lift(matrix(g, 50, 50)).Tril(0).Mul(0.2)
		related := root.MatMul(testmodels.Standard(c, "z", 50)).Mul(c.Sample("sd", dist.LogNormal(0, 0.3))).Take(levels(g, 50), 0)
		return related.Add(scaled(c, "a", 30).Take(levels(g, 30), 0)).Add(c.Sample("intercept", dist.Normal(0, 1)))
	}, []stageForm{denseBlock, eigenBlock, manyBlocks}, false},
}

func (b mapCase) run() *bundle.Reduced {
	run := testmodels.RunOf(func(c *model.Context) {
		g := testmodels.NewGenerator(1)
		mean := b.predictor(c, g)
		c.Factor("y", dist.Normal(mean, c.Sample("sigma", dist.LogNormal(0, 0.3))).LogProb(tensor.Lift(g.Normals(caseRows, 1.5))).Sum())
	})
	if site := run.Manifest.Site("packed"); site != nil {
		site.Constraint = structure.PackedCholesky
	}
	return run
}

func fit(t *testing.T, run *bundle.Reduced, o transportmap.Options) (*transportmap.Result, []audit.Candidate, error) {
	return Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), o)
}

func tunedPilot(t *testing.T, run *bundle.Reduced) (*fitter, *transportmap.Result) {
	t.Helper()
	d := testmodels.Open(t, run, testmodels.Must(polarStructure(run)))
	b := testmodels.Must(openCutModel(d, run, testmodels.Must(structure.FindCut(run.Bundle)), vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}))
	c := newFitter(b, run, transportmap.Options{})
	r, err := c.tune()
	if err != nil || d.Err != nil {
		t.Fatal(err, d.Err)
	}
	return c, r
}

// TestBlockMap checks each form of stage: its inverse, its stored program against the pilot's, its determinant against
// differences, and that it marginalises a normal model.
func TestBlockMap(t *testing.T) {
	for name, b := range mapCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := b.run()
			c, r := tunedPilot(t, run)
			var forms []stageForm
			for _, s := range c.stages {
				forms = append(forms, s.form)
			}
			if !slices.Equal(forms, b.forms) || r.Steps > 5 {
				t.Errorf("the stages have the forms %v, want %v; a draw takes %.1f steps", forms, b.forms, r.Steps)
			}
			checkMap(t, c, run, b.exact, 3)
		})
	}
}

// checkMap makes those checks at some random points.
func checkMap(t *testing.T, c *fitter, run *bundle.Reduced, exact bool, points int) {
	fresh := testmodels.Must(c.trace(4))
	m := testmodels.Must(transportmap.Decode(testmodels.Must(fresh.Encode())))
	mapped, unstored := testmodels.Must(m.Apply(run)), testmodels.Must(fresh.Apply(run))
	density, forward := testmodels.Evaluator(mapped.LogDensity, mapped.Columns), testmodels.Forward(m, mapped)
	if run.Manifest.Dimension > 1000 { // the interpreter would take seconds for a Jacobian
		forward = func(q []float64) (position, logDet []float64) {
			s := c.state(vec.Plus(c.metric.centre, 1, c.metric.Push(q)))
			return s.Position, []float64{s.Value - c.unmapped(s.Position).Value}
		}
	}
	var valueErrors, logDetErrors []float64
	for range points {
		q := c.Normals(run.Manifest.Dimension)
		s := c.state(vec.Plus(c.metric.centre, 1, c.metric.Push(q)))
		value, gradient := density(q)
		if want := c.metric.Pull(s.Gradient); !(vec.Norm(vec.Plus(gradient, -1, want)) < 1e-7*vec.Norm(want)) {
			t.Errorf("the program's gradient is %v, and the pilot's %v", gradient, want)
		}
		if _, before := testmodels.Evaluator(unstored.LogDensity, unstored.Columns)(q); !slices.Equal(before, gradient) {
			t.Error("storing the map changes the bits of the gradient")
		}
		if back := c.moved([]pilot.State{s})[0].Q; !(vec.Norm(vec.Plus(back, -1, s.Q)) < 1e-6) {
			t.Errorf("the inverse gives %v, want %v", back, s.Q)
		}
		if k := len(c.globals); exact && !(vec.Norm(vec.Plus(s.Gradient[k:], 1, s.Q[k:])) < 0.01) {
			t.Errorf("z is not standard normal: the gradient at %v is %v", s.Q[k:], s.Gradient[k:])
		}
		valueErrors, logDetErrors = append(valueErrors, value[0]-s.Value), append(logDetErrors, testmodels.LogDetError(forward, q))
	}
	if !(slices.Max(valueErrors)-slices.Min(valueErrors) < 1e-7 && slices.Max(logDetErrors)-slices.Min(logDetErrors) < 1e-5) {
		t.Errorf("the errors of the density, %v, and of the log determinant, %v, are not constant", valueErrors, logDetErrors)
	}
}

func TestBlockMapIsRepeatable(t *testing.T) {
	run := mapCases["centred"].run()
	encoded := func() []byte {
		r, _, err := fit(t, run, testmodels.MapOptions(1))
		return testmodels.Must(testmodels.Must(r, err).Map.Encode())
	}
	if !bytes.Equal(encoded(), encoded()) {
		t.Error("two fits of the same model differ")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := Fit(ctx, run, testmodels.Must(structure.FindCut(run.Bundle)), testmodels.MapOptions(1)); !errors.Is(err, context.Canceled) || errors.As(err, new(*transportmap.Refusal)) {
		t.Errorf("a cancelled fit returned %v", err)
	}
}

// TestBlockMapOfTwoModes adds ten parameters with a narrow mode at −1 and a wide one at 1. Chains in the wide one have a far
// lower density. They may be replaced only if its mass is negligible too.
func TestBlockMapOfTwoModes(t *testing.T) {
	for _, logMassRatio := range []float64{0, -200} {
		run := testmodels.RunOf(func(c *model.Context) {
			side, rest := c.Sample("side", dist.Normal(0, 3)), c.Plate("rest", 10).Sample("others", dist.Normal(0, 3))
			sd := tensor.Select(side.Lt(0.0), 0.005, 1.0)
			c.Factor("modes", dist.Normal(0, sd).LogProb(rest).Sum().Add(tensor.Select(side.Lt(0.0), 0.0, logMassRatio)).Sub(side.Abs().Sub(3.0).Square().Mul(200.0)))
			c.Factor("y", dist.Normal(scaled(c, "z", 30), 1).LogProb(tensor.Full(0.5, 30)).Sum())
		})
		refused := 0
		for seed := range uint64(4) {
			var r *transportmap.Refusal
			if _, candidates, err := fit(t, run, testmodels.MapOptions(seed)); errors.As(err, &r) {
				refused++
				endsAt := func(side float64) bool {
					return slices.ContainsFunc(candidates, func(c audit.Candidate) bool { return c.Position[0]*side > 0 })
				}
				if logMassRatio == 0 && !(endsAt(-1) && endsAt(1)) {
					t.Errorf("seed %d: the chains ended at %v: %v", seed, candidates, r)
				}
			} else if err != nil {
				t.Fatal(err)
			}
		}
		if (refused == 4) != (logMassRatio == 0) {
			t.Errorf("with a log mass ratio of %v, %d of 4 maps were refused", logMassRatio, refused)
		}
	}
}

// TestBlockMapOfHiddenNeck has 3 % of its mass at scales below 0.4, spread over 60 orders of magnitude. Chains under a map
// that is fitted to the rest would rarely go there. A third of the pilots find that mass, and the others stretch their maps
// towards it. The audit must report it either way.
func TestBlockMapOfHiddenNeck(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		prior := dist.Normal(c.Sample("mu", dist.Normal(0, 5)), c.Sample("tau", dist.Gamma(0.05, 0.05)))
		c.Factor("y", dist.Normal(c.Plate("group", 8).Sample("x", prior), 1).LogProb(tensor.Lift([]float64{1.27, 0.11, 0.28, -3.03, 3.9, 2.83, 0.43, 2.22})).Sum())
	})
	for seed := range uint64(30) {
		_, candidates, err := fit(t, run, testmodels.MapOptions(testseed.Shift(seed)))
		s := considered(t, run, testmodels.AuditOptions(run, 1), candidates).Others
		s = slices.DeleteFunc(s, func(m store.OtherMode) bool { return float64(m.LogMassRatio) < modemass.Negligible }) // false optima in the neck
		if len(s) != 1 || s[0].Parameters[0].Site != "tau" || !(s[0].Parameters[0].Value < 0.4) {
			t.Errorf("NUTS would miss the neck too, but the audit has %+v: %v", s, err)
		}
		if errors.Is(err, errFarMass) {
			if far := apart(candidates); len(far) != 1 || !(math.Exp(far[0].Position[1]) < 0.4) {
				t.Errorf("the candidates are %+v", candidates)
			}
			return
		}
	}
	t.Error("no pilot found the neck")
}

// TestFarMass shrinks the draws of a pilot, as if its chains had avoided the tails.
func TestFarMass(t *testing.T) {
	c, _ := tunedPilot(t, mapCases["centred"].run())
	if len(c.farMasses()) > 0 {
		t.Error("a good map has far mass")
	}
	for i, s := range c.chains.Window {
		c.chains.Window[i].Q = vec.Plus(c.metric.centre, 0.25, vec.Plus(s.Q, -1, c.metric.centre))
	}
	if len(c.farMasses()) == 0 {
		t.Error("the profiles don't show the mass beyond the draws")
	}
}

// TestFarMassIsConfirmed has a scale that is undetermined in a region of negligible mass. One chain is put there.
func TestFarMassIsConfirmed(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		loose := c.Sample("switch", dist.LogNormal(0, 1)).Gt(math.Exp(8))
		c.Sample("other", dist.LogNormal(0, tensor.Select(loose, 3.5, 1.0)))
		c.Factor("y", dist.Normal(scaled(c, "z", 30), 1).LogProb(tensor.Full(0.5, 30)).Sum())
	})
	c, _ := tunedPilot(t, run)
	c.chains.States[0] = c.moved([]pilot.State{{Position: vec.Moved(c.chains.States[0].Position, 0, 14)}})[0]
	if few, _ := c.farMass(1, c.profiled(1)); few < maxFarMass || len(c.farMasses()) > 0 {
		t.Errorf("the chains' profiles have a far mass of %v, and %d are confirmed", few, len(c.farMasses()))
	}
}

// TestLargeGaussianProcessHasNoCut: each of its gradients may take minutes, and drey submit must not compute any.
func TestLargeGaussianProcessHasNoCut(t *testing.T) {
	for n, want := range map[int]bool{structure.MaxDenseEffects: true, structure.MaxDenseEffects + 1: false} {
		run := testmodels.RunOf(func(c *model.Context) {
			root := tensor.Eye(n).Add(c.Sample("share", dist.LogNormal(0, 1))).Cholesky()
			c.Factor("y", root.MatMul(testmodels.Standard(c, "z", n)).Square().Sum().Neg())
		})
		if _, err := structure.FindCut(run.Bundle); (err == nil) != want {
			t.Errorf("%d points: %v", n, err)
		}
	}
}

func TestCorrelationsAreCounted(t *testing.T) {
	for name, want := range map[string]int{"centred": 0, "few groups": 1, "crossed slopes and coefficients": 2, "correlated slopes": 3, "packed Cholesky factor": 3} {
		if got := testmodels.Must(structure.FindCut(mapCases[name].run().Bundle)).Correlations; got != want {
			t.Errorf("%s: %d correlations, want %d", name, got, want)
		}
	}
}

func TestSkew(t *testing.T) {
	g := testmodels.NewGenerator(1)
	s := fitSkew(vec.Each(g.Normals(2000, 1), func(x float64) float64 { return numeric.Log(math.Abs(x)) }))
	for x, want := range map[float64]float64{-2: -3.557, 0: -0.394, 2: 0.823} { // the quantiles of a half-normal's logarithm
		if got, _, _ := s.at(x); math.Abs(got-want) > 0.2 || math.Abs(s.invert(got)-x) > 1e-8 {
			t.Errorf("at %v the fit gives %v, want %v; its inverse gives %v", x, got, want, s.invert(got))
		}
	}
	if got, _, _ := s.reach([2]float64{-20, 0}).at(-reachDistance); math.Abs(got+20) > 1e-9 {
		t.Errorf("the lengthened tail reaches %v, want -20", got)
	}
	if s := fitSkew(make([]float64, 100)); s != (skew{b: 1}) {
		t.Errorf("constant draws give %v", s)
	}
}

// TestCostlyPilotEndsEarly has a dense matrix that depends on θ. Its refusal must come before the pilot's longer phases.
func TestCostlyPilotEndsEarly(t *testing.T) {
	const points = cheapDense + 1
	run := mapCase{predictor: func(c *model.Context, g testmodels.Generator) tensor.Value { return gaussianProcess(c, g, points) }}.run()
	o, costly, refusal := testmodels.MapOptions(1), errors.New("too costly"), new(transportmap.Refusal)
	o.Afford = func(r *transportmap.Result) error {
		if r.Map == nil || !(r.Stiffness > 1) {
			t.Errorf("asked about %+v", r)
		}
		return costly
	}
	_, _, err := fit(t, run, o)
	if !errors.Is(err, costly) || !errors.As(err, &refusal) || refusal.Gradients > 3000 {
		t.Errorf("after %d gradients: %v", refusal.Gradients, err)
	}
}

// TestEffectsWithoutDataHaveNoCurvature: a tiny one gives subnormal products, which made steps four times as slow.
func TestEffectsWithoutDataHaveNoCurvature(t *testing.T) {
	w := []float64{2, 0, 0, 0}
	if makePositive(w, []int{0, 0}, 1e-7); math.Abs(w[0]-2) > 1e-6 || !slices.Equal(w[1:], []float64{0, 0, 0}) {
		t.Errorf("the curvature is %v", w)
	}
}

func TestThreadsChangeNoFit(t *testing.T) {
	for _, name := range []string{"correlated slopes", "lognormal"} {
		t.Run(name, func(t *testing.T) {
			run := mapCases[name].run()
			testmodels.CheckThreads(t, testmodels.MapOptions(1), func(o transportmap.Options) (*transportmap.Result, any, error) {
				r, candidates, err := fit(t, run, o)
				return testmodels.Must(r, err), candidates, nil
			})
		})
	}
}
