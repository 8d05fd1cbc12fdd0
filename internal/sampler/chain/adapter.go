package chain

import (
	"cmp"

	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepAndMetric is the standard warmup, which adapts a step size and a mass matrix.
func stepAndMetric() warmupOf[adapt.State] {
	w := warmup{pools: true, check: func(c Config) error { return c.adaptation().Validate() }}
	return warmupOf[adapt.State]{w, func(t *tracer, target bundle.Target) (*tracedWarmup[adapt.State], error) {
		a := adapter{t.cfg.adaptation(), t.cfg, target, t.accelerator}
		first, err := a.initialValues()
		s := &tracedWarmup[adapt.State]{
			Adapter: a, first: first, windows: a.Windows(t.cfg.Warmup), hostView: func(s adapt.State) adapt.State { return s }, early: a.early,
			tuneInputs: []tensor.Param{{Name: "occasion", DType: tensor.I32}}, tune: a.tune,
		}
		if t.externalRows() {
			s.tuneInputs, s.tune = append(s.tuneInputs, externalSearchParams(target.Float())...), a.tuneExternal
		}
		return s, err
	}}
}

// adapter implements kernels.Adapter with package adapt.
type adapter struct {
	adapt.Adaptation
	cfg    Config
	target bundle.Target

	accelerator bool // see bundle.Env
}

// Inputs describes the initial step size and inverse mass matrix.
func (a adapter) Inputs() []tensor.Param {
	dim := a.target.Dim()
	in := a.Adaptation.Inputs(a.target.Float(), dim, a.cfg.denseInverseMass(dim))
	in[1].Name = "inverse_mass"
	return in
}

// initialStepSize is where the initial step size search starts (Stan's nominal step size).
const initialStepSize = 1.0

// initialValues returns the values of Inputs.
func (a adapter) initialValues() ([]*tensor.Array, error) {
	in := a.Inputs()
	inverseMass, err := a.cfg.inverseMass(in[1].DType, in[1].Shape)
	return []*tensor.Array{tensor.ArrayOf(in[0].DType, nil, []float64{cmp.Or(a.cfg.StepSize, initialStepSize)}), inverseMass}, err
}

func (a adapter) Init(at kernels.Point, in []tensor.Value) adapt.State {
	s := a.Adaptation.Init(at.Position, []tensor.Value{in[0], adapt.Factor(in[1])})
	if a.cfg.metricFromGradient() {
		s = a.FromGradient(s, at.Gradient)
	}
	return s
}

func (a adapter) Params(s adapt.State) kernels.Params { return lockstep.Params(s, a.accelerator) }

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

// early reports, bool[], whether a phase is early warmup, when a chain does not yet have the metric estimated from all
// chains.
func (a adapter) early(phase tensor.Value) tensor.Value {
	if !a.Metric.EstimatedOnHost() {
		return tensor.In(phase, false)
	}
	return phase.Eq(int(adapt.WindowFirst)).Or(phase.Eq(int(adapt.WindowMoving)))
}

// fixed reports whether the user has fixed the step size.
func (a adapter) fixed() bool { return a.cfg.StepSize > 0 }

// Events at which the tune program runs, between warmup windows.
const (
	eventStart  int32 = iota // before the first transition, or after a pooled decision that requests a search
	eventSearch              // after a window that adapts the metric and ends with a step size search
	eventWindow              // after any other window that adapts the metric
	eventFinal               // after the last window
)

// tune updates the adaptation state for an event, i32[]. After a window it sets the new metric and searches for a
// suitable step size; after the last one it sets the averaged step size.
func (a adapter) tune(k rng.Key, e bundle.Env, at kernels.Point, s adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
	s = a.applyEvent(s, in[0])
	if a.fixed() {
		return s, nil
	}
	return tensor.Cond(searches(in[0]),
		func() adapt.State {
			return a.Search(s, func(trial, stepSize tensor.Value) tensor.Value {
				return a.energyDecrease(k, a.target, e, at, s, trial, stepSize)
			})
		},
		func() adapt.State { return s }), nil
}

// applyEvent is tune without the step size search.
func (a adapter) applyEvent(s adapt.State, occasion tensor.Value) adapt.State {
	if !a.Pooled || a.Metric.EstimatedOnHost() { // otherwise Program.Decide has already updated the state
		s = tensor.Cond(occasion.Eq(eventSearch).Or(occasion.Eq(eventWindow)),
			func() adapt.State { return a.EndWindow(s) },
			func() adapt.State { return s })
	}
	if a.fixed() {
		return s
	}
	return tensor.Cond(occasion.Eq(eventFinal),
		func() adapt.State { return a.Final(s) },
		func() adapt.State { return s })
}

// searches reports whether an event includes a step size search.
func searches(occasion tensor.Value) tensor.Value {
	return occasion.Eq(eventStart).Or(occasion.Eq(eventSearch))
}

// energyDecrease evaluates one trial of the step size search.
func (a adapter) energyDecrease(k rng.Key, t kernels.Target, e bundle.Env, at kernels.Point, s adapt.State, trial, stepSize tensor.Value) tensor.Value {
	key := k.With(rng.PurposeStepSize).At(trial)
	p := a.Params(s)
	p.StepSize = stepSize
	return kernels.EnergyDecrease(key, t, e, p, at)
}

// externalSearch is a step size search on a target with external rows. Each run of the program makes one trial.
type externalSearch struct {
	Search adapt.StepSizeSearch
	Open   tensor.Value // bool[]: there is another trial
	Values tensor.Value // f[P], arguments of the external term for that trial
}

// externalSearchParams are the inputs of tuneExternal after the event: whether the environment holds the response to
// the previous run's request, and that run's adapt.StepSizeSearch.
func externalSearchParams(float tensor.DType) []tensor.Param {
	return []tensor.Param{
		{Name: "answered", DType: tensor.Bool}, {Name: "Search.StepSize", DType: float}, {Name: "Search.Trial", DType: tensor.I32},
		{Name: "Search.Up", DType: tensor.Bool}, {Name: "Search.Found", DType: tensor.Bool},
	}
}

// tuneExternal is tune for a target with external rows. It returns an externalSearch after the state.
func (a adapter) tuneExternal(k rng.Key, e bundle.Env, at kernels.Point, s adapt.State, in []tensor.Value) (adapt.State, []tensor.Value) {
	t, occasion, answered, q := a.target, in[0], in[1], adapt.StepSizeSearch{StepSize: in[2], Trial: in[3], Up: in[4], Found: in[5]}
	s = a.applyEvent(s, occasion)
	search := tensor.Cond(answered,
		func() adapt.StepSizeSearch {
			return tensor.Cond(q.Continues(),
				func() adapt.StepSizeSearch { return a.Try(q, a.energyDecrease(k, t, e, at, s, q.Trial, q.StepSize)) },
				func() adapt.StepSizeSearch { return q })
		},
		func() adapt.StepSizeSearch { return a.BeginSearch(s) })
	next := kernels.EvaluationPoint(t, func(t kernels.Target) { a.energyDecrease(k, t, e, at, s, search.Trial, search.StepSize) })
	asks := searches(occasion)
	if a.fixed() {
		asks = tensor.In(asks, false)
	}
	out := tensor.Cond(asks,
		func() adapt.State { return a.EndSearch(s, search) },
		func() adapt.State { return s })
	return out, tensor.Flatten(externalSearch{search, asks.And(search.Continues()), kernels.ExternalInputs(t, e, next)})
}
