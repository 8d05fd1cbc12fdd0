package plan

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/store"
)

// This file decides whether a run samples in the coordinates of a transport map from package laplace.

const (
	// A map is tried if NUTS would take minMapSeconds by the static cost model. A shorter run ends before a fit would.
	minMapSeconds = 0.3
	// Below affordableSeconds, a pilot chain of NUTS costs less than a second.
	affordableSeconds = 10
	// minMapTransitions is the least work, over all chains, that repays a fit or a pilot chain.
	minMapTransitions = 1000
	// A pilot chain shows a funnel if its E-BFMI is below funnelBFMI, or if it diverges. From healthyBFMI it shows no
	// trace of one.
	funnelBFMI, healthyBFMI = 0.5, 0.8
	// A map must beat the gradients that NUTS needs per effective draw: about nutsPerParameter for each parameter, from
	// nutsLeast to nutsMost, and the most in a funnel.
	nutsPerParameter, nutsLeast, nutsMost = 3, 12, 100
	// With a measured stiffness it needs at least nutsPerStiffness times that.
	nutsPerStiffness = 8
	// A block map is tried beside a map that needs more than poorMap gradients per effective draw.
	poorMap = 12
	// burnIn is the warmup of chains that start where their searches ended, with the step size of the map's pilot chain.
	burnIn = 50
	// Chains are thinned until the autocorrelation of their draws is below maxCorrelation, but by at most maxThin. A
	// transition costs about as much as storing and summarising its draw.
	maxCorrelation, maxThin = 0.35, 4
)

// MapRole is the role of a run's input that holds its transport map.
const MapRole = "map"

// HasMap reports whether a stored run has a transport map.
func HasMap(run *store.Run) bool {
	return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Role == MapRole })
}

// chooseMap sets UsesMap, and the settings that follow from the outcome of a fit.
func (p *Plan) chooseMap() {
	if p.given.Stored {
		p.UsesMap = len(p.given.Map.Text) > 0
		return
	}
	motive, err := p.mapVerdict()
	p.UsesMap, p.noMap = err == nil, err
	if err != nil {
		p.mapping = store.PlanChoice{Topic: "map", Value: "none", Reason: err.Error()}
		if errors.As(err, new(pending)) {
			p.mapping.Value = undecided
		}
		return
	}
	s, fit := p.Facts.Structure, p.Facts.Map
	what := "transport map for " + phrase.Count(s.Global, "parameter")
	if p.UsesBlockMap {
		fit = p.Facts.BlockMap
		what = fmt.Sprintf("block transport map for %d effects and %s", s.Effects, phrase.Count(p.Facts.Dimension-s.Effects, "other parameter"))
	} else if s.Local > 0 {
		what = fmt.Sprintf("transport map for %d local and %d global parameters", s.Local, s.Global)
	}
	p.adoptPilot(fit)
	p.mapping = store.PlanChoice{Topic: "map", Value: "transport map", Reason: fmt.Sprintf("%sa %s needs %.1f gradients per draw",
		motive, what, fit.Steps*float64(p.Config.Thin))}
}

// mapVerdict returns why the run has no map, as a clause that can stand alone; nil if it has one. motive leads the reason.
func (p *Plan) mapVerdict() (motive string, _ error) {
	f := &p.Facts
	if err := first(p.mapPossible(), p.mapSuitsAutoChains()); err != nil {
		return "", fmt.Errorf("no transport map is tried, because %w", err)
	}
	if f.Structure == nil {
		return "", p.measure(AnalyseStructure, "the structure is unknown")
	}
	if n := f.Structure.Global; n > laplace.MaxGlobal && !p.hasBlocks() {
		return "", fmt.Errorf("no transport map is tried, because %d parameters affect all others, and the limit is %d", n, laplace.MaxGlobal)
	}
	if p.auto() {
		if err := p.mapWorthTrying(); err != nil {
			return "", err
		}
		p.MapBudget = p.mapBudget()
	}
	err := p.fittedVerdict()
	if !errors.As(err, new(pending)) && p.wantsBlockMap(err) {
		err = p.blockVerdict(err)
	}
	if f.Pilot.showsFunnel() {
		motive = "a pilot chain of NUTS met a funnel or a wall, and "
	}
	if err != nil && !errors.As(err, new(pending)) {
		return "", fmt.Errorf("%sa transport map was tried and rejected, because %w", motive, err)
	}
	return motive, err
}

const fitPending = "a transport map is fitted when the run starts, and used if it passes its checks"

