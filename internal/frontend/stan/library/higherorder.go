package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
)

// Callee is a user-defined function that is passed to a built-in one.
type Callee func(s *values.State, a []*values.Value) *values.Value

var odeSolvers = []string{"dae", "ode_rk45", "ode_ckrk", "ode_adams", "ode_bdf", "ode_adjoint_tol_ctl", "integrate_ode_rk45", "integrate_ode_adams", "integrate_ode_bdf"}

var algebraicSolvers = []string{"solve_newton", "solve_powell", "algebra_solver", "algebra_solver_newton"}

// IsHigherOrder reports whether a built-in function takes a user-defined function as its first argument.
func IsHigherOrder(name string) bool {
	return slices.Contains(slices.Concat(odeSolvers, algebraicSolvers), strings.TrimSuffix(name, "_tol")) ||
		slices.Contains([]string{"reduce_sum", "reduce_sum_static", "map_rect", "integrate_1d"}, name)
}

// HigherOrderTypes checks a call of a higher-order function, given the types of the arguments after the first. It
// returns the argument and return types that the user-defined function must have, and the type of the call. problem is
// an error message, or "".
func HigherOrderTypes(name string, a []syntax.Type) (want []syntax.Type, returns, result syntax.Type, problem string) {
	real, whole, vector := syntax.Of(syntax.Real), syntax.Of(syntax.Int), syntax.Of(syntax.Vector)
	reals := syntax.ArrayOf(real, 1)
	takes := func(what string) ([]syntax.Type, syntax.Type, syntax.Type, string) {
		return nil, real, real, name + " takes a function, " + what
	}
	switch skip := solverArgCount(name); {
	case name == "map_rect":
		if len(a) != 4 || a[1].ArrayRank == 0 || a[2].ArrayRank == 0 || a[3].ArrayRank == 0 {
			return takes("shared parameters, and arrays of the parameters, real data and int data of each shard")
		}
		return []syntax.Type{a[0], syntax.ArrayOf(a[1], -1), syntax.ArrayOf(a[2], -1), syntax.ArrayOf(a[3], -1)}, vector, vector, ""
	case strings.HasPrefix(name, "reduce_sum"):
		if len(a) < 2 || a[0].ArrayRank == 0 || !a[1].Is(syntax.Int) {
			return takes("an array that it divides, the size of the parts, and more arguments of the function")
		}
		return slices.Concat([]syntax.Type{a[0], whole, whole}, a[2:]), real, real, ""
	case name == "integrate_1d":
		if len(a) != 5 && len(a) != 6 || !a[0].IsScalar() || !a[1].IsScalar() {
			return takes("two bounds, parameters, real data and int data")
		}
		return []syntax.Type{real, real, a[2], a[3], a[4]}, real, real, ""
	case strings.HasPrefix(name, "integrate"):
		if len(a) != 6 && len(a) != 9 || !a[0].PromotesTo(reals) || !a[1].IsScalar() || !a[2].PromotesTo(reals) {
			return takes("the state, its time, the times, parameters, real data and int data")
		}
		return []syntax.Type{real, reals, a[3], a[4], a[5]}, reals, syntax.ArrayOf(real, 2), ""
	case strings.HasPrefix(name, "algebra"):
		if len(a) != 4 && len(a) != 7 || !a[0].Is(syntax.Vector) {
			return takes("a vector to start from, parameters, real data and int data")
		}
		return a[:4], vector, vector, ""
	case strings.HasPrefix(name, "solve"):
		if len(a) < skip || !a[0].Is(syntax.Vector) {
			return takes("a vector to start from, and more arguments of the function")
		}
		return slices.Concat(a[:1], a[skip:]), vector, vector, ""
	case strings.HasPrefix(name, "dae"):
		if len(a) < skip || !a[0].Is(syntax.Vector) || !a[1].Is(syntax.Vector) || !a[2].IsScalar() || !a[3].PromotesTo(reals) {
			return takes("the state and its derivative as vectors, their time, an array of times, and more arguments of the function")
		}
		return slices.Concat([]syntax.Type{real, vector, vector}, a[skip:]), vector, syntax.ArrayOf(vector, 1), ""
	case len(a) < skip || !a[0].Is(syntax.Vector) || !a[1].IsScalar() || !a[2].PromotesTo(reals):
		return takes("the state as a vector, its time, an array of times, and more arguments of the function")
	default:
		return slices.Concat([]syntax.Type{real, vector}, a[skip:]), vector, syntax.ArrayOf(vector, 1), ""
	}
}

// solverArgCount returns how many of a solver's arguments precede those that it passes on to the function.
func solverArgCount(name string) int {
	n := 3
	switch {
	case name == "ode_adjoint_tol_ctl":
		return 14
	case slices.Contains(algebraicSolvers, strings.TrimSuffix(name, "_tol")):
		n = 1
	case strings.HasPrefix(name, "dae"):
		n = 4
	}
	if strings.HasSuffix(name, "_tol") {
		n += 3
	}
	return n
}

