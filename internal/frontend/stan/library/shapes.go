package library

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// shapes are functions that make containers, and take them apart.
var shapes = []function{
	{"rep_vector", "real, int -> vector", repeated(syntax.Vector)},
	{"rep_row_vector", "real, int -> row_vector", repeated(syntax.RowVector)},
	{"rep_matrix", "real, int, int -> matrix; vector, int -> matrix; row_vector, int -> matrix", repMatrix},
	{"rep_array", "T, int -> []T; T, int, int -> [,]T; T, int, int, int -> [,,]T", repArray},
	{"zeros_vector", "int -> vector", filled(0)},
	{"zeros_row_vector", "int -> row_vector", filled(0)},
	{"zeros_array", "int -> []real", filled(0)},
	{"zeros_int_array", "int -> []int", filled(0)},
	{"ones_vector", "int -> vector", filled(1)},
	{"ones_row_vector", "int -> row_vector", filled(1)},
	{"ones_array", "int -> []real", filled(1)},
	{"ones_int_array", "int -> []int", filled(1)},
	{"uniform_simplex", "int -> vector", made(func(i, n int, _ []float64) float64 { return 1 / float64(n) })},
	{"one_hot_vector", "int, int -> vector", made(oneHot)},
	{"one_hot_row_vector", "int, int -> row_vector", made(oneHot)},
	{"one_hot_array", "int, int -> []real", made(oneHot)},
	{"one_hot_int_array", "int, int -> []int", made(oneHot)},
	{"linspaced_vector", "int, real, real -> vector", made(spaced)},
	{"linspaced_row_vector", "int, real, real -> row_vector", made(spaced)},
	{"linspaced_array", "int, real, real -> []real", made(spaced)},
	{"linspaced_int_array", "int, int, int -> []int", made(func(i, n int, a []float64) float64 {
		if n == 1 {
			return a[1]
		}
		span := int(a[1] - a[0])
		if span+1 < n { // ints are repeated, as Eigen has it
			return a[0] + float64(i/((n+span)/(span+1)))
		}
		return a[0] + float64(i*(span/(n-1)))
	})},
	{"identity_matrix", "int -> matrix", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value { return identity(size(a[0])) }},

	{"size", "T -> int", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
		if len(a[0].Shape) == 0 {
			return lanes.Whole(1)
		}
		if a[0].Type.Is(syntax.Matrix) {
			return lanes.Whole(a[0].Size())
		}
		return lanes.Whole(a[0].Shape[0])
	}},
	{"num_elements", "T -> int", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value { return lanes.Whole(a[0].Size()) }},
	{"rows", "vector -> int; row_vector -> int; matrix -> int", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
		r, _ := rowsAndColumns(a[0])
		return lanes.Whole(r)
	}},
	{"cols", "vector -> int; row_vector -> int; matrix -> int", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
		_, c := rowsAndColumns(a[0])
		return lanes.Whole(c)
	}},
	{"dims", "T -> []int", func(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
		shape := a[0].Shape
		if depth := a[0].Type.Depth; a[0].Type.Kind == syntax.Vector {
			shape = slices.Concat(shape, []int{1})
		} else if a[0].Type.Kind == syntax.RowVector {
			shape = slices.Concat(shape[:depth], []int{1}, shape[depth:])
		}
		x := make([]float64, len(shape))
		for i, n := range shape {
			x[i] = float64(n)
		}
		return lanes.Numbers(syntax.ArrayOf(syntax.Of(syntax.Int), 1), []int{len(x)}, x)
	}},

	{"to_vector", "list -> vector; matrix -> vector", flat},
	{"to_row_vector", "list -> row_vector; matrix -> row_vector", flat},
	{"to_array_1d", "[*]int -> []int; list -> []real; matrix -> []real; [*]real -> []real", flat},
	{"to_array_2d", "matrix -> [,]real", func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Here(a[0]) }},
	{"to_matrix", "line -> matrix; matrix -> matrix; []row_vector -> matrix; [,]real -> matrix; list, int, int -> matrix; matrix, int, int -> matrix; list, int, int, int -> matrix; matrix, int, int, int -> matrix", toMatrix},

	{"append_row", "real, vector -> vector; vector, real -> vector; vector, vector -> vector; row_vector, row_vector -> matrix; row_vector, matrix -> matrix; matrix, row_vector -> matrix; matrix, matrix -> matrix", appended(0)},
	{"append_col", "real, row_vector -> row_vector; row_vector, real -> row_vector; row_vector, row_vector -> row_vector; vector, vector -> matrix; vector, matrix -> matrix; matrix, vector -> matrix; matrix, matrix -> matrix", appended(1)},
	{"append_array", "[]T, []T -> []T", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if a[0].Shape[0] == 0 {
			return s.Here(a[1])
		}
		if a[1].Shape[0] == 0 {
			return s.Here(a[0])
		}
		if !slices.Equal(a[0].Shape[1:], a[1].Shape[1:]) {
			lanes.Fail("the elements of the two arrays have different sizes")
		}
		return s.Joined(a[0].Type, slices.Concat([]int{a[0].Shape[0] + a[1].Shape[0]}, a[0].Shape[1:]), 0, a, false)
	}},

	slicing("head", "line, int -> T; []T, int -> []T"),
	slicing("tail", "line, int -> T; []T, int -> []T"),
	slicing("segment", "line, int, int -> T; []T, int, int -> []T"),
	slicing("row", "matrix, int -> row_vector"),
	slicing("col", "matrix, int -> vector"),
	slicing("sub_row", "matrix, int, int, int -> row_vector"),
	slicing("sub_col", "matrix, int, int, int -> vector"),
	slicing("block", "matrix, int, int, int, int -> matrix"),
	{"reverse", "line -> T; []T -> []T", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		n := a[0].Shape[0]
		x := make([]float64, n)
		for i := range x {
			x[i] = float64(n - i)
		}
		return at(s, a[0], lanes.Index{One: lanes.Numbers(syntax.ArrayOf(syntax.Of(syntax.Int), 1), []int{n}, x)})
	}},
	{"transpose", "vector -> row_vector; row_vector -> vector; matrix -> matrix", func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Transpose(a[0]) }},
	{"diagonal", "matrix -> vector", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Together(a, syntax.Of(syntax.Vector), []int{min(a[0].Shape[0], a[0].Shape[1])}, func(x []tensor.Value) tensor.Value { return x[0].Diagonal() })
	}},
	{"diag_matrix", "vector -> matrix", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		n := a[0].Shape[0]
		return s.Together(a, syntax.Of(syntax.Matrix), []int{n, n}, func(x []tensor.Value) tensor.Value { return x[0].Diag() })
	}},
}

