package svi

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric/lbfgs"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Pathfinder runs L-BFGS, builds a normal approximation from each iterate and its inverse Hessian, and keeps the one
// with the highest ELBO. Several paths give a mixture. The first starts at the initial position, the others uniformly
// in ±2. Source: Zhang, Carpenter, Gelman & Vehtari (2022), "Pathfinder: parallel quasi-Newton variational inference",
// algorithms 1 and 2.
type Pathfinder struct {
	Dim, Paths int
	Steps      int // maximum iterations per path
	Particles  int // draws per ELBO estimate
}

const (
	pathHistory = 6 // as in the paper
	// patience is the number of iterations without a better ELBO after which a path stops. By then it is descending
	// into a funnel or only refining digits.
	patience    = 50
	startRadius = 2
	maxStarts   = 20 // per path; each retry halves the distance to the first start
)

// PathState is the state of Pathfinder.
type PathState struct {
	Course Progress
	Climb  lbfgs.State
	Start  tensor.Value // f[D], of the first path
	// Found, f[paths, Frame size], holds each path's best approximation, and ELBOs, f[paths], their ELBOs; −Inf if a
	// path has none.
	Found, ELBOs tensor.Value

	Judged       tensor.Value // the Frame of the latest iterate
	Left         tensor.Value // i32[], draws remaining in its ELBO estimate
	Sum, Density tensor.Value // f[]: sum of its log weights; its log density at Course.Next

	Path, Starts, Since tensor.Value // i32[]: path index, failed starts, iterations since the best ELBO
	Cut                 tensor.Value // bool[]: some path hit the iteration limit
}

// Status returns the progress of the fit.
func (s PathState) Status() Progress { return s.Course }

func (p Pathfinder) frame() Frame { return Frame{p.Dim, pathHistory} }

// Init returns the initial state.
func (p Pathfinder) Init(position tensor.Value) PathState {
	count, zero, around := tensor.In(position, int32(0)), filled(position, 0), p.frame().around(position)
	return PathState{
		Course: newProgress(position), Climb: lbfgs.Init(position, pathHistory), Start: position,
		Found: around.BroadcastTo(p.Paths, around.Size()), ELBOs: filled(position, math.Inf(-1), p.Paths),
		Judged: around, Left: count, Sum: zero, Density: zero, Path: count, Starts: count, Since: count, Cut: tensor.In(position, false),
	}
}

// Tell advances an ELBO estimate or L-BFGS, and starts the next path when one ends.
func (p Pathfinder) Tell(k rng.Key, at Evaluation, s PathState) PathState {
	s = tensor.Cond(s.Left.Gt(0), func() PathState { return p.estimateELBO(at, s) }, func() PathState { return p.stepLBFGS(at, s) })
	over := s.Climb.Done.Or(s.Since.Ge(patience))
	ended := s.Left.Eq(0).And(over.Or(s.Climb.Iterations.Ge(p.Steps)))
	s = tensor.Cond(ended, func() PathState { return p.next(k, over, s) }, func() PathState { return s })
	next := tensor.Cond(s.Left.Gt(0), func() (c candidate) {
		k.Draw = s.Left.Convert(tensor.U32) // common random numbers for all iterates reduce selection noise
		c.Position, c.LogDensity = p.frame().Draw(s.Judged, k.At(s.Path.Add(1)).Normal(p.Dim))
		return c
	}, func() candidate { return candidate{s.Climb.Trial, s.Density} })
	s.Course.Next, s.Density, s.Course.Loss = next.Position, next.LogDensity, s.ELBOs.MaxOver().Neg()
	return s
}

// stepLBFGS advances the line search, and starts an ELBO estimate at each new iterate.
func (p Pathfinder) stepLBFGS(at Evaluation, s PathState) PathState {
	var moved tensor.Value
	s.Climb, moved = s.Climb.Tell(at.LogDensity, at.Gradient)
	return tensor.Cond(moved, func() PathState {
		s := s
		s.Judged = p.frame().of(s.Climb.Position.Add(s.Climb.Direction), s.Climb.Factor())
		s.Left, s.Sum, s.Course.Steps = s.Left.Add(p.Particles), tensor.ZerosLike(s.Sum), s.Course.Steps.Add(1)
		return s
	}, func() PathState { return s })
}

