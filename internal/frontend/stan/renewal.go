package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file computes a sliding dot product (sliding.go) in a scan that also fills its series, as in the renewal equation
// x[t] = R[t] * dot_product(head(x, t - 1), tail(w, t - 1)). The series stays in consecutive slots of a fixed window. A step
// multiplies a dynamic slice of those with one of the padded kernel, and masks the terms that it lacks.

// renewalState is the extra carry of such a scan. Package loops moves whatever it can out of a scan, and would store the
// slices of all steps to do so. Operations that depend on one carry and feed another must stay inside.
type renewalState struct {
	step tensor.Value // counts the steps
	sum  tensor.Value // of the dot products; nothing uses it, so it is removed later
}

// renewal returns the product, or nil unless the innermost scan assigns to the series and reads one more element in each step.
func (m *interpreter) renewal(p *slidingProduct) *values.Value {
	s, x, v := m.state, p.series, p.series.of
	if !s.Lanes.IsScan() || s.Lanes.Bucket != nil || v.lanes != s.Lanes { // reordering buckets needs a record of all reads
		return nil
	}
	reads := p.firstReads()
	switch {
	case reads == nil:
		return nil
	case v.record != nil && v.record.addSeries(reads, x.step):
		m.readUsed(p, p.kernel)
		return s.Wrap(syntax.Of(syntax.Real), nil, s.Lanes, s.Placeholder)
	case v.window == nil || v.window.seriesStride != x.step:
		return nil
	}
	slots := make([]int, len(p.groups))
	for run, used := range x.used {
		if used.size() > 0 {
			slots[run] = v.window.slotOfSeries(run, x.offset(p.groups[run][0], used.from), used.size())
		}
	}
	return s.Wrap(syntax.Of(syntax.Real), nil, s.Lanes, m.renewalStep(p, slots))
}

// firstReads returns, for each step, the offset and the number of the elements of the series that no earlier step reads. It
// returns nil unless that is one element in all steps but the first of a run.
func (p *slidingProduct) firstReads() *values.Selection {
	x := p.series
	reads := &values.Selection{Offsets: make([]int, 2*len(x.length)), Count: 2, PerLane: true}
	for _, lanes := range p.groups {
		x.firstReads(lanes, func(l int, fresh interval) {
			reads.Offsets[2*l] = x.offset(l, fresh.from)
			reads.Offsets[2*l+1] += fresh.size()
		})
		if slices.ContainsFunc(lanes, func(l int) bool { return l != lanes[0] && reads.Offsets[2*l+1] != 1 }) {
			return nil
		}
	}
	if !slices.ContainsFunc(p.groups, func(lanes []int) bool { return len(lanes) >= minSliding }) {
		return nil
	}
	return reads
}

// renewalStep traces the product. slots has, for each run, the first slot of the series.
func (m *interpreter) renewalStep(p *slidingProduct, slots []int) tensor.Value {
	s, v := m.state, p.series.of
	series, width := v.value.Traced, slices.Max(p.series.length)
	if 2*width > series.Size() { // the adjoint of a slice takes two passes, and that of the whole window one
		width = series.Size()
	}
	first := func(run, l int) int { return slots[run] + p.series.local(run, l).from }
	start := func(run, l int) int { return min(first(run, l), v.window.slots-width) }
	skipped := func(run, l int) int { return first(run, l) - start(run, l) }
	if width < series.Size() {
		series = series.DynamicSlice([]any{s.Indices(m.perStep(p, start), 0)}, width)
	}

	padded := tensor.In(s.Trace, s.Tensor(m.readUsed(p, p.kernel))).Pad(0.0, []int{width}, []int{width})
	shift := m.perStep(p, func(run, l int) int { return width + p.kernel.local(run, l).from - skipped(run, l) })
	kernel := padded.DynamicSlice([]any{s.Indices(shift, 0)}, width)

	// The masks are slices too, which keeps the step one fused loop.
	terms := series.Mul(kernel)
	upper := tensor.In(s.Trace, tensor.Iota(tensor.I32, 0, 2*width)).Ge(width)
	from := func(position *values.Value) tensor.Value {
		return upper.DynamicSlice([]any{tensor.In(s.Trace, width).Sub(s.Indices(position, 0))}, width)
	}
	if begin := m.perStep(p, skipped); slices.Max(begin.Numbers) > 0 {
		terms = tensor.Select(from(begin), terms, 0.0)
	}
	end := m.perStep(p, func(run, l int) int { return skipped(run, l) + p.series.length[l] })
	terms = tensor.Select(from(end), 0.0, terms)

	order := tensor.SumLanes
	if len(p.groups) > 1 { // the runs will be vectorized, and fill the lanes
		order = tensor.SumIndex
	}
	dot := tensor.Emit(tensor.OpReduceSum, &tensor.Attr{Axis2: 1, Order: order}, terms)
	v.renewal.sum = v.renewal.sum.Add(dot)
	return dot
}

// perStep returns a known int for each step, which is 0 where the slices are empty, and is looked up by renewalState.step.
// Inactive steps repeat another run, so that runs of different lengths can share one table.
func (m *interpreter) perStep(p *slidingProduct, f func(run, lane int) int) *values.Value {
	lanes := *m.state.Lanes
	lanes.Step = p.series.of.renewal.step
	table, shared := make([]int, lanes.Len()), make([]int, lanes.Steps())
	for run, group := range p.groups {
		for _, l := range group {
			table[l] = f(run, l)
			shared[l%len(shared)] = table[l]
		}
	}
	for l := range table {
		if !lanes.IsActive(l) {
			table[l] = shared[l%len(shared)]
		}
	}
	return intsIn(&lanes, table)
}