// size returns a known size.
func size(v *lanes.Value) int {
	n := lanes.Int(v, "a size")
	if n < 0 {
		lanes.Fail("a size is %d: it can't be negative", n)
	}
	return n
}

func rowsAndColumns(v *lanes.Value) (rows, columns int) {
	switch v.Type.Kind {
	case syntax.Vector:
		return v.Shape[0], 1
	case syntax.RowVector:
		return 1, v.Shape[0]
	}
	return v.Shape[0], v.Shape[1]
}

// at returns elements of v.
func at(s *lanes.Space, v *lanes.Value, by ...lanes.Index) *lanes.Value {
	if lanes.Traced(by) {
		return s.TakeTraced(s.Here(v), by)
	}
	return s.Take(s.Here(v), s.Find(v.Type, v.Shape, by))
}

// slicing returns a function that stands for indices.
func slicing(name, takes string) function {
	return function{name, takes, func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return at(s, a[0], Slices[name](s, a[0].Shape, a[1:])...)
	}}
}

// Slices have the indices that functions stand for, given the shape of their first argument, and the others.
var Slices = map[string]func(s *lanes.Space, shape []int, a []*lanes.Value) []lanes.Index{
	"head": func(_ *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{{From: lanes.Whole(1), To: a[0]}}
	},
	"tail": func(s *lanes.Space, shape []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{{From: s.Binary("-", lanes.Whole(shape[0]+1), a[0]), To: lanes.Whole(shape[0])}}
	},
	"segment": func(s *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{run(s, a[0], a[1])}
	},
	"row": func(_ *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index { return []lanes.Index{{One: a[0]}} },
	"col": func(_ *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index { return []lanes.Index{{}, {One: a[0]}} },
	"sub_row": func(s *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{{One: a[0]}, run(s, a[1], a[2])}
	},
	"sub_col": func(s *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{run(s, a[0], a[2]), {One: a[1]}}
	},
	"block": func(s *lanes.Space, _ []int, a []*lanes.Value) []lanes.Index {
		return []lanes.Index{run(s, a[0], a[2]), run(s, a[1], a[3])}
	},
}

// run returns the range of count places from one on.
func run(s *lanes.Space, from, count *lanes.Value) lanes.Index {
	return lanes.Index{From: from, To: s.Binary("-", s.Binary("+", from, count), lanes.Whole(1))}
}

// repeat returns a value repeated along new dimensions before its own.
func repeat(s *lanes.Space, t syntax.Type, v *lanes.Value, by ...int) *lanes.Value {
	v = s.Here(v)
	out := &lanes.Value{Type: t, Shape: slices.Concat(by, v.Shape), Lanes: v.Lanes}
	if v.Known() {
		out.Numbers = make([]float64, 0, out.Size()*v.Lanes.Len())
		for l := range v.Lanes.Len() {
			for range tensor.NumElements(by) {
				out.Numbers = append(out.Numbers, v.Lane(l)...)
			}
		}
		return out
	}
	x := v.Traced
	if v.Lanes.Axis() {
		x = x.Reshape(slices.Concat([]int{v.Lanes.Len()}, slices.Repeat([]int{1}, len(by)), v.Shape)...)
	}
	return s.Made(t, out.Shape, v.Lanes, x)
}

// Repeat returns an array of a value, which has so many dimensions more.
func Repeat(s *lanes.Space, v *lanes.Value, by []int) *lanes.Value {
	return repeat(s, syntax.ArrayOf(v.Type, len(by)), v, by...)
}

func repeated(kind syntax.Kind) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return repeat(s, syntax.Of(kind), a[0], size(a[1]))
	}
}

