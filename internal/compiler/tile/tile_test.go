package tile_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/tile"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

const (
	rows   = tile.MinRows + 3 // a prime, so the first tile is shorter
	groups = 5
)

// density is a function of parameters b[5], a matrix x[rows, 5], outcomes y[rows] and groups g[rows].
type density func(b, x, y, g tensor.Value) tensor.Value

func predictor(b, x tensor.Value) tensor.Value {
	return tensor.DotGeneral(x, b, nil, []int{1}, nil, []int{0})
}

// gradientOf returns a density's value and gradient, and random arguments.
func gradientOf(t *testing.T, fn density) (*tensor.Func, []*tensor.Array) {
	t.Helper()
	in := []tensor.Param{
		{DType: tensor.F64, Shape: []int{groups}}, {DType: tensor.F64, Shape: []int{rows, groups}},
		{DType: tensor.F64, Shape: []int{rows}}, {DType: tensor.I32, Shape: []int{rows}},
	}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{fn(v[0], v[1], v[2], v[3])} })
	if err == nil {
		f, err = grad.ValueAndGrad(f, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	var args []*tensor.Array
	for _, p := range in {
		x := make([]float64, tensor.NumElements(p.Shape))
		for i := range x {
			if x[i] = random.NormFloat64() / 2; p.DType == tensor.I32 {
				x[i] = float64(random.IntN(groups))
			}
		}
		args = append(args, tensor.ArrayOf(p.DType, p.Shape, x))
	}
	return simplify.Run(f), args
}

// shape counts the loops of a program, and the arrays with all rows that it computes from the parameters.
func shape(f *tensor.Func) (loops, whole int) {
	varies := map[*tensor.Node]bool{f.Body.Params[0].Node(): true}
	for _, n := range f.Body.Nodes {
		for _, v := range n.In {
			varies[n] = varies[n] || varies[v.Node()]
		}
		if n.Op == tensor.OpScan {
			loops++
		} else if varies[n] && tensor.NumElements(n.Shape) >= rows && len(n.Shape) > 0 && max(n.Shape[0], n.Shape[len(n.Shape)-1]) == rows {
			whole++
		}
	}
	return loops, whole
}

func TestSums(t *testing.T) {
	for name, c := range map[string]struct {
		fn      density
		loops   int
		rowWise bool
	}{
		"multilevel logistic regression": {func(b, x, y, g tensor.Value) tensor.Value {
			eta := predictor(b, x).Add(b.Exp().Take(g, 0))
			return eta.Mul(y).Sub(eta.Softplus()).Sum()
		}, 1, true},
		"mixture, with the rows last": {func(b, x, y, _ tensor.Value) tensor.Value {
			d := x.Transpose(1, 0).Add(y).Sub(b.Reshape(groups, 1))
			return d.Mul(d).Neg().Exp().Sum(0).Log().Reshape(rows, 1).Sum()
		}, 1, true},
		"rows that need a sum of rows": {func(b, x, y, _ tensor.Value) tensor.Value {
			eta := predictor(b, x)
			return eta.Sub(eta.Exp().Sum().Log()).Mul(y).Tanh().Sum()
		}, 3, true},
		"rows that need other rows": {func(b, x, y, _ tensor.Value) tensor.Value {
			return predictor(b, x).Cumsum(0).Div(100.0).Sub(y).Tanh().Sum()
		}, 1, false},
	} {
		f, args := gradientOf(t, c.fn)
		want, err := eval.Run(f, args)
		if err != nil {
			t.Fatal(err)
		}
		for _, tiles := range []int{2, 64} {
			g, err := tile.Sums(f, tiles)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if loops, whole := shape(g); tiles > 2 && (loops != c.loops || (whole == 0) != c.rowWise) {
				t.Errorf("%s: %d loops and %d whole arrays, want %d loops\n%s", name, loops, whole, c.loops, g)
			}
			got, err := eval.Run(g, args)
			if err != nil {
				t.Fatal(err)
			}
			for i := range want {
				for k, x := range want[i].Float64s() {
					if y := got[i].Float64s()[k]; !(math.Abs(x-y) <= 1e-12*rows) { // terms of order 1, each rounded to 1e-16 of the total
						t.Errorf("%s in %d tiles: element %d of result %d is %v, want %v", name, tiles, k, i, y, x)
					}
				}
			}
		}
	}
}

func TestShortSumsStay(t *testing.T) {
	f, _ := gradientOf(t, func(b, _, _, _ tensor.Value) tensor.Value { return b.Exp().Sum() })
	if g, err := tile.Sums(f, 16); err != nil || g != f || tile.Applies(f.Body) {
		t.Errorf("a sum of %d rows was tiled (error: %v)", groups, err)
	}
}
