package model_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// shops are the data of the wrong models: four rows.
type shops struct {
	Age    tensor.Value  `drey:"age"`
	Income model.Partial `drey:"income"`
	City   model.Groups  `drey:"city"`
	Taste  model.Groups  `drey:"taste,levels=bad|fair|good"`
	X      tensor.Value  `drey:"x"` // 4×2
	Visits tensor.Value  `drey:"visits"`
	Smokes tensor.Value  `drey:"smokes,dtype=i32"`
	Share  tensor.Value  `drey:"share"`
}

func shopsData() model.Data {
	return model.Data{
		"age": []float64{30, 41, 52, 63}, "income": []float64{1.5, math.NaN(), 2.5, 3},
		"city": []string{"Linz", "Graz", "Linz", "Wien"}, "taste": []string{"good", "bad", "fair", "good"},
		"x": [][]float64{{1, 2}, {3, 4}, {5, 6}, {7, 8}}, "visits": []float64{3, 0, -1, 2}, "smokes": []int{0, 1, 2, 1},
		"share": []float64{0, 0.5, 0.25, 1},
	}
}

// complaint does with a model what a run does before it samples, and returns the first error or notice.
func complaint[D any](t *testing.T, fn func(*model.Context, D), data model.Data) error {
	t.Helper()
	m, err := model.New("shops", tensor.F64, fn, data)
	if err != nil {
		return err
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		return err
	}
	q := []*tensor.Array{f64s(slices.Repeat([]float64{-1}, b.Manifest.Dimension)...)}
	if err := b.CheckData(run(t, m, b.DataCheck, q)); err != nil {
		return err
	}
	if len(b.Notes) > 0 {
		return errors.New(b.Notes[0])
	}
	if where := b.NonFinite(run(t, m, b.SiteLogDensity, q)); where != "" {
		return errors.New(where)
	}
	return nil
}

func normal01() dist.Distribution { return dist.Normal(0, 1) }