var errTooGlobal = errors.New("too many parameters affect all others")

// fittedVerdict returns why the map from laplace.Fit is of no use. It comes first because it searches for modes.
func (p *Plan) fittedVerdict() error {
	switch f := &p.Facts; {
	case f.Structure.Global > laplace.MaxGlobal:
		return errTooGlobal
	case f.Map == nil:
		return p.measure(FitMap, fitPending)
	default:
		return cmp.Or(p.secondOpinion(f.Map), f.Map.Refusal)
	}
}

func (p *Plan) hasBlocks() bool {
	return p.Facts.Structure.Effects > 0 && p.Facts.Dimension <= laplace.MaxBlockElements
}

// wantsBlockMap reports whether a block map is tried, given the verdict on the other. Its pilot chains must not be left to
// find the right one among known optima. They start in all that matter, and agree if those are only bumps of one mode.
func (p *Plan) wantsBlockMap(refusal error) bool {
	fit := p.Facts.Map
	placed := fit == nil || !fit.OtherOptima || fit.Starts && (fit.OneMode || p.allowsModes())
	return p.hasBlocks() && placed && (refusal != nil || fit.Rough || fit.gradientsPerESS() > poorMap)
}

// blockVerdict sets UsesBlockMap if that is the better map, and returns nil if there is any.
func (p *Plan) blockVerdict(refusal error) error {
	fit, other := p.Facts.BlockMap, p.Facts.Map
	if fit == nil || fit.OtherOptima && other != nil && other.OtherOptima { // the search has since found where to start
		return p.measure(FitBlockMap, fitPending)
	}
	// The search ended early, or has missed these optima. NUTS's chains would disagree too, or start in the wrong one.
	if fit.OtherOptima && other != nil && !other.FromPilot && (other.OverBudget || other.OneMode) {
		return p.refitMap()
	}
	err := cmp.Or(fit.Refusal, p.secondOpinion(fit))
	if refusal == nil && !errors.As(err, new(pending)) {
		p.UsesBlockMap = err == nil && (other.Rough && !fit.Rough || p.mapCost(fit) < p.mapCost(other))
		return nil
	}
	if p.UsesBlockMap = err == nil; err != nil && other != nil && !errors.As(err, new(pending)) {
		return fmt.Errorf("%w, and a block map because %w", refusal, err)
	}
	return err
}

// mapPossible returns what rules a map out. Tuning does not: see dropUnused.
func (p *Plan) mapPossible() error {
	c, f := &p.given, &p.Facts
	return first(
		unless(p.auto() || c.Traits().FitsMap, "the kernel is %s", c.Kernel),
		unless(f.Dimension > 0, "the model has no continuous parameters"),
		f.Unsearchable,
		unless(!f.Gibbs, "the model is sampled in Gibbs blocks"),
		unless(f.F64, "it needs the precision f64"),
		unless(!c.Series, "each data set would need its own"),
		unless(len(c.Transport.Text) == 0, "a fitted guide was given instead"),
		unless(len(c.InverseMassMatrix.Text) == 0, "the given inverse mass matrix is in the model's coordinates"),
		unless(!p.auto() || c.StepSize == 0, "the given step size is in the model's coordinates"),
		unless(!p.auto() || !f.XLA, "its sparse solves don't suit XLA"),
		unless(!p.auto() || c.Warmup >= burnIn, "the warmup has fewer than %d iterations", burnIn),
		unless(!p.auto() || c.transitions() >= minMapTransitions, "the run has fewer than %d iterations", minMapTransitions),
	)
}

// mapWorthTrying returns nil if NUTS would be slow, or would meet a funnel. If the cost model expects a quick run, a pilot
// chain, which is then quick too, looks at the geometry.
func (p *Plan) mapWorthTrying() error {
	f, quick := &p.Facts, errors.New("NUTS ends sooner than the fit of a transport map would")
	switch {
	case p.nutsSeconds(TypicalSteps) >= minMapSeconds:
		return nil
	case f.Structure.Local == 0 && !p.hasBlocks():
		return quick
	case p.nutsSeconds(hierarchicalSteps) >= minMapSeconds:
		return nil
	case f.Pilot == nil:
		return p.measure(RunPilot, "a transport map is tried if a pilot chain of NUTS meets a funnel or long trajectories")
	case f.Pilot.showsFunnel() || p.nutsSeconds(f.Pilot.Steps) >= minMapSeconds:
		return nil
	}
	return fmt.Errorf("%w, and a pilot chain met no funnel", quick)
}

