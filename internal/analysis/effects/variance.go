package effects

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Shares of variance, for each draw.
//
// Bayesian R² is var(fit) / (var(fit) + var(y − fit)), with variances over the rows (Gelman, Goodrich, Gabry and
// Vehtari 2019, as in bayes_R2 of brms). The marginal one has the group-level effects at 0.
//
// The intraclass correlation is the adjusted one of Nakagawa, Johnson and Schielzeth (2017): the variance of the
// group-level effects over that plus the residual variance, on the link scale. With random slopes the former is the
// mean of z'Σz over the rows (Johnson 2014).

// statistics computes some statistics of an outcome from the parameters of model.Expectations.
type statistics struct {
	outcome string
	names   []string
	compute func(args []tensor.Value) []tensor.Value
}

// R2 returns the Bayesian R² of each response of a formula and, in a multilevel model, the intraclass correlations.
func R2(ctx context.Context, run *fitted.Run, prob float64) (*estimate.Table, error) {
	m, err := formulaOf(run, "r2", "compute it from the expected values in the model, as a generated quantity or deterministic site")
	if err != nil {
		return nil, err
	}
	if survivals, _ := survivalsOf(m.Model, nil, "", false); len(survivals) > 0 { // the defaults can't fail
		return nil, fitted.Invalidf("r2: family cox has no mean, and so no R²: compare models by cross-validation instead")
	}
	sample, err := run.LoadSample(ctx, m)
	if err != nil {
		return nil, err
	}
	ctx, end := run.Busy(ctx, "computing R²")
	defer end()
	p, err := predict.Bind(run.Draws, m)
	if err != nil {
		return nil, fmt.Errorf("r2: %w", err)
	}
	in, err := newIntervention(sample.Model, p.Bundle, nil, true)
	if err != nil {
		return nil, fmt.Errorf("r2: %w", err)
	}
	t := &estimate.Table{Keys: []estimate.Key{{Name: "outcome", Header: "outcome"}, {Name: "statistic", Header: "statistic"}}, Prob: prob}
	all, err := in.varianceShares(t)
	if err != nil {
		return nil, fmt.Errorf("r2: %w", err)
	}
	if all == nil {
		return nil, fitted.Invalidf("r2: %s", strings.TrimSuffix(t.Notes[0], "."))
	}
	averages, err := evaluate(ctx, p, in, all)
	if err != nil {
		return nil, fmt.Errorf("r2: %w", err)
	}
	rest := averages.Outcomes
	for _, s := range all {
		for _, name := range s.names {
			t.Add(rest[0].Draws[0], math.NaN(), s.outcome, name)
			rest = rest[1:]
		}
	}
	for _, note := range []string{samplingNote(m, sample), averages.thinning()} {
		if note != "" {
			t.Notef("%s", note)
		}
	}
	return t, nil
}

