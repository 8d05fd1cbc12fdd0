package svi

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Loss names the objective and its gradient estimator.
type Loss string

// The losses.
const (
	// Trace is the negative ELBO with the total derivative of each draw's log weight, like NumPyro's Trace_ELBO.
	Trace Loss = "trace"
	// Path is the same objective with the path derivative estimator. It drops the score term, whose mean is 0, so the
	// gradient noise vanishes as the guide approaches the posterior. It needs a Scored guide. Source: Roeder, Wu &
	// Duvenaud (2017), "Sticking the landing".
	Path Loss = "path"
	// Renyi is the negative bound of Li & Turner (2016), "Rényi divergence variational inference", equation 5. With
	// Alpha = 0 it is the importance weighted (IWAE) bound.
	Renyi Loss = "renyi"

	// The remaining losses are for custom guides: see bundle.Loss.
	MeanField = Loss(bundle.MeanFieldLoss)
	Graph     = Loss(bundle.GraphLoss)
	Enum      = Loss(bundle.EnumLoss)
)

// Losses returns all valid losses.
func Losses() []Loss { return []Loss{Path, Trace, Renyi, MeanField, Graph, Enum} }

// Ascent fits a guide by stochastic gradient ascent on the ELBO. It skips steps whose loss or gradient is not finite.
type Ascent struct {
	Guide Guide
	Frame Frame // the coordinates in which the guide is fitted
	// Scout is the initialiser: a single-path Pathfinder that finds the frame. If nil, the frame is Normal(start, 1).
	Scout *Pathfinder
	// Points are the coordinates with a point estimate. If there are any, the frame must be diagonal, and it only
	// scales their steps.
	Points []int

	Loss      Loss
	Alpha     float64 // order of the Renyi bound; not 1
	Particles int     // draws per step

	Optimiser Optimiser
	Rate      float64 // initial learning rate
	Clip      float64 // maximum gradient norm; 0 disables clipping
	Tame      bool    // adaptive gradient clipping: see adaptiveClip
	Cycles    bool    // cyclical annealing of the gradient, which helps Stein particles reach other modes
	Schedule  Schedule
	Steps     int     // number of steps; with Plateau, the maximum
	Window    int     // initial number of steps over which the loss is averaged
	Gain      float64 // minimum decrease of the loss between windows, beyond its noise
}

// A guide starts narrower than the posterior, where gradients are well behaved. Its initial scale is 0.5 if Pathfinder
// has estimated the posterior's scales, and otherwise NumPyro's default.
const (
	pathfinderScale = 0.5
	defaultScale    = 0.1
)

// divergenceMargin is the rise in the loss, per coordinate and for at least that many coordinates, at which a guide
// counts as diverged.
const divergenceMargin = 10

// AscentState is the state of Ascent.
type AscentState struct {
	Course   Progress
	Scout    PathState    // the initialiser's state; absent without one
	Climbing tensor.Value // bool[]: initialisation is finished

	Frame, Params tensor.Value
	Noise         tensor.Value // f[D], the noise behind Course.Next
	Moments       Moments
	Particles     ParticleSums // absent with one draw per step
	Watch         LossMonitor
	Sum           tensor.Value // sum of Params over the window; Plateau only
}

// Status returns the progress of the fit.
func (s AscentState) Status() Progress { return s.Course }

func (a Ascent) rule() rule { return a.Optimiser.of(arraysOf(a.Guide)) }

// Alone reports whether the guide evaluates the density itself.
func (a Ascent) Alone() bool {
	g, ok := a.Guide.(estimator)
	return ok && g.alone()
}

// Init returns the initial state.
func (a Ascent) Init(position tensor.Value) AscentState {
	params := filled(position, 0, a.Guide.Size())
	s := AscentState{
		Course: newProgress(position), Climbing: tensor.In(position, false), Frame: a.Frame.around(position), Params: params, Noise: tensor.ZerosLike(position),
		Moments: a.rule().Init(params), Watch: newLossMonitor(position, a.Window),
	}
	if _, own := a.Guide.(Custom); own {
		s.Frame = a.Frame.around(s.Noise) // the origin
	}
	if a.Scout != nil {
		s.Scout = a.Scout.Init(position)
	}
	if a.Particles > 1 {
		s.Particles = noParticles(params)
	}
	if a.Schedule == Plateau {
		s.Sum = params
	}
	return s
}

