package loo

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// What a model's score of an observation is: a density or the probability of an event, times a weight. Scores of
// different kinds can't be ranked. A density has the units of 1/y and a probability has none, so a change of units
// gives their difference any sign.

// scoring describes the scores of a site's rows. A nil field is not known, or does not apply.
type scoring struct {
	mass            []float64 // 1 where the score is a probability, and 0 where it is a density
	someMass        bool      // mass is not known, but the distribution is censored
	lower, upper    []float64 // the interval that an observation stands for, if the site has censoring indicators
	weights         []float64 // nil also if the site has unknown weights
	least, greatest float64   // of the observed values
	continuous      bool      // some score is a density
}

// designOf evaluates the results of model.Model.Design for a site, by their prefixes.
func (s *Source) designOf(site string) (map[string][]float64, error) {
	f, err := s.design()
	if f == nil {
		return nil, err
	}
	values, err := compiled.EvaluateOnData(engines.Host(), f, s.columns)
	out := map[string][]float64{}
	for i, x := range values {
		if prefix, name, _ := strings.Cut(f.Out[i].Name, ":"); name == site {
			out[prefix] = x.Float64s()
		}
	}
	return out, err
}

// scoring returns what is known of the scores of an estimate's site.
func (s *Source) scoring(e *Estimate) (scoring, error) {
	design, err := s.designOf(e.Site.Name)
	out := scoring{mass: design["mass"], lower: design["lower"], upper: design["upper"], weights: design["scale"]}
	out.least, out.greatest, out.continuous = slices.Min(e.Observed), slices.Max(e.Observed), slices.Contains(out.mass, 0)
	rows, info := e.rowCount(), s.manifest.Site(e.Site.Name)
	if out.weights == nil && !e.Weighted {
		out.weights = slices.Repeat([]float64{1}, rows)
	}
	if out.mass != nil || info == nil {
		return out, err
	}
	distribution := strings.ToLower(info.Distribution)
	switch measure := density.MeasureOf(info); {
	case measure == bundle.Probability:
		out.mass = slices.Repeat([]float64{1}, rows)
	case strings.HasPrefix(info.Distribution, "Hurdle") && len(e.Observed) == rows:
		out.mass = make([]float64, rows)
		for i, y := range e.Observed {
			if y == 0 {
				out.mass[i] = 1
			}
		}
	case strings.Contains(distribution, "censored"), strings.Contains(distribution, "marked"):
		out.someMass = true
	case measure == bundle.Density:
		out.mass = make([]float64, rows)
	}
	return out, err
}

// scoreMismatch describes how the scores of the same observations differ in kind, or returns "". rows and otherRows
// are the rows that count, which correspond to each other.
func (e *Estimate) scoreMismatch(other *Estimate, rows, otherRows []int) string {
	a, b := e.scoring, other.scoring
	const units = "a density depends on the units of the outcome and a probability does not, so a change of units could reverse the ranking"
	if a.someMass && b.onlyDensities(otherRows) || b.someMass && a.onlyDensities(rows) {
		return "only one has a censored distribution, which scores censored values by probabilities, and " + units + ": censor both"
	}
	for k, i := range rows {
		j := otherRows[k]
		switch x, y := e.event(i), other.event(j); {
		case a.mass == nil || b.mass == nil:
		case a.mass[i] != b.mass[j] && !x.censored() && !y.censored():
			return fmt.Sprintf("the first scores %s by %s, and the second by %s: %s. %s",
				e.rowName(i), a.describe(i, rows), b.describe(j, otherRows), units, massRemedy(a.onlyMasses(rows) || b.onlyMasses(otherRows)))
		case a.mass[i] != b.mass[j], (x.censored() || y.censored()) && !a.sameEvent(x, y) && !b.sameEvent(x, y):
			return fmt.Sprintf("they score different events: %s is %s in the first, and %s in the second. Give both the same censoring", e.rowName(i), x, y)
		}
		if a.weights != nil && b.weights != nil && !nearlyEqual(a.weights[i], b.weights[j]) {
			return fmt.Sprintf("their weights differ, and a weight multiplies a score: %s has %.6g in the first, and %.6g in the second. "+
				"Give both the same weights", e.rowName(i), a.weights[i], b.weights[j])
		}
	}
	if (a.weights == nil || b.weights == nil) && e.Weighted != other.Weighted {
		return "only one has weights, and a weight multiplies a score. Give both the same weights"
	}
	return ""
}

func massRemedy(discrete bool) string {
	if discrete {
		return "Compare discrete distributions with each other, or use posterior predictive checks"
	}
	return "Give both a point mass there, as two hurdle families have, or use posterior predictive checks"
}

func (s scoring) onlyDensities(rows []int) bool {
	return s.mass != nil && !slices.ContainsFunc(rows, func(i int) bool { return s.mass[i] != 0 })
}

func (s scoring) onlyMasses(rows []int) bool {
	return s.mass != nil && !slices.ContainsFunc(rows, func(i int) bool { return s.mass[i] == 0 })
}

// describe names the kind of an uncensored row's score.
func (s scoring) describe(row int, rows []int) string {
	switch {
	case s.mass[row] == 0:
		return "a density"
	case s.onlyMasses(rows):
		return "a probability (a discrete distribution)"
	}
	return "a probability (a point mass)"
}

// event is the interval that an observation stands for. Both ends are its value if it is not censored.
type event struct{ lower, upper float64 }

func (e *Estimate) event(row int) event {
	if s := e.scoring; s.lower != nil {
		return event{s.lower[row], s.upper[row]}
	}
	y := e.observed(row)[0]
	return event{y, y}
}

func (v event) censored() bool { return v.lower < v.upper }

func (v event) String() string {
	switch {
	case !v.censored():
		return "not censored"
	case math.IsInf(v.lower, -1):
		return fmt.Sprintf("censored at or below %.6g", v.upper)
	case math.IsInf(v.upper, 1):
		return fmt.Sprintf("censored above %.6g", v.lower)
	}
	return fmt.Sprintf("censored between %.6g and %.6g", v.lower, v.upper)
}

// sameEvent reports whether the probabilities of two events are comparable. Censoring at the least or the greatest
// value makes that a point mass, so a Tobit model can be compared with a hurdle model.
func (s scoring) sameEvent(x, y event) bool {
	if x.censored() == y.censored() {
		return nearlyEqual(x.lower, y.lower) && nearlyEqual(x.upper, y.upper)
	} else if y.censored() {
		x = y
	}
	return s.continuous && (x == event{math.Inf(-1), s.least} || x == event{s.greatest, math.Inf(1)})
}

// nearlyEqual reports whether two numbers are equal but for single precision, or either is not known.
func nearlyEqual(x, y float64) bool {
	const tolerance = 1e-5
	return x == y || math.IsNaN(x) || math.IsNaN(y) || math.Abs(x-y) <= tolerance*min(math.Abs(x), math.Abs(y))
}
