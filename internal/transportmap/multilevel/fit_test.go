package multilevel

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fit returns a model's map, and the model in its coordinates.
func fit(t *testing.T, body func(*model.Context)) (*Mode, *transportmap.Result, *bundle.Reduced) {
	t.Helper()
	run := testmodels.RunOf(body)
	mode, err := find(t, run)
	if err != nil {
		t.Fatal(err)
	}
	r, err := mode.Fit(testmodels.MapOptions(1))
	if err != nil {
		t.Fatal(err)
	}
	return mode, r, testmodels.Must(r.Map.Apply(run))
}

// logWeightSD returns the standard deviation of the log importance weights of standard normal draws. It is 0 for an exact map.
func logWeightSD(mapped *bundle.Reduced) float64 {
	at := testmodels.Evaluator(mapped.LogDensity, mapped.Columns)
	g := testmodels.NewGenerator(2)
	var weights []float64
	for range 24 {
		q := g.Normals(mapped.Manifest.Dimension, 1)
		value, _ := at(q)
		weights = append(weights, value[0]+vec.Dot(q, q)/2)
	}
	return numeric.SD(weights)
}

// TestNormalModelsBecomeNormal needs the conditional distributions to be right for all scales. What remains is the dependence
// between the scales, which gives standard deviations up to 0.3. Without the links of nested factors it is above 1.
func TestNormalModelsBecomeNormal(t *testing.T) {
	for name, body := range newTable().normalModels() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, r, mapped := fit(t, body)
			sd := logWeightSD(mapped)
			t.Logf("log weights vary by %.2f; %.1f steps after %d gradients", sd, r.Steps, r.Gradients)
			if !(sd < 0.6) || r.Gradients > 500 {
				t.Error("the map is poor, or took long")
			}
		})
	}
}

// TestMapIsAChangeOfVariables checks what the exactness of the draws rests on, also beyond the splines' knots.
func TestMapIsAChangeOfVariables(t *testing.T) {
	d := newTable()
	models := d.normalModels()
	for name, body := range map[string]func(*model.Context){"mixed": d.mixed, "nested": models["nested, non-centred"], "slopes": models["slopes, non-centred"]} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mode, r, mapped := fit(t, body)
			t.Logf("log weights vary by %.2f; %.1f steps after %d gradients", logWeightSD(mapped), r.Steps, r.Gradients)
			if r.Steps > 4 || r.Gradients > 800 {
				t.Error("the map is poor, or took long")
			}
			g := testmodels.NewGenerator(3)
			near, far := g.Normals(mode.dimension, 1), g.Normals(mode.dimension, 2)
			copy(far, slices.Repeat([]float64{-5}, mode.globals()))
			forward := testmodels.Forward(r.Map, mapped)
			if a, b := testmodels.LogDetError(forward, near), testmodels.LogDetError(forward, far); !(math.Abs(a-b) < 1e-3) {
				t.Errorf("the log determinant is wrong by %v and by %v, which is no constant", a, b)
			}
			at := testmodels.Evaluator(mapped.LogDensity, mapped.Columns)
			_, gradient := at(near)
			for i := 0; i < len(near); i += 1 + i/mode.globals()*7 {
				want := testmodels.CentralDifference(func(q []float64) []float64 { value, _ := at(q); return value }, near, i)[0]
				if !(math.Abs(gradient[i]-want) < 1e-3) {
					t.Errorf("element %d of the gradient is %v, want %v", i, gradient[i], want)
				}
			}
		})
	}
}

func TestQuantileSpline(t *testing.T) {
	// The logarithm of a standard exponential variable has a wall on one side, and an exponential tail on the other.
	logDensity := func(xs []float64) []float64 { return vec.Each(xs, func(x float64) float64 { return x - math.Exp(x) }) }
	spline := newQuantileSpline(testmodels.Must(tabulate(logDensity, -2, 0.1, passRise)))
	for piece, cubic := range spline[1:] {
		u := float64(1+piece)*knotSpacing - knotRange
		want := math.Log(-math.Log(math.Erfc(u/math.Sqrt2) / 2))
		if !(math.Abs(cubic[0]-want) < 0.06) || !(cubic[1] > 0) {
			t.Errorf("at %v the spline is %v with the slope %v, want %v", u, cubic[0], cubic[1], want)
		}
	}
	if _, err := tabulate(func(xs []float64) []float64 { return vec.Each(xs, func(x float64) float64 { return -math.Exp(x) }) }, 0, 1, passRise); !errors.Is(err, errImproper) {
		t.Errorf("an improper density gives %v", err)
	}
}

