package formula

import (
	"slices"
	"strings"
)

// The roles of a formula's parameters, by which reports and plots arrange them. They are inferred from the sites'
// names, so that they need no model and apply to stored runs of every version.

// Role is what a site does in a regression model. The roles are in the order in which results are reported.
type Role int

// The roles.
const (
	RoleIntercept        Role = iota // or the thresholds of an ordinal family
	RoleCoefficient                  // any other population-level (fixed) effect
	RoleGroupSD                      // standard deviations of group-level (random) effects
	RoleGroupCorrelation             // their correlations
	RoleFamily                       // a distributional parameter without a formula, or one of the residuals
	RoleHyperparameter               // of a smooth, Gaussian process, latent field, mo() or me()
	RoleGroupEffect                  // the effects of each group
	RoleLatent                       // basis weights, a baseline hazard, a field's values, and true or imputed values of a column
)

// RoleOf returns the role of a site, given the names of all sites of its run and of the data's columns.
func RoleOf(site string, sites, columns []string) Role {
	first, _, _ := strings.Cut(site, ":")
	if slices.Contains(columns, first) { // a predictor may be called r_squared or shape
		return RoleCoefficient
	}
	prefix, rest, _ := strings.Cut(site, "_")
	hasSD := func(name string) bool { return slices.Contains(sites, "sd_"+name) }
	isCall := strings.Contains(site, "(")
	switch {
	case prefix == "r" && hasSD(rest): // a nonlinear parameter may be called r, too
		return RoleGroupEffect
	case prefix == "sd" && (!isCall || slices.Contains(sites, "r_"+rest)):
		return RoleGroupSD
	case prefix == "cor" && hasSD(rest):
		return RoleGroupCorrelation
	case prefix == "cor":
		return RoleFamily
	case prefix == "sd", strings.Contains(site, "steps_mo("),
		isCall && hasSD(rest) && slices.Contains([]string{"length", "phi", "rho", "mean"}, prefix):
		return RoleHyperparameter
	case isCall && hasSD(strings.TrimSuffix(site, "_weights")) && !strings.HasPrefix(site, "me("),
		prefix == "true" && slices.Contains(columns, rest),
		strings.HasSuffix(site, "_missing") && slices.Contains(columns, strings.TrimSuffix(site, "_missing")):
		return RoleLatent
	case slices.ContainsFunc(columns, func(c string) bool { return strings.HasSuffix(first, "_"+c) }): // as in sigma_x
		return RoleCoefficient
	}
	// A response's name may precede the parameter's, and a mixture component's number may follow it.
	switch last := strings.TrimRight(site[strings.LastIndex(site, "_")+1:], "0123456789"); {
	case last == "Intercept", last == "threshold":
		return RoleIntercept
	case last == "bhaz", last == "sbhaz":
		return RoleLatent
	case isDistParam(last), last == "ar", last == "ma", last == "cortime", last == "theta":
		return RoleFamily
	}
	return RoleCoefficient
}
