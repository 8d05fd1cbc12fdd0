package formula

import (
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/regress"
)

// The risk sets of right-censored times, and Breslow's estimate of the baseline hazard with Efron's correction for ties
// (Therneau & Grambsch 2000, Modeling Survival Data, sections 3.3 and 10.2). A stored run rebuilds its model from these
// numbers, so they must not change, and must have the same bits on every machine.

// riskSets says which rows are at risk at each event time. The event times of all strata are numbered in one sequence.
type riskSets struct {
	start, end float64   // of the follow-up
	bounds     []int     // stratum k has the event times from bounds[k] to bounds[k+1]-1
	sizes      []int     // the number of rows in each stratum
	times      []float64 // by event time
	tied       []int     // the number of events at each
	weight     []float64 // their mean weight

	from, to []int // row i is at risk at the event times from from[i] to to[i]-1
	event    []bool
	weights  []float64
}

// riskSetsOf returns the risk sets of a response.
func (b *builder) riskSetsOf(o *response, strata *column) *riskSets {
	exit, entry := o.column.numbers, b.entryTimes(o)
	s := &riskSets{end: slices.Max(exit), weights: b.constantColumn(1), bounds: []int{0}, sizes: make([]int, len(strata.levels))}
	if n := o.additions["weights"]; n != nil {
		b.require(b.number(n.soleArgument()), n.soleArgument(), nonNegative, "a weight")
		s.weights = b.compute(b.number(n.soleArgument()), n)
	}
	events := make([][]float64, len(strata.levels))
	for i, code := range b.censoringOf(o) {
		if s.event = append(s.event, code == 0 && s.weights[i] > 0); s.event[i] {
			events[int(strata.numbers[i])] = append(events[int(strata.numbers[i])], exit[i])
		}
	}
	for _, times := range events {
		s.addStratum(times)
	}
	if len(s.times) == 0 {
		fail(o.node.at, "%s is censored in all rows: family cox needs at least one event", o.node)
	}
	s.tied, s.weight = make([]int, len(s.times)), make([]float64, len(s.times))
	for i, k := range strata.numbers {
		s.sizes[int(k)]++
		s.from, s.to = append(s.from, s.bounds[int(k)]), append(s.to, s.after(int(k), exit[i]))
		if entry != nil {
			s.from[i] = min(s.after(int(k), entry[i]), s.to[i])
		}
		if last := s.to[i] - 1; s.event[i] && s.from[i] > last {
			fail(o.node.at, "%s has an event at %v, but enters at %v: the stop time must be after the start time",
				o.column.rowName(i), exit[i], entry[i])
		} else if s.event[i] {
			s.tied[last]++
			s.weight[last] += (s.weights[i] - s.weight[last]) / float64(s.tied[last])
		}
	}
	if entry != nil {
		s.start = max(0, slices.Min(entry))
	}
	return s
}

// entryTimes returns the time at which each row enters the risk set, or nil without delayed entry.
func (b *builder) entryTimes(o *response) []float64 {
	if n := o.additions["trunc"]; n != nil {
		if lower := n.arguments(0, "lb", "ub")["lb"]; lower != nil && lower.String() != "-Inf" {
			return b.compute(b.number(lower), lower)
		}
	}
	return nil
}

// reached reports whether an event time is before t or tied with it.
func reached(event, t float64) bool { return event*(1-regress.TieTolerance) <= t }

func (s *riskSets) addStratum(events []float64) {
	first := len(s.times)
	for _, t := range slices.Sorted(slices.Values(events)) {
		if len(s.times) == first || !reached(t, s.times[len(s.times)-1]) {
			s.times = append(s.times, t)
		}
	}
	s.bounds = append(s.bounds, len(s.times))
}

// after returns the first event time of a stratum that is later than t.
func (s *riskSets) after(stratum int, t float64) int {
	first := s.bounds[stratum]
	return first + sort.Search(s.bounds[stratum+1]-first, func(j int) bool { return !reached(s.times[first+j], t) })
}

// risks returns the weighted hazard ratio of each row for a linear predictor.
func (s *riskSets) risks(eta []float64) []float64 {
	const extreme = 30 // keeps the sums finite
	out, mean := make([]float64, len(eta)), numeric.Mean(eta)
	for i, x := range eta {
		out[i] = s.weights[i] * numeric.Exp(max(-extreme, min(x-mean, extreme)))
	}
	return out
}

