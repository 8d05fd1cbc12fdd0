//go:build !dreytrace

package drey

import (
	"context"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// Sensitivity says how much each parameter's posterior depends on the prior and on the likelihood. It prints as the
// table of drey sensitivity.
type Sensitivity struct {
	Parameters []ParameterSensitivity

	source []loo.Sensitivity
}

// ParameterSensitivity is the power-scaling sensitivity of one parameter. Values from 0.05 deserve a look: to both prior
// and likelihood they suggest a prior-data conflict, and to the prior alone they mean that the data say little.
type ParameterSensitivity struct {
	Name       string
	Prior      float64
	Likelihood float64
	Diagnosis  string // "" if the parameter is not sensitive to the prior
}

// Sensitivity raises the prior and the likelihood to powers near 1, and measures by importance sampling how far each
// parameter's posterior moves (Kallioinen, Paananen, Bürkner and Vehtari 2024; priorsense in R). priors names the sites
// whose priors are scaled; none means all latent sites.
func (p *Posterior) Sensitivity(ctx context.Context, priors ...string) (*Sensitivity, error) {
	out := &Sensitivity{}
	if err := p.analyse(func(r *fitted.Run) (err error) {
		out.source, err = r.Sensitivity(ctx, priors)
		return err
	}); err != nil {
		return nil, err
	}
	for _, s := range out.source {
		out.Parameters = append(out.Parameters, ParameterSensitivity{s.Name, s.Prior, s.Likelihood, s.Diagnosis()})
	}
	return out, nil
}

// String returns the table, sorted by the sensitivity to the prior.
func (s *Sensitivity) String() string {
	var b strings.Builder
	_ = summary.Sensitivities(&b, s.source, 0) // a strings.Builder never fails
	return b.String()
}
