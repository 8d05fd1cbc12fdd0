package kernels

import (
	"cmp"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Gibbs is a Metropolis-within-Gibbs composition of kernels. Each of Blocks updates its elements of the position
// conditional on all others, then Main updates the remaining elements.
//
// Main uses the step size and metric from warmup, which expects a position of full length. In Main's position each
// block element is therefore replaced by a placeholder: an independent standard normal variable (see bundle.Env.Held),
// which AsGibbsMain excludes from Main's moves. Each block adapts its own Tuning.
type Gibbs struct {
	Main   AnyKernel
	Blocks []Block
	// Reached holds the terms of the target that depend on Main's elements, and Rest the others: see bundle.Split. If
	// nil, Main evaluates the whole target.
	Reached, Rest Target
	// Mixed are the discrete elements that Main updates itself, if it is MixedHMC.
	Mixed []Span
	// Still, if not nil, is Reached reduced to sufficient statistics of the elements that are held fixed.
	Still *bundle.Still
}

// Block is a kernel and the elements that it updates.
type Block struct {
	Kernel AnyKernel
	Spans  []Span
	// TargetAcceptanceRate is the target of its step size adaptation.
	TargetAcceptanceRate float64
	// Reached holds the terms of the target that depend on its elements. If nil, it evaluates the whole target.
	Reached Target
	// Still, if not nil, is Reached reduced to sufficient statistics of the elements that are held fixed.
	Still *bundle.Still
}

// Span is Size consecutive elements of the position, starting at Offset.
type Span struct{ Offset, Size int }

// Size returns the number of elements in the block.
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

// conditional is the full conditional density of a block, given the other elements of a position.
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

// GibbsState is the state of Gibbs.
type GibbsState struct {
	Main      AnyState
	Blocks    []BlockState
	Position  tensor.Value   // f[D], the full position
	Turn      tensor.Value   // i32[], the active block; len(Blocks) means Main
	Begun     tensor.Value   // bool[]: the active kernel has begun its transition
	Count     tensor.Value   // f[], index of the warmup transition, from 1
	Steps     tensor.Value   // i32[], evaluations other than Main's
	Diverging tensor.Value   // bool[]: some block diverged
	Rest      tensor.Value   // f[], value of Gibbs.Rest during Main's update; absent if that is nil
	Sums      []tensor.Value // sufficient statistics of Gibbs.Still
}

// offsetTarget adds a constant to a target's log density.
type offsetTarget struct {
	Target
	by tensor.Value
}

func (r offsetTarget) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient = r.Target.At(e, position)
	return logDensity.Add(r.by), gradient
}

// mainTarget returns the full target in the form that Main evaluates.
func (g Gibbs) mainTarget(t Target, s GibbsState) Target {
	if g.Rest == nil {
		return t
	}
	return offsetTarget{Block{Reached: g.Reached, Still: g.Still}.withStats(s.Sums).Reached, s.Rest}
}

// refreshFixedTerms recomputes the terms and sufficient statistics that only the blocks can change.
func (g Gibbs) refreshFixedTerms(e bundle.Env, s GibbsState) GibbsState {
	if g.Rest != nil {
		s.Rest, _ = g.Rest.At(e, s.Position)
		s.Sums = sufficientStats(g.Still, e, s.Position)
	}
	return s
}

// BlockState is the state and the adapted parameters of a block's kernel.
type BlockState struct {
	State  AnyState
	Tuning Tuning
	Sums   []tensor.Value // sufficient statistics of Block.Still
}

// Current returns Main's point, which is what warmup adapts to.
func (s GibbsState) Current() Point { return s.Main.Current() }

// Kept returns the position to store as the draw.
func (s GibbsState) Kept() tensor.Value { return s.Position }

// Given returns the environment that conditions the target on the blocks' elements.
func (g Gibbs) Given(e bundle.Env, s GibbsState) bundle.Env {
	e.Held, e.Holds = s.Position, tracedMask(s.Position, append([]Block{{Spans: g.Mixed}}, g.Blocks...)...)
	return e
}

