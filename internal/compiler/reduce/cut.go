package reduce

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Cut is a log density split into Rest and a sum of independent per-row terms. The rows depend on the parameters only
// through Values, a vector of minimal length P.
type Cut struct {
	Rows int
	// Values: (position, data…) → f[P].
	Values *tensor.Func
	// Rest: (position, data…) → f[], the log density minus the sum over rows.
	Rest *tensor.Func
	// Own: (values f[P], data…) → f[], the terms of Rest that depend only on those values.
	Own *tensor.Func
	// Columns holds the data with one entry per row along the first axis, and Shared the data common to all rows.
	Columns, Shared []*tensor.Array

	cut *cut
}

// ColumnParam returns the index of the parameter that Columns[i] is, or 0 if the column is computed.
func (c *Cut) ColumnParam(i int) int { return paramOf(c.cut.leaves[i]) }

// SharedParam is ColumnParam for Shared.
func (c *Cut) SharedParam(i int) int { return paramOf(c.cut.shared[i]) }

func paramOf(v tensor.Value) int {
	if n := v.Node(); n.Op == tensor.OpParam {
		return n.Attr.Index
	}
	return 0
}

// Obstacle is the error that explains why a log density has no separable sum over rows.
type Obstacle struct {
	Reason string
	Latent int // index in the position of a per-row latent variable, or -1 if that is not the reason
	Rows   int // number of rows, or 0 if there are none
}

func (o *Obstacle) Error() string { return o.Reason }

// cut holds the analysis behind a Cut.
type cut struct {
	*source
	f          *tensor.Func
	rows       int
	sums       []*tensor.Node // the sums over rows
	holds      map[*tensor.Node]bool
	inside     map[*tensor.Node]rowNode // nodes computed row by row
	splines    map[*tensor.Node]*spline // those of them that Sum looks up
	leaves     []tensor.Value           // columns: fixed Values with one entry per row
	boundary   []tensor.Value           // varying inputs of the per-row nodes, and varying factors of the sums
	bottleneck []tensor.Value           // the minimum cut between the position and the boundary
	shared     []tensor.Value           // fixed Values used between that cut and the rows
	streamed   map[*tensor.Node]string  // see readers; nil if the rows are in memory
}

// rowNode says which axes of a node and of its operands index the rows.
type rowNode struct {
	axis     int
	operands []int // Shared for those without rows
}

