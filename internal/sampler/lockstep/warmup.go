package lockstep

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
)

// MinChains is the least number of chains. With fewer, the tests of convergence have no power.
const MinChains = 16

// Config describes a warmup.
type Config struct {
	Shape
	Seed               uint64
	FirstChain, Chains int // the chains have the indices from FirstChain on
	TargetAccept       float64
	Globals            []int   // the elements of the position that are probably global parameters, if it has local ones too
	Scales             []int   // the elements of the position that have a constraint, the most important first
	Sites              [][]int // the elements of each latent site
	Threads            int     // for the arithmetic between rounds. No result depends on it
	// Start returns an initial position for the chain at a place among them. Attempts count from 0.
	Start   func(chain, attempt int) ([]float64, error)
	OnRound func(Progress) // if not nil, is called after each round
}

// Progress counts the work of a warmup.
type Progress struct {
	Rounds       int
	Gradients    int // sequential ones, given a core for each chain
	AllGradients int
	Agreement    float64 // from 0 to 1, for display: see ensemble.agreement
}

type warmup struct {
	Config
	Progress
	ctx   context.Context
	tasks Map
	pool  *concurrent.Pool
}

const (
	// maxRounds ends a warmup that does not converge. NUTS then samples, and the diagnostics judge its draws.
	maxRounds = 180
	// A posterior with rough trajectories has regions of high curvature that few chains have visited. Its step size is
	// multiplied by carefulStep, and then aims at carefulTarget or more, as does that of NUTS.
	carefulStep, carefulTarget = 0.55, 0.95
	// trialDraws trajectories, in trialRounds or more, try those shorter steps.
	trialDraws, trialRounds = 192, 3
	// The step size of NUTS is tuned on handoverDraws trajectories of up to handoverSteps, in handoverRounds or more.
	handoverDraws, handoverRounds, handoverSteps = 256, 4, 8
)

// Warmup runs a whole warmup, and returns the decision that ends it, except for its windows.
func Warmup(ctx context.Context, cfg Config, tasks Map) (*adapt.Decision, Progress, error) {
	w := &warmup{Config: cfg, ctx: ctx, tasks: tasks, pool: concurrent.NewPool(cfg.Threads)}
	d, err := w.decide()
	return d, w.Progress, err
}

func (w *warmup) decide() (*adapt.Decision, error) {
	defer concurrent.Stage("lockstep driver")()
	e, err := w.climb()
	if err != nil {
		return nil, err
	}
	smooth, err := e.converge()
	if err != nil {
		return nil, err
	}
	var result kernels.LockstepResult
	for _, replaced := range e.replaced {
		if replaced > 0 {
			result.Replaced++
		}
	}
	modes, err := e.otherModes()
	if err != nil {
		return nil, err
	}
	modes = slices.Insert(modes, 0, e)
	slices.SortStableFunc(modes, func(a, b *ensemble) int { return cmp.Compare(b.logMass(), a.logMass()) })
	moved := modes[0] != e
	if moved {
		e, result.Replaced = modes[0], float64(w.Chains)
		if smooth, err = e.converge(); err != nil {
			return nil, err
		}
	}
	others := e.compare(modes[1:])
	if fewest, most := e.stepRange(); smooth {
		result.Steps, result.MostSteps = float64(fewest), float64(most)
	} else {
		err = e.handOver()
	}
	if err != nil {
		return nil, err
	}
	plateaus, err := e.plateaus()
	if err != nil {
		return nil, err
	}
	others = thatMayMatter(append(others, plateaus...))
	result.OtherMode = math.NaN()
	if len(others) > 0 {
		result.OtherMode = others[0].logMass
	}
	var rows [][]float64
	if moved || len(others) > 0 { // the audit may not know the mode that the chains have moved to
		rows = e.modeRows(others)
	}
	err = e.fillFunnels()
	result.Gradients = float64(w.Gradients)
	d := e.decision(result)
	d.Points = append(d.Points, rows...)
	return d, err
}

// converge advances the ensemble until its kernel can be frozen, and reports whether fixed trajectories suit the
// posterior. If any of the recent ones were rough, it shortens the steps and tries those. They must not diverge.
func (e *ensemble) converge() (smooth bool, err error) {
	for done := false; !done; done = e.converged() {
		if e.round >= maxRounds {
			return false, nil
		}
		if err := e.advance(); err != nil {
			return false, err
		}
		e.Agreement = e.agreement()
	}
	e.Agreement = 1
	if !slices.ContainsFunc(e.recent(e.lag()), func(r roundRecord) bool { return r.trouble+r.rough > 0 }) {
		return true, nil
	}
	e.target, e.step = max(e.target, carefulTarget), e.step*carefulStep
	e.nextRefit, e.reach = e.round+1, maxSteps
	for range max(trialRounds, trialDraws/e.Chains) {
		if err := e.advance(); err != nil || e.recent(1)[0].trouble > 0 {
			return false, err
		}
	}
	return true, nil
}

// handOver tunes the step size for NUTS, on leapfrog trajectories under the final metric.
func (e *ensemble) handOver() error {
	// The leapfrog's energy error on a standard normal target is about D·ε⁴/16.
	e.step, e.target = min(e.step, 1/math.Sqrt(math.Sqrt(float64(e.Dim)))), max(e.target, carefulTarget)
	steps, _ := e.stepRange()
	for round := range max(handoverRounds, handoverDraws/e.Chains) {
		results, err := e.runTrajectories(e.chains, func(int) float64 { return e.step }, min(steps, handoverSteps), false, e.metric)
		if err != nil {
			return err
		}
		rate := 0.0
		for i, r := range results {
			e.chains[i], rate = r.end, rate+acceptance(r.energyError)/float64(len(results))
		}
		e.step *= numeric.Exp(min(3, float64(e.Chains)/float64(4*(round+1))) * (rate - e.target))
	}
	return nil
}

func (e *ensemble) decision(r kernels.LockstepResult) *adapt.Decision {
	d := &adapt.Decision{StepSize: max(e.step, minVariance), Shared: r.Shared(), RHat: math.NaN(), ESS: math.NaN()}
	if d.LogStepSize = numeric.Log(d.StepSize); e.Metric.Adapted() {
		d.InverseMass, d.Directions = e.metric.inverseMass, e.metric.directions
	}
	for _, p := range e.chains {
		d.Points = append(d.Points, p)
	}
	return d
}

// random returns a number in [0, n) for a chain in this round.
func (w *warmup) random(chain, n int) int {
	counter := [4]uint32{0, uint32(rng.PurposeSwap) << 24, uint32(w.Rounds), uint32(w.FirstChain + chain)}
	return int(uint64(rng.Philox(counter, [2]uint32{uint32(w.Seed), uint32(w.Seed >> 32)})[0]) * uint64(n) >> 32)
}

// uniform is random as a number in (0, 1).
func (w *warmup) uniform(chain int) float64 {
	const n = 1 << 30
	return (float64(w.random(chain, n)) + 0.5) / n
}
