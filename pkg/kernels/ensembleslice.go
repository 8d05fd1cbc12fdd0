package kernels

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ESS is the ensemble slice sampler: each walker slice-samples along a direction built from the positions of other
// walkers. A Tick makes up to maxMovesPerTick moves. It uses neither gradients nor a metric; the step size is the
// paper's μ. Sources: Karamanis & Beutler (2021), "Ensemble slice sampling"; NumPyro, ESS.
type ESS struct {
	Slice   Slice
	Walkers Walkers
	Move    Move
}

// Validate reports all problems with the configuration, joined in one error.
func (c ESS) Validate() error {
	return errors.Join(c.Slice.Validate(), c.Walkers.validate(), c.Move.validate("ess", string(Conjugate), string(Differential), string(Gaussian), string(KDE), string(Random)))
}

// TargetAcceptanceRate is that of Slice.
func (c ESS) TargetAcceptanceRate() float64 { return c.Slice.TargetAcceptanceRate() }

// Statistics describes the same statistics as Slice.
func (c ESS) Statistics() []tensor.Param { return c.Slice.Statistics() }

// ESSState is the state of ESS.
type ESSState struct {
	Slice     SliceState // width and counters; between transitions its point is the first walker
	Ensemble  Ensemble
	Direction tensor.Value // f[D]; unused, like Slice's interval and axis, but part of the checkpoint format
	Moves     tensor.Value // i32[]
}

// Current returns the chain's current point.
func (s ESSState) Current() Point { return s.Slice.Chain }

// Init returns the state of a chain at a position.
func (c ESS) Init(t Target, e bundle.Env, position tensor.Value) ESSState {
	s := c.Slice.Init(t, e, position)
	return ESSState{s, newEnsemble(s.Chain, c.Walkers, c.Move), position, s.Steps}
}

// Refresh recomputes the log densities.
func (c ESS) Refresh(t Target, e bundle.Env, s ESSState) ESSState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Slice.Chain.LogDensity = s.Ensemble.LogDensities.At(0)
	return s
}

// Begin resets the counters.
func (c ESS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ESSState) ESSState {
	x, count := &s.Slice, tensor.ZerosLike(s.Moves)
	x.Width, x.Steps, x.Expansions, x.Contractions = p.StepSize, count, count, count
	s.Moves = s.Ensemble.initialMoveCount(k, e.Warming, s.schedule())
	return s
}

// minInterval is the bracket length, in widths, at which a move gives up and leaves the walker in place. Far in the
// tails, rounding may exclude even the current point from the slice.
const minInterval = 1e-20

// schedule makes one move per walker during warmup, and half as many (2D by default) afterwards. More would be wasted
// on draws that are already independent.
func (s ESSState) schedule() moveSchedule {
	n := s.Ensemble.size()
	return s.Ensemble.adjustSchedule(moveSchedule{n, max(n/2, min(n, minMoves))})
}

// Tick initialises one walker, or makes a batch of moves.
func (c ESS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ESSState) (ESSState, tensor.Value) {
	k = k.At(s.Slice.Steps)
	s = tensor.Cond(s.Ensemble.initializing(),
		func() ESSState {
			s := s
			s.Ensemble, s.Slice.Steps = s.Ensemble.initNext(k, t, e), s.Slice.Steps.Add(1)
			return s
		},
		func() ESSState { return c.moves(k, noGradient{t}, e, s) })
	return s, s.Moves.Ge(s.schedule().perTransition(e.Warming))
}

// sliceCounts are the counters of SliceState.
type sliceCounts struct{ Steps, Expansions, Contractions tensor.Value }

