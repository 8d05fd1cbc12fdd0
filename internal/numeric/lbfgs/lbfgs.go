// Package lbfgs maximises a log density by limited-memory BFGS, as traced code.
//
// This package is part of drey's implementation, and not meant for users.
//
// It uses reverse communication: the caller evaluates the density at State.Trial and reports it, until State.Done. An
// optimisation can therefore be paused at any point, and a program needs only one copy of the density.
package lbfgs

import "github.com/drey-sampler/drey/pkg/tensor"

// Constants of the line search for the weak Wolfe conditions. Source: Nocedal & Wright (2006), "Numerical Optimization", section 3.1.
const (
	sufficient = 1e-4
	curvature  = 0.9
	mostTrials = 50 // a tenth each time reaches any scale
	growth     = 4
)

// State is a climb. D is the length of a position, J that of the history.
type State struct {
	Trial tensor.Value // f[D], where the density is wanted next

	Position, Gradient, LogDensity tensor.Value // of the last iterate
	// Steps and Changes, f[J, D], are the last moves, the oldest first, and what the gradient fell by in each. Rows that are not in use are 0.
	Steps, Changes tensor.Value
	Diagonal       tensor.Value // f[D] > 0, the inverse Hessian of the negative density that the history corrects
	Direction      tensor.Value // f[D], the corrected one times the gradient

	Length, Short, Long tensor.Value // f[], of the trial along Direction, and those that were too short and too long
	Trials, Iterations  tensor.Value // i32[]
	Stalls              tensor.Value // i32[], iterations in a row that have gained no more than rounding does

	Begun     tensor.Value // bool[]: there is an iterate. A climb whose start is not finite is Done without.
	Done      tensor.Value // bool[]
	Converged tensor.Value // bool[]: it ended at a mode
}

// Init returns a climb that begins at a position f[D] and remembers so many moves.
func Init(position tensor.Value, history int) State {
	none := tensor.ZerosLike(position)
	zero, count, no := none.Sum(), tensor.In(position, int32(0)), tensor.In(position, false)
	rows := none.BroadcastTo(history, position.Dim(0))
	return State{
		Trial: position, Position: position, Gradient: none, LogDensity: zero, Steps: rows, Changes: rows, Diagonal: none.Add(1), Direction: none,
		Length: zero, Short: zero, Long: zero, Trials: count, Iterations: count, Stalls: count, Begun: no, Done: no, Converged: no,
	}
}

// Tell returns the state after the density f[] and its gradient f[D] at Trial are known, and whether Trial has become an iterate, bool[]. The start is one.
// A trial where either is not finite is too long.
func (s State) Tell(logDensity, gradient tensor.Value) (next State, moved tensor.Value) {
	finite := logDensity.IsFinite().And(gradient.IsFinite().All())
	first, slope := dot(s.Gradient, s.Direction), dot(gradient, s.Direction)
	gain := logDensity.Sub(s.LogDensity)
	// Near a mode the gain is lost in rounding and the slopes tell: Hager & Zhang (2005), the approximate Wolfe conditions.
	level := gain.Abs().Le(rounding(s.LogDensity)).And(slope.Ge(first.Mul(-0.8)))
	rises := finite.And(gain.Ge(first.Mul(s.Length).Mul(sufficient)).Or(level))
	flat := slope.Le(first.Mul(curvature)).Or(s.Trials.Ge(mostTrials / 2)) // before a wall the slope may never fall
	moved = tensor.Select(s.Begun, rises.And(flat), finite)
	return tensor.Cond(moved,
		func() State { return s.move(logDensity, gradient) },
		func() State { return s.search(rises, gain, first) }), moved
}

// search chooses the next trial of a line search. first is the slope at its beginning.
func (s State) search(tooShort, gain, first tensor.Value) State {
	s.Short, s.Long = tensor.Select(tooShort, s.Length, s.Short), tensor.Select(tooShort, s.Long, s.Length)
	expected := first.Mul(s.Length)
	part := expected.Div(expected.Sub(gain).Mul(2)) // the top of a parabola
	part = tensor.Select(part.IsFinite(), part, 0).Clamp(0.1, 0.5)
	between := tensor.Select(s.Short.Gt(0), s.Short.Add(s.Long).Mul(0.5), s.Length.Mul(part))
	s.Length = tensor.Select(s.Long.Gt(0), between, s.Length.Mul(growth))
	s.Trial, s.Trials = s.Position.Add(s.Direction.Mul(s.Length)), s.Trials.Add(1)
	s.Done = s.Trials.Ge(mostTrials).Or(s.Begun.Not())
	s.Converged = s.Done.And(s.Begun).And(first.Lt(near))
	return s
}

