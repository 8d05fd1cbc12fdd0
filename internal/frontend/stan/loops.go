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
	costly     bool            // the reason is a solver or a long inner loop, so even a short loop should become a scan
	private    map[string]bool // variables that are privatized: each iteration has its own copy
	sizes      [][]int         // per iteration, the sizes that vary; iterations with equal sizes are vectorized together
	padded     bool            // ragged values are padded
	exact      bool            // sizes holds exact sizes in spite of that, rather than their orders of magnitude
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
	k.sizes, k.padded, k.exact = nil, false, false // another call may have different sizes
	l.byLoop[s] = k
}

// iterations lists the iterations of a loop across all current lanes.
type iterations struct {
	*syntax.For
	container    *values.Value   // of a foreach loop; nil for a range
	tracedBounds []*values.Value // set if the range depends on parameters or random numbers; the lists below are then empty
	parentLane   []int           // the enclosing lane of each iteration; this and index are empty inside a scan
	index        []float64       // the value of the loop variable, or the index into the container
	first        []float64       // per enclosing lane, the first index
	counts       []int           // and the number of iterations
}

// padded returns the indices of a scan in which each enclosing lane has the same number of steps.
func (it *iterations) padded(steps int) []float64 {
	at := make([]float64, 0, steps*len(it.first))
	for _, first := range it.first {
		for t := range steps {
			at = append(at, first+float64(t))
		}
	}
	return at
}

// Tests set forceUnroll to get a reference for the other strategies, and forceScan to make scans of short loops too.
var forceUnroll, forceScan bool

// forLoop runs a for loop: vectorized if possible, else as a scan, else unrolled. then is the code that follows it.
func (m *interpreter) forLoop(s *syntax.For, then *continuation) outcome {
	it := m.iterations(s)
	if it.tracedBounds != nil {
		return m.forAsWhile(s, it.tracedBounds, then)
	}
	if slices.Max(it.counts) == 0 {
		return outcome{}
	}
	how := m.strategies.get(s)
	if forceUnroll || m.tooShortToVectorize(it) {
		return m.unroll(it, then, how.reason)
	}
	vectorizable := len(it.index) > 1 && !forceScan
	if vectorizable && !how.sequential {
		scans := m.scansWanted || m.state.Lanes == nil && m.state.Trace.IsValid()
		if how.sequential = !m.vectorizeLoop(it, &how, scans); !m.probing {
			m.strategies.put(s, how)
		}
		if !how.sequential {
			return outcome{}
		}
	}
	if m.wantsScan(s, it.counts, how.costly) {
		rest, failure := m.tryScan(s, func() *continuation { return m.scanFor(it, how.reason) })
		if failure == "" {
			return m.afterLoop(rest, then)
		}
		if how.reason = failure; m.vectorizeInstead(it, how.costly) {
			return outcome{}
		}
	}
	if how.tooLarge && m.state.Trace.IsValid() && len(it.index) > maxUnrolled*m.state.Lanes.Len() && !leavesLoop(s.Body) {
		panic(syntax.Limitf(s.Pos, "this loop is too long to unroll, and too large to vectorise: %s", how.reason))
	}
	return m.unroll(it, then, how.reason)
}

// vectorizeLoop reports whether it could vectorize a loop. If scans is set, it fails where an inner loop should be a scan.
func (m *interpreter) vectorizeLoop(it *iterations, how *loopStrategy, scans bool) bool {
	defer m.restore(m.position())
	m.scansWanted = scans
	done := m.vectorize(it, how)
	if done {
		m.noteLoop(loopRun{it.Pos, runsVectorized, len(it.index), ""})
	}
	return done
}

// vectorizeInstead tries to vectorize a loop that could not become a scan, and reports whether it did.
func (m *interpreter) vectorizeInstead(it *iterations, costly bool) bool {
	if !m.state.Lanes.IsScan() {
		return costly && m.vectorizeLoop(it, &loopStrategy{}, false) // with its inner loops unrolled
	}
	if hasReturn(it.Body) {
		return false
	}
	_, failure := m.tryScan(it.Body, func() *continuation { m.atStep(it.For); return nil })
	return failure == ""
}

