package bundle_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

type cutRows struct {
	X     tensor.Value `drey:"x"`
	Y     tensor.Value `drey:"y"`
	Pairs tensor.Value `drey:"pairs"`
	Of    tensor.Value `drey:"of,index=J"`
	Z     tensor.Value `drey:"z"`
	J     int          `drey:"J"`
}

const (
	cutSize   = 57
	cutGroups = 5
)

func cutData() model.Data {
	x, y, pairs, of, z := make([][]float64, cutSize), make([]float64, cutSize), make([][]float64, cutSize), make([]int, cutSize), make([]float64, cutGroups)
	for i := range x {
		x[i] = []float64{1, math.Sin(float64(3 * i)), math.Cos(float64(i * i))}
		y[i], of[i] = float64(i%3%2), i*i%cutGroups
		pairs[i] = []float64{math.Sin(float64(i)), math.Sin(float64(i + 9))}
	}
	for i := range z {
		z[i] = float64(i) / 2
	}
	return model.Data{"x": x, "y": y, "pairs": pairs, "of": of, "z": z, "J": cutGroups}
}

// cutModels are models with the least numbers through which their parameters reach the rows.
var cutModels = map[string]struct {
	width int
	fn    func(*model.Context, cutRows)
}{
	"logistic": {3, func(c *model.Context, d cutRows) {
		b := c.Sample("b", dist.Expand(dist.Normal(0, 1), 3))
		c.Plate("row", cutSize).Observe("y", dist.BernoulliLogits(d.X.Dot(b)), d.Y)
	}},
	"hierarchy": {cutGroups + 3 + 1, func(c *model.Context, d cutRows) { // levels, b, s; not mu, tau and what the levels are made of
		mu, tau, s := c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1)), c.Sample("s", dist.HalfNormal(1))
		b := c.Sample("b", dist.Expand(dist.Normal(0, 1), 3))
		raw := c.Plate("group", d.J).Sample("raw", dist.Normal(0, 1))
		level := raw.Mul(tau).Add(mu).Add(d.Z.Mul(0.5))
		c.Plate("row", cutSize).Observe("y", dist.StudentT(4, level.At(d.Of).Add(d.X.Dot(b)), s), d.Y)
	}},
	"categories": {4, func(c *model.Context, d cutRows) {
		a, b := c.Plate("other", 2).Sample("a", dist.Normal(0, 1)), c.Plate("other", 2).Sample("b", dist.Normal(0, 1))
		eta := a.Add(d.Y.ExpandDims(1).Mul(b))
		logits := tensor.Concat(1, d.Y.Mul(0).ExpandDims(1), eta)
		c.Plate("row", cutSize).Observe("of", dist.CategoricalLogits(logits), tensor.Select(d.Of.Lt(3), d.Of, 0))
	}},
	"predictor outside": {2, func(c *model.Context, d cutRows) {
		a, b := c.Sample("a", dist.Normal(0, 1)), c.Sample("b", dist.Normal(0, 1))
		eta := a.Add(b.Mul(d.Y)).Sin()
		c.Plate("row", cutSize).Observe("y", dist.StudentT(3, eta, 1), d.Y)
	}},
	"mixture": {4, func(c *model.Context, d cutRows) {
		w := c.Sample("w", dist.Uniform(0, 1))
		m := c.Sample("m", dist.Expand(dist.Normal(0, 1), 2))
		s := c.Sample("s", dist.HalfNormal(1))
		mix := dist.MixtureSameFamily(dist.Categorical(tensor.Stack(0, w, tensor.Lift(1.0).Sub(w))), dist.Normal(m, s))
		c.Plate("row", cutSize).Observe("y", mix, d.Y)
	}},
	"two outcomes": {4, func(c *model.Context, d cutRows) {
		b := c.Sample("b", dist.Expand(dist.Normal(0, 1), 3))
		r := c.Sample("r", dist.HalfNormal(1))
		p := c.Plate("row", cutSize)
		p.Observe("y", dist.NegativeBinomial2(d.X.Dot(b).Exp(), r), d.Y)
		p.Observe("pairs", dist.ToEvent(dist.Laplace(b.Slice(0, 0, 2), r), 1), d.Pairs)
	}},
	"scaled": {2, func(c *model.Context, d cutRows) { // a parameter multiplies the whole sum
		a, power := c.Sample("a", dist.Normal(0, 1)), c.Sample("power", dist.Uniform(0, 1))
		c.Scale(power).Plate("row", cutSize).Observe("y", dist.BernoulliLogits(a.Mul(d.Z.At(d.Of))), d.Y)
	}},
}

