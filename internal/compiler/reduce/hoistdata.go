package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// minSavings is the number of calls to functions such as log, a few microseconds' worth, below which hoisting does not
// pay off.
const minSavings = 500

// HoistData precomputes the expensive values of f that depend only on the data, such as logarithms and sums, which an
// engine would otherwise recompute on every call. It returns f with those values as additional parameters, and their
// elements. data returns the elements of each parameter after the first, which is the position. If there is little to
// hoist, f is returned unchanged.
func HoistData(f *tensor.Func, data func(param int) *tensor.Array) (*tensor.Func, []*tensor.Array, error) {
	o := chooseHoisted(f, data, 0)
	if o.saved < minSavings {
		return f, nil, nil
	}
	var arrays []*tensor.Array
	for _, v := range o.all {
		arrays = append(arrays, o.array(v))
	}
	g, err := o.withParams(f, len(f.In))
	return g, arrays, err
}

// HoistDataForCut returns the program of HoistData, with the same parameters, except that it computes the bases of splines
// itself. A cut of it can then look them up. It returns nil if f has no such basis.
func HoistDataForCut(f *tensor.Func) (*tensor.Func, error) {
	o := chooseHoisted(f, nil, 0)
	if o.saved < minSavings {
		return nil, nil
	}
	for _, v := range o.all {
		if v.Rank() == 2 && o.piecewiseOf(v) != nil {
			delete(o.chosen, v.Node())
		}
	}
	if len(o.chosen) == len(o.all) {
		return nil, nil
	}
	return o.withParams(f, len(f.In))
}

// hoister chooses the Values to hoist.
type hoister struct {
	*source
	costs  map[*tensor.Node]int // of fixed Values, in calls to functions such as log
	ofData map[*tensor.Node]bool
	seen   map[*tensor.Node]bool
	chosen map[*tensor.Node]int // indices into all
	all    []tensor.Value
	saved  int
	// rows, if nonzero, restricts hoisting to Values with that many rows outside loops and varying branches.
	rows int
	// bases counts the arithmetic on matrices as a cost.
	bases bool
}

// chooseHoisted chooses the Values of f to hoist. See HoistData for data, and hoister for rows.
func chooseHoisted(f *tensor.Func, data func(param int) *tensor.Array, rows int) *hoister {
	o := newHoister(f, data, rows)
	o.region(f.Body)
	return o
}

func newHoister(f *tensor.Func, data func(param int) *tensor.Array, rows int) *hoister {
	return &hoister{
		source: newSource(f, data), costs: map[*tensor.Node]int{}, ofData: map[*tensor.Node]bool{},
		chosen: map[*tensor.Node]int{}, seen: map[*tensor.Node]bool{}, rows: rows,
	}
}

// params describes the chosen Values.
func (o *hoister) params() (out []tensor.Param) {
	for _, v := range o.all {
		out = append(out, tensor.Param{DType: v.DType(), Shape: v.Shape()})
	}
	return out
}

// withParams returns f with the chosen Values as additional parameters, inserted at the given index.
func (o *hoister) withParams(f *tensor.Func, at int) (*tensor.Func, error) {
	g, err := tensor.Trace(f.Name, f.Float, slices.Concat(f.In[:at], o.params(), f.In[at:]), func(args []tensor.Value) []tensor.Value {
		rule := func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			k, ok := o.chosen[n]
			if !ok {
				return nil, false
			}
			return []tensor.Value{args[at+k]}, true
		}
		return f.ApplyWith(rule, slices.Concat(args[:at], args[at+len(o.all):])...)
	})
	if err == nil {
		copy(g.Out, f.Out)
	}
	return g, err
}

// region visits the results of a region.
func (o *hoister) region(r *tensor.Region) {
	for _, v := range r.Results {
		o.visit(v)
	}
}

// visit either chooses v or visits its operands.
func (o *hoister) visit(v tensor.Value) {
	n := v.Node()
	if o.seen[n] {
		return
	}
	o.seen[n] = true
	byRow := o.rows == 0 || len(n.Shape) > 0 && n.Shape[0] == o.rows
	if cost := o.cost(n); byRow && o.fixed[n] && cost > 0 && n.Op != tensor.OpBroadcast && n.Op != tensor.OpReshape && cost >= v.Size()/4 {
		o.chosen[n] = len(o.all)
		o.all, o.saved = append(o.all, v), o.saved+cost
		return
	}
	for _, in := range n.In {
		o.visit(in)
	}
	for _, r := range n.Regions {
		if o.rows == 0 {
			o.region(r)
		} else if n.Op == tensor.OpCond && o.isFixed(n.In[0]) { // as in Cut.Sum
			for _, inner := range r.Nodes {
				o.classify(inner)
			}
			o.region(r)
		}
	}
}

// addsPerCall is the number of additions that take as long as a function such as log.
const addsPerCall = 32

// cost returns the cost of n if it is fixed. Shared subexpressions are counted once per use, up to a limit.
func (o *hoister) cost(n *tensor.Node) int {
	if !o.fixed[n] || !o.dependsOnData(n) {
		return 0
	}
	if c, ok := o.costs[n]; ok {
		return c
	}
	c := 0
	switch {
	case len(n.In) == 0:
		return 0
	case isCostly(n.Op):
		c = tensor.NumElements(n.Shape)
	case n.Op == tensor.OpScatterAdd:
		c = max(n.In[0].Size(), n.In[2].Size()) / addsPerCall
	case n.Op == tensor.OpDot && len(n.Shape) > 1: // each element of the result is a sum of products
		c = tensor.NumElements(n.Shape)
		for _, axis := range n.Attr.Dot.ContractA {
			c *= n.In[0].Dim(axis)
		}
		c /= addsPerCall
	case o.bases && n.Op.IsElementwise() && len(n.Shape) > 1: // arithmetic on one column is as quick as loading it
		c = tensor.NumElements(n.Shape) / addsPerCall
	case !n.Op.IsElementwise() && n.Op != tensor.OpBroadcast && n.Op != tensor.OpReshape:
		c = n.In[0].Size() / addsPerCall
	}
	for _, in := range n.In {
		c = min(c+o.cost(in.Node()), 1<<40)
	}
	o.costs[n] = c
	return c
}

// dependsOnData reports whether n depends on a parameter. Pure constants are left for constant folding, which may use
// them to eliminate code.
func (o *hoister) dependsOnData(n *tensor.Node) bool {
	if known, ok := o.ofData[n]; ok {
		return known
	}
	known := n.Op == tensor.OpParam || n.Op.HasRegions()
	for _, in := range n.In {
		known = known || o.dependsOnData(in.Node())
	}
	o.ofData[n] = known
	return known
}

// isCostly reports whether an operation costs as much as tens of additions.
func isCostly(op tensor.Op) bool {
	return op >= tensor.OpExp && op <= tensor.OpSoftplus || op == tensor.OpPow || op == tensor.OpAtan2 || op == tensor.OpLogAddExp
}
