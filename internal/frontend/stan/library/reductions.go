package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const number = "list -> real; matrix -> real"

// reductions are functions that make one number of many.
var reductions = []function{
	{"sum", "[]int -> int; " + number, func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Sum(a[0]) }},
	{"prod", "[]int -> int; " + number, over(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Prod(axes...) })},
	{"mean", number, over(func(x tensor.Value, axes []int, n float64) tensor.Value { return x.Sum(axes...).Div(n) })},
	{"variance", number, over(variance)},
	{"sd", number, over(func(x tensor.Value, axes []int, n float64) tensor.Value { return variance(x, axes, n).Sqrt() })},
	{"max", "int, int -> int; []int -> int; " + number, extreme(math.Inf(-1), tensor.Value.Max, tensor.Value.MaxOver)},
	{"min", "int, int -> int; []int -> int; " + number, extreme(math.Inf(1), tensor.Value.Min, tensor.Value.MinOver)},
	{"log_sum_exp", "each, each -> each; " + number, extreme(math.Inf(-1), tensor.Value.LogAddExp, tensor.Value.LogSumExp)},
	{"norm1", "list -> real", over(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Abs().Sum(axes...) })},
	{"norm2", "list -> real", over(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Square().Sum(axes...).Sqrt() })},
	{"dot_self", "line -> real", over(func(x tensor.Value, axes []int, _ float64) tensor.Value { return x.Square().Sum(axes...) })},
	{"dot_product", "line, line -> real; []real, []real -> real", pairs(func(x, y tensor.Value) tensor.Value { return x.Mul(y).Sum(-1) })},
	{"squared_distance", "real, real -> real; line, line -> real", squaredDistance},
	{"distance", "line, line -> real", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return each(tensor.Value.Sqrt)(s, []*lanes.Value{squaredDistance(s, a)})
	}},
	{"quantile", "list, real -> real; list, []real -> []real", quantile},
}

// over is a function of all elements. f gets their axes, and how many there are.
func over(f func(x tensor.Value, axes []int, n float64) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Together(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value {
			return f(x[0], lanes.Last(len(a[0].Shape)), float64(a[0].Size()))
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

// extreme is a function that takes two numbers, or all elements of a container; of none it is empty.
func extreme(empty float64, two func(x tensor.Value, y any) tensor.Value, all func(x tensor.Value, axes ...int) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if len(a) == 2 {
			return both(func(x, y tensor.Value) tensor.Value { return two(x, y) })(s, a)
		}
		if a[0].Size() == 0 {
			if a[0].Type.Kind == syntax.Int {
				lanes.Fail("an empty array of ints has no largest and no smallest element")
			}
			return lanes.Number(empty)
		}
		return over(func(x tensor.Value, axes []int, _ float64) tensor.Value { return all(x, axes...) })(s, a)
	}
}

// pairs is a function of two lists of one size.
func pairs(f func(x, y tensor.Value) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if a[0].Size() != a[1].Size() {
			lanes.Fail("sizes differ: %d and %d", a[0].Size(), a[1].Size())
		}
		return s.Together(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value { return f(x[0], x[1]) })
	}
}

func squaredDistance(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	if len(a[0].Shape) == 0 {
		return both(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Square() })(s, a)
	}
	return pairs(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Square().Sum(-1) })(s, a)
}

// quantile returns quantiles as R's type 7 has them.
func quantile(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	n := float64(a[0].Size())
	if n == 0 {
		lanes.Fail("an empty container has no quantiles")
	}
	return s.Together(a, a[1].Type, a[1].Shape, func(x []tensor.Value) tensor.Value {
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