// TestCut: the parts of a log density add up to it, whatever the number of rows that are summed at a time.
func TestCut(t *testing.T) {
	for name, m := range cutModels {
		t.Run(name, func(t *testing.T) {
			mod, err := model.New("m", tensor.F64, m.fn, cutData())
			if err != nil {
				t.Fatal(err)
			}
			b, err := model.Compile(mod, model.Options{})
			if err != nil {
				t.Fatal(err)
			}
			whole := mod.Whole(b)
			c, err := whole.Cut("row")
			if err != nil {
				t.Fatal(err)
			}
			if got := c.Values.Out[0].Shape[0]; got != m.width {
				t.Errorf("%d values reach the rows, want %d", got, m.width)
			}
			for _, x := range c.Shared { // each part of the rows would compute something of all
				if len(x.Shape) > 0 && x.Shape[0] >= cutSize {
					t.Errorf("all rows share %s", tensor.FormatShape(x.DType, x.Shape))
				}
			}
			var data []*tensor.Array
			for _, x := range whole.Columns {
				data = append(data, x.Array())
			}
			for at := range 3 {
				x := make([]float64, b.Manifest.Dimension)
				for i := range x {
					x[i] = math.Sin(float64(7*i + 3*at))
				}
				in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(x)}, x)}, data...)
				want, rest, values := one(t, b.LogDensity, in), one(t, c.Rest, in).Float64s()[0], one(t, c.Values, in)
				for _, height := range []int{cutSize, 10} {
					got := rest
					for first := 0; first < cutSize; first += height {
						f, err := c.Sum(height)
						if err != nil {
							t.Fatal(err)
						}
						got += one(t, f, rowsOf(c.Shared, c.Columns, values, first, height)).Float64s()[0]
					}
					if w := want.Float64s()[0]; math.Abs(got-w) > 1e-11*math.Max(1, math.Abs(w)) {
						t.Errorf("position %d, %d rows at a time: %v, want %v", at, height, got, w)
					}
				}
				got := rest + one(t, sumOfAll(t, c), slices.Concat([]*tensor.Array{values}, c.Shared, c.Columns)).Float64s()[0]
				if w := want.Float64s()[0]; math.Abs(got-w) > 1e-11*math.Max(1, math.Abs(w)) {
					t.Errorf("position %d, from the pattern: %v, want %v", at, got, w)
				}
			}
		})
	}
}

// sumOfAll returns the sum over all rows as a worker makes it, from the text of the cut's pattern.
func sumOfAll(t *testing.T, c *reduce.Cut) *tensor.Func {
	t.Helper()
	f, err := c.Pattern()
	if err != nil {
		t.Fatal(err)
	}
	text, err := stablehlo.Print(f)
	if err != nil {
		t.Fatal(err)
	}
	if f, err = stablehlo.Parse(text); err != nil {
		t.Fatal(err)
	}
	if f, err = reduce.AtHeight(f, len(c.Columns), c.Rows); err != nil {
		t.Fatal(err)
	}
	return f
}

func one(t *testing.T, f *tensor.Func, in []*tensor.Array) *tensor.Array {
	t.Helper()
	out, err := eval.Run(f, in)
	if err != nil {
		t.Fatal(err)
	}
	return out[0]
}

// rowsOf returns the arguments of Cut.Sum for rows from first on; what stands beyond the last one is NaN where it can be.
func rowsOf(shared, columns []*tensor.Array, values *tensor.Array, first, height int) []*tensor.Array {
	n := min(height, cutSize-first)
	in := append([]*tensor.Array{values, {DType: tensor.I32, Bits: []uint64{uint64(n)}}}, shared...)
	for _, c := range columns {
		each := len(c.Bits) / cutSize
		a := tensor.NewArray(c.DType, append([]int{height}, c.Shape[1:]...))
		for i := range a.Bits {
			if c.DType == tensor.F64 {
				a.Bits[i] = math.Float64bits(math.NaN())
			}
		}
		copy(a.Bits, c.Bits[first*each:(first+n)*each])
		in = append(in, a)
	}
	return in
}

// TestCutObstacles: a plate whose rows can't be taken apart is refused, with the reason and the site.
func TestCutObstacles(t *testing.T) {
	for _, test := range []struct {
		fn    func(*model.Context, cutRows)
		plate string
		want  []string
	}{
		{func(c *model.Context, d cutRows) {
			mu := c.Sample("mu", dist.Normal(0, 1))
			rows := c.Plate("row", cutSize)
			rows.Observe("y", dist.BernoulliLogits(rows.Sample("own", dist.Normal(mu, 1))), d.Y)
		}, "row", []string{`plate "row"`, "parameter of its own", `"own"`}},
		{func(c *model.Context, d cutRows) {
			a := c.Sample("a", dist.Normal(0, 1))
			c.Plate("row", cutSize).Observe("y", dist.StudentT(3, a.Mul(d.Y).Exp().Cumsum(0), 1), d.Y)
		}, "row", []string{`plate "row"`, "depend on each other"}},
		{func(c *model.Context, d cutRows) {
			a := c.Sample("a", dist.Normal(0, 1))
			c.Plate("row", cutSize).Observe("y", dist.BernoulliLogits(a), d.Y)
		}, "house", []string{`"house"`, "plates with data: row"}},
	} {
		mod, err := model.New("m", tensor.F64, test.fn, cutData())
		if err != nil {
			t.Fatal(err)
		}
		b, err := model.Compile(mod, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		_, err = mod.Whole(b).Cut(test.plate)
		for _, want := range test.want {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v, want one with %s", err, want)
			}
		}
	}
}
