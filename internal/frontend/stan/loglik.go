package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// likelihoodMeasure returns whether the assignments to a variable, log_lik, are all log probabilities or all log
// densities, judging by the suffixes of the functions that they call. It returns "" if that does not tell: a
// user-defined _lpdf, for example, may have point masses.
func likelihoodMeasure(tree *syntax.Program, name string) bundle.Measure {
	var found []bundle.Measure
	var calls func(e syntax.Expr)
	calls = func(e syntax.Expr) {
		c, ok := e.(*syntax.Call)
		switch {
		case !ok:
		case strings.HasSuffix(c.Name, "_lpmf"):
			found = append(found, bundle.Probability)
		case strings.HasSuffix(c.Name, "_lpdf") && c.UserFunc == nil:
			found = append(found, bundle.Density)
		case c.UserFunc != nil || strings.HasSuffix(c.Name, "cdf"):
			found = append(found, "")
		}
		for _, x := range syntax.Children(e) {
			calls(x)
		}
	}
	for _, block := range []*syntax.Block{tree.TransformedParameters, tree.GeneratedQuantities} {
		if block == nil {
			continue
		}
		syntax.Walk(block, func(s syntax.Statement) bool {
			if value := assignedTo(s, name); value != nil {
				before := len(found)
				if calls(value); len(found) == before {
					found = append(found, "")
				}
			}
			return true
		})
	}
	if found = slices.Compact(found); len(found) != 1 {
		return ""
	}
	return found[0]
}

// assignedTo returns the value that a statement gives to a variable or to some of its elements, or nil.
func assignedTo(s syntax.Statement, name string) syntax.Expr {
	switch s := s.(type) {
	case *syntax.Declaration:
		if s.Name == name {
			return s.Value
		}
	case *syntax.Assignment:
		target := s.LHS
		for indexed, ok := target.(*syntax.Indexed); ok; indexed, ok = target.(*syntax.Indexed) {
			target = indexed.X
		}
		if v, ok := target.(*syntax.Variable); ok && v.Name == name {
			return s.Value
		}
	}
	return nil
}
