package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A loop could keep a call from ever returning, and with it Go's garbage collector and every goroutine. So each
// iteration is charged to a budget in memory, and the loop calls the host when that is spent. The host yields, refills
// the budget and may abort the run. Short counted loops are charged as a whole, by the loop around them.

// Safepoint is a call before which the host yields and polls.
type Safepoint struct {
	Loops []OpenLoop // around the call, outermost first
	Slow  bool       // the call may take seconds, and uses nothing but the session's memory
}

// OpenLoop is a loop that may never end.
type OpenLoop struct {
	cost.Bound
	// Counter is the address of an i64 that the loop clears when it begins and raises by 2 in each iteration. Its lowest
	// bit belongs to the host.
	Counter int
}

// Work, in operations on one element.
const (
	PollWork = 1 << 22 // between two safepoints: some milliseconds
	slowWork = 1 << 31 // of a slow call: a tenth of a second or more
	turnWork = 4       // of an iteration, beside its instructions
)

// safepoints is the emitter's record of them.
type safepoints struct {
	byCall map[int]*Safepoint
	budget int        // address of the i64 that loops count down, 0 if none does
	open   []OpenLoop // around the code that is being written
}

// watchLoop returns what writes the start of a loop, and what writes the jump back at the end of an iteration.
func (e *emitter) watchLoop(n *tensor.Node) (begin, repeat func()) {
	a, bound, s := e.a, cost.BoundOf(n), &e.safepoints
	work, short := iterationWork(n, bound)
	if short {
		return func() {}, func() { a.br(0) }
	}
	if s.budget == 0 {
		s.budget = e.alloc(8)
	}
	outer, counter := s.open, 0
	if bound.Open() {
		counter = e.alloc(8)
		s.open = append(slices.Clip(outer), OpenLoop{bound, counter})
	}
	begin = func() {
		if counter > 0 {
			a.get(a.base)
			a.i64c(0)
			a.mem(opI64Store, counter)
		}
	}
	return begin, func() {
		if counter > 0 {
			e.addInMemory(counter, 2)
		}
		a.get(e.addInMemory(s.budget, -int64(min(work, PollWork))))
		a.i64c(0)
		a.op(opI64GeS)
		a.brIf(0)
		e.callLong(func([]byte, [3]int) {}, [3]local{a.base, a.base, a.base}, PollWork)
		a.br(0)
		s.open = outer
	}
}

// addInMemory adds n to the i64 at an address, and returns a local with the sum.
func (e *emitter) addInMemory(at int, n int64) local {
	a, sum := e.a, e.a.newLocal(tI64)
	a.get(a.base)
	a.get(a.base)
	a.mem(opI64Load, at)
	a.i64c(n)
	a.op(opI64Add)
	a.tee(sum)
	a.mem(opI64Store, at)
	return sum
}

// callLong is callNative for a call that does so much work, which makes it a safepoint if it is long.
func (e *emitter) callLong(f Call, at [3]local, work float64) {
	if s := &e.safepoints; work >= PollWork {
		if s.byCall == nil {
			s.byCall = map[int]*Safepoint{}
		}
		s.byCall[len(e.natives)] = &Safepoint{Loops: s.open, Slow: work >= slowWork}
	}
	e.callNative(f, at)
}

// iterationWork estimates the work of one iteration of a loop, and reports whether all of them together need no
// safepoint.
func iterationWork(loop *tensor.Node, b cost.Bound) (work float64, short bool) {
	work = turnWork + unchargedWork(loop.Regions[0]) + unchargedWork(loop.Regions[1])
	return work, b.Limit > 0 && !b.Open() && float64(b.Limit)*work <= PollWork
}

// unchargedWork estimates the work of a region, without that of the loops that charge for themselves.
func unchargedWork(r *tensor.Region) (sum float64) {
	for _, n := range r.Nodes {
		switch n.Op {
		case tensor.OpWhile:
			b := cost.BoundOf(n)
			if work, short := iterationWork(n, b); short {
				sum += float64(float64(b.Limit) * work)
			}
		case tensor.OpCond:
			sum += max(unchargedWork(n.Regions[0]), unchargedWork(n.Regions[1]))
		case tensor.OpSlice, tensor.OpDynamicSlice, tensor.OpTake: // they read only what they return
			sum += float64(tensor.NumElements(n.Shape))
		case tensor.OpReshape:
		default:
			if !n.Op.IsUpdate() {
				sum += cost.Of(n)
				break
			}
			for _, v := range n.In[1:] { // it writes in place
				sum += float64(v.Size())
			}
		}
	}
	return sum
}
