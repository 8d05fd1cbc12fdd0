package reduce

// This file has the rules of a cut whose rows are streamed: their columns have shapes, but no elements.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// CutStreamed is CutRows for rows that are not in memory. columns lists the parameters of f that hold them, and f must
// not use any other data. They become the cut's Columns, without elements, and Sum computes all else from them.
func CutStreamed(f *tensor.Func, columns []int) (*Cut, error) {
	f, err := lowerTakeAlong(f, newSource(f, nil))
	if err != nil {
		return nil, err
	}
	c := &cut{source: newSource(f, nil), f: f, streamed: readers(f, columns)}
	if err := c.findSums(f.In[columns[0]].Shape[0]); err != nil {
		if o, ok := errors.AsType[*Obstacle](err); ok && o.Rows == 0 { // there is no sum, perhaps for a better reason
			return nil, cmp.Or(c.checkRemainder(), err)
		}
		return nil, err
	}
	for _, p := range columns {
		c.leaves = append(c.leaves, f.Body.Params[p])
	}
	if err := c.checkRemainder(); err != nil {
		return nil, err
	}
	c.bottleneck = c.minCut()
	return c.programs()
}

// readers maps each node of f that depends on the given parameters to the name of one of them.
func readers(f *tensor.Func, params []int) map[*tensor.Node]string {
	reads := map[*tensor.Node]string{}
	for _, p := range params {
		reads[f.Body.Params[p].Node()] = strings.TrimPrefix(f.In[p].Name, "data:")
	}
	for _, n := range f.Body.Nodes {
		for _, x := range n.Inputs() {
			if name, ok := reads[x.Node()]; ok {
				reads[n] = name
				break
			}
		}
	}
	return reads
}

// checkRemainder returns an error if the streamed columns reach the result other than row by row, through the sums.
func (c *cut) checkRemainder() error {
	for _, n := range c.f.Body.Nodes {
		if _, ok := c.streamed[n]; !ok || c.isSumOverRows(n) || c.holds[n] {
			continue
		}
		if _, ok := c.inside[n]; !ok && !slices.Contains(n.Shape, c.rows) {
			return c.allAtOnce(n)
		}
	}
	for _, n := range c.f.Body.Nodes {
		for i, axis := range c.inside[n].operands {
			if _, ok := c.streamed[n.In[i].Node()]; ok && axis == Shared {
				return c.allAtOnce(n)
			}
		}
	}
	return nil
}

// allAtOnce returns the obstacle for a node that can't be computed for one shard at a time.
func (c *cut) allAtOnce(n *tensor.Node) error {
	if n.Op == tensor.OpGet {
		n = n.In[0].Node()
	}
	reason := "the model has a separate constant for each row, which must be a column of the data"
	if column, ok := c.streamed[n]; ok {
		reason = fmt.Sprintf("the model computes with all rows at once (%s, of column %q)", n.Op, column)
	}
	return &Obstacle{Reason: reason, Latent: -1, Rows: c.rows}
}
