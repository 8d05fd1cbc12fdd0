package check

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

var (
	whole  = syntax.Of(syntax.Int)
	real   = syntax.Of(syntax.Real)
	column = syntax.Of(syntax.Vector)
	row    = syntax.Of(syntax.RowVector)
	matrix = syntax.Of(syntax.Matrix)
)

// expr returns the type of an expression, and notes it there.
func (c *checker) expr(e syntax.Expr) syntax.Type {
	t := c.typeOf(e)
	e.SetType(t)
	return t
}

func (c *checker) typeOf(e syntax.Expr) syntax.Type {
	switch e := e.(type) {
	case *syntax.Number:
		if e.Whole {
			return whole
		}
		return real
	case *syntax.Imaginary:
		return real.Complex()
	case *syntax.String:
		return syntax.Of(syntax.Text)
	case *syntax.Name:
		if v := c.find(e.Name); v != nil {
			return v.typ
		}
		if c.functions[e.Name] != nil {
			return syntax.Of(syntax.Callable)
		}
		c.unknown(e)
	case *syntax.Unary:
		return c.unary(e)
	case *syntax.Binary:
		return c.operator(e.Place, e.Op, c.expr(e.X), c.expr(e.Y))
	case *syntax.Transposed:
		return c.transposed(e)
	case *syntax.Choice:
		return c.choice(e)
	case *syntax.Indexed:
		return c.indexed(e)
	case *syntax.Part:
		t := c.expr(e.X)
		if !t.Is(syntax.Tuple) || e.Index > len(t.Parts) {
			fail(e.Place, "there is no part %d of %s", e.Index, t)
		}
		return t.Parts[e.Index-1]
	case *syntax.Call:
		return c.call(e)
	case *syntax.Array:
		return syntax.ArrayOf(c.common(e.Place, e.Elements, "an array"), 1)
	case *syntax.Row:
		return c.row(e)
	case *syntax.Tupled:
		t := syntax.Type{Kind: syntax.Tuple}
		for _, x := range e.Elements {
			t.Parts = append(t.Parts, c.expr(x))
		}
		return t
	}
	panic("check: unknown expression")
}

func (c *checker) unknown(e *syntax.Name) {
	if near := spelling.Nearest(e.Name, c.names()); near != "" {
		fail(e.Place, "there is no variable %s: is %s meant?", e.Name, near)
	}
	fail(e.Place, "there is no variable %s: declare it first", e.Name)
}

func (c *checker) unary(e *syntax.Unary) syntax.Type {
	t := c.expr(e.X)
	if e.Op == "!" {
		if !t.Scalar() {
			fail(e.Place, "! takes a number, and this is %s", t)
		}
		return whole
	}
	if t.Kind == syntax.Tuple || t.Kind < syntax.Int || t.Kind == syntax.Callable {
		fail(e.Place, "%s takes numbers, and this is %s", e.Op, t)
	}
	return t
}

func (c *checker) transposed(e *syntax.Transposed) syntax.Type {
	switch t := c.expr(e.X); {
	case t.Real().Is(syntax.Vector):
		return like(t, row)
	case t.Real().Is(syntax.RowVector):
		return like(t, column)
	case t.Real().Is(syntax.Matrix):
		return t
	default:
		fail(e.Place, "' transposes vectors and matrices, and this is %s", t)
		return t
	}
}

// like returns a type with complex numbers, if another has them.
func like(other, t syntax.Type) syntax.Type {
	if other.IsComplex() {
		return t.Complex()
	}
	return t
}

func (c *checker) choice(e *syntax.Choice) syntax.Type {
	c.condition(e.Cond, "what stands before ?")
	a, b := c.expr(e.Then), c.expr(e.Else)
	switch {
	case a.Fits(b):
		return b
	case b.Fits(a):
		return a
	}
	fail(e.Place, "a condition chooses between two values of one type, and here are %s and %s", a, b)
	return a
}

