package stan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/sliding"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file computes sliding dot products: those of two slices that shift against each other from one iteration to the
// next, as in dot_product(head(x, t), tail(w, t)). If both variables are complete before the loop, as for adstock or a
// reporting delay, all iterations together are one convolution. renewal.go handles a loop that also fills the series.
// See ADR 0100.

// minSliding is the least length of the longest slice, and the least number of shifts. Tests change it.
var minSliding = sliding.MinSize

// maxSlidingWaste bounds the products that a convolution computes for each that the program needs. A product in a matrix
// multiplication takes less than an eighth of the time of a gathered one.
const maxSlidingWaste = 8

// slidingProduct is the dot product of two slices in each current lane.
type slidingProduct struct {
	series, kernel slidingOperand
	// groups lists the lanes that slide along the same two rows or columns, without those whose slices are empty. In a scan,
	// group i is run i, and may be empty.
	groups [][]int
}

// slidingOperand is a slice with the positions that each group reads.
type slidingOperand struct {
	*strided
	used  []interval
	width int // the largest size among them
}

// slidingDot returns the dot product of two slices, or nil if the general path should compute it. Either may be nil.
func (m *interpreter) slidingDot(x, w *strided) *values.Value {
	if x == nil || w == nil || !slices.Equal(x.length, w.length) || slices.Max(x.length) < minSliding {
		return nil
	}
	if !m.isInvariant(w.of) {
		x, w = w, x
	}
	if !m.isInvariant(w.of) || (x.of.value.Known() && w.of.value.Known()) {
		return nil
	}
	if x.step < 0 {
		x, w = x.reversed(), w.reversed()
	}
	p := m.newSlidingProduct(x, w)
	switch {
	case p == nil:
		return nil
	case !m.isInvariant(x.of):
		return m.renewal(p)
	case p.kernel.width > p.series.width && w.step < 0:
		p = m.newSlidingProduct(w.reversed(), x.reversed())
	case p.kernel.width > p.series.width:
		p.series, p.kernel = p.kernel, p.series
	}
	return m.convolution(p)
}

// isInvariant reports whether the iterations of the innermost loop share the value of a variable. If that loop is
// vectorized and assigns to it, trackSliding finds any conflict.
func (m *interpreter) isInvariant(v *variable) bool {
	here := m.state.Lanes
	if v.dims != nil { // a scan assigns to it
		return here.IsScan() && v.lanes != here
	}
	return v.value.Lanes != here && (here.IsScan() || !v.value.Lanes.IsScan())
}

// newSlidingProduct groups the lanes. It returns nil unless each group reads a range without gaps of both variables.
func (m *interpreter) newSlidingProduct(x, w *strided) *slidingProduct {
	p := &slidingProduct{series: slidingOperand{strided: x}, kernel: slidingOperand{strided: w}, groups: m.slidingGroups(x, w)}
	for _, operand := range []*slidingOperand{&p.series, &p.kernel} {
		for _, lanes := range p.groups {
			used, ok := operand.union(lanes)
			if !ok {
				return nil
			}
			operand.used = append(operand.used, used)
			operand.width = max(operand.width, used.size())
		}
	}
	if p.groups == nil {
		return nil
	}
	return p
}

// slidingGroups returns slidingProduct.groups, or nil if they are too small on average.
func (m *interpreter) slidingGroups(x, w *strided) (groups [][]int) {
	here := m.state.Lanes
	if here.IsScan() {
		groups = make([][]int, here.Parent.Len())
		for l, run := range here.ParentLane {
			if x.length[l] > 0 {
				groups[run] = append(groups[run], l)
			}
		}
		return groups
	}
	homes := func(v *variable) []int {
		if m.tracked(v) {
			return here.IndicesIn(v.lanes)
		}
		return here.IndicesIn(v.value.Lanes)
	}
	homeX, homeW, numbers := homes(x.of), homes(w.of), map[[4]int]int{}
	for l, n := range x.length {
		if n == 0 {
			continue
		}
		key := [4]int{homeX[l], x.origin[l], homeW[l], w.origin[l]}
		if _, ok := numbers[key]; !ok {
			numbers[key] = len(groups)
			groups = append(groups, nil)
		}
		if len(groups)*minSliding > here.Len() {
			return nil
		}
		groups[numbers[key]] = append(groups[numbers[key]], l)
	}
	return groups
}

// local returns the positions of a lane, counted from the first that its group reads.
func (x slidingOperand) local(group, lane int) interval {
	own := x.in(lane)
	return interval{own.from - x.used[group].from, own.to - x.used[group].from}
}

// shift returns the local position in the series that meets the start of the kernel.
func (p *slidingProduct) shift(group, lane int) int {
	return p.series.local(group, lane).from - p.kernel.local(group, lane).from
}

// shifts returns the range of all shifts, and false unless every lane has all the terms of a convolution at its shift.
func (p *slidingProduct) shifts() (all interval, ok bool) {
	all = interval{math.MaxInt, math.MinInt}
	for g, lanes := range p.groups {
		for _, l := range lanes {
			shift := p.shift(g, l)
			overlap := interval{max(shift, 0), min(shift+p.kernel.used[g].size(), p.series.used[g].size())}
			if overlap != p.series.local(g, l) {
				return all, false
			}
			all = all.hull(interval{shift, shift + 1})
		}
	}
	return all, true
}

