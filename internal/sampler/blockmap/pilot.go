package blockmap

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs the chains to whose draws a block map is fitted.

const (
	pilotChains = 8
	// maxBlockSteps bounds the leapfrog steps per draw.
	maxBlockSteps = 32
	// After a trajectory with an acceptance probability below hopeless, each further one has steps that are shorter by the
	// factor retreat.
	hopeless, retreat = 0.01, 0.4
	// The affine map is refitted every metricRounds, to at most metricDraws. The quadratic is fitted to quadraticDraws.
	metricRounds, metricDraws, quadraticDraws = 4, 400, 64
)

// pilot is a set of chains in lockstep. Their states are in (t, z), or in the model's coordinates before the first fit.
type pilot struct {
	*cutModel
	run               *bundle.Reduced
	fit               *quadratic
	forward, backward *compiled.Session
	skews             []skew
	metric            *affineMap

	given        [][]float64 // Options.Starts, in the chains' coordinates
	inModes      bool        // Options.InModes
	chains       []transportmap.State
	originals    int                  // the first chains, which are no copies
	failures     []int                // for each chain, the latest trajectories that were hopeless
	window       []transportmap.State // recent states in the present coordinates, round by round
	far          []audit.Candidate    // the latest farMasses
	step, target float64
	afford       func(*transportmap.Result) error // Options.Afford
}

// state evaluates the density.
func (c *pilot) state(q []float64) transportmap.State {
	if c.Count++; c.fit == nil {
		out := c.Call(c.Full, []int{1, len(q)}, q)
		return transportmap.State{q, out[1], out[0][0], q}
	}
	v, slopes, bends := slices.Clone(q), make([]float64, len(c.skews)), make([]float64, len(c.skews))
	for k, s := range c.skews {
		v[k], slopes[k], bends[k] = s.at(q[k])
	}
	out := c.Call(c.forward, []int{1, len(q), len(q)}, v)
	s := transportmap.State{q, out[1], out[0][0], out[2]}
	for k, slope := range slopes {
		s.Gradient[k], s.Value = float64(s.Gradient[k]*slope)+bends[k]/slope, s.Value+numeric.Log(slope)
	}
	return s
}

// firstMetric returns a diagonal map from the curvature in each element of θ, for the states are not yet spread out.
func (c *pilot) firstMetric() *affineMap {
	m := newAffineMap(len(c.chains[0].Q), len(c.globals))
	for k := range c.globals {
		at := c.window[k%len(c.window)]
		curvature := math.Abs(c.state(vec.Moved(at.Q, k, scaleStep)).Gradient[k]-at.Gradient[k]) / scaleStep
		if c.transformed[k] || !(curvature > 0) {
			curvature = max(curvature, 1)
		}
		if k < len(m.root) {
			m.root[k][k] = 1 / math.Sqrt(curvature)
		} else {
			m.sd[k] = 1 / math.Sqrt(curvature)
		}
	}
	return m
}

type proposal struct {
	transportmap.State
	energyError float64
}

// tally describes some rounds.
type tally struct {
	divergences, troubles int // trajectories with an energy error beyond kernels.MaxEnergyError, and largeEnergyError
}

