package stan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/rng"
)

// maxCallDepth limits the nesting of calls of user-defined functions.
const maxCallDepth = 1000

func (m *interpreter) call(e *syntax.Call) *values.Value {
	if e.Name == "target" {
		return m.target()
	}
	if e.PassesFunction() && library.IsLaplace(e.Name) {
		return m.laplace(e)
	}
	if e.PassesFunction() {
		args := m.raggedValues(e.Args[1:])
		lengths := library.PadTimes(m.state, e.Name, args)
		rectangular(args)
		if e.Name == "map_rect" {
			if out := m.mapRectAsLoop(e, args); out != nil {
				return out
			}
		}
		for _, c := range m.conditions {
			args = library.IdleUnless(m.state, c.holds, e.Name, args)
		}
		return library.CallHigherOrder(m.state, e.Name, m.callee(e), args, m.solverRules).WithLengths(lengths)
	}
	if library.SliceFunctions[e.Name] != nil && e.UserFunc == nil && e.Args[0].Type().PartTypes() == nil {
		return m.slice(e)
	}
	if isSizeQuery(e) {
		return m.sizeQuery(library.Find(e.Name), e.Args[0])
	}
	name, suffix := library.SplitSuffix(e.Name)
	if e.UserFunc != nil {
		return m.callWithReferences(e.UserFunc, e.Args, suffix == "" || unnormalised(suffix))
	}
	if dot := m.slidingExpr(e); dot != nil {
		return dot
	}
	args := m.raggedValues(e.Args)
	if f := library.Find(e.Name); f != nil {
		return m.function(f, args)
	}
	f := library.FindDistribution(name)
	if slices.ContainsFunc(args, isRagged) {
		return m.raggedDensityCall(f, e, args)
	}
	if suffix == "_rng" {
		return m.callRNG(e.Name, args, func(s *values.State, a []*values.Value, k rng.Key) *values.Value { return f.Sample(s, e.Type(), a, k) })
	}
	m.checkArguments(f, e.Args, args, isDensity(suffix))
	out := f.Call(m.state, suffix, args)
	if unnormalised(suffix) && m.level.propto {
		out = m.state.Binary("-", out, f.Dropped(m.state, args, m.areVars(e.Args)))
	}
	return out
}

// slice calls one of library.SliceFunctions. Of a variable it reads only the selected elements, which matters for
// dependences in loops.
func (m *interpreter) slice(e *syntax.Call) *values.Value {
	indices := func(shape []int, lengths *values.Value) []values.Index {
		return library.SliceFunctions[e.Name](m.state, cmp.Or(lengths, values.Int(shape[0])), m.values(e.Args[1:]))
	}
	if x, ok := e.Args[0].(*syntax.Variable); ok {
		v := m.scope.find(x.Name)
		if v.raggedAxis > 0 {
			return m.load(x.Name, e.Type(), indices(v.shape(), nil))
		}
		return m.load(x.Name, e.Type(), indices(v.shape(), v.lengths))
	}
	r, x := m.referOrEval(e.Args[0])
	if r != nil {
		return m.loadReference(r, e.Type(), indices(r.shape(), nil))
	}
	return m.index(x, e.Type(), indices(x.Shape, x.Lengths))
}

// sizeQuery calls one of library.SizeFunctions. It reads no elements of a variable.
func (m *interpreter) sizeQuery(f *library.Function, e syntax.Expr) *values.Value {
	sizes := &values.Value{Type: e.Type()}
	if x, ok := e.(*syntax.Variable); ok {
		v := m.scope.find(x.Name)
		if sizes.Shape = v.shape(); v.lengths != nil {
			return f.RaggedSize(m.state, sizes.WithLengths(m.state.InLanes(v.lengths)), v.raggedAxis)
		}
	} else if r, x := m.referOrEval(e); r != nil {
		sizes.Shape = r.shape()
	} else {
		return m.function(f, []*values.Value{x})
	}
	return f.Call(m.state, []*values.Value{sizes})
}

func unnormalised(suffix string) bool { return suffix == "_lupdf" || suffix == "_lupmf" }

func isDensity(suffix string) bool {
	return suffix == "_lpdf" || suffix == "_lpmf" || unnormalised(suffix)
}

// function calls a built-in function that does not belong to a distribution.
func (m *interpreter) function(f *library.Function, args []*values.Value) *values.Value {
	if f.Random != nil {
		return m.callRNG(f.Name, rectangular(args), f.Random)
	}
	if f.Jacobian != nil {
		m.addTerm(&term{pos: m.pos, jacobian: true, value: f.Jacobian(m.state, rectangular(args))})
	}
	if m.padding {
		return f.CallRagged(m.state, args)
	}
	if m.rows > 0 && m.state.Trace.IsValid() {
		return m.streamedCall(f, args)
	}
	return f.Call(m.state, args)
}

// callee returns the user-defined function that is the first argument of a higher-order function.
func (m *interpreter) callee(e *syntax.Call) library.Callee {
	if strings.HasPrefix(e.Name, "reduce_sum") {
		_, suffix := library.SplitSuffix(e.Args[0].(*syntax.Variable).Name)
		varies := slices.Concat([]bool{m.isVar(e.Args[1]), false, false}, m.areVars(e.Args[3:]))
		return func(_ *values.State, a []*values.Value) *values.Value {
			return m.callUser(e.UserFunc, a, varies, unnormalised(suffix))
		}
	}
	return m.closure(e.UserFunc)
}

