package svi

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Method is an algorithm that fits an approximation to the posterior. It has an ask-and-tell interface: it asks for the
// density at one position at a time. S is its state, a struct of Values.
type Method[S MethodState] interface {
	// Init returns the initial state for a starting position f[D], which is also the first position it asks for.
	Init(position tensor.Value) S
	// Tell advances the state, given the density at Progress.Next. Each call gets a different key.
	Tell(k rng.Key, at Evaluation, s S) S
	// Fitted returns the parameters of the current approximation, f[Map().Size()].
	Fitted(s S) tensor.Value
	// Map returns the map that these parameters belong to.
	Map() Map
}

// MethodState is the state of a Method.
type MethodState interface{ Status() Progress }

// Progress is the status of a Method.
type Progress struct {
	Next    tensor.Value // f[D], the position to evaluate next
	Loss    tensor.Value // f[], the latest loss; not finite if there is none
	Steps   tensor.Value // i32[]
	Skipped tensor.Value // i32[], steps skipped for a non-finite loss or gradient
	Done    tensor.Value // bool[]
	Settled tensor.Value // bool[]: the fit has converged
}

func newProgress(position tensor.Value) Progress {
	count, no := tensor.In(position, int32(0)), tensor.In(position, false)
	return Progress{Next: position, Loss: filled(position, math.NaN()), Steps: count, Skipped: count, Done: no, Settled: no}
}

// Evaluation is the log density f[] and its gradient f[D] at a position, with the environment they were computed in.
type Evaluation struct {
	LogDensity, Gradient tensor.Value
	Env                  bundle.Env
	// At evaluates the density at any position. With Fit.Alone it is set instead of LogDensity and Gradient.
	At func(position tensor.Value) (logDensity, gradient tensor.Value)
}

// Fit runs a Method as a kernel. The optimisation takes place during warmup, in Rounds transitions of increasing length
// that add up to Steps steps. Once it is done, each remaining round takes one tick.
type Fit[S MethodState] struct {
	Method        Method[S]
	Rounds, Steps int
	// Candidates is the number of draws from the guide per transition. With 2 or more, the transition resamples among
	// them and the previous draw by importance weight (iterated sampling importance resampling), which leaves the
	// posterior invariant. Source: Andrieu, Lee & Vihola (2018), "Uniform ergodicity of the iterated conditional SMC",
	// section 2.
	Candidates int
	// Plates are the plates that the target subsamples.
	Plates []bundle.PlateInfo
	// Point says that the guide is a point mass, so its draws have no importance weights.
	Point bool
	// Atoms says the same of a guide made of several point masses.
	Atoms bool
	// Alone says that the method evaluates the density itself, through Evaluation.At. Each round then ends with a tick
	// that draws from the current approximation.
	Alone bool
	// Asks says that the kernel runs inside kernels.External, which requires exactly one evaluation per tick, outside
	// all branches.
	Asks bool
}

// Statistics describes Info.Own of a fit.
func Statistics() []tensor.Param {
	var out []tensor.Param
	for _, name := range []string{"loss", "fit_steps", "skipped_steps", "settled", "log_weight"} {
		out = append(out, tensor.Param{Name: name, DType: scalar.Named(name).Type})
	}
	return out
}

// State is the state of Fit.
type State[S MethodState] struct {
	Fitted tensor.Value // from Method.Fitted. It must stay first: readers of a checkpoint find the guide there.
	Search S
	Shown  ProgressReport
	Chain  kernels.Point

	Told       tensor.Value // u32[], evaluations passed to the method
	Ticks      tensor.Value // i32[], ticks in this transition
	Sum, Count tensor.Value // f[], sum and count of this transition's finite losses
	// Log importance weights, f[]: of the current point, of all candidates in this transition together, and of its
	// first candidate.
	Weight, Total, First tensor.Value
	Moved                tensor.Value // bool[]
}

// ProgressReport is what the progress display shows of a running fit.
type ProgressReport struct {
	Loss  tensor.Value // f[], mean over the last round that had steps
	Steps tensor.Value // i32[]
}

// Current returns the chain's current point.
func (s State[S]) Current() kernels.Point { return s.Chain }

// Init returns the state of a fit that starts at a position.
func (f Fit[S]) Init(t kernels.Target, e bundle.Env, position tensor.Value) State[S] {
	zero, none, count := filled(position, 0), filled(position, math.NaN()), tensor.In(position, int32(0))
	return f.Refresh(t, e, State[S]{
		Fitted: filled(position, 0, f.Method.Map().Size()), Search: f.Method.Init(position), Shown: ProgressReport{none, count}, Chain: kernels.Point{Position: position},
		Told: count.Convert(tensor.U32), Ticks: count, Sum: zero, Count: zero, Weight: filled(position, math.Inf(-1)), Total: zero, First: none, Moved: tensor.In(position, false),
	})
}

