package reduce_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestHoistDataKeepsBits checks on random programs that hoisting changes no bits.
func TestHoistDataKeepsBits(t *testing.T) {
	once := 0
	for seed := range uint64(300) {
		c, err := enginetest.RandomProgram(seed, 3+int(seed%12), seed%2 == 0)
		if err != nil {
			t.Fatal(err)
		}
		g, more, err := reduce.HoistData(c.Func, func(param int) *tensor.Array { return c.Args[param] })
		if err != nil {
			t.Fatal(err)
		}
		if len(more) > 0 {
			once++
		}
		want := run(t, c.Func, c.Args...)
		for i, got := range run(t, g, slices.Concat(c.Args, more)...) {
			if !slices.Equal(got.Bits, want[i].Bits) {
				t.Errorf("seed %d: result %d has other bits:\n%s", seed, i, c.Func)
			}
		}
	}
	if once < 30 {
		t.Errorf("something is computed once in %d programs", once)
	}
}

// expression returns a random per-row expression of the data, shared values and group-level values in leaves. It
// appends its subexpressions to leaves, so that some are used more than once.
func expression(rng *rand.Rand, leaves *[]tensor.Value, depth int) (made tensor.Value) {
	if depth == 0 {
		return (*leaves)[rng.IntN(len(*leaves))]
	}
	defer func() { *leaves = append(*leaves, made) }()
	next := func() tensor.Value { return expression(rng, leaves, rng.IntN(depth)) }
	few := (*leaves)[0] // 0, 1 or 2
	switch rng.IntN(14) {
	case 0, 1, 2:
		return next().Add(next())
	case 3:
		return next().Sub(next())
	case 4, 5, 6:
		return next().Mul(next())
	case 7:
		return next().Div(next().Square().Add(1.0))
	case 8:
		return next().Square()
	case 9:
		return next().Tanh()
	case 10:
		return tensor.Select(few.Gt(1.0), next(), next())
	case 11: // masked where it is NaN
		return tensor.Select(few.Gt(0.0), few.Log().Mul(next()), 0.0)
	case 12:
		return tensor.Select(few.Gt(0.0), next().Div(few), next())
	}
	return next().Neg()
}

// TestExpressions compares random sums over rows, and their gradients, before and after Run.
func TestExpressions(t *testing.T) {
	const rows, groups = 300, 5
	rng := rand.New(rand.NewPCG(20, 3))
	reduced := 0
	for trial := range 1500 {
		few, many, group := make([]float64, rows), make([]float64, rows), make([]float64, rows)
		for i := range rows {
			few[i], many[i], group[i] = float64(rng.IntN(3)), rng.NormFloat64(), float64(rng.IntN(groups))
		}
		n := []int{rows}
		data := []*tensor.Array{tensor.ArrayOf(tensor.F64, n, few), tensor.ArrayOf(tensor.F64, n, many), tensor.ArrayOf(tensor.I32, n, group)}
		params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{2 + groups}}}
		for _, a := range data {
			params = append(params, tensor.Param{DType: a.DType, Shape: a.Shape})
		}
		f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			at := func(i int) tensor.Value { return v[0].Slice(0, i, i+1).Reshape().BroadcastTo(rows) }
			leaves := []tensor.Value{v[1], v[2], at(0), at(1), v[0].Slice(0, 2, 2+groups).At(v[3])}
			if trial%3 == 0 { // the same as a table
				for i, x := range leaves {
					leaves[i] = x.Reshape(rows/groups, groups)
				}
				leaves[4] = v[0].Slice(0, 2, 2+groups).BroadcastTo(rows/groups, groups)
			}
			return []tensor.Value{expression(rng, &leaves, 1+trial%5).Sum()}
		})
		if err != nil {
			t.Fatal(err)
		}
		r := bound(t, f, data)
		if r == nil {
			continue
		}
		reduced++
		position := make([]float64, 2+groups)
		for i := range position {
			position[i] = rng.NormFloat64()
		}
		in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{2 + groups}, position)}, data...)
		want, got := run(t, withGradient(t, f), in...), run(t, withGradient(t, r.Func), slices.Concat(in, r.Data)...)
		for k := range want {
			for i, w := range want[k].Float64s() {
				if x := got[k].Float64s()[i]; !(math.Abs(x-w) <= 1e-9*math.Max(rows, math.Abs(w))) {
					t.Errorf("trial %d: result %d, %d is %v, from rows %v:\n%s", trial, k, i, x, w, f)
				}
			}
		}
	}
	if reduced < 300 {
		t.Errorf("%d sums were reduced", reduced)
	}
}

