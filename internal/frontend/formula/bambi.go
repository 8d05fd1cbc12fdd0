package formula

import (
	"math"
	"slices"
	"strings"
)

// Bambi's default priors (Capretto et al. 2022), which "prior bambi" asks for. Runs that were stored without a rule have them and are resumed by comparing
// programs, so no number here may change.

// bambiScale returns the rules for the priors of an outcome's terms.
func (o *response) bambiScale() priorScale {
	y, name := o.column.numbers, o.family.name()
	if name == "bernoulli" || name == "binomial" {
		if o.link == "logit" || o.link == "probit" {
			return priorScale{unit: 1, logOdds: true, interceptWidth: 1.5}
		}
	}
	m := o.spread()
	switch {
	case o.family.support == categories || o.family.has("odds") || name == "wiener" || name == "cox": // the terms are not in the outcome's units
	case o.link == "identity":
		return priorScale{centre: m.mean, unit: m.sd}
	case o.link == "log" && o.family.support != counts && momentsOf(y).mean > 0:
		return priorScale{centre: logarithms(m.mean)[0], unit: 1}
	}
	return priorScale{unit: 1}
}

// bambiSlope returns the width of the prior of an effect's coefficient.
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

// bambiDistParam is auxiliary by Bambi's rule.
func (b *builder) bambiDistParam(o *response, p distParam) (_ distParam, unit float64) {
	switch p.prior {
	case belowAll:
		least := slices.Min(slices.DeleteFunc(slices.Clone(o.column.numbers), math.IsNaN))
		p.prior, p.centre = "dist.Uniform(0, "+formatNumber(least)+")", logarithms(least / 2)[0]
	case "":
		unit = o.spread().sd
		p.prior, p.centre = halfT(b.rounded(unit)), logarithms(unit)[0]
	}
	return p, unit
}

// bambiNonlinearScale is curveRules by Bambi's rule.
func bambiNonlinearScale(prior *node) priorScale {
	scaled := []string{"normal", "studentt", "student_t", "cauchy", "halfnormal"}
	if prior.op == "call" && slices.Contains(scaled, strings.ToLower(prior.name)) && len(prior.args) > 0 {
		return priorScale{unit: prior.args[len(prior.args)-1].constant() / priorWidth}
	}
	return priorScale{unit: 1}
}