// Loops are unrolled up to these lengths, and up to these numbers of copies together with the unrolled loops around them.
// Inside a scan, the alternative may be to vectorize them.
const (
	maxShortLoop, maxShortCopies             = 16, 256
	maxShortLoopInScan, maxShortCopiesInScan = 4, 64
	maxCostlyCopies                          = 2 // see loopStrategy.costly
)

// wantsScan reports whether a loop that is not vectorized should become a scan. counts has its iterations in each
// current lane. Inside a vectorized loop, it makes that one fail instead, so that both become scans.
func (m *interpreter) wantsScan(loop syntax.Statement, counts []int, costly bool) bool {
	lanes, n := m.state.Lanes, slices.Max(counts)
	long := n > maxShortLoop || n*m.copies > maxShortCopies || costly && n*m.copies > maxCostlyCopies || forceScan
	switch {
	case !m.state.Trace.IsValid():
		return false
	case lanes.IsScan():
		ragged := slices.ContainsFunc(lanes.ActiveLanes(), func(l int) bool { return counts[l] != n })
		return ragged || n > maxShortLoopInScan || n*m.copies > maxShortCopiesInScan || forceScan
	case lanes != nil && long && m.scansWanted && !m.usesOnlyData(loop):
		panic(&values.VectorizeError{Reason: "it contains a long sequential loop", Scan: true})
	}
	return lanes == nil && long
}

// failedScan identifies a loop that could not become a scan inside so many others.
type failedScan struct {
	pos   syntax.Pos
	depth int
}

// tryScan calls trace, which traces a loop once and returns what must follow it. If that fails, it undoes everything and
// returns the reason. Any error in the program counts as such a failure, since the loop may never reach it.
func (m *interpreter) tryScan(loop syntax.Statement, trace func() *continuation) (rest *continuation, failure string) {
	key := failedScan{loop.Position(), len(m.loopIndices)}
	if failure = m.failedScans[key]; failure != "" {
		return nil, failure
	}
	start, position := m.snapshot(), m.position()
	defer func() {
		m.restore(position)
		if e, ok := vectorizeFailure(recover(), nil).(*values.VectorizeError); ok {
			m.rollback(start)
			m.failedScans[key], failure = e.Reason, e.Reason
		}
	}()
	return trace(), ""
}

// scanFor traces a for loop as a scan.
func (m *interpreter) scanFor(it *iterations, reason string) *continuation {
	run := func(body syntax.Statement) {
		loop := *it.For
		if loop.Body = body; m.usesOnlyData(&loop) {
			m.runOnData(&loop)
			return
		}
		l := &scan{m: m, pos: it.Pos, body: body, loop: it, counts: it.counts}
		l.knownPart(&loop)
		l.run(reason)
	}
	if !leavesLoop(it.Body) {
		run(it.Body)
		return &continuation{scope: m.scope}
	}
	return m.withExitFlags(it.Pos, it.Body, func(body syntax.Statement, running syntax.Expr) {
		run(&syntax.If{Pos: it.Pos, Cond: running, Then: body})
	})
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
	lanes := m.state.Lanes
	it.first, it.counts = make([]float64, lanes.Len()), make([]int, lanes.Len())
	for l := range lanes.Len() {
		first, last := from.Lane(l)[0], to.Lane(l)[0]
		if n := last - first; n != n && lanes.IsActive(l) {
			values.Fail("the range of this loop has no value yet")
		}
		if it.first[l] = first; lanes.IsActive(l) && last >= first {
			it.counts[l] = int(last-first) + 1
		}
		for k := 0; k < it.counts[l] && !lanes.IsScan(); k++ {
			it.parentLane, it.index = append(it.parentLane, l), append(it.index, first+float64(k))
		}
	}
	return it
}

// isSizeQuery reports whether an expression depends only on sizes, which no assignment can change.
func isSizeQuery(e syntax.Expr) bool {
	if c, ok := e.(*syntax.Call); ok {
		return slices.Contains(library.SizeFunctions, c.Name)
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
		if v := m.scope.find(name); v != nil && !slices.Contains(v.shape(), 0) {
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
