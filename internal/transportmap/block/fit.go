package block

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

// This file fits and checks a block map.

// MaxGlobal bounds the elements of θ, each of which takes gradients in every fit. A resource bound.
const MaxGlobal = 20_000

const (
	// The pilot aims at pilotAcceptance or less, and by default a run at runAcceptance.
	pilotAcceptance, runAcceptance = 0.85, 0.9
	// The elements of θ are the least normal and mix worst, so their trajectories are longer by the factor globalStretch.
	globalStretch = 1.2
	// After the last refit, freezeRounds adapt the step size alone.
	freezeRounds = 2
	// checkRounds are made with a fixed map and step size, and up to mixingRounds until the chains agree.
	checkRounds, mixingRounds = 6, 24
	// With Options.Thorough, chains that agree make thoroughRounds at least.
	thoroughRounds = 32
	// A map that fails narrowly is refitted once, and its chains then get up to secondMixingRounds.
	secondMixingRounds = 3 * mixingRounds
	// Beyond separateRHat the chains are in different optima, and shorter steps would not bring them together.
	separateRHat = 6
)

// A phase of the pilot fits the map, and then adapts the chains to it.
type phase struct {
	draws     int  // the latest, that the map is fitted to
	recentres bool // the quadratic is fitted again even if it is exact
	rounds    int
	steps     int  // of a trajectory, at most
	lowRank   bool // the affine map gets directions
	rescues   bool // superchains that lag behind then climb on
}

var schedule = []phase{
	{draws: 2 * pilot.Superchains, recentres: true, rounds: 4, steps: 4},
	{draws: 2 * pilot.Width, rounds: 6, steps: 6, rescues: true},
	{draws: 4 * pilot.Width, recentres: true, rounds: 6, steps: 8, rescues: true},
	{draws: 6 * pilot.Width, rounds: 6, steps: 16, lowRank: true},
}

// The parts of a pilot take about as long as so many rounds. Estimates, for its progress alone.
const startWork, remapWork, checkWork = 24, 6, 20

// advance reports that some of that work is done. A second check exceeds the estimate, and stays just below the end.
func (c *fitter) advance(work int) {
	total := startWork + checkWork
	for _, p := range schedule {
		total += remapWork + p.rounds
	}
	if c.done += work; c.progress != nil {
		c.progress(float64(min(c.done, total-1)) / float64(total))
	}
}

var (
	errDisagree = errors.New("the pilot chains did not agree")
	errSeparate = fmt.Errorf("%w, and ended far apart", errDisagree)
	errBudget   = errors.New("its pilot has taken over a tenth of the gradients that NUTS would")
	errPoorMap  = fmt.Errorf("the map needs more than %d leapfrog steps per draw", maxSteps)
)

// Fit fits and checks the block map of a run in f64. It returns a Refusal if there is no good one, and in either case what
// the audit should know of its pilot chains.
func Fit(ctx context.Context, run *bundle.Reduced, cut *structure.Cut, o transportmap.Options) (_ *transportmap.Result, _ []audit.Candidate, err error) {
	polar, err := polarStructure(run)
	if err != nil {
		return nil, nil, err
	}
	d, err := marginal.OpenWith(ctx, o.Engine, o.Device, run, polar)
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
	model, err := openCutModel(d, run, cut, vec.Random{Stream: rng.NewStream(o.Seed, 0, 3, rng.PurposeInit, 0)})
	if err != nil {
		return nil, nil, err
	}
	if model.isTooCoupled() {
		return nil, nil, &transportmap.Refusal{Reason: errLargeBlock, Gradients: d.Count}
	}
	c := newFitter(model, run, o)
	r, reason := c.tune()
	if c.Err != nil {
		return nil, nil, c.Err
	}
	toModel := c.toModel(polar.Coordinates)
	candidates := c.candidates(reason, toModel)
	var refusal *transportmap.Refusal
	if reason != nil {
		refusal = c.refuse(reason, toModel)
	} else {
		r.Ends, r.Gradients = toModel(positionsOf(c.chains.States)...), c.Count
	}
	if c.Err != nil {
		return nil, nil, c.Err
	}
	if refusal != nil {
		return nil, candidates, refusal
	}
	if r.Map, err = c.trace(o.Chains); err != nil {
		return nil, nil, err
	}
	r, err = o.Judge(r)
	return r, candidates, err
}

// refuse returns the refusal of a pilot, with a survey of its chains unless it had none or can't afford one.
func (c *fitter) refuse(reason error, toModel conversion) *transportmap.Refusal {
	r := &transportmap.Refusal{Reason: reason}
	if c.survey == nil && c.stages != nil && (c.fit == nil || !c.isCostly()) && c.roundsLeft() > 0 {
		c.survey = c.takeSurvey(c.chains.TooSlow())
	}
	if c.survey != nil {
		r.Leaders, r.Unsettled = toModel(c.survey.leaders...), c.survey.unsettled
	}
	r.Gradients = c.Count
	return r
}