// moves makes the moves of one tick. Each is a univariate slice sampling update: Neal (2003), "Slice sampling", figures
// 3 and 5.
func (c ESS) moves(k rng.Key, t Target, e bundle.Env, s ESSState) ESSState {
	r, width, none := k.With(rng.PurposeProposal).Series(), s.Slice.Width, tensor.ZerosLike(s.Moves)
	depths := r.Fold(0).Uniforms(s.schedule().perTick()).Log()
	kinds, pairs, places, shares, points := r.Fold(1), r.Fold(2), r.Fold(3), r.Fold(4), r.Fold(5)
	start := ensembleProgress[sliceCounts]{s.Ensemble, s.Moves, sliceCounts{s.Slice.Steps, s.Slice.Expansions, s.Slice.Contractions}}
	all := runMoves(start, r.Fold(6), e.Warming, s.schedule(), func(m moveContext, x activeWalker[sliceCounts]) activeWalker[sliceCounts] {
		wide, u := width.Mul(fixedWidths), places.UniformAt(m.j)
		line := withRandomMove(c.Move, kinds.UniformAt(m.j), func(kind Move) moveLine {
			return onAxis(m, kind,
				func(row tensor.Value) moveLine {
					return moveLine{row, m.others.Axes.cellFraction(m.axis, x.Position, wide)}
				},
				func() moveLine {
					return moveLine{m.others.direction(kind, k.FoldAt(m.j), pairs.WordAt(m.j), m.walker), u}
				})
		})
		l := chord{t, e, x.Position, line.Direction, x.LogDensity.Add(depths.Row(m.j))}
		span := tensor.Cond(e.Warming.Or(k.Draw.Convert(tensor.I32).Add(m.j).And(stepOutEvery-1).Eq(1)),
			func() bracket { return c.stepOutBracket(shares.WordAt(m.j), u, width, l.inside) },
			func() bracket { return bracket{line.Share.Mul(wide).Neg(), wide.Sub(line.Share.Mul(wide)), none, none} })
		before := x.Counts.Steps.Add(span.Evals)
		end := l.shrink(span, points, before, width.Mul(minInterval))
		x.Counts = sliceCounts{end.Steps, x.Counts.Expansions.Add(span.Grown), x.Counts.Contractions.Add(end.Steps.Sub(before).Sub(1))}
		return either(end.LogDensity.Ge(l.level), activeWalker[sliceCounts]{end.Position, end.LogDensity, x.Counts}, x)
	})
	s.Ensemble, s.Moves = all.Ensemble, all.Moves
	s.Slice.Steps, s.Slice.Expansions, s.Slice.Contractions = all.Counts.Steps, all.Counts.Expansions, all.Counts.Contractions
	return s
}

// moveLine is the direction of a move, and the fraction of a fixed-width bracket that lies behind the walker. The
// fraction is either uniform, or chosen so that every point of the bracket would get the same bracket. In that case the
// bracket is centred on the other walkers' mean and rarely truncates the slice.
type moveLine struct{ Direction, Share tensor.Value }

// chord is a line through a walker's position, with the log slice level.
type chord struct {
	t                      Target
	e                      bundle.Env
	from, direction, level tensor.Value
}

func (l chord) at(offset tensor.Value) Point {
	return evalPoint(l.t, l.e, l.from.Add(l.direction.Mul(offset)))
}

// inside reports whether a point is in the slice. A point with a NaN density is not.
func (l chord) inside(offset tensor.Value) tensor.Value { return l.at(offset).LogDensity.Ge(l.level) }

// shrinkState is the loop state of shrink: the bracket, the last point tried, the transition's evaluation count, i32[],
// and whether to continue.
type shrinkState struct{ Low, High, Position, LogDensity, Steps, Open tensor.Value }

// shrink is Neal's shrinkage procedure. It stops at a point in the slice, or when the bracket is shorter than little.
// The evaluation count indexes the random words.
func (l chord) shrink(span bracket, r rng.Series, steps, little tensor.Value) shrinkState {
	bits := tensor.U64
	if little.DType() == tensor.F32 {
		bits = tensor.U32
	}
	pick := func(cond, a, b tensor.Value) tensor.Value { // branch-free: a float select compiles to an unpredictable jump
		return tensor.Select(cond, a.Bitcast(bits), b.Bitcast(bits)).Bitcast(a.DType())
	}
	try := func(h shrinkState) shrinkState {
		offset := r.UniformAt(h.Steps).Mul(h.High.Sub(h.Low)).Add(h.Low)
		at, under := l.at(offset), offset.Lt(0.0)
		open := at.LogDensity.Ge(l.level).Not().And(h.High.Sub(h.Low).Gt(little))
		return shrinkState{pick(under, offset, h.Low), pick(under, h.High, offset), at.Position, at.LogDensity, h.Steps.Add(1), open}
	}
	first := shrinkState{span.Low, span.High, tensor.ZerosLike(l.from), l.level, steps, tensor.In(steps, true)}
	return tensor.While(first, func(h shrinkState) tensor.Value { return h.Open }, try)
}

