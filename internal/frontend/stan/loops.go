package stan

import (
	"maps"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// loopStrategy records what the first attempt to vectorize a loop found out.
type loopStrategy struct {
	sequential bool
	reason     string          // why the loop is sequential
	tooLarge   bool            // the reason is a limit
	private    map[string]bool // variables that are privatized: each iteration has its own copy
	sizes      [][]int         // per iteration, the sizes that vary; iterations with equal sizes are vectorized together
}

// strategyCache holds the strategies of a program's loops. It is safe for concurrent use by several traces.
type strategyCache struct {
	mu     sync.Mutex
	byLoop map[*syntax.For]loopStrategy
}

func newStrategyCache() *strategyCache { return &strategyCache{byLoop: map[*syntax.For]loopStrategy{}} }

func (l *strategyCache) get(s *syntax.For) loopStrategy {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.byLoop[s]
	k.private = maps.Clone(k.private)
	return k
}

func (l *strategyCache) put(s *syntax.For, k loopStrategy) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k.sizes = nil // another call may have different sizes
	l.byLoop[s] = k
}

// iterations lists the iterations of a loop across all current lanes.
type iterations struct {
	*syntax.For
	container    *values.Value   // of a foreach loop; nil for a range
	tracedBounds []*values.Value // set if the range depends on parameters or random numbers; the lists below are then empty
	parentLane   []int           // the enclosing lane of each iteration
	index        []float64       // the value of the loop variable, or the index into the container
}

// forceUnroll unrolls every loop. Tests use it as the reference for the other strategies.
var forceUnroll bool

// forLoop runs a for loop: vectorized if possible, else as a scan, else unrolled. then is the code that follows it.
func (m *interpreter) forLoop(s *syntax.For, then *continuation) outcome {
	it := m.iterations(s)
	if it.tracedBounds != nil {
		return m.forAsWhile(s, it.tracedBounds, then)
	}
	if len(it.index) == 0 {
		return outcome{}
	}
	how := m.strategies.get(s)
	if forceUnroll || m.tooShortToVectorize(it) {
		return m.unroll(it, then, how.reason)
	}
	if !how.sequential && len(it.index) > 1 && !m.state.Lanes.IsScan() {
		how.sequential = !m.vectorize(it, &how)
		if !m.probing {
			m.strategies.put(s, how)
		}
		if !how.sequential {
			m.noteLoop(loopRun{s.Pos, runsVectorized, len(it.index), ""})
			return outcome{}
		}
	}
	if m.lowerToScan(it) {
		m.noteLoop(loopRun{s.Pos, runsAsScan, len(it.index), how.reason})
		return outcome{}
	}
	if how.tooLarge && m.state.Trace.IsValid() && len(it.index) > maxUnrolled*m.state.Lanes.Len() && !hasReturn(s.Body) && !hasJump(s.Body, false) {
		panic(syntax.Limitf(s.Pos, "this loop is too long to unroll, and too large to vectorise: %s", how.reason))
	}
	return m.unroll(it, then, how.reason)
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
		if slices.ContainsFunc(assignedNames(s.Body), func(name string) bool { return mentions(s.To, name) && !isSizeQuery(s.To) }) {
			values.Fail("this loop changes what its end is computed from: keep the end in a variable of its own, or write a while")
		}
	}
	if !from.Known() || !to.Known() {
		it.tracedBounds = []*values.Value{from, to}
		return it
	}
	m.checkIterations(from, to)
	for l := range m.state.Lanes.Len() {
		first, last := from.Lane(l)[0], to.Lane(l)[0]
		if n := last - first; n != n && m.state.Lanes.IsActive(l) {
			values.Fail("the range of this loop has no value yet")
		}
		for x := first; x <= last; x++ {
			it.parentLane, it.index = append(it.parentLane, l), append(it.index, x)
		}
	}
	return it
}

// isSizeQuery reports whether an expression depends only on sizes, which no assignment can change.
func isSizeQuery(e syntax.Expr) bool {
	if c, ok := e.(*syntax.Call); ok {
		return slices.Contains([]string{"size", "rows", "cols", "num_elements", "dims"}, c.Name)
	}
	_, name := e.(*syntax.Variable)
	return !name && !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !isSizeQuery(x) })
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
		if v := m.scope.find(name); v != nil && v.value.Size() > 0 {
			out = append(out, v)
		}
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