// evaluate computes statistics for each draw. They are the Outcomes of the result, in order.
func evaluate(ctx context.Context, p *predict.Bound, in *intervention, all []statistics) (_ *Averages, err error) {
	a := averager{p: p, in: in, changes: 1, repeats: 1}
	a.program, err = tensor.Trace("r2", in.m.Float, in.f.In, func(args []tensor.Value) (out []tensor.Value) {
		for _, s := range all {
			out = append(out, s.compute(args)...)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return a.run(ctx)
}

// varianceShares returns the statistics that the outcomes have, and notes in t those that they lack.
func (in *intervention) varianceShares(t *estimate.Table) (all []statistics, err error) {
	for _, o := range in.outcomes {
		r := responseOf(in.m, o.site)
		name := r.Column
		if r.logged() {
			name = "log(" + name + ")"
		}
		for _, build := range []func(outcome, response, *estimate.Table) (statistics, error){in.r2, in.icc} {
			s, err := build(o, r, t)
			if err != nil {
				return nil, err
			}
			if s.outcome = name; s.names != nil {
				all = append(all, s)
			}
		}
	}
	return all, nil
}

func (in *intervention) r2(o outcome, r response, t *estimate.Table) (s statistics, err error) {
	switch {
	case r.categorical():
		t.Notef("%s has categories, and so no R²: compare models by cross-validation instead.", r.Column)
		return s, nil
	case r.Censored:
		t.Notef("%s is censored, so its residuals are unknown and it has no R²: compare models by cross-validation instead.", r.Column)
		return s, nil
	}
	var marginal rowValues
	if s.names = []string{"R2"}; len(in.groupings) > 0 {
		s.names = []string{"R2 conditional", "R2 marginal"}
		t.Notef("The conditional R² includes the group-level effects, and the marginal one sets them to 0.")
		marginal, err = in.traceQuantity(o, nil, zeroing(sitesOf(in.groupings)))
	}
	s.compute = func(args []tensor.Value) (out []tensor.Value) {
		results := in.f.ApplyWith(nil, args...)[o.first:]
		y, weights := results[valueResult].Convert(tensor.F64), results[weightResult].Convert(tensor.F64)
		variance := func(x tensor.Value) tensor.Value {
			return weightedMean(x.Sub(weightedMean(x, weights)).Square(), weights)
		}
		fits := []tensor.Value{results[meanResult].Convert(tensor.F64)}
		if marginal != nil {
			fits = append(fits, marginal(args))
		}
		for _, fit := range fits {
			out = append(out, variance(fit).Div(variance(fit).Add(variance(y.Sub(fit)))))
		}
		return out
	}
	return s, err
}

// latentVariances are those of the errors of the threshold models that links stand for.
var latentVariances = map[string]float64{"logit": math.Pi * math.Pi / 3, "probit": 1, "cloglog": math.Pi * math.Pi / 6}

// residual returns the linear predictor of a response up to sign and a constant, and its residual variance on that
// scale, given the parameters of model.Expectations and the rows' weights. The latter is nil if it is not defined.
func (in *intervention) residual(o outcome, r response) (eta quantity, _ func([]tensor.Value, tensor.Value) tensor.Value, err error) {
	latent := func(_ []tensor.Value, weights tensor.Value) tensor.Value {
		return tensor.In(weights, latentVariances[r.Link])
	}
	switch link := r.meanLink(); {
	case r.is("cumulative") && latentVariances[r.Link] > 0:
		return func(d dist.Distribution) tensor.Value {
			return formula.Link(r.Link, d.LogProb(tensor.Lift(int32(0))).Exp())
		}, latent, nil
	case r.is("bernoulli binomial") && latentVariances[link] > 0:
		return r.linked, latent, nil
	case r.Joint || r.isProbability() || link != "identity" && link != "log":
		return nil, nil, nil
	}
	variance, err := in.traceQuantity(o, dist.Variance)
	if r.meanLink() == "identity" || r.exponentiated() {
		return dist.Mean, func(args []tensor.Value, weights tensor.Value) tensor.Value {
			return weightedMean(variance(args), weights)
		}, err
	}
	// The lognormal approximation, log(1 + CV²). This average of CV² is 1/λ + 1/shape for a negative binomial.
	return r.linked, func(args []tensor.Value, weights tensor.Value) tensor.Value {
		mean := in.f.ApplyWith(nil, args...)[o.first+meanResult].Convert(tensor.F64)
		return weightedMean(variance(args).Div(mean), weights).Div(weightedMean(mean, weights)).Log1p()
	}, err
}

func (in *intervention) icc(o outcome, r response, t *estimate.Table) (s statistics, err error) {
	groupings := slices.DeleteFunc(slices.Clone(in.groupings), func(g grouping) bool {
		return !slices.ContainsFunc(g.columns, func(column int) bool { return slices.Contains(o.inputs, column) })
	})
	if len(groupings) == 0 {
		return s, nil
	}
	eta, residual, err := in.residual(o, r)
	if err != nil {
		return s, err
	}
	if residual == nil || slices.ContainsFunc(sitesOf(groupings), func(site string) bool { return in.effectsOf(site) == 0 }) {
		t.Notef("%s (%s, link %s) has no intraclass correlation: its variances are not defined on one scale.", r.Column, r.describe(), r.Link)
		return s, nil
	}
	var variances []rowValues
	for _, g := range groupings {
		v, err := in.groupVariance(o, eta, g)
		if err != nil {
			return s, err
		}
		variances, s.names = append(variances, v), append(s.names, "ICC "+g.name)
	}
	if len(groupings) > 1 {
		s.names = append(s.names, "ICC all groups")
	}
	if r.Link != "identity" {
		t.Notef("The intraclass correlation (ICC) of %s is on the %s scale.", r.Column, r.Link)
	}
	s.compute = func(args []tensor.Value) (out []tensor.Value) {
		weights := in.f.ApplyWith(nil, args...)[o.first+weightResult].Convert(tensor.F64)
		all := tensor.In(weights, 0.0).Convert(tensor.F64)
		for _, v := range variances {
			out = append(out, weightedMean(v(args), weights))
			all = all.Add(out[len(out)-1])
		}
		out = append(out, all)[:len(s.names)]
		for i := range out {
			out[i] = out[i].Div(all.Add(residual(args, weights).Convert(tensor.F64)))
		}
		return out
	}
	return s, nil
}

// effectsOf returns the number of effects per group of the site r_NAME; 0 unless sd_NAME has a scale for each.
func (in *intervention) effectsOf(site string) int {
	r, sd := in.bundle.Manifest.Site(site), in.bundle.Manifest.Site("sd_"+strings.TrimPrefix(site, "r_"))
	if sd == nil || tensor.NumElements(sd.Shape) != tensor.NumElements(r.Shape[1:]) {
		return 0
	}
	return tensor.NumElements(sd.Shape)
}

// groupVariance traces z'Σz for each row, summed over the terms of a grouping factor. The design z is not known here,
// but the linear predictor is linear in the effects: giving every group the effects a changes it by z'a. With standard
// deviations s and correlations R, z'Σz is the sum over k of z'(s∘e_k) · z'(s∘R e_k).
func (in *intervention) groupVariance(o outcome, eta quantity, g grouping) (rowValues, error) {
	none := zeroing(sitesOf(in.groupings))
	base, err := in.traceQuantity(o, eta, none)
	var factors []rowValues
	for _, site := range g.sites {
		others := zeroing(slices.DeleteFunc(slices.Clone(none), func(name string) bool { return name == site }))
		for k := 0; k < 2*in.effectsOf(site) && err == nil; k++ {
			var f rowValues
			f, err = in.traceQuantity(o, eta, others, &probing{name: strings.TrimPrefix(site, "r_"), effect: k / 2, correlated: k%2 == 1})
			factors = append(factors, f)
		}
	}
	return func(args []tensor.Value) tensor.Value {
		zero := base(args)
		sum := zero.Mul(0)
		for pair := range slices.Chunk(factors, 2) {
			sum = sum.Add(pair[0](args).Sub(zero).Mul(pair[1](args).Sub(zero)))
		}
		return sum
	}, err
}

// probing gives all groups of the term r_NAME the same effects: its standard deviations times one column of the
// identity matrix, or of its correlation matrix.
type probing struct {
	name       string
	effect     int
	correlated bool
	sd, cor    tensor.Value // cor has the pairs in row-major order of the upper triangle
}

func (*probing) Process(*model.Site) {}

func (h *probing) Postprocess(s *model.Site) {
	switch s.Name {
	case "sd_" + h.name:
		h.sd = s.Value
	case "cor_" + h.name:
		h.cor = s.Value
	case "r_" + h.name:
		n := tensor.NumElements(h.sd.Shape())
		column := make([]any, n)
		for other := range column {
			i, j := min(other, h.effect), max(other, h.effect)
			switch sd := h.sd.Reshape(n).At(other); {
			case i == j:
				column[other] = sd
			case h.correlated && h.cor.IsValid():
				column[other] = sd.Mul(h.cor.At(i*(2*n-i-1)/2 + j - i - 1))
			default:
				column[other] = sd.Mul(0)
			}
		}
		s.Value = tensor.Stack(0, column...).BroadcastTo(s.Value.Shape()...)
	}
}
