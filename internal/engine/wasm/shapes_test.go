package wasm_test

import (
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type values = []tensor.Value

// small is a program of arrays x and y of F64s and indices i and j, which are below 3.
type small struct {
	name       string
	x, y, i, j []int // shapes
	fn         func(x, y, i, j tensor.Value) values
}

// check compares a program with the evaluator, twice in a session.
func (p small) check(t *testing.T) {
	t.Helper()
	r := rand.New(rand.NewPCG(11, 12))
	args := []*tensor.Array{random(r, p.x...), random(r, p.y...), tensor.NewArray(tensor.I32, p.i), tensor.NewArray(tensor.I32, p.j)}
	var in []tensor.Param
	for _, a := range args {
		if a.DType == tensor.I32 {
			for k := range a.Bits {
				a.Bits[k] = uint64(r.IntN(3))
			}
		}
		in = append(in, tensor.Param{Name: "p", DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("small", tensor.F64, in, func(v values) values { return p.fn(v[0], v[1], v[2], v[3]) })
	if err != nil {
		t.Fatal(err)
	}
	sameBits(t, p.name, f, args)
}

// swapped exchanges rows i and j of x, which are read before both are written.
func swapped(x, _, i, j tensor.Value) values {
	a, b := x.Row(i), x.Row(j)
	return values{x.SetRow(i, b).SetRow(j, a)}
}

// TestShapes runs small programs whose shapes, or the views in them, once made wrong code: as they are, and in blocks of rows that
// pause after each.
func TestShapes(t *testing.T) {
	for _, p := range []small{
		{name: "one element for many rows", x: []int{1}, i: []int{19}, fn: func(x, _, i, _ tensor.Value) values { return values{x.At(i), x.At(i).Add(1)} }},
		{name: "columns of a square matrix", x: []int{64, 64}, i: []int{64}, fn: func(x, _, i, _ tensor.Value) values { return values{x.Take(i, 1)} }},
		{name: "a view and a part of it", x: []int{3, 4}, fn: func(x, _, _, _ tensor.Value) values {
			v := x.Transpose()
			return values{v, v.Slice(1, 0, 1)}
		}},
		{name: "sums of no elements", x: []int{4, 0}, y: []int{9}, fn: func(x, y, _, _ tensor.Value) values {
			return values{y.Sort(0).Sum(), x.Sum(1).Sort(0).Add(1)} // what was sorted lies where the sums come
		}},
		{name: "parts of reversed arrays", x: []int{5, 3}, i: []int{4}, fn: func(x, _, i, _ tensor.Value) values {
			r := x.Reverse(0)
			return values{r.Take(i, 0), r.Take(i.At(0), 0), r.Reverse(1).Take(i, 1), x.Slice(1, 0, 1).Squeeze(1).Reverse(0).At(i.At(1)), r.DynamicSlice([]any{i.At(0), 1}, 1, 1)}
		}},
		{name: "rows at no indices", x: []int{102, 3}, i: []int{100, 0}, fn: func(x, _, i, _ tensor.Value) values { return values{x.Take(i, 0)} }},
		{name: "an element of each of no rows", x: []int{0, 3}, i: []int{0}, fn: func(x, _, i, _ tensor.Value) values { return values{x.TakeAlong(i)} }},
		{name: "elements swapped", x: []int{5}, fn: swapped},
		{name: "rows swapped", x: []int{5, 2}, fn: swapped},
		{name: "products of reversed matrices", x: []int{5, 4}, y: []int{5, 3}, fn: func(x, y, _, _ tensor.Value) values {
			return values{x.Transpose().MatMul(y.Reverse(0)), x.Reverse(0).MatMul(x.Transpose())}
		}},
		{name: "columns side by side", x: []int{37, 2}, y: []int{5}, fn: func(x, y, _, _ tensor.Value) values {
			sides := func(a, b tensor.Value) tensor.Value { return tensor.Concat(1, a.ExpandDims(1), b.ExpandDims(1)) }
			a, b := x.Slice(1, 0, 1).Squeeze(1), x.Slice(1, 1, 2).Squeeze(1)
			out := values{sides(a, b.Reverse(0)), sides(a.Reverse(0), a), sides(y, y.Add(1)), sides(y, y.At(2).BroadcastTo(5))}
			for _, n := range []int{0, 1, 2, 3, 15, 16, 17} {
				out = append(out, sides(a.Slice(0, 0, n), b.Add(1).Slice(0, 0, n)))
			}
			return out
		}},
		{name: "a scan of no steps", x: []int{0, 4}, fn: func(x, y, _, _ tensor.Value) values {
			c, ys := tensor.ScanN(values{y}, values{x}, 0, false, func(c, x values) (values, values) { return values{c[0].Add(x[0].Sum())}, c })
			return append(c, ys...)
		}},
		{name: "a long body for one vector", x: []int{2}, fn: func(x, _, _, _ tensor.Value) values {
			return values{x.Lgamma().Lgamma().Lgamma().Lgamma().Lgamma()} // each is 277 instructions
		}},
		{name: "a long body for a vector and an element", x: []int{3}, y: []int{3}, fn: func(x, y, _, _ tensor.Value) values {
			for range 12 {
				x = x.Add(4).Lgamma().Add(y.Digamma()).Tanh()
			}
			return values{x, x.Bitcast(tensor.I64).Convert(tensor.I32)}
		}},
	} {
		t.Run(p.name, p.check)
		t.Run(p.name+", in blocks", func(t *testing.T) {
			defer wasm.LowerLimits()()
			p.check(t)
		})
	}
}