// A step is expected to gain half of gradient·Direction, which is the squared distance to the mode in standard deviations.
const (
	reached    = 1e-14
	near       = 1e-2 // where rounding lets a climb get no further
	mostStalls = 5
)

// move makes the trial an iterate.
func (s State) move(logDensity, gradient tensor.Value) State {
	step, change := s.Trial.Sub(s.Position), s.Gradient.Sub(gradient)
	product := dot(step, change)
	diagonal := updated(s.Diagonal, step, change)
	curved := s.Begun.And(product.Gt(0)).And(product.Reciprocal().IsFinite()).And(diagonal.IsFinite().And(diagonal.Gt(0)).All())
	s.Steps, s.Changes = tensor.Select(curved, pushed(s.Steps, step), s.Steps), tensor.Select(curved, pushed(s.Changes, change), s.Changes)
	s.Diagonal = tensor.Select(curved, diagonal, s.Diagonal)
	stalled := s.Begun.And(logDensity.Sub(s.LogDensity).Le(rounding(logDensity)))
	s.Stalls = tensor.Select(stalled, s.Stalls.Add(1), 0)
	s.Position, s.Gradient, s.LogDensity = s.Trial, gradient, logDensity
	s.Direction = s.times(gradient)
	left := dot(gradient, s.Direction)
	// Without a history nothing is known of scales: the first trial is at most 1 away.
	s.Length = tensor.Select(s.Begun, 1, gradient.Abs().MaxOver().Max(1).Reciprocal())
	s.Short, s.Long, s.Trials = tensor.ZerosLike(s.Short), tensor.ZerosLike(s.Long), tensor.ZerosLike(s.Trials)
	s.Trial, s.Iterations = s.Position.Add(s.Direction.Mul(s.Length)), s.Iterations.Add(s.Begun.Convert(tensor.I32))
	s.Done = left.Le(reached).Or(s.Stalls.Ge(mostStalls))
	s.Converged, s.Begun = s.Done.And(left.Abs().Lt(near)), tensor.In(left, true)
	return s
}

// updated returns the diagonal after a move. Source: Gilbert & Lemaréchal (1989), equation 4.9; Zhang, Carpenter, Gelman & Vehtari (2022), "Pathfinder",
// algorithm 3.
func updated(diagonal, step, change tensor.Value) tensor.Value {
	scaled := step.Div(diagonal)
	a, b, c := dot(change, change.Mul(diagonal)), dot(change, step), dot(step, scaled)
	return b.Div(a.Div(diagonal).Add(change.Square()).Sub(scaled.Square().Mul(a.Div(c))))
}

// pair is a move of the history, with 1/(step·change), which is 0 where it is not in use.
type pair struct{ Step, Change, Weight tensor.Value }

func (s State) pairs() pair {
	products := s.Steps.Mul(s.Changes).Sum(1)
	return pair{s.Steps, s.Changes, tensor.Select(products.Gt(0), products.Reciprocal(), 0)}
}

// times returns the inverse Hessian times v. Source: Nocedal & Wright, algorithm 7.4.
func (s State) times(v tensor.Value) tensor.Value {
	p := s.pairs()
	out, parts := tensor.ScanN([]tensor.Value{v}, tensor.Flatten(p), p.Step.Dim(0), true, func(c, x []tensor.Value) (carry, y []tensor.Value) {
		part := dot(x[0], c[0]).Mul(x[2])
		return []tensor.Value{c[0].Sub(x[1].Mul(part))}, []tensor.Value{part}
	})
	type turn struct {
		Pair pair
		Part tensor.Value
	}
	v, _ = tensor.Scan(out[0].Mul(s.Diagonal), turn{p, parts[0]}, func(v tensor.Value, x turn) (tensor.Value, struct{}) {
		return v.Add(x.Pair.Step.Mul(x.Part.Sub(dot(x.Pair.Change, v).Mul(x.Pair.Weight)))), struct{}{}
	})
	return v
}

// pushed returns rows without the first, and with another at the end.
func pushed(rows, row tensor.Value) tensor.Value {
	return tensor.Concat(0, rows.Slice(0, 1, rows.Dim(0)), row.ExpandDims(0))
}

func dot(a, b tensor.Value) tensor.Value { return a.Mul(b).Sum() }

// rounding returns what a log density, a sum of many terms, may be off by: 8 units in its last place.
func rounding(x tensor.Value) tensor.Value {
	if x.DType() == tensor.F32 {
		return x.Abs().Max(1).Mul(0x1p-20)
	}
	return x.Abs().Max(1).Mul(0x1p-49)
}
