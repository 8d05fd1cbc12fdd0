package formula

import (
	"slices"
	"strings"
)

// Bambi's default priors (Capretto et al. 2022), selected by "prior bambi". Stored runs that name no rule use them, and
// resuming a run compares programs, so no number here may change.

// bambiScale returns the prior scale of the linear predictor of a response's location.
func (o *response) bambiScale() priorScale {
	name := o.family.name()
	if name == "bernoulli" || name == "binomial" {
		if o.link == "logit" || o.link == "probit" {
			return priorScale{unit: 1, logOdds: true, interceptWidth: 1.5}
		}
	}
	m := o.spread()
	switch {
	case o.family.support == categories || o.family.has("odds") || name == "wiener" || name == "cox":
		// the terms are not in the response's units
	case o.link == "identity":
		return priorScale{centre: m.mean, unit: m.sd}
	case o.link == "log" && o.family.support != counts && o.column.moments().mean > 0:
		return priorScale{centre: logarithms(m.mean)[0], unit: 1}
	}
	return priorScale{unit: 1}
}

// bambiSlope returns the prior standard deviation of one coefficient of a term.
func (r priorScale) bambiSlope(e *codedTerm, cell int) float64 {
	sd := e.sd[cell]
	if r.logOdds && e.basis == nil {
		sd = e.sumSD
	}
	switch {
	case r.logOdds && (e.covariates == nil && e.basis == nil || sd == 0):
		return 1
	case r.logOdds:
		return 1 / sd
	case sd == 0: // no row has the level
		return priorWidth * r.unit
	}
	return priorWidth * r.unit / sd
}

// bambiDistParam is autoscaleDistParam under Bambi's rule.
func (b *builder) bambiDistParam(o *response, d distParam) (prior expr, centre, unit float64) {
	switch d.prior {
	case belowMinimum:
		return call("dist.Uniform", 0, o.minimum()), logarithms(o.minimum() / 2)[0], 0
	case responseScale:
		unit = o.spread().sd
		return halfT(4, b.rounded(unit)), logarithms(unit)[0], unit
	}
	return d.fixedPrior(), d.centre, 0
}

// bambiNonlinearScale is nonlinearScale under Bambi's rule.
func bambiNonlinearScale(prior *node) priorScale {
	scaled := []string{"normal", "studentt", "student_t", "cauchy", "halfnormal"}
	if prior.op == "call" && slices.Contains(scaled, strings.ToLower(prior.name)) && len(prior.args) > 0 {
		return priorScale{unit: prior.args[len(prior.args)-1].constant() / priorWidth}
	}
	return priorScale{unit: 1}
}
