package reduce

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file keeps an earlier way to cut streamed rows, which CutStreamed supersedes. InParts validates a cut of some
// rows, Of computes each part's contribution, and CutMany takes the totals of those contributions.

// Part is the contribution of some rows to a cut of all rows.
type Part struct {
	Columns []*tensor.Array // the cut's columns; nil for those that are parameters
	Totals  []float64       // sums that depend only on the data
}

// InParts returns an error if the cut cannot be applied to other rows, because some value depends on several rows at
// once or on a row's index.
func (c *Cut) InParts() error {
	k := c.cut
	for _, v := range k.leaves {
		if err := k.checkRowwise(v); err != nil {
			return err
		}
	}
	for _, n := range k.totals() {
		if err := k.checkRowwise(n.In[0]); err != nil {
			return err
		}
	}
	for _, v := range k.shared {
		return notRowwise(v.Node())
	}
	return nil
}

// Of returns the contribution of another set of rows, of the size that the cut was made for. data returns the elements
// of a parameter.
func (c *Cut) Of(data func(param int) *tensor.Array) Part {
	s := newSource(c.cut.f, data)
	out := Part{Columns: make([]*tensor.Array, len(c.cut.leaves))}
	for i, v := range c.cut.leaves {
		if c.ColumnParam(i) == 0 {
			out.Columns[i] = s.array(v)
		}
	}
	for _, n := range c.cut.totals() {
		out.Totals = append(out.Totals, s.array(n.Results()[0]).Float64s()[0])
	}
	return out
}

// Computed returns the program for the Columns of Part that are not parameters, or nil if there are none. Its parameters
// are those of the log density with the indices in params.
func (c *Cut) Computed() (f *tensor.Func, params []int, err error) {
	k, region := c.cut, &tensor.Region{}
	needed := map[*tensor.Node]bool{}
	for _, v := range k.leaves {
		if paramOf(v) == 0 {
			region.Results, needed[v.Node()] = append(region.Results, v), true
		}
	}
	if len(region.Results) == 0 {
		return nil, nil, nil
	}
	for _, n := range slices.Backward(k.f.Body.Nodes) {
		if needed[n] {
			region.Nodes = append(region.Nodes, n)
			for _, v := range n.In {
				needed[v.Node()] = true
			}
		}
	}
	slices.Reverse(region.Nodes)
	var in []tensor.Param
	for i, p := range k.f.Body.Params {
		if needed[p.Node()] || i == 1 { // a program needs a parameter, even if its results are constant
			region.Params, params, in = append(region.Params, p), append(params, i), append(in, k.f.In[i])
		}
	}
	f, err = tensor.Trace("columns", k.f.Float, in, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(region, tensor.Env{}, args, nil)
	})
	return f, params, err
}

// CutMany is CutRows for data that are not in memory. totals holds the sums of Part.Totals over all parts. The Columns
// and Shared of the result have shapes but no elements.
func CutMany(f *tensor.Func, totals []float64, rows int) (*Cut, error) {
	c, err := newCut(f, nil, rows)
	if err != nil {
		return nil, err
	}
	known := c.totals()
	if len(known) != len(totals) {
		return nil, fmt.Errorf("reduce: the log density has %d sums of the data, but its parts have %d", len(known), len(totals))
	}
	c.known = map[*tensor.Node]float64{}
	for i, n := range known {
		c.known[n] = totals[i]
	}
	out, err := c.programs()
	if err != nil {
		return nil, err
	}
	for _, f := range []*tensor.Func{out.Values, out.Rest, out.Own} {
		for _, p := range f.Body.Params[1:] {
			if isUsed(f.Body, p) {
				return nil, notRowwise(p.Node())
			}
		}
	}
	return out, nil
}

// totals returns the sums over rows that depend only on the data, such as the penalty for observations outside their
// support.
func (c *cut) totals() (out []*tensor.Node) {
	for _, n := range c.f.Body.Nodes {
		if n.Op == tensor.OpReduceSum && n.DType.IsFloat() && n.Attr.Axis == 0 && len(n.Shape) == 0 && n.In[0].Dim(0) == c.rows && c.fixed[n] && len(c.paramsOf(n.In[0])) > 0 {
			out = append(out, n)
		}
	}
	return out
}

// isUsed reports whether any node of a region uses v.
func isUsed(r *tensor.Region, v tensor.Value) bool {
	for _, n := range r.Nodes {
		for _, x := range n.Inputs() {
			if x == v {
				return true
			}
		}
	}
	return false
}

// checkRowwise returns an error unless each row of the fixed Value v depends only on that row of the data.
func (c *cut) checkRowwise(v tensor.Value) error {
	n := v.Node()
	if n.Op == tensor.OpParam {
		return nil
	}
	by, ok := byRow(n)
	if !ok {
		return notRowwise(n)
	}
	for i, x := range n.In {
		if !by[i] && len(c.paramsOf(x)) > 0 {
			return notRowwise(n)
		}
		if by[i] && x.Rank() > 0 {
			if err := c.checkRowwise(x); err != nil {
				return err
			}
		}
	}
	return nil
}

func notRowwise(n *tensor.Node) error {
	if n.Op == tensor.OpIota || n.Op == tensor.OpConst {
		return errors.New("the model has a separate constant for each row, but the rows don't fit in memory: make it a column of the data")
	}
	return fmt.Errorf("the model computes with all rows at once (%s), but they don't fit in memory: precompute the result as a data column, or use the field options standardise, centre or log", n.Op)
}

// isFinite reports whether all elements of Columns[i] are finite.
func (c *Cut) isFinite(i int) bool {
	if p := c.ColumnParam(i); c.cut.data == nil {
		return p > 0 && c.cut.f.In[p].Finite
	}
	return isFinite(c.Columns[i])
}