// Refresh recomputes the log density and gradient. For subsampled plates it uses the first minibatch of seed 0.
func (f Fit[S]) Refresh(t kernels.Target, e bundle.Env, s State[S]) State[S] {
	zero := tensor.ZerosLike(s.Told)
	e.Index = subsamples(rng.Key{Seed: zero.Convert(tensor.U64), Chain: zero, Draw: zero}, f.Plates)
	s.Chain.LogDensity, s.Chain.Gradient = t.At(e, s.Chain.Position)
	return s
}

// Begin starts a round or a draw.
func (f Fit[S]) Begin(_ rng.Key, _ kernels.Target, _ bundle.Env, _ kernels.Params, s State[S]) State[S] {
	s.Ticks, s.Sum, s.Count = tensor.ZerosLike(s.Ticks), tensor.ZerosLike(s.Sum), tensor.ZerosLike(s.Count)
	s.Total, s.Moved = s.Weight, tensor.ZerosLike(s.Moved)
	return s
}

// candidate is a position with the guide's log density.
type candidate struct{ Position, LogDensity tensor.Value }

// tickResult is the state after a tick, and whether the transition is done.
type tickResult[S MethodState] struct {
	State State[S]
	Done  tensor.Value
}

// Tick evaluates the target at the position that the method asks for, or at a draw from the guide.
func (f Fit[S]) Tick(k rng.Key, t kernels.Target, e bundle.Env, _ kernels.Params, s State[S]) (State[S], tensor.Value) {
	course := s.Search.Status()
	e.Index = f.rows(k, e, course, 0)
	if f.Alone {
		out := tensor.Cond(e.Warming.And(f.roundDone(k, course).Not()), func() tickResult[S] {
			s := f.tell(k, Evaluation{Env: e, At: func(x tensor.Value) (_, _ tensor.Value) { return t.At(e, x) }}, s)
			s.Ticks = s.Ticks.Add(1)
			return tickResult[S]{s, tensor.In(s.Ticks, false)}
		}, func() tickResult[S] { return f.drawAlone(k, t, e, s) })
		return out.State, out.Done
	}
	c := tensor.Cond(e.Warming,
		func() candidate { return candidate{course.Next, tensor.ZerosLike(s.Sum)} },
		func() candidate { return f.draw(k, t, e, s) })
	at := f.evaluate(t, e, c.Position, s)
	s.Ticks = s.Ticks.Add(1)
	out := tensor.Cond(e.Warming,
		func() tickResult[S] { return f.optimize(k, e, at, s) },
		func() tickResult[S] { return f.resample(k, at, c.LogDensity, s) })
	return out.State, out.Done
}

// rows returns the minibatch of the current step or draw, or of a later one. All particles of a step use the same rows.
func (f Fit[S]) rows(k rng.Key, e bundle.Env, c Progress, later int) map[string]tensor.Value {
	k.Draw = tensor.Select(e.Warming, c.Steps.Convert(tensor.U32), k.Draw).Add(later)
	return subsamples(k.At(e.Warming.Convert(tensor.I32)), f.Plates)
}

// drawAlone is the tick that ends a round, or makes a draw, if Alone is set.
func (f Fit[S]) drawAlone(k rng.Key, t kernels.Target, e bundle.Env, s State[S]) tickResult[S] {
	old := s
	s = tensor.Cond(e.Warming, func() State[S] { return f.endRound(old) }, func() State[S] { return old })
	c := f.draw(k, t, e, s)
	at := kernels.Point{Position: c.Position, Gradient: s.Chain.Gradient}
	at.LogDensity, _ = t.At(e, c.Position)
	s.Ticks = s.Ticks.Add(1)
	return tensor.Cond(e.Warming, func() tickResult[S] {
		s := s
		s.Chain = at
		return tickResult[S]{s, tensor.In(s.Ticks, true)}
	}, func() tickResult[S] { return f.resample(k, at, c.LogDensity, s) })
}

// evaluate evaluates the target at a position. Draws need no gradient, so they keep a stale one, and a point estimate
// is evaluated only once.
func (f Fit[S]) evaluate(t kernels.Target, e bundle.Env, position tensor.Value, s State[S]) kernels.Point {
	whole := func() kernels.Point {
		logDensity, gradient := t.At(e, position)
		return kernels.Point{Position: position, LogDensity: logDensity, Gradient: gradient}
	}
	switch {
	case f.Asks:
		return whole()
	case f.Point && len(f.Plates) == 0:
		return tensor.Cond(e.Warming.Or(s.Weight.IsFinite().Not()), whole, func() kernels.Point { return s.Chain })
	}
	return tensor.Cond(e.Warming, whole, func() kernels.Point {
		at := whole()
		at.Gradient = s.Chain.Gradient
		return at
	})
}

func (f Fit[S]) draw(k rng.Key, t kernels.Target, e bundle.Env, s State[S]) (c candidate) {
	k, fitted, dim := k.With(rng.PurposeProposal).At(s.Ticks), s.Fitted, t.Dim()
	switch m := f.Method.Map().(type) {
	case mixture:
		c.Position, c.LogDensity = m.choose(k.Fold(0), fitted, k.Normal(dim))
	case framed:
		at := drawContext{env: e, key: k.Fold(1), at: func(x tensor.Value) (_, _ tensor.Value) { return t.At(e, x) }}
		c.Position, c.LogDensity = m.bind(at, fitted).Draw(fitted, k.Normal(dim))
	default:
		c.Position, c.LogDensity = m.Draw(fitted, k.Normal(dim))
	}
	return c
}

