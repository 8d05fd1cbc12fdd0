package svi

import (
	"github.com/drey-sampler/drey/internal/numeric/lbfgs"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// modeHistory is the L-BFGS history size: the upper end of the range that Nocedal & Wright (2006), section 7.2,
// recommend.
const modeHistory = 20

// Mode finds the posterior mode (MAP estimate) by L-BFGS, in at most Steps iterations. Its loss is the negative log
// density.
type Mode struct{ Dim, Steps int }

// ModeState is the state of Mode.
type ModeState struct {
	Course Progress
	Climb  lbfgs.State
}

// Status returns the progress of the fit.
func (s ModeState) Status() Progress { return s.Course }

// Init returns the initial state.
func (m Mode) Init(position tensor.Value) ModeState {
	return ModeState{newProgress(position), lbfgs.Init(position, modeHistory)}
}

// Tell advances L-BFGS.
func (m Mode) Tell(_ rng.Key, at Evaluation, s ModeState) ModeState {
	c, _ := s.Climb.Tell(at.LogDensity, at.Gradient)
	return ModeState{Climb: c, Course: Progress{
		Next: c.Trial, Loss: c.LogDensity.Neg(), Steps: c.Iterations, Skipped: s.Course.Skipped, Done: c.Done.Or(c.Iterations.Ge(m.Steps)), Settled: c.Converged,
	}}
}

// Fitted returns the last iterate.
func (m Mode) Fitted(s ModeState) tensor.Value { return s.Climb.Position }

// Map returns a point mass.
func (m Mode) Map() Map { return Delta{m.Dim} }

// Laplace computes the Laplace approximation: the normal distribution with the posterior's mode and curvature. If the
// Hessian there is not negative definite, the draws are NaN.
type Laplace struct {
	Mode
	// Curvature returns a Hessian-vector product, f[D]. If nil, central differences of the gradient are used.
	Curvature func(e bundle.Env, position, v tensor.Value) tensor.Value
	// Points are coordinates fixed at the mode. The approximation is conditional on them.
	Points []int
}

// LaplaceState is the state of Laplace, which runs L-BFGS and then computes the Hessian row by row.
type LaplaceState struct {
	Course Progress
	Mode   ModeState
	Matrix tensor.Value // f[D, D]: the negative Hessian, finally replaced by its Cholesky factor
	Turn   tensor.Value // i32[], evaluations for the Hessian so far
}

// Status returns the progress of the fit.
func (s LaplaceState) Status() Progress { return s.Course }

// Init returns the initial state.
func (l Laplace) Init(position tensor.Value) LaplaceState {
	return LaplaceState{newProgress(position), l.Mode.Init(position), filled(position, 0, l.Dim, l.Dim), tensor.In(position, int32(0))}
}

// evalsPerRow returns the number of evaluations per row of the Hessian.
func (l Laplace) evalsPerRow() int {
	if l.Curvature == nil {
		return 2
	}
	return 1
}

// Tell advances L-BFGS or the computation of the Hessian.
func (l Laplace) Tell(k rng.Key, at Evaluation, s LaplaceState) LaplaceState {
	s = tensor.Cond(s.Mode.Course.Done, func() LaplaceState { return l.measure(at, s) }, func() LaplaceState {
		s := s
		s.Mode = l.Mode.Tell(k, at, s.Mode)
		return s
	})
	s.Course = s.Mode.Course
	_, unit, width := l.probe(s)
	s.Course.Next = tensor.Select(s.Course.Done, s.Mode.Climb.Position.Add(unit.Mul(width)), s.Course.Next)
	s.Course.Done = s.Turn.Ge(l.evalsPerRow() * l.Dim)
	s.Matrix = tensor.Cond(s.Course.Done,
		func() tensor.Value {
			return l.conditionOnPoints(s.Matrix.Add(s.Matrix.Transpose()).Mul(0.5)).Cholesky()
		},
		func() tensor.Value { return s.Matrix })
	return s
}

// conditionOnPoints replaces the rows and columns of Points in a precision matrix by those of the identity.
func (l Laplace) conditionOnPoints(precision tensor.Value) tensor.Value {
	if len(l.Points) == 0 {
		return precision
	}
	random := maskOut(precision, l.Dim, l.Points)
	return precision.Mul(random.Outer(random)).Add(tensor.Sub(1, random).Diag())
}

// probe returns the current row, its unit vector, and the finite difference step: about the cube root of machine
// epsilon, in standard deviations.
func (l Laplace) probe(s LaplaceState) (row, unit, width tensor.Value) {
	c := s.Mode.Climb
	row = s.Turn.Div(l.evalsPerRow())
	unit = row.Eq(tensor.Iota(tensor.I32, 0, l.Dim)).Convert(c.Position.DType())
	part := 1e-4
	if c.Position.DType() == tensor.F32 {
		part = 1e-2
	}
	width = c.Diagonal.Mul(unit).Sum().Sqrt().Mul(part)
	return row, unit, tensor.Select(s.Turn.And(1).Eq(0), width, width.Neg())
}

// measure adds one evaluation to the current row of the Hessian.
func (l Laplace) measure(at Evaluation, s LaplaceState) LaplaceState {
	row, unit, width := l.probe(s)
	more := at.Gradient.Div(width.Mul(2))
	if l.Curvature != nil {
		more = l.Curvature(at.Env, s.Mode.Climb.Position, unit)
	}
	s.Matrix, s.Turn = s.Matrix.SetRow(row, s.Matrix.Row(row).Sub(more)), s.Turn.Add(1)
	return s
}

// Fitted returns the mode and the Cholesky factor of the precision.
func (l Laplace) Fitted(s LaplaceState) tensor.Value { return ravel(s.Mode.Climb.Position, s.Matrix) }

// Map returns the normal distribution with these parameters.
func (l Laplace) Map() Map { return precisionNormal{l.Dim, l.Points} }

// precisionNormal is a normal distribution parameterised by its mean and the Cholesky factor of its precision.
type precisionNormal struct {
	dim    int
	points []int
}

func (p precisionNormal) Size() int { return p.dim * (1 + p.dim) }

func (p precisionNormal) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	r := reader{from: params}
	mean, factor := r.next(p.dim), r.next(p.dim, p.dim)
	if len(p.points) > 0 {
		noise = noise.Mul(maskOut(noise, p.dim, p.points))
	}
	logDensity = stdNormalLogDensity(noise).Add(factor.Diagonal().Log().Sum())
	if len(p.points) > 0 {
		logDensity = logDensity.Add(halfLogTwoPi * float64(len(p.points)))
	}
	return mean.Add(solveLower(factor, noise, true)), logDensity
}
