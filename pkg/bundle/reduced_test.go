package bundle_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type stays struct {
	Y     tensor.Value `drey:"y"`
	X     tensor.Value `drey:"x"`
	Group tensor.Value `drey:"group,index=J"`
	Seen  tensor.Value `drey:"seen,dtype=bool"`
	J     int          `drey:"J"`
}

func staysData(n int) model.Data {
	y, x, group, seen := make([]float64, n), make([]float64, n), make([]int, n), make([]bool, n)
	for i := range n {
		x[i], group[i], seen[i] = float64(i%11)/2, i*i%7, i%5 != 0
		y[i] = float64(group[i]) + x[i]/3 + float64(i*17%23)/10
	}
	return model.Data{"y": y, "x": x, "group": group, "seen": seen, "J": 7}
}

// oneScale is a hierarchical regression.
func oneScale(c *model.Context, d stays) {
	mu, slope, sigma := c.Sample("mu", dist.Normal(0, 10)), c.Sample("slope", dist.Normal(0, 1)), c.Sample("sigma", dist.HalfNormal(1))
	level := c.Plate("group", d.J).Sample("level", dist.Normal(mu, 1))
	c.Plate("visit", d.Y.Dim(0)).Observe("obs", dist.Normal(level.At(d.Group).Add(slope.Mul(d.X)), sigma), d.Y)
}

// scales has a scale for each group, too.
func scales(c *model.Context, d stays) {
	slope, groups := c.Sample("slope", dist.Normal(0, 1)), c.Plate("group", d.J)
	level, sigma := groups.Sample("level", dist.Normal(0, 1)), groups.Sample("sigma", dist.HalfNormal(1))
	c.Plate("visit", d.Y.Dim(0)).Observe("obs", dist.Normal(level.At(d.Group).Add(slope.Mul(d.X)), sigma.At(d.Group)), d.Y)
}

// slopes has a slope for each group, too, and known weights.
func slopes(c *model.Context, d stays) {
	groups := c.Plate("group", d.J)
	level, slope, sigma := groups.Sample("level", dist.Normal(0, 1)), groups.Sample("slope", dist.Normal(0, 1)), c.Sample("sigma", dist.HalfNormal(1))
	mean := level.At(d.Group).Add(slope.At(d.Group).Mul(d.X))
	c.Plate("visit", d.Y.Dim(0)).Observe("obs", dist.Normal(mean, sigma.Mul(d.X.Add(1))), d.Y)
}

// robust has no sums, but rows of few kinds.
func robust(c *model.Context, d stays) {
	mu, nu := c.Sample("mu", dist.Normal(0, 1)), c.Sample("nu", dist.Gamma(2, 0.1))
	level := c.Plate("group", d.J).Sample("level", dist.Normal(mu, 1))
	c.Plate("visit", d.Y.Dim(0)).Observe("obs", dist.StudentT(nu, level.At(d.Group), 1), d.X)
}

// table has two plates: a level and a slope for each row, and the same times for all.
func table(c *model.Context, d stays) {
	n := d.Y.Dim(0) / 40 * 40
	patients, sigma := c.Plate("patient", max(1, n/40)), c.Sample("sigma", dist.HalfNormal(1))
	level, slope := patients.Sample("level", dist.Normal(0, 1)), patients.Sample("slope", dist.Normal(0, 1))
	if n == 0 {
		return
	}
	mean := level.ExpandDims(1).Add(slope.ExpandDims(1).Mul(d.X.Slice(0, 0, 40)))
	c.Plate("time", 40).Plate("row", n/40).Observe("obs", dist.Normal(mean, sigma), d.Y.Slice(0, 0, n).Reshape(n/40, 40))
}

// counts has functions of the concentration that cost much and have few arguments, and rows that differ.
func counts(c *model.Context, d stays) {
	slope, r := c.Sample("slope", dist.Normal(0, 1)), c.Sample("r", dist.Gamma(2, 0.1))
	c.Deterministic("all", slope.Mul(d.Y.Add(1.0).Log().Sum()))
	mean := slope.Mul(d.Y.Mul(0.37).Add(d.X.Mul(d.Y))).Exp()
	c.Plate("stay", d.Y.Dim(0)).Observe("obs", dist.NegativeBinomial2(mean, r), d.X.Mul(2.0))
}

