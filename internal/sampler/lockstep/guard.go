package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
)

// This file guards against the loss of a mode. A replaced chain may have been a straggler, or the only witness of a
// mode with a low density and a large volume. So the replaced chains go on until they join the others or settle elsewhere.

const (
	// Stragglers first move alone, as long as one in homingShare joins the others in each round, or closes that share of its
	// gap in log density. A trajectory lasts a quarter period, but at most maxHomingSteps: half a period would take a chain
	// from one tail to the other.
	maxHomingSteps, homingShare, maxHomingRounds = 4, 4, 16
	// guards is the number of further ensembles. Each follows the chains that the one before has replaced.
	// One may follow only a single start to its end. So there are up to maxGuards, until minFollowed starts have been
	// followed or another mode is found. Twelve starts all lead to the same one of two equal modes once in 2,000 runs.
	guards, maxGuards, minFollowed = 3, 11, 12
	// A guard makes between minGuardRounds and maxGuardRounds, unless it joins the others.
	minGuardRounds, maxGuardRounds = 9, 60
	// From forecastRound on, a guard that rises too slowly to matter is dismissed.
	forecastRound = 15
	// guardSearch replaces firstSearch in a guard. Most have joined the others by then.
	guardSearch = 24
)

// box is an interval for each of the first elements of a vector.
type box []interval

type interval struct{ low, high float64 }

func (b box) contains(x []float64) bool {
	for k, in := range b {
		if !(x[k] >= in.low && x[k] <= in.high) {
			return false
		}
	}
	return true
}

// visited returns the range of the log density and of each coordinate in the recent rounds. It is widened by margin on
// both sides, so that a chain of the same mode soon lies within, however many coordinates there are.
func (e *ensemble) visited() (b box) {
	points := e.survivors()
	b = make(box, 1+e.Dim)
	e.pool.Ranges(len(b), func(from, to int) {
		for k := from; k < to; k++ {
			low, high := math.Inf(1), math.Inf(-1)
			for _, p := range points {
				low, high = min(low, p[k]), max(high, p[k])
			}
			more := float64((high - low) * margin(e.Dim))
			b[k] = interval{low - more, high + more}
		}
	})
	return b
}

// margin grows with the largest of dim normal numbers. The range of a hundred of them is about 5.
func margin(dim int) float64 {
	return max(0.05, float64((math.Sqrt(2*numeric.Log(float64(dim)))-1.8)/5))
}

// otherModes returns an ensemble in each mode to which the chains that e has replaced lead.
func (e *ensemble) otherModes() (found []*ensemble, err error) {
	known := []box{e.visited()}
	joins := func(p point) bool {
		return p == nil || slices.ContainsFunc(known, func(b box) bool { return b.contains(p) })
	}
	left, step, err := e.home(e.lost(joins), joins)
	main, matters := e.weigh(), false
	for k := 0; k < maxGuards && len(left) > 0 && err == nil; k++ {
		if k >= guards && (matters || e.Chains-len(left) >= minFollowed) {
			break
		}
		guard := e.newEnsemble(left, e.metric, step)
		guard.nextSearch = guardSearch
		var apart bool
		if apart, err = guard.settle(joins, main); apart {
			found, known = append(found, guard), append(known, guard.visited())
			matters = matters || guard.weigh().atMost(main) > modemass.Negligible
		}
		left = guard.lost(joins)
	}
	return found, err
}

