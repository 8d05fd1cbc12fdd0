package stan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file limits the padding in a nest whose inner lengths are skewed, as when a few customers have most of the
// purchases. It is the bucketing of sequence models: the outermost loop becomes one scan for each bucket of iterations
// with similar lengths. That reorders the iterations, which reorder.go checks. If they depend on each other, the nest
// is coalesced (coalesce.go). Failing that, the buckets are ranges of iterations, which still isolates a few long ones.
//
// Where an operation can't be padded, independent iterations are bucketed by their exact sizes.

const (
	// Each bucket is a copy of the body. The alternative to those of exact sizes is a copy for each iteration.
	maxBuckets, maxExactBuckets = 8, maxUnrolled
	// stepOverhead is the fixed cost of a step of an inner loop, in the subjects that it could compute instead.
	stepOverhead = 2
)

// A nest is bucketed if that divides its padded steps by minBucketGain, and each bucket must save minBucketSaving of
// them. Tests lower both.
var minBucketGain, minBucketSaving = 2.0, 2048

// bucketing runs an outermost loop.
type bucketing struct {
	loop    *scan
	order   *reordering // nil if the iterations must stay in order
	buckets int
	current *scan // the loop or bucket that is being analysed
	skewed  *scan // the last inner loop that the analysis of the whole loop has met
}

// newBuckets is raised as a panic when the analysis of a scan finds that these sets of its steps should replace it.
type newBuckets [][]int

// runOutermost traces a loop that is in no other, in buckets if that saves much padding.
func (l *scan) runOutermost(reason string) {
	undo, b := l.m.undoPoint(), &bucketing{loop: l, order: &reordering{}, buckets: 1}
	if b.run(reason) {
		return
	}
	if undo(); b.skewed != nil && l.coalesce(b.skewed, reason) {
		return
	}
	undo()
	(&bucketing{loop: l, buckets: 1}).run(reason)
}

// run reports false if the order of the buckets would violate a dependence.
func (b *bucketing) run(reason string) bool {
	m := b.loop.m
	first := len(m.terms)
	b.loop.number = m.watcher.next()
	for pending := []*scan{b.loop}; len(pending) > 0; {
		l := pending[0]
		vars, parts := b.analyse(l)
		if pending = append(parts, pending[1:]...); parts != nil {
			continue
		}
		if l == b.loop || b.order == nil {
			l.emit(vars, reason)
		} else if !b.order.run(l, vars, func() { l.emit(vars, reason) }) {
			return false
		}
	}
	if b.buckets > 1 {
		m.terms = append(m.terms[:first:first], m.mergeObservations(m.terms[first:])...)
	}
	return true
}

// analyse returns the accesses of a scan, or else the scans that should replace it.
func (b *bucketing) analyse(l *scan) (vars []recorded, parts []*scan) {
	undo, outer := l.m.undoPoint(), l.m.bucketing
	l.m.bucketing, b.current = b, l
	defer func() {
		l.onPadding, l.m.bucketing = nil, outer
		r := recover()
		buckets, ok := r.(newBuckets)
		if !ok && r != nil {
			panic(r)
		}
		if ok {
			undo()
			b.buckets += len(buckets) - 1
		}
		for _, steps := range buckets {
			parts = append(parts, l.subset(steps))
		}
	}()
	l.onPadding = func(longest []int, copies int) {
		if buckets := bucketsOf(longest, copies, b.order != nil, maxBuckets-b.buckets+1); buckets != nil {
			panic(newBuckets(buckets))
		}
	}
	return l.analyseBySize(), nil
}

// splitBySize panics with buckets of equal sizes, if those would avoid an error. It does nothing if b is nil.
func (b *bucketing) splitBySize(e *values.VectorizeError) {
	if b == nil || e.Sizes == nil || b.order == nil || !b.loop.mayBeIndependent {
		return
	}
	if buckets := groupEqual(sizesPerLane(e, b.current.lanes)); len(buckets) > 1 && b.buckets+len(buckets) <= maxExactBuckets {
		panic(newBuckets(buckets))
	}
}

