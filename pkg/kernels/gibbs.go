package kernels

import (
	"cmp"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Gibbs has kernels take turns: each of Blocks moves its elements of the position given all others, then Main moves the rest.
//
// Main has the step size and the metric of warmup, and a position of full length, as warmup expects: in the place of each block's element it has
// a standard normal number that nothing depends on (bundle.Env.Held), and which Within leaves out of its moves. Each block finds a Tuning of its own.
type Gibbs struct {
	Main   Part
	Blocks []Block
	// Reached are the terms of the target that Main's elements reach, and Rest the others: see bundle.Split. nil: Main sees the whole target.
	Reached, Rest Target
	// Mixed are the discrete elements that Main moves itself, if it is MixedHMC.
	Mixed []Span
	// Still, unless it is nil, is Reached with sums in the place of rows.
	Still *bundle.Still
}

// Block is a kernel and what it moves.
type Block struct {
	Kernel Part
	Spans  []Span
	// TargetAcceptanceRate is what its step size is adapted to.
	TargetAcceptanceRate float64
	// Reached are the terms of the target that its elements reach; nil: it sees the whole target.
	Reached Target
	// Still, unless it is nil, is Reached with sums in the place of rows.
	Still *bundle.Still
}

// Span is Size elements of the position from Offset on.
type Span struct{ Offset, Size int }

// Size returns the number of the block's elements.
func (b Block) Size() (n int) {
	for _, s := range b.Spans {
		n += s.Size
	}
	return n
}

// of returns the block's elements of a position.
func (b Block) of(position tensor.Value) tensor.Value {
	var parts []any
	for _, s := range b.Spans {
		parts = append(parts, position.Slice(0, s.Offset, s.Offset+s.Size))
	}
	return tensor.Concat(0, parts...)
}

// into returns a position with the block's elements replaced.
func (b Block) into(position, own tensor.Value) tensor.Value {
	at := 0
	for _, s := range b.Spans {
		position, at = position.DynamicUpdate(own.Slice(0, at, at+s.Size), int32(s.Offset)), at+s.Size
	}
	return position
}

// conditional is the density of a block's elements given the others of a position.
type conditional struct {
	whole    Target
	block    Block
	position tensor.Value
}

func (c conditional) At(e bundle.Env, own tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = cmp.Or(c.block.Reached, c.whole).At(e, c.block.into(c.position, own))
	return logDensity, c.block.of(gradient)
}

func (c conditional) Dim() int { return c.block.Size() }

// GibbsState is a chain under Gibbs.
type GibbsState struct {
	Main      PartState
	Blocks    []BlockState
	Position  tensor.Value   // f[D], the chain's
	Turn      tensor.Value   // i32[], the block that moves; after the last one Main does
	Begun     tensor.Value   // bool[]: its step has
	Count     tensor.Value   // f[], number of this step of warmup, from 1
	Steps     tensor.Value   // i32[], evaluations besides Main's
	Diverging tensor.Value   // bool[], of a block
	Rest      tensor.Value   // f[], what Gibbs.Rest is while Main moves; absent without
	Sums      []tensor.Value // of Gibbs.Still
}

// raised is a target with a number added to its log density.
type raised struct {
	Target
	by tensor.Value
}

func (r raised) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = r.Target.At(e, position)
	return logDensity.Add(r.by), gradient
}

// ofMain returns the whole target as Main computes it.
func (g Gibbs) ofMain(t Target, s GibbsState) Target {
	if g.Rest == nil {
		return t
	}
	return raised{Block{Reached: g.Reached, Still: g.Still}.given(s.Sums).Reached, s.Rest}
}

// rested returns the state with the terms computed anew that only blocks change.
func (g Gibbs) rested(e bundle.Env, s GibbsState) GibbsState {
	if g.Rest != nil {
		s.Rest, _ = g.Rest.At(e, s.Position)
		s.Sums = summed(g.Still, e, s.Position)
	}
	return s
}

// BlockState is the state of a block's kernel, and its parameters.
type BlockState struct {
	State  PartState
	Tuning Tuning
	Sums   []tensor.Value // of Block.Still
}

// Current returns the place that warmup sees: Main's.
func (s GibbsState) Current() Point { return s.Main.Current() }

// Kept returns the position that is the draw.
func (s GibbsState) Kept() tensor.Value { return s.Position }

// Given returns the environment in which the target is Main's.
func (g Gibbs) Given(e bundle.Env, s GibbsState) bundle.Env {
	e.Held, e.Holds = s.Position, held(s.Position, append([]Block{{Spans: g.Mixed}}, g.Blocks...)...)
	return e
}

// Moved says which elements of a position of some length some blocks move.
func Moved(dim int, blocks ...Block) []bool {
	moved := make([]bool, dim)
	for _, b := range blocks {
		for _, s := range b.Spans {
			for i := range s.Size {
				moved[s.Offset+i] = true
			}
		}
	}
	return moved
}

// Unmoved returns the spans of the other elements.
func Unmoved(dim int, blocks ...Block) (spans []Span) {
	moved := Moved(dim, blocks...)
	for i := range moved {
		switch {
		case moved[i]:
		case i > 0 && !moved[i-1]:
			spans[len(spans)-1].Size++
		default:
			spans = append(spans, Span{i, 1})
		}
	}
	return spans
}

// held says which elements of a position are a block's, bool[D].
func held(position tensor.Value, blocks ...Block) tensor.Value {
	mask := make([]float64, position.Dim(0))
	for i, moved := range Moved(len(mask), blocks...) {
		if moved {
			mask[i] = 1
		}
	}
	return tensor.In(position, mask).Gt(0.0)
}

