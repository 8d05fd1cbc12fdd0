package regression

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

const (
	// A model with fewer than cheapLocals local parameters can afford more points and a longer pilot.
	cheapLocals = 1000
	// maxRounds bounds the batches of points that fitMaps adds.
	maxRounds = 4
	// An incomplete factor with more entries per element than maxIncompleteFill makes steps both costly and short.
	maxIncompleteFill = 30
)

var errTooCoupled = errors.New("the local parameters are too densely coupled")

// job is one call of Fit.
type job struct {
	transportmap.Options
	run       *bundle.Reduced
	structure *structure.Structure
	found     *marginal.Problem // in which the mode was found
	mode      *marginal.Mode
}

// Fit fits and checks a map around a mode of p, which is a problem on the density of a run with the structure s. It
// returns a transportmap.Refusal if there is no good map. p and m are left as they were.
func Fit(p *marginal.Problem, m *marginal.Mode, run *bundle.Reduced, s *structure.Structure, o transportmap.Options) (*transportmap.Result, error) {
	d := p.Density
	count, limit, budget := d.Count, d.Limit, d.Budget
	defer func() { d.Count, d.Limit, d.Budget, d.Err = count, limit, budget, nil }()
	d.Count = 0
	d.Limit = cmp.Or(o.Limit, marginal.MaxGradients)
	d.Budget = cmp.Or(o.Budget, math.MaxInt)

	j := &job{Options: o, run: run, structure: s, found: p, mode: m}
	c, r, reason := j.fit()
	if d.Err != nil && !errors.Is(d.Err, marginal.ErrTooLong) {
		return nil, d.Err
	}
	if reason = cmp.Or(d.Err, reason); reason != nil {
		return nil, &transportmap.Refusal{Reason: reason, Gradients: d.Count}
	}
	r.Gradients = d.Count
	var err error
	if r.Map, err = c.trace(run, s.Coordinates, c.chains.Ends(o.Chains)); err != nil {
		return nil, err
	}
	return o.Judge(r)
}

// fit returns the fitter with its maps and their result, not yet traced, or the reason why there is no good map.
func (j *job) fit() (*fitter, *transportmap.Result, error) {
	manifest := &j.run.Manifest
	j.structure = marginal.WithLocal(j.structure, marginal.Strays(manifest, j.structure))
	p, m := j.problem()
	if smallGroups(p) > maxWide { // their scales will be wide
		if c, r, err := j.fitSpectral(p); !errors.Is(err, errTooWide) || !p.Layout.Complete {
			return c, r, err
		}
	}
	if err := affordable(p); err != nil {
		return nil, nil, err
	}
	if m == nil {
		if m = p.Search(p.Translate(j.found, j.mode), nil); m == nil {
			return nil, nil, marginal.ErrNoMode
		}
		m = p.Polish(m)
	}
	if classify(p, m); tooWide(p, m) {
		return j.fitSpectral(p)
	}
	if other, itsMode := absorb(p, manifest, j.structure, m); other != nil && len(itsMode.Wide) <= maxWide {
		// This fails in the neck of a centred funnel, where the effects must follow their mean more closely than a fit can.
		if c, r, err := j.fitAround(other, itsMode); err == nil {
			return c, r, nil
		}
	}
	return j.fitAround(p, m)
}

// problem returns the problem that the map is fitted in, and its mode. That is nil if the given mode was found with another
// division into global and local parameters, or without Hessians.
func (j *job) problem() (*marginal.Problem, *marginal.Mode) {
	if j.found.Diagonal || len(j.found.Z) != len(j.structure.Local) {
		return marginal.NewProblem(j.found.Density, &j.run.Manifest, j.structure), nil
	}
	p := *j.found
	p.Stream = new(*p.Stream)
	return &p, new(*j.mode)
}