// advance makes one trajectory in each chain, limited to the given number of steps, and adapts the step size at the rate gain.
// If climbing, it always accepts a proposal that raises the log density by more than the dimension plus 20.
func (c *pilot) advance(steps int, gain float64, climbing bool, t *tally) {
	trajectories, uniforms := make([]transportmap.Trajectory, len(c.chains)), make([]float64, len(c.chains))
	for i, from := range c.chains {
		step := c.step
		for range min(c.failures[i], 12) - 1 {
			step *= retreat
		}
		trajectories[i], uniforms[i] = transportmap.NewTrajectory(c.Random, step, len(from.Q)), c.Float64()
	}
	rate, counted := 0.0, 0.0
	for i, end := range marginal.Collect(c, len(c.chains), func(c *pilot, i int) (end proposal) {
		end.State, end.energyError = trajectories[i].Run(c.chains[i], func(i int, _ transportmap.State) bool { return i < steps }, c.metric, c.state)
		return end
	}) {
		from, to, energyError := c.chains[i], end.State, end.energyError
		acceptance := numeric.Exp(min(0, -energyError))
		if uniforms[i] < acceptance || climbing && numeric.IsFinite(energyError) && to.Value > from.Value+float64(len(to.Q)+20) {
			c.chains[i] = to
		}
		if c.failures[i] < 2 { // the others' shorter steps say nothing about the common step size
			rate, counted = rate+acceptance, counted+1
		}
		if c.failures[i]++; acceptance >= hopeless || !climbing {
			c.failures[i] = 0
		}
		if energyError > transportmap.LargeEnergyError {
			t.troubles++
		}
		if energyError > kernels.MaxEnergyError {
			t.divergences++
		}
	}
	c.window = append(c.window, c.chains...)
	c.step = min(c.step*numeric.Exp(float64(gain*(rate/max(1, counted)-c.target))), transportmap.QuarterPeriod)
}

// adapt makes rounds in which the affine map and the step size are adapted.
func (c *pilot) adapt(rounds, steps int) {
	for r := 1; r <= rounds && c.Err == nil; r++ {
		c.advance(steps, 2/math.Sqrt(float64(max(1, r-metricRounds))), true, &tally{})
		if r%metricRounds == 0 {
			c.metric = c.metric.refit(c.typical(min(metricDraws, 2*len(c.window)/3)), false, r == rounds || r == 2*metricRounds)
		}
	}
}

// typical returns those of the latest states that are not far below the best. A straggler would spoil a fit.
func (c *pilot) typical(count int) []transportmap.State {
	latest := slices.Clone(c.window[max(0, len(c.window)-count):])
	values := make([]float64, len(latest))
	for i, s := range latest {
		values[i] = s.Value
	}
	slices.Sort(values)
	least := min(values[len(values)*7/8]-stragglerGap(len(latest[0].Q)), values[len(values)*3/4])
	return slices.DeleteFunc(latest, func(s transportmap.State) bool { return s.Value < least })
}

func positionsOf(states []transportmap.State) (positions [][]float64) {
	for _, s := range states {
		positions = append(positions, s.Position)
	}
	return positions
}

// remap fits the map to the latest states, and moves those and the chains to its coordinates. Where the outer density
// is quadratic, only the centre of θ changes the fit, and it is kept unless refit.
func (c *pilot) remap(count int, refit bool) error {
	states := c.typical(count)
	isFirst, columns := c.stages == nil, transpose(positionsOf(states))
	skews := slices.Repeat([]skew{{b: 1}}, len(c.globals))
	if scales := c.scales(); len(states) >= lowRankDraws {
		skews = marginal.Collect(c, len(c.globals), func(c *pilot, k int) skew {
			if slices.Contains(scales, k) {
				return c.fitScaleSkew(k, states, columns[c.globals[k]])
			}
			return fitSkew(columns[c.globals[k]])
		})
	}
	if refit || !c.quadratic {
		if err := c.refit(states); err != nil {
			return err
		}
	}
	c.skews = skews
	c.window = slices.DeleteFunc(c.moved(states), func(s transportmap.State) bool { return !s.IsFinite() })
	c.chains = c.moved(c.chains)
	if len(c.window) < 2 || slices.ContainsFunc(c.chains, func(s transportmap.State) bool { return !numeric.IsFinite(s.Value) }) {
		return cmp.Or(c.Err, transportmap.ErrConditional)
	}
	if isFirst {
		c.metric, c.window = c.firstMetric(), nil
		return c.Err
	}
	c.metric = newAffineMap(len(columns), len(c.globals)).refit(c.window, true, false)
	c.metric = c.metric.refit(c.window, false, true)
	return c.Err
}

