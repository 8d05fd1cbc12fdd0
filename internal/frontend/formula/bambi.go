package formula

import (
	"math"
	"slices"
	"strings"
)

// Bambi's default priors (Capretto et al. 2022), which "prior bambi" asks for. Runs that were stored without a rule have them and are resumed by comparing
// programs, so no number here may change.

// bambiRules returns the rules for the priors of an outcome's terms.
func (o *outcome) bambiRules() rules {
	y, name := o.column.numbers, o.family.name()
	if name == "bernoulli" || name == "binomial" {
		if o.link == "logit" || o.link == "probit" {
			return rules{unit: 1, odds: true, level: 1.5}
		}
	}
	m := o.spread()
	switch {
	case o.family.takes == categories || o.family.has("odds") || name == "wiener" || name == "cox": // the terms are not in the outcome's units
	case o.link == "identity":
		return rules{middle: m.mean, unit: m.sd}
	case o.link == "log" && o.family.takes != counts && momentsOf(y).mean > 0:
		return rules{middle: logarithms(m.mean)[0], unit: 1}
	}
	return rules{unit: 1}
}

// bambiSlope returns the width of the prior of an effect's coefficient.
func (r rules) bambiSlope(e *effect, cell int) float64 {
	sd := e.sd[cell]
	if r.odds && e.basis == nil {
		sd = e.sumSD
	}
	switch {
	case r.odds && (e.numbers == nil && e.basis == nil || sd == 0):
		return 1
	case r.odds:
		return 1 / sd
	case sd == 0: // no row has the level
		return wide * r.unit
	}
	return wide * r.unit / sd
}

// bambiAuxiliary is auxiliary by Bambi's rule.
func (b *builder) bambiAuxiliary(o *outcome, p other) (_ other, unit float64) {
	switch p.prior {
	case belowAll:
		least := slices.Min(slices.DeleteFunc(slices.Clone(o.column.numbers), math.IsNaN))
		p.prior, p.middle = "dist.Uniform(0, "+exact(least)+")", logarithms(least / 2)[0]
	case "":
		unit = o.spread().sd
		p.prior, p.middle = halfT(b.rounded(unit)), logarithms(unit)[0]
	}
	return p, unit
}

// bambiCurveRules is curveRules by Bambi's rule.
func bambiCurveRules(prior *node) rules {
	scaled := []string{"normal", "studentt", "student_t", "cauchy", "halfnormal"}
	if prior.op == "call" && slices.Contains(scaled, strings.ToLower(prior.name)) && len(prior.args) > 0 {
		return rules{unit: prior.args[len(prior.args)-1].constant() / wide}
	}
	return rules{unit: 1}
}
