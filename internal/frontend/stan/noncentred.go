package stan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// This file finds the parameters that a program samples in a centred parameterisation, and writes the non-centred one
// (Stan User's Guide, "Reparameterization"). A parameter's site has a flat density, so only the text can tell.

// prior is a statement that gives a parameter, or some of its elements, a location-scale distribution.
type prior struct {
	family     string
	y          syntax.Expr // the parameter, perhaps indexed
	args       []syntax.Expr
	loc, scale syntax.Expr
}

// nonCentred returns, for each parameter whose location or scale depends on other parameters, how to non-centre it.
func (p *Program) nonCentred() map[string]string {
	priors, out := p.priors(), map[string]string{}
	for _, d := range topLevel(p.tree.Parameters) {
		own := priors[d.Name]
		if own == nil || d.Type.Offset != nil || d.Type.Multiplier != nil || d.Type.Constraint != "" {
			continue
		}
		others := p.dependents(d.Name)
		if !slices.ContainsFunc(own, func(x prior) bool { return dependsOn(x.loc, others) || dependsOn(x.scale, others) }) {
			continue
		}
		how := p.affine(d, own)
		if how == "" {
			how = rawParameter(d, own)
		}
		if how != "" {
			out[d.Name] = how
		}
	}
	return out
}

// blocks returns the statements that can add to the log density.
func (p *Program) blocks() (all []syntax.Statement) {
	for _, b := range []*syntax.Block{p.tree.TransformedParameters, p.tree.Model} {
		if b != nil {
			all = append(all, b)
		}
	}
	return all
}

// dependents returns the parameters but one, and the variables that are computed from them.
func (p *Program) dependents(but string) map[string]bool {
	names := map[string]bool{}
	for _, d := range topLevel(p.tree.Parameters) {
		if d.Name != but {
			names[d.Name] = true
		}
	}
	for before := -1; before != len(names); {
		before = len(names)
		for _, b := range p.blocks() {
			markDependent(b, names, false)
		}
	}
	return names
}

// priors returns the location-scale statements of each variable: y ~ normal(…), and normal_lpdf(y | …) in a sum.
func (p *Program) priors() map[string][]prior {
	out := map[string][]prior{}
	add := func(family string, y syntax.Expr, args []syntax.Expr) {
		if c, ok := y.(*syntax.Call); ok && c.Name == "to_vector" && len(c.Args) == 1 {
			y = c.Args[0]
		}
		name, _ := baseVariable(y)
		d := library.FindDistribution(family)
		if d == nil || name == "" {
			return
		}
		if at := d.LocationIndex(); at >= 0 && len(args) >= at+2 {
			out[name] = append(out[name], prior{family, y, args, args[at], args[at+1]})
		}
	}
	var summand func(e syntax.Expr)
	summand = func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.Binary:
			if e.Op == "+" {
				summand(e.Y)
			}
			if e.Op == "+" || e.Op == "-" {
				summand(e.X)
			}
		case *syntax.Call:
			if family, suffix := library.SplitSuffix(e.Name); e.UserFunc == nil && isDensity(suffix) && len(e.Args) > 0 {
				add(family, e.Args[0], e.Args[1:])
			}
		}
	}
	for _, b := range p.blocks() {
		syntax.Walk(b, func(s syntax.Statement) bool {
			switch s := s.(type) {
			case *syntax.Tilde:
				if s.UserFunc == nil && !s.Truncated {
					add(s.Name, s.Variate, s.Args)
				}
			case *syntax.TargetIncrement:
				summand(s.Value)
			case *syntax.Assignment:
				if s.Op == "+" { // brms adds priors to lprior
					summand(s.Value)
				}
			}
			return true
		})
	}
	return out
}

