package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// pace is how many moves a step of an ensemble has in warmup, where one walker after another makes one, and after it. Then they are the first walker's,
// whose places alone are the chain's draws. A move leaves the target as it is whichever walker makes it, so the order is free, and most of the work goes
// into what is kept.
type pace struct{ warmup, later int }

const (
	// After warmup a round, with a move of each walker, comes before some steps. The first walker has so many moves for each of these.
	othersEvery = 16
	// fewestMoves is the least that a step of Conjugate moves has.
	fewestMoves = 8
	// besideAxes is for how many axes it has a move by a difference, which sees the distances within a mode and between modes.
	besideAxes = 8
)

// paced returns a pace under a move.
func (w Ensemble) paced(p pace) pace {
	if dim := w.Positions.Dim(1); w.Axes.Rows.IsValid() {
		p.later = max(fewestMoves, dim+(dim+besideAxes-1)/besideAxes)
	}
	return p
}

// inTick returns the most moves of a tick.
func (p pace) inTick() int {
	ticks := (p.later + mostMoves - 1) / mostMoves
	return (p.later + ticks - 1) / ticks
}

// ofStep returns those of a step, i32[].
func (p pace) ofStep(warming tensor.Value) tensor.Value {
	return tensor.Select(warming, p.warmup, tensor.In(warming, int32(p.later)))
}

// begun returns the count of moves that the step of a key begins with, i32[]. Those of a round count up to 0.
func (w Ensemble) begun(k rng.Key, warming tensor.Value, p pace) tensor.Value {
	none := tensor.ZerosLike(w.Turn)
	if w.alone {
		return none
	}
	return tensor.Select(warming.Not().And(k.Draw.Rem(uint32(max(1, othersEvery*w.size()/p.later))).Eq(0)), -w.size(), none)
}

// walking is the place of the walker that moves, and what the moves of all have counted.
type walking[C any] struct {
	Position, LogDensity tensor.Value
	Counts               C
}

// moveOf is a move's ensemble, in which the walker that moves may be where it was some moves ago; that walker; the move's number in the tick; and
// the axis whose turn it is, which is none from Axes.Count on.
type moveOf struct {
	others          Ensemble
	walker, j, axis tensor.Value
}

// stroll is an ensemble, the moves that its step has made, i32[], and what they have counted.
type stroll[C any] struct {
	Ensemble Ensemble
	Moves    tensor.Value
	Counts   C
}

// walked makes the moves of a tick. Those that a walker has in a row leave its place out of the ensemble.
func walked[C any](s stroll[C], r rng.Series, warming tensor.Value, p pace, move func(moveOf, walking[C]) walking[C]) stroll[C] {
	n, dim, before := s.Ensemble.size(), s.Ensemble.Positions.Dim(1), s.Moves
	round := warming.Or(before.Lt(0))
	count := tensor.Select(before.Lt(0), 0, p.ofStep(warming)).Sub(before).Clamp(0, p.inTick())
	firstAxis := tensor.Select(round, dim, before)
	s.Ensemble, s.Moves = s.Ensemble.oriented(round), tensor.ZerosLike(count)
	s = tensor.While(s,
		func(s stroll[C]) tensor.Value { return s.Moves.Lt(count) },
		func(s stroll[C]) stroll[C] {
			w := s.Ensemble
			w.Turn = tensor.Cond(round, func() tensor.Value { return w.Turn.Add(1).Rem(n) }, func() tensor.Value { return w.Turn })
			i, end := tensor.Select(round, w.Turn, 0), tensor.Select(round, s.Moves.Add(1), count)
			origin := w.origin(r, s.Moves, i, warming)
			from := w.walker(origin)
			x := between(s.Moves, end, walking[C]{from.Position, from.LogDensity, s.Counts}, func(j tensor.Value, x walking[C]) walking[C] {
				return move(moveOf{w, i, j, firstAxis.Add(j)}, x)
			})
			// One that began at another's place and took no proposal stays where it was: walkers in one place would propose nothing, for ever.
			position := tensor.Cond(origin.Ne(i).And(x.LogDensity.Eq(w.LogDensities.Row(i))),
				func() tensor.Value { return w.Positions.Row(i) }, func() tensor.Value { return x.Position })
			return stroll[C]{w.with(i, Point{Position: position, LogDensity: x.LogDensity}), end, x.Counts}
		})
	s.Moves = before.Add(count)
	return s
}

// origin returns the walker at whose place one's move begins. In warmup one that is far behind another, drawn by word j, begins at that one's place: on its own it might
// never come. Log densities of walkers that have arrived differ by about √D. Source of the idea: Vrugt et al. (2009), "Accelerating Markov chain Monte Carlo
// simulation by differential evolution with self-adaptive randomized subspace sampling", outlier chains.
func (w Ensemble) origin(r rng.Series, j, i, warming tensor.Value) tensor.Value {
	far := 10 + 5*math.Sqrt(float64(w.Positions.Dim(1)))
	return tensor.Cond(warming,
		func() tensor.Value {
			other, _ := rng.Below(r.WordAt(j), w.size(), 1)
			return tensor.Select(w.LogDensities.Row(other).Sub(w.LogDensities.Row(i)).Gt(far), other, i)
		},
		func() tensor.Value { return i })
}