// home moves chains under the ensemble's metric, each with a step size of its own, and returns those that have not joined,
// with their median step size. Most stragglers only lacked a good metric.
func (e *ensemble) home(chains []point, joins func(point) bool) (left []point, step float64, err error) {
	left = chains
	quarter, _ := e.stepRange()
	steps := slices.Repeat([]float64{e.step}, len(left))
	level := meanLogDensity(e.chains)
	for round, quick := 0, true; round < maxHomingRounds && quick && len(left) > 0; round++ {
		results, err := e.runTrajectories(left, func(i int) float64 { return steps[i] }, min(quarter, maxHomingSteps), true, e.metric)
		if err != nil {
			return nil, 0, err
		}
		from, before := left, steps
		left, steps = nil, nil
		nearer := 0
		for i, r := range results {
			next := min(2*before[i], e.step)
			if slices.Equal(r.end.position(), from[i].position()) {
				next = before[i] / 4
			}
			if joins(r.end) {
				nearer++
				continue
			}
			left, steps = append(left, r.end), append(steps, next)
			if gap := level - from[i].logDensity(); gap > 0 && (r.end.logDensity()-from[i].logDensity())*homingShare > gap {
				nearer++
			}
		}
		quick = nearer*homingShare >= len(from)
	}
	if len(left) == 0 {
		return nil, 0, nil
	}
	slices.Sort(steps)
	return left, steps[len(steps)/2], nil
}

// settle advances a guard until its log density has stopped rising, and reports whether it has stayed apart. Unless it is
// far too light it must also converge, or slow stragglers would be taken for a mode. Once a chain joins a known mode, its origin
// is known to lead there, and all chains of that origin are replaced.
func (e *ensemble) settle(joins func(point) bool, main weight) (apart bool, err error) {
	joined, lastJoin := make([]bool, len(e.rejected)), 0
	settled := func() bool {
		return e.round >= minGuardRounds && e.level() && (e.weigh().atMost(main) < modemass.RoughlyNegligible || e.round-lastJoin >= e.lag() && e.converged())
	}
	defer func() {
		for origin, has := range joined {
			if has {
				e.rejected[origin] = nil
			}
		}
	}()
	for e.round < maxGuardRounds && !settled() && !e.outOfReach(main) {
		results, err := e.move()
		if err != nil {
			return false, err
		}
		for i, r := range results {
			if joins(r.end) {
				joined[e.origins[i]], lastJoin = true, e.round+1
			}
		}
		stays := make([]bool, e.Chains)
		for i, origin := range e.origins {
			stays[i] = !joined[origin]
		}
		if !slices.Contains(stays, true) {
			return false, nil
		}
		e.update(results, stays)
	}
	return true, nil
}

// level reports whether the chains move, and their log mass has changed by no more than chance in the recent rounds.
func (e *ensemble) level() bool {
	return e.accepts() && e.spans() && math.Abs(e.rise()) < 1+float64(2*math.Sqrt(float64(e.Dim)/float64(e.Chains)))
}

// rise returns the change of the chains' mean log density over the recent rounds.
func (e *ensemble) rise() float64 {
	return meanLogDensity(e.chains) - meanLogDensity(e.recent(e.lag() + 1)[0].chains)
}

// outOfReach reports whether a guard would still lie far below the main mode after its last round, even if it rose twice as
// fast as it does.
func (e *ensemble) outOfReach(main weight) bool {
	if e.round < forecastRound || !e.accepts() {
		return false
	}
	forecast := 2 * max(0, e.rise()) * float64(maxGuardRounds-e.round) / float64(e.lag())
	return e.weigh().atMost(main)+forecast+e.largeGain() < modemass.RoughlyNegligible
}

// survivors returns the recent points of the chains, without those of the chains that they have replaced.
func (e *ensemble) survivors() (points []point) {
	rounds := e.recent(e.lag())
	for t, r := range rounds {
		for i, p := range r.chains {
			if round := e.round - (len(rounds) - 1 - t); round+1 >= e.replaced[i] {
				points = append(points, p)
			}
		}
	}
	return points
}

// lost returns the points at which chains were replaced and that are in no known mode, at most one for each chain.
func (e *ensemble) lost(joins func(point) bool) []point {
	all := slices.DeleteFunc(slices.Concat(e.outliers, e.rejected), joins)
	return all[:min(len(all), e.Chains)]
}
