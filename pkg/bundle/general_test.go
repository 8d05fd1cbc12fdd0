package bundle_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type tillRows struct {
	X    tensor.Value `drey:"x"`
	Z    tensor.Value `drey:"z"`
	Y    tensor.Value `drey:"y"`
	Till tensor.Value `drey:"till,dtype=i32"`
}

// tillModels are regressions whose position has a[2], b, c and the logarithm of sigma. scale is that of a prior.
func tillModels(scale float64) map[string]func(*model.Context, tillRows) {
	with := func(observe func(c *model.Context, d tillRows, a, rest, sigma tensor.Value)) func(*model.Context, tillRows) {
		return func(c *model.Context, d tillRows) {
			a, b, e := c.Plate("tills", 2).Sample("a", dist.Normal(0, 1e9)), c.Sample("b", dist.Normal(0, scale)), c.Sample("c", dist.Normal(0, 7))
			c.Deterministic("typical", b.Mul(d.X.Sum()))
			observe(c, d, a, b.Mul(d.X).Add(e.Mul(d.Z)), c.Sample("sigma", dist.HalfNormal(3)))
		}
	}
	return map[string]func(*model.Context, tillRows){
		"plain": with(func(c *model.Context, d tillRows, a, rest, sigma tensor.Value) {
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.Normal(a.At(0).Add(rest), sigma), d.Y)
		}),
		"groups": with(func(c *model.Context, d tillRows, a, rest, sigma tensor.Value) {
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.Normal(a.At(d.Till).Add(rest), sigma), d.Y)
		}),
		"weights": with(func(c *model.Context, d tillRows, a, rest, sigma tensor.Value) {
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.Normal(a.At(0).Add(rest), sigma.Mul(d.Till.Float().Add(1.0))), d.Y)
		}),
		"heavy tails": with(func(c *model.Context, d tillRows, a, rest, sigma tensor.Value) {
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.Cauchy(a.At(0).Add(rest), sigma), d.Y)
		}),
	}
}

// tillData are rows whose outcome is level + 2x - z and noise; columns returns x and z of two standard normal numbers.
func tillData(r *rand.Rand, rows int, level float64, columns func(u, v float64) (x, z float64)) model.Data {
	x, z, y, till := make([]float64, rows), make([]float64, rows), make([]float64, rows), make([]int, rows)
	for i := range rows {
		x[i], z[i] = columns(r.NormFloat64(), r.NormFloat64())
		y[i], till[i] = level+2*x[i]-z[i]+r.NormFloat64(), r.IntN(2)
	}
	return model.Data{"x": x, "z": z, "y": y, "till": till}
}

func generalOf(t *testing.T, f func(*model.Context, tillRows), data model.Data) (*model.Model, *bundle.Bundle, *bundle.General) {
	t.Helper()
	m, err := model.New("tills", tensor.F64, f, data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	g, err := b.General(m.Columns)
	if g == nil || err != nil {
		t.Fatalf("no General: %v", err)
	}
	return m, b, g
}

// figuresAt returns the log density, its gradient and the sites' values.
func figuresAt(t *testing.T, r *bundle.Reduced, position []float64) (all []float64) {
	t.Helper()
	in := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(position)}, position)}
	for _, c := range r.Columns {
		in = append(in, c.Array())
	}
	for _, f := range []*tensor.Func{r.LogDensity, r.Constrain} {
		out, err := eval.Run(f, in)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range out {
			all = append(all, a.Float64s()...)
		}
	}
	return all
}

