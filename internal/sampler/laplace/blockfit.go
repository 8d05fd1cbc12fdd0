package laplace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file fits and checks a block map.

// MaxBlockElements bounds the parameters of a block map. Measuring its Jacobian takes a time that is quadratic in them.
const MaxBlockElements = 20_000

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

// FitBlocks fits and checks the block map of a run in f64. It returns a Refusal if there is no good one. Its schedule bounds the
// gradients, so it has no budget.
func FitBlocks(ctx context.Context, run *bundle.Reduced, cut *structure.Cut, o Options) (_ *Result, err error) {
	polar, err := polarStructure(run)
	if err != nil {
		return nil, err
	}
	d, err := openDensity(ctx, o.Engine, run, polar)
	if err != nil {
		return nil, err
	}
	defer func() {
		if closed := d.close(); closed != nil {
			err = closed
		}
	}()
	d.addThreads(o.Threads)
	d.limit = math.MaxInt
	model, err := openBlockModel(d, run, cut, random{rng.NewStream(o.Seed, 0, 3, rng.PurposeInit, 0)})
	if err != nil {
		return nil, err
	}
	if err := d.setStarts(run, nil, o.Starts); err != nil {
		return nil, err
	}
	for i, position := range d.given {
		d.given[i] = model.polar.fromModel(position)
	}
	c := &blockPilot{blockModel: model, run: run, target: cmp.Or(o.TargetAccept, blockAcceptance), afford: o.Afford}
	return c.result(polar.Coordinates, o)
}

// result runs the pilot, and returns as FitBlocks does. polar is as for ends.
func (c *blockPilot) result(polar *tensor.Func, o Options) (*Result, error) {
	r, refusal := c.tune()
	if c.err != nil {
		return nil, c.err
	}
	suspects := c.suspects(refusal)
	described, err := c.describe(suspects, polar, o.Sites) // those that show in stored sites
	if err = cmp.Or(c.err, err); err != nil {
		return nil, err
	}
	if refusal == nil {
		if r.Map, err = c.trace(o.Chains); err != nil {
			return nil, err
		}
		if r.Gradients = c.count; o.Accept != nil {
			refusal = o.Accept(r)
		}
	}
	seen := PilotModes{Suspects: described}
	if len(suspects) > 0 && len(c.far) == 0 || refusal != nil && (c.originals < pilotChains || errors.Is(refusal, errDisagree)) {
		seen.Ends = c.ends(polar)
	}
	if refusal != nil {
		return nil, cmp.Or[error](c.err, &Refusal{Reason: refusal, Gradients: c.count, PilotModes: seen})
	}
	r.PilotModes = seen
	return r, c.err
}

// ends returns PilotModes.Ends. polar leads from the chains' coordinates to the model's, unless it is nil.
func (c *blockPilot) ends(polar *tensor.Func) [][]float64 {
	slices.SortStableFunc(c.chains, func(a, b state) int { return byValue(b, a) })
	ends := positionsOf(c.chains)
	if polar != nil {
		toModel := c.open(polar, nil)
		for i, v := range ends {
			ends[i] = c.call(toModel, []int{len(v)}, v)[0]
		}
	}
	return ends
}

