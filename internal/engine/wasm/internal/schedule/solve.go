package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// This file unrolls small triangular systems with many right-hand sides, such as the rows of a multivariate normal outcome.

// A system is wide with up to mostUnknowns rows and at least fewestSides columns.
const mostUnknowns, fewestSides = 8, 16

func isWideSystem(n *tensor.Node) bool {
	r := len(n.Shape)
	return tensor.NumElements(n.Shape) > 0 && n.Shape[r-2] <= mostUnknowns && n.Shape[r-1] >= fewestSides
}

// solveByRows substitutes whole rows of b, so that its columns are vectorised. Its sums follow the lane rule, so the bits are the same.
func solveByRows(at *tensor.Attr, a, b tensor.Value) tensor.Value {
	n, axis := b.Dim(-2), b.Rank()-2
	element := func(i, k int) tensor.Value {
		if at.Transpose {
			i, k = k, i
		}
		return a.Slice(axis, i, i+1).Slice(axis+1, k, k+1)
	}
	rows := make([]any, n)
	for known := range n {
		i, first := known, 0
		if at.Lower == at.Transpose { // back substitution
			i, first = n-1-known, n-known
		}
		rest := b.Slice(axis, i, i+1)
		if known > 0 {
			rest = rest.Sub(laneSum(known, func(k int) tensor.Value { return element(i, first+k).Mul(rows[first+k]) }))
		}
		rows[i] = rest.Div(element(i, i))
	}
	return tensor.Concat(axis, rows...)
}
