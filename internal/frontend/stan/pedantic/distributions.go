package pedantic

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// This file checks the variates and arguments of distributions.

// variate checks the variate of a density that is added to target, and counts it if it is a parameter's prior.
func (c *checker) variate(at syntax.Pos, e syntax.Expr) {
	if x := c.soleSource(e); x != nil {
		v, named := e.(*syntax.Variable)
		if scalar := x.Type.Kind == syntax.Real && len(x.Type.ArrayDims) == 0; scalar || named && v.Name == x.Name {
			x.priors++
		}
	}
	if c.degree(e) > 1 {
		c.warn(at, "the left side of ~ or | may be a nonlinear function of parameters: if so, add the log Jacobian to target")
	}
}

// linear lists common functions whose Jacobian is constant.
var linear = strings.Fields(`to_vector to_row_vector to_array_1d to_array_2d to_matrix head tail segment row col block sub_col
	sub_row diagonal sum mean cumulative_sum reverse transpose append_row append_col append_array rep_array rep_vector
	rep_row_vector rep_matrix`)

// degree returns 0 if e is free of parameters, 1 if it is affine in the variables that depend on them, and otherwise more.
func (c *checker) degree(e syntax.Expr) int {
	most, sum, last := 0, 0, 0
	for _, x := range syntax.Children(e) {
		last = min(c.degree(x), 2)
		most, sum = max(most, last), sum+last
	}
	switch e := e.(type) {
	case *syntax.Variable:
		return min(len(c.parametersOf(e)), 1)
	case *syntax.Call:
		if readsOnlySizes(e) {
			return 0
		} else if !slices.Contains(linear, e.Name) {
			return 2 * most
		}
	case *syntax.Binary:
		switch e.Op {
		case "+", "-":
		case "*", ".*":
			return sum
		case "/", "./":
			return sum + last
		default:
			return 2 * most
		}
	}
	return most
}

// density checks a distribution statement, or a call of a density.
func (c *checker) density(at syntax.Pos, family string, variate syntax.Expr, args []syntax.Expr) {
	c.markPriors(variate)
	d := library.FindDistribution(family)
	if d == nil {
		return
	}
	for i, a := range args {
		if domain := d.Violated(i, constant(a)); domain != "" {
			c.warn(at, "argument %d of %s must be %s, but is %s", i+1, family, domain, syntax.Format(a))
		} else {
			c.unitScale(at, a)
		}
		c.constrained(at, a, d.ParameterSet(i), fmt.Sprintf("argument %d of %s", i+1, family))
	}
	support := d.Support
	if family == "pareto" { // its lower bound is a positive argument
		support = library.Positive
	}
	if x := constant(variate); support == library.Positive && x < 0 || support == library.Probability && (x < 0 || x > 1) {
		c.warn(at, "the variate of %s must be %s, but is %s", family, support, syntax.Format(variate))
	} else {
		c.unitScale(at, variate)
	}
	c.constrained(at, variate, support, "the variate of "+family)
	switch x := c.parameters[variableOf(variate)]; {
	case family == "lkj_corr":
		c.warn(at, "lkj_corr_cholesky is faster and more stable than lkj_corr")
	case x == nil:
	case family == "uniform" && (constant(args[0]) != constant(x.Type.Lower) || constant(args[1]) != constant(x.Type.Upper)):
		c.warn(at, "a uniform prior is either redundant, or cuts off values that the declaration allows")
	case (family == "gamma" || family == "inv_gamma") && constant(args[0]) == constant(args[1]) && constant(args[0]) < 1:
		c.warn(at, "%s with equal arguments below 1 looks uninformative, but strongly affects the posterior of a scale", family)
	}
}

func (c *checker) unitScale(at syntax.Pos, e syntax.Expr) {
	if x := math.Abs(constant(e)); x > 10 || x > 0 && x < 0.1 {
		c.warn(at, "the argument %s suggests parameters that are not on unit scale", syntax.Format(e))
	}
}

// typesIn lists the constrained types whose values, or their rows or columns, lie in each set of vectors or matrices.
// The first is the usual one.
var typesIn = map[string][]string{
	"simplex":              {"simplex", "row_stochastic_matrix", "column_stochastic_matrix"},
	"ordered":              {"ordered", "positive_ordered"},
	"symmetric":            {"cov_matrix", "corr_matrix"},
	"cov_matrix":           {"cov_matrix", "corr_matrix"},
	"corr_matrix":          {"corr_matrix"},
	"lower triangular":     {"cholesky_factor_cov", "cholesky_factor_corr"},
	"cholesky_factor_cov":  {"cholesky_factor_cov", "cholesky_factor_corr"},
	"cholesky_factor_corr": {"cholesky_factor_corr"},
}

// signed lists the types of which any element may be negative, unless it has a bound.
var signed = []string{"", "ordered", "unit_vector", "sum_to_zero_vector", "sum_to_zero_matrix"}

// constrained warns if e is a parameter whose declaration doesn't confine it to a set.
func (c *checker) constrained(at syntax.Pos, e syntax.Expr, set, role string) {
	x := c.parameters[variableOf(e)]
	if x == nil || x.Type.Parts != nil {
		return
	}
	negative := x.Type.Lower == nil || constant(x.Type.Lower) < 0
	switch types := typesIn[set]; {
	case types != nil && !slices.Contains(types, x.Type.Constraint):
		c.warn(at, "%s needs the type %s, but %s is not declared so", role, types[0], x.Name)
	case !slices.Contains(signed, x.Type.Constraint):
	case set == library.Positive && negative:
		c.warn(at, "%s must be positive, but %s is not declared with <lower=0>", role, x.Name)
	case set == library.Probability && (negative || x.Type.Upper == nil || constant(x.Type.Upper) > 1):
		c.warn(at, "%s must be a probability, but %s is not declared with <lower=0, upper=1>", role, x.Name)
	}
}
