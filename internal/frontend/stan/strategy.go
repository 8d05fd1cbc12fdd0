package stan

import (
	"maps"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file chooses how a for loop is compiled.

// loopStrategy records what the first attempt to vectorize a loop found out.
type loopStrategy struct {
	sequential bool
	reason     string          // why the loop is sequential
	dependent  bool            // the reason is a dependence between iterations
	nestTried  bool            // see vectorizeDataNest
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

func (l *strategyCache) clone() *strategyCache {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &strategyCache{byLoop: maps.Clone(l.byLoop)}
}

// Tests set forceUnroll to get a reference for the other strategies, and forceScan to make scans of short loops too.
// withoutMemo gives the reference for values.Memo.
var forceUnroll, forceScan, withoutMemo bool

// forLoop runs a for loop: vectorized if possible, else as a scan, else unrolled. then is the code that follows it.
func (m *interpreter) forLoop(s *syntax.For, then *continuation) outcome {
	if m.slidingLoop(s) {
		return outcome{}
	}
	it := m.iterations(s)
	if it.tracedBounds != nil {
		return m.forAsWhile(s, it.tracedBounds, then)
	}
	if it.total == 0 {
		return outcome{}
	}
	if out, ok := m.streamedLoop(it, then); ok {
		return out
	}
	if m.wholeNest && it.total > maxDataNest {
		panic(&values.VectorizeError{Reason: "it has too many iterations"})
	}
	how := m.strategies.get(s)
	if forceUnroll || m.tooShortToVectorize(it) {
		if !forceUnroll && m.vectorizeDataNest(it, how) {
			return outcome{}
		}
		return m.unroll(it, then, how.reason)
	}
	vectorizable := it.total > 1 && !m.state.Lanes.IsScan() && !forceScan
	if vectorizable && !how.sequential {
		scans := m.scansWanted || m.state.Lanes == nil && m.state.Trace.IsValid()
		if how.sequential = !m.vectorizeLoop(it, &how, scans); !m.probing {
			m.strategies.put(s, how)
		}
		if !how.sequential {
			return outcome{}
		}
	}
	// Unrolling copies the rest of the loop for each branch of a traced condition that may leave it.
	forks := slices.Max(it.counts) > maxShortLoopInScan && leavesLoop(s.Body) && m.tracedNames(s).decidesExit(s.Body)
	if m.wantsScan(s, it.counts, how.costly || forks) {
		rest, failure := m.tryScan(s, func() *continuation { return m.scanFor(it, how, false) })
		if failure == "" {
			return m.afterLoop(rest, then)
		}
		if how.reason = failure; m.vectorizeInstead(it, how.costly) {
			return outcome{}
		}
		if slices.Max(it.counts) > minSplitSteps || forks || m.state.Lanes.IsScan() || forceScan {
			key := failedScan{s.Pos, len(m.loopIndices), true}
			if rest, failure := m.tryOnce(key, func() *continuation { return m.scanFor(it, loopStrategy{dependent: true}, true) }); failure == "" {
				return m.afterLoop(rest, then)
			}
		}
	}
	if how.tooLarge && m.state.Trace.IsValid() && !m.state.Lanes.IsScan() && it.total > maxUnrolled*m.state.Lanes.Len() && !leavesLoop(s.Body) {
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
		m.noteLoop(loopRun{it.Pos, runsVectorized, it.total, ""})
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
		ragged := values.Memoize(m.state.Memo, "ragged", func() bool {
			return slices.ContainsFunc(lanes.ActiveLanes(), func(l int) bool { return counts[l] != n })
		}, counts, lanes.Active)
		return ragged || n > maxShortLoopInScan || n*m.copies > maxShortCopiesInScan || forceScan || m.scanInOtherBucket(loop)
	case lanes != nil && long && m.scansWanted && !m.usesOnlyData(loop):
		panic(&values.VectorizeError{Reason: "it contains a long sequential loop", Scan: true})
	}
	return lanes == nil && long
}

// failedScan identifies a loop that could not become a scan inside so many others.
type failedScan struct {
	pos   syntax.Pos
	depth int
	split bool // not even with its steps split by size
}

// tryScan calls trace, which traces a loop once and returns what must follow it. If that fails, it undoes everything and
// returns the reason. An error in the program counts as such a failure, unless the loop is certain to reach it.
func (m *interpreter) tryScan(loop syntax.Statement, trace func() *continuation) (rest *continuation, failure string) {
	return m.tryOnce(failedScan{loop.Position(), len(m.loopIndices), false}, trace)
}

// tryOnce is tryScan with the key under which a failure is remembered.
func (m *interpreter) tryOnce(key failedScan, trace func() *continuation) (rest *continuation, failure string) {
	if failure = m.failedScans[key]; failure != "" {
		return nil, failure
	}
	start, position := m.snapshot(), m.position()
	defer func() {
		m.restore(position)
		if e, ok := vectorizeFailure(m.escalate(recover()), nil).(*values.VectorizeError); ok {
			m.rollback(start)
			m.failedScans[key], failure = e.Reason, e.Reason
		}
	}()
	return trace(), ""
}

// undoPoint returns a function that undoes an attempt to trace a scan, before another with other steps. It forgets
// failures too, since inner loops may then become scans after all.
func (m *interpreter) undoPoint() func() {
	start, position, draws, failed := m.snapshot(), m.position(), m.draws, maps.Clone(m.failedScans)
	return func() {
		m.restore(position)
		m.rollback(start)
		m.draws, m.failedScans = draws, maps.Clone(failed)
	}
}

// scanFor traces a for loop as a scan. splittable allows a copy of the body for each size.
func (m *interpreter) scanFor(it *iterations, how loopStrategy, splittable bool) *continuation {
	run := func(body syntax.Statement) {
		loop := *it.For
		if loop.Body = body; m.usesOnlyData(&loop) {
			m.runOnData(&loop)
			return
		}
		l := &scan{m: m, pos: it.Pos, body: body, loop: it, counts: it.counts, splittable: splittable, mayBeIndependent: !how.dependent}
		l.announce()
		l.knownPart(&loop)
		l.run(how.reason)
	}
	if !leavesLoop(it.Body) {
		run(it.Body)
		return &continuation{scope: m.scope}
	}
	return m.withExitFlags(it.Pos, it.Body, func(body syntax.Statement, running syntax.Expr) {
		run(&syntax.If{Pos: it.Pos, Cond: running, Then: body})
	})
}