// CutRows separates the sum over the given number of rows from the log density f. If rows is 0, it chooses the longest
// separable sum. data returns the elements of each parameter after the first, which is the position. If there is no
// such sum, the error is an *Obstacle.
//
// An array with parameters for each unit, such as genes × samples, is cut as the long table of its elements.
func CutRows(f *tensor.Func, data func(param int) *tensor.Array, rows int) (*Cut, error) {
	c, err := newCut(f, data, rows)
	if o, ok := errors.AsType[*Obstacle](err); ok {
		if long, failure := cutElements(f, data, rows, o.Rows); failure == nil {
			c, err = long, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return c.programs()
}

// cutElements is newCut with one row per array element. It selects the summed arrays by their size, rows, or if that is 0 by
// the length of their first axis, units.
func cutElements(f *tensor.Func, data func(param int) *tensor.Array, rows, units int) (*cut, error) {
	c, sums, longest := &cut{source: newSource(f, data)}, map[*tensor.Node]bool{}, 0
	for _, n := range f.Body.Nodes {
		if !c.isRowSum(n) || n.In[0].Size() == n.In[0].Dim(0) {
			continue
		}
		x := n.In[0]
		if (x.Size() == rows || (rows == 0 && x.Dim(0) == units)) && c.touches(x, x.Dim(0), map[*tensor.Node]bool{}) {
			sums[n], longest = true, max(longest, x.Size())
		}
	}
	if longest == 0 {
		return nil, errors.ErrUnsupported
	}
	flat, _, err := flattened(f, sums)
	if err != nil {
		return nil, err
	}
	return newCut(simplify.Run(flat), data, longest)
}

// newCut finds the sum over rows and its inputs.
func newCut(f *tensor.Func, data func(param int) *tensor.Array, rows int) (*cut, error) {
	f, err := lowerTakeAlong(f, newSource(f, data))
	if err != nil {
		return nil, err
	}
	c := &cut{source: newSource(f, data), f: f}
	lengths := []int{rows}
	if rows == 0 {
		lengths = c.lengths()
	}
	var obstacle error = &Obstacle{"the log density has no sum over rows of the data, so there is nothing to subsample", -1, 0}
	for i, n := range lengths {
		err := c.findSums(n)
		if err == nil {
			obstacle = nil
			break
		}
		if i == 0 {
			obstacle = err
		}
	}
	if obstacle != nil {
		return nil, obstacle
	}
	c.bottleneck = c.minCut()
	c.findShared()
	return c, nil
}

// programs traces the programs of the Cut.
func (c *cut) programs() (*Cut, error) {
	out := &Cut{Rows: c.rows, cut: c}
	for _, v := range c.leaves {
		out.Columns = append(out.Columns, c.elements(v))
	}
	for _, v := range c.shared {
		out.Shared = append(out.Shared, c.elements(v))
	}
	clear(c.arrays) // the Cut would keep all intermediate results alive
	var errs [3]error
	out.Values, errs[0] = c.values()
	out.Rest, errs[1] = c.rest()
	out.Own, errs[2] = c.own()
	return out, errors.Join(errs[:]...)
}

// elements returns the elements of a fixed Value, or only its type and shape if there are no data.
func (c *cut) elements(v tensor.Value) *tensor.Array {
	if c.data == nil {
		return &tensor.Array{DType: v.DType(), Shape: v.Shape()}
	}
	return c.array(v)
}

// isRowSum reports whether n sums all elements of a varying array, whose first axis may index rows.
func (c *cut) isRowSum(n *tensor.Node) bool {
	return n.Op == tensor.OpReduceSum && n.DType.IsFloat() && n.Attr.Axis == 0 && len(n.Shape) == 0 && !c.isFixed(n.In[0])
}

// lengths returns the candidate row counts, largest first: the lengths of the sums that read per-row data.
func (c *cut) lengths() (all []int) {
	for _, n := range c.f.Body.Nodes {
		if !c.isRowSum(n) {
			continue
		}
		rows := n.In[0].Dim(0)
		if rows > 1 && !slices.Contains(all, rows) && c.touches(n.In[0], rows, map[*tensor.Node]bool{}) {
			all = append(all, rows)
		}
	}
	slices.Sort(all)
	slices.Reverse(all)
	return all
}

// touches reports whether v depends on a fixed array with the given number of rows.
func (c *cut) touches(v tensor.Value, rows int, seen map[*tensor.Node]bool) bool {
	n := v.Node()
	if seen[n] {
		return false
	}
	seen[n] = true
	if c.isFixed(v) && n.Op != tensor.OpBroadcast {
		return v.Rank() > 0 && v.Dim(0) == rows
	}
	return slices.ContainsFunc(n.Inputs(), func(x tensor.Value) bool { return c.touches(x, rows, seen) })
}

// HasSplines reports whether the sum of a cut looks any up.
func HasSplines(c *Cut) bool { return len(c.cut.splines) > 0 }

// findSums finds the sums over the given number of rows and the nodes inside them.
func (c *cut) findSums(rows int) error {
	*c = cut{source: c.source, f: c.f, rows: rows, holds: map[*tensor.Node]bool{}, inside: map[*tensor.Node]rowNode{}, streamed: c.streamed}
	c.splines = map[*tensor.Node]*spline{}
	var reason error
	for _, n := range c.f.Body.Nodes {
		if !c.isRowSum(n) || !c.hasRows(n.In[0]) {
			continue
		}
		if err := c.byRow(n.In[0], slices.Index(n.In[0].Shape(), c.rows)); err != nil {
			reason = err
			continue
		}
		c.sums = append(c.sums, n)
	}
	if reason != nil {
		return reason
	}
	if len(c.sums) == 0 {
		return &Obstacle{fmt.Sprintf("the log density has no sum over %d rows of the data", c.rows), -1, 0}
	}
	for _, n := range c.f.Body.Nodes {
		c.holds[n] = slices.Contains(c.sums, n) || slices.ContainsFunc(n.Inputs(), func(v tensor.Value) bool { return c.holds[v.Node()] })
	}
	return c.linear(c.f.Body.Results[0])
}

// hasRows reports whether v depends on the data, and has an axis for their rows.
func (c *cut) hasRows(v tensor.Value) bool {
	if c.streamed == nil {
		return v.Dim(0) == c.rows && c.touches(v, c.rows, map[*tensor.Node]bool{})
	}
	_, reads := c.streamed[v.Node()]
	return reads && slices.Contains(v.Shape(), c.rows)
}

// byRow marks the per-row nodes that v depends on, and records their inputs. axis indexes the rows of v.
func (c *cut) byRow(v tensor.Value, axis int) error {
	n := v.Node()
	if c.isFixed(v) && axis == 0 {
		if c.streamed != nil && n.Op == tensor.OpParam {
			return nil
		}
		if c.streamed == nil && !c.isDerived(rowValue{v, axis}) && !c.isSplineStep(n) {
			c.leaves = union(c.leaves, v)
			return nil
		}
	}
	if marked, ok := c.inside[n]; ok {
		if marked.axis != axis {
			return c.dependent(n)
		}
		return nil
	}
	of, ok := rowAxes(n, axis)
	if !ok {
		return c.obstacle(v)
	}
	c.inside[n] = rowNode{axis: axis, operands: of}
	if s := c.splineOf(v); s != nil {
		c.splines[n] = s
		if err := c.byRow(s.x, 0); err != nil {
			return err
		}
	}
	for i, x := range n.In {
		if of[i] != Shared {
			if err := c.byRow(x, of[i]); err != nil {
				return err
			}
		} else if !c.isFixed(x) {
			c.boundary = union(c.boundary, x)
		}
	}
	return nil
}

// obstacle explains why v, which has one entry per row, is not computed row by row.
func (c *cut) obstacle(v tensor.Value) error {
	n := v.Node()
	switch {
	case c.isFixed(v) && c.streamed != nil:
		return c.allAtOnce(n)
	case c.isFixed(v):
		return c.dependent(n)
	}
	for x := v; ; x = x.Node().In[0] {
		switch m := x.Node(); m.Op {
		case tensor.OpParam:
			return &Obstacle{"each row has a parameter of its own", 0, c.rows}
		case tensor.OpSlice:
			if m.In[0] == c.f.Body.Params[0] {
				return &Obstacle{"each row has a parameter of its own", m.Attr.Start[0], c.rows}
			}
			return c.dependent(n)
		default:
			if len(m.In) == 0 || !m.Op.IsElementwise() && m.Op != tensor.OpReshape {
				return c.dependent(n)
			}
		}
	}
}

func (c *cut) dependent(n *tensor.Node) error {
	if n.Op == tensor.OpTranspose { // as after a loop over subjects, which says nothing about their dependence
		return &Obstacle{"the rows are not along the first axis of every array", -1, c.rows}
	}
	return &Obstacle{fmt.Sprintf("rows depend on each other (%s)", n.Op), -1, c.rows}
}

// linear returns an error unless v is an affine function of the sums over rows.
func (c *cut) linear(v tensor.Value) error {
	n := v.Node()
	if !c.holds[n] || slices.Contains(c.sums, n) {
		return nil
	}
	switch n.Op {
	case tensor.OpAdd, tensor.OpSub, tensor.OpNeg, tensor.OpReshape, tensor.OpConvert:
	case tensor.OpMul, tensor.OpDiv:
		if c.holds[n.In[1].Node()] && (n.Op == tensor.OpDiv || c.holds[n.In[0].Node()]) {
			return c.dependent(n)
		}
		for _, x := range n.In {
			if !c.holds[x.Node()] && !c.isFixed(x) {
				c.boundary = union(c.boundary, x)
			}
		}
	default:
		return c.dependent(n)
	}
	for _, x := range n.In {
		if err := c.linear(x); err != nil {
			return err
		}
	}
	return nil
}
