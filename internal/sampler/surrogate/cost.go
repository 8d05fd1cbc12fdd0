package surrogate

// This file predicts what a kernel costs, given which rows are exact. The unit is the gradient of one row.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/text/message"
)

const (
	// Rough costs: a subsampled row also needs its expansion, and an entry of the Hessian only two multiplications.
	subsampledRowCost, entryCost = 2, 0.125
	// minSpeedup is how many times cheaper than a pass a gradient must be. With less, a transport map is faster, because it
	// needs that many times fewer gradients.
	minSpeedup = 4
	// stepsPerPass is about the number of gradients of the expansion for each draw of the kernel surrogate.
	stepsPerPass = 100
	// maxPassesPerDraw is the cost of an effective draw from which NUTS on all rows is faster. It takes 10 to 30 passes, and
	// the prediction is good to a factor of two.
	maxPassesPerDraw = 60
)

// strata is a division of a table into exact rows and the rest.
type strata struct {
	grade        int // the lowest of the exact rows
	exact        int
	rest         remainders
	separated    int // among the rest
	allSeparated int
	entries      int // of the Hessian
}

// strataOf lists the divisions with at most limit exact rows. The last has none.
func strataOf(grades [numGrades]remainders, limit, entries int) (out []strata) {
	s := strata{entries: entries, allSeparated: grades[separatedGrade].Rows}
	for _, g := range grades {
		s.exact += g.Rows
	}
	for grade, g := range grades {
		s.grade = grade + 1
		s.exact -= g.Rows
		s.rest.add(&g)
		if grade == separatedGrade {
			s.separated = g.Rows
		}
		if s.exact <= limit {
			out = append(out, s)
		}
	}
	return out
}

// cheapest returns the best of some divisions. It leaves separated rows in the expansion only if it must, because the
// posterior reaches much further along them than the probes do.
func cheapest(kernel costModel, options []strata) strata {
	return slices.MinFunc(options, func(a, b strata) int {
		return cmp.Or(cmp.Compare(a.separated, b.separated), cmp.Compare(kernel.cost(a), kernel.cost(b)))
	})
}

func (s strata) rows() int { return s.exact + s.rest.Rows }

// isSmall reports whether the table is too small for speed to matter, so that no kernel has a drawback.
func (s strata) isSmall() bool { return s.rows() <= shards.Size }

// stepCost is the cost of a gradient without a subsample.
func (s strata) stepCost() float64 { return float64(s.exact) + float64(entryCost*float64(s.entries)) }

// unitVariance is the variance of the estimated log likelihood, times the size of the subsample.
func (s strata) unitVariance() float64 { return float64(s.rest.Rows) * s.rest.Squares / testProbes }

// neededRows is the size of a subsample whose estimate has variance 1, or the number of rows if that is less.
func (s strata) neededRows() int { return int(math.Ceil(min(s.unitVariance(), float64(s.rows())))) }

// proposalVariance is the variance of the total remainder over the posterior.
func (s strata) proposalVariance() float64 {
	mean, squares := 0.0, 0.0
	for _, x := range s.rest.Sums {
		mean += x / testProbes
	}
	for _, x := range s.rest.Sums {
		squares += vec.Square(x - mean)
	}
	return min(squares/(testProbes-1), math.MaxFloat64)
}

// costModel describes a kernel that runs on an expansion.
type costModel interface {
	// cost is proportional to the time of an effective draw.
	cost(strata) float64
	// drawback explains why the kernel can't pay with any of some divisions, or is nil.
	drawback(options []strata) error
}

// slowdown is the factor by which an error of the log likelihood with a given variance lengthens a run. For independent
// proposals the autocorrelation time is about 5 at a variance of 1.
func slowdown(variance float64) float64 { return 1 + float64(4*variance) }

// delayedAcceptance is the costModel of the kernel surrogate.
type delayedAcceptance struct{}

func (delayedAcceptance) cost(s strata) float64 {
	return (float64(s.rows()) + float64(stepsPerPass*s.stepCost())) * slowdown(s.proposalVariance())
}

func (k delayedAcceptance) drawback(options []strata) error {
	s := cheapest(k, options)
	switch {
	case s.isSmall():
		return nil
	case s.separated > 0:
		return s.separationError()
	case k.cost(s) <= maxPassesPerDraw*float64(s.rows()):
		return nil
	}
	return message.Errorf("its proposals would be too slow or too seldom accepted: %w: "+useDefault, s.cause())
}

// subsampling is the costModel of the kernel hmcecs.
type subsampling struct {
	size int // as the user gave it, or 0
}

func (k subsampling) sizeFor(s strata) float64 {
	return cmp.Or(float64(k.size), min(max(DefaultRows, s.unitVariance()), float64(s.rows())))
}

func (k subsampling) stepCost(s strata) float64 {
	return s.stepCost() + float64(subsampledRowCost*k.sizeFor(s))
}

func (k subsampling) cost(s strata) float64 {
	return k.stepCost(s) * slowdown(s.unitVariance()/k.sizeFor(s))
}

// drawback judges the best size, since one that the user gave can't do better.
func (subsampling) drawback(options []strata) error {
	best := subsampling{}
	s := cheapest(best, options)
	share := best.stepCost(s) / float64(s.rows())
	switch {
	case s.isSmall():
	case s.separated > 0:
		return s.separationError()
	case share > 1:
		return message.Errorf("subsampling would be no faster than reading all %d rows: %w: "+useDefault, s.rows(), s.cause())
	case share > 1.0/minSpeedup:
		return message.Errorf("subsampling would gain little, since a gradient would cost %.0f %% of a pass over all %d rows: %w: "+
			useDefault, 100*share, s.rows(), s.cause())
	}
	return nil
}

// separationError is the drawback of a division that leaves separated rows in the expansion.
func (s strata) separationError() error {
	return message.Errorf("its intervals may be far too narrow: %w: "+useDefault, s.cause())
}

// cause returns the main reason why a division is costly.
func (s strata) cause() error {
	switch {
	case s.separated > 0 || 2*s.allSeparated > s.exact+s.neededRows()+s.entries:
		return message.Errorf("the predictors determine the outcome of %d rows (separation), as in levels without events", s.allSeparated)
	case entryCost*float64(s.entries) > float64(s.exact+s.neededRows()):
		return message.Errorf("they couple %d pairs of parameters", s.entries)
	}
	return message.New("the log likelihood is far from quadratic, as it is if many levels have few rows or events")
}
