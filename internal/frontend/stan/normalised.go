package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/model"
)

// normalised returns the program with the constants that ~ and _lupdf drop.
func (b *boundProgram) normalised() *boundProgram {
	out := *b
	out.keepsConstants = true
	return &out
}

// priorUses records what the text of a program says about the distributions of its variables.
type priorUses struct {
	variates map[string]bool     // variables that some density is evaluated at, or that an _lp function takes
	families map[string][]string // of the untruncated built-in densities at a variable itself
	cdfs     map[string]bool     // families whose CDF is called, as in brms's correction for a bound
}

// unnormalisedPriors returns the parameters whose priors, by the text of the program, don't integrate to 1. It doesn't see
// into densities that are written out by hand.
func unnormalisedPriors(p *syntax.Program) (out model.UnnormalisedPriors) {
	u := priorUses{map[string]bool{}, map[string][]string{}, map[string]bool{}}
	for _, block := range []*syntax.Block{p.TransformedParameters, p.Model} {
		if block != nil {
			syntax.Walk(block, u.statement)
		}
	}
	for _, d := range topLevel(p.Parameters) {
		t := d.Type
		cuts := func(family string) bool { return !u.cdfs[family] && restricts(t, family) }
		switch low, high := literal(t.Lower), literal(t.Upper); {
		case u.variates[d.Name]:
			if slices.ContainsFunc(u.families[d.Name], cuts) {
				out.Bounded = append(out.Bounded, d.Name)
			}
		case low != nil && high != nil && *high-*low == 1: // the implicit density of 1 is the uniform one
		case t.Lower != nil && t.Upper != nil || slices.Contains([]string{"simplex", "unit_vector", "corr_matrix", "cholesky_factor_corr"}, t.Constraint):
			out.Bounded = append(out.Bounded, d.Name)
		default:
			out.Improper = append(out.Improper, d.Name)
		}
	}
	return out
}

func (u priorUses) statement(s syntax.Statement) bool {
	if t, ok := s.(*syntax.Tilde); ok {
		u.density(t.Variate, t.Name, t.UserFunc == nil && !t.Truncated)
	}
	for _, e := range syntax.Expressions(s) {
		u.expression(e)
	}
	return true
}

func (u priorUses) expression(e syntax.Expr) {
	if c, ok := e.(*syntax.Call); ok {
		switch family, suffix := library.SplitSuffix(c.Name); {
		case isDensity(suffix) && len(c.Args) > 0:
			u.density(c.Args[0], family, c.UserFunc == nil)
		case suffix == "_lcdf" || suffix == "_lccdf":
			u.cdfs[family] = true
		case strings.HasSuffix(c.Name, "_lp"):
			u.mark(c)
		}
	}
	for _, x := range syntax.Children(e) {
		u.expression(x)
	}
}

// density notes a density at y; plain says that it is built in and not truncated.
func (u priorUses) density(y syntax.Expr, family string, plain bool) {
	u.mark(y)
	if c, ok := y.(*syntax.Call); ok && strings.HasPrefix(c.Name, "to_") && len(c.Args) == 1 {
		y = c.Args[0]
	}
	if name, _ := baseVariable(y); plain && library.FindDistribution(family) != nil {
		u.families[name] = append(u.families[name], family)
	}
}

func (u priorUses) mark(e syntax.Expr) {
	if n, ok := e.(*syntax.Variable); ok {
		u.variates[n.Name] = true
	}
	for _, x := range syntax.Children(e) {
		u.mark(x)
	}
}

// restricts reports whether a declaration excludes a part of a family's support.
func restricts(t *syntax.SizedType, family string) bool {
	is := func(e syntax.Expr, x float64) bool { return e == nil || literal(e) != nil && *literal(e) == x }
	support := library.FindDistribution(family).Support
	switch {
	case t.Constraint == "ordered" || t.Constraint == "positive_ordered" || t.Constraint == "sum_to_zero_vector":
		return true
	case t.Constraint == "simplex":
		return support != "simplex"
	case support == library.SetByArguments: // programs declare bounds that match the arguments
		return false
	case support == library.Probability:
		return !is(t.Lower, 0) || !is(t.Upper, 1)
	case support == library.Positive:
		return !is(t.Lower, 0) || t.Upper != nil
	}
	return t.Lower != nil || t.Upper != nil
}

// literal returns the value of an unsigned number, nil of other expressions.
func literal(e syntax.Expr) *float64 {
	if n, ok := e.(*syntax.Number); ok {
		return &n.Value
	}
	return nil
}
