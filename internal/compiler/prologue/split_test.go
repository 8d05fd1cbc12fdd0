package prologue

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// halve returns x halved until its first element is small.
func halve(x tensor.Value) tensor.Value {
	return tensor.While(x, func(x tensor.Value) tensor.Value { return x.At(0).Abs().Gt(0.1) }, func(x tensor.Value) tensor.Value { return x.Mul(0.5) })
}

// TestSplit checks what is stored of two fixed columns, and that the two programs give the bits of the one.
func TestSplit(t *testing.T) {
	const n = LeastElements
	type value = tensor.Value
	inBranch := func(w value, f func() value) value {
		return tensor.Cond(w.Gt(0.0), func() value { return f().Mul(w).Sum() }, func() value { return w })
	}
	for name, c := range map[string]struct {
		f      func(w, x, y value) value
		stored []string
	}{
		"expensive":       {func(w, x, _ value) value { return x.Exp().Add(1.0).Mul(w) }, []string{"f64[16384]"}},
		"sum":             {func(w, x, _ value) value { return x.Sum().Add(1.0).Mul(w) }, []string{"f64[]"}},
		"only a result":   {func(_, x, _ value) value { return x.Exp() }, []string{"f64[16384]"}},
		"narrower":        {func(w, x, _ value) value { return x.Convert(tensor.F32).Mul(w.Convert(tensor.F32)) }, []string{"f32[16384]"}},
		"two columns":     {func(w, x, y value) value { return x.Add(y).Mul(w) }, []string{"f64[16384]"}},
		"short and cheap": {func(w, x, _ value) value { return x.Reshape(2, -1).MaxOver(0).Neg().Mul(w) }, []string{"f64[8192]"}},
		"cheap":           {func(w, x, _ value) value { return x.Mul(x).Add(x).Mul(w) }, nil},
		"broadcast":       {func(w, x, y value) value { return x.BroadcastTo(3, n).Add(y).Mul(w) }, nil},
		"not fixed":       {func(w, x, _ value) value { return x.Mul(w).Exp() }, nil},
		"small":           {func(w, _, _ value) value { return tensor.In(w, tensor.Iota(tensor.F64, 0, 9)).Exp().Mul(w) }, nil},
		"loop":            {func(w, x, _ value) value { return halve(x).Mul(w) }, []string{"f64[16384]"}},
		"loop in branch":  {func(w, x, _ value) value { return inBranch(w, func() value { return halve(x) }) }, nil},
		"in two branches": {func(w, x, _ value) value { return inBranch(inBranch(w, x.Exp), x.Exp) }, []string{"f64[16384]"}},
	} {
		params := []tensor.Param{{DType: tensor.F64, Shape: []int{n}}, {DType: tensor.F64}, {DType: tensor.F64, Shape: []int{n}}}
		f, err := tensor.Trace(name, tensor.F64, params, func(v []value) []value { return []value{c.f(v[1], v[2], v[0])} })
		if err != nil {
			t.Fatal(err)
		}
		r := rand.New(rand.NewPCG(1, 0))
		var args []*tensor.Array
		for _, p := range params {
			x := make([]float64, tensor.NumElements(p.Shape))
			for i := range x {
				x[i] = 1 + r.Float64()
			}
			args = append(args, tensor.ArrayOf(p.DType, p.Shape, x))
		}
		prologue, rest, err := Split(f, []int{2, 0})
		if err != nil {
			t.Fatal(err)
		}
		var stored []*tensor.Array
		var shapes []string
		if prologue != nil {
			stored = run(t, prologue, args[2], args[0])
		}
		for _, a := range stored {
			shapes = append(shapes, tensor.FormatShape(a.DType, a.Shape))
		}
		if !slices.Equal(shapes, c.stored) {
			t.Errorf("%s: %v are stored, want %v", name, shapes, c.stored)
		}
		if prologue != nil && (rest.Body.Contains(tensor.OpExp) || rest.Body.Contains(tensor.OpNeg)) {
			t.Errorf("%s: the rest repeats the prologue", name)
		}
		if !slices.Equal(run(t, rest, append(args, stored...)...)[0].Bits, run(t, f, args...)[0].Bits) {
			t.Errorf("%s: the results differ", name)
		}
	}
}

func run(t *testing.T, f *tensor.Func, args ...*tensor.Array) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestWideValuesAreRecomputed checks that a radial basis of many rows is not stored, although it is expensive.
func TestWideValuesAreRecomputed(t *testing.T) {
	const centres = 200
	for rows, wantStored := range map[int]bool{LeastElements: true, 1e7: false} {
		params := []tensor.Param{{DType: tensor.F64, Shape: []int{centres}}, {DType: tensor.F64, Shape: []int{rows, 1}}}
		f, err := tensor.Trace("basis", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			basis := v[1].Sub(tensor.Iota(tensor.F64, 0, centres)).Square().Neg().Exp()
			return []tensor.Value{basis.Mul(v[0]).Sum(1)}
		})
		if err != nil {
			t.Fatal(err)
		}
		if prologue, _, err := Split(f, []int{1}); err != nil || (prologue != nil) != wantStored {
			t.Errorf("%d rows: something is stored: %t; error %v", rows, prologue != nil, err)
		}
	}
}
