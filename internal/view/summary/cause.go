package summary

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

// Data holds the inputs of a run, as far as they are known.
type Data struct {
	Columns  datafile.Columns
	Observed []loo.Observation
}

// Explain looks in the data for the cause of bad diagnostics and stores it in s.Cause, so that Warnings reports it
// instead of suggesting more draws or smaller steps. It calls data only if needed. It also sets the Modes between which
// the chains switch rarely.
func Explain(s *results.Summary, d results.Draws, data func() Data) error {
	if !diagnosable(s) || !failsDiagnostics(s) && !slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return halfNormalShaped(p) && hasPrior(s, &p) }) {
		return nil
	}
	given := data()
	if s.Cause = warn(message.Separation, separationWarning(s, &given)); s.Cause.Text != "" || !failsDiagnostics(s) {
		return nil
	}
	if err := s.FindSwitching(context.Background(), d); err != nil {
		return err
	}
	if s.Tempering != nil { // jumps between modes correlate parameters that are well identified
		return nil
	}
	ties, err := s.CorrelatedPairs(context.Background(), d)
	ties = slices.DeleteFunc(ties, func(t results.CorrelatedPair) bool {
		// A centred effect follows its location by construction, and parameters that switch modes do so together.
		return s.Run.Schema.Site(t.A.Site).Centred || s.Run.Schema.Site(t.B.Site).Centred || results.Switches(t.A.Modes) > 0
	})
	ties = slices.DeleteFunc(ties, isSimplex)
	if err != nil || len(ties) == 0 || multimodalBeyond(s, ties) {
		return err
	}
	s.Cause = warn(message.Collinearity, collinearityWarning(s, ties, predictorsOf(s, &given)))
	return nil
}

// isSimplex reports whether a pair is a simplex of two elements, whose correlation is -1 by construction.
func isSimplex(t results.CorrelatedPair) bool {
	const rounding = 1e-6 // of single precision
	positive := t.A.QLow >= 0 && t.B.QLow >= 0
	return t.A.Site == t.B.Site && positive && math.Abs(t.A.Mean+t.B.Mean-1) < rounding
}

// multimodalBeyond reports whether a latent site has several modes and is in none of the pairs, so that they can't
// explain its R-hat. Chains at different points of a ridge may look like modes of the sites that are.
func multimodalBeyond(s *results.Summary, ties []results.CorrelatedPair) bool {
	return slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool {
		return p.Kind == store.Latent && p.Modes != nil &&
			!slices.ContainsFunc(ties, func(t results.CorrelatedPair) bool { return t.A.Site == p.Site || t.B.Site == p.Site })
	})
}

// diagnosable reports whether s is an MCMC run with enough draws to look for a cause.
func diagnosable(s *results.Summary) bool {
	return s.Run.Schema.SampleStats && s.Fit == nil && !tooFewDraws(s) && s.Stuck == nil
}

// halfNormalShaped reports whether a posterior looks like one half of a very wide prior, whose mean is a fifth of a
// standard deviation from its median. With step halving such a posterior is sampled without any failed diagnostic.
func halfNormalShaped(p results.Parameter) bool {
	return p.SD > 10*unboundedSD && math.Abs(p.Mean-p.Median) > p.SD/10
}

// hasPrior reports whether a parameter is latent, or is a coefficient of a formula, which is sampled as the rescaled
// NAME_base. A formula's intercept doesn't count: its prior is at the mean of the predictors, not at 0.
func hasPrior(s *results.Summary, p *results.Parameter) bool {
	if p.Kind != store.Deterministic || languageOf(s) != model.Formula {
		return p.Kind == store.Latent
	}
	return s.Run.Schema.Site(p.Site+"_base") != nil && !strings.HasSuffix(p.Site, "Intercept")
}

// failsDiagnostics reports whether a run is bad enough to look for a cause.
func failsDiagnostics(s *results.Summary) bool {
	threshold := s.ESSThreshold()
	return s.Divergences > 0 || shareOfDraws(s, s.Saturated) >= manySaturated ||
		slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return badness(s, &p, threshold) > 0 })
}

// collinearityWarning explains highly correlated parameters. The first pair is the most correlated.
func collinearityWarning(s *results.Summary, ties []results.CorrelatedPair, x []predictor) string {
	names := func(t *results.CorrelatedPair) string {
		return fmt.Sprintf("%s and %s have a correlation of %.4f", t.A.Label, t.B.Label, t.Correlation)
	}
	for i := range ties {
		t := &ties[i]
		if far := uncentredPredictor(x, t); far != nil {
			return fmt.Sprintf("%s is far from 0 (from %s to %s), so %s: %s.", far.name, far.text(far.low), far.text(far.high), names(t), centre(s, far.name))
		}
		if level, effects := interceptAndEffects(s, t); level != "" {
			return fmt.Sprintf("The data identify only the sums of %s and %s (%s): %s.", level, effects, names(t), identifyRemedy(s, level, effects))
		}
	}
	if t := crossedEffects(ties); t != nil {
		return fmt.Sprintf("The data identify only the sums of %s and %s (%s): %s.", t.A.Site, t.B.Site, names(t), identifyRemedy(s, "", t.B.Site))
	}
	for _, d := range linearDependences(x) {
		if i := slices.IndexFunc(ties, func(t results.CorrelatedPair) bool { return d.explains(&t) }); i >= 0 {
			return fmt.Sprintf("%s is collinear with %s, so their effects are not identified (%s): remove one of them.", d.name, list(d.from), names(&ties[i]))
		}
	}
	return fmt.Sprintf("%s and %s are only weakly identified: their correlation is %.4f. Typical causes are a predictor far from 0 (subtract its mean) and redundant terms (remove one).",
		ties[0].A.Label, ties[0].B.Label, ties[0].Correlation)
}

// interceptAndEffects returns the sites of a pair that consists of a scalar intercept and one of the effects added to
// it, or "".
func interceptAndEffects(s *results.Summary, t *results.CorrelatedPair) (level, effects string) {
	a, b := s.Run.Schema.Site(t.A.Site), s.Run.Schema.Site(t.B.Site)
	const same = 0.01 // tolerance around a slope of -1
	switch {
	case t.Slope > -1-same && t.Slope < -1+same && len(a.Shape) == 0 && len(b.Shape) > 0:
		return a.Name, b.Name
	case t.Slope > -1-same && t.Slope < -1+same && len(b.Shape) == 0 && len(a.Shape) > 0:
		return b.Name, a.Name
	}
	return "", ""
}

// crossedEffects returns a pair from two sets of effects that are added, as in a two-way table, or nil. A constant can
// move from all elements of one site to all elements of the other, so several elements of each have the slope -1.
func crossedEffects(ties []results.CorrelatedPair) *results.CorrelatedPair {
	added := slices.DeleteFunc(slices.Clone(ties), func(t results.CorrelatedPair) bool { return t.A.Site == t.B.Site || !near(t.Slope, -1) })
	for _, t := range added {
		if slices.ContainsFunc(added, func(u results.CorrelatedPair) bool { return u.A == t.A && u.B != t.B && u.B.Site == t.B.Site }) &&
			slices.ContainsFunc(added, func(u results.CorrelatedPair) bool { return u.B == t.B && u.A != t.A && u.A.Site == t.A.Site }) {
			return &t
		}
	}
	return nil
}