// Init returns the state of a chain at a position.
func (g Gibbs) Init(t Target, e bundle.Env, position tensor.Value) GibbsState {
	no, count := tensor.In(position, false), tensor.In(position, int32(0))
	s := g.rested(e, GibbsState{Position: position, Turn: count, Begun: no, Count: tensor.In(position, 1.0), Steps: count, Diverging: no})
	s.Main = g.Main.Init(t, g.Given(e, s), tensor.Select(held(position, g.Blocks...), 1.0, position))
	for _, b := range g.Blocks {
		own, sums := b.of(position), summed(b.Still, e, position)
		s.Blocks = append(s.Blocks, BlockState{b.Kernel.Init(conditional{t, b.given(sums), position}, e, own), untuned(own), sums})
	}
	return s
}

// Refresh recomputes what Main knows of the target. Blocks do so whenever their turn comes.
func (g Gibbs) Refresh(t Target, e bundle.Env, s GibbsState) GibbsState {
	s = g.rested(e, s)
	s.Main = g.Main.Refresh(g.ofMain(t, s), g.Given(e, s), s.Main)
	return s
}

// Begin gives the first block its turn.
func (g Gibbs) Begin(k rng.Key, t Target, e bundle.Env, p Params, s GibbsState) GibbsState {
	no, count := tensor.In(s.Turn, false), tensor.ZerosLike(s.Turn)
	s.Turn, s.Begun, s.Steps, s.Diverging = count, no, count, no
	return s
}

// Tick is one of the kernel whose turn it is. Its first one finds the density anew, which the others have changed.
func (g Gibbs) Tick(k rng.Key, t Target, e bundle.Env, p Params, s GibbsState) (GibbsState, tensor.Value) {
	var from func(i int) ticked[GibbsState]
	from = func(i int) ticked[GibbsState] {
		if i == len(g.Blocks) {
			s, m := s, bout{g.Main, k, g.ofMain(t, s), g.Given(e, s), p}.tick(s.Main, s.Begun)
			s.Main, s.Steps, s.Begun = m.State, s.Steps.Add(s.Begun.Not().Convert(tensor.I32)), tensor.In(s.Turn, true)
			return ticked[GibbsState]{s, m.Done}
		}
		return tensor.Cond(s.Turn.Eq(i),
			func() ticked[GibbsState] {
				return ticked[GibbsState]{g.tickBlock(i, k.Fold(i), t, e, s), tensor.In(s.Turn, false)}
			},
			func() ticked[GibbsState] { return from(i + 1) })
	}
	out := from(0)
	return out.State, out.Done
}

// bout is a kernel with all that its step takes.
type bout struct {
	kernel Part
	k      rng.Key
	t      Target
	e      bundle.Env
	p      Params
}

func (v bout) tick(s PartState, begun tensor.Value) ticked[PartState] {
	return tensor.Cond(begun,
		func() ticked[PartState] {
			next, done := v.kernel.Tick(v.k, v.t, v.e, v.p, s)
			return ticked[PartState]{next, done}
		},
		func() ticked[PartState] {
			return ticked[PartState]{v.kernel.Begin(v.k, v.t, v.e, v.p, v.kernel.Refresh(v.t, v.e, s)), tensor.In(begun, false)}
		})
}

// tickBlock is a tick of block i, and the end of its turn where its step is done.
func (g Gibbs) tickBlock(i int, k rng.Key, t Target, e bundle.Env, s GibbsState) GibbsState {
	sums := g.turnSums(i, e, s)
	b, tuning := g.Blocks[i].given(sums), s.Blocks[i].Tuning
	m := bout{b.Kernel, k, conditional{t, b, s.Position}, e, tuning.params()}.tick(s.Blocks[i].State, s.Begun)
	s.Begun = m.Done.Not()
	return tensor.Cond(m.Done,
		func() GibbsState {
			state, info := b.Kernel.End(m.State)
			at := state.Current()
			s := s.with(i, BlockState{state, tensor.Cond(e.Warming,
				func() Tuning {
					return tuning.after(s.Count, info.AcceptanceRate.Sub(b.TargetAcceptanceRate), at.Gradient)
				},
				func() Tuning { return tuning }), sums})
			s.Position, s.Turn = b.into(s.Position, at.Position), s.Turn.Add(1)
			s.Steps, s.Diverging = s.Steps.Add(info.Steps).Add(1), s.Diverging.Or(info.Diverging)
			if i == len(g.Blocks)-1 {
				s = g.rested(e, s)
				s.Count = s.Count.Add(e.Warming.Convert(s.Count.DType()))
			}
			return s
		},
		func() GibbsState { return s.with(i, BlockState{m.State, tuning, sums}) })
}

// with returns the state with that of a block replaced.
func (s GibbsState) with(i int, b BlockState) GibbsState {
	s.Blocks = append([]BlockState(nil), s.Blocks...)
	s.Blocks[i] = b
	return s
}

// End returns the state between steps and what Main's step was like, with the evaluations and divergences of all.
func (g Gibbs) End(s GibbsState) (GibbsState, Info) {
	main, info := g.Main.End(s.Main)
	spare := held(s.Position, g.Blocks...)
	s.Main, s.Position = main, tensor.Select(spare, s.Position, main.Kept())
	info.LogDensity = info.LogDensity.Add(kinetic(tensor.Select(spare, main.Current().Position, 0.0)))
	info.Steps, info.Diverging = info.Steps.Add(s.Steps), info.Diverging.Or(s.Diverging)
	return s, info
}
