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
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/store"
)

// MaxGlobal bounds the global parameters, whose dense Hessian takes a gradient for each of them.
const MaxGlobal = 200

const (
	// A model with fewer than cheapLocals local parameters can afford more points and a longer pilot chain.
	cheapLocals = 1000
	// maxRounds bounds the batches of points that fitMaps adds.
	maxRounds = 4
	// An incomplete factor with more entries per element than maxIncompleteFill makes steps both costly and short.
	maxIncompleteFill = 30
)

var errTooCoupled = errors.New("the local parameters are too densely coupled")

// Result is a map that has passed its checks.
type Result struct {
	Map *Map
	// StepSize suits kernels.Split with a unit metric, and Steps is then the mean number of leapfrog steps per draw.
	StepSize, Steps float64
	// Correlation is the pilot chain's lag-one autocorrelation in its slowest coordinate.
	Correlation float64
	// Multimodal says that the map's mode is not the only one that matters, or may not be.
	Multimodal bool
	// Rough says that some trajectories still had large energy errors after the last refit, so that a run may diverge.
	Rough bool
	// Stiffness is the ratio of the posterior's widest to its narrowest direction under a diagonal metric, to which the steps
	// of NUTS are proportional. Only FitBlocks estimates it.
	Stiffness float64
	// Gradients is the number that the fit took.
	Gradients int
	PilotModes
}

// Options are the settings of a fit.
type Options struct {
	// TargetAccept is the acceptance rate that the step size aims at; 0 for the most effective draws per second.
	TargetAccept float64
	// Seed and Chains determine the searches for modes, from which the chains start.
	Seed   uint64
	Chains int
	// Sites are those that the run stores. Modes are described by them.
	Sites []store.Site
	// Budget is the most gradients that Fit may take, searches for modes included, until a map has passed its checks. The
	// searches that confirm that map's mode rarely refuse it, and have only their own limits. So have all parts if it is 0.
	Budget int
	// StageLimit bounds the gradients of the search for the first mode, and of each fit; 0 for the default.
	StageLimit int
	// Starts are the user's initial positions, unconstrained: one for each chain, or one for all; nil if there are none.
	Starts [][]float64
	// Engine evaluates the density. It is wasm, which the caller may have put under a watchdog; nil for plain wasm.
	Engine engine.Engine
	// Threads is the most that may evaluate it at once. No result depends on it.
	Threads int
	// Accept, if not nil, may refuse a map that has passed its checks.
	Accept func(*Result) error
	// Afford, if not nil, may end FitBlocks early if its steps are costly. Its argument has a first Map and Stiffness.
	Afford func(*Result) error
}

func (o *Options) stageLimit() int { return cmp.Or(o.StageLimit, maxGradients) }

// job is one call of Fit.
type job struct {
	Options
	run       *bundle.Reduced
	structure *structure.Structure
	census    *census // nil until a mode is found
}

