package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// WindowStats are the statistics that a chain accumulates during a window for a pooled decision.
type WindowStats struct {
	Positions      Welford      // with variances or a full covariance
	Gradients      Welford      // absent unless the metric needs them
	LogDensity     Welford      // of f[]
	AcceptanceRate tensor.Value // f[], sum
	Divergences    tensor.Value // f[], count; present only if the metric is EstimatedOnHost
	// Along, f[], is the sum of dot products of centred positions and gradients; present with Divergences.
	Along  tensor.Value
	Recent RecentDraws // present only with MetricLowRankDiagonal
}

// Transition describes a transition: its acceptance rate f[] in [0, 1], the log density f[], position f[D] and gradient
// f[D] of the new state, and whether it diverged, bool[].
type Transition struct{ AcceptanceRate, LogDensity, Position, Gradient, Diverging tensor.Value }

// newWindowStats returns empty statistics for positions like position, f[D].
func (a Adaptation) newWindowStats(position tensor.Value) WindowStats {
	zero := tensor.In(position, tensor.Zeros(position.DType()))
	positions, gradients := a.Metric.find().observe(position)
	o := WindowStats{Positions: positions, Gradients: gradients, LogDensity: newWelford(zero, false), AcceptanceRate: zero}
	if a.Metric.EstimatedOnHost() {
		o.Divergences, o.Along = zero, zero
	}
	if a.Metric == MetricLowRankDiagonal {
		o.Recent = noRecent(position)
	}
	return o
}

// with adds a transition.
func (o WindowStats) with(x Transition) WindowStats {
	mean := o.Positions.Mean
	if o.Recent.Positions.IsValid() {
		o.Recent = o.Recent.with(o.Positions.Count, x.Position, x.Gradient)
	}
	o.Positions = o.Positions.Update(x.Position)
	if o.Gradients.Count.IsValid() {
		o.Gradients = o.Gradients.Update(x.Gradient)
	}
	o.LogDensity = o.LogDensity.Update(x.LogDensity)
	o.AcceptanceRate = o.AcceptanceRate.Add(x.AcceptanceRate)
	if o.Divergences.IsValid() {
		o.Divergences = o.Divergences.Add(x.Diverging.Convert(o.Divergences.DType()))
		o.Along = o.Along.Add(x.Position.Sub(mean).Mul(x.Gradient.Sub(o.Gradients.Mean)).Sum())
	}
	return o
}

// UpdatePooled replaces Update if Adaptation.Pooled is set. In a WindowOpening a diagonal metric is updated after each
// of the chain's draws. Later the metric is fixed between decisions, and from WindowRound on so is the step size.
func (a Adaptation) UpdatePooled(s State, kind tensor.Value, x Transition) State {
	if a.Metric.EstimatedOnHost() {
		s = a.adaptIndependently(s, kind, x)
	}
	step := stepUpdate{s.Step, s.StepSize}
	step = tensor.Cond(kind.Ge(int(WindowRound)),
		func() stepUpdate { return step },
		func() stepUpdate {
			final := tensor.In(kind, false)
			if a.Metric.EstimatedOnHost() {
				final = kind.Ge(int(WindowPooled)).And(s.Apart.Not())
			}
			next, size := a.Step.Update(step.Step, final, x.AcceptanceRate)
			return stepUpdate{next, size}
		})
	s.Step, s.StepSize = step.Step, step.StepSize
	before := s.Window
	s.Window = tensor.Cond(kind.Ge(int(WindowOpening)),
		func() WindowStats { return before.with(x) },
		func() WindowStats { return before })
	if m, ok := a.Metric.find().(onlineMetric); ok {
		seen, factor := s.Window, s.Factor
		s.Factor = tensor.Cond(kind.Eq(int(WindowOpening)),
			func() tensor.Value { return m.estimate(factor, seen.Positions, seen.Gradients) },
			func() tensor.Value { return factor })
	}
	return s
}

// stepUpdate holds the Values that dual averaging changes.
type stepUpdate struct {
	Step     StepState
	StepSize tensor.Value
}

// adaptIndependently updates the chain's own metric in a WindowFirst or WindowMoving, or while the chain is Apart.
func (a Adaptation) adaptIndependently(s State, kind tensor.Value, x Transition) State {
	old := metricState{s.Moments, s.Factor}
	l := tensor.Cond(kind.Eq(int(WindowFirst)).Or(kind.Eq(int(WindowMoving))).Or(s.Apart),
		func() metricState { return a.chainMetric().update(old, x.Position, x.Gradient) },
		func() metricState { return old })
	s.Moments, s.Factor = l.Moments, l.Factor
	return s
}