// Tell advances the initialiser or the optimiser, and draws the next particle.
func (a Ascent) Tell(k rng.Key, at Evaluation, s AscentState) AscentState {
	now := func(s AscentState) framed {
		return framed{a.Frame, a.Guide}.bind(drawContext{env: at.Env, key: k.Fold(2), particle: s.Particles.Count, at: at.At}, s.Frame)
	}
	here := a
	here.Guide = now(s).guide
	s = tensor.Cond(s.Climbing, func() AscentState { return here.accumulate(at, s) }, func() AscentState { return here.initialize(k, at, s) })
	if a.Alone() {
		return s
	}
	return tensor.Cond(s.Climbing, func() AscentState {
		s := s
		s.Noise = k.Normal(a.Frame.Dim)
		s.Course.Next, _ = now(s).draw(s.Frame, s.Params, s.Noise)
		return s
	}, func() AscentState { return s })
}

// initialize advances the search for the frame, and sets the guide's initial parameters when that ends.
func (a Ascent) initialize(k rng.Key, at Evaluation, s AscentState) AscentState {
	if a.Scout == nil {
		s.Params, s.Climbing = a.Guide.Init(k.Fold(0), defaultScale), s.Climbing.Not()
		return s
	}
	if a.Alone() {
		at.LogDensity, at.Gradient = at.At(s.Course.Next)
	}
	s.Scout = a.Scout.Tell(k.Fold(1), at, s.Scout)
	s.Course.Next, s.Climbing = s.Scout.Course.Next, s.Scout.Course.Done
	return tensor.Cond(s.Climbing, func() AscentState {
		s := s
		_, mean, factor := a.Scout.frame().parts(s.Scout.Found.Squeeze(0))
		s.Frame, s.Params = a.Frame.of(mean, factor), a.Guide.Init(k.Fold(0), pathfinderScale)
		if len(a.Points) > 0 {
			s.Frame = s.Frame.Set(s.Frame.At(0).Sub(elements(factor.Root, a.Points).Log().Sum()), 0)
		}
		return s
	}, func() AscentState { return s })
}

// elboGradient returns the log weight of the particle at Course.Next, and an estimate of the gradient of its
// expectation with respect to the parameters.
func (a Ascent) elboGradient(at Evaluation, s AscentState) (logWeight, gradient tensor.Value) {
	logDet, _, factor := a.Frame.parts(s.Frame)
	if a.Alone() {
		logWeight, gradient = a.Guide.(estimator).estimate(s.Params)
		return logWeight.Add(logDet), gradient
	}
	pull := factor.TransposedTimes(at.Gradient)
	_, logDensity := a.Guide.Draw(s.Params, s.Noise)
	logWeight = at.LogDensity.Sub(logDensity).Add(logDet)
	if own, ok := a.Guide.(Custom); ok {
		return logWeight, own.gradient(s.Params, s.Noise, pull)
	}
	if a.Loss == Path {
		pull = pull.Sub(a.Guide.(Scored).Score(s.Params, s.Noise))
	}
	_, gradient = grad.Of(func(params tensor.Value) tensor.Value {
		draw, logDensity := a.Guide.Draw(params, s.Noise)
		if a.Loss == Path {
			return draw.Mul(pull).Sum()
		}
		return draw.Mul(pull).Sum().Sub(logDensity)
	}, s.Params)
	return logWeight, gradient
}

// accumulate adds a particle, and takes an optimiser step after the last one.
func (a Ascent) accumulate(at Evaluation, s AscentState) AscentState {
	logWeight, gradient := a.elboGradient(at, s)
	if a.Particles == 1 {
		return a.step(logWeight.Neg(), gradient, s)
	}
	power := 0.0
	if a.Loss == Renyi {
		power = 1 - a.Alpha
	}
	s.Particles = s.Particles.add(logWeight, gradient, power)
	return tensor.Cond(s.Particles.Count.Ge(a.Particles), func() AscentState {
		s := s
		bound, gradient := s.Particles.bound(power)
		s.Particles = noParticles(s.Params)
		return a.step(bound.Neg(), gradient, s)
	}, func() AscentState { return s })
}

