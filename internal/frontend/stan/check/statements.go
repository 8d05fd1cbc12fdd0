package check

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

func (c *checker) statements(list []syntax.Statement) {
	for _, s := range list {
		if _, declares := s.(*syntax.Declaration); !declares && (c.block == inData || c.block == inParameters) {
			fail(s.At(), "the block '%s' has declarations alone", blockNames[c.block])
		}
		c.statement(s)
	}
}

func (c *checker) statement(s syntax.Statement) {
	switch s := s.(type) {
	case *syntax.Declaration:
		c.declaration(s)
	case *syntax.Assignment:
		c.assignment(s)
	case *syntax.Increment:
		c.increment(s)
	case *syntax.Tilde:
		c.tilde(s)
	case *syntax.For:
		c.loop(s)
	case *syntax.While:
		c.condition(s.Cond, "the condition of while")
		c.loops++
		c.scoped(func() { c.statement(s.Body) })
		c.loops--
	case *syntax.If:
		c.condition(s.Cond, "the condition of if")
		c.scoped(func() { c.statement(s.Then) })
		if s.Else != nil {
			c.scoped(func() { c.statement(s.Else) })
		}
	case *syntax.Jump:
		if c.loops == 0 {
			fail(s.Place, "break and continue stand in loops alone")
		}
	case *syntax.Return:
		c.returns(s)
	case *syntax.Block:
		c.scoped(func() { c.statements(s.Statements) })
	case *syntax.Telling:
		for _, a := range s.Args {
			c.expr(a)
		}
	case *syntax.Do:
		if t := c.expr(s.Call); !t.Is(syntax.Void) {
			fail(s.Place, "%s returns %s, which nothing takes", s.Call.Name, t)
		}
	}
}

func (c *checker) declaration(s *syntax.Declaration) {
	t := s.Type.Type()
	c.declared(s.Type)
	if c.block == inParameters && t.Kind == syntax.Int {
		fail(s.Place, "parameters are real: a discrete one has to be summed out of the density")
	}
	v := &variable{typ: t, data: c.block <= inTransformedData && c.block != inFunction}
	if s.Value != nil {
		if c.block == inData || c.block == inParameters {
			fail(s.Value.At(), "%s gets its value from %s, not here", s.Name, map[block]string{inData: "the data", inParameters: "the sampler"}[c.block])
		}
		c.fits(s.Value, t, s.Name)
		v.data = v.data || c.isData(s.Value)
	}
	if kind := s.Type; kind.Set != "" || kind.Low != nil || kind.High != nil || kind.Offset != nil || kind.Multiplier != nil {
		if len(c.scopes) > 1 {
			fail(s.Place, "only variables at the top of a block have bounds, or a type such as simplex: declare %s as %s", s.Name, t)
		}
	}
	c.add(s.Place, s.Name, v)
}

// declared checks sizes and bounds.
func (c *checker) declared(d *syntax.Declared) {
	for _, e := range slices.Concat(d.Array, d.Sizes) {
		if t := c.expr(e); !t.Is(syntax.Int) {
			fail(e.At(), "a size is an int, and this is %s", t)
		}

	}
	for name, e := range map[string]syntax.Expr{"lower": d.Low, "upper": d.High, "offset": d.Offset, "multiplier": d.Multiplier} {
		if e == nil {
			continue
		}
		if d.Type().IsComplex() {
			fail(e.At(), "complex numbers have no %s: declare two reals, and join them by to_complex", name)
		}
		t := c.expr(e)
		whole := syntax.Type{Kind: d.Kind, Depth: len(d.Array)}
		if !t.Scalar() && !t.Fits(whole) && !t.Fits(syntax.Of(d.Kind)) || d.Kind == syntax.Int && t.Kind != syntax.Int {
			fail(e.At(), "%s is %s here, and has to be a number or %s", name, t, whole)
		}
	}
	for _, p := range d.Parts {
		c.declared(p)
	}
}

// fits checks that an expression can be the value of something.
func (c *checker) fits(e syntax.Expr, want syntax.Type, name string) {
	if t := c.expr(e); !t.Fits(want) {
		remedy := ""
		switch {
		case want.Kind == syntax.Int && t.Kind == syntax.Real && t.Depth == want.Depth:
			remedy = ": to_int(x) makes an int of a real that is data"
		case want.Is(syntax.Vector) && (t.Is(syntax.RowVector) || t.Depth == 1 && t.Kind.Axes() == 0):
			remedy = ": to_vector(x) makes a vector of it"
		case want.Depth == 1 && t.Depth == 0 && t.Axes() == 1:
			remedy = ": to_array_1d(x) makes an array of it"
		}
		fail(e.At(), "%s is %s, and this is %s%s", name, want, t, remedy)
	}
}

func (c *checker) assignment(s *syntax.Assignment) {
	if t, ok := s.To.(*syntax.Tupled); ok {
		for _, e := range t.Elements {
			c.assignable(e)
		}
	} else {
		c.assignable(s.To)
	}
	to := c.expr(s.To)
	if s.Op == "" {
		c.fits(s.Value, to, text(s.To))
		return
	}
	t := c.operator(s.Place, s.Op, to, c.expr(s.Value))
	if !t.Fits(to) {
		fail(s.Place, "%s is %s, and the result here %s", text(s.To), to, t)
	}
}

// assignable checks that the variable of a left side may change here.
func (c *checker) assignable(e syntax.Expr) {
	switch x := e.(type) {
	case *syntax.Indexed:
		c.assignable(x.X)
		return
	case *syntax.Part:
		c.assignable(x.X)
		return
	case *syntax.Name:
		v := c.find(x.Name)
		switch {
		case v == nil:
			c.unknown(x)
		case v.fixed != "":
			fail(x.Place, "%s: %s", x.Name, v.fixed)
		case v.from == inData || v.from == inParameters:
			fail(x.Place, "%s is declared in the block '%s' and can't be assigned to", x.Name, blockNames[v.from])
		case v.from != c.block && c.function == nil:
			fail(x.Place, "%s is declared in the block '%s' and can be assigned to only there", x.Name, blockNames[v.from])
		}
	}
}

