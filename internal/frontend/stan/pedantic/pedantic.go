// Package pedantic warns about valid Stan programs that are probably mistaken, like stanc --warn-pedantic (Stan User's
// Guide, "Pedantic mode"). It reads the type-checked tree, and needs no data.
package pedantic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// parameter is a parameter with its uses.
type parameter struct {
	*syntax.Declaration
	used   bool
	priors int // distribution statements for the whole parameter
}

type warning struct {
	at   syntax.Pos
	text string
}

// findings are shared by the checkers of a program.
type findings struct {
	hasPrior  map[string]bool // the parameter may contribute to the variate of a density
	functions map[*syntax.Function]*checker
	warnings  []warning
}

// checker checks the blocks of a program, or the body of one function.
type checker struct {
	*findings
	parameters map[string]*parameter // empty in a function
	// sources holds, for each variable, the parameters that its value may depend on.
	sources map[string][]string
}

// Warnings returns the warnings in order of position.
func Warnings(p *syntax.Program) (lines []string) {
	all := &findings{hasPrior: map[string]bool{}, functions: map[*syntax.Function]*checker{}}
	c := &checker{findings: all, parameters: map[string]*parameter{}, sources: map[string][]string{}}
	for _, f := range p.Functions {
		all.functions[f] = &checker{findings: all, sources: map[string][]string{}}
	}
	walk(func(s syntax.Statement) {
		if d, ok := s.(*syntax.Declaration); ok {
			c.parameters[d.Name], c.sources[d.Name] = &parameter{Declaration: d}, []string{d.Name}
			c.bounds(d)
		}
	}, p.Parameters)
	for grown := true; grown; { // a loop may carry a dependence back to an earlier statement
		grown = false
		walk(func(s syntax.Statement) { grown = c.propagate(s) || grown }, p.TransformedParameters, p.Model)
		for f, inner := range all.functions {
			walk(func(s syntax.Statement) { grown = inner.propagate(s) || grown }, f.Body)
		}
	}
	for f, inner := range all.functions {
		walk(inner.statement, f.Body)
		all.unassigned(f.Body)
	}
	all.unassigned(p.TransformedData, p.TransformedParameters, p.Model, p.GeneratedQuantities)
	walk(c.statement, p.Parameters, p.TransformedParameters, p.Model)
	for name, x := range c.parameters {
		switch {
		case !x.used:
			c.warn(x.Pos, "the parameter %s is not used in the log density", name)
		case !c.hasPrior[name]:
			c.warn(x.Pos, "the parameter %s has no prior, unless the program writes one out in target += …", name)
		case x.priors > 1:
			c.warn(x.Pos, "the parameter %s is on the left of %d distribution statements", name, x.priors)
		}
	}
	slices.SortFunc(c.warnings, func(a, b warning) int {
		return cmp.Or(cmp.Compare(a.at.File, b.at.File), a.at.Line-b.at.Line, a.at.Column-b.at.Column, cmp.Compare(a.text, b.text))
	})
	for _, w := range c.warnings {
		lines = append(lines, w.at.Place()+": "+w.text)
	}
	return slices.Compact(lines)
}

func walk(f func(syntax.Statement), blocks ...*syntax.Block) {
	for _, b := range blocks {
		if b != nil {
			syntax.Walk(b, func(s syntax.Statement) bool { f(s); return true })
		}
	}
}

func (c *findings) warn(at syntax.Pos, format string, args ...any) {
	c.warnings = append(c.warnings, warning{at, fmt.Sprintf(format, args...)})
}