// CallHigherOrder evaluates a call of a higher-order function. a holds the arguments after f.
func CallHigherOrder(s *values.State, name string, f Callee, a []*values.Value) *values.Value {
	switch {
	case name == "map_rect":
		return mapRect(s, f, a)
	case strings.HasPrefix(name, "reduce_sum"): // one slice: drey parallelizes over rows by other means
		if a[0].Shape[0] == 0 {
			return values.Real(0)
		}
		return f(s, slices.Concat([]*values.Value{a[0], values.Int(1), values.Int(a[0].Shape[0])}, a[2:]))
	case !s.Trace.IsValid(): // fold the call, since the program may use the result as a size
		return s.Fold(nil, func(s *values.State, _ []*values.Value) *values.Value { return CallHigherOrder(s, name, f, a) })
	case s.Lanes.IsScan():
		return s.AtStep(a, func(s *values.State, a []*values.Value) *values.Value { return CallHigherOrder(s, name, f, a) })
	case name == "integrate_1d":
		return integrate1D(s, f, a)
	}
	requireNoLanes(s, "each solves an equation")
	if slices.Contains(algebraicSolvers, strings.TrimSuffix(name, "_tol")) {
		return solveAlgebraic(s, name, f, a)
	}
	return solveODE(s, name, f, a)
}

// IdleUnless returns the arguments of a solver, replaced by harmless ones where a condition does not hold. Both branches
// of a traced condition are run, and a solver could take long on the values of the other, or give them NaN gradients.
func IdleUnless(s *values.State, holds *values.Value, name string, a []*values.Value) []*values.Value {
	if name == "map_rect" || strings.HasPrefix(name, "reduce_sum") {
		return a
	}
	start := -2 // the index of the initial time, which the output times follow
	if strings.HasPrefix(name, "dae") {
		start = 2
	} else if slices.Contains(odeSolvers, strings.TrimSuffix(name, "_tol")) {
		start = 1
	}
	out := slices.Clone(a)
	for i, v := range a {
		if v.Parts == nil && v.Size() > 0 && (!v.Known() || i == start || i == start+1) {
			out[i] = s.Select(holds, v, values.FromSlice(v.Type, v.Shape, slices.Repeat([]float64{1}, v.Size())))
		}
	}
	return out
}

// callInRegion calls f inside the traced loop or branch that x belongs to.
func callInRegion(s *values.State, x tensor.Value, f Callee, a []*values.Value) tensor.Value {
	inner := *s
	inner.Trace = x
	return tensor.In(x, inner.Tensor(f(&inner, a)))
}

// controlValue returns a solver's tolerance or maximum number of steps.
func controlValue(v *values.Value) float64 {
	if !v.Known() {
		values.Fail("tolerances can't depend on parameters")
	}
	return slices.Min(v.Numbers)
}

// integrate1D evaluates integrate_1d, with one lane per quadrature node.
func integrate1D(s *values.State, f Callee, a []*values.Value) *values.Value {
	tolerance := 0x1p-26 // Stan's default: the square root of the machine epsilon
	if len(a) == 6 {
		tolerance = controlValue(a[5])
	}
	var bounds [2]tensor.Value
	for i, sign := range []int{-1, 1} {
		if v := s.InLanes(a[i]); !v.Known() || slices.ContainsFunc(v.Numbers, func(x float64) bool { return !math.IsInf(x, sign) }) {
			if slices.ContainsFunc(v.Numbers, func(x float64) bool { return math.IsInf(x, sign) }) {
				requireNoLanes(s, "some of its integrals have infinite bounds")
			}
			bounds[i] = tensor.In(s.Trace, s.Tensor(s.Broadcast(v, s.Lanes)))
		}
	}
	inner, n := *s, s.Lanes.Len()
	inner.Lanes = &values.Lanes{Parent: s.Lanes}
	for l := range n {
		inner.Lanes.ParentLane = append(inner.Lanes.ParentLane, slices.Repeat([]int{l}, int(solve.Nodes))...)
	}
	real := syntax.Of(syntax.Real)
	sum := solve.Integral(s.Trace, func(x, toEnd tensor.Value) tensor.Value {
		node := func(x tensor.Value) *values.Value {
			return inner.Wrap(real, nil, inner.Lanes, x.BroadcastTo(n, int(solve.Nodes)).Reshape(-1))
		}
		y := f(&inner, []*values.Value{node(x), node(toEnd), a[2], a[3], a[4]})
		return inner.Tensor(inner.Broadcast(y, inner.Lanes)).Reshape(n, -1)
	}, bounds[0], bounds[1], tolerance)
	if s.Lanes == nil {
		sum = sum.Reshape()
	}
	return s.Wrap(real, nil, s.Lanes, sum)
}

