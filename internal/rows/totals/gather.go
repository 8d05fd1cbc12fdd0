package totals

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// withinRows rewrites a batched StableHLO gather of one element from each row, such as the probability of the row's
// category, as a masked sum. It is imported as a Take at 0 + row·width + offset, which would index into all rows.
func withinRows(n *tensor.Node, in []tensor.Value, rows int) ([]tensor.Value, bool) {
	if n.Op != tensor.OpTake || in[0].Rank() != 1 || in[0].Node().Op != tensor.OpReshape || in[1].Size() != rows {
		return nil, false
	}
	x, sum := in[0].Node().In[0], in[1].Node()
	if x.Rank() != 2 || x.Dim(0) != rows || sum.Op != tensor.OpAdd || !isRowStart(sum.In[0].Node(), rows, x.Dim(1)) {
		return nil, false
	}
	chosen := sum.In[1].Reshape(rows, 1).Eq(tensor.Iota(tensor.I32, 0, x.Dim(1)))
	return []tensor.Value{tensor.Select(chosen, x.Float(), 0.0).Sum(1).Convert(n.DType).Reshape(n.Shape...)}, true
}

// isRowStart reports whether n is 0 + row·width.
func isRowStart(n *tensor.Node, rows, width int) bool {
	equals := func(v tensor.Value, x int) bool {
		known, _ := tensor.Static(v)
		return slices.Equal(known, []float64{float64(x)})
	}
	if n.Op != tensor.OpAdd || !equals(n.In[0], 0) || n.In[1].Node().Op != tensor.OpMul {
		return false
	}
	factors := n.In[1].Node().In
	row := factors[0].Node()
	return row.Op == tensor.OpIota && row.Shape[row.Attr.Axis] == rows && equals(factors[1], width)
}