// Fit fits and checks the map of the heaviest mode of a run in f64, whose structure is s. It also returns what it has
// learnt about the modes, even with a Refusal; nil if it did not search for them.
func Fit(ctx context.Context, run *bundle.Reduced, s *structure.Structure, o Options) (_ *Result, modes *store.ModeSearch, err error) {
	if len(s.Global) > MaxGlobal {
		return nil, nil, &Refusal{Reason: fmt.Errorf("%d parameters affect all others, and the limit is %d", len(s.Global), MaxGlobal)}
	}
	d, err := openDensity(ctx, o.Engine, run, s)
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if closed := d.close(); closed != nil {
			err = closed
		}
	}()
	d.addThreads(o.Threads)
	if err := d.setStarts(run, s.Coordinates, o.Starts); err != nil {
		return nil, nil, err
	}
	if o.Budget > 0 {
		d.budget = o.Budget - refusalGradients
	}
	d.limit = o.stageLimit()
	j := &job{Options: o, run: run, structure: s}
	c, r, refusal := j.fit(d)
	if d.err != nil && !errors.Is(d.err, ErrTooLong) {
		return nil, nil, d.err
	}
	// A census that the budget has cut short can hold points that are no modes.
	if j.census != nil && (j.census.checked || d.count < d.budget) && (len(j.census.ends)+j.census.failed > 0 || len(j.census.others()) > 0) {
		if modes, err = j.census.describe(run, s.Coordinates, o.Sites); err != nil {
			return nil, nil, err
		}
	}
	multimodal := modes != nil && (modes.Incomplete || len(modes.Others) > 0 && float64(modes.Others[0].LogMassRatio) > log(store.NegligibleMass))
	if d.err != nil || refusal != nil {
		return nil, modes, j.refuse(d, cmp.Or(d.err, refusal), multimodal)
	}
	m, err := c.trace(run, s.Coordinates, j.census.starts(c, o.Chains))
	result := &Result{m, c.step, max(1, quarterPeriod/c.step), r.correlation, multimodal, len(r.troubles) > 0, 0, d.count, PilotModes{}}
	if err == nil && o.Accept != nil {
		if reason := o.Accept(result); reason != nil {
			return nil, modes, j.refuse(d, reason, multimodal)
		}
	}
	return result, modes, err
}

// fit returns the pilot chain with its maps and its last report, or the reason why there is no good map.
func (j *job) fit(d *density) (*pilot, report, error) {
	manifest := &j.run.Manifest
	j.structure = withLocal(j.structure, strays(manifest, j.structure))
	p := newProblem(d, manifest, j.structure)
	// Given starts, a block map's pilot chains are not dispersed or have met other modes. The census is then needed even without a map.
	needsCensus := len(p.given) > 0
	if p.smallGroups() > maxWide { // their scales will be wide, so spare the search
		if c, r, err := j.fitSpectral(p); !errors.Is(err, errTooWide) || !p.layout.Complete && !needsCensus {
			return c, r, err
		}
	}
	if err := p.affordable(); err != nil {
		return nil, report{}, err
	}
	m, err := p.findMode()
	if err != nil {
		return nil, report{}, err
	}
	if p.classify(m); p.tooWide(m) {
		j.census = &census{problem: p, found: []*optimum{{mode: m}}}
		if c, r, err := j.fitSpectral(p); !errors.Is(err, errTooWide) || !needsCensus {
			return c, r, err
		}
	}
	return j.fitHeaviest(p, m, func(m *mode) (*pilot, report, error) {
		if len(m.wide)+len(m.narrow) == 0 {
			p.classify(m)
		}
		if p.tooWide(m) {
			return j.fitSpectral(p)
		}
		if other, itsMode := p.absorb(manifest, j.structure, m); other != nil && len(itsMode.wide) <= maxWide {
			// This fails in the neck of a centred funnel, where the effects must follow their mean more closely than a fit can.
			if c, r, err := other.fitAround(itsMode, j.TargetAccept); err == nil {
				return c, r, nil
			}
		}
		return p.fitAround(m, j.TargetAccept)
	})
}

// fitHeaviest takes the census of the modes, and returns the fit of the heaviest. The census usually costs more than a fit
// and finds nothing, so the first mode is fitted before it.
func (j *job) fitHeaviest(p *problem, first *mode, fit func(*mode) (*pilot, report, error)) (c *pilot, r report, refusal error) {
	if p.err != nil {
		return nil, report{}, p.err
	}
	searched, modes := p.count, p.newCensus(first, j.Seed)
	j.census, p.limit = modes, math.MaxInt // each further stage has its own
	var fitted *optimum
	fitBest := func() {
		fitted = modes.found[0]
		if err := p.limited(j.stageLimit(), func() { c, r, refusal = fit(fitted.mode) }); err != nil {
			refusal = err
		}
	}
	if !modes.found[0].saddle { // which lies between modes
		if fitBest(); j.census != modes { // the spectral map took its own
			return c, r, refusal
		}
		if refusal == nil {
			p.budget = math.MaxInt
		} else if p.budget-p.count < modes.searches(j.Chains)*searched/2 {
			return nil, report{}, refusal // the census could not finish: few searches cost less than half of the first
		}
	}
	modes.explore(j.Chains)
	switch err := modes.verdict(); {
	case refusal != nil && modes.found[0] == fitted && errors.Is(err, ErrTooLong): // the fit's reason says more
		p.err = nil
	case err != nil:
		return nil, report{}, err
	case modes.found[0] != fitted:
		fitBest()
	}
	return c, r, refusal
}

