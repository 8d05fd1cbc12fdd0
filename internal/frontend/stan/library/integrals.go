package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file evaluates integrate_1d and its variadic forms, all by double exponential quadrature.

const (
	defaultIntegralTolerance = 0x1p-26 // Stan's: the square root of the machine epsilon
	defaultRefinements       = 15      // Stan's max_refinements and max_depth
	firstGridRefinements     = 5       // solver.Quadrature starts with a finer grid than Stan has after these
	maxRefinements           = 25      // a million grids
)

// integrate1D evaluates an integral, with one lane per quadrature node.
func integrate1D(s *values.State, name string, f Callee, a []*values.Value, rules SolverRules) *values.Value {
	q, rest := quadratureOf(name, a)
	integrand := integrandOf(s, f, rest, !strings.Contains(name, "gauss_kronrod"))
	from, to := s.InLanes(a[0]), s.InLanes(a[1])
	low, high := tensor.In(s.Trace, s.Tensor(from)), tensor.In(s.Trace, s.Tensor(to))
	mayBeNegative := !from.Known() || slices.ContainsFunc(from.Numbers, func(x float64) bool { return x < 0 })
	mayBePositive := !to.Known() || slices.ContainsFunc(to.Numbers, func(x float64) bool { return x > 0 })
	var sum tensor.Value
	switch {
	case rules == LegacyRules:
		sum = solver.Quadrature{RelTol: q.RelTol, Range: solver.SmoothRange}.Integral(integrand, low, high)
	case mayBeNegative && mayBePositive && !(isInfinite(from) && isInfinite(to)):
		// Stan splits the interval at 0, so f may be singular there, and xc refers to the parts. Otherwise one part is empty.
		split := tensor.Select(low.Ge(0.0), low, tensor.Select(high.Le(0.0), high, 0.0))
		sum = q.Integral(integrand, low, split).Add(q.Integral(integrand, split, high))
	default:
		sum = q.Integral(integrand, low, high)
	}
	if rules == StanRules {
		sum = tensor.Select(low.Le(high), sum, math.NaN())
	}
	if s.Lanes == nil {
		sum = sum.Reshape()
	}
	return s.Wrap(syntax.Of(syntax.Real), nil, s.Lanes, sum)
}

// isInfinite reports whether a bound is known to be infinite in all lanes.
func isInfinite(v *values.Value) bool {
	return v.Known() && !slices.ContainsFunc(v.Numbers, func(x float64) bool { return !math.IsInf(x, 0) })
}

// quadratureOf returns the settings of a call, and the arguments that it passes on to the integrand.
func quadratureOf(name string, a []*values.Value) (q solver.Quadrature, rest []*values.Value) {
	controls, rest := a[2:solverArgCount(name)], a[solverArgCount(name):]
	if name == "integrate_1d" {
		controls, rest = a[5:], a[2:5]
	}
	q = solver.Quadrature{RelTol: defaultIntegralTolerance, Range: solver.FullRange}
	refinements := float64(defaultRefinements)
	if len(controls) > 0 {
		q.RelTol = controlValue(controls[0], "the relative tolerance")
	}
	if len(controls) > 1 {
		q.AbsTol = controlValue(controls[1], "the absolute tolerance")
		refinements = max(refinements, controlValue(controls[2], "the limit on refinements")) // the grids are not Stan's
	}
	q.Halvings = int(min(refinements, maxRefinements)) - firstGridRefinements
	return q, rest
}

// integrandOf calls f for all nodes of all lanes at once. Its argument xc is NaN unless withDistance is set.
func integrandOf(s *values.State, f Callee, rest []*values.Value, withDistance bool) solver.Integrand {
	n := s.Lanes.Len()
	var parents []int
	for l := range n {
		parents = append(parents, slices.Repeat([]int{l}, solver.Nodes)...)
	}
	return func(x, toEnd tensor.Value) tensor.Value {
		inner := *s
		inner.Trace = x
		inner.Lanes = &values.Lanes{Parent: s.Lanes, ParentLane: parents}
		node := func(x tensor.Value) *values.Value {
			return inner.Wrap(syntax.Of(syntax.Real), nil, inner.Lanes, x.BroadcastTo(n, solver.Nodes).Reshape(-1))
		}
		if !withDistance {
			toEnd = tensor.In(x, math.NaN())
		}
		y := f(&inner, slices.Concat([]*values.Value{node(x), node(toEnd)}, rest))
		return inner.Tensor(inner.Broadcast(y, inner.Lanes)).Reshape(n, -1)
	}
}