// TestDoubling checks that decomposition gives up on exponentially nested shared subexpressions.
func TestDoubling(t *testing.T) {
	data := tensor.ArrayOf(tensor.F64, []int{300}, make([]float64, 300))
	for i := range data.Bits {
		data.Bits[i] = math.Float64bits(float64(i % 3))
	}
	params := []tensor.Param{{Name: "position", DType: tensor.F64}, {Name: "x", DType: tensor.F64, Shape: []int{300}}}
	for _, depth := range []int{5, 60} {
		f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			y := v[0].Mul(v[1]).Add(v[1])
			for range depth {
				y = y.Mul(0.4).Sub(y.Div(1.5).Mul(v[1].Mul(0.2)))
			}
			return []tensor.Value{y.Square().Sub(y).Sum()}
		})
		if err != nil {
			t.Fatal(err)
		}
		r, in := bound(t, f, []*tensor.Array{data}), []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.3}), data}
		if r == nil {
			t.Errorf("%d times: it keeps its rows", depth)
			continue
		}
		want, got := run(t, f, in...)[0].Float64s()[0], run(t, r.Func, slices.Concat(in, r.Data)...)[0].Float64s()[0]
		if !(math.Abs(got-want) <= 1e-12*math.Abs(want)) {
			t.Errorf("%d times: %v, from rows %v", depth, got, want)
		}
	}
}

// TestCostlyTwice checks that a function with few distinct arguments is not taken out if it also occurs in an addend
// with many.
func TestCostlyTwice(t *testing.T) {
	const rows, groups = 1000, 200
	x, group := make([]float64, rows), make([]float64, rows)
	for i := range rows {
		x[i], group[i] = float64(i%19), float64(i%groups)
	}
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{rows}, x), tensor.ArrayOf(tensor.I32, []int{rows}, group)}
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{groups}}, {Name: "x", DType: tensor.F64, Shape: []int{rows}}, {Name: "group", DType: tensor.I32, Shape: []int{rows}}}
	for _, twice := range []bool{false, true} {
		f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			level := v[0].At(v[2])
			costly := v[1].Add(v[0].Slice(0, 0, 1).Exp().Reshape()).Lgamma()
			other := level.Add(v[1]).Tanh()
			if twice {
				other = costly.Mul(level)
			}
			return []tensor.Value{costly.Add(other).Sum()}
		})
		if err != nil {
			t.Fatal(err)
		}
		position := make([]float64, groups)
		for i := range position {
			position[i] = float64(i%7) / 5
		}
		in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{groups}, position)}, data...)
		r := bound(t, f, data)
		if r == nil != twice {
			t.Errorf("twice %t: %+v", twice, r)
		}
		if r == nil {
			continue
		}
		want, got := run(t, f, in...)[0].Float64s()[0], run(t, r.Func, slices.Concat(in, r.Data)...)[0].Float64s()[0]
		if !(math.Abs(got-want) <= 1e-12*math.Abs(want)) {
			t.Errorf("twice %t: %v, from rows %v", twice, got, want)
		}
	}
}

// TestMaskedKinds checks that masked rows contribute nothing, even if their value is NaN.
func TestMaskedKinds(t *testing.T) {
	x := make([]float64, 300)
	for i := range x {
		x[i] = float64(i%5 - 1)
	}
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{300}, x)}
	params := []tensor.Param{{Name: "position", DType: tensor.F64}, {Name: "x", DType: tensor.F64, Shape: []int{300}}}
	f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.Select(v[1].Gt(0.0), v[1].Mul(v[0]).Add(v[1].Log()).Log(), 0.0).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	r := bound(t, f, data)
	if r == nil {
		t.Fatal("it keeps its rows")
	}
	in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.7})}, data...)
	want, got := run(t, withGradient(t, f), in...), run(t, withGradient(t, r.Func), slices.Concat(in, r.Data)...)
	for i := range want {
		if x, w := got[i].Float64s()[0], want[i].Float64s()[0]; !(math.Abs(x-w) <= 1e-12*math.Abs(w)) {
			t.Errorf("result %d is %v, from rows %v", i, x, w)
		}
	}
}

// TestImpossibleRow checks that an impossible row makes the sum -Inf, as in the original, and not NaN.
func TestImpossibleRow(t *testing.T) {
	x := make([]float64, 300)
	for i := range x {
		x[i] = float64(i % 3)
	}
	x[7] = -1
	data := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{300}, x)}
	params := []tensor.Param{{Name: "position", DType: tensor.F64}, {Name: "x", DType: tensor.F64, Shape: []int{300}}}
	f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.Select(v[1].Ge(0.0), v[1].Mul(v[0]), math.Inf(-1)).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	r := bound(t, f, data)
	if r == nil {
		t.Fatal("it keeps its rows")
	}
	in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{0.7})}, data...)
	if got := run(t, r.Func, slices.Concat(in, r.Data)...)[0].Float64s()[0]; !math.IsInf(got, -1) {
		t.Errorf("the sum is %v", got)
	}
}