// step moves the parameters along the gradient of the bound.
func (a Ascent) step(loss, gradient tensor.Value, s AscentState) AscentState {
	taken := loss.Add(gradient.Square().Sum()).IsFinite()
	s = tensor.Cond(taken, func() AscentState {
		s := s
		share, gradient := s.Course.Steps.Convert(loss.DType()).Div(a.Steps), gradient
		if a.Cycles {
			pull, last := cyclicalAnnealing(share)
			share, gradient = last, gradient.Mul(pull)
		}
		rate := a.Schedule.multiplier(share, s.Watch).Mul(a.Rate)
		direction := clipByNorm(updateDirection(a.Guide, s.Params, gradient), a.Clip)
		if a.Tame {
			direction = adaptiveClip(direction, s.Moments)
		}
		moments, step := a.rule().Step(s.Moments, direction, rate)
		s.Moments, s.Params = moments, s.Params.Add(scaleStep(a.Guide, step))
		if a.Schedule == Plateau {
			s.Sum = s.Sum.Add(s.Params)
		}
		return s
	}, func() AscentState { return s })
	c := &s.Course
	c.Loss, c.Steps, c.Skipped, s.Watch = loss, c.Steps.Add(1), c.Skipped.Add(taken.Not().Convert(tensor.I32)), s.Watch.add(loss, taken)
	c.Done = c.Steps.Ge(a.Steps)
	return tensor.Cond(s.Watch.Steps.Ge(s.Watch.Length), func() AscentState { return a.endWindow(s) }, func() AscentState { return s })
}

// endWindow tests for convergence at the end of a window. Reducing the rate late costs little, so a decrease of one
// standard error keeps it, whereas reporting a fit as unconverged takes three. A diverged guide gets no gradients that
// lead back, so it restarts in its frame with a lower rate.
func (a Ascent) endWindow(s AscentState) AscentState {
	w, c := s.Watch, &s.Course
	some := w.Count.Gt(0)
	if a.Schedule != Plateau {
		c.Settled, s.Watch = some.And(w.improved(3, a.Gain).Not()), w.nextWindow()
		return s
	}
	s.Watch = w.reduceOnPlateau(w.improved(1, a.Gain)).nextWindow()
	if a.Tame && a.Scout != nil {
		lost := w.diverged(c.Loss, divergenceMargin*float64(max(divergenceMargin, a.Frame.Dim)))
		s.Watch = tensor.Cond(lost, func() LossMonitor { return w.restart() }, func() LossMonitor { return s.Watch })
		s.Params = tensor.Select(lost, a.Guide.Init(fixedKey(lost), pathfinderScale), s.Params)
	}
	over := s.Watch.Cuts.Gt(cuts)
	c.Settled, c.Done = over.And(some), c.Done.Or(over)
	s.Params, s.Sum = tensor.Select(c.Settled, s.Sum.Div(w.Count), s.Params), tensor.ZerosLike(s.Sum)
	s.Moments = a.rule().Init(s.Params) // large early gradients would slow Adam for thousands of steps
	return s
}

// Fitted returns the frame's parameters followed by the guide's.
func (a Ascent) Fitted(s AscentState) tensor.Value { return ravel(s.Frame, s.Params) }

// Map returns the guide composed with its frame.
func (a Ascent) Map() Map { return framed{a.Frame, a.Guide} }

// ParticleSums accumulates the draws of one step. Each is weighted by a power of its importance weight, relative to the
// largest.
type ParticleSums struct {
	Count    tensor.Value // i32[]
	Largest  tensor.Value // f[], log of the largest weight; at power 0, the sum of the log weights
	Total    tensor.Value // f[]
	Gradient tensor.Value // f[P]
}

func noParticles(params tensor.Value) ParticleSums {
	return ParticleSums{tensor.In(params, int32(0)), filled(params, 0), filled(params, 0), tensor.ZerosLike(params)}
}

func (p ParticleSums) add(logWeight, gradient tensor.Value, power float64) ParticleSums {
	if power == 0 {
		return ParticleSums{p.Count.Add(1), p.Largest.Add(logWeight), p.Total.Add(1), p.Gradient.Add(gradient)}
	}
	x, before := logWeight.Mul(power), tensor.Select(p.Count.Gt(0), p.Largest, math.Inf(-1))
	largest := x.Max(before)
	old, weight := before.Sub(largest).Exp(), x.Sub(largest).Exp()
	return ParticleSums{p.Count.Add(1), largest, p.Total.Mul(old).Add(weight), p.Gradient.Mul(old).Add(gradient.Mul(weight))}
}

// bound returns the estimate of the ELBO or the Rényi bound, and its gradient.
func (p ParticleSums) bound(power float64) (bound, gradient tensor.Value) {
	gradient = p.Gradient.Div(p.Total)
	if power == 0 {
		return p.Largest.Div(p.Total), gradient
	}
	return p.Largest.Add(p.Total.Div(p.Count.Convert(p.Total.DType())).Log()).Div(power), gradient
}
