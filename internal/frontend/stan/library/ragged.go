package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file has the functions that accept or return ragged values: see package values.

// SizeFunctions are the functions that depend only on the sizes of their argument.
var SizeFunctions = []string{"size", "num_elements", "rows", "cols", "dims"}

// neutralElements maps reductions to the padding that does not change their result.
var neutralElements = map[string]float64{
	"sum": 0, "dot_product": 0, "dot_self": 0, "norm1": 0, "norm2": 0, "squared_distance": 0, "distance": 0, "prod": 1,
	"max": math.Inf(-1), "log_sum_exp": math.Inf(-1), "min": math.Inf(1),
}

// prefixFunctions compute each element of a list from those up to it, so padding does not reach the others.
var prefixFunctions = []string{"cumulative_sum", "to_vector", "to_row_vector", "to_array_1d", "transpose"}

// lengthArguments maps the functions that may make a ragged value to the argument that is its length.
var lengthArguments = map[string]int{
	"rep_vector": 1, "rep_row_vector": 1, "rep_array": 1, "rep_matrix": 1,
	"zeros_vector": 0, "zeros_row_vector": 0, "zeros_array": 0, "ones_vector": 0, "ones_row_vector": 0, "ones_array": 0,
}

// CallRagged is Call for arguments and results that may be ragged.
func (f *Function) CallRagged(s *values.State, a []*values.Value) *values.Value {
	if !slices.ContainsFunc(a, func(v *values.Value) bool { return v.Lengths != nil }) {
		i, ok := lengthArguments[f.Name]
		if !ok || !a[i].Known() || a[i].Lanes == nil || a[0].Parts != nil || f.Name == "rep_matrix" && a[0].Type.Is(syntax.Vector) {
			return f.Call(s, a)
		}
		width, lengths := s.Width(a[i])
		return f.Call(s, slices.Replace(slices.Clone(a), i, i+1, values.Int(width))).WithLengths(lengths)
	}
	if appendsAlongFirstAxis(f.Name, a) && a[0].Lengths == nil { // the padding stays at the end
		out := f.Call(s, []*values.Value{a[0], a[1].WithLengths(nil)})
		return out.WithLengths(s.Binary("+", a[1].Lengths, values.Int(out.Shape[0]-a[1].Shape[0])))
	}
	if _, reduces := neutralElements[f.Name]; len(a) > 1 && !reduces && !f.elementwise { // their lengths needn't agree
		for _, v := range a {
			values.RequireRectangular(v)
		}
	}
	padded, lengths := s.Unpad(a)
	neutral, reduces := neutralElements[f.Name]
	t, _ := f.Result(typesOf(a))
	switch list := len(a[0].Shape) == 1; {
	case t.IsComplex():
	case slices.Contains(SizeFunctions, f.Name):
		return f.RaggedSize(s, a[0], 0)
	case reduces && t.IsScalar():
		for i, v := range a {
			padded[i] = s.Fill(v, neutral)
		}
		return f.Call(s, padded)
	case f.Name == "mean" && list:
		return s.Binary("/", s.Sum(s.Fill(a[0], 0)).As(t), lengths)
	case (f.Name == "softmax" || f.Name == "log_softmax") && list:
		return f.Call(s, []*values.Value{s.Fill(a[0], math.Inf(-1))}).WithLengths(lengths)
	case f.Name == "crossprod":
		return f.Call(s, []*values.Value{s.Fill(a[0], 0)})
	case f.Name == "reverse" && list:
		return reverseRagged(s, a[0])
	case list && slices.Contains(prefixFunctions, f.Name), f.elementwise:
		return f.Call(s, padded).WithLengths(lengths)
	}
	return values.RequireRectangular(padded[0].WithLengths(lengths))
}

// appendsAlongFirstAxis reports whether a call joins two real or int containers along the first axis of the second.
func appendsAlongFirstAxis(name string, a []*values.Value) bool {
	if len(a) != 2 || a[0].Parts != nil {
		return false
	}
	row := a[1].Type.Is(syntax.RowVector)
	return name == "append_array" || name == "append_row" && !row || name == "append_col" && row && len(a[0].Shape) < 2
}

// RaggedSize evaluates one of the SizeFunctions, if v.Lengths belong to the given axis. All but dims are linear in it.
func (f *Function) RaggedSize(s *values.State, v *values.Value, axis int) *values.Value {
	if f.Name == "dims" {
		return values.RequireRectangular(v)
	}
	at := func(n int) *values.Value {
		return f.Call(s, []*values.Value{{Type: v.Type, Shape: slices.Concat(v.Shape[:axis], []int{n}, v.Shape[axis+1:])}})
	}
	return s.Binary("+", at(0), s.Binary("*", s.Binary("-", at(1), at(0)), v.Lengths))
}

// reverseRagged reverses the used part of a ragged list.
func reverseRagged(s *values.State, v *values.Value) *values.Value {
	order := &values.Value{Type: syntax.ArrayOf(syntax.Of(syntax.Int), 1), Shape: v.Shape, Lanes: v.Lengths.Lanes}
	for _, n := range v.Lengths.Numbers {
		for k := range v.Shape[0] {
			order.Numbers = append(order.Numbers, max(n-float64(k), 1))
		}
	}
	return indexValue(s, v.WithLengths(nil), values.Index{Value: order}).WithLengths(v.Lengths)
}

// IsUnivariate reports whether the distribution is vectorized over all its arguments.
func (d *Distribution) IsUnivariate() bool { return d.univariate != nil }
