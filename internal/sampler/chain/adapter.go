package chain

import (
	"cmp"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepAndMetric is the warmup that finds a step size and a metric.
func stepAndMetric() warmupOf[adapt.State] {
	w := warmup{pools: true, check: func(c Config) error { return c.adaptation().Validate() }}
	return warmupOf[adapt.State]{w, func(t *tracer, target bundle.Target) (*steering[adapt.State], error) {
		a := adapter{t.cfg.adaptation(), t.cfg, target}
		first, err := a.first()
		s := &steering[adapt.State]{
			Adapter: a, first: first, windows: a.Windows(t.cfg.Warmup), known: func(s adapt.State) adapt.State { return s }, early: a.early,
			occasion: []tensor.Param{{Name: "occasion", DType: tensor.I32}}, tune: a.tune,
		}
		if t.outside() {
			s.occasion, s.tune = append(s.occasion, inquiryParams(target.Float())...), a.tuneAsking
		}
		return s, err
	}}
}

// adapter lets adaptation steer a kernel.
type adapter struct {
	adapt.Adaptation
	cfg    Config
	target bundle.Target
}

// Inputs describes the first step size and inverse mass matrix.
func (a adapter) Inputs() []tensor.Param {
	dim := a.target.Dim()
	in := a.Adaptation.Inputs(a.target.Float(), dim, a.cfg.full(dim))
	in[1].Name = "inverse_mass"
	return in
}

// firstStepSize is where the search for the first step size begins (Stan's nominal step size).
const firstStepSize = 1.0

// first returns the values of Inputs.
func (a adapter) first() ([]*tensor.Array, error) {
	in := a.Inputs()
	inverseMass, err := a.cfg.inverseMass(in[1].DType, in[1].Shape)
	return []*tensor.Array{tensor.ArrayOf(in[0].DType, nil, []float64{cmp.Or(a.cfg.StepSize, firstStepSize)}), inverseMass}, err
}

func (a adapter) Init(at kernels.Point, in []tensor.Value) adapt.State {
	s := a.Adaptation.Init(at.Position, []tensor.Value{in[0], adapt.Factor(in[1])})
	if a.cfg.steep() {
		s = a.FromGradient(s, at.Gradient)
	}
	return s
}

func (a adapter) Params(s adapt.State) kernels.Params {
	return kernels.Params{StepSize: s.StepSize, Metric: kernels.Metric{Factor: s.Factor, Form: s.Form()}}
}

func (a adapter) Update(s adapt.State, phase tensor.Value, t kernels.Transition) adapt.State {
	var next adapt.State
	if a.Pooled {
		next = a.UpdatePooled(s, phase, adapt.Transition{AcceptanceRate: t.AcceptanceRate, LogDensity: t.LogDensity, Position: t.Position, Gradient: t.Gradient, Diverging: t.Diverging})
	} else {
		next = a.Adaptation.Update(s, phase, t.AcceptanceRate, t.Position, t.Gradient)
	}
	if a.fixed() {
		next.StepSize = s.StepSize
	}
	return next
}

// early reports whether a step of warmup, bool[], is one in which each chain is alone before it knows the metric of all.
func (a adapter) early(phase tensor.Value) tensor.Value {
	if !a.Metric.EstimatedOnHost() {
		return tensor.In(phase, false)
	}
	return phase.Eq(int(adapt.WindowFirst)).Or(phase.Eq(int(adapt.WindowMoving)))
}

// fixed reports whether the step size is the user's and stays.
func (a adapter) fixed() bool { return a.cfg.StepSize > 0 }

// Occasions of the tune program, between the windows of warmup.
const (
	occasionStart  int32 = iota // before the first transition, or after a decision that asks for a search
	occasionSearch              // after a window that adapts the metric and ends with a search
	occasionMove                // after another window that adapts the metric
	occasionFinal               // after the last window
)

// tune returns the adaptation state after an occasion i32[]: the metric of a window that has ended, and the step size that
// suits it, or the averaged step size.
func (a adapter) tune(k rng.Key, e bundle.Env, at kernels.Point, s adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
	s = a.settle(s, in[0])
	if a.fixed() {
		return s, nil
	}
	return tensor.Cond(searches(in[0]),
		func() adapt.State {
			return a.Search(s, func(trial, stepSize tensor.Value) tensor.Value { return a.fall(k, a.target, e, at, s, trial, stepSize) })
		},
		func() adapt.State { return s }), nil
}

// settle is tune but for the search.
func (a adapter) settle(s adapt.State, occasion tensor.Value) adapt.State {
	if !a.Pooled || a.Metric.EstimatedOnHost() { // else Program.Decide has changed the state
		s = tensor.Cond(occasion.Eq(occasionSearch).Or(occasion.Eq(occasionMove)),
			func() adapt.State { return a.EndWindow(s) },
			func() adapt.State { return s })
	}
	if a.fixed() {
		return s
	}
	return tensor.Cond(occasion.Eq(occasionFinal),
		func() adapt.State { return a.Final(s) },
		func() adapt.State { return s })
}

// searches reports whether a step size is looked for on an occasion.
func searches(occasion tensor.Value) tensor.Value {
	return occasion.Eq(occasionStart).Or(occasion.Eq(occasionSearch))
}

// fall returns the fall of the energy over a trial of the search.
func (a adapter) fall(k rng.Key, t kernels.Target, e bundle.Env, at kernels.Point, s adapt.State, trial, stepSize tensor.Value) tensor.Value {
	key := k.With(rng.PurposeStepSize).At(trial)
	p := a.Params(s)
	p.StepSize = stepSize
	return kernels.EnergyDecrease(key, t, e, p, at)
}

// inquiry is a search whose trials ask for rows that are outside of the program: a run of it makes one.
type inquiry struct {
	Search adapt.StepSizeSearch
	Open   tensor.Value // bool[]: there is another trial
	Values tensor.Value // f[P], where that evaluates the target
}

// inquiryParams are what tuneAsking takes after the occasion: whether the environment has the answer to the question of the last run, and the
// adapt.StepSizeSearch of that.
func inquiryParams(float tensor.DType) []tensor.Param {
	return []tensor.Param{
		{Name: "answered", DType: tensor.Bool}, {Name: "Search.StepSize", DType: float}, {Name: "Search.Trial", DType: tensor.I32},
		{Name: "Search.Up", DType: tensor.Bool}, {Name: "Search.Found", DType: tensor.Bool},
	}
}

// tuneAsking is tune for a target with rows outside of the program; an inquiry follows the state.
func (a adapter) tuneAsking(k rng.Key, e bundle.Env, at kernels.Point, s adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
	t, occasion, answered, q := a.target, in[0], in[1], adapt.StepSizeSearch{StepSize: in[2], Trial: in[3], Up: in[4], Found: in[5]}
	s = a.settle(s, occasion)
	search := tensor.Cond(answered,
		func() adapt.StepSizeSearch {
			return tensor.Cond(q.Continues(),
				func() adapt.StepSizeSearch { return a.Try(q, a.fall(k, t, e, at, s, q.Trial, q.StepSize)) },
				func() adapt.StepSizeSearch { return q })
		},
		func() adapt.StepSizeSearch { return a.BeginSearch(s) })
	next := kernels.EvaluationPoint(t, func(t kernels.Target) { a.fall(k, t, e, at, s, search.Trial, search.StepSize) })
	asks := searches(occasion)
	if a.fixed() {
		asks = tensor.In(asks, false)
	}
	out := tensor.Cond(asks,
		func() adapt.State { return a.EndSearch(s, search) },
		func() adapt.State { return s })
	return out, tensor.Flatten(inquiry{search, asks.And(search.Continues()), kernels.ExternalInputs(t, e, next)})
}