// estimateELBO adds a draw's log weight. After the last draw it keeps the approximation if it is the path's best.
func (p Pathfinder) estimateELBO(at Evaluation, s PathState) PathState {
	s.Sum, s.Left = s.Sum.Add(at.LogDensity.Sub(s.Density)), s.Left.Sub(1)
	elbo, best := s.Sum.Div(p.Particles), s.ELBOs.Row(s.Path)
	s.Since = s.Since.Add(s.Left.Eq(0).And(best.IsFinite()).Convert(tensor.I32))
	return tensor.Cond(s.Left.Eq(0).And(elbo.IsFinite()).And(elbo.Gt(best)), func() PathState {
		s := s
		s.Found, s.ELBOs, s.Since = s.Found.SetRow(s.Path, s.Judged), s.ELBOs.SetRow(s.Path, elbo), tensor.ZerosLike(s.Since)
		return s
	}, func() PathState { return s })
}

// next starts the next path, or restarts this one elsewhere if the density at its start was not finite. over says that
// the path ended before the iteration limit.
func (p Pathfinder) next(k rng.Key, over tensor.Value, s PathState) PathState {
	again := s.Climb.Begun.Not().And(s.Starts.Lt(maxStarts))
	s.Starts, s.Path = tensor.Select(again, s.Starts.Add(1), 0), tensor.Select(again, s.Path, s.Path.Add(1))
	s.Cut, s.Since = s.Cut.Or(over.Not()), tensor.ZerosLike(s.Since)
	s.Course.Done = s.Path.Ge(p.Paths)
	s.Course.Settled = s.Course.Done.And(s.Cut.Not()).And(s.ELBOs.IsFinite().Any())
	if p.Paths > 1 {
		anywhere := k.Uniform(p.Dim).Mul(2 * startRadius).Sub(startRadius)
		part := s.Starts.Convert(s.Start.DType()).Mul(-math.Ln2).Exp()
		s.Climb = lbfgs.Init(s.Start.Add(anywhere.Sub(s.Start).Mul(part)), pathHistory)
	}
	return s
}

// Fitted returns the paths' ELBOs and approximations.
func (p Pathfinder) Fitted(s PathState) tensor.Value { return ravel(s.ELBOs, s.Found) }

// Map returns the mixture of these approximations.
func (p Pathfinder) Map() Map { return mixture{p.frame(), p.Paths} }

// mixture is the equally weighted mixture of the approximations of the successful paths.
type mixture struct {
	frame Frame
	paths int
}

func (m mixture) Size() int { return m.paths * (1 + m.frame.Size()) }

func (m mixture) parts(params tensor.Value) (elbos, found tensor.Value) {
	r := reader{from: params}
	return r.next(m.paths), r.next(m.paths, m.frame.Size())
}

func (m mixture) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	elbos, found := m.parts(params)
	return m.frame.Draw(found.Row(elbos.ArgMax(0)), noise)
}

// choose draws from a random path, whereas Draw uses the best one. Unlike the paper, it returns the density of the
// whole mixture, which lowers the variance of the weights (the balance heuristic of Veach & Guibas 1995).
func (m mixture) choose(k rng.Key, params, noise tensor.Value) (position, logDensity tensor.Value) {
	if m.paths == 1 {
		return m.Draw(params, noise)
	}
	elbos, found := m.parts(params)
	has := elbos.Eq(elbos.MaxOver()).Or(elbos.IsFinite())
	position, _ = m.frame.Draw(found.Row(tensor.Select(has, k.Uniform(m.paths), 0).ArgMax(0)), noise)
	_, each := tensor.Scan(struct{}{}, found, func(none struct{}, frame tensor.Value) (struct{}, tensor.Value) {
		return none, m.frame.logDensity(frame, position)
	})
	return position, tensor.Select(has, each, math.Inf(-1)).LogSumExp().Sub(has.Convert(each.DType()).Sum().Log())
}