// TestWrongModels: each message names the site, or the place of a distribution that no site has yet, what is wrong, and what to write.
func TestWrongModels(t *testing.T) {
	for _, c := range []struct {
		name string
		fn   func(*model.Context, shops)
		want []string
	}{
		// Names
		{"one name for two variables", func(c *model.Context, d shops) {
			c.Sample("b", normal01())
			c.Sample("b", normal01())
		}, []string{`site "b"`, "used twice: first at", "rename one of them"}},
		{"one name in a loop", func(c *model.Context, d shops) {
			for range 2 {
				c.Sample("b", normal01())
			}
		}, []string{`site "b"`, "used twice", "use a Plate instead of a loop"}},
		{"a model in it twice", func(c *model.Context, d shops) {
			part := model.Program(func(c *model.Context) { c.Sample("level", normal01()) })
			part(c)
			part(c)
		}, []string{`site "level"`, "used twice", "model.Scope"}},
		{"a deterministic site called as its variable", func(c *model.Context, d shops) {
			c.Deterministic("b", c.Sample("b", normal01()).Exp())
		}, []string{`site "b"`, "used twice", "rename one of them"}},
		{"scoped twice alike", func(c *model.Context, d shops) {
			part := model.Program(func(c *model.Context) { c.Sample("level", normal01()) }).With(model.Scope("north"))
			part(c)
			part(c)
		}, []string{`site "north/level"`, "used twice", "model.Scope"}},
		// Shapes
		{"coefficients added to rows", func(c *model.Context, d shops) {
			b := c.Plate("k", 2).Sample("b", normal01())
			c.Observe("y", dist.Normal(b.Add(d.Age), 1), d.Age)
		}, []string{"add: shapes f64[2] and f64[4]", "do not broadcast", "At looks up an element for each row"}},
		{"elementwise for a matrix product", func(c *model.Context, d shops) {
			b := c.Plate("k", 4).Sample("b", normal01())
			c.Observe("y", dist.Normal(d.X.Mul(b), 1), d.Age)
		}, []string{"mul: shapes f64[4,2] and f64[4]", "Dot multiplies a matrix by coefficients"}},
		{"a matrix times too many coefficients", func(c *model.Context, d shops) {
			b := c.Plate("k", 3).Sample("b", normal01())
			c.Observe("y", dist.Normal(d.X.Dot(b), 1), d.Age)
		}, []string{"f64[4,2] and f64[3]", "has 2 elements", "want as many"}},
		{"parameters of two lengths", func(c *model.Context, d shops) {
			s := c.Plate("k", 2).Sample("s", dist.HalfNormal(1))
			c.Observe("y", dist.Normal(d.Age, s), d.Age)
		}, []string{"Normal", "loc f64[4], scale f64[2]", "At looks up"}},
		{"group means without look-up", func(c *model.Context, d shops) {
			a := c.Plate("city", d.City.Len()).Sample("a", normal01())
			c.Observe("y", dist.Normal(a, 1), d.Age)
		}, []string{`site "y"`, "observed value f64[4]", "[3]", "At looks up an element for each row"}},
		{"shares with few digits", func(c *model.Context, d shops) {
			c.Observe("soil", dist.Dirichlet(c.Sample("k", dist.HalfNormal(1)).BroadcastTo(2)), d.X.Mul(0.33))
		}, []string{"observation soil[0] = (0.33, 0.66) is outside the support of Dirichlet (a simplex): it sums to 0.99: divide each row by its sum"}},
		{"the logarithm of an exposure of 0", func(c *model.Context, d shops) {
			c.Observe("smokers", dist.Poisson(c.Sample("b", normal01()).Add(d.Share.Log()).Exp()), d.Smokes)
		}, []string{"smokers[0] = NaN", "where an exposure is 0, multiply the rate by it"}},
		{"categories from 1", func(c *model.Context, d shops) {
			c.Observe("visits", dist.OrderedLogistic(c.Sample("b", normal01()), []float64{-1, 1}), d.Visits.Abs())
		}, []string{"observation visits[0] = 3 is outside the support of OrderedLogistic (an integer in [0, 2]): categories count from 0, so subtract 1"}},
		{"the groups of another column", func(c *model.Context, d shops) {
			a := c.Plate("taste", 2).Sample("a", normal01())
			c.Observe("y", dist.Normal(a.At(d.City), 1), d.Age)
		}, []string{`take: "city" has indices up to 2`, "axis 0 of f64[2] ends at 1", "is it the axis of other groups"}},
		{"two groups in the other order", func(c *model.Context, d shops) {
			a := c.Plate("city", d.City.Len()).Plate("k", 2).Sample("a", normal01())
			c.Observe("y", dist.Normal(a.At(d.City, 0), 1), d.Age)
		}, []string{`take: "city" has indices up to 2`, "axis 0 of f64[2,3] ends at 1"}},
		{"numbers from 1", func(c *model.Context, d shops) {
			a := c.Plate("k", 2).Sample("a", normal01())
			c.Observe("y", dist.Normal(a.At(d.Smokes), 1), d.Age)
		}, []string{`"smokes" has indices up to 2`, "counted from 0", "do the indices count from 1?"}},
		{"a column of predictions", func(c *model.Context, d shops) {
			b := c.Sample("b", normal01())
			c.Observe("y", dist.Normal(b.Mul(d.Age).ExpandDims(1), 1), d.Age)
		}, []string{`site "y"`, "would be broadcast to batch shape [4 4]", "reshape"}},
		{"a plate of another size", func(c *model.Context, d shops) {
			c.Plate("row", 3).Observe("y", dist.Normal(c.Sample("b", normal01()), 1), d.Age)
		}, []string{`site "y"`, "plates row = 3", "Dim(0) is the size of the plate"}},
		{"a prior of another length than its plate", func(c *model.Context, d shops) {
			c.Plate("city", d.City.Len()).Sample("a", dist.Normal([]float64{0, 0}, 1))
		}, []string{`site "a"`, "[2]", `plate "city"`, "the plate has 3", "Dim(0) is the size"}},
		// Plates
		{"crossed plates", func(c *model.Context, d shops) {
			b := c.Sample("b", normal01())
			c.Plate("city", d.City.Len()).Plate("row", 4).Observe("y", dist.Normal(b, 1), d.Age)
		}, []string{`site "y"`, "plates city = 3, row = 4", "use separate plates", "c.SampleBy"}},
		{"crossed plates with effects", func(c *model.Context, d shops) {
			city := c.Plate("city", d.City.Len())
			a := city.Sample("a", normal01())
			city.Plate("row", 4).Observe("y", dist.Normal(a.At(d.City), 1), d.Age)
		}, []string{`site "y"`, `plate "city"`, "the plate has 3", "use separate plates"}},
		{"two plates on one axis", func(c *model.Context, d shops) {
			c.Plate("city", 3, model.Dim(-1)).Plate("row", 4, model.Dim(-1)).Sample("a", normal01())
		}, []string{`plate "row"`, `axis -1 is already used by plate "city"`, "omit model.Dim"}},
		{"a plate in itself", func(c *model.Context, d shops) {
			c.Plate("row", 4).Plate("row", 4).Sample("a", normal01())
		}, []string{`plate "row"`, "nested in itself", "rename"}},
		{"an axis from the left", func(c *model.Context, d shops) {
			c.Plate("row", 4, model.Dim(1)).Sample("a", normal01())
		}, []string{`plate "row"`, "axis 1", "want a negative axis"}},
		{"a plate of two sizes", func(c *model.Context, d shops) {
			c.Plate("row", 4).Sample("a", normal01())
			c.Plate("row", 3).Sample("b", normal01())
		}, []string{`plate "row"`, "size 3 here and 4 before", "rename"}},
		{"an empty plate", func(c *model.Context, d shops) { c.Plate("row", 0).Sample("a", normal01()) }, []string{`plate "row"`, "size 0", "the Dim or Len of a column"}},
		{"labels of other groups", func(c *model.Context, d shops) {
			c.Plate("city", 4, model.Coords(d.City.Names()...)).Sample("a", normal01())
		}, []string{`plate "city"`, "3 coords for 4 elements", "one for each"}},
		{"latent in a subsampled plate", func(c *model.Context, d shops) {
			c.Plate("row", 4, model.Subsample(2)).Sample("a", normal01())
		}, []string{`site "a"`, `subsampled plate "row"`, "only observations"}},
		// Supports
		{"a negative count", func(c *model.Context, d shops) {
			c.Observe("visits", dist.Poisson(c.Sample("rate", dist.Exponential(1))), d.Visits)
		}, []string{"visits[2] = -1", "Poisson (a non-negative integer)", "correct it"}},
		{"a negative count with more zeros", func(c *model.Context, d shops) {
			c.Observe("visits", dist.ZeroInflatedPoisson(0.2, c.Sample("rate", dist.Exponential(1))), d.Visits)
		}, []string{"visits[2] = -1", "ZeroInflated (a non-negative integer)", "Mask it"}},
		{"yes, no and 2", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Bernoulli(c.Sample("p", dist.Beta(1, 1))), d.Smokes)
		}, []string{"smokes[2] = 2", "Bernoulli (0 or 1)", "choose another distribution"}},
		{"shares of 0 and 1 in a Beta", func(c *model.Context, d shops) {
			c.Observe("share", dist.Beta(c.Sample("a", dist.HalfNormal(1)), 1), d.Share)
		}, []string{"share[0] = +Inf", "Beta has no bound", "off the edge"}},
		{"log of zero", func(c *model.Context, d shops) {
			c.Observe("share", dist.LogNormal(c.Sample("a", normal01()), 1), d.Share)
		}, []string{"share[0] = 0", "LogNormal (positive)", "correct it"}},
		{"more successes than trials", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Binomial(1, c.Sample("p", dist.Beta(1, 1))), d.Smokes)
		}, []string{"smokes[2] = 2", "Binomial (an integer in [0, 1])", "correct it"}},
		{"more successes than trials in a row", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Binomial([]float64{1, 2, 1, 2}, c.Sample("p", dist.Beta(1, 1))), d.Smokes)
		}, []string{"smokes[2] = 2", "Binomial (an integer in [0, a bound for each element])", "correct it"}},
		{"a year beyond the last", func(c *model.Context, d shops) {
			c.Sample("p", dist.Beta(1, 1))
			c.Observe("smokes", dist.DiscreteUniform(0, 1), d.Smokes)
		}, []string{"smokes[2] = 2", "DiscreteUniform (an integer in [0, 1])"}},
		{"a time below zero", func(c *model.Context, d shops) {
			c.Observe("visits", dist.RightCensored(dist.Weibull(c.Sample("scale", dist.HalfNormal(1)), 1), []bool{true, false, false, false}), d.Visits)
		}, []string{"visits[1] = 0", "RightCensored (positive)"}},
		{"a taste without a category", func(c *model.Context, d shops) {
			c.Observe("taste", dist.OrderedLogistic(c.Sample("eta", normal01()), []float64{0}), d.Taste.Value)
		}, []string{"taste[0] = 2", "(an integer in [0, 1])", "correct it"}},
		{"beyond the bounds", func(c *model.Context, d shops) {
			c.Observe("age", dist.Truncated(dist.Normal(c.Sample("mu", normal01()), 1), nil, 60), d.Age)
		}, []string{"age[3] = 63", "Truncated (at most 60)", "correct it"}},
		{"beyond what is recorded", func(c *model.Context, d shops) {
			c.Observe("age", dist.Censored(dist.Normal(c.Sample("mu", normal01()), 1), nil, 60), d.Age)
		}, []string{"age[3] = -Inf", "Censored can't have that value"}},
		{"uniform up to a variable", func(c *model.Context, d shops) {
			c.Observe("age", dist.Uniform(0, c.Sample("top", dist.Uniform(0, 50))), d.Age)
		}, []string{"age[0] = -Inf", "Uniform can't have that value", "should keep it possible"}},
		{"a start that data exclude", func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(c.Sample("mu", normal01()).Sub(5).Log(), 1), d.Age)
		}, []string{"age[0] = NaN", "a parameter of Normal", "Exp()"}},
		// Parameters
		{"a negative scale", func(c *model.Context, d shops) { c.Sample("a", dist.Normal(0, -1)) }, []string{"Normal: scale is -1, want > 0"}},
		{"a precision of zero", func(c *model.Context, d shops) { c.Sample("a", dist.Gamma(0, 1)) }, []string{"Gamma: concentration is 0, want > 0"}},
		{"a scale that can be negative", func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(0, c.Sample("s", normal01())), d.Age)
		}, []string{"Normal: scale", `site "s" (support: real)`, "HalfNormal", "Exp()"}},
		{"a rate without exp", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Poisson(c.Sample("a", normal01()).Add(c.Sample("b", normal01()).Mul(d.Age))), d.Smokes)
		}, []string{"smokes[0] = NaN", "a parameter of Poisson", "Exp()"}},
		{"a probability without a sigmoid", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Bernoulli(c.Sample("a", normal01())), d.Smokes)
		}, []string{"smokes[2] = 2", "Bernoulli"}},
		{"a column of numbers for groups", func(c *model.Context, d shops) {
			a := c.Plate("age", 70).Sample("a", normal01())
			c.Observe("share", dist.Normal(a.At(d.Age), 1), d.Share)
		}, []string{"indices are f64[4]", "model.Groups", "index=J"}},
		{"a number with a value for each row", func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(c.Sample("a", normal01()).At(d.City), 1), d.Age)
		}, []string{"a single number has no elements to look up", "Plate"}},
		{"nothing observed", func(c *model.Context, d shops) { c.Sample("a", dist.Normal(d.Age, 1)) }, []string{"the model has no observed sites", "Observe"}},
		{"a probability that may be anything", func(c *model.Context, d shops) {
			c.Observe("coin", dist.Bernoulli(c.Sample("a", normal01())), 1)
		}, []string{"chains can leave", "Bernoulli: probs is -1, want in [0, 1]", `site "a" (support: real)`, "Sigmoid()", "wrong_test.go:"}},
		{"a rate that may be anything", func(c *model.Context, d shops) {
			c.Observe("calls", dist.Poisson(c.Plate("city", 3).Sample("a", normal01())), []float64{1, 2, 3})
		}, []string{"chains can leave", "Poisson: rate is -1, want ≥ 0", `site "a" (support: real)`, "Exp()"}},
		{"bounds the wrong way round", func(c *model.Context, d shops) { c.Sample("a", dist.Uniform(1, 0)) }, []string{"Uniform: low is 1, want less than high, which is 0"}},
		{"probabilities that don't add up", func(c *model.Context, d shops) {
			c.Observe("smokes", dist.Categorical([]float64{0.5, 0.4, 0.3}), d.Smokes)
		}, []string{"Categorical: probs sum to 1.2, want 1"}},
		{"cutpoints in disorder", func(c *model.Context, d shops) {
			c.Observe("taste", dist.OrderedLogistic(c.Sample("eta", normal01()), []float64{1, 0}), d.Taste.Value)
		}, []string{"OrderedLogistic: cutpoints 1, 0 are not in increasing order"}},
		{"too few degrees of freedom", func(c *model.Context, d shops) {
			c.Sample("S", dist.Wishart(1, [][]float64{{1, 0}, {0, 1}}))
		}, []string{"Wishart: concentration is 1, want above n-1"}},
		{"a covariance that isn't square", func(c *model.Context, d shops) {
			c.Observe("x", dist.MultivariateNormal([]float64{0, 0}, [][]float64{{1, 0}}), d.X)
		}, []string{"MultivariateNormal", "covariance_matrix is float[1,2]", "want n numbers and n×n"}},
		{"a covariance that isn't positive definite", func(c *model.Context, d shops) {
			c.Observe("x", dist.MultivariateNormal(c.Plate("k", 2).Sample("m", normal01()), [][]float64{{1, 2}, {2, 1}}), d.X)
		}, []string{"x[0] = NaN", "a parameter of MultivariateNormal", "diagonal"}},
		{"deviations for a covariance", func(c *model.Context, d shops) {
			c.Observe("x", dist.MultivariateNormal([]float64{0, 0}, []float64{1, 1}), d.X)
		}, []string{"covariance_matrix is float[2]", "Diag() makes one"}},
		{"an island", func(c *model.Context, d shops) {
			c.Sample("map", dist.ICAR(1, [][]float64{{0, 1, 0}, {1, 0, 0}, {0, 0, 0}}))
		}, []string{"ICAR: row 2 of adj_matrix has no neighbour", "leave it out"}},
		{"neighbours one way", func(c *model.Context, d shops) {
			c.Sample("map", dist.ICAR(1, [][]float64{{0, 1, 0}, {1, 0, 0}, {0, 1, 0}}))
		}, []string{"ICAR: adj_matrix is not symmetric", "row 2 has 1 in column 1"}},
		{"a copula of one marginal", func(c *model.Context, d shops) {
			c.Observe("x", dist.GaussianCopula(normal01(), [][]float64{{1, 0}, {0, 1}}), d.X)
		}, []string{"GaussianCopula", "a marginal Normal of batch shape []", "Expand(d, n)"}},
		{"a copula of three marginals", func(c *model.Context, d shops) {
			c.Observe("x", dist.GaussianCopula(dist.Normal([]float64{0, 0, 0}, 1), [][]float64{{1, 0}, {0, 1}}), d.X)
		}, []string{"GaussianCopula", "correlation_matrix is float[2,2] for 3 marginals", "want 3×3"}},
		{"a mixture without an axis", func(c *model.Context, d shops) {
			c.Observe("age", dist.MixtureSameFamily(dist.Categorical([]float64{0.5, 0.5}), dist.Normal(c.Sample("mu", normal01()), 1)), d.Age)
		}, []string{"MixtureSameFamily", "mixing of 2 components", "give a parameter of it 2 elements"}},
		{"zero inflation of real numbers", func(c *model.Context, d shops) {
			c.Observe("age", dist.ZeroInflated(normal01(), 0.5), d.Age)
		}, []string{"ZeroInflated: Normal is not a distribution of counts", "HurdleGamma"}},
		{"censoring without a distribution function", func(c *model.Context, d shops) {
			c.Observe("age", dist.Censored(dist.VonMises(0, 1), nil, 1), d.Age)
		}, []string{"Censored: VonMises can not be censored", "as those of Normal"}},
		{"marks of another length", func(c *model.Context, d shops) {
			c.Observe("age", dist.RightCensored(dist.Normal(d.Age, 1), []bool{true, false}), d.Age)
		}, []string{"RightCensored: censored bool[2]", "[4]", "a mark for each row"}},
		// Variables
		{"counts together without a bound", func(c *model.Context, d shops) {
			c.Sample("z", dist.ToEvent(dist.Poisson([]float64{3, 4}), 1))
		}, []string{`site "z"`, "can't be marginalised", "Truncated"}},
		{"nothing to infer", func(c *model.Context, d shops) { c.Observe("age", dist.Normal(50, 10), d.Age) }, []string{"no latent sites", "Sample declares one"}},
		{"names as numbers", func(c *model.Context, d shops) { c.Sample("b", normal01()).Mul(d.City) }, []string{"mul: i32[4] are numbers of groups", "At looks up an element for each row"}},
		{"a look-up by floats", func(c *model.Context, d shops) { c.Plate("k", 4).Sample("b", normal01()).At(d.Age) }, []string{"indices are f64[4], want i32", "index=J"}},
		{"a model's if", func(c *model.Context, d shops) {
			tensor.Select(c.Sample("b", normal01()), 1, 0)
		}, []string{"the condition is f64[], want bool", "x.Gt(0)"}},
		{"dimensions of a number", func(c *model.Context, d shops) { c.Sample("b", normal01(), model.Dims("k")) }, []string{`site "b"`, "1 dimension names for shape []", "want at most 0"}},
		{"weights of another length", func(c *model.Context, d shops) {
			c.Scale([]float64{1, 2}).Observe("age", dist.Normal(c.Sample("b", normal01()), 1), d.Age)
		}, []string{`site "age"`, "scale float[2]", "[4]", "one value per element"}},
		{"a mask of numbers", func(c *model.Context, d shops) {
			c.Mask(d.Age).Observe("age", dist.Normal(c.Sample("b", normal01()), 1), d.Age)
		}, []string{`site "age"`, "mask f64[4], want bool", "x.Gt(0)"}},
		// Missing values
		{"a gap in a predictor", func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(c.Sample("b", normal01()).Mul(d.Income), 1), d.Age)
		}, []string{`column "income" may have missing elements`, "Impute"}},
		{"a gap in a parameter", func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(d.Income, c.Sample("s", dist.HalfNormal(1))), d.Age)
		}, []string{`column "income" may have missing elements`, "Impute"}},
		{"a gap that was observed", func(c *model.Context, d shops) {
			income := c.Observe("income", dist.Normal(c.Sample("m", normal01()), 1), d.Income)
			c.Observe("age", dist.Normal(income.Mul(c.Sample("b", normal01())), 1), d.Age)
		}, []string{"age[1] = NaN", `data "income" have missing elements`, "Impute"}},
		{"a count that is inferred", func(c *model.Context, d shops) {
			c.Impute("income", dist.Poisson(c.Sample("m", dist.HalfNormal(1))), d.Income)
		}, []string{`site "income"`, "a discrete value", "Observe leaves them out"}},
		// Handlers
		{"a condition on no site", model.With(func(c *model.Context, d shops) { c.Sample("tau", normal01()) },
			model.Condition(map[string]any{"sigma": 1.0})), []string{`condition: no latent site "sigma"`, "sites: tau"}},
		{"a condition outside of the support", model.With(func(c *model.Context, d shops) {
			c.Sample("tau", dist.HalfNormal(c.Sample("s", dist.HalfNormal(1))))
		}, model.Condition(map[string]any{"tau": -1.0})), []string{"tau = -1", "HalfNormal (non-negative)", "correct it"}},
		{"an experiment outside of the support", model.With(func(c *model.Context, d shops) {
			c.Observe("age", dist.Normal(0, c.Sample("tau", dist.HalfNormal(1))), d.Age)
			c.Sample("s", normal01())
		}, model.Do(map[string]any{"tau": -1.0})), []string{`Normal: scale is -1, want > 0; it is site "tau"`}},
		{"a prior that nothing is conjugate to", model.With(func(c *model.Context, d shops) { c.Sample("b", dist.Gumbel(0, 1)) },
			model.Collapse("b")), []string{`site "b"`, "Collapse of Gumbel", "want Beta, Gamma, Dirichlet or Normal"}},
		{"a likelihood that is not conjugate", model.With(func(c *model.Context, d shops) {
			c.Observe("share", dist.Logistic(c.Sample("b", normal01()), c.Sample("s", dist.HalfNormal(1))), d.Share)
		}, model.Collapse("b")), []string{`site "share"`, `depends on "b"`, "(Normal) is not conjugate", `remove "b" from Collapse`}},
		{"a function of what is integrated out", model.With(func(c *model.Context, d shops) {
			c.Deterministic("twice", c.Sample("b", normal01()).Mul(c.Sample("s", dist.HalfNormal(1))))
		}, model.Collapse("b")), []string{`site "twice"`, `computed from "b"`, "remove this site"}},
		{"two variables of the same data integrated out", model.With(func(c *model.Context, d shops) {
			mean := c.Sample("a", normal01()).Add(c.Sample("b", normal01()))
			c.Observe("share", dist.Normal(mean, c.Sample("s", dist.HalfNormal(1))), d.Share)
		}, model.Collapse("a", "b")), []string{`site "a"`, `together with "b"`, "the same data", "remove one"}},
		{"steps that depend on what is integrated out", model.With(func(c *model.Context, d shops) {
			b := c.Sample("b", normal01())
			model.Scan(c, "step", 4, c.Sample("s", normal01()), func(c *model.Context, x, _ tensor.Value) tensor.Value {
				c.Observe("share", dist.Normal(b.Add(x), 1), d.Share)
				return x
			})
		}, model.Collapse("b")), []string{`site "share"`, `depends on "b"`, `remove "b" from Collapse`}},
		{"an experiment on no site", model.With(func(c *model.Context, d shops) { c.Sample("tau", normal01()) },
			model.Do(map[string]any{"tao": 1.0})), []string{`do: no latent site "tao"`, `did you mean "tau"?`}},
		{"an experiment of another length", model.With(func(c *model.Context, d shops) {
			c.Plate("city", 3).Sample("a", normal01())
		}, model.Do(map[string]any{"a": []float64{1, 2}})), []string{`site "a"`, "value float[2]", "[3] (plates city = 3)"}},
		{"a prior for a variable", model.With(func(c *model.Context, d shops) { c.Sample("tau", normal01()) },
			model.Lift(map[string]dist.Distribution{"tau": normal01()})), []string{`lift: no param site "tau"`}},
		{"a prior of another length", model.With(func(c *model.Context, d shops) { c.Param("w", []float64{1, 2, 3}, dist.Real) },
			model.Lift(map[string]dist.Distribution{"w": dist.Normal([]float64{0, 0}, 1)})), []string{`site "w"`, "the prior has shape [2], but the parameter has shape [3]"}},
		{"a scoped name without its prefix", model.With(func(c *model.Context, d shops) { c.Sample("tau", normal01()) },
			model.Scope("north"), model.Condition(map[string]any{"tau": 1.0})), []string{`no latent site "tau"`, `did you mean "north/tau"?`}},
		{"a Gamma decentred", model.With(func(c *model.Context, d shops) { c.Sample("theta", dist.Gamma(1, 1)) }, locScale(0)), []string{`site "theta"`, "LocScaleReparam of Gamma", "UniformReparam"}},
		{"transformed base of none", model.With(func(c *model.Context, d shops) { c.Sample("theta", dist.Gamma(1, 1)) },
			model.Reparam(map[string]model.Reparameterization{"theta": model.TransformReparam{}})), []string{`site "theta"`, "TransformReparam of Gamma", "UniformReparam"}},
		{"a transform off its domain", func(c *model.Context, d shops) {
			c.Sample("theta", dist.Transformed(normal01(), dist.PowerTransform(0.5)))
		}, []string{`site "theta"`, "PowerTransform takes positive numbers", "(real)", "LogNormal"}},
		{"a simplex to order of numbers", func(c *model.Context, d shops) {
			c.Sample("cut", dist.Transformed(dist.Normal([]float64{0, 0, 0}, 1), dist.SimplexToOrderedTransform(0)))
		}, []string{`site "cut"`, "SimplexToOrderedTransform takes a simplex", "Dirichlet"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantError(t, complaint(t, c.fn, shopsData()), c.want...)
		})
	}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatal("no error")
	}
	for _, p := range parts {
		if !strings.Contains(err.Error(), p) {
			t.Errorf("error %q lacks %q", err, p)
		}
	}
	if strings.Contains(err.Error(), "goroutine") {
		t.Errorf("error %q has a Go stack", err)
	}
}
