package stan

import (
	"cmp"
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
	// seriesStride, if not 0, says that elements which lie that far apart have consecutive slots: see renewal.go.
	seriesStride int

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
	if r.seriesStride != 0 {
		w.dependent, w.seriesStride = true, r.seriesStride
		w.fix(r.analyse())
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
	if w.fixed, w.slots = true, w.size; w.size > max(smallWindow, 2*d.perRun) || w.seriesStride != 0 {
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
		if slices.SortFunc(used, w.compare); w.elements != nil {
			copy(w.elements[run*w.slots:], used)
		}
		for _, u := range uses {
			slot := int(u.element)
			if w.elements != nil {
				slot, _ = slices.BinarySearchFunc(used, slot, w.compare)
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

// compare orders the elements of a fixed window.
func (w *window) compare(a, b int) int {
	if w.seriesStride > 1 {
		return cmp.Or(a%w.seriesStride-b%w.seriesStride, a-b)
	}
	return a - b
}

// slotOfSeries returns the first of the consecutive slots that hold a series in a run of the loop.
func (w *window) slotOfSeries(run, first, length int) int {
	layout := w.elements[run*w.slots:][:w.slots]
	slot := slices.Index(layout, first)
	if slot < 0 || slot+length > w.slots || layout[slot+length-1] != first+(length-1)*w.seriesStride {
		panic(&values.VectorizeError{Reason: undeterminedElements})
	}
	return slot
}

// undeterminedElements is the reason for giving up if a step uses an element that its analysis did not record.
const undeterminedElements = "the elements that its iterations use could not be determined"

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

// assignSlots returns the contents of each step's slots: the elements that it uses, and then the last uses of those that
// wait. Regular accesses get the same slots in every step.
func (w *window) assignSlots(d *dataflow) *dataflow {
	if w.slots = d.perStep; d.live == 0 {
		return d
	}
	all := &dataflow{uses: make([]use, 0, len(d.uses)), first: make([]int, 1, len(d.first))}
	held := make([]int32, w.size) // the slot of each element in the previous step
	var before []use
	for lane := range w.lanes.Len() {
		for _, u := range d.of(lane) {
			if u.previous >= 0 && int(d.uses[u.previous].next) == lane {
				u.from = held[u.element]
			}
			all.uses = append(all.uses, u)
		}
		for i, u := range before {
			if int(u.next) > lane {
				u.from, u.final = int32(i), false
				all.uses = append(all.uses, u)
			}
		}
		all.first = append(all.first, len(all.uses))
		before = all.of(lane)
		for i, u := range before {
			held[u.element] = int32(i)
		}
		w.slots = max(w.slots, len(before))
	}
	return all
}

// slide lays out a sliding window.
func (w *window) slide(d *dataflow) {
	all, lanes, steps := w.assignSlots(d), w.lanes.Len(), w.lanes.Steps()
	w.elements = nones(lanes * w.slots)
	from, old, final := slotTable{window: w}, slotTable{window: w}, slotTable{window: w}
	for lane := range lanes {
		for i, u := range all.of(lane) {
			if w.elements[lane*w.slots+i] = int(u.element); u.from != values.None {
				from.set(lane, i, u.from)
			} else if u.exposed {
				old.set(lane, i, u.element)
			}
			if u.final {
				final.set(lane, i, u.element)
			}
		}
	}
	w.carried, w.keep = withoutEmptyColumns(from.entries, w.slots)
	w.keep = append(w.keep[len(w.carried):], nones(len(w.carried))...)
	for lane := 0; lane < lanes; lane += steps {
		for _, i := range w.carried {
			w.initial = append(w.initial, old.remove(lane, i))
		}
	}
	w.fresh, w.inputs = withoutEmptyColumns(old.entries, w.slots)
	w.results, w.outputs = withoutEmptyColumns(final.entries, w.slots)
	w.mixed = slices.ContainsFunc(w.fresh, func(i int) bool { _, ok := slices.BinarySearch(w.carried, i); return ok })
}

// slotTable has an entry, or values.None, for each step and slot of a window.
type slotTable struct {
	window  *window
	entries []int // nil while all are None
}

func (t *slotTable) set(lane, slot int, entry int32) {
	if t.entries == nil {
		t.entries = nones(len(t.window.elements))
	}
	t.entries[lane*t.window.slots+slot] = int(entry)
}

// remove returns an entry, and sets it to None.
func (t *slotTable) remove(lane, slot int) int {
	entry, at := values.None, lane*t.window.slots+slot
	if t.entries != nil {
		entry, t.entries[at] = t.entries[at], entry
	}
	return entry
}

// withoutEmptyColumns returns the columns of a row-major table in which some entry is not values.None, and the table of
// only those.
func withoutEmptyColumns(table []int, width int) (columns, entries []int) {
	for i := range width {
		for at := i; at < len(table); at += width {
			if table[at] != values.None {
				columns = append(columns, i)
				break
			}
		}
	}
	if len(columns) == width {
		return columns, table
	}
	entries = make([]int, 0, len(table)/width*len(columns))
	for row := range slices.Chunk(table, width) {
		for _, i := range columns {
			entries = append(entries, row[i])
		}
	}
	return columns, entries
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
				panic(&values.VectorizeError{Reason: undeterminedElements})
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
