package loo

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Method is a kind of cross-validation. Its text is the suffix in elpd_loo, elpd_kfold and elpd_lfo.
type Method string

// The methods.
const (
	LeaveOneOut    Method = "loo"
	KFold          Method = "kfold"
	LeaveFutureOut Method = "lfo"
)

// Refits describes the refits behind an Estimate.
type Refits struct {
	Method Method
	Column string // that defines the groups or the time; "" for none
	Count  int
	Fold   []int // for each of Estimate.Elements, the refit that predicted it; -1 for none
	// Unconverged counts the refits with a high R-hat, and Divergent those with divergences.
	Unconverged, Divergent int
}

// Method returns the kind of cross-validation. Estimate.LOO holds the result of any kind, but only LeaveOneOut has
// Pareto k values and a WAIC.
func (e *Estimate) Method() Method {
	if e.Refits == nil {
		return LeaveOneOut
	}
	return e.Refits.Method
}

// Refitted reports whether the estimate for the k-th of Elements comes from a refit.
func (e *Estimate) Refitted(k int) bool { return e.Refits != nil && e.Refits.Fold[k] >= 0 }

// Observations returns an Estimate that describes the observations of a site, and has no estimates yet.
func (s *Source) Observations(d results.Draws, site string) (*Estimate, error) {
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	f, err := s.results(resultsPerSite * at)
	if err != nil {
		return nil, err
	}
	threads := 0
	if s.masked { // only inferring the mask runs the program
		threads = 1
	}
	e, err := s.start(d, f, threads)
	if err != nil {
		return nil, err
	}
	out, err := e.describe(d, at)
	return out, errors.Join(err, e.close())
}

// Marginalised returns the discrete sites that the model marginalises.
func (s *Source) Marginalised() []model.SiteInfo {
	return slices.DeleteFunc(slices.Clone(s.manifest.Sites), func(s model.SiteInfo) bool { return s.Kind != model.Discrete })
}

// Scorer computes the log predictive densities of a site's observations under any draws of its model. It compiles once
// per thread, and is safe for concurrent use.
type Scorer struct {
	source  Source
	program *tensor.Func
}

// Scorer returns the Scorer of an observed site, which the caller closes.
func (s *Source) Scorer(site string) (*Scorer, error) {
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	f, err := s.results(resultsPerSite * at)
	if err != nil {
		return nil, err
	}
	out := &Scorer{*s, f}
	out.source.evaluators, out.source.digest = &evaluatorPool{}, f.Digest()
	return out, nil
}

// Close frees the compiled programs.
func (s *Scorer) Close() error { return s.source.evaluators.close() }

// Score returns the log of the mean likelihood over the draws, for the observations with the given flat indices
// (Vehtari, Gelman and Gabry 2017, equation 20).
func (s *Scorer) Score(ctx context.Context, d results.Draws, elements []int) ([]float64, error) {
	e, err := s.source.start(d, s.program, 1)
	if err != nil {
		return nil, err
	}
	// A streaming log-sum-exp: sums[k] is the sum of the likelihoods divided by exp(largest[k]).
	largest, sums := slices.Repeat([]float64{math.Inf(-1)}, len(elements)), make([]float64, len(elements))
	dtype := s.program.Out[0].DType
	err = e.each(ctx, e.draws, 0, func(_, _ int, densities perdraw.Lane) error {
		raw := densities.Raw(0)
		for k, i := range elements {
			switch x := dtype.Float(raw[i*dtype.Size():]); {
			case x > largest[k]:
				largest[k], sums[k] = x, float64(sums[k]*math.Exp(largest[k]-x))+1
			case !math.IsInf(x, -1):
				sums[k] += math.Exp(x - largest[k])
			}
		}
		return nil
	})
	for k := range sums {
		sums[k] = largest[k] + math.Log(sums[k]/float64(e.chains*e.draws))
	}
	return sums, errors.Join(err, e.close())
}