// affine returns the declaration with an offset and a multiplier, which leaves the rest of the program as it is; "" if
// the parameter has bounds, or if its location and scale can't be written in the parameters block.
func (p *Program) affine(d *syntax.Declaration, own []prior) string {
	x := own[0]
	if len(own) > 1 || d.Type.Lower != nil || d.Type.Upper != nil || x.family == "lognormal" || x.multivariate() {
		return ""
	}
	parameters := topLevel(p.tree.Parameters)
	at := slices.Index(parameters, d)
	visible := slices.Concat(topLevel(p.tree.Data), topLevel(p.tree.TransformedData), parameters[:at], parameters[at+1:])
	_, whole := x.y.(*syntax.Variable)
	used := variables(x.loc, x.scale)
	for _, name := range used {
		if !slices.ContainsFunc(visible, func(v *syntax.Declaration) bool { return v.Name == name }) {
			return ""
		}
	}
	for _, e := range []syntax.Expr{x.loc, x.scale} {
		if !scalar(e) && !(whole && e.Type().String() == d.Type.Type().String()) {
			return ""
		}
	}
	t := *d.Type
	if !isNumber(x.loc, 0) {
		t.Offset = x.loc
	}
	if !isNumber(x.scale, 1) {
		t.Multiplier = x.scale
	}
	text := fmt.Sprintf(`declare "%s %s;"`, t.Format(), d.Name)
	for _, later := range slices.Backward(parameters[at+1:]) {
		if slices.Contains(used, later.Name) {
			return text + " after " + later.Name
		}
	}
	return text
}

// rawParameter returns the parameterisation by a standardised NAME_raw; "" where bounds would depend on parameters.
func rawParameter(d *syntax.Declaration, own []prior) string {
	x, raw, t := own[0], d.Name+"_raw", *d.Type
	var steps []string
	elementwise := false
	for _, y := range own {
		fromZero := isNumber(t.Lower, 0) && (y.family == "lognormal" || isNumber(y.loc, 0) && !y.multivariate())
		if t.Upper != nil || t.Lower != nil && !fromZero || y.standard() != x.standard() {
			return ""
		}
		steps = append(steps, y.assignment(d.Name, raw))
		elementwise = elementwise || y.y.Type().ArrayRank > 0 || !scalar(y.y) && slices.Contains(variables(y.loc, y.scale), d.Name)
	}
	if x.family == "lognormal" {
		t.Lower = nil
	}
	each := ""
	if elementwise {
		each = ", element by element"
	}
	return fmt.Sprintf(`declare "%s %s;" instead, with the prior %s, and set "%s" in transformed parameters%s`,
		t.Format(), raw, x.standard(), strings.Join(steps, `" and "`), each)
}

func (x prior) multivariate() bool { return library.FindDistribution(x.family).EventDim > 0 }

// standard returns the distribution with location 0 and scale 1.
func (x prior) standard() string {
	if strings.HasSuffix(x.family, "normal") && x.family != "skew_normal" || x.multivariate() {
		return "std_normal()"
	}
	args := make([]string, len(x.args))
	for i, e := range x.args {
		args[i] = syntax.Format(e)
	}
	at := library.FindDistribution(x.family).LocationIndex()
	args[at], args[at+1] = "0", "1"
	return x.family + "(" + strings.Join(args, ", ") + ")"
}

// assignment returns the statement that computes the variable from its standardised form.
func (x prior) assignment(name, raw string) string {
	y, op := syntax.Format(x.y), "*"
	if !scalar(x.scale) && !x.multivariate() {
		op = ".*"
	}
	scale := syntax.FormatOperand("+", x.scale)
	if x.family == "multi_normal" {
		scale = "cholesky_decompose(" + syntax.Format(x.scale) + ")"
	}
	value := scale + " " + op + " " + raw + strings.TrimPrefix(y, name)
	if !isNumber(x.loc, 0) {
		value = syntax.FormatOperand("<", x.loc) + " + " + value
	}
	if x.family == "lognormal" {
		value = "exp(" + value + ")"
	}
	return y + " = " + value + ";"
}

func scalar(e syntax.Expr) bool { return e.Type().Is(syntax.Real) || e.Type().Is(syntax.Int) }

func isNumber(e syntax.Expr, x float64) bool {
	n, ok := e.(*syntax.Number)
	return ok && n.Value == x
}

// variables returns the names that some expressions read.
func variables(list ...syntax.Expr) (names []string) {
	for _, e := range list {
		if n, ok := e.(*syntax.Variable); ok {
			names = append(names, n.Name)
		}
		names = append(names, variables(syntax.Children(e)...)...)
	}
	return names
}
