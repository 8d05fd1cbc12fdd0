package kernels

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Estimated is a target that can estimate the part that it has an expansion of from some of the rows.
type Estimated interface {
	Expanded
	// Rows returns what Estimate takes of some rows, i32[m]: arrays with a row for each. Where the program hasn't got the data it returns arrays of zeros:
	// the rows are to be fetched.
	Rows(e bundle.Env, index tensor.Value) []tensor.Value
	// Fetched reports whether that is so.
	Fetched() bool
	// Ready returns what Estimate takes besides of some rows, and is the same at all positions: arrays with a row for each.
	Ready(e bundle.Env, rows []tensor.Value, position tensor.Value) []tensor.Value
	// Estimate returns the log density f[] with the estimate from m rows, its gradient f[D], and the estimate's variance f[].
	Estimate(e bundle.Env, rows []tensor.Value, position tensor.Value) (logDensity, gradient, variance tensor.Value)
	// Subsample returns how many rows there are, and m.
	Subsample() (of, m int)
}

// Placed is a state between steps that another place can be given to.
type Placed[S any] interface {
	Located
	Placed(at Point) S
}

// Placed returns the state at another place.
func (s NUTSState) Placed(at Point) NUTSState {
	s.Proposal = at
	return s
}

// Placed returns the state at another place.
func (s HMCState) Placed(at Point) HMCState {
	s.Chain = at
	return s
}

// ECS is Hamiltonian Monte Carlo with energy conserving subsampling: a step draws one block of the subsample anew, which a Metropolis choice takes or
// not, and then moves under the estimate from it. Its draws are those of a density near the posterior's. Warmup runs on the expansion
// alone. Source: Dang, Quiroz, Kohn, Tran & Villani (2019), algorithm 1.
type ECS[S Placed[S]] struct {
	Inner  Kernel[Params, S, Info]
	Blocks int // of the subsample; at least 1
	Weigh  int // of so many draws one is compared with all rows, and of later ones fewer (see isWeighed); a power of two
}

// Validate returns an error where a setting is out of range.
func (c ECS[S]) Validate() error {
	if c.Blocks < 1 || c.Weigh < 1 || c.Weigh&(c.Weigh-1) != 0 {
		return fmt.Errorf("%d blocks, one draw of %d weighed: want at least 1, and a power of two", c.Blocks, c.Weigh)
	}
	if v, ok := c.Inner.(interface{ Validate() error }); ok {
		return v.Validate()
	}
	return nil
}

// Statistics describes the variance of the estimated log likelihood, whether the new block was taken, and the log of the importance weight that
// all rows give a draw, NaN for those that were not compared with them.
func (ECS[S]) Statistics() []tensor.Param {
	return told("estimate_variance", "block_accepted", "log_weight")
}

// ECSState is a chain under ECS; between steps Inner's place, Rows and Settled count.
type ECSState[S any] struct {
	Inner    S
	Rows     tensor.Value // i32[blocks, m/blocks]
	Settled  tensor.Value // bool[]: the place has the density that Rows estimate, not that of the expansion
	Chosen   tensor.Value // bool[]: this step has chosen its rows
	Variance tensor.Value // f[]
	Taken    tensor.Value // bool[]: the new block
	Question Question
	Asked    tensor.Value // bool[]
	Weight   tensor.Value // f[]
	Fetch    Fetch        // absent where the program has the data
	Waited   tensor.Value // bool[], likewise: this step has asked for its rows
	// Kept is what Rows have, [blocks, m/blocks, …], and what is ready of them, within a call of the program: the rows of the data lie far from each
	// other, and to look for them in each leapfrog step would take longer than what is computed of them. Fresh is what those at Fetch.Index have.
	Kept, Fresh []tensor.Value
}

// Recall reads the subsample's rows, or takes those that are held.
func (c ECS[S]) Recall(t Target, e bundle.Env, s ECSState[S], held Held) ECSState[S] {
	x := estimated(t)
	if x.Fetched() {
		s.Kept, s.Fresh = held.Rows, held.Fresh
	} else {
		s.Kept = c.read(x, e, s.Rows)
	}
	s.Kept = c.prepared(x, e, s.Kept, s.Current().Position)
	return s
}

// Forget leaves them to the next Recall.
func (c ECS[S]) Forget(s ECSState[S]) (ECSState[S], Held) {
	held := Held{}
	if s.Waited.IsValid() {
		held = Held{s.Kept[:len(s.Fresh)], s.Fresh}
	}
	s.Kept, s.Fresh = nil, nil
	return s, held
}

// Fetches returns what the state asks for, and the rows that it goes by.
func (s ECSState[S]) Fetches() (f Fetch, held tensor.Value) { return s.Fetch, s.Rows }

// read returns what the rows at index have, with the axes of index first.
func (c ECS[S]) read(t Estimated, e bundle.Env, index tensor.Value) []tensor.Value {
	rows := t.Rows(e, index.Reshape(index.Size()))
	for i, x := range rows {
		rows[i] = x.Reshape(append(slices.Clone(index.Shape()), x.Shape()[1:]...)...)
	}
	return rows
}