// chosen is oneScale with a mask of data and a weight.
func chosen(c *model.Context, d stays) {
	mu, slope, sigma := c.Sample("mu", dist.Normal(0, 10)), c.Sample("slope", dist.Normal(0, 1)), c.Sample("sigma", dist.HalfNormal(1))
	model.Program(func(c *model.Context) {
		c.Plate("stay", d.Y.Dim(0)).Observe("obs", dist.Normal(mu.Add(slope.Mul(d.X)), sigma), d.Y)
	}).With(model.Mask(d.Seen), model.Scale(2))(c)
}

// TestReduce compares log densities that read sums with those that read the rows.
func TestReduce(t *testing.T) {
	for name, fn := range map[string]func(*model.Context, stays){"one scale": oneScale, "scales": scales, "slopes": slopes, "robust": robust, "chosen": chosen, "counts": counts, "table": table} {
		for _, p := range []model.Precision{model.F64, model.F32, model.Mixed} {
			for _, rows := range []int{1, 2, 3, 300, 2000} {
				m, err := model.NewIn(p, name, fn, staysData(rows))
				if err != nil {
					t.Fatal(err)
				}
				b, err := model.Compile(m, model.Options{AllRows: true})
				if err != nil {
					t.Fatal(err)
				}
				r, err := m.Reduce(b)
				if err != nil {
					t.Fatal(err)
				}
				if few := rows < 300; few != (len(r.Sums) == 0) {
					t.Errorf("%s of %d rows in %s: %+v", name, rows, p, r.Sums)
				}
				sameDensity(t, b, m.Columns, r, map[model.Precision]float64{model.F64: 1e-13, model.F32: 1e-4, model.Mixed: 1e-5}[p])
			}
		}
	}
}

// sameDensity compares the log density, its gradient and the constrained values of a bundle with those of what it became for data.
func sameDensity(t *testing.T, b *model.Bundle, columns []model.Column, r *model.Reduced, tolerance float64) {
	t.Helper()
	at := make([]float64, b.Manifest.Dimension)
	for i := range at {
		at[i] = float64(i%5-2) / 3
	}
	evaluated := func(f *tensor.Func, columns []model.Column) []float64 {
		in := []*tensor.Array{tensor.ArrayOf(f.Float, []int{len(at)}, at)}
		for _, c := range columns {
			in = append(in, c.Array())
		}
		out, err := eval.Run(f, in)
		if err != nil {
			t.Fatal(err)
		}
		var all []float64
		for _, a := range out {
			all = append(all, a.Float64s()...)
		}
		return all
	}
	want, got := evaluated(b.LogDensity, columns), evaluated(r.LogDensity, r.Columns)
	want, got = append(want, evaluated(b.Constrain, columns)...), append(got, evaluated(r.Constrain, r.Columns)...)
	size := 1.0
	for _, x := range want {
		size = max(size, math.Abs(x))
	}
	for i, x := range want {
		if !(math.Abs(got[i]-x) <= tolerance*size) {
			t.Errorf("%s: result %d is %v, by row %v", b.Manifest.Model, i, got[i], x)
		}
	}
}

