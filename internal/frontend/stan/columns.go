package stan

import (
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// drey keeps each part of a tuple or of complex numbers as an array of its own. Stan goes through such a variable element by element.

// Column is one of Stan's output.
type Column struct {
	Name     string // x.2.1, z.3.real, t.2:1
	Variable int    // its place among Variables
	Element  int    // its place in that, by rows
}

// Columns returns those of the output in their order.
func (d *Direct) Columns() (out []Column) {
	for _, b := range []*syntax.Block{d.b.tree.Parameters, d.b.tree.TransformedParameters, d.b.tree.GeneratedQuantities} {
		d.walk(b, ByColumns, func(v Variable, depth int) []Spot { return ByColumns(v.Shape[depth:]) }, func(c Column) { out = append(out, c) })
	}
	return out
}

// Order returns the place in a position of each of Stan's unconstrained numbers.
func (d *Direct) Order() (places []int) {
	first := []int{0}
	for i, v := range d.Of(Parameters) {
		first = append(first, first[i]+tensor.NumElements(v.Free))
	}
	d.walk(d.b.tree.Parameters, byRows, freeSpots, func(c Column) { places = append(places, first[c.Variable]+c.Element) })
	return places
}

// Spot is an element of an array: its place by rows, and its indices from 1, ".2.1".
type Spot struct {
	Place   int
	Indices string
}

// ByColumns returns the elements of a shape with the first index running fastest.
func ByColumns(shape []int) []Spot {
	strides, out := tensor.Strides(shape), make([]Spot, tensor.NumElements(shape))
	for i := range out {
		rest := i
		for k, n := range shape {
			out[i], rest = Spot{out[i].Place + rest%n*strides[k], out[i].Indices + "." + strconv.Itoa(rest%n+1)}, rest/n
		}
	}
	return out
}

func byRows(shape []int) []Spot {
	out := make([]Spot, tensor.NumElements(shape))
	for i := range out {
		out[i].Place = i
	}
	return out
}

// freeSpots returns the unconstrained numbers of a parameter within so many dimensions of arrays of tuples.
func freeSpots(v Variable, depth int) []Spot {
	out, n := byRows(v.Free[depth:]), len(v.Free)
	for i := 0; i < len(out) && v.byColumns; i++ {
		rows, columns := v.Free[n-2], v.Free[n-1]
		k := i % (rows * columns)
		out[i].Place += k%rows*columns + k/rows - k
	}
	return out
}

// walk calls f with each number of a block's variables. tuples has the order of an array of tuples, and numbers that of one of their parts.
func (d *Direct) walk(b *syntax.Block, tuples func(shape []int) []Spot, numbers func(v Variable, depth int) []Spot, f func(Column)) {
	find := func(name string) int {
		return slices.IndexFunc(d.Variables, func(v Variable) bool { return v.Name == siteName(name) })
	}
	var walk func(name, label string, t *syntax.Declared, depth, outer int)
	walk = func(name, label string, t *syntax.Declared, depth, outer int) {
		var leaves []int // those with elements
		for _, leaf := range leavesOf(&syntax.Declaration{Name: name, Type: t}) {
			if i := find(leaf.Name); i >= 0 {
				leaves = append(leaves, i)
			}
		}
		if leaves == nil {
			return
		}
		if v := d.Variables[leaves[0]]; t.Kind == syntax.Tuple {
			all := tuples(v.Shape[depth : depth+len(t.Array)])
			for _, at := range all {
				for i, part := range t.Parts {
					walk(partName(name, t.Type(), i), label+at.Indices+":"+strconv.Itoa(i+1), part, depth+len(t.Array), outer*len(all)+at.Place)
				}
			}
			return
		}
		all := numbers(d.Variables[leaves[0]], depth)
		for _, at := range all {
			for _, i := range leaves {
				f(Column{label + at.Indices + d.Variables[i].DataName()[len(name):], i, outer*len(all) + at.Place})
			}
		}
	}
	for _, v := range topOf(b) {
		walk(v.Name, v.Name, v.Type, 0, 0)
	}
}