// solveAlgebraic solves a system of algebraic equations by Newton's method, whichever solver the program names.
func solveAlgebraic(s *values.State, name string, f Callee, a []*values.Value) *values.Value {
	tolerance, steps := 1e-6, 200.0 // Stan's defaults
	rest := a[solverArgCount(name):]
	if strings.HasPrefix(name, "algebra") {
		if rest = a[1:4]; len(a) == 7 {
			tolerance, steps = controlValue(a[5]), controlValue(a[6])
		}
	} else if strings.HasSuffix(name, "_tol") {
		tolerance, steps = controlValue(a[2]), controlValue(a[3])
	}
	x := solve.Root(func(x tensor.Value) tensor.Value {
		return callInRegion(s, x, f, slices.Concat([]*values.Value{{Type: a[0].Type, Shape: a[0].Shape, Traced: x}}, rest))
	}, tensor.In(s.Trace, s.Tensor(a[0])), tolerance, int(min(max(steps, 200), 1e6)))
	return s.Wrap(a[0].Type, a[0].Shape, nil, x)
}

func mapRect(s *values.State, f Callee, a []*values.Value) *values.Value {
	var parts []*values.Value
	size := 0
	for i := range a[1].Shape[0] {
		args := []*values.Value{a[0]}
		for _, v := range a[1:] {
			args = append(args, indexValue(s, v, values.Index{Value: values.Int(i + 1)}))
		}
		parts = append(parts, f(s, args))
		size += parts[i].Size()
	}
	return s.Concat(syntax.Of(syntax.Vector), []int{size}, 0, parts, false)
}

// solveODE solves an ordinary differential or differential-algebraic equation.
func solveODE(s *values.State, name string, f Callee, a []*values.Value) *values.Value {
	old := strings.HasPrefix(name, "integrate")
	rest, state := a[solverArgCount(name):], a[0].Type
	if old {
		rest, state = a[3:6], syntax.ArrayOf(syntax.Of(syntax.Real), 1)
	}
	var slope *values.Value // the initial derivative of a DAE
	if strings.HasPrefix(name, "dae") {
		slope, a = a[1], slices.Delete(slices.Clone(a), 1, 2)
		checkSizes(slope.Size(), a[0].Size())
	}
	if times := a[2].Numbers; !slices.IsSorted(times) || len(times) > 0 && a[1].Known() && times[0] < a[1].Numbers[0] {
		values.Fail("the times of a solution are in their order, and none is before that of the first state")
	}
	call := func(t tensor.Value, states ...tensor.Value) tensor.Value {
		args := []*values.Value{{Type: syntax.Of(syntax.Real), Traced: t}}
		for _, y := range states {
			args = append(args, &values.Value{Type: state, Shape: a[0].Shape, Traced: y})
		}
		out := callInRegion(s, states[len(states)-1], f, append(args, rest...))
		checkSizes(out.Size(), a[0].Size())
		return out
	}
	traced := func(v *values.Value) tensor.Value { return tensor.In(s.Trace, s.Tensor(v)) }
	derivative := func(t, y tensor.Value) tensor.Value { return call(t, y) }
	if slope != nil {
		derivative = ode.Implicit(func(t, y, v tensor.Value) tensor.Value { return call(t, y, v) }, traced(a[0]), traced(slope), traced(a[1]))
	}
	y := ode.Solve(derivative, traced(a[0]), s.Tensor(a[1]), s.Tensor(a[2]), odeMethod(name, a))
	return s.Wrap(syntax.ArrayOf(state, 1), []int{a[2].Shape[0], a[0].Shape[0]}, nil, y)
}

// odeMethod returns the integrator for a solver, with the program's tolerances or else 10⁻⁶.
func odeMethod(name string, a []*values.Value) ode.Method {
	relative, absolute, most := 1e-6, 1e-6, 0.0
	switch {
	case name == "ode_adjoint_tol_ctl":
		relative, absolute, most = controlValue(a[3]), controlValue(a[4]), controlValue(a[9])
	case strings.HasSuffix(name, "_tol"):
		relative, absolute, most = controlValue(a[3]), controlValue(a[4]), controlValue(a[5])
	case strings.HasPrefix(name, "integrate") && len(a) == 9:
		relative, absolute, most = controlValue(a[6]), controlValue(a[7]), controlValue(a[8])
	}
	if strings.Contains(name, "bdf") || strings.Contains(name, "adjoint") || strings.HasPrefix(name, "dae") {
		return ode.Rosenbrock{RelTol: relative, AbsTol: absolute, MaxSteps: int(min(most, 1e6))}
	}
	return ode.DormandPrince{RelTol: relative, AbsTol: absolute, MaxSteps: int(min(most, 1e6))}
}
