package svi

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Fetching is a Fit with one subsampled plate whose rows are outside the program. Ticks alternate: one requests the
// minibatch from the host, and the next runs the fit's own tick.
type Fetching[S MethodState] struct {
	Fit Fit[S]
}

// FetchingState is the state of Fetching.
type FetchingState[S MethodState] struct {
	Moving State[S]
	Fetch  kernels.Fetch
	Asked  tensor.Value   // bool[]: the rows will be available in the next tick
	Rows   []tensor.Value // the rows at Fetch.Index, during a call of the program
}

// Current returns the chain's current point.
func (s FetchingState[S]) Current() kernels.Point { return s.Moving.Current() }

// Fetches returns the pending request, whose rows are the only ones in use.
func (s FetchingState[S]) Fetches() (f kernels.Fetch, held tensor.Value) {
	return s.Fetch, s.Fetch.Index
}

// Recall takes the fetched rows.
func (Fetching[S]) Recall(_ kernels.Target, _ bundle.Env, s FetchingState[S], held kernels.ResidentRows) FetchingState[S] {
	s.Rows = held.Fresh
	return s
}

// Forget returns them for the next Recall.
func (Fetching[S]) Forget(s FetchingState[S]) (FetchingState[S], kernels.ResidentRows) {
	held := kernels.ResidentRows{Fresh: s.Rows}
	s.Rows = nil
	return s, held
}

// Init returns the state of a fit that starts at a position. Until the first step, its log density excludes the rows.
func (f Fetching[S]) Init(t kernels.Target, e bundle.Env, position tensor.Value) FetchingState[S] {
	no, index := tensor.In(position, false), tensor.In(position, tensor.Zeros(tensor.I32, f.Fit.Plates[0].Rows))
	return FetchingState[S]{f.Fit.Init(t, e, position), kernels.Fetch{Open: no, Index: index, Ahead: index}, no, t.(kernels.SubsampledTarget).Rows(e, index)}
}

// Refresh calls Fit.Refresh.
func (f Fetching[S]) Refresh(t kernels.Target, e bundle.Env, s FetchingState[S]) FetchingState[S] {
	s.Moving = f.Fit.Refresh(t, e, s.Moving)
	return s
}

// Begin starts a round or a draw.
func (f Fetching[S]) Begin(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s FetchingState[S]) FetchingState[S] {
	s.Moving = f.Fit.Begin(k, t, e, p, s.Moving)
	return s
}

// Tick either requests rows or runs the fit's tick.
func (f Fetching[S]) Tick(k rng.Key, t kernels.Target, e bundle.Env, p kernels.Params, s FetchingState[S]) (FetchingState[S], tensor.Value) {
	out := tensor.Cond(s.Asked, func() tickResult[S] {
		next, done := f.Fit.Tick(k, minibatchTarget{t.(kernels.SubsampledTarget), s.Rows}, e, p, s.Moving)
		return tickResult[S]{next, done}
	}, func() tickResult[S] { return tickResult[S]{s.Moving, s.Asked} })
	plate, course, asks := f.Fit.Plates[0].Name, s.Moving.Search.Status(), s.Asked.Not()
	s.Fetch = tensor.Cond(asks, func() kernels.Fetch {
		return kernels.Fetch{Open: asks, Index: f.Fit.rows(k, e, course, 0)[plate], Ahead: f.Fit.rows(k, e, course, 1)[plate]}
	}, func() kernels.Fetch { return s.Fetch })
	s.Moving, s.Asked = out.State, asks
	return s, out.Done
}

// End finishes the transition and returns its diagnostics.
func (f Fetching[S]) End(s FetchingState[S]) (FetchingState[S], kernels.Info) {
	next, info := f.Fit.End(s.Moving)
	s.Moving = next
	return s, info
}

// minibatchTarget is a target whose log density is estimated from the given rows.
type minibatchTarget struct {
	kernels.SubsampledTarget
	rows []tensor.Value
}

func (t minibatchTarget) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, gradient, _ = t.Estimate(e, t.rows, position)
	return logDensity, gradient
}