// affordable refuses a problem at once if its pattern shows that the fit would be wasted.
func affordable(p *marginal.Problem) error {
	if !p.Layout.Complete && len(p.Layout.Row) > maxIncompleteFill*len(p.Z) {
		return errTooCoupled
	}
	// A search takes about four iterations, each with a Hessian for every element of θ. A wide scale needs a second design.
	wide := min(1, smallGroups(p))
	hessians := 4*len(p.Transformed) + 2*(1+wide)*designPairs(p, wide)
	if !p.Quadratic && 2*p.Layout.Colours*hessians > p.Left() {
		return marginal.ErrTooLong
	}
	return nil
}

// fitAround is fit, given the mode.
func (j *job) fitAround(p *marginal.Problem, m *marginal.Mode) (*fitter, *transportmap.Result, error) {
	if p.Err != nil {
		return nil, nil, p.Err
	}
	if j.Thorough {
		widenSkewed(p, m)
	}
	c := &fitter{Problem: p, mode: m, target: j.TargetAccept}
	if err := c.fitMaps(); err != nil {
		return nil, nil, err
	}
	r, err := c.tune(vec.Random{Stream: rng.NewStream(j.Seed, 0, 1, rng.PurposeInit, 0)})
	return c, r, err
}

// fitMaps sets the two maps. The profiles of wide elements need a local map, and that needs the range of the
// profiles, so both are then fitted twice. Points are added until the map predicts new ones well.
func (c *fitter) fitMaps() (err error) {
	if c.global, c.points, err = fitGlobal(c.Problem, c.mode, nil); err != nil {
		return err
	}
	if err := c.refit(design(c.Problem, c.mode)); err != nil || len(c.mode.Wide) == 0 {
		return err
	}
	c.orderByRange()
	var stations []*marginal.Normal
	if c.global, stations, err = fitGlobal(c.Problem, c.mode, c.local); err != nil {
		return err
	}
	c.points = append(c.points, stations...)
	for round := 0; round < maxRounds && c.NeedsLocalMap(); round++ {
		last, known := c.local, len(c.points)
		if err := c.refit(design(c.Problem, c.mode)); err != nil {
			return err
		}
		if divergence(c.Problem, last, c.points[known:]) < 0.5+2*divergence(c.Problem, c.local, c.points[known:]) {
			break
		}
	}
	return nil
}

// orderByRange puts the wide elements with the longest tails first, so that the others can follow them. The first
// paths hold the other elements on a straight line, and so miss a tail in which one variance takes the place of another.
func (c *fitter) orderByRange() {
	span := map[int]float64{}
	for k, axis := range c.mode.Wide {
		span[axis] = max(c.global.along(k, lastKnot)[axis]-c.global.along(k, -lastKnot)[axis], c.mode.Spans[axis])
	}
	slices.SortStableFunc(c.mode.Wide, func(a, b int) int { return cmp.Compare(span[b], span[a]) })
}

// refit adds points at some values of u, and fits the local map to all points.
func (c *fitter) refit(us [][]float64) error {
	if !c.NeedsLocalMap() {
		c.local = c.mode.Tangent
		return nil
	}
	more, err := conditionals(c.Problem, c.mode, c.global, cmp.Or(c.local, c.mode.Tangent), us)
	if err != nil {
		return err
	}
	c.points = append(c.points, more...)
	last := c.local
	if c.local = fitLocal(c.Problem, c.mode, c.global, c.points); last != nil {
		c.local.Directions, c.local.Stretches = last.Directions, last.Stretches
	} else if !c.Exact() {
		c.local.Directions, c.local.Stretches = c.FindDirections(c.local.At(c.global.centre), c.Signs(len(c.Z)))
	}
	return nil
}

// fewLevels is the size of a group below which its scale is poorly determined, whatever the data.
const fewLevels = 30

// smallGroups counts the groups with fewer elements than that.
func smallGroups(p *marginal.Problem) (count int) {
	for i, end := range p.Groups[1:] {
		if end-p.Groups[i] < fewLevels {
			count++
		}
	}
	return count
}
