package kernels

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ESS is the ensemble slice sampler: a walker samples from a slice along a direction that is made of the places of others. A Tick has up to
// mostMoves moves. It looks at no gradient and has no metric; the step size is the paper's μ.
// Source: Karamanis & Beutler (2021), "Ensemble slice sampling"; NumPyro, ESS.
type ESS struct {
	Slice   Slice
	Walkers Walkers
	Move    Move
}

// Validate returns an error that joins all problems of the configuration.
func (c ESS) Validate() error {
	return errors.Join(c.Slice.Validate(), c.Walkers.validate(), c.Move.validate("ess", string(Conjugate), string(Differential), string(Gaussian), string(KDE), string(Random)))
}

// TargetAcceptanceRate is that of Slice.
func (c ESS) TargetAcceptanceRate() float64 { return c.Slice.TargetAcceptanceRate() }

// Statistics describes those of Slice.
func (c ESS) Statistics() []tensor.Param { return c.Slice.Statistics() }

// ESSState is a chain under ESS.
type ESSState struct {
	Slice     SliceState // the width and the counts of the step; between steps at the first walker
	Ensemble  Ensemble
	Direction tensor.Value // f[D]; unused, as are Slice's interval and axis: checkpoints have them
	Moves     tensor.Value // i32[]
}

// Current returns the chain's place.
func (s ESSState) Current() Point { return s.Slice.Chain }

// Init returns the state of a chain at a position.
func (c ESS) Init(t Target, e bundle.Env, position tensor.Value) ESSState {
	s := c.Slice.Init(t, e, position)
	return ESSState{s, gather(s.Chain, c.Walkers, c.Move), position, s.Steps}
}

// Refresh recomputes the log densities.
func (c ESS) Refresh(t Target, e bundle.Env, s ESSState) ESSState {
	s.Ensemble = s.Ensemble.refreshed(t, e)
	s.Slice.Chain.LogDensity = s.Ensemble.LogDensities.At(0)
	return s
}

// Begin starts the counts.
func (c ESS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ESSState) ESSState {
	x, count := &s.Slice, tensor.ZerosLike(s.Moves)
	x.Width, x.Steps, x.Expansions, x.Contractions = p.StepSize, count, count, count
	s.Moves = s.Ensemble.begun(k, e.Warming, s.pace())
	return s
}

// leastInterval, in widths, ends a move where the walker is: far out, rounding may keep even that place out of the slice.
const leastInterval = 1e-20

// pace has a move for each walker in warmup, and then one for two, 2 D by default: more would go into draws that are independent already.
func (s ESSState) pace() pace {
	n := s.Ensemble.size()
	return s.Ensemble.paced(pace{n, max(n/2, min(n, fewestMoves))})
}

// Tick places a walker, or makes moves.
func (c ESS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ESSState) (ESSState, tensor.Value) {
	k = k.At(s.Slice.Steps)
	s = tensor.Cond(s.Ensemble.placing(),
		func() ESSState {
			s := s
			s.Ensemble, s.Slice.Steps = s.Ensemble.place(k, t, e), s.Slice.Steps.Add(1)
			return s
		},
		func() ESSState { return c.moves(k, flat{t}, e, s) })
	return s, s.Moves.Ge(s.pace().ofStep(e.Warming))
}

// sliced are the counts of SliceState.
type sliced struct{ Steps, Expansions, Contractions tensor.Value }

// moves makes those of a tick. In each a walker samples from a slice: Neal (2003), "Slice sampling", figures 3 and 5.
func (c ESS) moves(k rng.Key, t Target, e bundle.Env, s ESSState) ESSState {
	r, width, none := k.With(rng.PurposeProposal).Series(), s.Slice.Width, tensor.ZerosLike(s.Moves)
	depths := r.Fold(0).Uniforms(s.pace().inTick()).Log()
	kinds, pairs, places, shares, points := r.Fold(1), r.Fold(2), r.Fold(3), r.Fold(4), r.Fold(5)
	start := stroll[sliced]{s.Ensemble, s.Moves, sliced{s.Slice.Steps, s.Slice.Expansions, s.Slice.Contractions}}
	all := walked(start, r.Fold(6), e.Warming, s.pace(), func(m moveOf, x walking[sliced]) walking[sliced] {
		wide, u := width.Mul(fixedWidths), places.UniformAt(m.j)
		line := drawn(c.Move, kinds.UniformAt(m.j), func(kind Move) bearing {
			return onAxis(m, kind,
				func(row tensor.Value) bearing { return bearing{row, m.others.Axes.share(m.axis, x.Position, wide)} },
				func() bearing {
					return bearing{m.others.direction(kind, k.FoldAt(m.j), pairs.WordAt(m.j), m.walker), u}
				})
		})
		l := chord{t, e, x.Position, line.Direction, x.LogDensity.Add(depths.Row(m.j))}
		span := tensor.Cond(e.Warming.Or(k.Draw.Convert(tensor.I32).Add(m.j).And(growsEvery-1).Eq(1)),
			func() bracket { return c.steppedOut(shares.WordAt(m.j), u, width, l.inside) },
			func() bracket { return bracket{line.Share.Mul(wide).Neg(), wide.Sub(line.Share.Mul(wide)), none, none} })
		before := x.Counts.Steps.Add(span.Looks)
		end := l.shrunk(span, points, before, width.Mul(leastInterval))
		x.Counts = sliced{end.Steps, x.Counts.Expansions.Add(span.Grown), x.Counts.Contractions.Add(end.Steps.Sub(before).Sub(1))}
		return either(end.LogDensity.Ge(l.level), walking[sliced]{end.Position, end.LogDensity, x.Counts}, x)
	})
	s.Ensemble, s.Moves = all.Ensemble, all.Moves
	s.Slice.Steps, s.Slice.Expansions, s.Slice.Contractions = all.Counts.Steps, all.Counts.Expansions, all.Counts.Contractions
	return s
}

