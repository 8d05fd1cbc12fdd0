package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
)

// Callee is a function of the program's that one of the library's calls.
type Callee func(s *lanes.Space, a []*lanes.Value) *lanes.Value

var solvers = []string{"dae", "ode_rk45", "ode_ckrk", "ode_adams", "ode_bdf", "ode_adjoint_tol_ctl", "integrate_ode_rk45", "integrate_ode_adams", "integrate_ode_bdf"}

var rooters = []string{"solve_newton", "solve_powell", "algebra_solver", "algebra_solver_newton"}

// Higher reports whether a function of the library takes one of the program's first.
func Higher(name string) bool {
	return slices.Contains(slices.Concat(solvers, rooters), strings.TrimSuffix(name, "_tol")) ||
		slices.Contains([]string{"reduce_sum", "reduce_sum_static", "map_rect", "integrate_1d"}, name)
}

// HigherTypes returns with what types such a function calls the program's, what that has to return, and what it returns itself, given what follows the
// function's name. problem says what is wrong with these, "" for nothing.
func HigherTypes(name string, a []syntax.Type) (want []syntax.Type, returns, result syntax.Type, problem string) {
	real, whole, vector := syntax.Of(syntax.Real), syntax.Of(syntax.Int), syntax.Of(syntax.Vector)
	reals := syntax.ArrayOf(real, 1)
	takes := func(what string) ([]syntax.Type, syntax.Type, syntax.Type, string) {
		return nil, real, real, name + " takes a function, " + what
	}
	switch skip := ownArguments(name); {
	case name == "map_rect":
		if len(a) != 4 || a[1].Depth == 0 || a[2].Depth == 0 || a[3].Depth == 0 {
			return takes("shared parameters, and arrays of the parameters, real data and int data of each shard")
		}
		return []syntax.Type{a[0], syntax.ArrayOf(a[1], -1), syntax.ArrayOf(a[2], -1), syntax.ArrayOf(a[3], -1)}, vector, vector, ""
	case strings.HasPrefix(name, "reduce_sum"):
		if len(a) < 2 || a[0].Depth == 0 || !a[1].Is(syntax.Int) {
			return takes("an array that it divides, the size of the parts, and more arguments of the function")
		}
		return slices.Concat([]syntax.Type{a[0], whole, whole}, a[2:]), real, real, ""
	case name == "integrate_1d":
		if len(a) != 5 && len(a) != 6 || !a[0].Scalar() || !a[1].Scalar() {
			return takes("two bounds, parameters, real data and int data")
		}
		return []syntax.Type{real, real, a[2], a[3], a[4]}, real, real, ""
	case strings.HasPrefix(name, "integrate"):
		if len(a) != 6 && len(a) != 9 || !a[0].Fits(reals) || !a[1].Scalar() || !a[2].Fits(reals) {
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
		if len(a) < skip || !a[0].Is(syntax.Vector) || !a[1].Is(syntax.Vector) || !a[2].Scalar() || !a[3].Fits(reals) {
			return takes("the state and its derivative as vectors, their time, an array of times, and more arguments of the function")
		}
		return slices.Concat([]syntax.Type{real, vector, vector}, a[skip:]), vector, syntax.ArrayOf(vector, 1), ""
	case len(a) < skip || !a[0].Is(syntax.Vector) || !a[1].Scalar() || !a[2].Fits(reals):
		return takes("the state as a vector, its time, an array of times, and more arguments of the function")
	default:
		return slices.Concat([]syntax.Type{real, vector}, a[skip:]), vector, syntax.ArrayOf(vector, 1), ""
	}
}

// ownArguments returns how many arguments a solver has before those of the function.
func ownArguments(name string) int {
	n := 3
	switch {
	case name == "ode_adjoint_tol_ctl":
		return 14
	case slices.Contains(rooters, strings.TrimSuffix(name, "_tol")):
		n = 1
	case strings.HasPrefix(name, "dae"):
		n = 4
	}
	if strings.HasSuffix(name, "_tol") {
		n += 3
	}
	return n
}

// CallHigher returns the value of a call of such a function: a is what follows the function's name.
func CallHigher(s *lanes.Space, name string, f Callee, a []*lanes.Value) *lanes.Value {
	switch {
	case name == "map_rect":
		return mapRect(s, f, a)
	case strings.HasPrefix(name, "reduce_sum"): // drey has ways of its own to share rows among cores
		if a[0].Shape[0] == 0 {
			return lanes.Number(0)
		}
		return f(s, slices.Concat([]*lanes.Value{a[0], lanes.Whole(1), lanes.Whole(a[0].Shape[0])}, a[2:]))
	case !s.Trace.IsValid(): // what is known stays so: the function may make sizes of it
		return s.Compute(nil, func(s *lanes.Space, _ []*lanes.Value) *lanes.Value { return CallHigher(s, name, f, a) })
	case name == "integrate_1d":
		return integral(s, f, a)
	}
	alone(s, "each solves an equation")
	if slices.Contains(rooters, strings.TrimSuffix(name, "_tol")) {
		return rootOf(s, name, f, a)
	}
	return solution(s, name, f, a)
}

// within returns f of values of a loop or a branch of the program that is traced, of which x is one.
func within(s *lanes.Space, x tensor.Value, f Callee, a []*lanes.Value) tensor.Value {
	inner := *s
	inner.Trace = x
	return tensor.In(x, inner.Tensor(f(&inner, a)))
}

// setting returns a tolerance or a number of steps.
func setting(v *lanes.Value) float64 {
	if !v.Known() {
		lanes.Fail("tolerances can't depend on parameters")
	}
	return slices.Min(v.Numbers)
}

// integral has the nodes of an integral as lanes.
func integral(s *lanes.Space, f Callee, a []*lanes.Value) *lanes.Value {
	if s.Lanes.Stepped() {
		alone(s, "each has an integral")
	}
	tolerance := 0x1p-26 // Stan's: the root of the machine's precision
	if len(a) == 6 {
		tolerance = setting(a[5])
	}
	var bounds [2]tensor.Value
	for i, sign := range []int{-1, 1} {
		if v := s.Here(a[i]); !v.Known() || slices.ContainsFunc(v.Numbers, func(x float64) bool { return !math.IsInf(x, sign) }) {
			if slices.ContainsFunc(v.Numbers, func(x float64) bool { return math.IsInf(x, sign) }) {
				alone(s, "some of its integrals have infinite bounds")
			}
			bounds[i] = tensor.In(s.Trace, s.Tensor(s.Each(v, s.Lanes)))
		}
	}
	inner, n := *s, s.Lanes.Len()
	inner.Lanes = &lanes.Lanes{Up: s.Lanes}
	for l := range n {
		inner.Lanes.From = append(inner.Lanes.From, slices.Repeat([]int{l}, int(solve.Nodes))...)
	}
	real := syntax.Of(syntax.Real)
	sum := solve.Integral(s.Trace, func(x, toEnd tensor.Value) tensor.Value {
		node := func(x tensor.Value) *lanes.Value {
			return inner.Made(real, nil, inner.Lanes, x.BroadcastTo(n, int(solve.Nodes)).Reshape(-1))
		}
		y := f(&inner, []*lanes.Value{node(x), node(toEnd), a[2], a[3], a[4]})
		return inner.Tensor(inner.Each(y, inner.Lanes)).Reshape(n, -1)
	}, bounds[0], bounds[1], tolerance)
	if s.Lanes == nil {
		sum = sum.Reshape()
	}
	return s.Made(real, nil, s.Lanes, sum)
}

// rootOf solves equations, by Newton's method whichever the program names.
func rootOf(s *lanes.Space, name string, f Callee, a []*lanes.Value) *lanes.Value {
	tolerance, steps := 1e-6, 200.0 // Stan's
	rest := a[ownArguments(name):]
	if strings.HasPrefix(name, "algebra") {
		if rest = a[1:4]; len(a) == 7 {
			tolerance, steps = setting(a[5]), setting(a[6])
		}
	} else if strings.HasSuffix(name, "_tol") {
		tolerance, steps = setting(a[2]), setting(a[3])
	}
	x := solve.Root(func(x tensor.Value) tensor.Value {
		return within(s, x, f, slices.Concat([]*lanes.Value{{Type: a[0].Type, Shape: a[0].Shape, Traced: x}}, rest))
	}, tensor.In(s.Trace, s.Tensor(a[0])), tolerance, int(min(max(steps, 200), 1e6)))
	return s.Made(a[0].Type, a[0].Shape, nil, x)
}

func mapRect(s *lanes.Space, f Callee, a []*lanes.Value) *lanes.Value {
	var parts []*lanes.Value
	size := 0
	for i := range a[1].Shape[0] {
		args := []*lanes.Value{a[0]}
		for _, v := range a[1:] {
			args = append(args, at(s, v, lanes.Index{One: lanes.Whole(i + 1)}))
		}
		parts = append(parts, f(s, args))
		size += parts[i].Size()
	}
	return s.Joined(syntax.Of(syntax.Vector), []int{size}, 0, parts, false)
}

// solution solves a differential equation, whose function is traced.
func solution(s *lanes.Space, name string, f Callee, a []*lanes.Value) *lanes.Value {
	old := strings.HasPrefix(name, "integrate")
	rest, state := a[ownArguments(name):], a[0].Type
	if old {
		rest, state = a[3:6], syntax.ArrayOf(syntax.Of(syntax.Real), 1)
	}
	var slope *lanes.Value // of a dae, at its start
	if strings.HasPrefix(name, "dae") {
		slope, a = a[1], slices.Delete(slices.Clone(a), 1, 2)
		fits(slope.Size(), a[0].Size())
	}
	if times := a[2].Numbers; !slices.IsSorted(times) || len(times) > 0 && a[1].Known() && times[0] < a[1].Numbers[0] {
		lanes.Fail("the times of a solution are in their order, and none is before that of the first state")
	}
	call := func(t tensor.Value, states ...tensor.Value) tensor.Value {
		args := []*lanes.Value{{Type: syntax.Of(syntax.Real), Traced: t}}
		for _, y := range states {
			args = append(args, &lanes.Value{Type: state, Shape: a[0].Shape, Traced: y})
		}
		out := within(s, states[len(states)-1], f, append(args, rest...))
		fits(out.Size(), a[0].Size())
		return out
	}
	traced := func(v *lanes.Value) tensor.Value { return tensor.In(s.Trace, s.Tensor(v)) }
	derivative := func(t, y tensor.Value) tensor.Value { return call(t, y) }
	if slope != nil {
		derivative = ode.Implicit(func(t, y, v tensor.Value) tensor.Value { return call(t, y, v) }, traced(a[0]), traced(slope), traced(a[1]))
	}
	y := ode.Solve(derivative, traced(a[0]), s.Tensor(a[1]), s.Tensor(a[2]), method(name, a))
	return s.Made(syntax.ArrayOf(state, 1), []int{a[2].Shape[0], a[0].Shape[0]}, nil, y)
}

// method returns that of a solver, with the tolerances that a program gives, else with 10⁻⁶.
func method(name string, a []*lanes.Value) ode.Method {
	relative, absolute, most := 1e-6, 1e-6, 0.0
	switch {
	case name == "ode_adjoint_tol_ctl":
		relative, absolute, most = setting(a[3]), setting(a[4]), setting(a[9])
	case strings.HasSuffix(name, "_tol"):
		relative, absolute, most = setting(a[3]), setting(a[4]), setting(a[5])
	case strings.HasPrefix(name, "integrate") && len(a) == 9:
		relative, absolute, most = setting(a[6]), setting(a[7]), setting(a[8])
	}
	if strings.Contains(name, "bdf") || strings.Contains(name, "adjoint") || strings.HasPrefix(name, "dae") {
		return ode.Rosenbrock{RelTol: relative, AbsTol: absolute, MaxSteps: int(min(most, 1e6))}
	}
	return ode.DormandPrince{RelTol: relative, AbsTol: absolute, MaxSteps: int(min(most, 1e6))}
}
