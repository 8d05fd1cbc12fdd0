package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file decides which elements of a variable a step of a scan holds. That part is the variable's window, a vector
// of slots. A scan passes only the slots that later steps need from step to step, which keeps the tape of its gradient
// small, and lets package loops see that steps are independent. There are two kinds:
//
//   - A sliding window holds the elements that a step uses, followed by those that wait for a later step. For
//     x[t] = f(x[t-1]) it has two slots, whatever the axis of t. The steps' results are stored after the loop.
//   - A fixed window holds all elements that the loop uses, and is updated in place. It suits small arrays, and those of
//     which much stays live, such as the ratings of players in a loop over games.

// window maps the elements of a variable to slots.
type window struct {
	lanes     *values.Lanes // the steps
	size      int           // of the variable
	slots     int
	fixed     bool
	dependent bool // steps need each other's results
	// elements has the element in each slot, or values.None: per run of the loop if the window is fixed, and otherwise
	// per step. It is nil if each element is its own slot.
	elements []int

	carried, fresh, results []int // the slots that come from the previous step, come from before the loop, and are stored
	mixed                   bool  // some slot is carried in some steps and fresh in others

	initial []int // per run and carried slot: the element that it starts with
	inputs  []int // per step and fresh slot: the element
	keep    []int // per step and carried slot: the slot of this step that fills it in the next
	outputs []int // per result slot, and per run or step like elements: the element that it is stored in
}

// A window is fixed if the loop uses at most smallWindow elements, or if many wait, and for more than maxWait
// steps.
const smallWindow, maxWait = 8, 16

// newWindow lays out the window for the recorded accesses.
func newWindow(r *accessRecord) *window {
	w := &window{lanes: r.lanes, size: r.size}
	if r.needsAll() {
		w.fixed, w.dependent, w.slots = true, true, r.size
		return w
	}
	if r.size <= smallWindow && !r.sumOnly && w.fixSmall(r) {
		return w
	}
	d := r.analyse()
	w.dependent = d.live > 0
	switch {
	case r.sumOnly && d.perRun <= 2*d.perStep,
		d.live > 0 && d.perRun <= max(smallWindow, 2*(d.live+d.perStep)), d.live > 4*d.perStep && d.wait > maxWait:
		w.fix(d)
	default:
		w.slide(d)
	}
	return w
}

func nones(n int) []int { return slices.Repeat([]int{values.None}, n) }

// fix gives each element one slot for a whole run of the loop.
func (w *window) fix(d *dataflow) {
	runs, steps := w.lanes.Parent.Len(), w.lanes.Steps()
	if w.fixed, w.slots = true, w.size; w.size > max(smallWindow, 2*d.perRun) {
		w.slots = max(d.perRun, 1)
		w.elements = nones(runs * w.slots)
	}
	w.initial, w.outputs = nones(runs*w.slots), nones(runs*w.slots)
	for run := range runs {
		uses := d.uses[d.first[run*steps]:d.first[(run+1)*steps]]
		var used []int
		for _, u := range uses {
			if u.previous < 0 && w.elements != nil {
				used = append(used, int(u.element))
			}
		}
		if slices.Sort(used); w.elements != nil {
			copy(w.elements[run*w.slots:], used)
		}
		for _, u := range uses {
			slot := int(u.element)
			if w.elements != nil {
				slot, _ = slices.BinarySearch(used, slot)
			}
			if u.previous < 0 && u.exposed {
				w.initial[run*w.slots+slot] = int(u.element)
			}
			if u.written {
				w.outputs[run*w.slots+slot] = int(u.element)
			}
		}
	}
}

// fixSmall is a quicker analyse and fix for the state of a typical recursion, whose elements fit in a bit set. It
// reports false, and does nothing, if the steps are independent.
func (w *window) fixSmall(r *accessRecord) bool {
	exposed, written := r.bitSets()
	runs, steps := w.lanes.Parent.Len(), w.lanes.Steps()
	initial, outputs := nones(runs*w.size), nones(runs*w.size)
	var live uint8
	for run := range runs {
		var old, dirty uint8
		for lane := run * steps; lane < (run+1)*steps; lane++ {
			old, live, dirty = old|exposed[lane]&^dirty, live|exposed[lane]&dirty, dirty|written[lane]
		}
		for element := range w.size {
			if old>>element&1 != 0 {
				initial[run*w.size+element] = element
			}
			if dirty>>element&1 != 0 {
				outputs[run*w.size+element] = element
			}
		}
	}
	if live != 0 {
		w.fixed, w.dependent, w.slots, w.initial, w.outputs = true, true, w.size, initial, outputs
	}
	return w.fixed
}

// slot is the content of a slot of a sliding window in one step.
type slot struct {
	use      // of the step that used the element last
	from int // the slot of the previous step that held it, or values.None
}

