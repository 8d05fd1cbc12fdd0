package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const containerToReal = "list -> real; matrix -> real"

// reductions are the functions that reduce a container to a scalar.
var reductions = []builtin{
	{"sum", "[]int -> int; " + containerToReal, func(s *values.State, a []*values.Value) *values.Value { return s.Sum(a[0]) }},
	{"prod", "[]int -> int; " + containerToReal, reduceAll(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Prod(axes...) })},
	{"mean", containerToReal, reduceAll(func(x tensor.Value, axes []int, n float64) tensor.Value { return x.Sum(axes...).Div(n) })},
	{"variance", containerToReal, reduceAll(variance)},
	{"sd", containerToReal, reduceAll(func(x tensor.Value, axes []int, n float64) tensor.Value { return variance(x, axes, n).Sqrt() })},
	{"max", "int, int -> int; []int -> int; " + containerToReal, pairOrReduce(math.Inf(-1), tensor.Value.Max, tensor.Value.MaxOver)},
	{"min", "int, int -> int; []int -> int; " + containerToReal, pairOrReduce(math.Inf(1), tensor.Value.Min, tensor.Value.MinOver)},
	{"log_sum_exp", "each, each -> each; " + containerToReal, pairOrReduce(math.Inf(-1), tensor.Value.LogAddExp, tensor.Value.LogSumExp)},
	{"norm1", "list -> real", reduceAll(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Abs().Sum(axes...) })},
	{"norm2", "list -> real", reduceAll(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Square().Sum(axes...).Sqrt() })},
	{"dot_self", "line -> real", reduceAll(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Square().Sum(axes...) })},
	{"dot_product", "line, line -> real; []real, []real -> real", vectorPairFunc(func(x, y tensor.Value) tensor.Value { return x.Mul(y).Sum(-1) })},
	{"squared_distance", "real, real -> real; line, line -> real", squaredDistance},
	{"distance", "line, line -> real", func(s *values.State, a []*values.Value) *values.Value {
		return unaryFunc(tensor.Value.Sqrt)(s, []*values.Value{squaredDistance(s, a)})
	}},
	{"quantile", "list, real -> real; list, []real -> []real", quantile},
}

// reduceAll returns a reduction over all elements. f receives their axes and their number.
func reduceAll(f func(x tensor.Value, axes []int, n float64) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		return s.Batched(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value {
			return f(x[0], values.LastAxes(len(a[0].Shape)), float64(a[0].Size()))
		})
	}
}

func variance(x tensor.Value, axes []int, n float64) tensor.Value {
	if n < 2 {
		return x.Sum(axes...).Mul(0.0)
	}
	mean := x.Sum(axes...).Div(n)
	for range axes {
		mean = mean.ExpandDims(mean.Rank())
	}
	return x.Sub(mean).Square().Sum(axes...).Div(n - 1)
}

// pairOrReduce returns a function that takes either two arguments or one container. empty is its value for an empty
// container.
func pairOrReduce(empty float64, two func(x tensor.Value, y any) tensor.Value, all func(x tensor.Value, axes ...int) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if len(a) == 2 {
			return binaryFunc(func(x, y tensor.Value) tensor.Value { return two(x, y) })(s, a)
		}
		if a[0].Size() == 0 {
			if a[0].Type.Kind == syntax.Int {
				values.Fail("an empty array of ints has no largest and no smallest element")
			}
			return values.Real(empty)
		}
		return reduceAll(func(x tensor.Value, axes []int, _ float64) tensor.Value { return all(x, axes...) })(s, a)
	}
}

// vectorPairFunc returns a scalar function of two vectors of equal size.
func vectorPairFunc(f func(x, y tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if a[0].Size() != a[1].Size() {
			values.Fail("sizes differ: %d and %d", a[0].Size(), a[1].Size())
		}
		return s.Batched(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return f(x[0], x[1]) })
	}
}

func squaredDistance(s *values.State, a []*values.Value) *values.Value {
	if len(a[0].Shape) == 0 {
		return binaryFunc(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Square() })(s, a)
	}
	return vectorPairFunc(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Square().Sum(-1) })(s, a)
}

// quantile returns sample quantiles by R's type 7 definition.
func quantile(s *values.State, a []*values.Value) *values.Value {
	n := float64(a[0].Size())
	if n == 0 {
		values.Fail("an empty container has no quantiles")
	}
	return s.Batched(a, a[1].Type, a[1].Shape, func(x []tensor.Value) tensor.Value {
		sorted := x[0].Sort(-1)
		p := x[1]
		if len(a[1].Shape) == 0 {
			p = p.ExpandDims(-1)
		}
		place := p.Mul(n - 1)
		below := place.Floor()
		low, high := below.Convert(tensor.I32), below.Add(1.0).Min(n-1).Convert(tensor.I32)
		pick := func(i tensor.Value) tensor.Value {
			return sorted.ExpandDims(-2).BroadcastTo(slices.Concat(i.Shape(), []int{int(n)})...).TakeAlong(i)
		}
		q := pick(low)
		q = q.Add(pick(high).Sub(q).Mul(place.Sub(below)))
		if len(a[1].Shape) == 0 {
			q = q.Squeeze(-1)
		}
		return q
	})
}