// BlockMask reports, for each of dim elements, whether one of the blocks updates it.
func BlockMask(dim int, blocks ...Block) []bool {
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

// RemainingSpans returns the spans of the elements that none of the blocks updates.
func RemainingSpans(dim int, blocks ...Block) (spans []Span) {
	moved := BlockMask(dim, blocks...)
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

// tracedMask is BlockMask as a traced value, bool[D].
func tracedMask(position tensor.Value, blocks ...Block) tensor.Value {
	mask := make([]float64, position.Dim(0))
	for i, moved := range BlockMask(len(mask), blocks...) {
		if moved {
			mask[i] = 1
		}
	}
	return tensor.In(position, mask).Gt(0.0)
}

// Init returns the state of a chain at a position.
func (g Gibbs) Init(t Target, e bundle.Env, position tensor.Value) GibbsState {
	no, count := tensor.In(position, false), tensor.In(position, int32(0))
	s := g.refreshFixedTerms(e, GibbsState{Position: position, Turn: count, Begun: no, Count: tensor.In(position, 1.0), Steps: count, Diverging: no})
	s.Main = g.Main.Init(t, g.Given(e, s), tensor.Select(tracedMask(position, g.Blocks...), 1.0, position))
	for _, b := range g.Blocks {
		own, sums := b.of(position), sufficientStats(b.Still, e, position)
		s.Blocks = append(s.Blocks, BlockState{b.Kernel.Init(conditional{t, b.withStats(sums), position}, e, own), initialTuning(own), sums})
	}
	return s
}

// Refresh recomputes Main's cached target values. Blocks refresh theirs at the start of every update.
func (g Gibbs) Refresh(t Target, e bundle.Env, s GibbsState) GibbsState {
	s = g.refreshFixedTerms(e, s)
	s.Main = g.Main.Refresh(g.mainTarget(t, s), g.Given(e, s), s.Main)
	return s
}

// Begin starts a sweep at the first block.
func (g Gibbs) Begin(k rng.Key, t Target, e bundle.Env, p Params, s GibbsState) GibbsState {
	no, count := tensor.In(s.Turn, false), tensor.ZerosLike(s.Turn)
	s.Turn, s.Begun, s.Steps, s.Diverging = count, no, count, no
	return s
}

// Tick advances the active kernel. Its first tick recomputes the density, which the other kernels have changed.
func (g Gibbs) Tick(k rng.Key, t Target, e bundle.Env, p Params, s GibbsState) (GibbsState, tensor.Value) {
	var from func(i int) tickResult[GibbsState]
	from = func(i int) tickResult[GibbsState] {
		if i == len(g.Blocks) {
			s, m := s, boundKernel{g.Main, k, g.mainTarget(t, s), g.Given(e, s), p}.tick(s.Main, s.Begun)
			s.Main, s.Steps, s.Begun = m.State, s.Steps.Add(s.Begun.Not().Convert(tensor.I32)), tensor.In(s.Turn, true)
			return tickResult[GibbsState]{s, m.Done}
		}
		return tensor.Cond(s.Turn.Eq(i),
			func() tickResult[GibbsState] {
				return tickResult[GibbsState]{g.tickBlock(i, k.Fold(i), t, e, s), tensor.In(s.Turn, false)}
			},
			func() tickResult[GibbsState] { return from(i + 1) })
	}
	out := from(0)
	return out.State, out.Done
}

// boundKernel is a kernel with all the arguments of its transition.
type boundKernel struct {
	kernel AnyKernel
	k      rng.Key
	t      Target
	e      bundle.Env
	p      Params
}

func (v boundKernel) tick(s AnyState, begun tensor.Value) tickResult[AnyState] {
	return tensor.Cond(begun,
		func() tickResult[AnyState] {
			next, done := v.kernel.Tick(v.k, v.t, v.e, v.p, s)
			return tickResult[AnyState]{next, done}
		},
		func() tickResult[AnyState] {
			return tickResult[AnyState]{v.kernel.Begin(v.k, v.t, v.e, v.p, v.kernel.Refresh(v.t, v.e, s)), tensor.In(begun, false)}
		})
}

// tickBlock advances block i, and passes control to the next kernel when its transition is done.
func (g Gibbs) tickBlock(i int, k rng.Key, t Target, e bundle.Env, s GibbsState) GibbsState {
	sums := g.blockStats(i, e, s)
	b, tuning := g.Blocks[i].withStats(sums), s.Blocks[i].Tuning
	m := boundKernel{b.Kernel, k, conditional{t, b, s.Position}, e, tuning.params()}.tick(s.Blocks[i].State, s.Begun)
	s.Begun = m.Done.Not()
	return tensor.Cond(m.Done,
		func() GibbsState {
			state, info := b.Kernel.End(m.State)
			at := state.Current()
			s := s.with(i, BlockState{state, tensor.Cond(e.Warming,
				func() Tuning {
					return tuning.update(s.Count, info.AcceptanceRate.Sub(b.TargetAcceptanceRate), at.Gradient)
				},
				func() Tuning { return tuning }), sums})
			s.Position, s.Turn = b.into(s.Position, at.Position), s.Turn.Add(1)
			s.Steps, s.Diverging = s.Steps.Add(info.Steps).Add(1), s.Diverging.Or(info.Diverging)
			if i == len(g.Blocks)-1 {
				s = g.refreshFixedTerms(e, s)
				s.Count = s.Count.Add(e.Warming.Convert(s.Count.DType()))
			}
			return s
		},
		func() GibbsState { return s.with(i, BlockState{m.State, tuning, sums}) })
}

// with returns the state with block i's state replaced.
func (s GibbsState) with(i int, b BlockState) GibbsState {
	s.Blocks = append([]BlockState(nil), s.Blocks...)
	s.Blocks[i] = b
	return s
}

// End finishes the sweep. It reports Main's diagnostics, with the evaluations and divergences of all kernels.
func (g Gibbs) End(s GibbsState) (GibbsState, Info) {
	main, info := g.Main.End(s.Main)
	spare := tracedMask(s.Position, g.Blocks...)
	s.Main, s.Position = main, tensor.Select(spare, s.Position, main.Kept())
	info.LogDensity = info.LogDensity.Add(kinetic(tensor.Select(spare, main.Current().Position, 0.0)))
	info.Steps, info.Diverging = info.Steps.Add(s.Steps), info.Diverging.Or(s.Diverging)
	return s, info
}
