package loops

import "github.com/drey-sampler/drey/pkg/tensor"

// elements returns the rows and indices if n selects one element per row: the final gather of Value.TakeAlong, or
// x.At(i) of a vector. Such a gather is vectorised over steps as a TakeAlong again, so that later passes, such as
// enumeration, still recognise it.
func elements(n *tensor.Node) (x, idx tensor.Value, ok bool) {
	if n.Op != tensor.OpTake || n.Attr.Axis != 0 || n.In[0].Rank() != 1 {
		return x, idx, false
	}
	if n.In[1].Rank() == 0 {
		return n.In[0], n.In[1], true
	}
	return tensor.Along(n, n.In)
}

// element returns the element of each row of x at each step: [rows, steps], or [steps] of one vector.
func (s *split) element(x, idx tensor.Value) tensor.Value {
	rows, at := s.of[x], s.of[idx].v
	last := x.Dim(-1)
	if !rows.each {
		rows.v = rows.v.ExpandDims(-1)
	}
	table := rows.v.Reshape(-1, last, rows.v.Dim(-1)).SwapAxes(-1, -2)
	if idx.Rank() == 0 {
		table = table.Squeeze(0)
	}
	return table.TakeAlong(at)
}
