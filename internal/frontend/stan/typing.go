package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// typing is what Stan's types say of the statements that run. After ~, Stan leaves out the summands of a density in which nothing varies; and a value varies by
// its type, whatever it is: parameters do, and all reals that are declared where they are in sight. That is a constant of the log density, unless the
// statement stands under a condition on parameters or in a mixture.
type typing struct {
	locals bool // reals that are declared here vary
	drops  bool // ~ and _lupdf leave summands out: not so within a density that was called as _lpdf
}

// varies reports whether Stan's types have an expression vary.
func (m *machine) varies(e syntax.Expr) bool {
	if e.Type().Kind == syntax.Int {
		return false
	}
	switch e := e.(type) {
	case *syntax.Name:
		name := e.Name
		for t := e.Type(); t.Split() != nil; t = t.Split()[0] {
			name = partName(name, t, 0)
		}
		v := m.scope.find(name)
		return v != nil && v.varies
	case *syntax.Call:
		if e.Name == "target" {
			return true
		}
	}
	return slices.ContainsFunc(syntax.Children(e), m.varies)
}

func (m *machine) allVary(list []syntax.Expr) []bool {
	out := make([]bool, len(list))
	for i, e := range list {
		out[i] = m.varies(e)
	}
	return out
}