// secondOpinion lets a pilot chain of NUTS settle a doubtful fit, if NUTS is affordable. A funnel, where NUTS would end with
// a warning, is worth a fit without a budget. A healthy NUTS is better than a map that may warn of a few divergences.
func (p *Plan) secondOpinion(fit *MapFit) error {
	switch pilot := p.Facts.Pilot; {
	case !p.auto() || !fit.Rough && !fit.OverBudget || p.nutsSeconds(hierarchicalSteps) >= affordableSeconds:
	case pilot == nil:
		return p.measure(RunPilot, "the transport map is doubtful")
	case fit.OverBudget && pilot.BFMI < funnelBFMI:
		return p.refitMap()
	case fit.Rough && pilot.Divergences == 0 && pilot.BFMI >= healthyBFMI:
		return errors.New("it may diverge, and a pilot chain of NUTS was healthy")
	}
	return nil
}

// refitMap asks for a fit without a budget.
func (p *Plan) refitMap() error {
	p.MapBudget = 0
	return p.measure(FitMap, "the transport map is fitted again")
}

// allowsModes reports whether a run under a map can warn of several modes. Clients of CmdStan make a run of each chain. Only
// their own R-hat warns of modes, and it needs dispersed chains.
func (p *Plan) allowsModes() bool { return !p.auto() || p.given.Chains > 1 }

func (x *Pilot) showsFunnel() bool {
	return x != nil && (x.BFMI < funnelBFMI || x.Divergences > 0)
}

// gradientsPerESS returns the leapfrog steps of an effective draw, if the chain is autoregressive.
func (x *MapFit) gradientsPerESS() float64 {
	return x.Steps * (1 + x.Correlation) / (1 - x.Correlation)
}

// mapCost returns the time of an effective draw under a map, in leapfrog steps without it.
func (p *Plan) mapCost(fit *MapFit) float64 {
	return fit.gradientsPerESS() * (1 + fit.Seconds/p.stepSeconds(p.gradientSeconds()))
}

// MapPays returns an error unless a map was asked for, or promises more effective draws per second than NUTS.
func (p *Plan) MapPays(fit *MapFit) error {
	f := &p.Facts
	limit := float64(min(max(nutsLeast, nutsPerParameter*f.Dimension), nutsMost))
	if f.Pilot.showsFunnel() {
		limit = nutsMost
	}
	limit = max(limit, nutsPerStiffness*fit.Stiffness)
	return first(
		unless(fit.OneMode || p.allowsModes(), "the posterior has several modes"),
		unless(!p.auto() || p.mapCost(fit) < limit, "its pilot chain was no faster"),
	)
}

// adoptPilot takes the settings that the user left to drey from the pilot chain of a map.
func (p *Plan) adoptPilot(fit *MapFit) {
	c := &p.Config
	if c.StepSize == 0 {
		c.StepSize, p.Reasons["step_size"] = fit.StepSize, "the pilot chain adapted it, and checked it in the tails"
	}
	if !c.WarmupGiven && c.Warmup == settings.Default().Warmup {
		c.Warmup, p.Reasons["warmup"] = burnIn, "the chains start where their searches for the mode ended"
	}
	if c.Thin == 1 && !c.SaveWarmup && fit.Correlation > maxCorrelation && float64(c.Draws)*maxThin < math.MaxInt32 {
		for correlation := fit.Correlation; correlation > maxCorrelation && c.Thin < maxThin; c.Thin++ {
			correlation *= fit.Correlation
		}
		p.Reasons["thin"] = "the pilot chain's draws were autocorrelated, and its transitions are cheap"
	}
}

// startFromMode lets the chains use what the attempt to fit a map has found, unless the user has said where they start.
// A lockstep warmup needs dispersed chains, and a run with AutoChains must be repeatable by naming its kernel.
func (p *Plan) startFromMode() {
	fit := p.Facts.Map
	if k := p.Config.Traits(); fit == nil || p.UsesMap || k.Likelihood != settings.FullLikelihood || k.Lockstep || p.given.AutoChains {
		return
	}
	if p.StartsAtMode = fit.Starts && fit.OneMode && !p.given.HasStart(); p.StartsAtMode {
		p.Reasons["init"] = "the chains start in the only mode that has appreciable mass"
	}
	if p.MetricFromMode = fit.Variances && len(p.given.InverseMassMatrix.Text) == 0 && p.given.Metric == MetricAuto; p.MetricFromMode {
		p.Reasons["inverse_mass_matrix"] = "warmup starts from the Hessian at the mode"
	}
}
