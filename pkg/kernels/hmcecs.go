package kernels

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SubsampledTarget is a SurrogateTarget that can also estimate its expensive term from a subsample of the rows.
type SubsampledTarget interface {
	SurrogateTarget
	// Rows gathers the data of the rows at index, i32[m], as arrays with leading dimension m. If the data are not in
	// the program, it returns zeros and the rows have to be fetched.
	Rows(e bundle.Env, index tensor.Value) []tensor.Value
	// Fetched reports whether rows have to be fetched from the host.
	Fetched() bool
	// Ready precomputes the per-row arrays that Estimate needs in addition and that do not depend on the position.
	Ready(e bundle.Env, rows []tensor.Value, position tensor.Value) []tensor.Value
	// Estimate returns the log density f[] estimated from m rows, its gradient f[D], and the estimator's variance f[].
	Estimate(e bundle.Env, rows []tensor.Value, position tensor.Value) (logDensity, gradient, variance tensor.Value)
	// Subsample returns the number of rows that a subsample is drawn from, and its size m.
	Subsample() (of, m int)
}

// stratified is a SubsampledTarget that may evaluate some rows exactly. A subsample must leave those out.
type stratified interface {
	TableRows(e bundle.Env, index tensor.Value) tensor.Value
}

// tableRows converts indices among the rows that can be subsampled to indices among all rows.
func tableRows(t SubsampledTarget, e bundle.Env, index tensor.Value) tensor.Value {
	if x, ok := t.(stratified); ok {
		return x.TableRows(e, index)
	}
	return index
}

// Relocatable is a kernel state whose current point can be replaced between transitions.
type Relocatable[S any] interface {
	Located
	Placed(at Point) S
}

// Placed returns the state moved to another point.
func (s NUTSState) Placed(at Point) NUTSState {
	s.Proposal = at
	return s
}

// Placed returns the state moved to another point.
func (s HMCState) Placed(at Point) HMCState {
	s.Chain = at
	return s
}

// Placed returns the state moved to another point.
func (s HalvingState) Placed(at Point) HalvingState {
	s.Tree = s.Tree.Placed(at)
	return s
}

// ECS is Hamiltonian Monte Carlo with energy conserving subsampling (HMC-ECS). Each transition redraws one block of the
// subsample with a Metropolis test, then runs the inner kernel on the subsample's estimate of the log density. The
// draws come from a slightly perturbed posterior. Warmup runs on the Taylor expansion (the control variate) alone.
// Source: Dang, Quiroz, Kohn, Tran & Villani (2019), algorithm 1.
type ECS[S Relocatable[S]] struct {
	Inner  Kernel[Params, S, Info]
	Blocks int // blocks in the subsample; at least 1
	Weigh  int // initial interval between draws checked against all rows (see isWeighed); a power of two
}

// Validate returns an error if a setting is out of range.
func (c ECS[S]) Validate() error {
	if c.Blocks < 1 || c.Weigh < 1 || c.Weigh&(c.Weigh-1) != 0 {
		return fmt.Errorf("%d blocks and a full-data check every %d draws: want at least 1 block, and a power of two", c.Blocks, c.Weigh)
	}
	if v, ok := c.Inner.(interface{ Validate() error }); ok {
		return v.Validate()
	}
	return nil
}

// Statistics describes the variance of the log likelihood estimate, whether the new block was accepted, and the draw's
// log importance weight under the full data. The weight is NaN for draws that were not checked.
func (ECS[S]) Statistics() []tensor.Param {
	return statistics("estimate_variance", "block_accepted", "log_weight")
}

// ECSState is the state of ECS. Only Inner's point, Rows and Settled persist between transitions.
type ECSState[S any] struct {
	Inner    S
	Rows     tensor.Value // i32[blocks, m/blocks]
	Settled  tensor.Value // bool[]: the cached density is the subsample's estimate, not the expansion
	Chosen   tensor.Value // bool[]: this transition has updated the subsample
	Variance tensor.Value // f[]
	Taken    tensor.Value // bool[]: the new block was accepted
	Question HostRequest
	Asked    tensor.Value // bool[]
	Weight   tensor.Value // f[]
	Fetch    Fetch        // absent if the data are in the program
	Waited   tensor.Value // bool[], absent likewise: this transition has requested its rows
	// Kept caches the data of Rows, [blocks, m/blocks, …], and the arrays precomputed from them, for the duration of
	// one call of the program. The rows are scattered in memory, so gathering them at every leapfrog step would cost
	// more than evaluating them. Fresh holds the data of the rows at Fetch.Index.
	Kept, Fresh []tensor.Value
}

// Recall fills the row cache, from the program's data or from the resident rows.
func (c ECS[S]) Recall(t Target, e bundle.Env, s ECSState[S], held ResidentRows) ECSState[S] {
	x := asSubsampled(t)
	if x.Fetched() {
		s.Kept, s.Fresh = held.Rows, held.Fresh
	} else {
		s.Kept = c.read(x, e, s.Rows)
	}
	s.Kept = c.withPrecomputed(x, e, s.Kept, s.Current().Position)
	return s
}

