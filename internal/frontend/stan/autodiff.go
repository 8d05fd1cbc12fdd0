package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// autodiffLevel tracks what stanc3 calls the autodiff level of the running code. After ~, Stan drops the summands of a
// density that involve no autodiff variable. That is decided by type, not by value: parameters are autodiff variables,
// and so is every real declared where they are in scope. The dropped summands are a constant of the log density, unless
// the statement is under a condition on parameters or part of a mixture.
type autodiffLevel struct {
	localsAreVars bool // reals declared here are autodiff variables
	propto        bool // ~ and _lupdf drop constants; false inside a density that was called as _lpdf
}

// isVar reports whether Stan's types make an expression an autodiff variable.
func (m *interpreter) isVar(e syntax.Expr) bool {
	if e.Type().Kind == syntax.Int {
		return false
	}
	switch e := e.(type) {
	case *syntax.Variable:
		name := e.Name
		for t := e.Type(); t.PartTypes() != nil; t = t.PartTypes()[0] {
			name = partName(name, t, 0)
		}
		v := m.scope.find(name)
		return v != nil && v.isVar
	case *syntax.Call:
		if e.Name == "target" {
			return true
		}
	}
	return slices.ContainsFunc(syntax.Children(e), m.isVar)
}

func (m *interpreter) areVars(list []syntax.Expr) []bool {
	out := make([]bool, len(list))
	for i, e := range list {
		out[i] = m.isVar(e)
	}
	return out
}
