package stan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file finds out how values flow between the steps of a scan. Indices are known while a loop is traced, so the
// analysis is exact for each element (array dataflow analysis: Feautrier 1991, "Dataflow analysis of array and scalar
// references"). window.go uses its result.

// accessRecord lists the accesses that the body of a scan makes to one variable, in program order.
type accessRecord struct {
	lanes      *values.Lanes // the steps
	size       int           // of the variable
	conditions int           // how many conditions enclose the loop
	sites      []accessSite
	sumOnly    bool // all accesses add to the variable
	replaced   bool // some assignment is to the whole variable
	anywhere   bool // some index depends on parameters
	wholeReads int
	// seriesStride is the distance between the elements of a renewal equation's series, or 0: see renewal.go.
	seriesStride int
}

// accessSite is one access in all steps.
type accessSite struct {
	*values.Selection
	kind   access
	active []bool
	copies int  // lanes of the access per step; more than 1 for a read in an inner loop
	series bool // each step's two offsets are the start and the length of a range with the record's seriesStride
}

// addSeries records the first read of each element of a series. Later reads don't matter, because the window will be fixed.
// It reports false if the variable already has a series along another axis.
func (r *accessRecord) addSeries(firstReads *values.Selection, stride int) bool {
	if r.seriesStride != 0 && r.seriesStride != stride {
		return false
	}
	r.seriesStride, r.sumOnly = stride, false
	r.sites = append(r.sites, accessSite{Selection: firstReads, kind: reading, copies: 1, series: true})
	return true
}

// record notes an access to v, if a scan is being analysed.
func (m *interpreter) record(v *variable, p *values.Selection, kind access) {
	r, here := v.record, m.state.Lanes
	if r == nil {
		return
	}
	whole := !p.PerLane && p.Count == r.size
	r.sumOnly = r.sumOnly && kind == adding
	if whole && kind == reading {
		r.wholeReads++
	}
	r.replaced = r.replaced || whole && kind == writing
	if kind == writing && !m.conditionsKnown(r.conditions) { // the old value may stay, so it is read
		kind = adding
	}
	if !p.PerLane {
		here = r.lanes
	}
	site := accessSite{Selection: p, kind: kind, active: here.Active, copies: here.Len() / r.lanes.Len()}
	recent := r.sites[max(len(r.sites)-recentSites, 0):]
	if !slices.ContainsFunc(recent, func(s accessSite) bool { return s.covers(site, m.state.Memo) }) {
		r.sites = append(r.sites, site)
	}
}

// recentSites is the number of earlier accesses among which record looks for a repetition.
const recentSites = 16

// covers reports whether a later access adds nothing to the dataflow, because it repeats s in some of its steps.
func (s accessSite) covers(later accessSite, memo *values.Memo) bool {
	if s.series || (s.kind == reading && later.kind != reading) || s.PerLane != later.PerLane || s.copies != later.copies {
		return false
	}
	return values.Memoize(memo, "covers", func() bool {
		for l, active := range s.active {
			if !active && (later.active == nil || later.active[l]) {
				return false
			}
		}
		return slices.Equal(s.Offsets, later.Offsets)
	}, s.Offsets, later.Offsets, s.active, later.active)
}

// inputs returns all that the analysis of the record depends on, for values.Memoize.
func (r *accessRecord) inputs() []any {
	all := []any{r.lanes, r.size, r.sumOnly, r.needsAll(), r.seriesStride}
	for _, s := range r.sites {
		all = append(all, s.Selection, int(s.kind), s.active, s.copies, s.series)
	}
	return all
}

// maxWholeReads limits the elements that the analysis lists for reads of a whole array, as when it is passed to a
// function.
const maxWholeReads = 1 << 22

// needsAll reports whether every step needs the whole variable. One that is replaced before it is read may be scratch
// space, which is not carried.
func (r *accessRecord) needsAll() bool {
	scratch := r.replaced && r.sites[0].kind != reading
	return r.anywhere || !scratch && r.wholeReads*r.size*r.lanes.Len() > maxWholeReads
}

// use summarises what one step does with one element.
type use struct {
	element, lane int32
	previous      int32 // index of the last use of the element in an earlier step of the same run of the loop, or -1
	next          int32 // the lane that takes the element's value from this step, or -1
	from          int32 // in a sliding window, the slot of the previous step that held the element, or values.None
	exposed       bool  // the step reads it before writing it
	written       bool
	dirty         bool // this step or an earlier one writes it
	final         bool // no later step writes it
}

// dataflow holds the uses of a variable's elements in each step.
type dataflow struct {
	uses  []use
	first []int // uses[first[lane]:first[lane+1]] belong to a lane
	// The maxima of the elements that one step uses, that pass between two steps, and that one run of the loop uses.
	perStep, live, perRun int
	wait                  int // the most steps between writing an element and reading it
}