// After warmup only one move in stepOutEvery steps out, to handle unusually long slices. The others shrink a bracket of
// fixedWidths widths, which takes less than half the evaluations. Both leave the target invariant.
const stepOutEvery, fixedWidths = 1 << 4, 3.0

// bracket is an interval around a walker, with the expansions and evaluations, i32[], that it took.
type bracket struct{ Low, High, Grown, Evals tensor.Value }

// stepOutBracket is Neal's stepping-out procedure. It starts from a bracket of one width with the walker at the uniform
// fraction u. The random word splits the expansion budget between the two ends.
func (c ESS) stepOutBracket(word, u, width tensor.Value, inside func(offset tensor.Value) tensor.Value) bracket {
	below, _ := rng.Below(word, c.Slice.MaxExpansions, 1)
	above, first := below.Neg().Add(c.Slice.MaxExpansions-1), u.Mul(width).Neg()
	low, high := stepOut(first, width.Neg(), below, inside), stepOut(first.Add(width), width, above, inside)
	grown := low.Grown.Add(high.Grown)
	return bracket{low.Offset, high.Offset, grown, grown.Add(low.Grown.Lt(below).Convert(tensor.I32)).Add(high.Grown.Lt(above).Convert(tensor.I32))}
}

// edge is one end of a bracket, its number of expansions, i32[], and whether it may expand further.
type edge struct{ Offset, Grown, Open tensor.Value }

// stepOut moves an end outward by width while it is inside the slice, up to most times.
func stepOut(offset, width, most tensor.Value, inside func(offset tensor.Value) tensor.Value) edge {
	return tensor.While(edge{offset, tensor.ZerosLike(most), most.Gt(0)},
		func(x edge) tensor.Value { return x.Open },
		func(x edge) edge {
			return tensor.Cond(inside(x.Offset),
				func() edge { return edge{x.Offset.Add(width), x.Grown.Add(1), x.Grown.Add(1).Lt(most)} },
				func() edge { return edge{x.Offset, x.Grown, tensor.In(most, false)} })
		})
}

// direction draws a direction for walker i from the positions of the others. The word selects a pair of them.
func (w Ensemble) direction(kind Move, k rng.Key, word, i tensor.Value) tensor.Value {
	dim := w.Positions.Dim(1)
	switch kind {
	case Gaussian:
		return w.gaussianDraw(k.With(rng.PurposeSwap), i).Mul(2.0)
	case Random:
		z := k.With(rng.PurposeSwap).Normal(dim)
		return z.Mul(z.Square().Sum().Rsqrt().Mul(2.0))
	}
	a, b := w.pair(word, i)
	if kind == KDE { // both walkers are perturbed with the bandwidth of Scott (1992), "Multivariate density estimation"
		bandwidth := tensor.In(w.Radius, float64(w.size()-1)).Pow(-1 / float64(dim+4))
		return a.Sub(b).Add(w.gaussianDraw(k.With(rng.PurposeMomentum), i).Mul(bandwidth.Mul(math.Sqrt2)))
	}
	return a.Sub(b)
}

// End finishes the transition and reports the same diagnostics as Slice.
func (c ESS) End(s ESSState) (ESSState, Info) {
	s.Slice.Chain = s.Ensemble.walker(tensor.ZerosLike(s.Moves))
	_, info := c.Slice.End(s.Slice)
	return s, info
}