// sourcesOf returns the parameters that an expression may depend on, in sorted order.
func (c *checker) sourcesOf(e syntax.Expr) (names []string) {
	switch e := e.(type) {
	case *syntax.Variable:
		return c.sources[e.Name]
	case *syntax.Call:
		if readsOnlySizes(e) {
			return nil
		}
	}
	for _, x := range syntax.Children(e) {
		names = append(names, c.sourcesOf(x)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func readsOnlySizes(e *syntax.Call) bool {
	return slices.Contains([]string{"size", "rows", "cols", "num_elements", "dims"}, e.Name)
}

// propagate passes the sources of an assigned value on to its variable, and those of arguments on to the functions that
// a statement calls. It reports whether any of them is new.
func (c *checker) propagate(s syntax.Statement) (grown bool) {
	switch s := s.(type) {
	case *syntax.Declaration:
		grown = c.addSources(s.Name, c.sourcesOf(s.Value))
	case *syntax.Assignment:
		grown = c.addSources(variableOf(s.LHS), c.sourcesOf(s.Value))
	case *syntax.Tilde:
		grown = c.pass(s.UserFunc, append([]syntax.Expr{s.Variate}, s.Args...))
	}
	for todo := slices.Clone(syntax.Expressions(s)); len(todo) > 0; todo = append(todo[1:], syntax.Children(todo[0])...) {
		if call, ok := todo[0].(*syntax.Call); ok && call.UserFunc != nil && !takesFunction(call) {
			grown = c.pass(call.UserFunc, call.Args) || grown
		}
	}
	return grown
}

// takesFunction reports whether the user-defined function of a call is an argument, as that of a solver is.
func takesFunction(call *syntax.Call) bool {
	called, _ := library.SplitSuffix(call.Name)
	defined, _ := library.SplitSuffix(call.UserFunc.Name)
	return called != defined
}

// pass gives the arguments of f, which may be nil, the sources of args. It reports whether any of them is new.
func (c *checker) pass(f *syntax.Function, args []syntax.Expr) (grown bool) {
	for i := 0; f != nil && i < len(args); i++ {
		grown = c.functions[f].addSources(f.Args[i].Name, c.sourcesOf(args[i])) || grown
	}
	return grown
}

func (c *checker) addSources(name string, sources []string) (grown bool) {
	for _, source := range sources {
		if at, known := slices.BinarySearch(c.sources[name], source); !known {
			c.sources[name], grown = slices.Insert(c.sources[name], at, source), true
		}
	}
	return grown
}

// variableOf returns the variable that e is, or is a part of; otherwise "".
func variableOf(e syntax.Expr) string {
	switch e := e.(type) {
	case *syntax.Variable:
		return e.Name
	case *syntax.Indexed:
		return variableOf(e.X)
	case *syntax.TupleProjection:
		return variableOf(e.X)
	}
	return ""
}

// constant returns the value of a literal with an optional sign, or NaN.
func constant(e syntax.Expr) float64 {
	switch e := e.(type) {
	case *syntax.Number:
		return e.Value
	case *syntax.Unary:
		if e.Op == "-" {
			return -constant(e.X)
		}
	}
	return math.NaN()
}

func (c *checker) bounds(d *syntax.Declaration) {
	switch low, high := constant(d.Type.Lower), constant(d.Type.Upper); {
	case low >= high:
		c.warn(d.Pos, "the lower bound of %s is not below its upper bound", d.Name)
	case low < high && !(high == 1 && (low == 0 || low == -1)):
		c.warn(d.Pos, "%s has hard bounds: unless values outside them are impossible, use a prior instead", d.Name)
	}
}

func (c *checker) statement(s syntax.Statement) {
	switch s := s.(type) {
	case *syntax.If:
		c.condition(s.Cond)
	case *syntax.While:
		c.condition(s.Cond)
	case *syntax.Tilde:
		if v, ok := s.Variate.(*syntax.Variable); ok && c.parameters[v.Name] != nil {
			c.parameters[v.Name].priors++
		}
		if call, ok := s.Variate.(*syntax.Call); ok && !slices.Contains(linear, call.Name) && len(c.sourcesOf(call)) > 0 {
			c.warn(s.Pos, "the left side of ~ is a function of parameters: if it is not linear, add the log Jacobian to target")
		}
		c.density(s.Pos, s.Name, s.Variate, s.Args)
	}
	for _, e := range syntax.Expressions(s) {
		c.expression(e)
	}
}

// linear lists common functions whose Jacobian is constant.
var linear = strings.Fields("to_vector to_row_vector to_array_1d to_matrix head tail segment row col block diagonal sum mean append_row append_col")

func (c *checker) condition(e syntax.Expr) {
	if names := c.sourcesOf(e); len(names) > 0 {
		c.warn(e.Position(), "this condition depends on %s, which may make the log density discontinuous", strings.Join(names, ", "))
	}
}

func (c *checker) expression(e syntax.Expr) {
	switch e := e.(type) {
	case *syntax.Variable:
		if x := c.parameters[e.Name]; x != nil {
			x.used = true
		}
	case *syntax.Call:
		family, suffix := library.SplitSuffix(e.Name)
		if slices.Contains([]string{"_lpdf", "_lupdf", "_lpmf", "_lupmf"}, suffix) && len(e.Args) > 0 {
			c.density(e.Pos, family, e.Args[0], e.Args[1:])
		} else if strings.HasSuffix(e.Name, "_lp") { // it may give its arguments priors
			c.markPriors(e)
		}
	}
	for _, x := range syntax.Children(e) {
		c.expression(x)
	}
}

func (c *checker) markPriors(variate syntax.Expr) {
	for _, name := range c.sourcesOf(variate) {
		c.hasPrior[name] = true
	}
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
		} else if x := math.Abs(constant(a)); x > 10 || x > 0 && x < 0.1 {
			c.warn(at, "the argument %s suggests parameters that are not on unit scale", syntax.Format(a))
		}
		c.constrained(at, a, d.ParameterSet(i), fmt.Sprintf("argument %d of %s", i+1, family))
	}
	c.constrained(at, variate, d.Support, "the variate of "+family)
	switch prior := c.parameters[variableOf(variate)] != nil; {
	case family == "lkj_corr":
		c.warn(at, "lkj_corr_cholesky is faster and more stable than lkj_corr")
	case prior && family == "uniform":
		c.warn(at, "a uniform prior is either redundant, or cuts off values that the declaration allows")
	case prior && (family == "gamma" || family == "inv_gamma") && constant(args[0]) == constant(args[1]) && constant(args[0]) < 1:
		c.warn(at, "%s with equal arguments below 1 looks uninformative, but strongly affects the posterior of a scale", family)
	}
}

// constrained warns if e is a parameter whose declaration doesn't confine it to a set.
func (c *checker) constrained(at syntax.Pos, e syntax.Expr, set, role string) {
	x := c.parameters[variableOf(e)]
	if x == nil || x.Type.Constraint != "" || x.Type.Parts != nil {
		return
	}
	negative := x.Type.Lower == nil || constant(x.Type.Lower) < 0
	switch {
	case set == library.Positive && negative:
		c.warn(at, "%s must be positive, but %s is not declared with <lower=0>", role, x.Name)
	case set == library.Probability && (negative || x.Type.Upper == nil || constant(x.Type.Upper) > 1):
		c.warn(at, "%s must be a probability, but %s is not declared with <lower=0, upper=1>", role, x.Name)
	}
}
