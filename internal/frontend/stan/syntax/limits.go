package syntax

import "slices"

// Limits on the text of a program. They bound the memory and the stack that reading it takes, and lie far above what
// people or brms write. docs/models/stan.md lists them.
const (
	maxSourceBytes = 2_000_000 // with all includes expanded
	maxIncludes    = 1000      // #include directives that are followed, counting repeats
	maxNesting     = 1000      // of statements, brackets, prefix operators and tuple types
	maxHeight      = 10_000    // of an expression's tree; a sum of n terms has height n
)

// Limitf returns an Error for a program that exceeds one of drey's limits.
func Limitf(at Pos, format string, args ...any) *Error {
	e := Errorf(at, format, args...)
	e.Limit = true
	return e
}

// nest enters one level of nesting, and returns a function that leaves it.
func (p *parser) nest() (leave func()) {
	if p.depth++; p.depth > maxNesting {
		panic(Limitf(p.peek().Pos, "blocks and brackets are nested too deeply: the limit is %d levels", maxNesting))
	}
	return func() { p.depth-- }
}

// checkHeights fails if an expression of a statement is too high. The parser reads a + b + … in a loop, but all later
// stages recurse into its tree.
func checkHeights(s Statement) {
	for _, e := range Expressions(s) {
		if higherThan(e, maxHeight) {
			panic(Limitf(e.Position(), "this expression chains too many operations: the limit is %d; use a loop or a vector",
				maxHeight))
		}
	}
}

func higherThan(e Expr, height int) bool {
	return slices.ContainsFunc(Children(e), func(child Expr) bool { return height == 0 || higherThan(child, height-1) })
}
