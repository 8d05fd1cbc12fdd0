package totals_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type data struct {
	Y    tensor.Value `drey:"y"`
	Size tensor.Value `drey:"size"` // of each level of a
	X    tensor.Value `drey:"x"`
	A    model.Groups `drey:"a"`
	B    model.Groups `drey:"b"`
}

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

type predictor func(c *model.Context, d data) tensor.Value

// logistic returns a logistic regression on random data in memory. last is the outcome of the last row.
func logistic(eta predictor, rows, levels int, last float64) *model.Model {
	r := rand.New(rand.NewPCG(1, uint64(rows)))
	var x, y []float64
	var a, b []string
	for i := range rows {
		x, y = append(x, r.ExpFloat64()), append(y, float64(r.IntN(2)))
		a, b = append(a, fmt.Sprint("a", i%levels)), append(b, fmt.Sprint("b", r.IntN(levels)))
	}
	y[rows-1] = last
	return must(model.New("m", tensor.F64, func(c *model.Context, d data) {
		c.Plate("row", rows).Observe("y", dist.BernoulliLogits(eta(c, d)), d.Y)
	}, model.Data{"x": x, "y": y, "a": a, "b": b, "size": x[:levels]}))
}

// stream returns a model's bundle as it is when the rows are streamed, and a pass over them.
func stream(t testing.TB, m *model.Model) (*bundle.Reduced, pass.Pass, error) {
	d := totals.Data{Columns: slices.Clone(m.Columns), Known: totals.Known{}}
	var rows []model.Column
	for i, c := range m.Columns {
		if c.Name != "size" {
			rows = append(rows, c)
			d.Columns[i].Bytes = nil
		}
	}
	d.Table = must(shards.Of(rows))
	b, err := d.Specialise(t.Context(), must(model.Compile(m, model.Options{Chains: true})))
	if err != nil {
		return nil, nil, err
	}
	cut, err := b.Whole(d.Columns).Cut("")
	if err != nil {
		return nil, nil, err
	}
	r := must(b.Whole(d.Columns).Outside(cut, min(cut.Rows, shards.Size)))
	pass := must(pass.Local(wasm.Engine{}, &pass.Program{Density: r.Surrogate.Sum, Columns: r.Surrogate.Columns}, d.Table, 1))
	t.Cleanup(func() { pass.Close() })
	return r, pass, nil
}

// run evaluates a program. Columns without elements hold zeros.
func run(f *tensor.Func, columns []model.Column, lead ...*tensor.Array) []*tensor.Array {
	for _, c := range columns {
		if totals.IsStreamed(c) {
			lead = append(lead, tensor.NewArray(c.DType, c.Shape))
		} else {
			lead = append(lead, c.Array())
		}
	}
	return must(eval.Run(f, lead))
}

func vector(x []float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, []int{len(x)}, x) }

func additive(c *model.Context, d data) tensor.Value {
	smooth := regress.Smooth(d.X, 0, 5, 10).Dot(c.Sample("z", dist.Expand(dist.Normal(0, 1), 8)))
	return smooth.Add(c.Vary(d.A, dist.HalfNormal(1), model.Level())).Add(c.Vary(d.B, dist.HalfNormal(1), model.Level()))
}

var predictors = map[string]predictor{
	"a smooth and crossed effects": additive,
	"random slopes": func(c *model.Context, d data) tensor.Value {
		return c.Vary(d.A, dist.HalfNormal(1), model.Level(), model.Slope("x", d.X.Log()))
	},
	"nested totals and a group-level predictor": func(c *model.Context, d data) tensor.Value {
		x := d.X.Sub(d.X.Mean())
		x = x.Div(x.Square().Mean().Sqrt()).Add(d.Size.At(d.A))
		return c.Deterministic("eta", x.Mul(c.Sample("b", dist.Uniform(d.X.MinOver().Neg(), d.X.MaxOver()))))
	},
	"rows along the last axis": func(c *model.Context, d data) tensor.Value {
		return c.Sample("b", dist.Expand(dist.Normal(0, 1), 2, 1)).Mul(tensor.Stack(0, d.X, d.X.Log())).Tanh().Sum(0)
	},
}

