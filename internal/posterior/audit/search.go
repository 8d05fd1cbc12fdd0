package audit

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/rng"
)

// This file orders the rounds of a search, and runs their tasks.

// The reasons why a search is no evidence against further modes.
var (
	errNoMode    = errors.New("the search for a mode did not converge within its budget")
	errUnchecked = errors.New("the searches for other modes did not converge")
)

// search is the state of an audit between its rounds.
type search struct {
	*marginal.Problem
	seed         uint64
	budget       Budget
	passes       *marginal.Density // all rows of tall data; otherwise nil
	onSubsample  bool
	repeatBudget int // if positive, it bounds profiles that only repeat those of a subsample
	counts       *countTerms
	correlations []int // the elements of the position that belong to correlation matrices

	found       []*optimum // the heaviest first
	unconfirmed []*optimum // modes for which there is evidence, but in which no search has ended

	starts            int  // dispersed ones so far
	scouts            int  // sent so far
	converged, failed int  // searches from those
	coarse            bool // a profile was cut short, a candidate could not be followed, or there are no Hessians
	fewAxes           bool // some coefficients were not scanned
	fewProfiles       bool // some coefficients were not profiled
	lacksRows         bool // the subsample may lack rows that make a mode

	memo       *marginal.Memo // nil unless prefetch has run
	revision   int            // counts the changes of inputs
	prefetched int            // the revision at the latest prefetch
}

// On returns a shallow copy for a task on another thread.
func (s search) On(d *marginal.Density) *search {
	s.Problem = s.Problem.On(d)
	return &s
}

// stream returns the random numbers of item i, for one of several uses.
func stream(seed uint64, i int, use uint32) vec.Random {
	return vec.Random{Stream: rng.NewStream(seed, uint32(i), use, rng.PurposeInit, 0)}
}

// round runs n tasks of at most each gradients, and returns their results. It leaves out the last ones once the others have
// taken total gradients. A task that reaches its limit sees a density that is NaN.
func round[T any](s *search, n, each, total int, task func(*search, int) T) []T {
	return marginal.CollectUntil(s, n, total, func(s *search, i int) (result T) {
		s.Limited(each, func() { result = task(s, i) })
		return result
	})
}

// begin finds a first mode in a problem, from the user's first start if there is one, and reports whether it did.
func (s *search) begin(p *marginal.Problem, given [][]float64) bool {
	s.Problem = p
	s.coarse = p.Diagonal
	var m *marginal.Mode
	fromUser := false
	if err := s.Limited(s.budget.Stage, func() {
		if len(given) > 0 {
			m = s.Search(s.GuessAt(given[0]), nil)
		}
		if fromUser = m != nil; !fromUser {
			m = s.FindMode()
		}
	}); err != nil {
		return false
	}
	first := s.add(m)
	if first == nil {
		return false
	}
	first.hit(m.Via)
	if fromUser {
		first.preference = userPreference
	}
	return true
}

// explore searches for the other modes. given has the user's starts that have not been followed.
func (s *search) explore(given [][]float64) {
	for _, o := range s.follow(s.guessesAt(given)) {
		if o != nil {
			o.preference = userPreference
		}
	}
	s.rank()
	s.disperse()
	s.scan()
	s.memo = nil
	s.scout(MinStarts, s.budget.Scouts)
}

// scan looks around the heaviest mode where dispersed starts rarely lead, until that finds no heavier one.
func (s *search) scan() {
	for began := s.Count; !s.found[0].scanned && s.Err == nil; {
		if s.Count-began > s.budget.Stage {
			s.coarse = true
			return
		}
		best := s.found[0]
		best.scanned = true
		s.followProfiles(best)
		s.follow(s.scanAxes(best))
	}
}

// guessesAt returns a guess at each point, which is in the coordinates of the structure.
func (s *search) guessesAt(points [][]float64) (guesses []*marginal.Normal) {
	for _, point := range points {
		guesses = append(guesses, s.GuessAt(point))
	}
	return guesses
}

// follow searches from each guess, and returns the mode that it leads to, or nil.
func (s *search) follow(guesses []*marginal.Normal) []*optimum {
	reached := make([]*optimum, len(guesses))
	for i, m := range round(s, len(guesses), s.budget.Stage/2, s.budget.Stage, func(s *search, i int) *marginal.Mode {
		if s.FitsFromAfar() { // Newton's method is then cheap, and less likely to step over a small mode
			return s.unlessCut(s.Search(guesses[i], s.isKnown))
		}
		return s.locate(guesses[i])
	}) {
		reached[i] = s.add(m)
	}
	s.coarse = s.coarse || slices.Contains(reached, nil)
	return reached
}

// locate climbs from a guess to a mode, or into a known one, which then has only its Normal. It returns nil if it fails.
func (s *search) locate(guess *marginal.Normal) *marginal.Mode {
	return memoised(s, taskKey{name: "locate", from: guess, revision: s.revision}, func() *marginal.Mode { return s.ascend(guess) })
}

// ascend implements locate.
func (s *search) ascend(guess *marginal.Normal) *marginal.Mode {
	if len(s.found) == 0 || s.Diagonal {
		return s.unlessCut(s.Search(guess, s.isKnown))
	}
	ascent := s.NewAscent(s.found[0].Mode, -1, slack)
	at := ascent.At(guess, guess.Theta)
	if !numeric.IsFinite(at.Value) {
		return s.unlessCut(s.Search(guess, s.isKnown))
	}
	at, known := s.rise(ascent, at)
	if known {
		return s.unlessCut(&marginal.Mode{Normal: at.Normal})
	}
	return s.unlessCut(s.Climb(at.Normal, s.isKnown))
}

// rise steps uphill from a point, and reports whether that has ended in a known mode.
func (s *search) rise(ascent *marginal.Ascent, at marginal.Point) (_ marginal.Point, known bool) {
	if !numeric.IsFinite(at.Value) {
		return at, false
	}
	rising := true
	for i := 0; rising && i < maxAscent; i++ {
		if s.isKnown(at.Normal) {
			return at, true
		}
		at, rising = ascent.Step(at, searchGain)
	}
	light := s.basin(at.Normal)
	return at, light != nil && !light.Saddle && !rising
}

// unlessCut returns m, or nil if the search for it has reached its limit. It may then be no mode.
func (s *search) unlessCut(m *marginal.Mode) *marginal.Mode {
	if s.Err != nil {
		return nil
	}
	return m
}

// verdict returns why the search is no evidence against further modes, or nil. A start that fails has checked nothing.
func (s *search) verdict() error {
	switch {
	case len(s.found) == 0:
		return errNoMode
	case s.converged < min(max(MinStarts/2, s.failed), MinStarts):
		return errUnchecked
	}
	return nil
}
