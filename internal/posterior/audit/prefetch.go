package audit

import "github.com/drey-sampler/drey/internal/posterior/marginal"

// This file shortens the audit on many cores. Each round of starts, and then the scans, depend on the modes that are known
// by then, but usually those stay the same. So all of them run at once, and the rounds then find their results in a memo.

// prefetch runs the remaining starts and the scans, if more threads are idle than the required starts can use. optional is
// the budget of the other starts.
func (s *search) prefetch(optional int) {
	if s.Pool.Idle() < MinStarts {
		return
	}
	if s.memo == nil {
		s.memo = &marginal.Memo{}
	} else if s.prefetched == s.revision {
		return
	}
	s.prefetched = s.revision
	starts := func(from, to, total int) func(*search) {
		return func(s *search) {
			round(s, to-from, s.budget.Stage/2, total, func(s *search, i int) searchEnd { return s.fromDispersed(from - s.starts + i) })
		}
	}
	required := max(s.starts, MinStarts)
	marginal.Prefetch(s,
		func(s *search) { s.scaleProfiles(s.found[0]) },
		starts(s.starts, required, 2*s.budget.Stage),
		starts(required, MaxStarts, optional),
		func(s *search) { s.axisScans(s.found[0]) },
	)
}

// taskKey identifies a task in the memo.
type taskKey struct {
	name     string
	index    int
	from     *marginal.Normal
	revision int // 0 for a task that reads no inputs
}

// memoised is marginal.Memoised with the search's memo.
func memoised[T any](s *search, key taskKey, task func() T) T {
	return marginal.Memoised(s.Density, s.memo, key, task)
}

// inputs returns what tasks read and add may change.
func (s *search) inputs() []any {
	all := []any{s.Tighten, s.Quadratic}
	for _, o := range s.found {
		all = append(all, o.Mode)
	}
	return all
}
