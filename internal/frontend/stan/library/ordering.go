package library

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ordering are functions that compare elements with each other.
var ordering = []function{
	{"sort_asc", "line -> T; []int -> []int; []real -> []real", lastAxis(func(x tensor.Value) tensor.Value { return x.Sort(-1) })},
	{"sort_desc", "line -> T; []int -> []int; []real -> []real", lastAxis(func(x tensor.Value) tensor.Value { return x.Sort(-1).Reverse(-1) })},
	{"sort_indices_asc", "list -> []int", indices(func(x tensor.Value) tensor.Value { return x.Argsort(-1) })},
	{"sort_indices_desc", "list -> []int", indices(func(x tensor.Value) tensor.Value { return x.Neg().Argsort(-1) })},
	{"rank", "list, int -> int", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		v := at(s, a[0], lanes.Index{One: a[1]})
		return s.Together([]*lanes.Value{a[0], v}, syntax.Of(syntax.Int), nil, func(x []tensor.Value) tensor.Value {
			return x[0].Lt(x[1].ExpandDims(-1)).Float().Sum(-1)
		})
	}},
}

// indices is a function that returns places, from 1.
func indices(f func(x tensor.Value) tensor.Value) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Together(a, syntax.ArrayOf(syntax.Of(syntax.Int), 1), a[0].Shape, func(x []tensor.Value) tensor.Value { return f(x[0]).Float().Add(1.0) })
	}
}