// convolution computes the product for all shifts, and returns each lane's. It returns nil if that does not pay. A product
// with an infinite factor is NaN.
func (m *interpreter) convolution(p *slidingProduct) *values.Value {
	s := m.state
	shifts, ok := p.shifts()
	if !ok || shifts.size() < minSliding || len(p.groups)*shifts.size()*p.kernel.width > maxSlidingWaste*p.series.total() {
		return nil
	}
	x, w := m.readUsed(p, p.series), m.readUsed(p, p.kernel)
	series, validSeries := m.finitePart(p, p.series, x)
	kernel, validKernel := m.finitePart(p, p.kernel, w)
	sums := sliding.Correlate(series, kernel, shifts.from, shifts.size())
	dot := m.takeInGroups(p, sums, func(g, l int) int { return p.shift(g, l) - shifts.from })
	dot = s.Select(s.Binary("&&", validSeries, validKernel), dot, values.Real(math.NaN()))
	if slices.Contains(p.series.length, 0) {
		return s.Select(intsIn(s.Lanes, p.series.length), dot, values.Real(0))
	}
	return dot
}

// readUsed returns the elements that each group reads, followed by zeros. The value has a lane for each group. In a scan it
// does not depend on the step, so package loops computes what follows from it only once.
func (m *interpreter) readUsed(p *slidingProduct, x slidingOperand) *values.Value {
	s, here := m.state, m.state.Lanes
	offsets, sizes := nones(len(p.groups)*x.width), make([]int, len(p.groups))
	for g, used := range x.used {
		sizes[g] = used.size()
		for i := range sizes[g] {
			offsets[g*x.width+i] = x.offset(p.groups[g][0], used.from+i)
		}
	}
	defer func() { s.Lanes = here }()
	var elements *values.Value
	if here.IsScan() {
		s.Lanes = here.Parent
		elements = m.take(x.of, vectorSelection(s.Lanes, offsets))
	} else {
		m.trackSliding(p, x.strided)
		s.Lanes = &values.Lanes{Parent: here}
		for _, lanes := range p.groups {
			s.Lanes.ParentLane = append(s.Lanes.ParentLane, lanes[0])
		}
		elements = s.Take(x.of.value, vectorSelection(s.Lanes, offsets))
	}
	if slices.Min(sizes) < x.width {
		return s.Fill(elements.WithLengths(intsIn(s.Lanes, sizes)), 0)
	}
	return elements
}

// trackSliding is trackAccesses for a slice. Of the lanes that read an element, only the first and the last matter.
func (m *interpreter) trackSliding(p *slidingProduct, x *strided) {
	if m.probing || !m.tracked(x.of) {
		return
	}
	homes := m.state.Lanes.IndicesIn(x.of.lanes)
	track := func(lane int, fresh interval) {
		for i := fresh.from; i < fresh.to; i++ {
			m.trackAccess(x.of, homes[lane]*x.of.value.Size()+x.offset(lane, i), lane, reading)
		}
	}
	for _, lanes := range p.groups {
		backward := slices.Clone(lanes)
		slices.Reverse(backward)
		x.firstReads(lanes, track)
		x.firstReads(backward, track)
	}
}

// finitePart returns the result of readUsed with zeros for its infinite and NaN elements, and whether each lane's slice is
// free of them. An overflow in a forecast thus leaves the earlier results intact.
func (m *interpreter) finitePart(p *slidingProduct, x slidingOperand, used *values.Value) (tensor.Value, *values.Value) {
	elements := tensor.In(m.state.Trace, m.state.Tensor(used))
	if used.Known() && !slices.ContainsFunc(used.Numbers, func(y float64) bool { return math.IsNaN(y) || math.IsInf(y, 0) }) {
		return elements, values.Bool(true)
	}
	finite, counts := sliding.Finite(elements)
	before := m.takeInGroups(p, counts, func(g, l int) int { return x.local(g, l).from })
	after := m.takeInGroups(p, counts, func(g, l int) int { return x.local(g, l).to })
	return finite, m.state.Binary("==", before, after)
}

// takeInGroups returns an element of its group's vector for each lane. In a scan, vectors is that of the current run.
func (m *interpreter) takeInGroups(p *slidingProduct, vectors tensor.Value, index func(group, lane int) int) *values.Value {
	here := m.state.Lanes
	at := &values.Selection{Offsets: nones(here.Len()), Count: 1, PerLane: true, Type: syntax.Of(syntax.Real)}
	for g, lanes := range p.groups {
		for _, l := range lanes {
			at.Offsets[l] = index(g, l)
			if !here.IsScan() {
				at.Offsets[l] += g * vectors.Dim(-1)
			}
		}
	}
	return m.state.Take(m.state.Wrap(syntax.Of(syntax.Vector), []int{vectors.Size()}, nil, vectors.Reshape(-1)), at)
}