func (c *checker) common(at syntax.Place, list []syntax.Expr, what string) syntax.Type {
	if len(list) == 0 {
		fail(at, "%s that is written out has at least one element: zeros_array(0) and the like make empty ones", what)
	}
	t := c.expr(list[0])
	for _, e := range list[1:] {
		switch u := c.expr(e); {
		case u.Fits(t):
		case t.Fits(u):
			t = u
		default:
			fail(e.At(), "the elements of %s have one type, and here are %s and %s", what, t, u)
		}
	}
	return t
}

func (c *checker) row(e *syntax.Row) syntax.Type {
	if len(e.Elements) == 0 {
		return row
	}
	switch t := c.common(e.Place, e.Elements, "a row"); {
	case t.Real().Scalar():
		return like(t, row)
	case t.Real().Is(syntax.RowVector):
		return like(t, matrix)
	default:
		fail(e.Place, "[…] takes numbers for a row vector, or row vectors for a matrix, and this has %s; {…} makes an array", t)
		return t
	}
}

func (c *checker) indexed(e *syntax.Indexed) syntax.Type {
	t := c.expr(e.X)
	if len(e.By) > t.Axes() {
		if t.Axes() == 0 {
			fail(e.Place, "this has an index, and is %s", t)
		}
		fail(e.Place, "%s takes %d at most, and here are %d indices", t, t.Axes(), len(e.By))
	}
	single := make([]bool, len(e.By))
	for i, by := range e.By {
		for _, x := range []syntax.Expr{by.One, by.From, by.To} {
			if x == nil {
				continue
			}
			u := c.expr(x)
			if u.Kind != syntax.Int || u.Depth > 1 || u.Depth == 1 && by.Range {
				fail(x.At(), "an index is an int or an array of ints, and this is %s", u)
			}
			single[i] = by.One != nil && u.Depth == 0
		}
	}
	return lanes.IndexedType(t, single)
}

// user returns the program's function of a name that takes such arguments: of those that they fit, the one for which the fewest ints become reals.
func (c *checker) user(name string, types []syntax.Type) *syntax.Function {
	var best *syntax.Function
	fewest := 0
	for _, f := range c.functions[name] {
		if !slices.EqualFunc(types, f.Args, func(t syntax.Type, a syntax.Argument) bool { return t.Fits(a.Type) }) {
			continue
		}
		promoted := 0
		for i, a := range f.Args {
			if !types[i].Equal(a.Type) {
				promoted++
			}
			if types[i].Kind == syntax.Int && a.Type.IsComplex() { // by way of real
				promoted++
			}
		}
		if best == nil || promoted < fewest {
			best, fewest = f, promoted
		}
	}
	return best
}

func (c *checker) call(e *syntax.Call) syntax.Type {
	if e.Name == "target" {
		if !c.adds() && c.block != inTransformedParameters {
			fail(e.Place, "target() is known in the block 'model' alone")
		}
		return real
	}
	if library.Laplace(e.Name) {
		c.allowed(e, map[bool]string{true: "_rng"}[strings.HasSuffix(e.Name, "_rng")])
		return c.laplace(e)
	}
	if library.Higher(e.Name) {
		return c.higher(e)
	}
	types := make([]syntax.Type, len(e.Args))
	for i, a := range e.Args {
		types[i] = c.expr(a)
	}
	family, suffix := library.Split(e.Name)
	c.allowed(e, suffix)
	for _, name := range []string{e.Name, strings.NewReplacer("_lupdf", "_lpdf", "_lupmf", "_lpmf").Replace(e.Name)} {
		if f := c.user(name, types); f != nil {
			c.dataOnly(e, f)
			e.User = f
			return f.Result
		}
	}
	if f := library.Find(e.Name); f != nil {
		if t, ok := f.Result(types); ok {
			return t
		}
		fail(e.Place, "%s takes %s, and here are (%s)", e.Name, f.Takes(), list(types))
	}
	if f := library.FindFamily(family); f != nil && suffix != "" {
		if t, ok := f.Result(suffix, types); ok {
			return t
		}
		if strings.Contains(suffix, "pdf") && f.Discrete || strings.Contains(suffix, "pmf") && !f.Discrete {
			fail(e.Place, "the density of %s ends in %s", family, map[bool]string{true: "_lpmf", false: "_lpdf"}[f.Discrete])
		}
		fail(e.Place, "%s takes %s, and here are (%s)", e.Name, f.Takes(suffix), list(types))
	}
	if c.functions[e.Name] != nil {
		fail(e.Place, "no %s of this program takes (%s)", e.Name, list(types))
	}
	c.noFunction(e.Place, e.Name, "function")
	return real
}