func (d *dataflow) of(lane int) []use { return d.uses[d.first[lane]:d.first[lane+1]] }

// analyse returns the dataflow of the recorded accesses.
func (r *accessRecord) analyse() *dataflow {
	d, steps := &dataflow{first: make([]int, 0, r.lanes.Len()+1)}, r.lanes.Steps()
	latest := make([]int32, r.size) // 1 + the index of each element's latest use
	start, distinct := 0, 0         // of the current run
	for lane := range r.lanes.Len() {
		if d.first = append(d.first, len(d.uses)); lane%steps == 0 {
			start, distinct = len(d.uses), 0
		}
		r.visit(lane, func(element int, kind access) {
			if at := int(latest[element]); at <= d.first[lane] {
				u := use{element: int32(element), lane: int32(lane), previous: int32(at - 1), next: -1, from: values.None, exposed: kind != writing}
				if at <= start {
					u.previous = -1
					distinct++
				}
				d.uses = append(d.uses, u)
				latest[element] = int32(len(d.uses))
			}
			u := &d.uses[latest[element]-1]
			u.written = u.written || kind != reading
		})
		if lane == 0 { // most loops use equally many elements in each step
			d.uses = slices.Grow(d.uses, min(len(d.uses)*(r.lanes.Len()-1), maxWholeReads))
		}
		d.perStep, d.perRun = max(d.perStep, len(d.uses)-d.first[lane]), max(d.perRun, distinct)
	}
	d.first = append(d.first, len(d.uses))
	d.link(r.sumOnly)
	return d
}

// visit calls f for the elements that a step accesses, in order.
func (r *accessRecord) visit(lane int, f func(element int, kind access)) {
	for i := range r.sites {
		site := &r.sites[i]
		if site.series {
			for k := range site.Lane(lane)[1] {
				f(site.Lane(lane)[0]+k*r.seriesStride, reading)
			}
			continue
		}
		for l := lane * site.copies; l < (lane+1)*site.copies; l++ {
			if site.active != nil && !site.active[l] {
				continue
			}
			for _, element := range site.Lane(l) {
				if element != values.None {
					f(element, site.kind)
				}
			}
		}
	}
}

// bitSets returns, for each step, the elements that it reads before writing them, and those that it writes. The
// variable must have at most smallWindow elements.
func (r *accessRecord) bitSets() (exposed, written []uint8) {
	exposed, written = make([]uint8, r.lanes.Len()), make([]uint8, r.lanes.Len())
	for _, site := range r.sites {
		var reads, writes, set uint8
		if site.kind != writing {
			reads = math.MaxUint8
		}
		if site.kind != reading {
			writes = math.MaxUint8
		}
		for l := range len(exposed) * site.copies {
			if l == 0 || site.PerLane {
				set = 0
				for _, element := range site.Lane(l) {
					set |= 1 << uint(element) // 0 for None
				}
			}
			if lane := l; site.active == nil || site.active[l] {
				if site.copies > 1 {
					lane /= site.copies
				}
				exposed[lane] |= set & reads &^ written[lane]
				written[lane] |= set & writes
			}
		}
	}
	return exposed, written
}

// link connects each use to the step that takes its value, and finds the final writes. The summands of a sum are
// independent, and all final.
func (d *dataflow) link(sum bool) {
	rewritten := make([]bool, len(d.uses)) // by a later step
	for i := len(d.uses) - 1; i >= 0; i-- {
		u := &d.uses[i]
		u.exposed, u.final = u.exposed && !sum, u.written && (sum || !rewritten[i])
		if u.previous >= 0 {
			rewritten[u.previous] = rewritten[i] || u.written
		}
	}
	change := make([]int, len(d.first)) // in the number of live elements
	for i := range d.uses {
		u := &d.uses[i]
		if u.dirty = u.written; u.previous >= 0 && d.uses[u.previous].dirty {
			if u.dirty = true; u.exposed {
				d.uses[u.previous].next = u.lane
				change[d.uses[u.previous].lane]++
				change[u.lane]--
				d.wait = max(d.wait, int(u.lane-d.uses[u.previous].lane))
			}
		}
	}
	live := 0
	for _, n := range change {
		live += n
		d.live = max(d.live, live)
	}
	// In x[t] = f(x[t-1], x[t-2]), the second step takes x[t-2] from the first, as all later steps do.
	for _, u := range d.uses {
		if d.live > 0 && u.exposed && u.previous >= 0 && d.uses[u.previous].lane == u.lane-1 {
			d.uses[u.previous].next = u.lane
		}
	}
}