// prepared returns blocks of rows with what is ready of them.
func (c ECS[S]) prepared(t Estimated, e bundle.Env, blocks []tensor.Value, position tensor.Value) []tensor.Value {
	out := slices.Clone(blocks)
	for _, x := range t.Ready(e, together(blocks), position) {
		out = append(out, x.Reshape(append(slices.Clone(blocks[0].Shape()[:2]), x.Shape()[1:]...)...))
	}
	return out
}

// together returns the rows of all blocks.
func together(blocks []tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(blocks))
	for i, x := range blocks {
		shape := x.Shape()
		out[i] = x.Reshape(append([]int{shape[0] * shape[1]}, shape[2:]...)...)
	}
	return out
}

// Current returns the chain's place.
func (s ECSState[S]) Current() Point { return any(s.Inner).(Located).Current() }

// Asks returns the state's question.
func (s ECSState[S]) Asks() Question { return s.Question }

// subsampled is the target of the inner kernel: the estimate from some rows, and in warmup the expansion.
type subsampled struct {
	Estimated
	rows []tensor.Value
}

func (t subsampled) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	if !e.Warming.IsValid() {
		return t.Estimated.At(e, position)
	}
	type density struct{ Log, Gradient tensor.Value }
	d := tensor.Cond(e.Warming,
		func() density {
			l, g := t.Estimated.At(e, position)
			return density{l, g}
		},
		func() density {
			l, g, _ := t.Estimate(e, t.rows, position)
			return density{l, g}
		})
	return d.Log, d.Gradient
}

func estimated(t Target) Estimated {
	x, ok := t.(Estimated)
	if !ok {
		tensor.Fail("hmcecs", "the target can't be estimated from some rows")
	}
	return x
}

// Init returns the state of a chain at a position. Its first subsample is spread evenly; each step of the chain replaces some of it.
func (c ECS[S]) Init(t Target, e bundle.Env, position tensor.Value) ECSState[S] {
	x := estimated(t)
	of, m := x.Subsample()
	inner := c.Inner.Init(t, e, position)
	zero, no := tensor.ZerosLike(inner.Current().LogDensity), tensor.In(position, false)
	rows := tensor.Iota(tensor.F64, 0, m).Mul(float64(of) / float64(m)).Floor().Convert(tensor.I32)
	s := ECSState[S]{
		Inner: inner, Rows: tensor.In(position, rows.Reshape(c.Blocks, m/c.Blocks)), Settled: no, Chosen: no, Variance: zero, Taken: no,
		Question: Question{no, tensor.ZerosLike(x.Values(e, position)), zero}, Asked: no, Weight: zero,
	}
	if x.Fetched() {
		block := tensor.In(position, tensor.Zeros(tensor.I32, m/c.Blocks))
		s.Fetch, s.Waited = Fetch{no, block, block}, no
		s.Kept, s.Fresh = c.read(x, e, s.Rows), c.read(x, e, block)
	}
	return s
}

// Refresh recomputes the log density and gradient: those of the expansion, until the next step.
func (c ECS[S]) Refresh(t Target, e bundle.Env, s ECSState[S]) ECSState[S] {
	no := tensor.In(s.Settled, false)
	s.Inner, s.Settled, s.Chosen, s.Asked, s.Question.Open = c.Inner.Refresh(t, e, s.Inner), no, no, no, no
	if s.Waited.IsValid() {
		s.Waited, s.Fetch.Open = no, no
	}
	return s
}