// Forget empties the row cache and returns the rows that the next Recall needs.
func (c ECS[S]) Forget(s ECSState[S]) (ECSState[S], ResidentRows) {
	held := ResidentRows{}
	if s.Waited.IsValid() {
		held = ResidentRows{s.Kept[:len(s.Fresh)], s.Fresh}
	}
	s.Kept, s.Fresh = nil, nil
	return s, held
}

// Fetches returns the pending request and the indices of the current subsample.
func (s ECSState[S]) Fetches() (f Fetch, held tensor.Value) { return s.Fetch, s.Rows }

// read gathers the data of the rows at index. The leading axes of each array are those of index.
func (c ECS[S]) read(t SubsampledTarget, e bundle.Env, index tensor.Value) []tensor.Value {
	rows := t.Rows(e, index.Reshape(index.Size()))
	for i, x := range rows {
		rows[i] = x.Reshape(append(slices.Clone(index.Shape()), x.Shape()[1:]...)...)
	}
	return rows
}

// withPrecomputed appends the precomputed arrays to blocks of rows.
func (c ECS[S]) withPrecomputed(t SubsampledTarget, e bundle.Env, blocks []tensor.Value, position tensor.Value) []tensor.Value {
	out := slices.Clone(blocks)
	for _, x := range t.Ready(e, flattenBlocks(blocks), position) {
		out = append(out, x.Reshape(append(slices.Clone(blocks[0].Shape()[:2]), x.Shape()[1:]...)...))
	}
	return out
}

// flattenBlocks merges the block axis into the row axis.
func flattenBlocks(blocks []tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(blocks))
	for i, x := range blocks {
		shape := x.Shape()
		out[i] = x.Reshape(append([]int{shape[0] * shape[1]}, shape[2:]...)...)
	}
	return out
}

// Current returns the chain's current point.
func (s ECSState[S]) Current() Point { return any(s.Inner).(Located).Current() }

// Asks returns the state's host request.
func (s ECSState[S]) Asks() HostRequest { return s.Question }

// subsampled is the inner kernel's target: the expansion during warmup, and the subsample's estimate afterwards.
type subsampled struct {
	SubsampledTarget
	rows []tensor.Value
}

func (t subsampled) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	if !e.Warming.IsValid() {
		return t.SubsampledTarget.At(e, position)
	}
	type density struct{ Log, Gradient tensor.Value }
	d := tensor.Cond(e.Warming,
		func() density {
			l, g := t.SubsampledTarget.At(e, position)
			return density{l, g}
		},
		func() density {
			l, g, _ := t.Estimate(e, t.rows, position)
			return density{l, g}
		})
	return d.Log, d.Gradient
}

func asSubsampled(t Target) SubsampledTarget {
	x, ok := t.(SubsampledTarget)
	if !ok {
		tensor.Fail("hmcecs", "the target cannot be estimated from a subsample")
	}
	return x
}

// Init returns the state of a chain at a position. The first subsample is evenly spaced; each transition then replaces
// part of it.
func (c ECS[S]) Init(t Target, e bundle.Env, position tensor.Value) ECSState[S] {
	x := asSubsampled(t)
	of, m := x.Subsample()
	inner := c.Inner.Init(t, e, position)
	zero, no := tensor.ZerosLike(inner.Current().LogDensity), tensor.In(position, false)
	rows := tensor.Iota(tensor.F64, 0, m).Mul(float64(of) / float64(m)).Floor().Convert(tensor.I32)
	rows = tableRows(x, e, rows)
	s := ECSState[S]{
		Inner: inner, Rows: tensor.In(position, rows.Reshape(c.Blocks, m/c.Blocks)), Settled: no, Chosen: no, Variance: zero, Taken: no,
		Question: HostRequest{no, tensor.ZerosLike(x.Values(e, position)), zero}, Asked: no, Weight: zero,
	}
	if x.Fetched() {
		block := tensor.In(position, tensor.Zeros(tensor.I32, m/c.Blocks))
		s.Fetch, s.Waited = Fetch{no, block, block}, no
		s.Kept, s.Fresh = c.read(x, e, s.Rows), c.read(x, e, block)
	}
	return s
}

// Refresh recomputes the log density and gradient. They are the expansion's until the next transition.
func (c ECS[S]) Refresh(t Target, e bundle.Env, s ECSState[S]) ECSState[S] {
	no := tensor.In(s.Settled, false)
	s.Inner, s.Settled, s.Chosen, s.Asked, s.Question.Open = c.Inner.Refresh(t, e, s.Inner), no, no, no, no
	if s.Waited.IsValid() {
		s.Waited, s.Fetch.Open = no, no
	}
	return s
}