// TestAgainstMemory compares the log density, its gradient and the constrained values. Only the order of sums differs.
func TestAgainstMemory(t *testing.T) {
	for name, eta := range predictors {
		for _, size := range [][2]int{{2, 2}, {8, 8}, {shards.Size + 1, 3}, {shards.Size + 3, 3}} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				m := logistic(eta, size[0], size[1], 1)
				r, holder, err := stream(t, m)
				if err != nil {
					t.Fatal(err)
				}
				at := make([]float64, r.Manifest.Dimension)
				for i := range at {
					at[i] = math.Sin(float64(1 + i))
				}
				x := vector(at)
				values := run(r.Surrogate.Values, r.Columns, x)[0].Float64s()
				sum := must(holder.Sums(t.Context(), pass.Gradient, [][]float64{values}))[0]
				got := run(r.Surrogate.Whole, r.Columns, x, tensor.ArrayOf(tensor.F64, nil, []float64{sum.Value}), vector(sum.Gradient))
				got = append(got, run(r.Constrain, r.Columns, x)...)
				b := must(model.Compile(m, model.Options{Chains: true}))
				want := append(run(b.LogDensity, m.Columns, x), run(b.Constrain, m.Columns, x)...)
				near := func(a, b float64) bool { return math.Abs(a-b) <= 1e-10*(1+math.Abs(b)) }
				for i := range got {
					if !slices.EqualFunc(got[i].Float64s(), want[i].Float64s(), near) {
						t.Errorf("result %d is %v, want %v", i, got[i].Float64s(), want[i].Float64s())
					}
				}
				if r.Manifest.Site("eta") != nil {
					t.Error("the draws have a value for each row")
				}
			})
		}
	}
}

func TestInvalidRow(t *testing.T) {
	for _, rows := range []int{2, 300, shards.Size + 2} {
		_, _, err := stream(t, logistic(additive, rows, 2, 7))
		if want := fmt.Sprintf("in row %d of the data: model m: observation y = 7 is outside", rows); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestRowsThatInteract(t *testing.T) {
	want := regexp.MustCompile(`site "y" \(totals_test.go:\d+\): .* of column "x"`)
	for name, f := range map[string]func(b tensor.Value, d data) tensor.Value{
		"a cumulative sum": func(b tensor.Value, d data) tensor.Value { return d.X.Cumsum(0).Mul(b) },
		"another row":      func(b tensor.Value, d data) tensor.Value { return d.X.At(d.A).Mul(b) },
		"the first row":    func(b tensor.Value, d data) tensor.Value { return d.X.Sub(d.X.Slice(0, 0, 1)).Mul(b) },
		"a varying mean":   func(b tensor.Value, d data) tensor.Value { return d.X.Sub(d.X.Mul(b).Tanh().Mean()) },
	} {
		eta := func(c *model.Context, d data) tensor.Value { return f(c.Sample("b", dist.Normal(0, 1)), d) }
		if _, _, err := stream(t, logistic(eta, 100, 3, 1)); err == nil || !want.MatchString(err.Error()) {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func TestImputeIsNamed(t *testing.T) {
	m := must(model.New("m", tensor.F64, func(c *model.Context, d struct{ X model.Partial }) {
		c.Plate("row", 3).Impute("x", dist.Normal(0, 1), d.X)
	}, model.Data{"x": []float64{1, math.NaN(), 2}}))
	if _, _, err := stream(t, m); err == nil || !regexp.MustCompile(`totals_test.go:\d+: Impute needs`).MatchString(err.Error()) {
		t.Errorf("error %v", err)
	}
}

// BenchmarkPass measures a gradient of 65,536 rows whose shards are loaded in each pass.
func BenchmarkPass(b *testing.B) {
	r, holder, err := stream(b, logistic(additive, 4*shards.Size, 1000, 1))
	if err != nil {
		b.Fatal(err)
	}
	for _, chains := range []int{1, 16} {
		at := slices.Repeat([][]float64{make([]float64, r.Surrogate.Values.Out[0].Shape[0])}, chains)
		b.Run(fmt.Sprint("chains=", chains), func(b *testing.B) {
			for b.Loop() {
				must(holder.Sums(b.Context(), pass.Gradient, at))
			}
		})
	}
}