// tune runs the pilot, and returns its result without the map.
func (c *fitter) tune() (*transportmap.Result, error) {
	if !c.start() {
		return nil, marginal.ErrNoMode
	}
	c.advance(startWork)
	for i, p := range schedule {
		if err := c.remap(p); err != nil {
			return nil, err
		}
		c.chains.Step = max(c.chains.Step, 0.2)
		c.adapt(p)
		if i == 0 {
			if err := c.checkCost(); err != nil {
				return nil, err
			}
			if err := c.checkArrival(); err != nil {
				return nil, err
			}
		}
		if i < len(schedule)-1 && c.roundsLeft() <= 0 {
			return nil, errBudget
		}
		if p.rescues {
			if err := c.rescue(); err != nil {
				return nil, err
			}
		}
	}
	r, refusal := c.check(mixingRounds)
	again := schedule[len(schedule)-1]
	if (refusal != errDisagree && refusal != errFarMass) || c.isCostly() || c.roundsLeft() < 2*again.rounds+thoroughRounds {
		return r, refusal
	}
	// The chains may only mix slowly, or have met a tail since the last fit. NUTS would then do worse than a better map.
	c.thorough = true
	again.draws = keptRounds * pilot.Width
	again.steps = maxSteps
	c.adapt(again)
	if err := c.remap(again); err != nil {
		return nil, refusal
	}
	c.adapt(again)
	if r, err := c.check(min(secondMixingRounds, c.roundsLeft())); err == nil || errors.Is(err, errDisagree) {
		return r, err
	}
	return nil, refusal
}

// roundsLeft returns how many more rounds the budget allows. Measuring the stiffness takes gradients, so it waits until the
// budget without it runs short.
func (c *fitter) roundsLeft() int {
	if c.budget == nil || c.fit == nil || len(c.chains.Window) < pilot.Width || c.Err != nil {
		return math.MaxInt
	}
	within := func(stiffness float64) int {
		return int(float64(c.budget(stiffness)-c.Count) / (pilot.Width * min(c.chains.Steps(), maxSteps)))
	}
	if rounds := within(0); rounds >= secondMixingRounds {
		return rounds
	}
	return within(c.stiffness(vec.Random{Stream: c.Fold(0)}))
}

// freeze ends the adaptation.
func (c *fitter) freeze() {
	vec.Scale(c.metric.sd[:len(c.globals)], globalStretch)
	for r := range freezeRounds { // the last refit has changed the best step size
		c.chains.Adapt(1 / float64(r+2))
	}
}

// isCostly reports whether each step multiplies large dense matrices that depend on θ.
func (c *fitter) isCostly() bool {
	s := c.stages[0]
	return s.form == denseBlock && s.size() > cheapDense && c.fit.denseShape(s).layers == 0
}

// checkCost asks whether the rest of a costly pilot is affordable.
func (c *fitter) checkCost() error {
	if c.afford == nil || c.Err != nil || !c.isCostly() {
		return nil
	}
	m, err := c.trace(1)
	if err != nil {
		return err
	}
	return c.afford(&transportmap.Result{Map: m, Stiffness: c.stiffness(vec.Random{Stream: c.Fold(0)})})
}

// checkArrival ends a pilot whose steps have collapsed because its chains are still far from the posterior. They would spend
// all phases on their way, and the map would be fitted to that.
func (c *fitter) checkArrival() error {
	if !c.chains.TooSlow() || c.isCostly() {
		return nil
	}
	if s := c.takeSurvey(false); s.unsettled {
		c.survey = s
		return errClimbing
	}
	return nil
}

// check shortens the step until the chains don't diverge, and reach the tails of θ. They must agree within some rounds.
func (c *fitter) check(rounds int) (*transportmap.Result, error) {
	if c.chains.TooSlow() {
		return nil, errPoorMap
	}
	c.freeze()
	r, err := c.mix(rounds)
	if err != nil {
		return nil, err
	}
	if c.far = c.farMasses(); len(c.far) > 0 {
		return nil, errFarMass
	}
	// Too little thinning costs more than too much, so the estimates for θ are taken as they are.
	correlation := c.chains.Shorten(1-c.target, r.Rejection(), r.Correlation(len(c.globals), 1))
	if reached, _ := c.chains.ReachTails(c.metric.centre, c.scales(), thoroughScales); !reached {
		return nil, transportmap.ErrPoorTails
	}
	return &transportmap.Result{
		StepSize:    c.chains.Step,
		Steps:       c.chains.Steps(),
		Correlation: correlation,
		Rough:       r.IsRough(),
		Stiffness:   c.stiffness(c.Random),
	}, nil
}

// mix returns the report of chains that agree without a divergence.
func (c *fitter) mix(rounds int) (*pilot.Report, error) {
	refusal := errPoorMap
	for least := c.chains.Step / 4; c.chains.Step >= least && !c.chains.TooSlow() && c.Err == nil; c.chains.Step *= pilot.Shortening {
		r := &pilot.Report{}
		c.chains.Window = nil
		c.chains.Sample(r, checkRounds)
		c.advance(checkRounds)
		if r.RHat() > separateRHat {
			return nil, errSeparate
		}
		c.chains.SampleUntilMixed(r, rounds)
		if c.thorough && r.Agree() && r.Divergences == 0 {
			c.chains.Sample(r, thoroughRounds-r.Rounds)
		}
		switch {
		case r.Divergences > 0:
			refusal = transportmap.ErrDivergent
		case !r.Agree():
			return nil, errDisagree
		default:
			return r, nil
		}
	}
	return nil, refusal
}

// stiffness estimates Result.Stiffness from the largest eigenvalues of the covariances of the positions and their gradients,
// in the coordinates of a diagonal metric.
func (c *fitter) stiffness(r vec.Random) float64 {
	xs := positionsOf(c.chains.Window[len(c.chains.Window)/2:])
	gs := marginal.Collect(c, len(xs), func(c *fitter, i int) []float64 { return c.Call(c.Full, []int{1, len(xs[i])}, xs[i])[1] })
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