func TestOtherModelsAreDeclined(t *testing.T) {
	d := newTable()
	for name, c := range map[string]struct {
		want    error
		effects func(*model.Context) tensor.Value
	}{
		"a random walk": {errNotLevels, func(c *model.Context) tensor.Value {
			walk := testmodels.Standard(c, "walk", shops)
			c.Factor("steps", dist.Normal(0, scale(c, "sd")).LogProb(walk.Slice(0, 1, shops).Sub(walk.Slice(0, 0, shops-1))).Sum())
			return walk
		}},
		"no scale": {errNoFactors, func(c *model.Context) tensor.Value { return testmodels.Standard(c, "fixed", shops) }},
		"a small factor in the prior": {errPrior, func(c *model.Context) tensor.Value {
			byChain := testmodels.Standard(c, "chain", 8).Mul(scale(c, "sd"))
			return centred(c, "shop", byChain.Take(vec.Integers(slices.Repeat(vec.Indices(8), 10)), 0), shops)
		}},
		"Student's t": {errPrior, func(c *model.Context) tensor.Value {
			return c.Sample("shop", dist.StudentT(10.0, tensor.Zeros(tensor.F64, shops), scale(c, "sd")))
		}},
	} {
		_, err := find(t, testmodels.RunOf(func(m *model.Context) {
			d.observeEvents(m, coefficient(m, "a").Add(c.effects(m).Take(vec.Integers(d.shop), 0)), d.shopEffects)
		}))
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// TestNestedFactorsWithLargeCounts has parents whose marginal precision is a millionth of their conditional one.
func TestNestedFactorsWithLargeCounts(t *testing.T) {
	d := newTable()
	var counts []float64
	for i, effect := range sum(d.shopEffects, d.regionEffects) {
		mean := 30_000 * math.Exp(effect)
		counts = append(counts, math.Round(mean+math.Sqrt(mean)*d.noise[i]))
	}
	_, r, _ := fit(t, func(c *model.Context) {
		logRate := coefficient(c, "a").Add(nonCentred(c, "shop", shops, d.shop)).Add(nonCentred(c, "region", regions, d.region))
		c.Factor("y", logRate.Mul(vec.Vector(counts)).Sub(logRate.Exp()).Sum())
	})
	if r.Steps > 3 {
		t.Errorf("%.1f steps", r.Steps)
	}
}

func TestFailedPassIsNoRefusal(t *testing.T) {
	mode := testmodels.Must(find(t, testmodels.RunOf(newTable().normalModels()["scaled in the rows"])))
	failure := errors.New("the disk is gone")
	mode.pass = mode.count(func([][]float64) ([]float64, [][]float64, error) { return nil, nil, failure })
	if _, err := mode.Fit(testmodels.MapOptions(1)); !errors.Is(err, failure) || errors.As(err, new(*transportmap.Refusal)) {
		t.Errorf("got %v", err)
	}
}

// TestProductsOfEffects has an item's slope times a person's ability less its difficulty. At the origin each item is on a
// saddle, and no row depends on the slopes or on their scale.
func TestProductsOfEffects(t *testing.T) {
	const people, items, each = 600, 40, 30
	g := testmodels.NewGenerator(4)
	ability, difficulty, logSlope := g.Normals(people, 1), g.Normals(items, 1), g.Normals(items, 0.3)
	var person, item []int
	var y []float64
	for row, noise := range g.Normals(people*each, 1.7) {
		i, j := row/each, g.IntN(items)
		person, item = append(person, i), append(item, j)
		y = append(y, math.Max(0, math.Copysign(1, math.Exp(logSlope[j])*(ability[i]-difficulty[j])+noise)))
	}
	mode, r, _ := fit(t, func(c *model.Context) {
		distance := testmodels.Standard(c, "ability", people).Take(vec.Integers(person), 0).
			Sub(coefficient(c, "mean")).Sub(nonCentred(c, "difficulty", items, item))
		slope := testmodels.Standard(c, "slope", items).Mul(scale(c, "sd_slope")).Exp().Take(vec.Integers(item), 0)
		c.Factor("y", dist.BernoulliLogits(slope.Mul(distance)).LogProb(tensor.Lift(vec.Vector(y))).Sum())
	})
	sds := slices.Sorted(slices.Values(vec.Each(mode.best, math.Exp)))
	if len(sds) != 2 || math.Abs(sds[0]-0.3) > 0.1 || math.Abs(sds[1]-1) > 0.25 || r.Steps > 6 {
		t.Errorf("the scales are %.2f, want 0.3 and 1; a draw takes %.1f steps", sds, r.Steps)
	}
}
