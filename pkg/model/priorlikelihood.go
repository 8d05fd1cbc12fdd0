package model

// This file splits the log density into the log prior and the log likelihood.

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// PriorAndLikelihood traces the program of Bundle.PriorAndLikelihood. b is the model's bundle.
func (m *Model) PriorAndLikelihood(b *Bundle, priors []string) (*tensor.Func, error) {
	if b.Unconstrain == nil || b.SiteLogDensity == nil {
		return nil, errors.New("its program file has only the joint log density: the prior can't be separated from the likelihood")
	}
	var latent []string
	for i := range b.Manifest.Sites {
		if s := &b.Manifest.Sites[i]; s.IsLatent() {
			latent = append(latent, s.Name)
		}
	}
	for _, name := range priors {
		if !slices.Contains(latent, name) {
			return nil, fmt.Errorf("%q has no prior (latent sites: %s)", name, strings.Join(latent, ", "))
		}
	}
	if len(priors) == 0 {
		priors = latent
	}
	skipped := slices.Clone(latent) // terms that are not part of the likelihood
	scaled := slices.Clone(priors)
	for _, p := range TopLevelPriors(b) { // a Stan program has its priors in factors
		skipped = append(skipped, p.Terms...)
		if slices.ContainsFunc(p.Sites, func(site string) bool { return slices.Contains(priors, site) }) {
			scaled = append(scaled, p.Terms...)
		}
	}
	var likelihood []string
	for _, term := range b.SiteLogDensity.Out {
		if !slices.Contains(skipped, term.Name) {
			likelihood = append(likelihood, term.Name)
		}
	}
	f, err := m.SumsOfTerms(b, [][]string{scaled, likelihood})
	if err != nil {
		return nil, err
	}
	f.Name, f.Out[0].Name, f.Out[1].Name = "prior_and_likelihood", "log_prior", "log_likelihood"
	return f, nil
}

// SumsOfTerms traces a program of parts of the log density, without Jacobians: (values f[…] of all latent and auxiliary
// sites, one after another in the manifest's order, columns…) → for each group the sum of the results of
// Bundle.SiteLogDensity that it names. b is the model's bundle, and must have Unconstrain and SiteLogDensity.
func (m *Model) SumsOfTerms(b *Bundle, groups [][]string) (*tensor.Func, error) {
	return m.traceColumns("sums_of_terms", []tensor.Param{latentValues(b)}, nil, func(lead, columns, _ []tensor.Value) []result {
		var values []tensor.Value
		for _, x := range eachLatent(b, lead[0]) {
			values = append(values, x)
		}
		for i, c := range m.Columns { // in mixed precision, b's programs take the rounded columns and widen them themselves
			columns[i] = columns[i].Convert(c.DType)
		}
		position := b.Unconstrain.Apply(anys(append(values, columns...))...)[0]
		terms := b.SiteLogDensity.Apply(anys(append([]tensor.Value{position}, columns...))...)
		out := make([]result, len(groups))
		for g, names := range groups {
			sum := tensor.Zeros(m.Float)
			for i, x := range terms {
				if slices.Contains(names, b.SiteLogDensity.Out[i].Name) {
					sum = sum.Add(x.Sum())
				}
			}
			out[g] = result{fmt.Sprint("sum_", g), tensor.In(lead[0], sum)}
		}
		return out
	})
}
