package kernels

import (
	"cmp"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MixedHMC is HMC that updates discrete elements within the trajectory, so that the continuous elements can adjust to
// them before the final Metropolis test. That test involves only the energy errors of the leapfrog steps. Sources: Zhou
// (2020), "Mixed Hamiltonian Monte Carlo for mixed discrete and continuous variables"; NumPyro, MixedHMC. Each discrete
// update has its own Metropolis test instead of a kinetic energy, as in Zhou (2022), "Metropolis augmented Hamiltonian
// Monte Carlo".
//
// The updates are evenly spaced with a random offset, and cycle through the elements from a random start in a random
// direction, so the reverse order is equally likely. As in Gibbs, the HMC position has standard normal placeholders for
// the discrete elements.
type MixedHMC struct {
	HMC      HMC
	Discrete Discrete
	Spans    []Span // of the discrete elements
	// Updates is the number of single-element updates per trajectory. The default, 0, means one per element.
	Updates int
}

// MixedState is the state of MixedHMC.
type MixedState struct {
	HMC      HMCState      // StartEnergy is offset by the energy changes of the discrete updates
	Discrete DiscreteState // at the trajectory's end
	Position tensor.Value  // f[D], the full position

	Update    tensor.Value // i32[], updates made
	Offset    tensor.Value // f[], in (0, 1)
	Direction tensor.Value // i32[], increment of the element index
	Stale     tensor.Value // bool[]: an update has changed the gradient
	Steps     tensor.Value // i32[], evaluations
}

// Current returns the HMC point, which is what warmup adapts to.
func (s MixedState) Current() Point { return s.HMC.Chain }

// Kept returns the position to store as the draw.
func (s MixedState) Kept() tensor.Value { return s.Position }

func (c MixedHMC) block() Block { return Block{Spans: c.Spans} }

// conditionOn returns the environment that fixes the discrete elements at their values in position.
func (c MixedHMC) conditionOn(e bundle.Env, position tensor.Value) bundle.Env {
	if e.Held.IsValid() { // within Gibbs, which already holds them fixed
		e.Held = c.block().into(e.Held, c.block().of(position))
		return e
	}
	e.Held, e.Holds = position, tracedMask(position, c.block())
	return e
}

// Given returns the environment that conditions the target on the discrete elements.
func (c MixedHMC) Given(e bundle.Env, s MixedState) bundle.Env { return c.conditionOn(e, s.Position) }

// discreteConditional is the density of the discrete elements at a point of the trajectory.
type discreteConditional struct {
	whole    Target
	kernel   MixedHMC
	position tensor.Value
}

func (d discreteConditional) At(e bundle.Env, values tensor.Value) (logDensity, gradient tensor.Value) {
	if e.Held.IsValid() {
		logDensity, _ = d.whole.At(d.kernel.conditionOn(e, d.kernel.block().into(d.position, values)), d.position)
		return logDensity, tensor.ZerosLike(values)
	}
	// Avoid the select between two positions, which would stall until the new value is stored.
	logDensity, _ = d.whole.At(e, d.kernel.block().into(d.position, values))
	logDensity = logDensity.Sub(kinetic(d.kernel.block().of(d.position))) // the placeholders' density
	return logDensity, tensor.ZerosLike(values)
}

func (d discreteConditional) Dim() int { return len(d.kernel.Discrete.Values) }

// Init returns the state of a chain at a position.
func (c MixedHMC) Init(t Target, e bundle.Env, position tensor.Value) MixedState {
	given, count := c.conditionOn(e, position), tensor.In(position, int32(0))
	h := c.HMC.Init(t, given, tensor.Select(given.Holds, 1.0, position))
	return MixedState{
		HMC: h, Discrete: c.Discrete.Init(discreteConditional{t, c, position}, e, c.block().of(position)), Position: position,
		Update: count, Offset: h.Step, Direction: count, Stale: h.Diverging, Steps: count,
	}
}

// Refresh recomputes the log density and gradient.
func (c MixedHMC) Refresh(t Target, e bundle.Env, s MixedState) MixedState {
	s.HMC = c.HMC.Refresh(t, c.Given(e, s), s.HMC)
	return s
}

// Begin draws a momentum, and the order of the updates.
func (c MixedHMC) Begin(k rng.Key, t Target, e bundle.Env, p Params, s MixedState) MixedState {
	n, count := len(c.Discrete.Values), tensor.ZerosLike(s.Steps)
	s.HMC, s.Discrete = c.HMC.Begin(k, t, e, p, s.HMC), c.Discrete.Begin(k, t, e, p, s.Discrete)
	u := uniforms(k.With(rng.PurposeSwap), s.Offset)
	order := uniformInt(u[1], 2*n)
	s.Discrete.Chain.Position, s.Discrete.Chain.LogDensity, s.Discrete.Element = c.block().of(s.Position), s.HMC.Chain.LogDensity, order.Rem(n)
	s.Discrete.Count = s.Discrete.Count.Add(e.Warming.Convert(u[0].DType()))
	s.Offset, s.Direction = u[0], tensor.Select(order.Lt(n), count.Add(1), count.Add(n-1))
	s.Update, s.Stale, s.Steps = count, tensor.In(count, false), count
	return s
}

func (c MixedHMC) updates() int { return cmp.Or(c.Updates, len(c.Discrete.Values)) }

// Tick makes the discrete updates that are due, or continues the trajectory.
func (c MixedHMC) Tick(k rng.Key, t Target, e bundle.Env, p Params, s MixedState) (MixedState, tensor.Value) {
	float := func(n tensor.Value) tensor.Value { return n.Convert(s.Offset.DType()) }
	// Update i comes after ⌊(i + offset)·(all + 1) / updates⌋ of all leapfrog steps.
	due := float(s.HMC.Steps.Add(1)).Mul(c.updates()).Div(float(s.HMC.Steps.Add(s.HMC.Left).Add(1))).Sub(s.Offset).Ceil().Convert(tensor.I32)
	due = tensor.Select(s.HMC.Left.Le(0), c.updates(), due.Min(c.updates()))
	out := tensor.Cond(s.Update.Lt(due),
		func() tickResult[MixedState] {
			return tickResult[MixedState]{c.update(k, t, e, due, s), tensor.In(due, false)}
		},
		func() tickResult[MixedState] { return c.integrate(k, t, e, p, s) })
	return out.State, out.Done
}

// update makes one tick's share of the updates before index due.
func (c MixedHMC) update(k rng.Key, t Target, e bundle.Env, due tensor.Value, s MixedState) MixedState {
	type updating struct {
		Discrete DiscreteState
		Stale    tensor.Value
	}
	r, n, old := k.With(rng.PurposeProposal).Series(), len(c.Discrete.Values), s.Discrete
	last := due.Min(s.Update.Add(c.Discrete.perTick()))
	if longest, _ := c.Discrete.supports(); n == 1 && longest > 0 && cmp.Or(c.Discrete.Proposal, ProposeGibbs) == ProposeGibbs {
		s.Update, last = due.Sub(1), due // of repeated draws from one conditional, only the last matters
	}
	end := foriLoop(s.Update, last, updating{old, s.Stale}, func(i tensor.Value, x updating) updating {
		at, before := x.Discrete.Element, x.Discrete.Chain.Position.Row(x.Discrete.Element)
		d := c.Discrete.update(r.Part(i), discreteConditional{t, c, s.HMC.Moving.Position}, e, x.Discrete)
		next := at.Add(s.Direction)
		d.Element = tensor.Select(next.Ge(n), next.Sub(n), next)
		return updating{d, x.Stale.Or(d.Chain.Position.Row(at).Ne(before))}
	})
	s.HMC.StartEnergy = s.HMC.StartEnergy.Add(old.Chain.LogDensity.Sub(end.Discrete.Chain.LogDensity))
	s.Steps, s.Discrete, s.Update, s.Stale = s.Steps.Add(end.Discrete.Steps.Sub(old.Steps)), end.Discrete, last, end.Stale
	return s
}

// integrate makes a leapfrog step, and the Metropolis test after the last one. After updates that changed a value or
// ended the trajectory, the step has size zero and only refreshes the gradient.
func (c MixedHMC) integrate(k rng.Key, t Target, e bundle.Env, p Params, s MixedState) tickResult[MixedState] {
	h, rests := &s.HMC, s.Stale.Or(s.HMC.Left.Le(0))
	given := c.conditionOn(e, c.block().into(s.Position, s.Discrete.Chain.Position))
	moving, leaf := leapfrog(t, given, p.Metric, tensor.Select(rests, 0.0, h.Step), h.Moving)
	made := rests.Not().Convert(tensor.I32)
	h.Moving, h.Steps, h.Left = moving, h.Steps.Add(made), h.Left.Sub(made)
	s.Discrete.Chain.LogDensity, s.Stale, s.Steps = leaf.LogDensity, tensor.In(made, false), s.Steps.Add(1)
	done := h.Left.Le(0).And(s.Update.Ge(c.updates())).Or(leaf.Energy.IsFinite().Not())
	return tickResult[MixedState]{tensor.Cond(done,
		func() MixedState {
			s, energyError := s, leaf.Energy.Sub(h.StartEnergy)
			s.HMC.Accept, s.HMC.Diverging = acceptProb(energyError.Neg()), energyError.Le(MaxEnergyError).Not()
			takes := uniforms(k.With(rng.PurposeTrajectory), energyError)[0].Lt(s.HMC.Accept)
			s.HMC.Chain = either(takes, leaf, s.HMC.Chain)
			s.Position = tensor.Select(takes, tensor.Select(given.Holds, given.Held, leaf.Position), s.Position)
			return s
		},
		func() MixedState { return s }), done}
}

// End finishes the transition. Steps includes the evaluations of the discrete updates.
func (c MixedHMC) End(s MixedState) (MixedState, Info) {
	_, info := c.HMC.End(s.HMC)
	info.LogDensity, info.Steps = info.LogDensity.Add(kinetic(c.block().of(s.HMC.Chain.Position))), s.Steps
	return s, info
}
