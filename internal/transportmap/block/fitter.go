package block

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file fits a block map to the draws of its pilot chains.

const (
	// maxSteps bounds the leapfrog steps per draw.
	maxSteps = 32
	// The affine map is refitted every metricRounds, to at most keptRounds. The quadratic is fitted to quadraticDraws.
	metricRounds, keptRounds, quadraticDraws = 2, 12, 64
)

// fitter holds a block map while it is fitted. Its pilot chains move in (t, z), or in the model's coordinates before the
// first fit.
type fitter struct {
	*cutModel
	run               *bundle.Reduced
	fit               *quadratic
	forward, backward *compiled.Session
	skews             []skew
	metric            *affineMap
	chains            *pilot.Chains

	target    float64                          // the run's acceptance rate
	given     [][]float64                      // Options.Starts, in the chains' coordinates
	inModes   bool                             // Options.InModes
	thorough  bool                             // Options.Thorough, or the map has been refitted
	originals int                              // the first superchains, which are no copies
	far       []audit.Candidate                // the latest farMasses
	survey    *survey                          // nil unless it has ended the pilot
	afford    func(*transportmap.Result) error // Options.Afford
	budget    func(stiffness float64) int      // Options.BlockBudget
	progress  func(share float64)              // Options.Progress
	done      int                              // the work so far: see advance
}

func newFitter(model *cutModel, run *bundle.Reduced, o transportmap.Options) *fitter {
	c := &fitter{cutModel: model, run: run, afford: o.Afford, budget: o.BlockBudget, progress: o.Progress, inModes: o.InModes, thorough: o.Thorough}
	for _, position := range o.Starts {
		c.given = append(c.given, model.polar.fromModel(slices.Clone(position)))
	}
	c.chains = pilot.New(c.Density, c.Random, func(d *marginal.Density) func([]float64) pilot.State { return c.On(d).state })
	c.target = cmp.Or(o.TargetAccept, runAcceptance)
	c.chains.Target = min(c.target, pilotAcceptance)
	c.chains.KeptRounds = keptRounds
	return c
}

// state evaluates the density.
func (c *fitter) state(q []float64) pilot.State {
	if c.fit == nil {
		return c.unmapped(q)
	}
	c.Count++
	v, slopes, bends := slices.Clone(q), make([]float64, len(c.skews)), make([]float64, len(c.skews))
	for k, s := range c.skews {
		v[k], slopes[k], bends[k] = s.at(q[k])
	}
	out := c.Call(c.forward, []int{1, len(q), len(q)}, v)
	s := pilot.State{Q: q, Gradient: out[1], Value: out[0][0], Position: out[2]}
	for k, slope := range slopes {
		s.Gradient[k], s.Value = float64(s.Gradient[k]*slope)+bends[k]/slope, s.Value+numeric.Log(slope)
	}
	return s
}

// unmapped evaluates the density of a position.
func (c *fitter) unmapped(position []float64) pilot.State {
	c.Count++
	out := c.Call(c.Full, []int{1, len(position)}, position)
	return pilot.State{Q: position, Gradient: out[1], Value: out[0][0], Position: position}
}