// affordable refuses a problem at once if its pattern shows that the fit would be wasted.
func (p *problem) affordable() error {
	if !p.layout.Complete && len(p.layout.Row) > maxIncompleteFill*len(p.z) {
		return errTooCoupled
	}
	// A search takes about four iterations, each with a Hessian for every element of θ. A wide scale needs a second design.
	wide := min(1, p.smallGroups())
	hessians := 4*len(p.transformed) + 2*(1+wide)*p.designPairs(wide)
	if !p.quadratic && 2*p.layout.Colours*hessians > p.left() {
		return ErrTooLong
	}
	return nil
}

// fitAround is fit, given the mode.
func (p *problem) fitAround(m *mode, targetAccept float64) (*pilot, report, error) {
	if p.err != nil {
		return nil, report{}, p.err
	}
	c := &pilot{problem: p, mode: m, step: 0.5, target: targetAccept}
	if err := c.fitMaps(); err != nil {
		return nil, report{}, err
	}
	r, err := c.tune()
	return c, r, err
}

// fitMaps sets the pilot's maps. The profiles of wide elements need a local map, and that needs the range of the
// profiles, so both are then fitted twice. Points are added until the map predicts new ones well.
func (c *pilot) fitMaps() (err error) {
	if c.global, c.points, err = c.fitGlobal(c.mode, nil); err != nil {
		return err
	}
	if err := c.refit(c.design(c.mode)); err != nil || len(c.mode.wide) == 0 {
		return err
	}
	c.orderByRange()
	var stations []*normal
	if c.global, stations, err = c.fitGlobal(c.mode, c.local); err != nil {
		return err
	}
	c.points = append(c.points, stations...)
	for round := 0; round < maxRounds && c.needsLocalMap(); round++ {
		last, known := c.local, len(c.points)
		if err := c.refit(c.design(c.mode)); err != nil {
			return err
		}
		if c.divergence(last, c.points[known:]) < 0.5+2*c.divergence(c.local, c.points[known:]) {
			break
		}
	}
	return nil
}

// orderByRange puts the wide elements with the longest tails first, so that the others can follow them.
func (c *pilot) orderByRange() {
	span := map[int]float64{}
	for k, axis := range c.mode.wide {
		span[axis] = c.global.along(k, lastKnot)[axis] - c.global.along(k, -lastKnot)[axis]
	}
	slices.SortStableFunc(c.mode.wide, func(a, b int) int { return cmp.Compare(span[b], span[a]) })
}

// refit adds points at some values of u, and fits the local map to all points.
func (c *pilot) refit(us [][]float64) error {
	if !c.needsLocalMap() {
		c.local = c.mode.tangent
		return nil
	}
	more, err := c.conditionals(c.mode, c.global, cmp.Or(c.local, c.mode.tangent), us)
	if err != nil {
		return err
	}
	c.points = append(c.points, more...)
	last := c.local
	if c.local = c.fitLocal(c.mode, c.global, c.points); last != nil {
		c.local.directions, c.local.stretches = last.directions, last.stretches
	} else if !c.exact() {
		c.local.directions, c.local.stretches = c.findDirections(c.local.at(c.global.centre), c.signs(len(c.z)))
	}
	return nil
}