// allowed checks that a function may be called here.
func (c *checker) allowed(e *syntax.Call, suffix string) {
	within := func(ending string) bool { return c.function != nil && strings.HasSuffix(c.function.Name, ending) }
	switch {
	case suffix == "_rng" && c.block != inTransformedData && c.block != inGenerated && !within("_rng"):
		fail(e.Place, "%s draws random numbers, which stand in 'transformed data' and 'generated quantities' alone", e.Name)
	case strings.HasSuffix(e.Name, "_jacobian") && library.Find(e.Name) != nil && c.block != inTransformedParameters && !within("_jacobian"):
		fail(e.Place, "%s stands in the block 'transformed parameters', or in functions whose names end in _jacobian", e.Name)
	case strings.HasPrefix(suffix, "_lup") && !c.adds() && !within("_lpdf") && !within("_lpmf"):
		fail(e.Place, "%s leaves constants out, which the block 'model' and densities do alone: write %s", e.Name, strings.Replace(e.Name, "_lup", "_lp", 1))
	case strings.HasSuffix(e.Name, "_lp") && !c.adds() && c.block != inTransformedParameters && c.functions[e.Name] != nil:
		fail(e.Place, "%s adds to the log density, which the block 'model' does alone", e.Name)
	case e.Bar && !strings.HasPrefix(suffix, "_l") && suffix != "_cdf" && !strings.HasSuffix(e.Name, "cdf_unnorm"):
		fail(e.Place, "only densities and distribution functions have a bar after their first argument")
	}
}

// dataOnly checks arguments that a function takes as data.
func (c *checker) dataOnly(e *syntax.Call, f *syntax.Function) {
	for i, a := range f.Args {
		if a.Data && !c.isData(e.Args[i]) {
			fail(e.Args[i].At(), "%s takes %s as data, and this depends on parameters", e.Name, a.Name)
		}
	}
}

// renamed are functions of older versions, and what stands in their places.
var renamed = map[string]string{
	"if_else": "c ? x : y", "increment_log_prob": "target += x", "multiply_log": "lmultiply", "binomial_coefficient_log": "lchoose", "integrate_ode": "ode_rk45",
	"get_lp": "target()", "exp_quad": "gp_exp_quad_cov",
}

func (c *checker) noFunction(at syntax.Place, name, what string) {
	if why := library.Lacks(name); why != "" {
		fail(at, "drey doesn't have %s: %s", name, why)
	}
	if now := renamed[name]; now != "" {
		fail(at, "%s has gone from the language: write %s", name, now)
	}
	if base, ok := strings.CutSuffix(name, "_log"); ok {
		if f := library.FindFamily(base); f != nil {
			fail(at, "%s is written %s_%s(y | …)", name, base, map[bool]string{true: "lpmf", false: "lpdf"}[f.Discrete])
		}
	}
	if what == "distribution" {
		if near := library.SimilarFamily(name); near != "" {
			fail(at, "there is no distribution %s: is %s meant?", name, near)
		}
		fail(at, "there is no distribution %s", name)
	}
	var mine []string
	for f := range c.functions {
		mine = append(mine, f)
	}
	if near := library.Similar(name, mine); near != "" && near != name {
		fail(at, "there is no %s %s: is %s meant?", what, name, near)
	}
	fail(at, "there is no %s %s", what, name)
}

func list(types []syntax.Type) string {
	out := make([]string, len(types))
	for i, t := range types {
		out[i] = t.String()
	}
	return strings.Join(out, ", ")
}

// isData reports whether an expression is data as Stan's types have it: ints are, and all that there is in generated quantities.
func (c *checker) isData(e syntax.Expr) bool {
	if e.Type().Kind == syntax.Int || c.block == inGenerated || c.block == inTransformedData {
		return true
	}
	if v, ok := e.(*syntax.Name); ok {
		x := c.find(v.Name)
		return x == nil || x.data
	}
	return !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !c.isData(x) })
}