// firstMetric returns a diagonal map from the curvature in each element of θ, for the states are not yet spread out.
func (c *fitter) firstMetric() *affineMap {
	m := newAffineMap(len(c.chains.States[0].Q), len(c.globals))
	for k, curvature := range marginal.Parallel(c, len(c.globals), func(c *fitter, k int) float64 {
		at := c.chains.Window[k%len(c.chains.Window)]
		return math.Abs(c.state(vec.Moved(at.Q, k, scaleStep)).Gradient[k]-at.Gradient[k]) / scaleStep
	}) {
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

func (c *fitter) setMetric(m *affineMap) {
	c.metric = m
	c.chains.Metric = m
}

// adapt makes a phase's rounds, in which the affine map and the step size are adapted.
func (c *fitter) adapt(p phase) {
	c.chains.MaxSteps = p.steps
	for r := 1; r <= p.rounds && c.Err == nil; r++ {
		c.chains.Adapt(1 / math.Sqrt(float64(max(1, r-metricRounds))))
		c.advance(1)
		if r%metricRounds == 0 {
			c.setMetric(c.metric.refit(c.Pool, c.typical(2*len(c.chains.Window)/3), false, p.lowRank && r == p.rounds))
		}
	}
	c.chains.MaxSteps = maxSteps
}

// typical returns those of the latest states that are not far below the best. A straggler would spoil a fit.
func (c *fitter) typical(count int) []pilot.State {
	latest := slices.Clone(c.chains.Window[max(0, len(c.chains.Window)-count):])
	values := make([]float64, len(latest))
	for i, s := range latest {
		values[i] = s.Value
	}
	slices.Sort(values)
	least := min(values[len(values)*7/8]-pilot.StragglerGap(len(latest[0].Q)), values[len(values)*3/4])
	return slices.DeleteFunc(latest, func(s pilot.State) bool { return s.Value < least })
}

func positionsOf(states []pilot.State) (positions [][]float64) {
	for _, s := range states {
		positions = append(positions, s.Position)
	}
	return positions
}

// remap fits the map to the latest states, and moves those and the chains to its coordinates. Where the outer density
// is quadratic, only the centre of θ changes the fit, and it is kept unless the phase recentres.
func (c *fitter) remap(p phase) error {
	states := c.typical(p.draws)
	isFirst, columns := c.stages == nil, transpose(positionsOf(states))
	skews := slices.Repeat([]skew{{b: 1}}, len(c.globals))
	if scales := c.scales(); len(states) >= lowRankDraws {
		skews = marginal.Collect(c, len(c.globals), func(c *fitter, k int) skew {
			if slices.Contains(scales, k) {
				return c.fitScaleSkew(k, states, columns[c.globals[k]])
			}
			return fitSkew(columns[c.globals[k]])
		})
	}
	if p.recentres || !c.quadratic {
		if err := c.refit(states); err != nil {
			return err
		}
	}
	c.skews = skews
	c.advance(remapWork)
	c.chains.Window = slices.DeleteFunc(c.moved(states), func(s pilot.State) bool { return !s.IsFinite() })
	moved := c.moved(c.chains.States)
	if len(c.chains.Window) < 2 || slices.ContainsFunc(moved, func(s pilot.State) bool { return !numeric.IsFinite(s.Value) }) {
		return cmp.Or(c.Err, transportmap.ErrConditional)
	}
	c.chains.States = moved
	if isFirst {
		c.setMetric(c.firstMetric())
		c.chains.Window = nil
		return c.Err
	}
	first := newAffineMap(len(columns), len(c.globals)).refit(c.Pool, c.chains.Window, true, false)
	c.setMetric(first.refit(c.Pool, c.chains.Window, false, p.lowRank))
	return c.Err
}

// refit fits the quadratic to some of the states. The first fit finds the structure.
func (c *fitter) refit(states []pilot.State) error {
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
func (c *fitter) moved(states []pilot.State) []pilot.State {
	return marginal.Collect(c, len(states), func(c *fitter, i int) pilot.State {
		v := c.Call(c.backward, []int{len(states[i].Position)}, states[i].Position)[0]
		for k, skew := range c.skews {
			v[k] = skew.invert(v[k])
		}
		return c.state(v)
	})
}

// load makes the programs those of a quadratic. The first one compiles them.
func (c *fitter) load(fit *quadratic) error {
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
	c.forward = c.OpenChanged("block map", c.run, arrays, func(env bundle.Env, v tensor.Value) (tensor.Value, func(_, _ tensor.Value) []tensor.Value) {
		forward := func(v tensor.Value) (position, logDet tensor.Value) {
			position, logDet, _ = fit.traceToModel(env, v)
			return position, logDet
		}
		position, logDet, polar := fit.traceToModel(env, v)
		return position, func(logDensity, gradient tensor.Value) []tensor.Value {
			return []tensor.Value{logDensity.Add(logDet), c.pullBack(forward, v, gradient), polar}
		}
	})
	columns := slices.Concat(c.run.Columns, arrays)
	backward, err := marginal.TraceWith("block map", c.run.LogDensity.In[:1], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		v, _ := fit.traceMap(env, args[0], true)
		return []tensor.Value{v}
	})
	if c.Err = cmp.Or(c.Err, err); c.Err == nil {
		c.backward = c.Open(backward, columns)
	}
	c.fit = fit
	return c.Err
}

// trace returns the map, with initial points for the given number of chains.
func (c *fitter) trace(chains int) (*transportmap.Map, error) {
	starts := c.chains.Ends(chains)
	for i, v := range starts {
		starts[i] = c.metric.invert(v)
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
		return []tensor.Value{c.pullBack(func(q tensor.Value) (_, _ tensor.Value) { return forward(env, q) }, args[0], args[1])}
	})
}

func (c fitter) On(d *marginal.Density) *fitter {
	c.cutModel = c.cutModel.On(d)
	return &c
}