// TestGeneral: what was made for one data set has the figures of the rows of others, near their fit, to a hundred roundings of what a row adds up.
func TestGeneral(t *testing.T) {
	r := rand.New(rand.NewPCG(49, 1))
	apart := func(u, v float64) (float64, float64) { return u, v }
	kinds := []struct {
		name        string
		level, most float64 // most is the size of a column
		columns     func(u, v float64) (x, z float64)
	}{
		{"apart", 0, 1, apart},
		{"far from 0", 1e9, 1, apart},
		{"twice", 0, 1, func(u, _ float64) (float64, float64) { return u, u }},
		{"collinear", 1e6, 1, func(u, _ float64) (float64, float64) { return u, 0.3*u + 0.1 }},
		{"constant", 0, 1, func(float64, float64) (float64, float64) { return 0.1, 0 }},
		{"years", -2e6, 1e6, func(u, v float64) (float64, float64) { return 1e6 + u, v }},
	}
	for name, f := range tillModels(5) {
		for _, rows := range []int{1, 2, 3, 8, 17, 100} { // a model refuses none
			_, b, g := generalOf(t, f, tillData(r, rows, 0, apart))
			if rows == 100 && g.Summed == (name == "heavy tails") {
				t.Errorf("%s: sums: %t", name, g.Summed)
			}
			for _, kind := range kinds {
				m, err := model.New("tills", tensor.F64, f, tillData(r, rows, kind.level, kind.columns))
				if err != nil {
					t.Fatal(err)
				}
				summed, err := g.For(m.Columns)
				if summed == nil || err != nil {
					t.Fatalf("%s, %d rows, %s: no sums: %v", name, rows, kind.name, err)
				}
				at := []float64{kind.level + r.NormFloat64(), kind.level + r.NormFloat64(), 2 + r.NormFloat64()/kind.most, r.NormFloat64() - 1, r.Float64()}
				got, want := figuresAt(t, summed, at), figuresAt(t, m.Whole(b), at)
				for i := range want {
					if !(math.Abs(got[i]-want[i]) <= 100*0x1p-52*float64(rows+1)*(10+math.Abs(kind.level))*kind.most) {
						t.Errorf("%s, %d rows, %s: figure %d is %v, from rows %v", name, rows, kind.name, i, got[i], want[i])
					}
				}
			}
		}
	}
}

// TestGeneralCode: other priors have the same programs, and so have other numbers of rows where there are sums.
func TestGeneralCode(t *testing.T) {
	r := rand.New(rand.NewPCG(49, 2))
	for name := range tillModels(0) {
		var codes []string
		for _, c := range []struct {
			rows  int
			scale float64
		}{{60, 5}, {60, 11}, {75, 5}} {
			_, _, g := generalOf(t, tillModels(c.scale)[name], tillData(r, c.rows, 0, func(u, v float64) (float64, float64) { return u, v }))
			codes = append(codes, g.Code(g.Init))
		}
		if got, want := fmt.Sprint(codes[0] == codes[1], codes[0] == codes[2]), fmt.Sprint(true, name != "heavy tails"); got != want {
			t.Errorf("%s: the same for another prior and for other rows: %s, want %s", name, got, want)
		}
	}
}

// TestGeneralOverflows: data whose squares are too large keep their rows.
func TestGeneralOverflows(t *testing.T) {
	data := tillData(rand.New(rand.NewPCG(49, 3)), 50, 0, func(u, v float64) (float64, float64) { return u, v })
	data["x"] = slices.Repeat([]float64{1e200}, 50)
	m, _, g := generalOf(t, tillModels(5)["plain"], data)
	if r, err := g.For(m.Columns); r != nil || err != nil {
		t.Errorf("sums: %t, %v", r != nil, err)
	}
}

// TestGeneralOfGroups: the models that Reduce is tried on, with scales and slopes for groups, have the figures of their rows.
func TestGeneralOfGroups(t *testing.T) {
	for i, f := range []func(*model.Context, stays){oneScale, scales, slopes, robust, table, counts, chosen} {
		m, err := model.New("stays", tensor.F64, f, staysData(150))
		if err != nil {
			t.Fatal(err)
		}
		b, err := model.Compile(m, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		g, err := b.General(m.Columns)
		if err != nil {
			t.Fatal(err)
		}
		summed, err := g.For(m.Columns)
		if summed == nil || err != nil || i < 3 && !g.Summed {
			t.Fatalf("model %d has no sums: %v", i, err)
		}
		r, at := rand.New(rand.NewPCG(49, 4)), make([]float64, b.Manifest.Dimension)
		for k := range at {
			at[k] = r.Float64() - 0.5
		}
		got, want := figuresAt(t, summed, at), figuresAt(t, m.Whole(b), at)
		if !slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) <= 1e-12*math.Abs(want[0]) }) {
			t.Errorf("model %d has %v, from rows %v", i, got, want)
		}
	}
}