// laplace calls laplace_marginal or a related function, which takes two user-defined functions.
func (m *interpreter) laplace(e *syntax.Call) *values.Value {
	l := library.LatentGaussian{Likelihood: m.closure(e.UserFunc), Covariance: m.closure(e.SecondFunc), LikelihoodArgs: m.eval(e.Args[1]).Parts, CovarianceArgs: m.eval(e.Args[4]).Parts}
	if l.HessianBlockSize = values.RequireInt(m.eval(e.Args[2]), "the size of the Hessian's blocks"); len(e.Args) > 5 {
		l.Start = m.eval(e.Args[5]).Parts[0]
	}
	if strings.HasSuffix(e.Name, "_rng") {
		return m.callRNG(e.Name, nil, func(s *values.State, _ []*values.Value, k rng.Key) *values.Value { return l.Sample(s, k) })
	}
	if strings.Contains(e.Name, "_solve") {
		return l.Solve(m.state)
	}
	return l.Marginal(m.state)
}

// closure wraps a user-defined function for a solver, which calls it inside its own loops and branches. Where the
// function rejects, the closure returns NaN.
func (m *interpreter) closure(f *syntax.Function) library.Callee {
	return func(s *values.State, a []*values.Value) *values.Value {
		space, when, terms := m.state, m.conditions, m.terms
		m.state, m.conditions, m.terms = s, nil, nil
		defer m.profiler.pause()()
		m.opaque++
		defer func() { m.state, m.conditions, m.terms, m.opaque = space, when, terms, m.opaque-1 }()
		return m.unlessRejected(values.RequireRectangular(m.callUser(f, a, make([]bool, len(a)), false)))
	}
}

// unlessRejected returns v, or NaN if any term is -∞. It serves code that may reject but can't add to the log density.
func (m *interpreter) unlessRejected(v *values.Value) *values.Value {
	for _, t := range m.terms {
		v = m.state.Select(m.state.Binary("==", m.inLanes(t), values.Real(logZero)), unassigned(v.Type, v.Shape), v)
	}
	return v
}

// callUser calls a user-defined function. varies says which arguments are autodiff variables, and drops whether the
// call drops constants: see autodiffLevel.
func (m *interpreter) callUser(f *syntax.Function, args []*values.Value, varies []bool, drops bool) *values.Value {
	return m.runFunction(f, varies, drops, func(i int) { m.declareArgument(f, i, args[i], varies[i]) })
}

func (m *interpreter) declareArgument(f *syntax.Function, i int, x *values.Value, varies bool) {
	m.declare(f.Args[i].Name, m.state.InLanes(x).As(f.Args[i].Type), varies)
}

// runFunction is callUser with a function that declares argument i.
func (m *interpreter) runFunction(f *syntax.Function, varies []bool, drops bool, declare func(i int)) *values.Value {
	if m.callDepth == maxCallDepth {
		panic(syntax.Errorf(f.Pos, "%s calls itself %d times: does it ever end?", f.Name, maxCallDepth))
	}
	outer, edge, open, types, returns, place := m.scope, m.fallOff, m.loop, m.level, m.returnType, m.pos
	m.callDepth++
	if m.callDepth == 1 && len(m.conditions) == 0 { // the code after the call runs once, however many paths led through it
		defer func(forks int) { m.forks = forks }(m.forks)
	}
	defer func() {
		m.scope, m.fallOff, m.loop, m.level, m.returnType, m.callDepth = outer, edge, open, types, returns, m.callDepth-1
	}()
	m.scope, m.fallOff, m.loop, m.returnType = &scope{names: map[string]*variable{}}, sigReturn, nil, f.Result
	m.level = autodiffLevel{localsAreVars: slices.Contains(varies, true), propto: drops && types.propto}
	if v := outer.find(targetName); v != nil && accessesTarget(f) {
		m.scope.names[targetName] = v
	}
	for i := range f.Args {
		declare(i)
	}
	out := m.scoped(func() outcome { return m.run(f.Body.Statements, nil) })
	m.pos = place
	if out.value == nil {
		if !f.Result.Is(syntax.Void) {
			panic(syntax.Errorf(f.Pos, "%s ends without a return", f.Name))
		}
		return nil
	}
	return out.value
}

// callRNG returns the draw that f makes. Draws in transformed data depend on the program's seed, not on the run's.
func (m *interpreter) callRNG(function string, args []*values.Value, f library.RNGFunc) *values.Value {
	m.draws++
	here := make([]*values.Value, len(args))
	for i, v := range args {
		here[i] = m.state.InLanes(v)
	}
	m.checkRandom(function, here)
	if !m.state.Trace.IsValid() {
		return m.state.Fold(nil, func(s *values.State, _ []*values.Value) *values.Value {
			return f(s, here, seededKey(s.Trace, m.seed, m.draws))
		})
	}
	k, ok := m.keys()
	if !ok { // no requested output depends on the draw
		k = fixedKey(m.state.Trace, 0)
	}
	k = k.Fold(m.draws)
	for _, turn := range m.loopIndices {
		k = k.FoldAt(turn)
	}
	return f(m.state, here, k)
}

// dependsOn reports whether an expression calls a _rng function or reads one of the named variables.
func dependsOn(e syntax.Expr, names map[string]bool) bool {
	switch e := e.(type) {
	case *syntax.Call:
		if strings.HasSuffix(e.Name, "_rng") {
			return true
		}
	case *syntax.Variable:
		return names[e.Name]
	}
	return slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return dependsOn(x, names) })
}