// groupEqual returns the indices of each distinct size, the largest first.
func groupEqual(sizes []int) (groups [][]int) {
	bySize := map[int][]int{}
	for i, size := range sizes {
		bySize[size] = append(bySize[size], i)
	}
	for _, size := range slices.Backward(slices.Sorted(maps.Keys(bySize))) {
		groups = append(groups, bySize[size])
	}
	return groups
}

// subset returns the scan of some steps of an outermost loop.
func (l *scan) subset(steps []int) *scan {
	part := &scan{m: l.m, pos: l.pos, body: l.body, loop: l.loop, counts: []int{len(steps)}, splittable: l.splittable, number: l.number}
	if part.bucket = steps; l.bucket != nil {
		part.bucket = pick(l.bucket, steps)
	}
	for _, k := range l.known {
		own := *k
		if len(k.steps) > 0 {
			own.steps = pick(k.steps, steps)
		}
		part.known = append(part.known, &own)
	}
	return part
}

func pick[T any](list []T, at []int) []T {
	out := make([]T, len(at))
	for k, i := range at {
		out[k] = list[i]
	}
	return out
}

// scanInOtherBucket reports whether a loop in a bucket has been an inner scan before. It is then not unrolled where it
// is short, so that all buckets make the same observations. The longest bucket is traced first.
func (m *interpreter) scanInOtherBucket(loop syntax.Statement) bool {
	return m.state.Lanes.Outermost().Bucket != nil && m.innerScans[loop.Position()]
}

// announce notes that an inner loop becomes a scan, which may make the outermost loop start again in buckets.
func (l *scan) announce() {
	if lanes := l.m.state.Lanes; lanes != nil {
		if b := l.m.bucketing; b != nil && lanes == b.loop.lanes {
			b.skewed = l
		}
		l.m.innerScans[l.pos] = true
		lanes.AnnouncePadding(func(lane int) int { return l.counts[lane] })
	}
}

// bucketsOf partitions steps into at most limit ascending lists, or returns nil if that saves too little. Step i has
// the given number of copies of an inner loop, of length longest[i]. It greedily makes the best cut, as a regression tree does.
func bucketsOf(longest []int, copies int, reorder bool, limit int) [][]int {
	steps, needed := make([]int, len(longest)), 0
	for i, n := range longest {
		steps[i], needed = i, needed+n*copies
	}
	whole := paddedCost(len(longest)*copies, slices.Max(longest))
	if minBucketGain*float64(needed) > float64(whole) {
		return nil
	}
	if reorder {
		slices.SortStableFunc(steps, func(i, j int) int { return cmp.Compare(longest[j], longest[i]) })
	}
	buckets, cost := [][]int{steps}, whole
	for len(buckets) < limit {
		best, bestAt, bestSaving := 0, 0, 0
		for k, bucket := range buckets {
			if at, saving := bestCut(pick(longest, bucket), copies); saving > bestSaving {
				best, bestAt, bestSaving = k, at, saving
			}
		}
		if bestSaving < max(minBucketSaving, cost/10) {
			break
		}
		buckets, cost = slices.Replace(buckets, best, best+1, buckets[best][:bestAt], buckets[best][bestAt:]), cost-bestSaving
	}
	if len(buckets) == 1 || minBucketGain*float64(cost) > float64(whole) {
		return nil
	}
	for _, bucket := range buckets {
		slices.Sort(bucket)
	}
	return buckets
}

func paddedCost(runs, length int) int { return (runs + stepOverhead) * length }

// bestCut returns where to cut a list of lengths in two so that the cost falls most, and by how much.
func bestCut(lengths []int, copies int) (at, saving int) {
	n, after := len(lengths), slices.Clone(lengths)
	for i := n - 2; i >= 0; i-- {
		after[i] = max(after[i], after[i+1])
	}
	for i, before := 1, 0; i < n; i++ {
		before = max(before, lengths[i-1])
		if s := paddedCost(n*copies, after[0]) - paddedCost(i*copies, before) - paddedCost((n-i)*copies, after[i]); s > saving {
			at, saving = i, s
		}
	}
	return at, saving
}
