package blockmap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

// This file fits and checks a block map.

// MaxElements bounds the parameters of a block map. Measuring its Jacobian takes a time that is quadratic in them.
const MaxElements = 20_000

const (
	blockAcceptance = 0.87
	// The elements of θ are the least normal and mix worst, so their trajectories are longer by the factor globalStretch.
	globalStretch = 1.2
	// checkRounds are made with a fixed map and step size. Their chains must have an R-hat below maxPilotRHat.
	checkRounds, maxPilotRHat = 32, 1.3
	// A map that fails narrowly is refitted once, and checked for secondCheckRounds.
	secondCheckRounds = 3 * checkRounds
	// Beyond separateRHat the chains are in different optima, and shorter steps would not bring them together.
	separateRHat = 6
)

// blockSchedule has, for each phase of the pilot, the latest draws that its map is fitted to, its rounds, and the most steps
// of a trajectory.
var blockSchedule = []struct{ draws, rounds, steps int }{{2 * pilotChains, 8, 6}, {40, 12, 10}, {80, 20, 16}, {192, 20, maxBlockSteps}}

var (
	errDisagree     = errors.New("the pilot chains did not agree")
	errSeparate     = fmt.Errorf("%w, and ended far apart", errDisagree)
	errPoorBlockMap = fmt.Errorf("the map needs more than %d leapfrog steps per draw", maxBlockSteps)
)

// Fit fits and checks the block map of a run in f64. It returns a Refusal if there is no good one, and in either case what
// the audit should know of its pilot chains. Its schedule bounds the gradients, so it has no budget.
func Fit(ctx context.Context, run *bundle.Reduced, cut *structure.Cut, o transportmap.Options) (_ *transportmap.Result, _ []audit.Candidate, err error) {
	polar, err := polarStructure(run)
	if err != nil {
		return nil, nil, err
	}
	d, err := marginal.Open(ctx, o.Engine, run, polar)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if closed := d.Close(); closed != nil {
			err = closed
		}
	}()
	d.AddThreads(o.Threads)
	d.Limit = math.MaxInt
	model, err := openBlockModel(d, run, cut, vec.Random{Stream: rng.NewStream(o.Seed, 0, 3, rng.PurposeInit, 0)})
	if err != nil {
		return nil, nil, err
	}
	c := &pilot{cutModel: model, run: run, target: cmp.Or(o.TargetAccept, blockAcceptance), afford: o.Afford, inModes: o.InModes}
	for _, position := range o.Starts {
		c.given = append(c.given, model.polar.fromModel(slices.Clone(position)))
	}
	r, reason := c.tune()
	if c.Err != nil {
		return nil, nil, c.Err
	}
	candidates := c.candidates(reason, polar.Coordinates)
	if c.Err != nil {
		return nil, nil, c.Err
	}
	if reason != nil {
		return nil, candidates, &transportmap.Refusal{Reason: reason, Gradients: c.Count}
	}
	r.Gradients = c.Count
	if r.Map, err = c.trace(o.Chains); err != nil {
		return nil, nil, err
	}
	r, err = o.Judge(r)
	return r, candidates, err
}

// tune runs the pilot, and returns its result without the map.
func (c *pilot) tune() (*transportmap.Result, error) {
	if !c.start() {
		return nil, marginal.ErrNoMode
	}
	for i, phase := range blockSchedule {
		if err := c.remap(phase.draws, i%2 == 0); err != nil {
			return nil, err
		}
		c.step = max(c.step, 0.2)
		c.adapt(phase.rounds, phase.steps)
		if i == 0 {
			if err := c.checkCost(); err != nil {
				return nil, err
			}
		}
		if i == 1 || i == 2 {
			if err := c.rescue(); err != nil {
				return nil, err
			}
		}
		if i >= 2 && transportmap.QuarterPeriod/c.step > maxBlockSteps {
			return nil, errPoorBlockMap
		}
	}
	r, refusal := c.check(checkRounds)
	if refusal != errDisagree && refusal != errFarMass || c.isCostly() {
		return r, refusal
	}
	// The chains may only mix slowly, or have met a tail since the last fit. NUTS would then do worse than a better map.
	last := blockSchedule[len(blockSchedule)-1]
	c.adapt(checkRounds, last.steps)
	if err := c.remap(len(c.window), false); err != nil {
		return nil, refusal
	}
	c.adapt(last.rounds, last.steps)
	if r, err := c.check(secondCheckRounds); err == nil || errors.Is(err, errDisagree) {
		return r, err
	}
	return nil, refusal
}

// freeze ends the adaptation. It reports whether the chains are near enough to each other to be checked.
func (c *pilot) freeze() bool {
	vec.Scale(c.metric.sd[:len(c.globals)], globalStretch)
	c.window = nil
	for r := range 6 { // the last refit has changed the best step size
		c.advance(maxBlockSteps, 1/math.Sqrt(float64(r+1)), false, &tally{})
	}
	rHat, _ := c.mixing()
	return !(rHat > separateRHat)
}

