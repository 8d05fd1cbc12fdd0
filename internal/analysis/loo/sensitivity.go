package loo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
)

// Sensitivity says how a parameter's posterior changes with the weight of the prior, and of the likelihood.
type Sensitivity struct {
	Name       string  `json:"name"`
	Prior      float64 `json:"prior"`
	Likelihood float64 `json:"likelihood"`
	// Check is CheckConflict or CheckNotMade where the sensitivities, which are local, would mislead; else "".
	Check string `json:"check,omitempty"`
}

// The values of Sensitivity.Check.
const (
	CheckConflict = "prior-data conflict"
	CheckNotMade  = "prior not checked"
)

// SensitivityThreshold is the sensitivity from which a change of the posterior deserves a look (Kallioinen et al. 2024).
const SensitivityThreshold = 0.05

// Diagnosis interprets the two sensitivities; it is "" for a parameter that is not sensitive to the prior.
func (s Sensitivity) Diagnosis() string {
	switch {
	case s.Check != "":
		return s.Check
	case s.Prior >= SensitivityThreshold && s.Likelihood >= SensitivityThreshold:
		return "prior and data may disagree"
	case s.Prior >= SensitivityThreshold:
		return "the prior dominates"
	}
	return ""
}

// Sensitivities returns those of all parameters of a run, which m made. priors are the sites whose priors are scaled; none: all latent ones.
func Sensitivities(ctx context.Context, m modeldata.Model, d results.Draws, priors []string) ([]Sensitivity, error) {
	if m.Model.BlackBox() != nil {
		return nil, errors.New("a black-box function does not separate the prior from the likelihood: sample it again with another prior")
	}
	b, err := model.Compile(m.Model, plan.OptionsOf(d.Run()))
	if err != nil {
		return nil, err
	}
	if err := CheckModel(m, d.Run(), b, version.Of(engines.Host())); err != nil {
		return nil, err
	}
	f, err := b.PriorAndLikelihood(m.Model, priors)
	if err != nil {
		return nil, err
	}
	e, err := (&Source{manifest: &b.Manifest, program: f, columns: m.Columns}).evaluate(d, []int{0, 1})
	if err != nil {
		return nil, err
	}
	defer e.close()
	n := e.chains * e.draws
	parts := [2][]float64{make([]float64, n), make([]float64, n)}
	if err := e.each(ctx, e.taskDraws(), 1, func(c, draw int, densities perdraw.Lane) error {
		for i, p := range e.density.Out {
			parts[i][c*e.draws+draw] = p.DType.Float(densities.Raw(i))
		}
		return nil
	}); err != nil {
		return nil, err
	}
	ess, err := relativeESS(ctx, d)
	if err != nil {
		return nil, err
	}
	prior, likelihood := diag.NewPowerScaling(parts[0], ess), diag.NewPowerScaling(parts[1], ess)
	var out []Sensitivity
	for _, site := range d.Run().Schema.Sites {
		if site.Kind != store.Latent && site.Kind != store.Deterministic {
			continue
		}
		labels := store.Labels(site)
		err := verdict.EachBatch(ctx, d, verdict.ElementsOf([]store.Site{site}), e.draws, func(first int, batch [][][]float64) error {
			for k, chains := range batch {
				name, x := labels[first+k], slices.Concat(chains...)
				out = append(out, Sensitivity{name, prior.Sensitivity(x), likelihood.Sensitivity(x), checkOf(d, site.Name, name)})
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("site %q: %w", site.Name, err)
		}
	}
	return out, nil
}

// checkOf returns Sensitivity.Check for an element of a site, from the check that the run records. Hierarchical priors
// are not checked after a run, but Sensitivities scales them too.
func checkOf(d results.Draws, site, element string) string {
	check := d.Run().CurrentPriorCheck(d.Len(store.Sampling))
	switch {
	case check == nil:
	case slices.ContainsFunc(check.Conflicts, func(c store.PriorConflict) bool { return c.Parameter == element && c.Method != "" }):
		return CheckConflict
	case slices.ContainsFunc(check.Unchecked, func(u store.UncheckedPrior) bool { return u.Site == site && u.Reason != ReasonNotTopLevel }):
		return CheckNotMade
	}
	return ""
}
