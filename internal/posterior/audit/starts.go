package audit

import "github.com/drey-sampler/drey/internal/posterior/marginal"

// This file makes the multistart search.

// disperse searches from dispersed starts. The rounds double, so that later searches can stop where earlier ones did.
func (s *search) disperse() {
	for began := s.Count; s.starts < MaxStarts && s.Err == nil; {
		allowed := s.optionalStarts()
		if s.converged < MinStarts && s.failed < 2*MinStarts {
			allowed = 2 * s.budget.Stage
		}
		left := allowed - (s.Count - began)
		if left <= 0 {
			return
		}
		s.prefetch(min(left, s.optionalStarts()-(s.Count-began)))
		count := min(max(1, s.starts), MaxStarts-s.starts)
		for _, end := range round(s, count, s.budget.Stage/2, left, (*search).fromDispersed) {
			s.starts++
			o := s.add(end.mode)
			if o == nil {
				s.failed++
				continue
			}
			s.converged++
			o.hit(end.meanField)
		}
	}
}

// optionalStarts returns the budget of all starts, once the required ones are made.
func (s *search) optionalStarts() int {
	if len(s.found) > 1 { // where there are two modes there may be more
		return max(s.budget.Optional, s.budget.Stage/2)
	}
	return s.budget.Optional
}

// searchEnd is the result of a search from a dispersed start.
type searchEnd struct {
	mode      *marginal.Mode   // as from locate
	meanField *marginal.Normal // a new optimum of the mean-field bound on its way, or nil
}

// dispersal describes start i. Modes often differ only in a sign, so some starts have the opposite signs of the heaviest. In
// other units, the counterpart is a start on the mode's far side.
func (s *search) dispersal(i int) (d marginal.Dispersal) {
	switch {
	case i%(2*MinStarts) == 0:
		d.AvoidSigns = true
	case i%2 == 0 || s.staysNear():
		return d
	case i == 1:
		d.Reflect = 1
	default:
		d.Reflect = 0.5
	}
	d.Known = s.found[0].Normal
	return d
}

// fromDispersed is task i of such a round.
func (s *search) fromDispersed(i int) searchEnd {
	i += s.starts
	d := s.dispersal(i)
	guess := memoised(s, taskKey{name: "start", index: i, from: d.Known}, func() *marginal.Normal {
		return s.Dispersed(stream(s.seed, i, 0), d)
	})
	if guess == nil {
		return searchEnd{}
	}
	if s.Diagonal || s.FitsFromAfar() {
		return searchEnd{mode: s.locate(guess)}
	}
	guess, converged := s.meanField(guess)
	if !converged {
		return searchEnd{mode: s.locate(guess)}
	}
	// The rest of the way takes Hessians, and is known if an earlier search has passed here.
	for _, o := range s.found {
		for _, earlier := range o.meanFields {
			if o.beside(earlier, 0).Within(guess.Theta, sameMode) && s.connected(earlier, guess) {
				return searchEnd{mode: &marginal.Mode{Normal: o.Normal}}
			}
		}
	}
	return searchEnd{mode: s.locate(guess), meanField: guess}
}

// meanField is MeanField, memoised.
func (s *search) meanField(guess *marginal.Normal) (_ *marginal.Normal, converged bool) {
	type result struct {
		end       *marginal.Normal
		converged bool
	}
	r := memoised(s, taskKey{name: "mean field", from: guess}, func() (r result) {
		r.end, r.converged = s.MeanField(guess, marginal.MaxQuasiNewton)
		return r
	})
	return r.end, r.converged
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