// optimize completes a warmup tick.
func (f Fit[S]) optimize(k rng.Key, e bundle.Env, at kernels.Point, s State[S]) tickResult[S] {
	old := s
	s = tensor.Cond(s.Search.Status().Done, func() State[S] { return old }, func() State[S] {
		return f.tell(k, Evaluation{LogDensity: at.LogDensity, Gradient: at.Gradient, Env: e}, old)
	})
	done := f.roundDone(k, s.Search.Status())
	return tickResult[S]{tensor.Cond(done, func() State[S] {
		s := f.endRound(s)
		s.Chain = at
		return s
	}, func() State[S] { return s }), done}
}

// tell advances the method. Its keys do not depend on the division into rounds.
func (f Fit[S]) tell(k rng.Key, at Evaluation, s State[S]) State[S] {
	k.Draw = s.Told
	s.Search, s.Told = f.Method.Tell(k.With(rng.PurposeGuide), at, s.Search), s.Told.Add(1)
	course := s.Search.Status()
	counts := course.Loss.IsFinite()
	s.Sum, s.Count, s.Shown.Steps = s.Sum.Add(tensor.Select(counts, course.Loss, 0)), s.Count.Add(counts.Convert(s.Sum.DType())), course.Steps
	return s
}

// roundDone reports whether the key's round has made its quota of steps.
func (f Fit[S]) roundDone(k rng.Key, c Progress) tensor.Value {
	round := k.Draw.Convert(tensor.I64).Add(1)
	quota := round.Mul(round).Mul(int64(f.Steps)).Div(int64(f.Rounds) * int64(f.Rounds)).Max(round)
	return c.Done.Or(c.Steps.Convert(tensor.I64).Ge(quota).And(round.Lt(int64(f.Rounds))))
}

// endRound publishes the current approximation and the round's mean loss.
func (f Fit[S]) endRound(s State[S]) State[S] {
	s.Fitted, s.Shown.Loss = f.Method.Fitted(s.Search), tensor.Select(s.Count.Gt(0), s.Sum.Div(s.Count), s.Shown.Loss)
	return s
}

// resample completes a sampling tick. The candidate replaces the current point with probability equal to its share of
// the weights so far.
func (f Fit[S]) resample(k rng.Key, at kernels.Point, guide tensor.Value, s State[S]) tickResult[S] {
	weight := at.LogDensity.Sub(guide)
	weight = tensor.Select(weight.IsFinite(), weight, math.Inf(-1))
	first := s.Ticks.Eq(1)
	s.First = tensor.Select(first, weight, s.First)
	s.Sum, s.Count = s.First.Neg(), tensor.ZerosLike(s.Count).Add(1)
	take := tensor.In(weight, true)
	if f.Candidates > 1 {
		nowhere := s.Weight.IsFinite().Not()
		s.Total = tensor.Select(nowhere, weight, s.Total.LogAddExp(weight))
		take = nowhere.Or(k.With(rng.PurposeTrajectory).At(s.Ticks).Uniform().Log().Lt(weight.Sub(s.Total)))
	}
	s.Chain = tensor.Cond(take, func() kernels.Point { return at }, func() kernels.Point { return s.Chain })
	s.Weight, s.Moved = tensor.Select(take, weight, s.Weight), s.Moved.Or(take)
	return tickResult[S]{s, s.Ticks.Ge(f.Candidates)}
}

// End finishes the transition and returns its diagnostics.
func (f Fit[S]) End(s State[S]) (State[S], kernels.Info) {
	course, weight := s.Search.Status(), s.First
	if f.Point || f.Atoms || len(f.Plates) > 0 { // a minibatch weight says nothing about the guide
		weight = filled(weight, math.NaN())
	}
	return s, kernels.Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.Moved.Convert(s.Sum.DType()), Diverging: tensor.ZerosLike(s.Moved), Steps: s.Ticks,
		Own: []tensor.Value{s.Sum.Div(s.Count), course.Steps, course.Skipped, course.Settled, weight},
	}
}

// subsamples draws a stratified minibatch of each plate, one row from each of equally long strata. Every row has the
// same expected count, so the scaled sum is unbiased, and the cost does not depend on the plate's size.
func subsamples(k rng.Key, plates []bundle.PlateInfo) map[string]tensor.Value {
	out := map[string]tensor.Value{}
	for _, p := range plates {
		size := uint64(p.Size)
		within := k.With(rng.PurposeSubsample).Site(p.Name).Bits(p.Rows).Convert(tensor.U64).Mul(size).Shr(32)
		out[p.Name] = within.Add(tensor.Iota(tensor.U64, 0, p.Rows).Mul(size)).Div(uint64(p.Rows)).Convert(tensor.I32)
	}
	return out
}