func repMatrix(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	matrix := syntax.Of(syntax.Matrix)
	switch a[0].Type.Kind {
	case syntax.RowVector:
		return repeat(s, matrix, a[0], size(a[1]))
	case syntax.Vector:
		return s.Transpose(repeat(s, matrix, a[0], size(a[1])))
	}
	return repeat(s, matrix, a[0], size(a[1]), size(a[2]))
}

func repArray(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	by := make([]int, len(a)-1)
	for i := range by {
		by[i] = size(a[i+1])
	}
	return Repeat(s, a[0], by)
}

// made is a function whose first argument is a size, and whose elements follow from the others.
func made(f func(i, n int, a []float64) float64) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		n := size(a[0])
		out := lanes.Numbers(syntax.ArrayOf(syntax.Of(syntax.Real), 1), []int{n}, nil)
		var here []*lanes.Value
		for _, v := range a[1:] {
			if !v.Known() {
				lanes.Fail("this function takes numbers that are known before a run")
			}
			here = append(here, s.Here(v))
			out.Lanes = cmp.Or(s.Here(v).Lanes, out.Lanes)
		}
		more := make([]float64, len(here))
		for l := range out.Lanes.Len() {
			for i, v := range here {
				more[i] = v.Lane(l)[0]
			}
			for i := range n {
				out.Numbers = append(out.Numbers, f(i, n, more))
			}
		}
		return out
	}
}

func filled(x float64) compute { return made(func(int, int, []float64) float64 { return x }) }

func oneHot(i, n int, a []float64) float64 {
	if a[0] < 1 || a[0] > float64(n) {
		lanes.Fail("the index %v is out of range: there are elements 1 to %d", a[0], n)
	}
	if float64(i+1) == a[0] {
		return 1
	}
	return 0
}

func spaced(i, n int, a []float64) float64 {
	if n == 1 {
		return a[1]
	}
	return a[0] + float64(float64(i)*(a[1]-a[0]))/float64(n-1)
}

// flat returns the elements as one list: those of a matrix column by column.
func flat(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	return s.Transpose(a[0]).Reshaped(syntax.Of(syntax.Vector), a[0].Size())
}

func toMatrix(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	matrix, v := syntax.Of(syntax.Matrix), s.Here(a[0])
	if len(a) == 1 {
		if len(v.Shape) == 2 {
			return v
		}
		r, c := rowsAndColumns(v)
		return v.Reshaped(matrix, r, c)
	}
	r, c := size(a[1]), size(a[2])
	if v.Size() != r*c {
		lanes.Fail("a %d × %d matrix has %d elements, and here are %d", r, c, r*c, v.Size())
	}
	v = s.Transpose(v) // column by column, as those of a matrix lie in Stan
	if !a[0].Type.Is(syntax.Matrix) {
		v = s.Here(a[0])
	}
	if len(a) == 4 && lanes.Int(a[3], "whether the elements go by columns") == 0 {
		return v.Reshaped(matrix, r, c)
	}
	return s.Transpose(v.Reshaped(matrix, c, r))
}

// appended is append_row for axis 0 and append_col for axis 1.
func appended(axis int) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		along := []syntax.Kind{syntax.Vector, syntax.RowVector}[axis] // the lists that only grow longer
		list := func(v *lanes.Value) bool { return len(v.Shape) == 0 || v.Type.Kind == along }
		if list(a[0]) && list(a[1]) {
			x, y := s.Here(a[0]), s.Here(a[1])
			x, y = x.Reshaped(syntax.Of(along), x.Size()), y.Reshaped(syntax.Of(along), y.Size())
			return s.Joined(x.Type, []int{x.Size() + y.Size()}, 0, []*lanes.Value{x, y}, false)
		}
		matrix := syntax.Of(syntax.Matrix)
		parts := make([]*lanes.Value, 2)
		shape := make([]int, 2)
		for i, v := range a {
			r, c := rowsAndColumns(v)
			parts[i] = s.Here(v).Reshaped(matrix, r, c)
			if other := []int{c, r}[axis]; i > 0 && other != shape[1-axis] {
				lanes.Fail("the sizes don't fit: %d × %d beside %d × %d", parts[0].Shape[0], parts[0].Shape[1], r, c)
			}
			shape[axis] += parts[i].Shape[axis]
			shape[1-axis] = parts[i].Shape[1-axis]
		}
		return s.Joined(matrix, shape, axis, parts, false)
	}
}
