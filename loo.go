//go:build !dreytrace

package drey

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
)

// LogLikelihood computes the pointwise log likelihood for each draw, and returns it as draws of the observed sites. For
// a masked site it lists only the observations that count.
func (p *Posterior) LogLikelihood(ctx context.Context) (*Posterior, error) {
	s, err := p.asRun().Likelihood()
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	d, err := s.Draws(ctx, p.draws, "")
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return p.derive(d, p.model, store.LogLikelihood), nil
}

// LOO estimates a model's out-of-sample predictive accuracy by Pareto-smoothed importance sampling leave-one-out
// cross-validation (PSIS-LOO; Vehtari, Gelman and Gabry 2017), as ArviZ does. It prints as the table of drey loo.
// [Posterior.KFold] returns one too, without Pareto k values.
type LOO struct {
	ELPD                float64 // expected log predictive density of all observations: larger is better
	SE                  float64 // its standard error
	EffectiveParameters float64
	GoodK               float64 // the largest reliable ParetoK
	Observations        []Observation
	Refits              int // the number of refits behind the estimate
	UnconvergedRefits   int // those with an R-hat above 1.05
	DivergentRefits     int // those with divergences

	estimate *loo.Estimate
}

// Observation is the leave-one-out estimate for one observation.
type Observation struct {
	Name    string  // flat: obs[3]
	ELPD    float64 // log predictive density
	ParetoK float64 // ELPD is unreliable if this is above LOO.GoodK, or NaN, unless it comes from a refit
}

// LOO cross-validates the observations of a site; "" means the only observed site.
func (p *Posterior) LOO(ctx context.Context, site string) (*LOO, error) {
	s, err := p.asRun().Likelihood()
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	e, err := s.Estimate(ctx, p.draws, site)
	if err == nil {
		e.Failed, err = summary.FailedDiagnostics(p.draws)
	}
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return newLOO(e), nil
}

func newLOO(e *loo.Estimate) *LOO {
	out := &LOO{ELPD: e.LOO.ELPD, SE: e.LOO.SE, EffectiveParameters: e.LOO.EffectiveParameters, GoodK: e.LOO.GoodK, estimate: e}
	for i, name := range e.Names() {
		o := Observation{Name: name, ELPD: e.LOO.Pointwise[i]}
		if e.Method() == loo.LeaveOneOut {
			o.ParetoK = e.LOO.ParetoK[i]
		}
		out.Observations = append(out.Observations, o)
	}
	if r := e.Refits; r != nil {
		out.Refits, out.UnconvergedRefits, out.DivergentRefits = r.Count, r.Unconverged, r.Divergent
	}
	return out
}

// String returns the table.
func (l *LOO) String() string {
	var b strings.Builder
	_ = summary.Estimate(&b, l.estimate, "", summary.GoLibrary) // a strings.Builder takes everything
	return b.String()
}

// Comparison ranks models of the same data by cross-validation, the best first. It prints as the table of drey compare.
type Comparison struct {
	Models []Compared

	names     []string
	estimates []*loo.Estimate
	compared  []diag.Comparison
}

// Compared is one model's row of a [Comparison].
type Compared struct {
	Name     string
	ELPD     float64
	ELPDDiff float64 // how much smaller its ELPD is than that of the best model
	SEDiff   float64 // standard error of ELPDDiff
	Weight   float64 // stacking weight
}

// Compare ranks models of the same observations. The keys name them in the result.
func Compare(models map[string]*LOO) (*Comparison, error) {
	c := &Comparison{names: slices.Sorted(maps.Keys(models))}
	for _, name := range c.names {
		c.estimates = append(c.estimates, models[name].estimate)
	}
	var err error
	if c.compared, err = loo.Compare(c.names, c.estimates); err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	c.Models = make([]Compared, len(c.names))
	for i, x := range c.compared {
		c.Models[x.Rank] = Compared{c.names[i], c.estimates[i].LOO.ELPD, x.ELPDDiff, x.SEDiff, x.Weight}
	}
	return c, nil
}

// String returns the table.
func (c *Comparison) String() string {
	var b strings.Builder
	_ = summary.Comparison(&b, c.names, c.estimates, c.compared, summary.GoLibrary) // a strings.Builder takes everything
	return b.String()
}
