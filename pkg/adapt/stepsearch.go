package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// maxTrials bounds the search. Every trial but the first doubles or halves the step size.
const maxTrials = 100

// StepSizeSearch is the state of a search for an initial step size: the next trial's step size f[] and number i32[],
// whether the step size is growing, and whether the search has ended, bool[] each.
type StepSizeSearch struct {
	StepSize, Trial, Up, Found tensor.Value
}

// Search doubles or halves the step size until the acceptance probability of one leapfrog step crosses the target, and
// restarts dual averaging from there. fall returns the decrease in energy f[], never NaN, over one leapfrog step of the
// given size f[], with a fresh momentum for each trial i32[]. An improper density may drive the step size above 1e7,
// where Stan gives up, and a discontinuous one toward 0. Source: Stan, base_hmc.hpp, init_stepsize; Hoffman & Gelman
// (2014), algorithm 4.
func (a Adaptation) Search(s State, fall func(trial, stepSize tensor.Value) tensor.Value) State {
	end := tensor.While(a.BeginSearch(s), StepSizeSearch.Continues,
		func(q StepSizeSearch) StepSizeSearch { return a.Try(q, fall(q.Trial, q.StepSize)) })
	return a.EndSearch(s, end)
}

// BeginSearch returns a search before its first trial.
func (a Adaptation) BeginSearch(s State) StepSizeSearch {
	no := tensor.In(s.StepSize, false)
	return StepSizeSearch{s.StepSize, tensor.In(s.StepSize, 0), no, no}
}

// Continues reports whether another trial is needed.
func (q StepSizeSearch) Continues() tensor.Value { return q.Found.Not().And(q.Trial.Lt(maxTrials)) }

// Try advances the search, given the decrease in energy of the current trial.
func (a Adaptation) Try(q StepSizeSearch, fall tensor.Value) StepSizeSearch {
	threshold := tensor.In(q.StepSize, a.Step.TargetAcceptanceRate).Log()
	first := q.Trial.Eq(0)
	accepts := fall.Gt(threshold)
	up := first.And(accepts).Or(first.Not().And(q.Up))
	found := accepts.Ne(up) // never on the first trial
	factor := tensor.Select(first.Or(found), 1.0, tensor.Select(up, 2.0, 0.5))
	return StepSizeSearch{q.StepSize.Mul(factor), q.Trial.Add(1), up, found}
}

// EndSearch returns the state after a search.
func (a Adaptation) EndSearch(s State, q StepSizeSearch) State {
	s.StepSize = q.StepSize
	s.Step = a.Step.Init(q.StepSize)
	return s
}