// text writes the left side of an assignment for messages.
func text(e syntax.Expr) string {
	switch x := e.(type) {
	case *syntax.Name:
		return x.Name
	case *syntax.Indexed:
		return "an element of " + text(x.X)
	case *syntax.Part:
		return "a part of " + text(x.X)
	}
	return "this"
}

// adds reports whether the log density may change here.
func (c *checker) adds() bool {
	return c.block == inModel || c.function != nil && strings.HasSuffix(c.function.Name, "_lp")
}

func (c *checker) increment(s *syntax.Increment) {
	t := c.expr(s.Value)
	if !slices.Contains([]syntax.Kind{syntax.Int, syntax.Real, syntax.Vector, syntax.RowVector, syntax.Matrix}, t.Kind) {
		fail(s.Value.At(), "numbers are added to the log density, and this is %s", t)
	}
	switch {
	case s.Jacobian && c.block != inTransformedParameters && (c.function == nil || !strings.HasSuffix(c.function.Name, "_jacobian")):
		fail(s.Place, "jacobian += stands in the block 'transformed parameters', or in functions whose names end in _jacobian")
	case !s.Jacobian && !c.adds():
		fail(s.Place, "target += stands in the block 'model', or in functions whose names end in _lp")
	}
}

func (c *checker) tilde(s *syntax.Tilde) {
	if !c.adds() {
		fail(s.Place, "~ stands in the block 'model', or in functions whose names end in _lp")
	}
	types := []syntax.Type{c.expr(s.Y)}
	for _, a := range s.Args {
		types = append(types, c.expr(a))
	}
	for _, e := range []syntax.Expr{s.Low, s.High} {
		if e != nil {
			if t := c.expr(e); !t.Scalar() {
				fail(e.At(), "a bound of T is a number, and this is %s", t)
			}
		}
	}
	if _, suffix := library.Split(s.Name); suffix != "" {
		fail(s.Place, "after ~ stands the distribution without %s: y ~ %s(…)", suffix, strings.TrimSuffix(s.Name, suffix))
	}
	for _, suffix := range []string{"_lpdf", "_lpmf", "_lupdf", "_lupmf"} {
		if f := c.user(s.Name+suffix, types); f != nil {
			s.User = f
			c.truncation(s, types)
			return
		}
	}
	f := library.FindFamily(s.Name)
	if f == nil {
		if c.functions[s.Name+"_lpdf"] != nil || c.functions[s.Name+"_lpmf"] != nil {
			fail(s.Place, "no %s of this program takes (%s)", s.Name, list(types))
		}
		c.noFunction(s.Place, s.Name, "distribution")
	}
	suffix := "_lpdf"
	if f.Discrete {
		suffix = "_lpmf"
	}
	if _, ok := f.Result(suffix, types); !ok {
		of := "reals"
		if f.Discrete {
			of = "ints"
		}
		fail(s.Place, "here is %s ~ %s(%s): %s takes %s, and is a distribution of %s", types[0], s.Name, list(types[1:]), s.Name, f.Takes(""), of)
	}
}

func (c *checker) loop(s *syntax.For) {
	v := &variable{typ: syntax.Of(syntax.Int), fixed: "the variable of a loop can't be assigned to", data: true}
	if s.In != nil {
		t := c.expr(s.In)
		if t.Axes() == 0 {
			fail(s.In.At(), "a loop goes through a range, 1:N, or through a container, and this is %s", t)
		}
		switch {
		case t.Depth > 0:
			t.Depth--
		default:
			t = like(t, real)
		}
		v.typ, v.data = t, c.isData(s.In)
	} else {
		for _, e := range []syntax.Expr{s.From, s.To} {
			if t := c.expr(e); !t.Is(syntax.Int) {
				fail(e.At(), "the range of a loop has ints, and this is %s", t)
			}
		}
	}
	c.loops++
	c.scoped(func() {
		c.add(s.Place, s.Name, v)
		c.scoped(func() { c.statement(s.Body) })
	})
	c.loops--
}

func (c *checker) condition(e syntax.Expr, what string) {
	if t := c.expr(e); !t.Scalar() {
		fail(e.At(), "%s is a number, and this is %s", what, t)
	}
}

func (c *checker) returns(s *syntax.Return) {
	switch f := c.function; {
	case f == nil:
		fail(s.Place, "return stands in functions alone")
	case s.Value == nil && !f.Result.Is(syntax.Void):
		fail(s.Place, "%s returns %s, and here is nothing", f.Name, f.Result)
	case s.Value != nil && f.Result.Is(syntax.Void):
		fail(s.Place, "%s is a void function and returns nothing", f.Name)
	case s.Value != nil:
		c.fits(s.Value, f.Result, "what "+f.Name+" returns")
	}
}

// truncation finds the distribution functions that T needs of a distribution of the program's.
func (c *checker) truncation(s *syntax.Tilde, types []syntax.Type) {
	need := func(suffix string) *syntax.Function {
		f := c.user(s.Name+suffix, types)
		if f == nil || !types[0].Scalar() {
			fail(s.Place, "T[…] needs a function %s%s of one number and the distribution's arguments", s.Name, suffix)
		}
		return f
	}
	switch {
	case s.High != nil:
		s.Below = need("_lcdf")
	case s.Low != nil:
		s.Above = need("_lccdf")
	}
}
