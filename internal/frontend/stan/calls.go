package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/rng"
)

// deepest is how many calls may be within each other.
const deepest = 1000

func (m *machine) call(e *syntax.Call) *lanes.Value {
	if e.Name == "target" {
		return m.total()
	}
	if library.Laplace(e.Name) {
		return m.laplace(e)
	}
	if library.Higher(e.Name) {
		return library.CallHigher(m.space, e.Name, m.callee(e), m.values(e.Args[1:]))
	}
	if indices := library.Slices[e.Name]; indices != nil && e.User == nil { // only these elements are read, which matters in loops
		if x, ok := e.Args[0].(*syntax.Name); ok && x.Type().Split() == nil {
			return m.load(x.Name, e.Type(), indices(m.space, m.scope.find(x.Name).shape(), m.values(e.Args[1:])))
		}
	}
	args := m.values(e.Args)
	name, suffix := library.Split(e.Name)
	if e.User != nil {
		return m.apply(e.User, args, m.allVary(e.Args), suffix == "" || unnormalised(suffix))
	}
	if f := library.Find(e.Name); f != nil {
		return m.function(f, args)
	}
	f := library.FindFamily(name)
	if suffix == "_rng" {
		return m.random(e.Name, args, func(s *lanes.Space, a []*lanes.Value, k rng.Key) *lanes.Value { return f.Draw(s, e.Type(), a, k) })
	}
	m.require(f, e.Args, args, isDensity(suffix))
	out := f.Call(m.space, suffix, args)
	if unnormalised(suffix) && m.typing.drops {
		out = m.space.Binary("-", out, f.Dropped(m.space, args, m.allVary(e.Args)))
	}
	return out
}

func unnormalised(suffix string) bool { return suffix == "_lupdf" || suffix == "_lupmf" }

func isDensity(suffix string) bool {
	return suffix == "_lpdf" || suffix == "_lpmf" || unnormalised(suffix)
}

// function calls one of the library's that belongs to no family.
func (m *machine) function(f *library.Function, args []*lanes.Value) *lanes.Value {
	if f.Random != nil {
		return m.random(f.Name, args, f.Random)
	}
	if f.Jacobian != nil {
		m.add(&term{at: m.at, jacobian: true, value: f.Jacobian(m.space, args)})
	}
	return f.Call(m.space, args)
}

// callee returns the function of the program's that a call of one of the library's has first.
func (m *machine) callee(e *syntax.Call) library.Callee {
	if strings.HasPrefix(e.Name, "reduce_sum") {
		_, suffix := library.Split(e.Args[0].(*syntax.Name).Name)
		varies := slices.Concat([]bool{m.varies(e.Args[1]), false, false}, m.allVary(e.Args[3:]))
		return func(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
			return m.apply(e.User, a, varies, unnormalised(suffix))
		}
	}
	return m.enclosed(e.User)
}

// laplace calls laplace_marginal or its like, which take two functions of the program's.
func (m *machine) laplace(e *syntax.Call) *lanes.Value {
	l := library.Latent{Likelihood: m.enclosed(e.User), Covariance: m.enclosed(e.Second), Arguments: m.eval(e.Args[1]).Parts, Of: m.eval(e.Args[4]).Parts}
	if l.Block = lanes.Int(m.eval(e.Args[2]), "the size of the Hessian's blocks"); len(e.Args) > 5 {
		l.Start = m.eval(e.Args[5]).Parts[0]
	}
	if strings.HasSuffix(e.Name, "_rng") {
		return m.random(e.Name, nil, func(s *lanes.Space, _ []*lanes.Value, k rng.Key) *lanes.Value { return l.Draw(s, k) })
	}
	return l.Marginal(m.space)
}

// enclosed returns a function of the program's for one that calls it in loops and branches of its own. Where it rejects, it returns NaN.
func (m *machine) enclosed(f *syntax.Function) library.Callee {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		space, when, terms := m.space, m.when, m.terms
		m.space, m.when, m.terms = s, nil, nil
		defer func() { m.space, m.when, m.terms = space, when, terms }()
		return m.unlessRejected(m.apply(f, a, make([]bool, len(a)), false))
	}
}

// unlessRejected returns v, and NaN in its place where one of the terms is -∞: for what can't add to the density, and may reject.
func (m *machine) unlessRejected(v *lanes.Value) *lanes.Value {
	for _, t := range m.terms {
		v = m.space.Choose(m.space.Binary("==", m.inLanes(t), lanes.Number(impossible)), unassigned(v.Type, v.Shape), v)
	}
	return v
}

// apply calls a function of the program's. varies and drops are those of typing, for each argument and for the call.
func (m *machine) apply(f *syntax.Function, args []*lanes.Value, varies []bool, drops bool) *lanes.Value {
	if m.calls == deepest {
		panic(syntax.Errorf(f.Place, "%s calls itself %d times: does it ever end?", f.Name, deepest))
	}
	outer, edge, open, types, returns, place := m.scope, m.edge, m.open, m.typing, m.returns, m.at
	m.calls++
	if m.calls == 1 && len(m.when) == 0 { // what follows the call runs once, however many ways led through it
		defer func(forks int) { m.forks = forks }(m.forks)
	}
	defer func() {
		m.scope, m.edge, m.open, m.typing, m.returns, m.calls = outer, edge, open, types, returns, m.calls-1
	}()
	m.scope, m.edge, m.open, m.returns = &scope{names: map[string]*variable{}}, returned, nil, f.Result
	m.typing = typing{locals: slices.Contains(varies, true), drops: drops && types.drops}
	for i, a := range f.Args {
		m.declare(a.Name, m.space.Here(args[i]).As(a.Type), varies[i])
	}
	out := m.inner(func() outcome { return m.run(f.Body.Statements, nil) })
	m.at = place
	if out.value == nil {
		if !f.Result.Is(syntax.Void) {
			panic(syntax.Errorf(f.Place, "%s ends without a return", f.Name))
		}
		return nil
	}
	return out.value
}

// random returns what f draws. Those of transformed data depend on the program's seed, not on a run's.
func (m *machine) random(function string, args []*lanes.Value, f library.Drawing) *lanes.Value {
	m.draws++
	here := make([]*lanes.Value, len(args))
	for i, v := range args {
		here[i] = m.space.Here(v)
	}
	m.checkRandom(function, here)
	if !m.space.Trace.IsValid() {
		return m.space.Compute(nil, func(s *lanes.Space, _ []*lanes.Value) *lanes.Value {
			return f(s, here, seededKey(s.Trace, m.seed, m.draws))
		})
	}
	k, ok := m.keys()
	if !ok { // nothing that is wanted depends on it
		k = fixedKey(m.space.Trace, 0)
	}
	k = k.Fold(m.draws)
	for _, turn := range m.turns {
		k = k.FoldAt(turn)
	}
	return f(m.space, here, k)
}

// random reports whether an expression draws random numbers, or depends on variables that do.
func random(e syntax.Expr, names map[string]bool) bool {
	switch e := e.(type) {
	case *syntax.Call:
		if strings.HasSuffix(e.Name, "_rng") {
			return true
		}
	case *syntax.Name:
		return names[e.Name]
	}
	return slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return random(x, names) })
}