// refit fits the quadratic to some of the states. The first fit finds the structure.
func (c *pilot) refit(states []transportmap.State) error {
	var positions [][]float64 // spread over the chains and the rounds, the latest first
	for i := range min(len(states), quadraticDraws) {
		positions = append(positions, states[len(states)-1-i*(len(states)/quadraticDraws|1)%len(states)].Position)
	}
	points := c.probePoints(positions)
	if c.stages == nil {
		if err := c.analyse(points); err != nil {
			return err
		}
	}
	fit := c.fitQuadratic(points)
	if fit == nil {
		return cmp.Or(c.Err, transportmap.ErrConditional)
	}
	return c.load(fit)
}

// moved returns the states of the same positions in the present coordinates.
func (c *pilot) moved(states []transportmap.State) []transportmap.State {
	return marginal.Collect(c, len(states), func(c *pilot, i int) transportmap.State {
		v := c.Call(c.backward, []int{len(states[i].Position)}, states[i].Position)[0]
		for k, skew := range c.skews {
			v[k] = skew.invert(v[k])
		}
		return c.state(v)
	})
}

// load makes the programs those of a quadratic. The first one compiles them.
func (c *pilot) load(fit *quadratic) error {
	arrays := fit.arrays()
	if c.fit != nil {
		for i, a := range arrays {
			at := 1 + len(c.run.Columns) + i
			c.PutAll(c.forward, at, a.Bytes)
			c.PutAll(c.backward, at, a.Bytes)
		}
		c.fit = fit
		return c.Err
	}
	columns := slices.Concat(c.run.Columns, arrays)
	open := func(body func(env bundle.Env, v tensor.Value) []tensor.Value) *compiled.Session {
		f, err := marginal.TraceWith("block map", c.run.LogDensity.In[:1], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value { return body(env, args[0]) })
		if c.Err = cmp.Or(c.Err, err); c.Err != nil {
			return nil
		}
		return c.Open(f, columns)
	}
	c.forward = open(func(env bundle.Env, v tensor.Value) []tensor.Value {
		forward := func(v tensor.Value) (position, logDet tensor.Value) {
			position, logDet, _ = fit.traceToModel(env, v)
			return position, logDet
		}
		position, logDet, polar := fit.traceToModel(env, v)
		out := env.Apply(c.run.LogDensity, position)
		return []tensor.Value{out[0].Add(logDet), marginal.PullBack(forward, v, out[1]), polar}
	})
	c.backward = open(func(env bundle.Env, position tensor.Value) []tensor.Value {
		v, _ := fit.traceMap(env, position, true)
		return []tensor.Value{v}
	})
	c.fit = fit
	return c.Err
}

// trace returns the map. Each chain of the run starts from a state of another pilot chain, as long as there is one.
func (c *pilot) trace(chains int) (*transportmap.Map, error) {
	var starts [][]float64
	for i := range min(max(pilotChains, chains), transportmap.MaxStarts) {
		starts = append(starts, c.metric.invert(c.window[len(c.window)-pilotChains*(1+4*(i/pilotChains))+i%pilotChains].Q))
	}
	own := slices.Concat(c.fit.arrays(), constantArrays(c.metric, c.skews), []dataset.Column{dataset.ColumnOf(transportmap.ColumnPrefix+transportmap.StartsColumn, vec.Matrix(starts))})
	forward := func(env bundle.Env, q tensor.Value) (position, logDet tensor.Value) {
		v, constant := traceConstant(env, c.metric, len(c.globals), q)
		position, logDet, _ = c.fit.traceToModel(env, v)
		return position, logDet.Add(constant)
	}
	return transportmap.New(c.run, own, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		position, logDet := forward(env, args[0])
		return []tensor.Value{position, logDet}
	}, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		return []tensor.Value{marginal.PullBack(func(q tensor.Value) (_, _ tensor.Value) { return forward(env, q) }, args[0], args[1])}
	})
}

func (c pilot) On(d *marginal.Density) *pilot {
	c.cutModel = c.cutModel.On(d)
	return &c
}