// Begin starts a trajectory in warmup; else that waits for the choice of rows.
func (c ECS[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ECSState[S]) ECSState[S] {
	old := s.Inner
	s.Inner = tensor.Cond(e.Warming, func() S { return c.Inner.Begin(k, t, e, p, old) }, func() S { return old })
	s.Chosen, s.Asked, s.Weight = e.Warming, tensor.In(s.Asked, false), tensor.In(s.Weight, math.NaN())
	if s.Waited.IsValid() {
		s.Waited = s.Asked
	}
	return s
}

// ecsTick is a state after a tick.
type ecsTick[S any] struct {
	State ECSState[S]
	Done  tensor.Value
}

// Tick chooses the rows, or goes on with the trajectory, or takes the answer for a draw that is weighed.
func (c ECS[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ECSState[S]) (ECSState[S], tensor.Value) {
	x := estimated(t)
	out := tensor.Cond(s.Asked,
		func() ecsTick[S] {
			at := s.Current()
			density, _ := x.At(e, at.Position)
			next := s
			next.Weight = density.Sub(x.Expansion(e, s.Question.Values)).Add(s.Question.Answer).Sub(at.LogDensity)
			return ecsTick[S]{next, tensor.In(density, true)}
		},
		func() ecsTick[S] {
			return tensor.Cond(s.Chosen,
				func() ecsTick[S] { return c.move(k, x, e, p, s) },
				func() ecsTick[S] { return ecsTick[S]{c.begin(k, x, e, p, s), tensor.In(s.Chosen, false)} })
		})
	return out.State, out.Done
}

// begin chooses the rows, or asks for them first.
func (c ECS[S]) begin(k rng.Key, t Estimated, e bundle.Env, p Params, s ECSState[S]) ECSState[S] {
	if !s.Waited.IsValid() {
		index := c.fresh(k, t)
		return c.choose(k, t, e, p, s, index, c.read(t, e, index))
	}
	return tensor.Cond(s.Waited,
		func() ECSState[S] { return c.choose(k, t, e, p, s, s.Fetch.Index, s.Fresh) },
		func() ECSState[S] {
			next, ahead := s, k
			ahead.Draw = k.Draw.Add(1)
			next.Waited = tensor.In(s.Waited, true)
			next.Fetch = Fetch{next.Waited, c.fresh(k, t), c.fresh(ahead, t)}
			return next
		})
}

// fresh returns the rows of a step's new block.
func (c ECS[S]) fresh(k rng.Key, t Estimated) tensor.Value {
	of, m := t.Subsample()
	return k.With(rng.PurposeSubsample).Bits(m / c.Blocks).Convert(tensor.F64).Mul(float64(of) / (1 << 32)).Floor().Convert(tensor.I32)
}

// choose takes a new block of the subsample, the rows at index, or not, and begins the trajectory.
func (c ECS[S]) choose(k rng.Key, t Estimated, e bundle.Env, p Params, s ECSState[S], index tensor.Value, fresh []tensor.Value) ECSState[S] {
	at := s.Current()
	words := k.With(rng.PurposeProposal).Block(tensor.In(s.Settled, 0))
	block := words[2].Convert(tensor.F64).Mul(float64(c.Blocks) / (1 << 32)).Floor().Convert(tensor.I32)
	changes := append([]tensor.Value{index}, t.Ready(e, fresh, at.Position)...)
	changes = slices.Insert(changes, 1, fresh...)
	rows := append([]tensor.Value{s.Rows}, s.Kept...)
	old := make([]tensor.Value, len(rows))
	for i, x := range rows {
		old[i], rows[i] = x.Row(block), x.SetRow(block, changes[i])
	}
	density, gradient, variance := t.Estimate(e, together(rows[1:]), at.Position)
	ratio := density.Sub(at.LogDensity).Min(0.0).Exp()
	take := uniform(ratio, words[0], words[1]).Lt(ratio).Or(s.Settled.Not())
	place := tensor.Cond(take,
		func() Point { return Point{at.Position, gradient, density, at.Energy} },
		func() Point { return at })
	for i, x := range rows { // in place: a subsample can be large
		rows[i] = x.SetRow(block, tensor.Select(take, changes[i], old[i]))
	}
	s.Rows, s.Kept = rows[0], rows[1:]
	s.Variance = tensor.Select(take, variance, s.Variance)
	yes := tensor.In(take, true)
	s.Taken, s.Settled, s.Chosen = take, yes, yes
	s.Inner = c.Inner.Begin(k, subsampled{t, together(s.Kept)}, e, p, s.Inner.Placed(place))
	return s
}

// isWeighed reports whether a draw is compared with all rows, which takes a pass: one of Weigh, and from draw 1,024 on, where that is 16, half as
// many in each twice as many draws. So a chain has less than 130 of them, however long it is: they tell how far the density is off, and more draws
// from it don't change that.
func (c ECS[S]) isWeighed(draw tensor.Value) tensor.Value {
	high := draw.Shr(uint32(5)) // and then its highest bit
	for by := uint32(1); by < 32; by *= 2 {
		high = high.Or(high.Shr(by))
	}
	high = high.Shr(uint32(1)).Add(uint32(1)).Min(uint32(1 << 15)) // whose square is still a number
	apart := high.Mul(high).Shr(uint32(5)).Max(uint32(c.Weigh))
	return draw.And(apart.Sub(uint32(1))).Eq(uint32(0))
}

// move goes on with the trajectory. At the end of some the sum over all rows is asked for.
func (c ECS[S]) move(k rng.Key, t Estimated, e bundle.Env, p Params, s ECSState[S]) ecsTick[S] {
	inner, ended := c.Inner.Tick(k, subsampled{t, together(s.Kept)}, e, p, s.Inner)
	s.Inner = inner
	weigh := c.isWeighed(k.Draw).And(e.Warming.Not()).And(ended)
	old := s.Question
	s.Question = tensor.Cond(weigh,
		func() Question {
			return Question{tensor.In(weigh, true), t.Values(e, s.Current().Position), old.Answer}
		},
		func() Question { return old })
	s.Asked = weigh
	return ecsTick[S]{s, ended.And(weigh.Not())}
}

// End returns the state between steps and what the step was like.
func (c ECS[S]) End(s ECSState[S]) (ECSState[S], Info) {
	inner, info := c.Inner.End(s.Inner)
	s.Inner = inner
	info.Own = []tensor.Value{s.Variance.Convert(tensor.F64), s.Taken, s.Weight.Convert(tensor.F64)}
	return s, info
}
