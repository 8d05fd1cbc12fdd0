package audit

import "github.com/drey-sampler/drey/internal/sampler/marginal"

// This file makes the multistart search.

// disperse searches from dispersed starts. The rounds double, so that later searches can stop in the modes of earlier ones.
func (s *search) disperse() {
	for began := s.Count; s.starts < MaxStarts && s.Err == nil; {
		allowed := s.budget.Optional
		lacking := s.converged < minStarts && s.failed < 2*minStarts
		if lacking || len(s.found) > 1 { // where there are two modes there may be more
			allowed = s.budget.Stage
		}
		left := allowed - (s.Count - began)
		if left <= 0 {
			return
		}
		count := min(max(minStarts, s.starts), MaxStarts-s.starts)
		for _, m := range round(s, count, s.budget.Stage/searchesPerBudget, left, (*search).fromDispersed) {
			s.starts++
			if o := s.add(m); o != nil {
				o.hits++
				s.converged++
			} else {
				s.failed++
			}
		}
	}
}

// fromDispersed is task i of such a round. Modes often differ only in a sign, so the first start has the opposite signs of
// the heaviest.
func (s *search) fromDispersed(i int) *marginal.Mode {
	var avoid *marginal.Normal
	if i == 0 {
		avoid = s.found[0].Normal
	}
	guess := s.Dispersed(stream(s.seed, s.starts+i, 0), avoid)
	if guess == nil {
		return nil
	}
	return s.locate(guess)
}

// incomplete reports whether the searches suggest that a heavier mode has yet to be found.
func (s *search) incomplete() bool {
	singletons := 0
	for _, o := range s.found {
		if o.hits == 1 {
			singletons++
		}
	}
	return singletons >= minSingletons && float64(s.found[0].hits) < max(2, minAttraction*float64(s.converged))
}
