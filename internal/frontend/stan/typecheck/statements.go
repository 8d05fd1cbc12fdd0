package typecheck

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

func (c *checker) statements(list []syntax.Statement) {
	for _, s := range list {
		if _, declares := s.(*syntax.Declaration); !declares && (c.block == inData || c.block == inParameters) {
			fail(s.Position(), "the block '%s' has declarations alone", blockNames[c.block])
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
	case *syntax.TargetIncrement:
		c.increment(s)
	case *syntax.Tilde:
		c.tilde(s)
	case *syntax.For:
		c.forLoop(s)
	case *syntax.While:
		c.condition(s.Cond, "the condition of while")
		c.loopDepth++
		c.scoped(func() { c.statement(s.Body) })
		c.loopDepth--
	case *syntax.If:
		c.condition(s.Cond, "the condition of if")
		c.scoped(func() { c.statement(s.Then) })
		if s.Else != nil {
			c.scoped(func() { c.statement(s.Else) })
		}
	case *syntax.BreakOrContinue:
		if c.loopDepth == 0 {
			fail(s.Pos, "break and continue stand in loops alone")
		}
	case *syntax.Return:
		c.returnStmt(s)
	case *syntax.Block:
		c.scoped(func() { c.statements(s.Statements) })
	case *syntax.PrintStmt:
		for _, a := range s.Args {
			c.expr(a)
		}
	case *syntax.CallStmt:
		if t := c.expr(s.Call); !t.Is(syntax.Void) {
			fail(s.Pos, "%s returns %s, which nothing takes", s.Call.Name, t)
		}
	}
}

func (c *checker) declaration(s *syntax.Declaration) {
	t := s.Type.Type()
	c.sizedType(s.Type)
	if c.block == inParameters && t.Kind == syntax.Int {
		fail(s.Pos, "parameters are real: a discrete one has to be summed out of the density")
	}
	v := &variable{typ: t, dataOnly: c.block <= inTransformedData && c.block != inFunction}
	if s.Value != nil {
		if c.block == inData || c.block == inParameters {
			fail(s.Value.Position(), "%s gets its value from %s, not here", s.Name, map[block]string{inData: "the data", inParameters: "the sampler"}[c.block])
		}
		c.checkAssignable(s.Value, t, s.Name)
		v.dataOnly = v.dataOnly || c.isData(s.Value)
	}
	if kind := s.Type; kind.Constraint != "" || kind.Lower != nil || kind.Upper != nil || kind.Offset != nil || kind.Multiplier != nil {
		if len(c.scopes) > 1 {
			fail(s.Pos, "only variables at the top of a block have bounds, or a type such as simplex: declare %s as %s", s.Name, t)
		}
	}
	c.add(s.Pos, s.Name, v)
}

// sizedType checks the sizes and bounds of a declaration.
func (c *checker) sizedType(d *syntax.SizedType) {
	for _, e := range slices.Concat(d.ArrayDims, d.Sizes) {
		if t := c.expr(e); !t.Is(syntax.Int) {
			fail(e.Position(), "a size is an int, and this is %s", t)
		}

	}
	for name, e := range map[string]syntax.Expr{"lower": d.Lower, "upper": d.Upper, "offset": d.Offset, "multiplier": d.Multiplier} {
		if e == nil {
			continue
		}
		if d.Type().IsComplex() {
			fail(e.Position(), "complex numbers have no %s: declare two reals, and join them by to_complex", name)
		}
		t := c.expr(e)
		whole := syntax.Type{Kind: d.Kind, ArrayRank: len(d.ArrayDims)}
		if !t.IsScalar() && !t.PromotesTo(whole) && !t.PromotesTo(syntax.Of(d.Kind)) || d.Kind == syntax.Int && t.Kind != syntax.Int {
			fail(e.Position(), "%s is %s here, and has to be a number or %s", name, t, whole)
		}
	}
	for _, p := range d.Parts {
		c.sizedType(p)
	}
}

// checkAssignable checks that e can be assigned to something of type want, which messages call name.
func (c *checker) checkAssignable(e syntax.Expr, want syntax.Type, name string) {
	if t := c.expr(e); !t.PromotesTo(want) {
		remedy := ""
		switch {
		case want.Kind == syntax.Int && t.Kind == syntax.Real && t.ArrayRank == want.ArrayRank:
			remedy = ": to_int(x) makes an int of a real that is data"
		case want.Is(syntax.Vector) && (t.Is(syntax.RowVector) || t.ArrayRank == 1 && t.Kind.Rank() == 0):
			remedy = ": to_vector(x) makes a vector of it"
		case want.ArrayRank == 1 && t.ArrayRank == 0 && t.Rank() == 1:
			remedy = ": to_array_1d(x) makes an array of it"
		}
		fail(e.Position(), "%s is %s, and this is %s%s", name, want, t, remedy)
	}
}

func (c *checker) assignment(s *syntax.Assignment) {
	if t, ok := s.LHS.(*syntax.TupleExpr); ok {
		for _, e := range t.Elements {
			c.checkLValue(e)
		}
	} else {
		c.checkLValue(s.LHS)
	}
	to := c.expr(s.LHS)
	if s.Op == "" {
		c.checkAssignable(s.Value, to, describeLValue(s.LHS))
		return
	}
	t := c.operator(s.Pos, s.Op, to, c.expr(s.Value))
	if !t.PromotesTo(to) {
		fail(s.Pos, "%s is %s, and the result here %s", describeLValue(s.LHS), to, t)
	}
}

// checkLValue checks that the variable on the left of an assignment may be modified here.
func (c *checker) checkLValue(e syntax.Expr) {
	switch x := e.(type) {
	case *syntax.Indexed:
		c.checkLValue(x.X)
		return
	case *syntax.TupleProjection:
		c.checkLValue(x.X)
		return
	case *syntax.Variable:
		v := c.find(x.Name)
		switch {
		case v == nil:
			c.undefinedVariable(x)
		case v.readOnlyReason != "":
			fail(x.Pos, "%s: %s", x.Name, v.readOnlyReason)
		case v.origin == inData || v.origin == inParameters:
			fail(x.Pos, "%s is declared in the block '%s' and can't be assigned to", x.Name, blockNames[v.origin])
		case v.origin != c.block && c.function == nil:
			fail(x.Pos, "%s is declared in the block '%s' and can be assigned to only there", x.Name, blockNames[v.origin])
		}
	}
}

// describeLValue describes the left-hand side of an assignment for messages.
func describeLValue(e syntax.Expr) string {
	switch x := e.(type) {
	case *syntax.Variable:
		return x.Name
	case *syntax.Indexed:
		return "an element of " + describeLValue(x.X)
	case *syntax.TupleProjection:
		return "a part of " + describeLValue(x.X)
	}
	return "this"
}

// canAccessTarget reports whether the current code may add to the log density.
func (c *checker) canAccessTarget() bool {
	return c.block == inModel || c.function != nil && strings.HasSuffix(c.function.Name, "_lp")
}

func (c *checker) increment(s *syntax.TargetIncrement) {
	t := c.expr(s.Value)
	if !slices.Contains([]syntax.Kind{syntax.Int, syntax.Real, syntax.Vector, syntax.RowVector, syntax.Matrix}, t.Kind) {
		fail(s.Value.Position(), "numbers are added to the log density, and this is %s", t)
	}
	switch {
	case s.Jacobian && c.block != inTransformedParameters && (c.function == nil || !strings.HasSuffix(c.function.Name, "_jacobian")):
		fail(s.Pos, "jacobian += stands in the block 'transformed parameters', or in functions whose names end in _jacobian")
	case !s.Jacobian && !c.canAccessTarget():
		fail(s.Pos, "target += stands in the block 'model', or in functions whose names end in _lp")
	}
}

func (c *checker) tilde(s *syntax.Tilde) {
	if !c.canAccessTarget() {
		fail(s.Pos, "~ stands in the block 'model', or in functions whose names end in _lp")
	}
	types := []syntax.Type{c.expr(s.Variate)}
	for _, a := range s.Args {
		types = append(types, c.expr(a))
	}
	for _, e := range []syntax.Expr{s.Lower, s.Upper} {
		if e != nil {
			if t := c.expr(e); !t.IsScalar() {
				fail(e.Position(), "a bound of T is a number, and this is %s", t)
			}
		}
	}
	if _, suffix := library.SplitSuffix(s.Name); suffix != "" {
		fail(s.Pos, "after ~ stands the distribution without %s: y ~ %s(…)", suffix, strings.TrimSuffix(s.Name, suffix))
	}
	for _, suffix := range []string{"_lpdf", "_lpmf", "_lupdf", "_lupmf"} {
		if f := c.resolveOverload(s.Name+suffix, types); f != nil {
			s.UserFunc = f
			c.truncation(s, types)
			return
		}
	}
	f := library.FindDistribution(s.Name)
	if f == nil {
		if c.functions[s.Name+"_lpdf"] != nil || c.functions[s.Name+"_lpmf"] != nil {
			fail(s.Pos, "no %s of this program takes (%s)", s.Name, formatTypes(types))
		}
		c.undefinedFunction(s.Pos, s.Name, "distribution")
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
		fail(s.Pos, "here is %s ~ %s(%s): %s takes %s, and is a distribution of %s", types[0], s.Name, formatTypes(types[1:]), s.Name, f.DescribeArguments(""), of)
	}
}

func (c *checker) forLoop(s *syntax.For) {
	v := &variable{typ: syntax.Of(syntax.Int), readOnlyReason: "the variable of a loop can't be assigned to", dataOnly: true}
	if s.In != nil {
		t := c.expr(s.In)
		if t.Rank() == 0 {
			fail(s.In.Position(), "a loop goes through a range, 1:N, or through a container, and this is %s", t)
		}
		switch {
		case t.ArrayRank > 0:
			t.ArrayRank--
		default:
			t = complexIf(t, realType)
		}
		v.typ, v.dataOnly = t, c.isData(s.In)
	} else {
		for _, e := range []syntax.Expr{s.From, s.To} {
			if t := c.expr(e); !t.Is(syntax.Int) {
				fail(e.Position(), "the range of a loop has ints, and this is %s", t)
			}
		}
	}
	c.loopDepth++
	c.scoped(func() {
		c.add(s.Pos, s.Name, v)
		c.scoped(func() { c.statement(s.Body) })
	})
	c.loopDepth--
}

func (c *checker) condition(e syntax.Expr, what string) {
	if t := c.expr(e); !t.IsScalar() {
		fail(e.Position(), "%s is a number, and this is %s", what, t)
	}
}

func (c *checker) returnStmt(s *syntax.Return) {
	switch f := c.function; {
	case f == nil:
		fail(s.Pos, "return stands in functions alone")
	case s.Value == nil && !f.Result.Is(syntax.Void):
		fail(s.Pos, "%s returns %s, and here is nothing", f.Name, f.Result)
	case s.Value != nil && f.Result.Is(syntax.Void):
		fail(s.Pos, "%s is a void function and returns nothing", f.Name)
	case s.Value != nil:
		c.checkAssignable(s.Value, f.Result, "what "+f.Name+" returns")
	}
}

// truncation resolves the CDFs that are needed to truncate a user-defined distribution.
func (c *checker) truncation(s *syntax.Tilde, types []syntax.Type) {
	need := func(suffix string) *syntax.Function {
		f := c.resolveOverload(s.Name+suffix, types)
		if f == nil || !types[0].IsScalar() {
			fail(s.Pos, "T[…] needs a function %s%s of one number and the distribution's arguments", s.Name, suffix)
		}
		return f
	}
	switch {
	case s.Upper != nil:
		s.LCDF = need("_lcdf")
	case s.Lower != nil:
		s.LCCDF = need("_lccdf")
	}
}
