package stan

import (
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file maps drey's layout of variables to Stan's. drey stores each part of a tuple or complex variable as a
// separate array, whereas Stan interleaves the parts element by element.

// Column is a column of Stan's output.
type Column struct {
	Name     string // x.2.1, z.3.real, t.2:1
	Variable int    // index in Instance.Variables
	Element  int    // row-major offset within the variable
}

// Columns returns the output columns in Stan's order.
func (d *Instance) Columns() (out []Column) {
	for _, b := range []*syntax.Block{d.b.tree.Parameters, d.b.tree.TransformedParameters, d.b.tree.GeneratedQuantities} {
		d.walk(b, ColumnMajor, func(v Variable, depth int) []Element { return ColumnMajor(v.Shape[depth:]) }, func(c Column) { out = append(out, c) })
	}
	return out
}

// Order returns, for each of Stan's unconstrained parameters, its index in drey's position vector.
func (d *Instance) Order() (places []int) {
	first := []int{0}
	for i, v := range d.Of(Parameters) {
		first = append(first, first[i]+tensor.NumElements(v.Unconstrained))
	}
	d.walk(d.b.tree.Parameters, rowMajor, unconstrainedElements, func(c Column) { places = append(places, first[c.Variable]+c.Element) })
	return places
}

// Element identifies an element of an array by its row-major offset and by its one-based indices, such as ".2.1".
type Element struct {
	Offset  int
	Indices string
}

// ColumnMajor returns the elements of a shape with the first index varying fastest.
func ColumnMajor(shape []int) []Element {
	strides, out := tensor.Strides(shape), make([]Element, tensor.NumElements(shape))
	for i := range out {
		rest := i
		for k, n := range shape {
			out[i], rest = Element{out[i].Offset + rest%n*strides[k], out[i].Indices + "." + strconv.Itoa(rest%n+1)}, rest/n
		}
	}
	return out
}

func rowMajor(shape []int) []Element {
	out := make([]Element, tensor.NumElements(shape))
	for i := range out {
		out[i].Offset = i
	}
	return out
}

// unconstrainedElements returns the unconstrained elements of a parameter, in Stan's order, skipping the first depth
// dimensions, which belong to enclosing arrays of tuples.
func unconstrainedElements(v Variable, depth int) []Element {
	out, n := rowMajor(v.Unconstrained[depth:]), len(v.Unconstrained)
	for i := 0; i < len(out) && v.columnMajor; i++ {
		rows, columns := v.Unconstrained[n-2], v.Unconstrained[n-1]
		k := i % (rows * columns)
		out[i].Offset += k%rows*columns + k/rows - k
	}
	return out
}

// walk calls f for each scalar of a block's variables. tuples gives the order within an array of tuples, and numbers
// the order within one part.
func (d *Instance) walk(b *syntax.Block, tuples func(shape []int) []Element, numbers func(v Variable, depth int) []Element, f func(Column)) {
	find := func(name string) int {
		return slices.IndexFunc(d.Variables, func(v Variable) bool { return v.Name == siteName(name) })
	}
	var walk func(name, label string, t *syntax.SizedType, depth, outer int)
	walk = func(name, label string, t *syntax.SizedType, depth, outer int) {
		var leaves []int // the non-empty parts
		for _, leaf := range leavesOf(&syntax.Declaration{Name: name, Type: t}) {
			if i := find(leaf.Name); i >= 0 {
				leaves = append(leaves, i)
			}
		}
		if leaves == nil {
			return
		}
		if v := d.Variables[leaves[0]]; t.Kind == syntax.Tuple {
			all := tuples(v.Shape[depth : depth+len(t.ArrayDims)])
			for _, at := range all {
				for i, part := range t.Parts {
					walk(partName(name, t.Type(), i), label+at.Indices+":"+strconv.Itoa(i+1), part, depth+len(t.ArrayDims), outer*len(all)+at.Offset)
				}
			}
			return
		}
		all := numbers(d.Variables[leaves[0]], depth)
		for _, at := range all {
			for _, i := range leaves {
				f(Column{label + at.Indices + d.Variables[i].DataName()[len(name):], i, outer*len(all) + at.Offset})
			}
		}
	}
	for _, v := range topLevel(b) {
		walk(v.Name, v.Name, v.Type, 0, 0)
	}
}
