package model_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type typed struct {
	Y    tensor.Value `drey:"y,optional"`
	I    tensor.Value `drey:"i,optional,dtype=i32"`
	B    tensor.Value `drey:"b,optional,dtype=bool"`
	Kind tensor.Value `drey:"kind,optional,index=3"`
}

// TestOneTypeASite: what is computed from an observation has the same type, and the same meaning, with data, in predictions
// and without data.
func TestOneTypeASite(t *testing.T) {
	fn := func(c *model.Context, d typed) {
		p := c.Sample("p", dist.Beta(1, 1))
		row := c.Plate("row", 10)
		y := row.Observe("y", dist.Bernoulli(p), d.Y)
		c.Deterministic("share", y.Sum().Div(10))
		c.Deterministic("mean", y.Mean())
		row.Observe("i", dist.Binomial(10, p), d.I)
		row.Observe("b", dist.Bernoulli(p), d.B)
		kind := row.Observe("kind", dist.Categorical([]float64{0.5, 0.3, 0.2}), d.Kind)
		c.Deterministic("effect", tensor.Lift([]float64{1, 2, 4}).At(kind).Mul(p))
		n := row.Observe("n", dist.Poisson(1e10), []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
		c.Deterministic("half", n.Div(4))
		row.Observe("size", dist.Normal(p, 1), []float64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
	}
	bits := []int{1, 1, 1, 0, 1, 0, 1, 1, 0, 1}
	want := map[string]string{"p": "f64", "y": "f64", "share": "f64", "mean": "f64", "i": "i32", "b": "bool", "kind": "i32", "effect": "f64", "half": "f64", "size": "f64"}
	check := func(what string, f *tensor.Func, found int) {
		t.Helper()
		for _, out := range f.Out {
			if dtype, ok := want[out.Name]; ok {
				found--
				if out.DType.String() != dtype {
					t.Errorf("%s: %s is %s, want %s", what, out.Name, out.DType, dtype)
				}
			}
		}
		if found != 0 {
			t.Errorf("%s: %d sites less than expected", what, found)
		}
	}
	m, b := compile(t, fn, model.Data{"y": bits, "i": bits, "b": bits, "kind": bits})
	check("constrained", b.Constrain, 5)
	check("posterior predictive", b.Predictive, 9)
	check("prior predictive", b.Prior, 10)
	bare, err := model.CompilePrior(newModel(t, fn, nil))
	if err != nil {
		t.Fatal(err)
	}
	check("without data", bare.Prior, 10)

	out := run(t, m, b.Predictive, append([]*tensor.Array{f64s(0.8)}, key(1, 1, 1)...))
	at := func(site string) []float64 {
		return out[slices.IndexFunc(b.Predictive.Out, func(p tensor.Param) bool { return p.Name == site })].Float64s()
	}
	sum := 0.0
	for _, y := range at("y") {
		sum += y
	}
	if sum == 0 || at("share")[0] != sum/10 || at("mean")[0] != sum/10 {
		t.Errorf("draws %v have share %v and mean %v", at("y"), at("share"), at("mean"))
	}
	if n := at("half")[0]; math.Abs(n-2.5e9) > 5*math.Sqrt(1e10)/4 {
		t.Errorf("a quarter of a draw of Poisson(1e10) is %v", n)
	}
}

// TestDrawsThatDoNotFit: an integer column has no draw in the place of one that it can't hold.
func TestDrawsThatDoNotFit(t *testing.T) {
	for _, c := range []struct {
		rate float64
		want []string
	}{
		{3, nil},
		{5e9, []string{`site "i"`, "does not fit i32", "no dtype"}},
		{math.Inf(1), []string{`site "i"`, "Poisson can't be drawn", "infinite"}},
	} {
		m, b := compile(t, func(x *model.Context, d typed) {
			p := x.Sample("p", dist.Beta(1, 1))
			x.Observe("i", dist.Poisson(p.Add(1).Mul(c.rate)), d.I)
		}, model.Data{"i": []int{1, 2, 3}})
		sites, rest := b.Drawn(b.Predictive)
		if len(sites) != 1 || len(rest) != 1 {
			t.Fatalf("%d sites, %d others", len(sites), len(rest))
		}
		out := run(t, m, b.Predictive, append([]*tensor.Array{f64s(0)}, key(1, 1, 1)...))
		err := b.CheckDrawn(rest[0], out[1].Float64s()[0])
		if c.want == nil {
			if err != nil || slices.Max(out[0].Float64s()) != out[1].Float64s()[0] {
				t.Errorf("%v, draws %v", err, out[0].Float64s())
			}
			continue
		}
		wantError(t, err, c.want...)
	}
}

// TestDrawsWithoutAProbability: where there is none, draws of 0 and 1 are none either.
func TestDrawsWithoutAProbability(t *testing.T) {
	m, b := compile(t, func(c *model.Context, d typed) {
		p := c.Sample("p", dist.Beta(1, 1))
		none := p.Sub(1).Log() // of a negative number
		c.Observe("y", dist.Bernoulli(none), d.Y)
		c.Observe("z", dist.BernoulliLogits(none), d.Y)
		c.Observe("fine", dist.BernoulliLogits(p), d.Y)
		c.Observe("kind", dist.CategoricalLogits(tensor.Stack(0, p, none)), d.Kind)
	}, model.Data{"y": 1, "kind": 1})
	out := run(t, m, b.Predictive, append([]*tensor.Array{f64s(0)}, key(1, 1, 1)...))
	for i, want := range []bool{true, true, false} {
		if y := out[i].Float64s()[0]; math.IsNaN(y) != want {
			t.Errorf("%s is %v", b.Predictive.Out[i].Name, y)
		}
	}
	_, rest := b.Drawn(b.Predictive)
	if len(rest) != 1 {
		t.Fatalf("%d sites of integers", len(rest))
	}
	wantError(t, b.CheckDrawn(rest[0], out[4].Float64s()[0]), `site "kind"`, "Categorical can't be drawn", "i32")
}

type shaped struct {
	Y tensor.Value `drey:"y"`
}

// TestShapesThatFitByAccident: an observed value is never repeated, unless it is one number.
func TestShapesThatFitByAccident(t *testing.T) {
	column := func(n int) any {
		out := make([][]float64, n)
		for i := range out {
			out[i] = []float64{float64(i)}
		}
		return out
	}
	row := func(n int) any { return [][]float64{make([]float64, n)} }
	plated := func(n int) func(*model.Context, shaped) {
		return func(c *model.Context, d shaped) {
			plate := c.Plate("n", n)
			plate.Observe("y", dist.Normal(plate.Sample("mu", dist.Normal(0, 1)), 1), d.Y)
		}
	}
	single := func(c *model.Context, d shaped) {
		c.Observe("y", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 1), d.Y)
	}
	nested := func(c *model.Context, d shaped) {
		c.Plate("a", 3).Plate("b", 2).Observe("y", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 1), d.Y)
	}
	vectors := func(c *model.Context, d shaped) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		c.Plate("n", 3).Observe("y", dist.ToEvent(dist.Normal(mu.BroadcastTo(2), 1), 1), d.Y)
	}
	for _, c := range []struct {
		name string
		fn   func(*model.Context, shaped)
		y    any
		size int // of the observations; 0: an error
	}{
		{"n × 1", plated(3), column(3), 0},
		{"2 × 1", plated(2), column(2), 0},
		{"1 × 1", plated(1), column(1), 1},
		{"1 × n", plated(3), row(3), 3},
		{"n", plated(3), []float64{1, 2, 3}, 3},
		{"number", plated(3), 1.5, 3},
		{"one row of three", plated(3), []float64{1.5}, 0},
		{"one of one", plated(1), []float64{1.5}, 1},
		{"more data than distributions", single, column(3), 3},
		{"a matrix", plated(3), [][]float64{{1, 2, 3}, {4, 5, 6}}, 6},
		{"rows in nested plates", nested, []float64{1, 2, 3}, 0},
		{"one plate of two", nested, column(2), 0},
		{"both plates", nested, [][]float64{{1, 2, 3}, {4, 5, 6}}, 6},
		{"one vector of three", vectors, []float64{1, 2}, 0},
		{"vectors", vectors, [][]float64{{1, 2}, {3, 4}, {5, 6}}, 6},
	} {
		b, err := model.Compile(newModel(t, c.fn, model.Data{"y": c.y}), model.Options{})
		if c.size == 0 {
			if err == nil {
				t.Errorf("%s: no error", c.name)
				continue
			}
			wantError(t, err, `site "y"`, "would be broadcast", "batch shape", "counts_test.go:")
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		} else if got := tensor.NumElements(b.Manifest.Site("y").Shape); got != c.size {
			t.Errorf("%s: %d observations, want %d", c.name, got, c.size)
		}
	}
}