// assignSlots returns the slots of each step. Regular accesses get the same slots in every step.
func (w *window) assignSlots(d *dataflow) [][]slot {
	all := make([][]slot, w.lanes.Len())
	held := make([]int32, w.size) // the slot of each element in the previous step
	var before []slot
	for lane := range all {
		now := make([]slot, 0, len(d.of(lane)))
		for _, u := range d.of(lane) {
			s := slot{u, values.None}
			if u.previous >= 0 && int(d.uses[u.previous].next) == lane {
				s.from = int(held[u.element])
			}
			now = append(now, s)
		}
		for i, s := range before {
			if int(s.next) > lane {
				s.from, s.final = i, false
				now = append(now, s)
			}
		}
		for i, s := range now {
			held[s.element] = int32(i)
		}
		all[lane], before, w.slots = now, now, max(w.slots, len(now))
	}
	return all
}

// slide lays out a sliding window.
func (w *window) slide(d *dataflow) {
	all, steps := w.assignSlots(d), w.lanes.Steps()
	where := func(f func(lane, i int, s slot) bool) (slots []int) {
		found := make([]bool, w.slots)
		for lane, step := range all {
			for i, s := range step {
				found[i] = found[i] || f(lane, i, s)
			}
		}
		for i, is := range found {
			if is {
				slots = append(slots, i)
			}
		}
		return slots
	}
	table := func(slots []int, f func(lane, i int, s slot) int) []int {
		out := nones(len(all) * len(slots))
		for lane, step := range all {
			for k, i := range slots {
				if i < len(step) {
					out[lane*len(slots)+k] = f(lane, i, step[i])
				}
			}
		}
		return out
	}
	elementIf := func(f func(lane, i int, s slot) bool) func(lane, i int, s slot) int {
		return func(lane, i int, s slot) int {
			if f(lane, i, s) {
				return int(s.element)
			}
			return values.None
		}
	}
	always := func(int, int, slot) bool { return true }
	isOld := func(_, _ int, s slot) bool { return s.exposed && s.from == values.None }
	isFinal := func(_, _ int, s slot) bool { return s.final }
	w.carried = where(func(_, _ int, s slot) bool { return s.from != values.None })
	isCarried := func(i int) bool { _, ok := slices.BinarySearch(w.carried, i); return ok }
	isFresh := func(lane, i int, s slot) bool { return isOld(lane, i, s) && (lane%steps > 0 || !isCarried(i)) }
	w.fresh, w.results = where(isFresh), where(isFinal)

	w.elements = table(where(always), elementIf(always))
	w.inputs, w.outputs = table(w.fresh, elementIf(isFresh)), table(w.results, elementIf(isFinal))
	w.mixed = slices.ContainsFunc(w.fresh, isCarried)
	n, old := len(w.carried), table(w.carried, elementIf(isOld))
	for lane := 0; lane < len(all); lane += steps {
		w.initial = append(w.initial, old[lane*n:(lane+1)*n]...)
	}
	w.keep = append(table(w.carried, func(_, _ int, s slot) int { return s.from })[n:], nones(n)...)
}

// translate turns a selection from the variable into one from the window. The current lanes are its steps, or
// those of an inner loop.
func (w *window) translate(s *values.State, p *values.Selection) *values.Selection {
	if w.elements == nil {
		return p
	}
	out := *p
	out.PerLane = true
	out.Offsets = values.Memoize(s.Memo, "slots", func() []int { return w.slotsOf(p, s.Lanes) },
		w.elements, w.fixed, w.lanes, p, s.Lanes, s.Lanes.Active)
	return &out
}

// slotsOf returns the slots that hold a selection in each of the lanes here.
func (w *window) slotsOf(p *values.Selection, here *values.Lanes) []int {
	out := nones(here.Len() * p.Count)
	lanesPerLayout := here.Len() / w.lanes.Len()
	if w.fixed {
		lanesPerLayout *= w.lanes.Steps()
	}
	slotOf := make([]int32, w.size)
	var layout []int
	for l := range here.Len() {
		if l%lanesPerLayout == 0 {
			layout = w.elements[l/lanesPerLayout*w.slots:][:w.slots]
			for i, element := range layout {
				if element != values.None {
					slotOf[element] = int32(i)
				}
			}
		}
		for k, element := range p.Lane(l) {
			if element == values.None || !here.IsActive(l) {
				continue
			}
			if i := int(slotOf[element]); i < len(layout) && layout[i] == element {
				out[l*p.Count+k] = i
			} else {
				panic(&values.VectorizeError{Reason: "the elements that its iterations use could not be determined"})
			}
		}
	}
	return out
}

// vectorSelection selects the given offsets as a vector: equally many for each of the lanes, or the same for all if
// lanes is nil.
func vectorSelection(lanes *values.Lanes, offsets []int) *values.Selection {
	n := len(offsets) / lanes.Len()
	return &values.Selection{Offsets: offsets, Count: n, PerLane: lanes != nil, Shape: []int{n}, Type: syntax.Of(syntax.Vector)}
}
