package library

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// sorting are the functions that sort and rank.
var sorting = []builtin{
	{"sort_asc", "line -> T; []int -> []int; []real -> []real", lastAxis(func(x tensor.Value) tensor.Value { return x.Sort(-1) })},
	{"sort_desc", "line -> T; []int -> []int; []real -> []real", lastAxis(func(x tensor.Value) tensor.Value { return x.Sort(-1).Reverse(-1) })},
	{"sort_indices_asc", "list -> []int", indexFunc(func(x tensor.Value) tensor.Value { return x.Argsort(-1) })},
	{"sort_indices_desc", "list -> []int", indexFunc(func(x tensor.Value) tensor.Value { return x.Neg().Argsort(-1) })},
	{"rank", "list, int -> int", func(s *values.State, a []*values.Value) *values.Value {
		v := indexValue(s, a[0], values.Index{Value: a[1]})
		return s.Batched([]*values.Value{a[0], v}, syntax.Of(syntax.Int), nil, func(x []tensor.Value) tensor.Value {
			return x[0].Lt(x[1].ExpandDims(-1)).Float().Sum(-1)
		})
	}},
}

// indexFunc returns a function whose results are one-based indices.
func indexFunc(f func(x tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		return s.Batched(a, syntax.ArrayOf(syntax.Of(syntax.Int), 1), a[0].Shape, func(x []tensor.Value) tensor.Value { return f(x[0]).Float().Add(1.0) })
	}
}
