package surrogate

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

func whole[D any](fn func(*model.Context, D), data model.Data) *model.Reduced {
	m := must(model.New("m", tensor.F64, fn, data))
	return m.Whole(must(model.Compile(m, model.Options{})))
}

// call evaluates a program of a vector and all columns, and returns its results in one slice.
func call(f *tensor.Func, x []float64, columns []dataset.Column) (out []float64) {
	in := []*tensor.Array{vec.Vector(x)}
	for _, c := range columns {
		in = append(in, c.Array())
	}
	for _, a := range must(eval.Run(f, in)) {
		out = append(out, a.Float64s()...)
	}
	return out
}

func wantNear(t *testing.T, what string, got, want []float64, tolerance float64) {
	t.Helper()
	if off := vec.Norm(vec.Plus(got, -1, want)); len(got) != len(want) || !(off <= tolerance) {
		t.Errorf("%s: off by %g, want at most %g", what, off, tolerance)
	}
}

type paired struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
	A tensor.Value `drey:"a,index=J"`
	B tensor.Value `drey:"b,index=J"`
	J int          `drey:"J"`
}

// TestSparseHessian compares the assembled Hessian with that of automatic differentiation.
func TestSparseHessian(t *testing.T) {
	const rows, levels = rowprogram.BlockRows + 1, 5
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	x, y, a, b := make([]float64, rows), make([]float64, rows), make([]int, rows), make([]int, rows)
	for i := range x {
		x[i], y[i], a[i], b[i] = random.NormFloat64(), float64(random.IntN(3)), random.IntN(levels), random.IntN(levels)
	}
	type value = tensor.Value
	for name, c := range map[string]struct {
		dense int
		mean  func(u, v value, d paired) value
	}{
		"crossed":           {0, func(u, v value, d paired) value { return u.At(d.A).Add(v.At(d.B).Mul(d.X)) }},
		"one table twice":   {0, func(u, _ value, d paired) value { return u.At(d.A).Mul(u.At(d.B)) }},
		"rows of a matrix":  {0, func(u, v value, d paired) value { return tensor.Stack(1, u, v).At(d.A).Tanh().Sum(1) }},
		"also a slope":      {1, func(u, v value, d paired) value { return u.At(d.A).Add(v.At(d.B)).Add(u.At(2).Mul(d.X)) }},
		"transformed table": {levels, func(u, v value, d paired) value { return u.Cumsum(0).At(d.A).Add(v.At(d.B)) }},
		"reference level": {0, func(u, v value, d paired) value {
			return tensor.Concat(0, tensor.Full(0.0, 1), u.Slice(0, 1, levels)).At(d.A).Add(v.At(d.B))
		}},
	} {
		r := whole(func(m *model.Context, d paired) {
			p := m.Plate("level", d.J)
			mean := c.mean(p.Sample("u", dist.Normal(0, 1)), p.Sample("v", dist.Normal(0, 1)), d)
			m.Plate("row", rows).Observe("y", dist.StudentT(4, mean, 1), d.Y)
		}, model.Data{"x": x, "y": y, "a": a, "b": b, "J": levels})
		cut := must(r.Cut(""))
		outside := must(r.Outside(cut, rows))
		shared, columns := named(outside.Columns, outside.Surrogate.Shared), named(outside.Columns, outside.Surrogate.Columns)
		pass := must(newCurvaturePass(must(cut.Each(rowprogram.BlockRows)), compiled.Data(shared)))
		if len(pass.Dense) != c.dense {
			t.Errorf("%s: the dense values are %v, want %d", name, pass.Dense, c.dense)
		}
		pass.Program.Compiled.Close()
		pass.Program.Compiled = nil // as on another machine
		l := likelihood{ctx: t.Context(), table: must(shards.Of(columns)), curvature: pass}
		count := dataset.ColumnOf("rows", tensor.ArrayOf(tensor.I32, nil, []float64{rows}))
		zeros := make([]float64, cut.Values.Out[0].Shape[0]) // where some first derivatives are exactly 0
		for _, at := range [][]float64{zeros, vec.Each(zeros, func(float64) float64 { return random.NormFloat64() })} {
			got := must(l.at(at, secondOrder))
			want := call(must(grad.Hessian(outside.Surrogate.Sum, 0)), at, slices.Concat([]dataset.Column{count}, shared, columns))
			wantNear(t, name, slices.Concat([]float64{got.Value}, got.Gradient, got.Hessian.dense()), want, 1e-8)
		}
	}
}

// levelsModel has the log odds of each group and a slope, in that order. eventless says which rows have no event.
func levelsModel(rows, groups int, group func(row int) int, eventless func(row int) bool) *model.Reduced {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	x, y, g := make([]float64, rows), make([]float64, rows), make([]int, rows)
	for i := range x {
		x[i], g[i] = random.NormFloat64(), group(i)
		if !eventless(i) && random.Float64() < 1/(1+math.Exp(-0.3*x[i])) {
			y[i] = 1
		}
	}
	return whole(func(c *model.Context, d grouped) {
		a, b := c.Plate("group", d.J).Sample("a", dist.Normal(0, 50)), c.Sample("b", dist.Normal(0, 10))
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.BernoulliLogits(a.At(d.Group).Add(b.Mul(d.X))), d.Y)
	}, model.Data{"x": x, "y": y, "group": g, "J": groups})
}

func subsampled(t *testing.T, r *model.Reduced, known *model.Expansion) (*model.Reduced, *Subsample, error) {
	s := &Subsample{Blocks: 20, Proxy: bundle.Taylor2}
	out, err := Subsampled(t.Context(), wasm.Engine{}, r, nil, 0, known, nil, s, nil)
	return out, s, err
}

func never(int) bool { return false }

