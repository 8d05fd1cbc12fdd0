package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file holds the rules for matrix products, factorisations and solves.

// factor is an operand of a dot product, viewed as [batch, free, contracted].
type factor struct {
	value
	view                    view
	batch, free, contracted int
}

func (f factor) size() int { return f.batch * f.free * f.contracted }

func (in *interpreter) factor(v tensor.Value, batch, contracted []int) factor {
	shape := v.Node().Shape
	order := slices.Clone(batch)
	for axis := range shape {
		if !slices.Contains(batch, axis) && !slices.Contains(contracted, axis) {
			order = append(order, axis)
		}
	}
	order = append(order, contracted...)
	f := factor{value: in.of(v), view: permuted(shape, order)}
	a := split(f.view.shape, len(batch), len(shape)-len(contracted))
	f.batch, f.free, f.contracted = a.outer, a.length, a.inner
	if !slices.IsSorted(order) {
		f.on = in.gather(f.on, f.size(), f.size(), func() []int32 { return in.positions(f.view) })
	}
	return f
}

// dot returns the dependence of a dot product, whose result is [batch, free axes of a, free axes of b].
func (in *interpreter) dot(n *tensor.Node) dependence {
	dims := n.Attr.Dot
	a, b := in.factor(n.In[0], dims.BatchA, dims.ContractA), in.factor(n.In[1], dims.BatchB, dims.ContractB)
	if a.contracted == 0 {
		return nil
	}
	left := in.product(a, b, axes{a.batch * a.free, b.free, 1}, b.free, 1)
	right := in.product(b, a, axes{a.batch, a.free, b.free}, 1, b.free)
	if len(a.on) > 0 && len(b.on) > 0 {
		if a.on, b.on = in.pruned(a.on, a.size()), in.pruned(b.on, b.size()); len(a.on) > 0 && len(b.on) > 0 {
			in.interact(in.overFree(a), in.overFree(b), a.batch*a.contracted)
		}
	}
	return in.join(left, right, a.batch*a.free*b.free)
}

// overFree returns what term k of any sum takes from f, as [batch, contracted].
func (in *interpreter) overFree(f factor) dependence {
	if f.free == 1 {
		return f.on
	}
	l, ids := in.elements(in.merged(f.on, f.size()), f.size()), in.allocate(f.batch*f.contracted)
	terms := make([]int32, f.free)
	for i := range ids {
		for m := range terms {
			terms[m] = l[(i/f.contracted*f.free+m)*f.contracted+i%f.contracted]
		}
		ids[i] = in.sets.union(terms...)
	}
	return dependence{{ids: ids}}
}

// product returns the dependence of a dot product on its operand f. result has the free axis of other in the middle;
// the strides are those of the two free axes in the result.
func (in *interpreter) product(f, other factor, result axes, stride, otherStride int) dependence {
	if len(f.on) == 0 {
		return nil
	}
	if f.on = in.pruned(f.on, f.size()); len(f.on) == 0 {
		return nil
	}
	if rows := in.sparseRows(other); rows != nil {
		return in.sparseProduct(f, other, rows, stride, otherStride)
	}
	// Regression coefficients, or a correlation factor that multiplies the effects of many levels.
	narrow := f.free <= several || f.free == f.contracted && f.free <= few
	if f.batch == 1 && narrow && other.free > max(several, f.free) && in.loops == 0 {
		in.sets.promote(in.whole(f.on, f.size()), other.free)
	}
	return in.spread(in.reduce(f.on, axes{f.batch * f.free, f.contracted, 1}), result)
}

// sparseRows returns the columns of the nonzero elements in each row of a data matrix. It returns nil if the matrix is
// unknown, narrow, or more than a quarter full.
func (in *interpreter) sparseRows(f factor) [][]int32 {
	if f.known == nil || f.contracted <= several {
		return nil
	}
	if !f.known.isStored() && f.size() > maxEvaluated && f.contracted <= maxCoefficients {
		return nil
	}
	a := in.array(f.known)
	magnitude := uint64(1)<<(8*a.DType.Size()-1) - 1
	nonzero := 0
	for _, bits := range a.Bits {
		if bits&magnitude == 0 {
			continue
		}
		if nonzero++; nonzero > len(a.Bits)/4 {
			return nil
		}
	}
	last := len(f.view.shape)
	for n := 1; n < f.contracted; n *= f.view.shape[last] {
		last--
	}
	starts := in.positions(view{shape: f.view.shape[:last], strides: f.view.strides[:last]})
	offsets := in.positions(view{shape: f.view.shape[last:], strides: f.view.strides[last:]})
	rows, columns := make([][]int32, len(starts)), in.allocate(nonzero)[:0]
	for i, start := range starts {
		for k, offset := range offsets {
			if a.Bits[start+offset]&magnitude != 0 {
				columns = append(columns, int32(k))
			}
		}
		rows[i], columns = columns, columns[len(columns):]
	}
	return rows
}

// sparseProduct is product where other is a sparse data matrix with the given rows.
func (in *interpreter) sparseProduct(f, other factor, rows [][]int32, stride, otherStride int) dependence {
	source := in.elements(in.merged(f.on, f.size()), f.size())
	if f.batch == 1 && f.free == 1 && other.free > several && in.loops == 0 {
		// A column that is at least half full is a covariate among the dummy variables.
		filled := make([]int, f.contracted)
		for _, row := range rows {
			for _, k := range row {
				if filled[k]++; filled[k] == (other.free+1)/2 {
					in.sets.promote(source[k], other.free)
				}
			}
		}
	}
	ids := in.allocate(f.batch * f.free * other.free)
	var terms []int32
	for r, row := range rows {
		batch, n := r/other.free, r%other.free
		for m := range f.free {
			terms = terms[:0]
			for _, k := range row {
				terms = append(terms, source[(batch*f.free+m)*f.contracted+int(k)])
			}
			ids[batch*f.free*other.free+m*stride+n*otherStride] = in.sets.union(terms...)
		}
	}
	return in.with(nil, ids)
}

// factorisation returns the dependence of a Cholesky factor or its cotangent: each matrix is mixed.
func (in *interpreter) factorisation(n *tensor.Node, count int) (d dependence) {
	for _, x := range n.In {
		d = in.join(d, in.of(x).on, count)
	}
	return in.mix(d, split(n.Shape, len(n.Shape)-2, len(n.Shape)))
}

// solve returns the dependence of a triangular solve, which is linear in each column of the right-hand side.
func (in *interpreter) solve(n *tensor.Node, count int) dependence {
	rank := len(n.Shape)
	result := split(n.Shape, rank-2, rank-1)
	matrix := in.reduce(in.of(n.In[0]).on, axes{result.outer, result.length * result.length, 1})
	in.interact(matrix, matrix, result.outer)
	if result.outer == 1 && result.inner > max(several, result.length) && in.loops == 0 {
		in.sets.promote(in.whole(matrix, 1), result.inner)
	}
	matrix = in.spread(matrix, axes{result.outer, result.inner, 1})
	columns, width := in.reduce(in.of(n.In[1]).on, result), count/result.length
	in.interact(matrix, columns, width)
	return in.spread(in.join(matrix, columns, width), result)
}