func TestOtherShapesThatFitByAccident(t *testing.T) {
	column := [][]float64{{1}, {2}, {3}}
	for name, of := range map[string]struct {
		fn   func(*model.Context)
		want []string
	}{
		"scale": {func(c *model.Context) { c.Scale(column).Plate("n", 3).Sample("x", dist.Normal(0, 1)) }, []string{`site "x"`, "scale", "[3,1]", "[3]"}},
		"mask": {func(c *model.Context) {
			c.Mask([][]bool{{true}, {false}, {true}}).Plate("n", 3).Sample("x", dist.Normal(0, 1))
		}, []string{`site "x"`, "mask bool[3,1]", "[3]"}},
		"factor":    {func(c *model.Context) { c.Sample("x", dist.Normal(0, 1)); c.Plate("n", 3).Factor("f", column) }, []string{`site "f"`, "[3,1]", "[3 3]"}},
		"condition": {model.Program(func(c *model.Context) { c.Plate("a", 3).Plate("b", 2).Sample("x", dist.Normal(0, 1)) }).With(model.Condition(map[string]any{"x": []float64{1, 2, 3}})), []string{`site "x"`, "[2 3]", "would be broadcast"}},
	} {
		m := newModel(t, func(c *model.Context, _ none) { c.Sample("z", dist.Normal(0, 1)); of.fn(c) }, nil)
		_, err := model.Compile(m, model.Options{})
		if err == nil {
			t.Errorf("%s: no error", name)
			continue
		}
		wantError(t, err, append(of.want, "counts_test.go:")...)
	}
}

// TestAllRows: kernels that choose no rows get a density of all of them.
func TestAllRows(t *testing.T) {
	x, y := []float64{1, 2, 3, 4, 5}, []float64{2, 4, 7, 8, 9}
	m, b := compileWith(t, subsampled, model.Data{"x": x, "y": y}, model.Options{AllRows: true})
	got := run(t, m, b.LogDensity, []*tensor.Array{f64s(0.5)})[0].Float64s()[0]
	want := logNormal(0.5, 0, 1)
	for i := range x {
		want += logNormal(y[i], 0.5*x[i], 1)
	}
	if !near(got, want, 1e-14) {
		t.Errorf("log density %v, want %v", got, want)
	}
	if p := b.Manifest.Plates; len(p) != 1 || p[0].Rows != 2 {
		t.Errorf("the manifest has forgotten the subsample: %+v", p)
	}
}