// bearing is the direction of a move, and how much of an interval that doesn't step out lies behind the walker. That is uniform, or such that all places
// in the interval would have the same one: one about the mean of the others seldom cuts a slice.
type bearing struct{ Direction, Share tensor.Value }

// chord is a line through a walker's place, and the log density at the edge of its slice.
type chord struct {
	t                      Target
	e                      bundle.Env
	from, direction, level tensor.Value
}

func (l chord) at(offset tensor.Value) Point {
	return arrive(l.t, l.e, l.from.Add(l.direction.Mul(offset)))
}

// inside says whether a point is in the slice; none is where the density is NaN.
func (l chord) inside(offset tensor.Value) tensor.Value { return l.at(offset).LogDensity.Ge(l.level) }

// shrinking is an interval, the point that was tried last, the step's evaluations, i32[], and whether another is to be tried.
type shrinking struct{ Low, High, Position, LogDensity, Steps, Open tensor.Value }

// shrunk tries points of an interval until one is in the slice, or little is left. The step's evaluations number the random words.
func (l chord) shrunk(span bracket, r rng.Series, steps, little tensor.Value) shrinking {
	bits := tensor.U64
	if little.DType() == tensor.F32 {
		bits = tensor.U32
	}
	pick := func(cond, a, b tensor.Value) tensor.Value { // a processor chooses floats by a jump, which it can't guess here
		return tensor.Select(cond, a.Bitcast(bits), b.Bitcast(bits)).Bitcast(a.DType())
	}
	try := func(h shrinking) shrinking {
		offset := r.UniformAt(h.Steps).Mul(h.High.Sub(h.Low)).Add(h.Low)
		at, under := l.at(offset), offset.Lt(0.0)
		open := at.LogDensity.Ge(l.level).Not().And(h.High.Sub(h.Low).Gt(little))
		return shrinking{pick(under, offset, h.Low), pick(under, h.High, offset), at.Position, at.LogDensity, h.Steps.Add(1), open}
	}
	first := shrinking{span.Low, span.High, tensor.ZerosLike(l.from), l.level, steps, tensor.In(steps, true)}
	return tensor.While(first, func(h shrinking) tensor.Value { return h.Open }, try)
}

// After warmup the interval of one move in growsEvery steps out, for slices that are much longer than most. The others have fixedWidths and only shrink,
// which takes fewer than half the evaluations. Both leave the target as it is.
const growsEvery, fixedWidths = 1 << 4, 3.0

// bracket is an interval around a walker, with how often it has grown and the evaluations that it took, i32[].
type bracket struct{ Low, High, Grown, Looks tensor.Value }

// steppedOut returns an interval of one width, with the walker at a uniform u of it, after it has grown past the slice's ends. A random word shares the
// expansions between these.
func (c ESS) steppedOut(word, u, width tensor.Value, inside func(offset tensor.Value) tensor.Value) bracket {
	below, _ := rng.Below(word, c.Slice.MaxExpansions, 1)
	above, first := below.Neg().Add(c.Slice.MaxExpansions-1), u.Mul(width).Neg()
	low, high := stepOut(first, width.Neg(), below, inside), stepOut(first.Add(width), width, above, inside)
	grown := low.Grown.Add(high.Grown)
	return bracket{low.Offset, high.Offset, grown, grown.Add(low.Grown.Lt(below).Convert(tensor.I32)).Add(high.Grown.Lt(above).Convert(tensor.I32))}
}

// edge is an end of an interval, how often it has grown, i32[], and whether it may still.
type edge struct{ Offset, Grown, Open tensor.Value }

// stepOut moves an end by a width for as long as it is inside the slice, and at most so often.
func stepOut(offset, width, most tensor.Value, inside func(offset tensor.Value) tensor.Value) edge {
	return tensor.While(edge{offset, tensor.ZerosLike(most), most.Gt(0)},
		func(x edge) tensor.Value { return x.Open },
		func(x edge) edge {
			return tensor.Cond(inside(x.Offset),
				func() edge { return edge{x.Offset.Add(width), x.Grown.Add(1), x.Grown.Add(1).Lt(most)} },
				func() edge { return edge{x.Offset, x.Grown, tensor.In(most, false)} })
		})
}

// direction draws one for a walker's move, from the places of the others. The word draws a pair of them.
func (w Ensemble) direction(kind Move, k rng.Key, word, i tensor.Value) tensor.Value {
	dim := w.Positions.Dim(1)
	switch kind {
	case Gaussian:
		return w.spread(k.With(rng.PurposeSwap), i).Mul(2.0)
	case Random:
		z := k.With(rng.PurposeSwap).Normal(dim)
		return z.Mul(z.Square().Sum().Rsqrt().Mul(2.0))
	}
	a, b := w.pair(word, i)
	if kind == KDE { // each of the two is blurred by the bandwidth of Scott (1992), "Multivariate density estimation"
		bandwidth := tensor.In(w.Radius, float64(w.size()-1)).Pow(-1 / float64(dim+4))
		return a.Sub(b).Add(w.spread(k.With(rng.PurposeMomentum), i).Mul(bandwidth.Mul(math.Sqrt2)))
	}
	return a.Sub(b)
}

// End returns the state between steps and what the step was like, as Slice tells it.
func (c ESS) End(s ESSState) (ESSState, Info) {
	s.Slice.Chain = s.Ensemble.walker(tensor.ZerosLike(s.Moves))
	_, info := c.Slice.End(s.Slice)
	return s, info
}