// isCostly reports whether each step multiplies large dense matrices that depend on θ.
func (c *pilot) isCostly() bool {
	s := c.stages[0]
	return s.form == denseBlock && s.size() > cheapDense && c.fit.denseShape(s).layers == 0
}

// checkCost asks whether the rest of a costly pilot is affordable.
func (c *pilot) checkCost() error {
	if c.afford == nil || c.Err != nil || !c.isCostly() {
		return nil
	}
	m, err := c.trace(1)
	if err != nil {
		return err
	}
	return c.afford(&transportmap.Result{Map: m, Stiffness: c.stiffness(vec.Random{Stream: c.Fold(0)})})
}

// check shortens the step until the chains don't diverge, agree, and reach the tails of θ. A chain that sticks, or has large
// energy errors, is in a narrow region, and a shorter step is tried once for that too.
func (c *pilot) check(rounds int) (*transportmap.Result, error) {
	if !c.freeze() {
		return nil, errSeparate
	}
	refusal := errPoorBlockMap
	for retried, least := false, max(c.step/4, transportmap.QuarterPeriod/maxBlockSteps); c.step >= least && c.Err == nil; c.step *= 0.7 {
		var t tally
		c.window = nil
		for r := 0; r < rounds && t.divergences == 0; r++ {
			c.advance(maxBlockSteps, 0, false, &t)
		}
		if t.divergences > 0 {
			refusal = transportmap.ErrDivergent
			continue
		}
		rHat, correlation := c.mixing()
		if agree := rHat < maxPilotRHat; !agree && retried {
			return nil, errDisagree
		} else if !retried && (!agree || t.troubles > 0) {
			retried = true
			continue
		}
		if c.far = c.farMasses(); len(c.far) > 0 {
			return nil, errFarMass
		}
		for ; transportmap.QuarterPeriod/c.step <= maxBlockSteps && c.Err == nil; c.step *= 0.7 {
			if c.reachesTails() {
				r := &transportmap.Result{StepSize: c.step, Steps: max(1, transportmap.QuarterPeriod/c.step), Correlation: correlation, Rough: t.troubles > 0, Stiffness: c.stiffness(c.Random)}
				return r, nil
			}
		}
		return nil, transportmap.ErrPoorTails
	}
	return nil, refusal
}

// mixing returns the largest R-hat in the window, and the largest lag-one autocorrelation less its sampling error.
func (c *pilot) mixing() (rHat, correlation float64) {
	dim, n := len(c.chains[0].Q), float64(len(c.window))
	draws, means := make([][]float64, len(c.window)), make([][]float64, pilotChains)
	jumps := make([]float64, dim)
	for i, s := range c.window {
		if draws[i] = s.Q; i < pilotChains {
			means[i] = make([]float64, dim)
		} else {
			vec.AddScaled(jumps, 1/(n-pilotChains), vec.Each(vec.Plus(s.Q, -1, draws[i-pilotChains]), vec.Square))
		}
		vec.AddScaled(means[i%pilotChains], pilotChains/n, s.Q)
	}
	_, total := columnMoments(draws)
	_, between := columnMoments(means)
	for j, variance := range total {
		count := dim
		if j < len(c.globals) {
			count = 1 // too little thinning costs more than too much
		}
		rHat, correlation = max(rHat, math.Sqrt(variance/(variance-between[j]))), max(correlation, transportmap.LeastCorrelation(jumps[j], variance, count, n))
	}
	return rHat, correlation
}

// stiffness estimates Result.Stiffness from the largest eigenvalues of the covariances of the positions and their gradients,
// in the coordinates of a diagonal metric.
func (c *pilot) stiffness(r vec.Random) float64 {
	xs := positionsOf(c.window[len(c.window)/2:])
	gs := marginal.Collect(c, len(xs), func(c *pilot, i int) []float64 { return c.Call(c.Full, []int{1, len(xs[i])}, xs[i])[1] })
	c.Count += len(xs)
	sd := vec.Each(fisherVariances(xs, gs), math.Sqrt)
	widest := func(rows [][]float64, unit []float64) float64 {
		mean, _ := columnMoments(rows)
		rows = slices.Clone(rows)
		for i, row := range rows {
			rows[i] = vec.Multiply(vec.Plus(row, -1, mean), unit)
		}
		v := r.Normals(len(unit))
		for range 10 { // power iteration
			next := make([]float64, len(v))
			for _, row := range rows {
				vec.AddScaled(next, vec.Dot(row, v)/vec.Norm(v)/float64(len(rows)), row)
			}
			v = next
		}
		return math.Sqrt(vec.Norm(v))
	}
	return widest(xs, vec.Each(sd, func(sd float64) float64 { return 1 / sd })) * widest(gs, sd)
}
