package typecheck

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// external rejects the functions that are declared without a body, as those written in C++ are. The exception is one
// that only transformed data calls: whether the call runs is known once the data are, and packages guard such calls by
// options. Its body becomes an error.
func (c *checker) external(p *syntax.Program) {
	others := []*syntax.Block{p.Data, p.Parameters, p.TransformedParameters, p.Model, p.GeneratedQuantities}
	for _, f := range p.Functions {
		others = append(others, f.Body)
	}
	for _, f := range p.Functions {
		if f.Body != nil || !slices.Contains(c.functions[f.Name], f) { // defined, or merged with its forward declaration
			continue
		}
		problem := f.Name + " is declared and nowhere defined"
		called := func(b *syntax.Block) bool { return calls(b, f.Name) }
		if !called(p.TransformedData) || slices.ContainsFunc(others, called) {
			fail(f.Pos, "%s", problem)
		}
		stop := &syntax.PrintStmt{Pos: f.Pos, Keyword: "fatal_error", Args: []syntax.Expr{&syntax.String{Value: problem}}}
		f.Body = &syntax.Block{Pos: f.Pos, Statements: []syntax.Statement{stop}}
	}
}

// calls reports whether a block, which may be nil, has a call of the named function.
func calls(b *syntax.Block, name string) (found bool) {
	var in func(e syntax.Expr) bool
	in = func(e syntax.Expr) bool {
		call, ok := e.(*syntax.Call)
		return ok && call.Name == name || slices.ContainsFunc(syntax.Children(e), in)
	}
	if b != nil {
		syntax.Walk(b, func(s syntax.Statement) bool {
			found = found || slices.ContainsFunc(syntax.Expressions(s), in)
			return !found
		})
	}
	return found
}