// TestReduceKeepsGradients: where a model was imported with a gradient that its log density doesn't have, or with a loop of
// unknown length, it keeps its rows.
func TestReduceKeepsGradients(t *testing.T) {
	m, err := model.New("one scale", tensor.F64, oneScale, staysData(300))
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{AllRows: true})
	if err != nil {
		t.Fatal(err)
	}
	never := func(x tensor.Value) tensor.Value { return x.Gt(1e300) }
	for name, changed := range map[string]func(density, gradient tensor.Value) []tensor.Value{
		"": nil,
		"gradient of its own": func(density, gradient tensor.Value) []tensor.Value {
			return []tensor.Value{density, gradient.Mul(0.5)}
		},
		"loop": func(density, gradient tensor.Value) []tensor.Value {
			return []tensor.Value{tensor.While(density, never, tensor.Value.Exp), gradient}
		},
	} {
		from := model.Imported{Manifest: b.Manifest, Columns: m.Columns, LogDensity: b.LogDensity, Constrain: b.Constrain, Unconstrain: b.Unconstrain, SiteLogDensity: b.SiteLogDensity}
		if changed != nil {
			from.LogDensity, err = tensor.TraceLike(b.LogDensity, func(args []tensor.Value) []tensor.Value {
				out := b.LogDensity.ApplyWith(nil, args...)
				return changed(out[0], out[1])
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		imported, err := model.Import(from)
		if err != nil {
			t.Fatal(err)
		}
		bundle, err := model.Compile(imported, model.Options{AllRows: true})
		if err != nil {
			t.Fatal(err)
		}
		r, err := imported.Reduce(bundle)
		if err != nil {
			t.Fatal(err)
		}
		if (changed != nil) != (len(r.Sums) == 0) {
			t.Errorf("%s: %+v", name, r.Sums)
		}
		sameDensity(t, bundle, imported.Columns, r, 1e-13)
	}
}

// TestReduceSubsamples: a log density of subsamples keeps its rows.
func TestReduceSubsamples(t *testing.T) {
	m, err := model.New("subsample", tensor.F64, func(c *model.Context, d stays) {
		rows := c.Plate("visit", d.Y.Dim(0), model.Subsample(50))
		rows.Observe("obs", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 1), d.Y.At(rows.Index()))
	}, staysData(300))
	if err != nil {
		t.Fatal(err)
	}
	for _, all := range []bool{false, true} {
		b, err := model.Compile(m, model.Options{AllRows: all})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := m.Reduce(b); err != nil || all != (len(r.Sums) > 0) {
			t.Errorf("all rows %t: %+v, %v", all, r, err)
		}
	}
}

type gaps struct {
	X       tensor.Value
	Y       tensor.Value
	Partial model.Partial
	Seen    tensor.Value `drey:"seen,dtype=bool"`
}

// withGaps returns 120 outcomes, low or high, of which some are missing, or -999 in rows that aren't seen.
func withGaps(missing int, low, high float64) model.Data {
	x, y, partial, seen := make([]float64, 120), make([]float64, 120), make([]float64, 120), make([]bool, 120)
	for i := range x {
		x[i], y[i], seen[i] = float64(i%3), []float64{low, high}[i/3%2], i%(120/missing) != 0
		if partial[i] = y[i]; !seen[i] {
			y[i], partial[i] = -999, math.NaN()
		}
	}
	return model.Data{"x": x, "y": y, "partial": partial, "seen": seen}
}

// TestReduceGaps: outcomes that are missing or masked add nothing, also where the density has a term for what is outside of the support.
func TestReduceGaps(t *testing.T) {
	for name, f := range map[string]struct {
		low, high float64
		of        func(x tensor.Value) dist.Distribution
	}{
		"Bernoulli":       {0, 1, func(x tensor.Value) dist.Distribution { return dist.BernoulliLogits(x) }},
		"Geometric":       {0, 4, func(x tensor.Value) dist.Distribution { return dist.GeometricLogits(x) }},
		"OrderedLogistic": {0, 2, func(x tensor.Value) dist.Distribution { return dist.OrderedLogistic(x, []float64{-1, 1}) }},
		"LogNormal":       {0.3, 2, func(x tensor.Value) dist.Distribution { return dist.LogNormal(x, 1) }},
		"Exponential":     {0.3, 2, func(x tensor.Value) dist.Distribution { return dist.Exponential(x.Exp()) }},
		"Gamma":           {0.3, 2, func(x tensor.Value) dist.Distribution { return dist.Gamma(2, x.Exp()) }},
		"Weibull":         {0.3, 2, func(x tensor.Value) dist.Distribution { return dist.Weibull(x.Exp(), 2) }},
		"Beta":            {0.3, 0.8, func(x tensor.Value) dist.Distribution { return dist.Beta(x.Exp(), 2) }},
	} {
		for _, missing := range []int{1, 12, 120} {
			for _, mask := range []bool{false, true} {
				m, err := model.New(name, tensor.F64, func(c *model.Context, d gaps) {
					outcome := f.of(c.Sample("a", dist.Normal(0, 1)).Add(c.Sample("b", dist.Normal(0, 1)).Mul(d.X)))
					if mask {
						c.Mask(d.Seen).Observe("y", outcome, d.Y)
					} else {
						c.Observe("y", outcome, d.Partial)
					}
				}, withGaps(missing, f.low, f.high))
				if err != nil {
					t.Fatal(err)
				}
				b, err := model.Compile(m, model.Options{AllRows: true})
				if err != nil {
					t.Fatal(err)
				}
				r, err := m.Reduce(b)
				if err != nil {
					t.Fatal(err)
				}
				if len(r.Sums) == 0 {
					t.Errorf("%s, %d missing, masked %t: it keeps its rows", name, missing, mask)
				}
				sameDensity(t, b, m.Columns, r, 1e-13)
			}
		}
	}
}
