package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file evaluates target(), the log density so far. Outside loops that is the sum of the terms. A loop that is
// traced once has no terms for its earlier iterations, so it keeps the sum in a variable, which is carried like any other.

// targetName is the name of that variable. It can't occur in a program.
const targetName = "target()"

// target returns the log density accumulated so far.
func (m *interpreter) target() *values.Value {
	if v := m.scope.find(targetName); v != nil {
		return m.read(v)
	}
	if m.state.Lanes != nil {
		panic(&values.VectorizeError{Reason: "its iterations read target()"})
	}
	sum := values.Real(0)
	for _, f := range m.jacobians {
		sum = m.state.Binary("+", sum, m.state.Wrap(sum.Type, nil, nil, f().Sum()))
	}
	for _, t := range m.terms {
		x := t.value
		if t.observation != nil {
			d := t.observation.density(m.state)
			x = m.state.Wrap(syntax.Of(syntax.Real), nil, nil, d.Dist.LogProb(d.Y).Sum())
		} else if x.Lanes != nil {
			x = m.state.Sum(x.Flatten())
		}
		sum = m.state.Binary("+", sum, x)
	}
	return sum
}

// withRunningTarget calls run, which runs a loop, with the variable in scope if the loop reads target().
func (m *interpreter) withRunningTarget(loop syntax.Statement, run func() outcome) outcome {
	if forceUnroll || m.state.Lanes != nil || m.hasRunningTarget() || !readsTarget(loop, map[*syntax.Function]bool{}) {
		return run()
	}
	return m.scoped(func() outcome {
		m.declare(targetName, m.target(), true)
		return run()
	})
}

func (m *interpreter) hasRunningTarget() bool { return m.scope.find(targetName) != nil }

// addToRunningTarget adds a scalar to the variable, which must be in scope.
func (m *interpreter) addToRunningTarget(x *values.Value) {
	named := func(name string) syntax.Expr { return typed(&syntax.Variable{Name: name}, syntax.Of(syntax.Real)) }
	m.scoped(func() outcome {
		m.declare("#term", x.As(syntax.Of(syntax.Real)), true)
		m.assign(&syntax.Assignment{Pos: m.pos, LHS: named(targetName), Op: "+", Value: named("#term")})
		return outcome{}
	})
}

// accessesTarget reports whether Stan lets a function read or increment the log density.
func accessesTarget(f *syntax.Function) bool {
	return strings.HasSuffix(f.Name, "_lp") || strings.HasSuffix(f.Name, "_jacobian")
}

// readsTarget reports whether a statement calls target(), itself or through functions that are not in seen.
func readsTarget(s syntax.Statement, seen map[*syntax.Function]bool) (found bool) {
	var calls func(e syntax.Expr) bool
	calls = func(e syntax.Expr) bool {
		c, ok := e.(*syntax.Call)
		if ok && c.UserFunc != nil && accessesTarget(c.UserFunc) && !seen[c.UserFunc] {
			if seen[c.UserFunc] = true; readsTarget(c.UserFunc.Body, seen) {
				return true
			}
		}
		return ok && c.Name == "target" || slices.ContainsFunc(syntax.Children(e), calls)
	}
	syntax.Walk(s, func(s syntax.Statement) bool {
		found = found || slices.ContainsFunc(syntax.Expressions(s), calls)
		return !found
	})
	return found
}