// tune runs the pilot, and returns its result without the map.
func (c *blockPilot) tune() (*Result, error) {
	if !c.start() {
		return nil, errNoMode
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
		if i >= 2 && quarterPeriod/c.step > maxBlockSteps {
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
func (c *blockPilot) freeze() bool {
	scale(c.metric.sd[:len(c.globals)], globalStretch)
	c.window = nil
	for r := range 6 { // the last refit has changed the best step size
		c.advance(maxBlockSteps, 1/math.Sqrt(float64(r+1)), false, &tally{})
	}
	rHat, _ := c.mixing()
	return !(rHat > separateRHat)
}

// isCostly reports whether each step multiplies large dense matrices that depend on θ.
func (c *blockPilot) isCostly() bool {
	s := c.stages[0]
	return s.form == denseBlock && s.size() > cheapDense && c.fit.denseShape(s).layers == 0
}

// checkCost asks whether the rest of a costly pilot is affordable.
func (c *blockPilot) checkCost() error {
	if c.afford == nil || c.err != nil || !c.isCostly() {
		return nil
	}
	m, err := c.trace(1)
	if err != nil {
		return err
	}
	return c.afford(&Result{Map: m, Stiffness: c.stiffness(random{c.Fold(0)})})
}

// check shortens the step until the chains don't diverge, agree, and reach the tails of θ. A chain that sticks, or has large
// energy errors, is in a narrow region, and a shorter step is tried once for that too.
func (c *blockPilot) check(rounds int) (*Result, error) {
	if !c.freeze() {
		return nil, errSeparate
	}
	refusal := errPoorBlockMap
	for retried, least := false, max(c.step/4, quarterPeriod/maxBlockSteps); c.step >= least && c.err == nil; c.step *= 0.7 {
		var t tally
		c.window = nil
		for r := 0; r < rounds && t.divergences == 0; r++ {
			c.advance(maxBlockSteps, 0, false, &t)
		}
		if t.divergences > 0 {
			refusal = errDivergent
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
		for ; quarterPeriod/c.step <= maxBlockSteps && c.err == nil; c.step *= 0.7 {
			if c.reachesTails() {
				r := &Result{StepSize: c.step, Steps: max(1, quarterPeriod/c.step), Correlation: correlation, Rough: t.troubles > 0, Stiffness: c.stiffness(c.random)}
				return r, nil
			}
		}
		return nil, errPoorTails
	}
	return nil, refusal
}

// mixing returns the largest R-hat in the window, and the largest lag-one autocorrelation less its sampling error.
func (c *blockPilot) mixing() (rHat, correlation float64) {
	dim, n := len(c.chains[0].q), float64(len(c.window))
	draws, means := make([][]float64, len(c.window)), make([][]float64, pilotChains)
	jumps := make([]float64, dim)
	for i, s := range c.window {
		if draws[i] = s.q; i < pilotChains {
			means[i] = make([]float64, dim)
		} else {
			addScaled(jumps, 1/(n-pilotChains), each(plus(s.q, -1, draws[i-pilotChains]), square))
		}
		addScaled(means[i%pilotChains], pilotChains/n, s.q)
	}
	_, total := columnMoments(draws)
	_, between := columnMoments(means)
	for j, variance := range total {
		count := dim
		if j < len(c.globals) {
			count = 1 // too little thinning costs more than too much
		}
		rHat, correlation = max(rHat, math.Sqrt(variance/(variance-between[j]))), max(correlation, leastCorrelation(jumps[j], variance, count, n))
	}
	return rHat, correlation
}

// stiffness estimates Result.Stiffness from the largest eigenvalues of the covariances of the positions and their gradients,
// in the coordinates of a diagonal metric.
func (c *blockPilot) stiffness(r random) float64 {
	xs := positionsOf(c.window[len(c.window)/2:])
	gs := collect(c, len(xs), func(c *blockPilot, i int) []float64 { return c.call(c.full, []int{1, len(xs[i])}, xs[i])[1] })
	c.count += len(xs)
	sd := each(fisherVariances(xs, gs), math.Sqrt)
	widest := func(rows [][]float64, unit []float64) float64 {
		mean, _ := columnMoments(rows)
		rows = slices.Clone(rows)
		for i, row := range rows {
			rows[i] = multiply(plus(row, -1, mean), unit)
		}
		v := r.normals(len(unit))
		for range 10 { // power iteration
			next := make([]float64, len(v))
			for _, row := range rows {
				addScaled(next, dot(row, v)/norm(v)/float64(len(rows)), row)
			}
			v = next
		}
		return math.Sqrt(norm(v))
	}
	return widest(xs, each(sd, func(sd float64) float64 { return 1 / sd })) * widest(gs, sd)
}
