package stan

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file has what all ways of compiling a for loop share: its iterations, and the variables that it assigns to.

// iterations lists the iterations of a loop across all current lanes.
type iterations struct {
	*syntax.For
	container    *values.Value   // of a foreach loop; nil for a range
	tracedBounds []*values.Value // set if the range depends on parameters or random numbers; the fields below are then unset
	first        *values.Value   // per enclosing lane, the first value of the loop variable, or index into the container
	counts       []int           // and the number of iterations
	total        int             // their sum
}

// lanes returns a lane for each iteration, and the index of each.
func (it *iterations) lanes() (parentLane []int, index []float64) {
	parentLane, index = make([]int, 0, it.total), make([]float64, 0, it.total)
	for l, n := range it.counts {
		for k := range n {
			parentLane, index = append(parentLane, l), append(index, it.first.Scalar(l)+float64(k))
		}
	}
	return parentLane, index
}

// prefix returns the first n iterations.
func (it *iterations) prefix(n int) *iterations {
	out := *it
	out.counts, out.total = make([]int, len(it.counts)), 0
	for l, count := range it.counts {
		out.counts[l] = min(count, n-out.total)
		out.total += out.counts[l]
	}
	return &out
}

func (m *interpreter) iterations(s *syntax.For) *iterations {
	it := &iterations{For: s}
	var from, to *values.Value
	if s.In != nil {
		it.container = m.state.InLanes(m.eval(s.In))
		if it.container.Type.Real().Is(syntax.Matrix) { // in column-major order
			it.container = library.Find("to_vector").Call(m.state, []*values.Value{it.container})
		}
		from, to = values.Int(1), values.Int(it.container.Shape[0])
	} else {
		from, to = m.state.InLanes(m.eval(s.From)), m.state.InLanes(m.eval(s.To))
		if slices.ContainsFunc(assignedNames(s.Body), func(name string) bool { return mentions(s.To, name) && !dependsOnlyOnSizes(s.To) }) {
			values.Fail("this loop changes what its end is computed from: keep the end in a variable of its own, or write a while")
		}
	}
	if !from.Known() || !to.Known() {
		it.tracedBounds = []*values.Value{from, to}
		return it
	}
	lanes, lengths := m.state.Lanes, m.state.RangeLengths(from, to, "the range of this loop")
	it.first = from
	if lanes == nil && m.rows > 0 && lengths.Scalar(0) <= float64(m.rows) { // streamed rows take no memory
		it.total = int(lengths.Scalar(0))
		it.counts = []int{it.total}
		return it
	}
	it.total = values.Memoize(m.state.LoopMemo(), "total", func() int { return countIterations(lanes, lengths) },
		lengths, lanes, lanes.ActiveMask())
	it.counts = values.Memoize(m.state.LoopMemo(), "counts", func() []int {
		counts := make([]int, lanes.Len())
		for l := range counts {
			if lanes.IsActive(l) {
				counts[l] = int(lengths.Scalar(l))
			}
		}
		return counts
	}, lengths, lanes, lanes.ActiveMask())
	return it
}

// dependsOnlyOnSizes reports whether an expression depends only on sizes, which no assignment can change.
func dependsOnlyOnSizes(e syntax.Expr) bool {
	if c, ok := e.(*syntax.Call); ok {
		return slices.Contains(library.SizeFunctions, c.Name)
	}
	_, name := e.(*syntax.Variable)
	return !name && !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !dependsOnlyOnSizes(x) })
}

// iteration runs the body of a loop for all lanes at once. No iteration may break or return.
func (m *interpreter) iteration(body syntax.Statement) outcome {
	edge, open := m.fallOff, m.loop
	m.fallOff, m.loop = sigContinue, nil
	defer func() { m.fallOff, m.loop = edge, open }()
	if out := m.scoped(func() outcome { return m.run([]syntax.Statement{body}, nil) }); out.signal == sigBreak || out.signal == sigReturn {
		panic(&values.VectorizeError{Reason: "an iteration may end the loop"})
	}
	return outcome{}
}

// declareLoopVariable declares the loop variable, with one of the values at in each lane.
func (m *interpreter) declareLoopVariable(it *iterations, at []float64) {
	i := &values.Value{Type: syntax.Of(syntax.Int), Lanes: m.state.Lanes, Numbers: at}
	if !slices.ContainsFunc(at, func(x float64) bool { return x != at[0] }) {
		i.Lanes, i.Numbers = nil, at[:1]
	}
	if it.container == nil {
		m.declare(it.Name, i, false)
		return
	}
	m.declare(it.Name, m.index(it.container, values.IndexedType(it.container.Type, []bool{true}), []values.Index{{Value: i}}), m.isVar(it.In))
}

// assignedNames returns the sorted names of the variables that a statement assigns to.
func assignedNames(s syntax.Statement) []string {
	found := map[string]bool{}
	syntax.Walk(s, func(s syntax.Statement) bool {
		if a, ok := s.(*syntax.Assignment); ok {
			collectAssigned(a.LHS, found)
		}
		return true
	})
	return slices.Sorted(maps.Keys(found))
}

// assignedVariables returns the non-empty variables in scope that a statement assigns to.
func (m *interpreter) assignedVariables(s syntax.Statement) []*variable {
	var out []*variable
	for _, name := range assignedNames(s) {
		if v := m.scope.find(name); v != nil && !slices.Contains(v.shape(), 0) {
			out = append(out, v)
		}
	}
	if v := m.scope.find(targetName); v != nil && !m.usesOnlyData(s) {
		out = append(out, v)
	}
	return out
}

func collectAssigned(e syntax.Expr, found map[string]bool) {
	if t, ok := e.(*syntax.TupleExpr); ok {
		for _, x := range t.Elements {
			collectAssigned(x, found)
		}
		return
	}
	var add func(name string, t syntax.Type)
	add = func(name string, t syntax.Type) {
		for i, p := range t.PartTypes() {
			add(partName(name, t, i), p)
		}
		if t.PartTypes() == nil {
			found[name] = true
		}
	}
	name, _ := baseVariable(e)
	add(name, e.Type())
}
