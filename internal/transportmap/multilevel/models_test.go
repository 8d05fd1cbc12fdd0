package multilevel

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const rows, shops, regions, products, weights = 3000, 80, 40, 50, 5

// table has shops within regions, crossed with products. The first 30 rows are a rare category.
type table struct {
	shop, region, product []int
	x, rare, noise        []float64
	basis                 [][]float64
	shopEffects           []float64 // of each row, and so on
	slopes                []float64
	regionEffects         []float64
	productEffects        []float64
}

func newTable() table {
	g := testmodels.NewGenerator(1)
	byShop, bySlope, byRegion, byProduct := g.Normals(shops, 0.6), g.Normals(shops, 0.3), g.Normals(regions, 0.8), g.Normals(products, 0.5)
	d := table{x: g.Normals(rows, 1), noise: g.Normals(rows, 1), rare: make([]float64, rows)}
	copy(d.rare, ones(30))
	for i := range rows {
		shop, product := g.IntN(shops), g.IntN(products)
		d.shop = append(d.shop, shop)
		d.region = append(d.region, shop%regions)
		d.product = append(d.product, product)
		d.basis = append(d.basis, vec.Multiply(g.Normals(weights, 1), []float64{1, 0.3, 0.1, 0.03, 0.01}))
		d.shopEffects = append(d.shopEffects, byShop[shop])
		d.slopes = append(d.slopes, (bySlope[shop]+0.5*byShop[shop])*(1+d.x[i]))
		d.regionEffects = append(d.regionEffects, byRegion[shop%regions])
		d.productEffects = append(d.productEffects, byProduct[product])
	}
	return d
}

func sum(parts ...[]float64) []float64 { return vec.Combine(ones(len(parts)), parts) }

// events returns Bernoulli outcomes, by the probit link. The rare category has none.
func (d table) events(predictor []float64) (y []float64) {
	for i, eta := range predictor {
		y = append(y, math.Max(0, math.Copysign(1-d.rare[i], eta-2+1.7*d.noise[i])))
	}
	return y
}

func scale(c *model.Context, name string) tensor.Value { return c.Sample(name, dist.HalfNormal(2.0)) }

func coefficient(c *model.Context, name string) tensor.Value {
	return c.Sample(name, dist.Normal(0, 30.0))
}

func nonCentred(c *model.Context, name string, levels int, index []int) tensor.Value {
	return testmodels.Standard(c, name, levels).Mul(scale(c, "sd_"+name)).Take(vec.Integers(index), 0)
}

func centred(c *model.Context, name string, mean tensor.Value, levels int) tensor.Value {
	return c.Sample(name, dist.Normal(mean.BroadcastTo(levels), scale(c, "sd_"+name)))
}

func observeNormal(c *model.Context, mean tensor.Value, y []float64) {
	c.Factor("y", mean.Sub(vec.Vector(y)).Square().Mul(-0.5).Sum())
}

func (d table) observeEvents(c *model.Context, logits tensor.Value, predictor []float64) {
	c.Factor("y", dist.BernoulliLogits(logits).LogProb(tensor.Lift(vec.Vector(d.events(predictor)))).Sum())
}

// withSlopes observes correlated intercepts and slopes, given them as f[shops, 2].
func (d table) withSlopes(c *model.Context, effects func(factor tensor.Value) tensor.Value) {
	sd := c.Sample("sd", dist.HalfNormal(tensor.Full(2.0, 2)))
	byShop := effects(c.Sample("correlation", dist.LKJCholesky(2, 1.0)).Mul(sd.ExpandDims(1))).Transpose()
	at := vec.Integers(d.shop)
	slope := byShop.At(1).Take(at, 0).Mul(vec.Vector(vec.Plus(d.x, 1, ones(rows))))
	observeNormal(c, coefficient(c, "a").Add(byShop.At(0).Take(at, 0)).Add(slope), sum(d.shopEffects, d.slopes, d.noise))
}

// normalModels have a likelihood that is the quadratic, and no crossed factors.
func (d table) normalModels() map[string]func(*model.Context) {
	nested := sum(d.shopEffects, d.regionEffects, d.noise)
	return map[string]func(*model.Context){
		"nested, non-centred": func(c *model.Context) {
			observeNormal(c, coefficient(c, "a").Add(nonCentred(c, "shop", shops, d.shop)).Add(nonCentred(c, "region", regions, d.region)), nested)
		},
		"nested, centred": func(c *model.Context) {
			byRegion := centred(c, "region", tensor.In(coefficient(c, "unused"), 0.0), regions)
			byShop := centred(c, "shop", tensor.Concat(0, byRegion, byRegion), shops)
			observeNormal(c, coefficient(c, "a").Add(byShop.Take(vec.Integers(d.shop), 0)), nested)
		},
		"scaled in the rows": func(c *model.Context) {
			effects := testmodels.Standard(c, "shop", shops).Take(vec.Integers(d.shop), 0).Mul(scale(c, "sd"))
			observeNormal(c, coefficient(c, "a").Add(effects), sum(d.shopEffects, d.noise))
		},
		"slopes, non-centred": func(c *model.Context) {
			d.withSlopes(c, func(factor tensor.Value) tensor.Value {
				return testmodels.Standard(c, "z", shops, 2).MatMul(factor.Transpose())
			})
		},
		"slopes, centred": func(c *model.Context) {
			d.withSlopes(c, func(factor tensor.Value) tensor.Value {
				return c.Sample("u", dist.MultivariateNormalTril(tensor.Zeros(tensor.F64, shops, 2), factor))
			})
		},
	}
}

// mixed has all that the map can do at once: crossed factors, a smooth, skewed levels, and a category without events.
func (d table) mixed(c *model.Context) {
	smooth := regress.SmoothWeights(c.Plate("basis", weights), "smooth", scale(c, "sd_smooth").BroadcastTo(weights), vec.Vector([]float64{400, 40, 4, 0.4, 0.04}))
	d.observeEvents(c, tensor.Add(
		centred(c, "shop", coefficient(c, "a"), shops).Take(vec.Integers(d.shop), 0),
		nonCentred(c, "product", products, d.product),
		coefficient(c, "rare").Mul(vec.Vector(d.rare)),
		tensor.In(smooth, vec.Matrix(d.basis)).MatMul(smooth),
	), sum(d.shopEffects, d.productEffects, project(d.basis, []float64{0.3, -0.3, 0.3, 0, 0})))
}

// find returns the mode of a model whose data are constants. Its passes evaluate the whole density at one position after another.
func find(t *testing.T, run *bundle.Reduced) (*Mode, error) {
	t.Helper()
	whole := testmodels.Must(compiled.Open(wasm.Engine{}, run.LogDensity, run.Columns))
	t.Cleanup(func() { _ = whole.Close() })
	cut := testmodels.Must(run.Cut(""))
	rows := &density.Rows{Values: simplify.Run(cut.Values), Rest: simplify.Run(cut.Rest)}
	rows.Pass = func(positions [][]float64) (values []float64, gradients [][]float64, _ error) {
		for _, position := range positions {
			out := testmodels.Must(whole.Call(vec.Vector(slices.Clone(position))))
			values = append(values, out[0].Float64s()[0])
			gradients = append(gradients, out[1].Float64s())
		}
		return values, gradients, nil
	}
	effects, _ := structure.FindCut(run.Bundle)
	d := &density.Density{Run: run, Rows: func() (*density.Rows, error) { return rows, nil }}
	mode, err := Find(d, testmodels.Must(structure.Analyse(run.Bundle, run.Columns)), effects, nil)
	t.Cleanup(func() { _ = mode.Close() })
	return mode, err
}
