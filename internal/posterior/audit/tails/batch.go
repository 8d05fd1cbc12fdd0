package tails

// This file screens several lines in lockstep, so that one pass over the rows serves them all.

import (
	"iter"
	"math"
	"slices"
)

// Resource bounds on a batch: its lines, and the evaluations that must be left for each. A line with normal tails takes
// two to four.
const maxBatch, budgetPerLine = 16, 6

// batchSize returns the number of lines to screen next.
func (s *search) batchSize() int {
	if s.LogDensities == nil {
		return 1
	}
	return min(max(1, (s.budget-s.spent)/budgetPerLine), maxBatch)
}

// oddsOfBatch returns oddsBeyond for each line. Each integral is a coroutine that yields the points it needs.
func (s *search) oddsOfBatch(lines []*line, at probe, reach float64) []float64 {
	if len(lines) == 1 {
		return []float64{lines[0].oddsBeyond(s.evaluate, at, reach)}
	}
	odds, answers := make([]float64, len(lines)), make([]float64, len(lines))
	var integrals []func() ([]float64, bool)
	for i, l := range lines {
		own := at
		own.moved = slices.Clone(at.x)
		next, stop := iter.Pull(func(yield func([]float64) bool) {
			odds[i] = l.oddsBeyond(func(x []float64) float64 {
				if !yield(x) {
					return math.NaN()
				}
				return answers[i]
			}, own, reach)
		})
		defer stop()
		integrals = append(integrals, next)
	}
	for {
		var asking []int
		var points [][]float64
		for i, next := range integrals {
			if x, ok := next(); ok {
				asking = append(asking, i)
				points = append(points, x)
			}
		}
		if len(points) == 0 {
			return odds
		}
		s.spent += len(points)
		for k, value := range s.LogDensities(points) {
			answers[asking[k]] = value
		}
	}
}
