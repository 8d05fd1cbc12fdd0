package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// byRow reports for each operand of n, whose first axis indexes rows, whether the operand's first axis does too. The
// other operands are shared by all rows. ok is false if an element of the result depends on several rows.
func byRow(n *tensor.Node) (by []bool, ok bool) {
	if !n.Op.IsElementwise() && !n.Op.IsReduction() && !slices.Contains(rowOps, n.Op) ||
		n.Op == tensor.OpDot && len(n.Attr.Dot.BatchA) > 0 {
		return nil, false
	}
	of, ok := OperandAxes(n, 0)
	by = make([]bool, len(of))
	for i, axis := range of {
		by[i], ok = axis != Shared, ok && axis <= 0
	}
	return by, ok
}

// rowOps are the operations that this package can emit for other rows, besides elementwise ones and reductions.
var rowOps = []tensor.Op{tensor.OpBroadcast, tensor.OpReshape, tensor.OpSlice, tensor.OpTake, tensor.OpConcat, tensor.OpDot}

// emitRows emits n, which byRow accepts, for operands with another number of rows.
func emitRows(n *tensor.Node, in []tensor.Value, rows int) tensor.Value {
	return tensor.Emit(n.Op, ResizedAttr(n, 0, rows), in...)
}

// rowwise analyzes the per-row Values of a program for one set of rows.
type rowwise struct {
	*source
	rows     int
	known    map[tensor.Value]grouping
	inputs   map[tensor.Value]rowInputs // cache of inputsOf
	numbers  map[tensor.Value][]float64 // elements of fixed Values
	sizes    map[tensor.Value]int       // for each index, the length of the longest array that it indexes
	within   map[tensor.Value][]int     // for each Value, the operands that were decomposed into addends
	costs    map[tensor.Value]bool      // cache of costly
	formulas map[leaf]column            // replaces numbers when the data are symbolic
	steps    int                        // decomposition steps so far
}

// maxSteps limits the steps spent on decomposing a sum, which grow exponentially for nested shared subexpressions. Real
// models need a few dozen.
const maxSteps = 2000

// step counts a step and reports whether it is within the limit.
func (r *rowwise) step() bool {
	r.steps++
	if r.work += visitWork; r.exhausted() {
		r.steps += maxSteps
	}
	return r.steps <= maxSteps
}

// Each sum is analyzed on its own, back to the data, so a chain of sums that depend on each other takes quadratic time
// or more. The work on a program is therefore limited to baseWork, some tenths of a second, plus workPerNode for each
// instruction; later sums stay as they are. Copying a leaf counts as 1, and visiting a Value as visitWork.
const baseWork, workPerNode, visitWork = 8 << 20, 64, 16

// exhausted reports whether no more sums are to be analyzed.
func (s *source) exhausted() bool { return s.work > baseWork+workPerNode*len(s.fixed) }

func newRowwise(s *source, rows int) *rowwise {
	return &rowwise{source: s, rows: rows, known: map[tensor.Value]grouping{}, inputs: map[tensor.Value]rowInputs{},
		numbers: map[tensor.Value][]float64{}, sizes: map[tensor.Value]int{}, within: map[tensor.Value][]int{}, costs: map[tensor.Value]bool{}}
}

// grouping describes what the elements of a Value depend on, apart from shared Values.
type grouping struct {
	rowwise bool // each row depends only on that row of the data
	grouped bool // and only through indices
}

func (r *rowwise) groupingOf(v tensor.Value) grouping {
	g, ok := r.known[v]
	if !ok {
		g = r.group(v)
		r.known[v] = g
	}
	return g
}

func (r *rowwise) group(v tensor.Value) grouping {
	r.work += visitWork
	n := v.Node()
	by, ok := byRow(n)
	if r.isColumn(v, by, ok) {
		return grouping{rowwise: true}
	}
	if !ok {
		return grouping{}
	}
	g := grouping{rowwise: true, grouped: true}
	for i, in := range n.In {
		if !by[i] {
			continue
		}
		if n.Op == tensor.OpTake && i == 1 {
			if !r.isFixed(in) {
				return grouping{}
			}
			r.sizes[in] = max(r.sizes[in], n.In[0].Dim(0))
			g.grouped = g.grouped && in.Rank() == 1
			continue
		}
		part := r.groupingOf(in)
		if !part.rowwise {
			return grouping{}
		}
		g.grouped = g.grouped && part.grouped
	}
	return g
}

// isColumn reports whether v is fixed and not the same for all rows by broadcasting. by and ok are byRow's results.
func (r *rowwise) isColumn(v tensor.Value, by []bool, ok bool) bool {
	return r.isFixed(v) && !(v.Node().Op == tensor.OpBroadcast && ok && !by[0])
}

// rowInputs lists the fixed Values that a row-wise Value uses, in order of first use.
type rowInputs struct {
	indices []tensor.Value
	data    []tensor.Value // including indices
}

// inputsOf returns the inputs of v, or none if v is not row-wise.
func (r *rowwise) inputsOf(v tensor.Value) rowInputs {
	out, ok := r.inputs[v]
	if ok || !r.groupingOf(v).rowwise {
		return out
	}
	seen := map[tensor.Value]bool{}
	var visit func(v tensor.Value)
	visit = func(v tensor.Value) {
		if seen[v] {
			return
		}
		seen[v] = true
		r.work += visitWork
		n := v.Node()
		by, ok := byRow(n)
		if r.isColumn(v, by, ok) {
			out.data = append(out.data, v)
			return
		}
		for i, in := range n.In {
			switch {
			case by[i] && n.Op == tensor.OpTake && i == 1:
				out.indices, out.data = append(out.indices, in), append(out.data, in)
			case by[i]:
				visit(in)
			}
		}
	}
	visit(v)
	r.inputs[v] = rowInputs{union(out.indices), union(out.data)}
	return r.inputs[v]
}

// union returns the distinct Values of to and more, in order of first appearance.
func union(to []tensor.Value, more ...tensor.Value) []tensor.Value {
	has := map[tensor.Value]bool{}
	return slices.DeleteFunc(slices.Concat(to, more), func(v tensor.Value) bool {
		repeated := has[v]
		has[v] = true
		return repeated
	})
}

// rowSubset evaluates per-row Values for different rows than the original program: a selection of them, or one per
// group.
type rowSubset struct {
	rows   *rowwise
	size   int
	data   map[tensor.Value]tensor.Value // the fixed Values that are used, restricted to these rows
	whole  bool                          // the only index is 0, 1, … on these rows
	shared tensor.Env                    // the Values that all rows share
	made   map[tensor.Value]tensor.Value
}

// value evaluates v for the rows of p.
func (p *rowSubset) value(v tensor.Value) tensor.Value {
	if x, ok := p.data[v]; ok {
		return x
	}
	x, ok := p.made[v]
	if !ok {
		x = p.make(v.Node())
		p.made[v] = x
	}
	return x
}

func (p *rowSubset) make(n *tensor.Node) tensor.Value {
	by, _ := byRow(n)
	if n.Op == tensor.OpTake && n.Attr.Axis == 0 && p.whole && n.In[0].Dim(0) == p.size {
		return p.shared[n.In[0]]
	}
	in := make([]tensor.Value, len(n.In))
	for i, v := range n.In {
		if by[i] {
			in[i] = p.value(v)
		} else {
			in[i] = p.shared[v]
		}
	}
	return emitRows(n, in, p.size)
}