func TestLevelWithoutEvents(t *testing.T) {
	const rows = shards.Size + 1000
	for _, every := range []int{rows, rows - 1, 100, 8} { // 1, 2, 174 and 2,173 rows
		eventless := func(i int) bool { return i%every == 0 }
		r := levelsModel(rows, 2, func(i int) int { return min(1, i%every) }, eventless)
		fitted, _, err := subsampled(t, r, nil)
		if err != nil {
			t.Fatal(err)
		}
		var x model.Expansion
		if err := json.Unmarshal(must(json.Marshal(fitted.Surrogate.At)), &x); err != nil {
			t.Fatal(err)
		}
		resumed, _, err := subsampled(t, r, &x)
		if err != nil {
			t.Fatal(err)
		}
		// The other rows are at their centre, so the expansion must be right however far the level is from its own.
		at := vec.Moved(x.Centre, 0, -80)
		wantNear(t, "the density in the tail", call(resumed.LogDensity, at, resumed.Columns), call(r.LogDensity, at, r.Columns), 1e-6)
		wantNear(t, "the level's variance", x.Covariance[0][:1], []float64{50 * 50}, 0.01)

		others := slices.DeleteFunc(vec.Indices(rows), eventless)
		target := bundle.Target{Surrogate: resumed.Surrogate}
		count, _ := target.Subsample()
		drawn := must(tensor.Trace("rows", tensor.F64, resumed.LogDensity.In, func(args []tensor.Value) []tensor.Value {
			return []tensor.Value{target.TableRows(resumed.Manifest.DataEnv(args[1:]), tensor.Iota(tensor.I32, 0, count))}
		}))
		if !slices.Equal(call(drawn, at, resumed.Columns), vec.Integers(others).Float64s()) {
			t.Errorf("every %d: a subsample is not drawn from exactly the other rows", every)
		}
	}
}

func TestManyLevels(t *testing.T) {
	const groups = MaxValues + 100
	r := levelsModel(100*groups, groups, func(i int) int { return i % groups }, never)
	out, s, err := subsampled(t, r, nil)
	if err != nil {
		t.Fatal(err)
	}
	x := out.Surrogate.At
	if len(x.Entries) != 2*groups+1 || s.Size <= DefaultRows || s.Size < x.Subsample-s.Blocks {
		t.Errorf("%d entries, and a subsample of %d rows where %d are needed", len(x.Entries), s.Size, x.Subsample)
	}
	// The gradient changes by 25·10⁻⁴ for each level. The third derivative adds about 10⁻⁸ for each, and more for the slope.
	at := vec.Each(x.Centre, func(c float64) float64 { return c + 1e-4 })
	wantNear(t, "the density near the centre", call(out.LogDensity, at, out.Columns), call(r.LogDensity, at, r.Columns), 1e-3)
}

// TestDrawbacks: a kernel that can't pay says why, and still gets its expansion.
func TestDrawbacks(t *testing.T) {
	const rows = 2 * shards.Size
	for want, r := range map[string]*model.Reduced{
		"many levels have few rows": levelsModel(rows, rows/8, func(i int) int { return i / 8 }, never),
		"16384 rows (separation)":   levelsModel(rows, 2, func(i int) int { return i % 2 }, func(i int) bool { return i%2 == 0 }),
		"":                          levelsModel(rows, 2, func(i int) int { return i % 2 }, never),
	} {
		var warnings []string
		warn := func(err error) { warnings = append(warnings, err.Error()) }
		must(Of(t.Context(), wasm.Engine{}, r, nil, 0, nil, nil, warn))
		for _, size := range []int{0, rows / 2} {
			must(Subsampled(t.Context(), wasm.Engine{}, r, nil, 0, nil, nil, &Subsample{Size: size, Blocks: 20, Proxy: bundle.Taylor2}, warn))
		}
		if want == "" && warnings != nil {
			t.Errorf("a model that suits both kernels: %q", warnings)
		}
		if want != "" && strings.Count(strings.Join(warnings, "\n"), want) != 3 {
			t.Errorf("the warnings are %q, want %q three times", warnings, want)
		}
	}
}

// TestStoredExpansions reads both forms of expansion.json. They describe 5 + 2 d − 3 d²/2 for d = a − 1, and the second
// also has an exact row with y = 1.
func TestStoredExpansions(t *testing.T) {
	r := whole(func(c *model.Context, d observed) {
		c.Plate("row", 3).Observe("y", dist.Cauchy(c.Sample("a", dist.Normal(0, 1)), 1), d.Y)
	}, model.Data{"y": []float64{0, 1, 7}})
	for file, want := range map[string]float64{"dense": -2, "sparse": -2 - math.Log(5)} {
		var x model.Expansion
		if err := json.Unmarshal(must(os.ReadFile("testdata/"+file+".json")), &x); err != nil {
			t.Fatal(err)
		}
		out := must(Of(t.Context(), wasm.Engine{}, r, nil, 0, &x, nil, nil))
		at := func(a float64) []float64 { return call(out.Surrogate.Expansion, []float64{a}, out.Columns) }
		wantNear(t, file, vec.Plus(at(3), -1, at(1)), []float64{want}, 1e-12)
		x.ExactData = append(x.ExactData, make([]byte, 8)) // as if the run's cut had had another column
		out = must(Of(t.Context(), wasm.Engine{}, r, nil, 0, &x, nil, nil))
		wantNear(t, file+" with other columns", vec.Plus(at(3), -1, at(1)), []float64{want}, 1e-12)
		x.ExactRows = []int{3}
		if _, err := Of(t.Context(), wasm.Engine{}, r, nil, 0, &x, nil, nil); err == nil {
			t.Errorf("%s: a row beyond the data is accepted", file)
		}
	}
}