// Begin starts a trajectory during warmup. Afterwards the trajectory starts in Tick, once the subsample is updated.
func (c ECS[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s ECSState[S]) ECSState[S] {
	old := s.Inner
	s.Inner = tensor.Cond(e.Warming, func() S { return c.Inner.Begin(k, t, e, p, old) }, func() S { return old })
	s.Chosen, s.Asked, s.Weight = e.Warming, tensor.In(s.Asked, false), tensor.In(s.Weight, math.NaN())
	if s.Waited.IsValid() {
		s.Waited = s.Asked
	}
	return s
}

// ecsTick is the result of a tick.
type ecsTick[S any] struct {
	State ECSState[S]
	Done  tensor.Value
}

// Tick updates the subsample, continues the trajectory, or computes the importance weight from the host's response.
func (c ECS[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s ECSState[S]) (ECSState[S], tensor.Value) {
	x := asSubsampled(t)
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

// begin updates the subsample, first requesting the new rows if they have to be fetched.
func (c ECS[S]) begin(k rng.Key, t SubsampledTarget, e bundle.Env, p Params, s ECSState[S]) ECSState[S] {
	if !s.Waited.IsValid() {
		index := c.proposeBlock(k, t, e)
		return c.acceptBlock(k, t, e, p, s, index, c.read(t, e, index))
	}
	return tensor.Cond(s.Waited,
		func() ECSState[S] { return c.acceptBlock(k, t, e, p, s, s.Fetch.Index, s.Fresh) },
		func() ECSState[S] {
			next, ahead := s, k
			ahead.Draw = k.Draw.Add(1)
			next.Waited = tensor.In(s.Waited, true)
			next.Fetch = Fetch{next.Waited, c.proposeBlock(k, t, e), c.proposeBlock(ahead, t, e)}
			return next
		})
}

// proposeBlock draws the row indices of the transition's new block.
func (c ECS[S]) proposeBlock(k rng.Key, t SubsampledTarget, e bundle.Env) tensor.Value {
	of, m := t.Subsample()
	index := k.With(rng.PurposeSubsample).Bits(m / c.Blocks).Convert(tensor.F64).Mul(float64(of) / (1 << 32)).Floor().Convert(tensor.I32)
	return tableRows(t, e, index)
}

// acceptBlock accepts or rejects the rows at index as a new block of the subsample, and starts the trajectory.
func (c ECS[S]) acceptBlock(k rng.Key, t SubsampledTarget, e bundle.Env, p Params, s ECSState[S], index tensor.Value, fresh []tensor.Value) ECSState[S] {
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
	density, gradient, variance := t.Estimate(e, flattenBlocks(rows[1:]), at.Position)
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
	s.Inner = c.Inner.Begin(k, subsampled{t, flattenBlocks(s.Kept)}, e, p, s.Inner.Placed(place))
	return s
}

// isWeighed reports whether a draw is checked against all rows, which costs a pass over the data. At first one draw in
// Weigh is. With Weigh = 16, from draw 1,024 on, each doubling of the chain's length adds half as many checks as the
// previous one, so no chain makes more than 130. The checks measure the perturbation of the posterior, which more draws
// do not change.
func (c ECS[S]) isWeighed(draw tensor.Value) tensor.Value {
	high := draw.Shr(uint32(5)) // reduced to its highest bit below
	for by := uint32(1); by < 32; by *= 2 {
		high = high.Or(high.Shr(by))
	}
	high = high.Shr(uint32(1)).Add(uint32(1)).Min(uint32(1 << 15)) // so that its square does not overflow
	apart := high.Mul(high).Shr(uint32(5)).Max(uint32(c.Weigh))
	return draw.And(apart.Sub(uint32(1))).Eq(uint32(0))
}

// move continues the trajectory. At the end of a checked draw it requests the sum over all rows.
func (c ECS[S]) move(k rng.Key, t SubsampledTarget, e bundle.Env, p Params, s ECSState[S]) ecsTick[S] {
	inner, ended := c.Inner.Tick(k, subsampled{t, flattenBlocks(s.Kept)}, e, p, s.Inner)
	s.Inner = inner
	weigh := c.isWeighed(k.Draw).And(e.Warming.Not()).And(ended)
	old := s.Question
	s.Question = tensor.Cond(weigh,
		func() HostRequest {
			return HostRequest{tensor.In(weigh, true), t.Values(e, s.Current().Position), old.Answer}
		},
		func() HostRequest { return old })
	s.Asked = weigh
	return ecsTick[S]{s, ended.And(weigh.Not())}
}

// End finishes the transition and returns its diagnostics.
func (c ECS[S]) End(s ECSState[S]) (ECSState[S], Info) {
	inner, info := c.Inner.End(s.Inner)
	s.Inner = inner
	info.Own = []tensor.Value{s.Variance.Convert(tensor.F64), s.Taken, s.Weight.Convert(tensor.F64)}
	return s, info
}
