package loo

// This file recognises standard deviations. A bound of 1 is natural for a probability or a correlation, but arbitrary for a
// standard deviation, and a manifest doesn't say which a site is. So the likelihood is evaluated around one draw, which works
// for every front end. What has neither of two exact signatures counts as no standard deviation.

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	probedRange = 256 // the largest ratio of the upper bound to the lower end of the values that are tried
	// The exponent is 2 for a normal likelihood. It is 1 for a probability that divides a rate, and below 0 for one of trials.
	exponentTolerance = 0.25
	// Log densities are equal if they differ by less than this share: about a hundred rounding errors of single precision.
	probeRounding = 1e-5
)

// isStandardDeviation reports whether an element of a site is that of normal observations or effects, or the scale of
// non-centred effects.
func (k *priorChecker) isStandardDeviation(s *model.SiteInfo, element int) (_ bool, err error) {
	lower, upper := boundsOf(s)
	if lower < 0 || math.IsInf(upper, 0) || k.model.Rows != nil {
		return false, nil
	}
	effects := slices.DeleteFunc(model.TopLevelPriors(k.bundle), func(p model.TopLevelPrior) bool { return !p.NonCentred })
	likelihood := slices.DeleteFunc(k.likelihoodTerms(), func(term string) bool {
		return slices.ContainsFunc(effects, func(p model.TopLevelPrior) bool { return slices.Contains(p.Terms, term) })
	})
	t, err := k.openTerms(k.bundle, [][]string{likelihood})
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	p := &probe{terms: t, manifest: &k.bundle.Manifest}
	if p.fallsLikeNormal(s, element) {
		return true, p.err
	}
	for _, prior := range effects {
		if slices.ContainsFunc(prior.Sites, func(site string) bool { return p.onlyMultiplies(s.Name, site) }) {
			return true, p.err
		}
	}
	return false, p.err
}

// probe evaluates a log likelihood in a run's first draw, with some values changed.
type probe struct {
	terms    *terms
	manifest *model.Manifest
	err      error // after which it returns NaN
}

// at returns the log likelihood after change has modified the values of the latent sites, which it gets by name.
func (p *probe) at(change func(values map[string][]float64)) float64 {
	thread, draw := p.terms.threads[0], p.terms.newValues()
	if p.err = errors.Join(p.err, p.terms.read(draw, 0, 0)); p.err != nil {
		return math.NaN()
	}
	values, rest := map[string][]float64{}, draw
	for _, s := range p.manifest.Sites {
		if s.IsLatent() {
			size := tensor.NumElements(s.Shape)
			values[s.Name] = rest[:size]
			rest = rest[size:]
		}
	}
	change(values)
	thread.Lane(0).PutFloats(0, draw)
	if p.err = thread.Run(1); p.err != nil {
		return math.NaN()
	}
	return p.terms.density.Out[0].DType.Float(thread.Lane(0).Raw(0))
}

// fallsLikeNormal reports whether the log likelihood of an element x is a − n log x − S/x². At values x, r·x, r²·x, …, second
// differences remove the first two terms, and each is r² times the next.
func (p *probe) fallsLikeNormal(s *model.SiteInfo, element int) bool {
	var logs [4]float64
	lower, upper := boundsOf(s)
	lower = max(lower, upper/probedRange)
	logRatio := numeric.Log(upper/lower) / float64(len(logs))
	for i := range logs {
		x := lower * numeric.Exp((float64(i)+0.5)*logRatio)
		logs[i] = p.at(func(values map[string][]float64) { values[s.Name][element] = x })
	}
	first := (logs[1] - logs[0]) - (logs[2] - logs[1])
	second := (logs[2] - logs[1]) - (logs[3] - logs[2])
	exponent := numeric.Log(first/second) / logRatio
	return second > probeRounding*math.Abs(logs[1]) && math.Abs(exponent-2) < exponentTolerance
}

// onlyMultiplies reports whether the log likelihood depends on a scale and on some effects only through their product.
func (p *probe) onlyMultiplies(scale, effects string) bool {
	scaled := func(scaleBy, effectsBy float64) float64 {
		return p.at(func(values map[string][]float64) {
			for i := range values[scale] {
				values[scale][i] *= scaleBy
			}
			for i := range values[effects] {
				values[effects][i] *= effectsBy
			}
		})
	}
	original := scaled(1, 1)
	rounding := float64(probeRounding * math.Abs(original))
	return math.Abs(scaled(0.5, 2)-original) <= rounding && math.Abs(scaled(0.5, 1)-original) > rounding
}
