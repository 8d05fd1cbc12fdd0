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

type survey struct {
	Income model.Partial `drey:"income"`
	Mean   tensor.Value  `drey:"mean"`
	Y      tensor.Value  `drey:"y,optional"`
}

// spending has a mean of income for each row, so that density and draws need the rows that are missing.
func spending(c *model.Context, d survey) {
	s := c.Sample("s", dist.HalfNormal(1))
	people := c.Plate("people", d.Income.Dim(0))
	income := people.Impute("income", dist.Normal(d.Mean, s), d.Income)
	people.Observe("y", dist.Normal(income.Mul(2), 3), d.Y)
}

// densityAt returns the log density of a model at a position, and its gradient.
func densityAt(t *testing.T, m *model.Model, position ...float64) (float64, []float64) {
	t.Helper()
	b, err := model.Compile(m, model.Options{AllRows: true})
	if err != nil {
		t.Fatal(err)
	}
	in := []*tensor.Array{tensor.ArrayOf(m.Float, []int{len(position)}, position)}
	for _, c := range m.Columns {
		in = append(in, c.Array())
	}
	out, err := eval.Run(b.LogDensity, in)
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Float64s()[0], out[1].Float64s()
}

func newSurvey(t *testing.T, float tensor.DType, income, mean, y any) *model.Model {
	t.Helper()
	m, err := model.New("m", float, spending, model.Data{"income": income, "mean": mean, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestImpute: the density is that of the whole column, with the missing elements at their places, however many there are.
func TestImpute(t *testing.T) {
	gap := math.NaN()
	mean, y := []float64{1, 2, 3, 5}, []float64{2, 3, 4, 5}
	u, latent := 0.3, []float64{0.7, -1.2, 2.5, 0.1}
	s := math.Exp(u)
	for _, income := range [][]float64{{1, 2, 3, 4}, {1, gap, 3, 4}, {gap, 2, 3, gap}, {gap, gap, gap, gap}, {gap}, {7}} {
		n := len(income)
		want, k := math.Log(2)+normal(s, 0, 1)+u, 0
		for i, x := range income {
			if x != x {
				x = latent[k]
				k++
			}
			want += normal(x, mean[i], s) + normal(y[i], 2*x, 3)
		}
		position := append([]float64{u}, latent[:k]...)
		for float, tolerance := range map[tensor.DType]float64{tensor.F64: 1e-13, tensor.F32: 1e-5} {
			m := newSurvey(t, float, income, mean[:n], y[:n])
			got, gradient := densityAt(t, m, position...)
			if math.Abs(got-want) > tolerance*math.Abs(want) {
				t.Errorf("%v, %s: log density %v, want %v", income, float, got, want)
			}
			for i := range position {
				if float == tensor.F32 {
					break
				}
				up, down := slices.Clone(position), slices.Clone(position)
				up[i], down[i] = up[i]+1e-5, down[i]-1e-5
				above, _ := densityAt(t, m, up...)
				below, _ := densityAt(t, m, down...)
				if want := (above - below) / 2e-5; math.Abs(gradient[i]-want) > 1e-6*max(1, math.Abs(want)) {
					t.Errorf("%v: derivative %d is %v, want %v", income, i, gradient[i], want)
				}
			}
		}
	}
}

// TestImputedPosterior: a missing x ~ N(m, s) with y ~ N(2x, t) has a normal posterior, of precision 1/s² + 4/t².
func TestImputedPosterior(t *testing.T) {
	m := newSurvey(t, tensor.F64, []any{nil, 2.0}, []float64{1, 2}, []float64{5, 3})
	const u = 0.3
	s := math.Exp(u)
	precision := 1/(s*s) + 4.0/9
	mean := (1/(s*s) + 2*5.0/9) / precision
	at, _ := densityAt(t, m, u, mean)
	for _, x := range []float64{-3, 0, 1.7, 10} {
		got, gradient := densityAt(t, m, u, x)
		if want := -0.5 * precision * (x - mean) * (x - mean); math.Abs(got-at-want) > 1e-12*max(1, -want) {
			t.Errorf("x = %v: %v below the mean's, want %v", x, got-at, want)
		}
		if want := -precision * (x - mean); math.Abs(gradient[1]-want) > 1e-12*max(1, math.Abs(want)) {
			t.Errorf("x = %v: derivative %v, want %v", x, gradient[1], want)
		}
	}
}

// TestImputedSites: missing elements are named by their rows, and the log likelihood has the known ones alone.
func TestImputedSites(t *testing.T) {
	m := newSurvey(t, tensor.F64, []float64{1, math.NaN(), 3, math.NaN()}, []float64{1, 2, 3, 5}, []float64{2, 3, 4, 5})
	b, err := model.Compile(m, model.Options{Init: model.InitMedian})
	if err != nil {
		t.Fatal(err)
	}
	site := b.Manifest.Site("income_missing")
	if site == nil || !slices.Equal(site.Shape, []int{2}) || !slices.Equal(b.Manifest.Coords[site.Dims[0]], []string{"1", "3"}) {
		t.Fatalf("%+v of %v", site, b.Manifest.Coords)
	}
	f, out := likelihoodOf(t, m, 1.5, 7, 8)
	if f.Out[0].Name != "income" || f.Out[3].Name != "y" {
		t.Fatal(f.Out)
	}
	if got := out[0].Float64s(); math.Abs(got[2]-normal(3, 3, 1.5)) > 1e-14 || !slices.Equal(out[1].Bits, []uint64{1, 0, 1, 0}) {
		t.Errorf("income: %v, of which count %v", got, out[1].Bits)
	}
	if got := out[3].Float64s(); math.Abs(got[1]-normal(3, 14, 3)) > 1e-14 || math.Abs(got[3]-normal(5, 16, 3)) > 1e-14 {
		t.Errorf("y: %v", got)
	}
}

// TestImputeWeights: weights and masks are for what was observed.
func TestImputeWeights(t *testing.T) {
	m, err := model.New("m", tensor.F64, func(c *model.Context, d survey) {
		c.Mask([]bool{true, true, false}).Scale([]float64{2, 3, 4}).Impute("income", dist.Normal(d.Mean, 1), d.Income)
	}, model.Data{"income": []float64{1, math.NaN(), 3}, "mean": []float64{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := densityAt(t, m, 0.5); math.Abs(got-(2*normal(1, 1, 1)+normal(0.5, 2, 1))) > 1e-14 {
		t.Error(got)
	}
}

// TestImputeBounds: missing elements have the bounds of their rows.
func TestImputeBounds(t *testing.T) {
	m, err := model.New("m", tensor.F64, func(c *model.Context, d survey) {
		c.Impute("income", dist.Uniform(d.Mean, d.Mean.Add(2)), d.Income)
	}, model.Data{"income": []float64{1.5, math.NaN(), 3.5, math.NaN()}, "mean": []float64{1, 20, 3, 50}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	in := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{2}, []float64{0, 0})}
	for _, c := range m.Columns {
		in = append(in, c.Array())
	}
	out, err := eval.Run(b.Constrain, in)
	if err != nil {
		t.Fatal(err)
	}
	if got := out[0].Float64s(); !slices.Equal(got, []float64{21, 51}) {
		t.Error(got)
	}
	if got, _ := densityAt(t, m, 0, 0); math.Abs(got-(-4*math.Log(2)+2*math.Log(2.0/4))) > 1e-14 { // the slope of a sigmoid at 0 is ¼
		t.Error(got)
	}
}

// TestPartialColumns: a matrix has its indices in the output, and the numbers that are there decide what a column is standardised by.
func TestPartialColumns(t *testing.T) {
	type table struct {
		X model.Partial `drey:"x,standardise"`
	}
	gap := math.NaN()
	m, err := model.New("m", tensor.F64, func(c *model.Context, d table) {
		if d.X.Missing() != 2 {
			t.Errorf("%d are missing", d.X.Missing())
		}
		c.Impute("x", dist.Normal(0, 1), d.X)
	}, model.Data{"x": [][]float64{{1, gap}, {gap, 4}, {3, 8}}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := b.Manifest.Coords["x_missing_row"]; !slices.Equal(got, []string{"0,1", "1,0"}) {
		t.Error(got)
	}
	x, r := m.Columns[0].Array().Float64s(), math.Sqrt(0.5)
	for i, want := range []float64{-r, gap, gap, -r, r, r} {
		if !(math.Abs(x[i]-want) < 1e-15) && want == want || (x[i] != x[i]) != (want != want) {
			t.Errorf("%v", x)
		}
	}
}

// TestImputeErrors: what can't be inferred says what to write instead.
func TestImputeErrors(t *testing.T) {
	gap := math.NaN()
	data := model.Data{"income": []float64{1, gap}, "mean": 1}
	for want, d := range map[string]dist.Distribution{
		`site "income": column "income" has missing elements, and a discrete value (a non-negative integer) can't be inferred: Observe leaves them out`: dist.Poisson(2),
		`inferred only for an unconstrained vector (not a vector that sums to 0)`:                                                                       dist.ZeroSumNormal(1, 2),
	} {
		m, err := model.New("m", tensor.F64, func(c *model.Context, s survey) {
			c.Sample("mu", dist.Normal(0, 1))
			c.Impute("income", d, s.Income)
		}, data)
		if err != nil {
			t.Fatal(err)
		}
		_, err = model.Compile(m, model.Options{})
		wantError(t, err, want)
	}
	type counts struct {
		N model.Partial `drey:"n,dtype=i32"`
	}
	_, _, err := model.Bind[counts](model.Data{"n": 1}, tensor.F64)
	wantError(t, err, "a Partial has floats")
	_, _, err = model.Bind[schools](model.Data{"y": []float64{1, gap}, "sigma": []float64{1, 1}}, tensor.F64)
	wantError(t, err, "y[1] is NaN (a missing value?); those of a field of type model.Partial are inferred")
}

// TestMissingCounts: Observe leaves them out.
func TestMissingCounts(t *testing.T) {
	m, err := model.New("m", tensor.F64, func(c *model.Context, s survey) {
		rate := c.Sample("rate", dist.Exponential(1))
		c.Observe("n", dist.Poisson(rate), s.Income)
	}, model.Data{"income": []any{2, nil}, "mean": 1})
	if err != nil {
		t.Fatal(err)
	}
	if got, gradient := densityAt(t, m, 0); math.Abs(got-(-1-1-math.Log(2))) > 1e-14 || math.Abs(gradient[0]-1) > 1e-14 {
		t.Error(got, gradient)
	}
}

// TestImputeNewRows: predictions use what is known of other rows, and draw the rest.
func TestImputeNewRows(t *testing.T) {
	m := newSurvey(t, tensor.F64, []float64{1, math.NaN(), 3}, []float64{1, 2, 3}, []float64{2, 3, 4})
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	drawn := map[string]model.SiteInfo{}
	for _, s := range b.Manifest.Sites {
		drawn[s.Name] = s
	}
	for _, income := range [][]float64{{1000, math.NaN()}, {1000, 2000}} {
		rows, err := m.WithRows(model.Data{"income": income, "mean": []float64{5, 5000}}, false)
		if err != nil {
			t.Fatal(err)
		}
		p, err := model.CompilePredictions(rows, drawn, false)
		if err != nil {
			t.Fatal(err)
		}
		in := []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{1}), tensor.NewArray(tensor.U64, nil), tensor.NewArray(tensor.U32, nil), tensor.NewArray(tensor.U32, nil)}
		for _, c := range rows.Columns {
			in = append(in, c.Array())
		}
		out, err := eval.Run(p.Predictive, in)
		if err != nil {
			t.Fatal(err)
		}
		if len(out) != 2 || p.Predictive.Out[0].Name != "income" {
			t.Fatalf("%+v", p.Predictive.Out)
		}
		if out[0].Float64s()[0] != 1000 {
			t.Errorf("income %v, want what is known of it", out[0].Float64s())
		}
		want := []float64{2000, 4000}
		if income[1] != income[1] {
			want[1] = 2 * out[0].Float64s()[1]
		}
		for k, y := range out[1].Float64s() {
			if math.Abs(y-want[k]) > 8*3 { // standard deviations
				t.Errorf("%v: y[%d] = %v, want about %v", income, k, y, want[k])
			}
		}
	}
}

type measures struct {
	X model.Partial `drey:"x,columns=height|weight"`
}

// TestImputeVectors: entries that are missing have the posterior of a normal vector given the rest, and new rows get draws of it.
func TestImputeVectors(t *testing.T) {
	nan := math.NaN()
	covariance := [][]float64{{1, 1.2}, {1.2, 4}}
	fn := func(c *model.Context, d measures) {
		c.Deterministic("whole", c.Impute("x", dist.MultivariateNormal([]float64{1, 2}, covariance), d.X))
		c.Sample("other", dist.Normal(0, 1))
	}
	m, b := compile(t, fn, model.Data{"height": []float64{0.5, nan, 3}, "weight": []float64{nan, 1, 2}})
	if s := b.Manifest.Site("x_missing"); !slices.Equal(s.Shape, []int{2}) || !slices.Equal(b.Manifest.Coords[s.Dims[0]], []string{"0,1", "1,0"}) {
		t.Fatalf("%+v, %v", s, b.Manifest.Coords)
	}
	out := run(t, m, b.LogDensity, []*tensor.Array{f64s(2.5, 0.7, 0)})
	weight, height := 2+1.2*(0.5-1), 1+0.3*(1.0-2) // given the other
	want := []float64{-(2.5 - weight) / (4 - 1.44), -(0.7 - height) / (1 - 0.36), 0}
	if got := out[1].Float64s(); !near(got[0], want[0], 1e-13) || !near(got[1], want[1], 1e-13) {
		t.Errorf("gradient %v, want %v", got, want)
	}
	const n = 4000
	rows, err := m.WithRows(model.Data{"height": slices.Repeat([]float64{3}, n), "weight": slices.Repeat([]float64{nan}, n)}, false)
	if err != nil {
		t.Fatal(err)
	}
	drawn := map[string]model.SiteInfo{}
	for _, s := range b.Manifest.Sites {
		drawn[s.Name] = s
	}
	p, err := model.CompilePredictions(rows, drawn, false)
	if err != nil {
		t.Fatal(err)
	}
	whole := run(t, rows, p.Predictive, append([]*tensor.Array{tensor.NewArray(tensor.F64, nil)}, key(3, 0, 0)...))[0].Float64s()
	mean, square := 0.0, 0.0
	for i := range n {
		if math.Abs(whole[2*i]-3) > 1e-14 {
			t.Fatalf("height %v, want what is known", whole[2*i])
		}
		mean, square = mean+whole[2*i+1]/n, square+whole[2*i+1]*whole[2*i+1]/n
	}
	if sd := math.Sqrt(4 - 1.44); math.Abs(mean-4.4) > 5*sd/math.Sqrt(n) || math.Abs(math.Sqrt(square-mean*mean)/sd-1) > 5/math.Sqrt(2*n) {
		t.Errorf("weight has mean %v and standard deviation %v, want 4.4 and %v", mean, math.Sqrt(square-mean*mean), sd)
	}
}

func TestPartialNames(t *testing.T) {
	_, _, err := model.Bind[survey](model.Data{"income": []string{"a"}, "mean": 1}, tensor.F64)
	if err == nil || !strings.Contains(err.Error(), "which is not a number") {
		t.Error(err)
	}
}

// TestObserveVectors: of a vector with missing entries the others are observed, without any values for those. Predictions have whole vectors.
func TestObserveVectors(t *testing.T) {
	nan := math.NaN()
	data := model.Data{"height": []float64{0.5, nan, 3, nan}, "weight": []float64{nan, 1, 2, nan}}
	m, b := compile(t, func(c *model.Context, d measures) {
		a := c.Sample("a", dist.Normal(0, 1))
		c.Plate("row", 4).Observe("x", dist.MultivariateNormal(tensor.Stack(0, a, 2), [][]float64{{1, 1.2}, {1.2, 4}}), d.X)
	}, data)
	if b.Manifest.Dimension != 1 {
		t.Errorf("%d dimensions, want that of a", b.Manifest.Dimension)
	}
	const a = 0.3
	both := normal(3, a, 1) + normal(2, 2+1.2*(3-a), 1.6)
	out := run(t, m, b.LogDensity, []*tensor.Array{f64s(a)})
	want := normal(a, 0, 1) + normal(0.5, a, 1) + normal(1, 2, 2) + both
	const off = -1.2 * (3 - a) // of the third weight, which is 2, from its mean given the height
	slope := -a + (0.5 - a) + (3 - a) - 1.2*off/1.6/1.6
	if got := out[0].Float64s()[0]; !near(got, want, 1e-13) || !near(out[1].Float64s()[0], slope, 1e-12) {
		t.Errorf("log density %v, gradient %v, want %v, %v", got, out[1].Float64s(), want, slope)
	}
	if err := b.CheckData(run(t, m, b.DataCheck, []*tensor.Array{f64s(a)})); err != nil {
		t.Error(err)
	}
	_, out = likelihoodOf(t, m, a)
	if !near(out[0].Float64s()[2], both, 1e-13) || !slices.Equal(out[1].Bits, []uint64{1, 1, 1, 0}) || out[2].Float64s()[0] != 0.5 || out[2].Float64s()[1] == 0 {
		t.Errorf("log likelihood %v, counts %v, of %v", out[0].Float64s(), out[1].Bits, out[2].Float64s())
	}
	drawn := run(t, m, b.Predictive, append([]*tensor.Array{f64s(a)}, key(1, 0, 0)...))[0].Float64s()
	if len(drawn) != 8 || slices.Contains(drawn, 0) || slices.ContainsFunc(drawn, math.IsNaN) {
		t.Errorf("predictions %v, want whole vectors", drawn)
	}
}