// riskSums are sums of a value of each row, for each event time: over the rows at risk, and over its events.
type riskSums struct{ atRisk, events []float64 }

func (s *riskSets) sum(x []float64) riskSums {
	out := riskSums{make([]float64, len(s.times)), make([]float64, len(s.times))}
	entering := make([]float64, len(s.times))
	for i, v := range x {
		if s.from[i] < s.to[i] {
			out.atRisk[s.to[i]-1] += v
			entering[s.from[i]] += v
		}
		if s.event[i] {
			out.events[s.to[i]-1] += v
		}
	}
	for k, first := range s.bounds[:len(s.bounds)-1] {
		for j := s.bounds[k+1] - 2; j >= first; j-- {
			out.atRisk[j] += out.atRisk[j+1] - entering[j+1]
		}
	}
	return out
}

// remaining is Efron's approximation of the sum over the risk set of event time j, once a share of its events is gone.
func (r riskSums) remaining(j int, gone float64) float64 {
	return r.atRisk[j] - float64(gone*r.events[j])
}

// eachEvent calls f for each event, with its event time, the fraction of the tied events that precede it, and the
// sum of the hazard ratios over its risk set.
func (s *riskSets) eachEvent(risks []float64, f func(j int, gone, total float64)) {
	sums := s.sum(risks)
	for j, n := range s.tied {
		sums.atRisk[j] = max(sums.atRisk[j], sums.events[j]) // despite rounding
		for i := range n {
			gone := float64(i) / float64(n)
			f(j, gone, sums.remaining(j, gone))
		}
	}
}

// jumps returns Step.Jump and Step.Tied of each event time.
func (s *riskSets) jumps(risks []float64) (jump, tied []float64) {
	jump, tied = make([]float64, len(s.times)), make([]float64, len(s.times))
	s.eachEvent(risks, func(j int, gone, total float64) {
		jump[j] += s.weight[j] / total
		tied[j] += s.weight[j] * (1 - gone) / total
	})
	return jump, tied
}

// baseline returns the estimate of the baseline hazard at the mean of a linear predictor, divided into pieces.
func (s *riskSets) baseline(eta []float64) regress.Baseline {
	const digits = significantDigits(5)
	out, pieces := regress.Baseline{Start: s.start, End: s.end}, 0
	jump, tied := s.jumps(s.risks(eta))
	for k, first := range s.bounds[:len(s.bounds)-1] {
		var steps []regress.Step
		for i, piece := range piecesOf(s.tied[first:s.bounds[k+1]], s.sizes[k]) {
			j := first + i
			steps = append(steps, regress.Step{Time: s.times[j], Jump: digits.rounded(jump[j]), Tied: digits.rounded(tied[j]), Piece: pieces + piece})
		}
		if out.Strata = append(out.Strata, steps); steps != nil {
			pieces = steps[len(steps)-1].Piece + 1
		}
	}
	return out
}

// piecesOf returns the piece of each event time of a stratum, given their numbers of events and its number of rows.
func piecesOf(tied []int, rows int) (pieces []int) {
	events := 0
	for _, n := range tied {
		events += n
	}
	// With four events in a piece, leaving one out gives importance ratios with a Pareto k of 1/4. Small strata, such as
	// matched pairs, need a piece for each event: their risk sets change too much from one to the next.
	fewest, count := max(1, min(rows/12, events/4, 4)), pieceCount(events)
	piece, begun, before, next := 0, 0, 0, 1
	for _, n := range tied {
		if before >= pieceEnd(next, count, events) && before-begun >= fewest && events-before >= fewest {
			for piece, begun = piece+1, before; pieceEnd(next, count, events) <= before; {
				next++
			}
		}
		pieces, before = append(pieces, piece), before+n
	}
	return pieces
}

// pieceCount returns how many pieces a baseline hazard has at most. The error from pooling the events of a piece is of
// the order √events / pieces² in standard errors, so this keeps it constant.
func pieceCount(events int) int { return int(math.Ceil(5 * math.Sqrt(math.Sqrt(float64(events))))) }

// pieceEnd returns how many events are in the first j of n pieces. The pieces are shorter at both ends (smoothstep),
// where the risk set changes fastest.
func pieceEnd(j, n, events int) int { return (events*j*j*(3*n-2*j) + n*n*n/2) / (n * n * n) }
