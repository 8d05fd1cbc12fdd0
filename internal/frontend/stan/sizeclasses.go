package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file lets a scan use matrices whose order differs between its steps, as a Kalman filter with missing observations
// does. Steps of equal sizes form a class. The body is traced once for each class, under the condition that the step
// belongs to it. Shapes are static, so there can't be fewer copies.

const (
	// An outermost loop of at most minSplitSteps iterations is unrolled instead.
	minSplitSteps = 32
	// Up to maxSelectedClasses, every step computes all classes, which is vectorized better than branches are.
	maxSelectedClasses = 3
)

// maxClasses limits the copies of the body. With more, unrolling makes few more copies, and needs no tables.
func (l *scan) maxClasses() int { return max(minSplitSteps, min(l.total(), maxUnrolled)/4) }

// analyseBySize is analyse. If the scan may be split, it refines the classes until the sizes in each are equal.
func (l *scan) analyseBySize() []recorded {
	for {
		if vars, done := l.analyseOrSplit(); done {
			return vars
		}
	}
}

// analyseOrSplit is one attempt of analyseBySize.
func (l *scan) analyseOrSplit() (vars []recorded, done bool) {
	undo := l.m.undoPoint()
	defer func() {
		if done {
			return
		}
		r := recover()
		e, ok := r.(*values.VectorizeError)
		if ok {
			l.m.bucketing.splitBySize(e)
		}
		if !ok || !l.splittable || e.Sizes == nil || !l.split(e) {
			panic(r)
		}
		undo()
	}()
	return l.analyse(), true
}

// split refines the classes by the sizes in an error, and reports whether that gave more classes, but not too many.
func (l *scan) split(e *values.VectorizeError) bool {
	sizes := sizesPerLane(e, l.lanes)
	if sizes == nil {
		return false
	}
	if l.class == nil {
		l.class, l.classes = make([]int, len(sizes)), 1
	}
	before := l.classes
	var seen [][2]int // the old class and the size, for each new class
	for i, size := range sizes {
		if size < 0 { // the step does not reach the statement
			continue
		}
		key := [2]int{l.class[i], size}
		k := slices.Index(seen, key)
		if k < 0 {
			if k, seen = len(seen), append(seen, key); before+k > l.maxClasses() {
				return false
			}
		}
		if k > 0 { // the first size keeps the class, since only one class was running
			l.class[i], l.classes = before+k-1, max(l.classes, before+k)
		}
	}
	return l.classes > before
}

// forEachClass runs the body for the steps of each class in turn. running is 1 in the steps that are not padding.
func (l *scan) forEachClass(running *values.Value, body func() outcome) {
	m, members := l.m, make([]*values.Value, l.classes)
	for class := range members {
		members[class] = &values.Value{Type: running.Type, Lanes: running.Lanes, Numbers: make([]float64, len(l.class))}
	}
	for i, class := range l.class {
		members[class].Numbers[i] = running.Numbers[i]
	}
	run := func(member *values.Value) {
		m.ifConvert(member, m.withActive(member, true, body), func() outcome { return outcome{} })
	}
	if l.classes > maxSelectedClasses && !m.state.Placeholder.IsValid() && m.watcher == nil {
		m.switchOn(members, run)
		return
	}
	for _, member := range members {
		run(member)
	}
}

// sizesPerLane returns the size that an error reports for each of the lanes, or -1 where it has none. It returns nil if
// the size varies within a lane.
func sizesPerLane(e *values.VectorizeError, lanes *values.Lanes) []int {
	sizes := slices.Repeat([]int{-1}, lanes.Len())
	switch {
	case e.Lanes.Within(lanes):
		for l, i := range e.Lanes.IndicesIn(lanes) {
			if e.Sizes[l] >= 0 && sizes[i] >= 0 && sizes[i] != e.Sizes[l] {
				return nil
			}
			sizes[i] = max(sizes[i], e.Sizes[l])
		}
	case lanes.Within(e.Lanes):
		for i, l := range lanes.IndicesIn(e.Lanes) {
			sizes[i] = e.Sizes[l]
		}
	default:
		return nil
	}
	return sizes
}
