package model_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// likelihoodOf evaluates the program of a model's log likelihood.
func likelihoodOf(t *testing.T, m *model.Model, values ...float64) (*tensor.Func, []*tensor.Array) {
	t.Helper()
	b, err := model.Compile(m, model.Options{AllRows: true})
	if err != nil {
		t.Fatal(err)
	}
	f, err := b.LogLikelihood(m)
	if err != nil {
		t.Fatal(err)
	}
	in := []*tensor.Array{tensor.ArrayOf(m.Float, []int{len(values)}, values)}
	for _, c := range m.Columns {
		in = append(in, c.Array())
	}
	out, err := eval.Run(f, in)
	if err != nil {
		t.Fatal(err)
	}
	return f, out
}

func normal(x, mean, sd float64) float64 {
	return -0.5*(x-mean)*(x-mean)/sd/sd - math.Log(sd) - 0.5*math.Log(2*math.Pi)
}

// TestLogLikelihood: one element for each of the batch, given constrained values, whatever the parametrisation; masks, weights and observed
// values by site; a subsampled plate has all its rows.
func TestLogLikelihood(t *testing.T) {
	data := model.Data{"y": []float64{1, 2, 4, 99}, "sigma": []float64{1, 2, 1, 1}}
	m, err := model.New("m", tensor.F64, func(c *model.Context, d schools) {
		mu := c.Sample("mu", dist.Normal(0, 5))
		tau := c.Sample("tau", dist.HalfNormal(5))
		rows := c.Plate("rows", 4, model.Subsample(2))
		mean := mu.Add(rows.Rows(d.Sigma).Mul(0))
		rows.Mask(rows.Rows(d.Y).Lt(50)).Scale(2).Observe("y", dist.Normal(mean, tau), rows.Rows(d.Y))
		c.Observe("pair", dist.MultivariateNormalTril([]float64{0, 0}, [][]float64{{1, 0}, {0, 1}}), d.Y.Slice(0, 0, 2))
		c.Factor("extra", mu.Mul(tau))
	}, data)
	if err != nil {
		t.Fatal(err)
	}
	f, out := likelihoodOf(t, m, 1.5, 2)
	names := make([]string, len(f.Out))
	for i, p := range f.Out {
		names[i] = p.Name
	}
	if got := strings.Join(names, " "); got != "y counts:y value:y pair counts:pair value:pair" {
		t.Fatal(got)
	}
	got := out[0].Float64s()
	for i, y := range []float64{1, 2, 4} {
		if want := 2 * normal(y, 1.5, 2); math.Abs(got[i]-want) > 1e-14 {
			t.Errorf("y[%d]: %v, want %v", i, got[i], want)
		}
	}
	if !slices.Equal(out[1].Bits, []uint64{1, 1, 1, 0}) || !slices.Equal(out[2].Float64s(), []float64{1, 2, 4, 99}) {
		t.Errorf("counts %v, values %v", out[1].Bits, out[2].Float64s())
	}
	if want := normal(1, 0, 1) + normal(2, 0, 1); len(out[3].Shape) != 0 || math.Abs(out[3].Float64s()[0]-want) > 1e-14 {
		t.Errorf("pair: %v, want %v", out[3].Float64s(), want)
	}
}

// TestLogLikelihoodReparametrised: the program takes the auxiliary site's values.
func TestLogLikelihoodReparametrised(t *testing.T) {
	m, err := model.New("schools", tensor.F64, model.With(eightSchools, locScale(0)), schoolsData())
	if err != nil {
		t.Fatal(err)
	}
	values := []float64{3, 2} // mu, tau, then theta_base
	for range 8 {
		values = append(values, 0.5)
	}
	_, out := likelihoodOf(t, m, values...)
	if got, want := out[0].Float64s()[1], normal(8, 4, 10); math.Abs(got-want) > 1e-14 {
		t.Errorf("%v, want %v", got, want)
	}
}

// TestNoLogLikelihood: a model that observes nothing says so.
func TestNoLogLikelihood(t *testing.T) {
	m, err := model.New("m", tensor.F64, func(c *model.Context, _ struct{}) { c.Factor("f", c.Sample("x", dist.Normal(0, 1))) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.LogLikelihood(m); err == nil || !strings.Contains(err.Error(), "it has no observed sites") {
		t.Errorf("%v", err)
	}
}

// TestLogLikelihoodOfPartialVectors: what is inferred of a vector is no part of its observation. One without known entries is none.
func TestLogLikelihoodOfPartialVectors(t *testing.T) {
	nan := math.NaN()
	data := model.Data{"height": []float64{0.5, nan, 3, nan}, "weight": []float64{nan, 1, 2, nan}}
	tril := [][]float64{{1, 0}, {1.2, 1.6}}
	both := normal(3, 1, 1) + normal(2, 2+1.2*(3-1), 1.6)
	for _, x := range []struct {
		dist   dist.Distribution
		counts []uint64
		want   []float64
	}{
		{dist.MultivariateNormalTril([]float64{1, 2}, tril), []uint64{1, 1, 1, 0}, []float64{normal(0.5, 1, 1), normal(1, 2, 2), both, 0}},
		{dist.Transformed(dist.MultivariateNormalTril([]float64{1, 2}, tril), dist.IdentityTransform), []uint64{0, 0, 1, 0}, []float64{0, 0, both, 0}},
	} {
		m, err := model.New("m", tensor.F64, func(c *model.Context, d measures) { c.Impute("x", x.dist, d.X) }, data)
		if err != nil {
			t.Fatal(err)
		}
		_, out := likelihoodOf(t, m, 7, 8, 9, 10) // what is inferred, which doesn't matter
		if !slices.EqualFunc(out[0].Float64s(), x.want, func(a, b float64) bool { return near(a, b, 1e-13) }) || !slices.Equal(out[1].Bits, x.counts) {
			t.Errorf("%T: %v, counts %v, want %v, %v", x.dist, out[0].Float64s(), out[1].Bits, x.want, x.counts)
		}
		if got := out[2].Float64s(); got[0] != 0.5 || got[1] == got[1] || got[3] != 1 {
			t.Errorf("%T: observed %v, want what is known", x.dist, got)
		}
	}
}

// TestHiddenCounts: animals of which a part is seen, a count for each site, are summed out though all sites have one rate.
func TestHiddenCounts(t *testing.T) {
	seen := []float64{0, 2, 3}
	m, err := model.New("animals", tensor.F64, func(c *model.Context, d lengths) {
		sites := c.Plate("site", 3)
		there := sites.Sample("there", dist.Truncated(dist.Poisson(c.Sample("rate", dist.HalfNormal(3))), nil, 4))
		sites.Observe("seen", dist.Binomial(there, 0.6), d.Y)
	}, model.Data{"y": seen})
	if err != nil {
		t.Fatal(err)
	}
	const rate = 1.7
	_, out := likelihoodOf(t, m, rate)
	for i, y := range seen {
		sum, all, poisson, choose := 0.0, 0.0, 1.0, 1.0 // up to the factor exp(-rate)
		for n := 0.0; n <= 4; n++ {
			if n > 0 {
				poisson *= rate / n
			}
			if n > y {
				choose *= n / (n - y)
			}
			if all += poisson; n >= y {
				sum += poisson * choose * math.Pow(0.6, y) * math.Pow(0.4, n-y)
			}
		}
		if got, want := out[0].Float64s()[i], math.Log(sum/all); !near(got, want, 1e-12) {
			t.Errorf("%v seen: log density %v, want %v", y, got, want)
		}
	}
}
