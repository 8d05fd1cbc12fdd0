package loo

import (
	"math"
	"regexp"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file looks for draws that pile up at a bound of their prior. Power-scaling can't see that: a bound is the same at
// every power. The rules compare quantiles of the draws' distances from the bound with their median.

const (
	// The 10 % quantile is 0.15 medians if the density falls exponentially from the bound, 0.19 if the bound halves a
	// normal density, and 0.25 if it lies one standard deviation from the mean.
	piledRatio = 0.22
	piledWidth = 0.25 // of an interval, within which half of a pile lies; uniform draws have 0.5
	piledShift = 0.5  // towards the bound, from which on the prior made the pile; a prior alone has about 1
	// The 1 % quantile is 0.02 medians for uniform draws, and 0.15 for a bound 2.6 standard deviations from the mean.
	reachedRatio = 0.15

	// A bound this close to a natural limit stands for it, like 1e-6 for a scale, unless most draws are closer still.
	nearLimit = 0.1
)

// naturalLimits are those of scales, probabilities, correlations and angles. A posterior may well lie at one.
var naturalLimits = []float64{0, 1, -1, math.Pi, -math.Pi, 2 * math.Pi}

// boundsText matches the supports of SiteInfo.Constraint that have bounds, which manifests give only as text.
var boundsText = regexp.MustCompile(`^(?:entries )*(?:in [\[(](.+), (.+)[\])]|(?:above|at least) (.+)|(?:below|at most) (.+))$`)

// boundsOf returns the bounds of a site. One that it lacks, or that is not one constant, is infinite.
func boundsOf(s *model.SiteInfo) (lower, upper float64) {
	lower, upper = math.Inf(-1), math.Inf(1)
	if m := boundsText.FindStringSubmatch(s.Constraint); m != nil {
		if x, err := strconv.ParseFloat(m[1]+m[3], 64); err == nil {
			lower = x
		}
		if x, err := strconv.ParseFloat(m[2]+m[4], 64); err == nil {
			upper = x
		}
	}
	return lower, upper
}

// edge is how the draws of an element lie at a bound.
type edge struct {
	reached, piled bool
	natural        bool // the bound is a natural limit, or stands for one
}

func edgeOf(x []float64, bound, width float64) edge {
	distances := make([]float64, len(x))
	for i, v := range x {
		distances[i] = math.Abs(v - bound)
	}
	slices.Sort(distances)
	median := distances[len(x)/2]
	return edge{
		reached: distances[len(x)/100] <= reachedRatio*median,
		piled:   distances[len(x)/10] <= piledRatio*median && median < piledWidth*width,
		natural: slices.ContainsFunc(naturalLimits, func(limit float64) bool { return math.Abs(bound-limit) <= min(median, nearLimit) }),
	}
}

// checkBounds records the sites whose draws pile up at a bound, and those with a prior that nothing can test. logs has
// the log density of each top-level prior in some draws.
func (k *priorChecker) checkBounds(logs [][]float64, found *findings) error {
	for _, s := range k.bundle.Manifest.Sites {
		if !s.IsLatent() {
			continue
		}
		var logPrior []float64 // nil unless it varies
		i := k.priorOf(s.Name)
		if i >= 0 && slices.Min(logs[i]) != slices.Max(logs[i]) {
			logPrior = logs[i]
		}
		lower, upper := boundsOf(&s)
		switch {
		case i < 0 && (math.IsInf(upper-lower, 0) || !mayBeUniform(&s)):
			found.skip(ReasonNotTopLevel, s.Name)
		case !math.IsInf(lower, 0) || !math.IsInf(upper, 0):
			if err := k.checkSiteBounds(&s, logPrior, found); err != nil {
				return err
			}
		case logPrior == nil:
			found.skip(ReasonFlat, s.Name)
		}
	}
	return nil
}

// mayBeUniform reports whether a site with two bounds and no top-level prior is taken to have a uniform one. The manifest
// of a Stan program doesn't say, and its arrays may be censored observations, which belong at their bounds.
func mayBeUniform(s *model.SiteInfo) bool {
	return s.Distribution == "Uniform" || !s.Drawn && !s.Centred && tensor.NumElements(s.Shape) == 1
}

// checkSiteBounds is checkBounds for a site with a constant bound. logPrior is nil for a flat or an unknown prior.
func (k *priorChecker) checkSiteBounds(s *model.SiteInfo, logPrior []float64, found *findings) error {
	lower, upper := boundsOf(s)
	bounds := slices.DeleteFunc([]float64{lower, upper}, func(b float64) bool {
		mayBoundScale := b > 0 && lower >= 0 && !math.IsInf(upper, 0)
		return math.IsInf(b, 0) || (logPrior != nil && slices.Contains(naturalLimits, b) && !mayBoundScale)
	})
	if k.priorOf(s.Name) < 0 && s.Distribution != "Uniform" {
		found.skip(ReasonNotTopLevel, s.Name)
	} else if logPrior == nil && len(bounds) < 2 {
		found.skip(ReasonFlat, s.Name)
	}
	if len(bounds) == 0 {
		return nil
	}
	elements := evenly(tensor.NumElements(s.Shape), mostScreened)
	values, err := k.values(s.Name, elements, min(k.total, mostConfirming))
	if err != nil {
		return err
	}
	probed := false // one element decides for all, since each probe compiles the likelihood
	isScale := false
	for j, x := range values {
		for _, bound := range bounds {
			e := edgeOf(x, bound, upper-lower)
			if e.piled && e.natural && bound > nearLimit {
				if !probed {
					if isScale, err = k.isStandardDeviation(s, elements[j]); err != nil {
						return err
					}
					probed = true
				}
				e.natural = !isScale // whose only natural limit is 0
			}
			if e.piled && !e.natural && diag.ESSMean([][]float64{x}) >= fewestEffective && !k.isExtremeOfData(bound) {
				if own, err := k.priorPiles(s.Name, elements[j], bound, logPrior); err != nil {
					return err
				} else if !own {
					found.gross = append(found.gross, k.conflictAt(store.ConflictAtBound, s.Name, elements[j], bound))
					return nil
				}
			}
			if e.reached && logPrior == nil && e.natural {
				found.skip(ReasonNaturalLimit, s.Name)
			} else if e.reached && logPrior == nil {
				found.skip(ReasonReachesBound, s.Name)
			}
		}
	}
	return nil
}

// priorPiles reports whether it is the prior itself that draws an element to a bound, as a Pareto prior does.
func (k *priorChecker) priorPiles(site string, element int, bound float64, logPrior []float64) (bool, error) {
	if logPrior == nil {
		return false, nil
	}
	values, err := k.values(site, []int{element}, len(logPrior))
	if err != nil {
		return false, err
	}
	mean, _ := moments(values[0])
	return math.Copysign(1, bound-mean)*diag.PowerShift(values[0], logPrior) >= piledShift, nil
}

// isExtremeOfData reports whether a bound is the least or greatest element of an array of data. It is then a limit of
// the likelihood, like max(y) for the end of a uniform distribution.
func (k *priorChecker) isExtremeOfData(bound float64) bool {
	var arrays []*tensor.Array
	for _, c := range k.model.Columns {
		arrays = append(arrays, c.Shared())
	}
	for _, n := range k.bundle.SiteLogDensity.Body.Nodes {
		if n.Op == tensor.OpConst {
			arrays = append(arrays, n.Attr.Array)
		}
	}
	return slices.ContainsFunc(arrays, func(a *tensor.Array) bool {
		if !a.DType.IsFloat() || tensor.NumElements(a.Shape) < 2 {
			return false
		}
		x := a.Float64s()
		least, greatest := slices.Min(x), slices.Max(x)
		return least < greatest && (bound == least || bound == greatest)
	})
}
