package solver

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// The methods that Root tries, in this order and each from the start (Nocedal & Wright 2006, sections 11.2 and 10.3).
const (
	newton    = int32(iota) // with a backtracking line search
	marquardt               // Levenberg–Marquardt, which like Powell's hybrid method copes with a singular Jacobian
	finished
)

// leastTrust is the fraction of a step below which a method has stalled. A first Newton step for x³ = 10²⁷ from 1 is 2⁵⁸
// times too long.
const leastTrust = 0x1p-100

// rootSearch is the state of Root's iteration.
type rootSearch struct {
	X            tensor.Value // [n]
	Trust        tensor.Value // newton: the fraction of the step to try; marquardt: the damping is 1/Trust²
	Method       tensor.Value // i32
	Steps, Total tensor.Value // i32, trial steps of this method and of all
	Best, Least  tensor.Value // the point with the smallest |f| so far, and that norm
	Converged    tensor.Value // bool: only rounding error remains
}

// rootProblem holds the arguments of Root.
type rootProblem struct {
	f                func(x tensor.Value) tensor.Value
	start, tolerance tensor.Value
	initial          tensor.Value // |f(start)|
	steps            int
}

// Root returns a vector x with f(x) = 0. It iterates until only rounding error remains, so that the scales of x and f
// don't matter. If no method gets there in the given number of trial steps, the result is the best point if |f| is within
// the scalar tolerance there, and NaN otherwise. The first two derivatives follow from the implicit function theorem.
func Root(f func(x tensor.Value) tensor.Value, start, tolerance tensor.Value, steps int) tensor.Value {
	start = start.StopGradient()
	y := f(start)
	if !slices.Equal(y.Shape(), start.Shape()) {
		tensor.Fail("Root", "there are %d equations for %d unknowns", y.Size(), start.Size())
	}
	if start.Size() == 0 {
		return start
	}
	start = tensor.In(y, start)
	p := rootProblem{f: f, start: start, tolerance: tolerance, initial: norm(y).StopGradient(), steps: min(steps, math.MaxInt32/2)}
	zero := tensor.In(start, int32(0))
	first := rootSearch{
		X: start, Trust: tensor.In(start, 1.0).Convert(start.DType()), Method: tensor.In(start, newton),
		Steps: zero, Total: zero, Best: start, Least: p.initial, Converged: tensor.In(start, false),
	}
	last := tensor.While(first, func(s rootSearch) tensor.Value { return s.Method.Lt(finished).And(s.Total.Lt(2 * p.steps)) }, p.advance)
	acceptable := tensor.Select(Tightened(start), tolerance.Div(float64(Tightening)), tolerance)
	found := last.Converged.Or(last.Least.StopGradient().Le(acceptable))
	return tensor.Select(found, p.withDerivatives(last.Best.StopGradient()), math.NaN())
}

// advance makes a trial step.
func (p rootProblem) advance(s rootSearch) rootSearch {
	y, jacobian := p.f(s.X), Jacobian(p.f, s.X)
	next := s.X.Sub(s.step(jacobian, y))
	before, after := norm(y), norm(p.f(next))
	better := after.Lt(before)
	x, residual := tensor.Select(better, next, s.X), tensor.Select(better, after, before)

	// Rounding x explains a residual of up to ε·|J|·|x| (Oettli & Prager 1964). Cancellation inside f can leave more: then
	// the residual stops falling after it has lost most of its digits.
	epsilon := roundingError(x.DType())
	explained := jacobian.Abs().Dot(s.X.Abs()).Mul(epsilon)
	exact := y.Abs().Le(tensor.Select(explained.IsFinite(), explained, 0.0)).All()
	noise := better.Not().And(before.Le(p.initial.Mul(math.Sqrt(epsilon)).Min(p.tolerance)))
	converged := exact.Or(noise)

	trust := s.Trust.Mul(tensor.Select(better, 2.0, 0.5))
	trust = tensor.Select(s.Method.Eq(newton), trust.Min(1.0), trust)
	moves := next.IsFinite().All().And(next.Ne(s.X).Any())
	goesOn := moves.And(trust.Gt(leastTrust)).And(s.Steps.Lt(p.steps - 1))
	isBest := converged.Or(residual.Lt(s.Least))
	return rootSearch{
		X:         tensor.Select(goesOn, x, p.start),
		Trust:     tensor.Select(goesOn, trust, 1.0),
		Method:    tensor.Select(converged, finished, tensor.Select(goesOn, s.Method, s.Method.Add(1))),
		Steps:     tensor.Select(goesOn, s.Steps.Add(1), int32(0)),
		Total:     s.Total.Add(1),
		Best:      tensor.Select(isBest, x, s.Best),
		Least:     tensor.Select(isBest, residual, s.Least),
		Converged: converged,
	}
}

// step returns what the current method subtracts from X, given the Jacobian and the value of f there.
func (s rootSearch) step(jacobian, y tensor.Value) tensor.Value {
	transposed := jacobian.SwapAxes(0, 1)
	damping := orOne(jacobian.Square().Sum(0)).Div(s.Trust.Square())
	damped := transposed.MatMul(jacobian).Add(damping.Mul(tensor.Eye(y.Size())))
	isNewton := s.Method.Eq(newton)
	return solveLinear(tensor.Select(isNewton, jacobian, damped), tensor.Select(isNewton, y.Mul(s.Trust), transposed.Dot(y)))
}

// withDerivatives returns the value of a root with the derivatives of two Newton steps from it, each of which makes one
// more order exact. Where the Jacobian is singular, the root counts as constant.
func (p rootProblem) withDerivatives(root tensor.Value) tensor.Value {
	jacobian := Jacobian(p.f, root).StopGradient()
	x := root
	for range 2 {
		x = x.Sub(solveLinear(jacobian, p.f(x)))
	}
	return root.Add(tensor.Select(x.IsFinite(), x.Sub(x.StopGradient()), 0.0))
}

// solveLinear returns a⁻¹·b for a vector b. It equilibrates the rows, because equations can differ widely in scale.
func solveLinear(a, b tensor.Value) tensor.Value {
	scale := orOne(a.Abs().MaxOver(-1)).ExpandDims(-1).StopGradient()
	return linalg.Solve(a.Div(scale), b.ExpandDims(-1).Div(scale)).Squeeze(-1)
}

func orOne(x tensor.Value) tensor.Value { return tensor.Select(x.Gt(0.0), x, 1.0) }

func norm(x tensor.Value) tensor.Value { return x.Square().Sum().Sqrt() }

// Jacobian returns the Jacobian of the vector function f at the vector x, with one row per element of f.
func Jacobian(f func(x tensor.Value) tensor.Value, x tensor.Value) tensor.Value {
	n := f(x).Size()
	_, rows := tensor.ScanN(nil, []tensor.Value{tensor.In(x, tensor.Eye(n)).Convert(x.DType())}, n, false, func(_, unit []tensor.Value) (_, _ []tensor.Value) {
		_, row := grad.Through(func(x tensor.Value) tensor.Value { return f(x).Mul(unit[0]).Sum() }, x)
		return nil, []tensor.Value{row}
	})
	return rows[0]
}
