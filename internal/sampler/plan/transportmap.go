package plan

import (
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
	// A model without a funnel gets a map if NUTS would take minMapSeconds by the static cost model.
	minMapSeconds = 0.3
	// Below affordableSeconds, NUTS ends within seconds.
	affordableSeconds = 10
	// minMapTransitions is the least work, over all chains, that repays a fit.
	minMapTransitions = 1000
	// A map must beat the gradients that NUTS needs per effective draw, warmup included: about nutsPerParameter for each
	// parameter, from nutsLeast to nutsMost. It needs the most in a funnel, and nutsHard where only a block map works.
	nutsPerParameter, nutsLeast, nutsMost, nutsHard = 3, 12, 100, 400
	// With a measured stiffness it needs at least nutsPerStiffness times that.
	nutsPerStiffness = 8
	// A block map of up to manyEffects is tried beside a map that needs more than poorMap gradients per effective draw.
	poorMap = 12
	// A block map's fit takes about blockGradients. The other map is the faster one where its own fit takes fewer.
	blockGradients = 5000
	// From manyCorrelations on, as with three correlated effects, that fit nearly always fails or takes longer. More than
	// manyEffects often determine their correlations well enough for it, and make a block map's fit slow.
	manyCorrelations, manyEffects = 3, 2000
	// Beyond maxDenseEffects, the search for modes runs on a large funnel, and does not converge within its budget.
	maxDenseEffects = 32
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
	err := p.mapVerdict()
	p.UsesMap, p.noMap = err == nil, err
	if err != nil {
		p.mapping = store.PlanChoice{Topic: "map", Value: "none", Reason: err.Error()}
		if isPending(err) {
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
	p.mapping = store.PlanChoice{Topic: "map", Value: "transport map", Reason: fmt.Sprintf("a %s needs %.1f gradients per draw",
		what, fit.Steps*float64(p.Config.Thin))}
}

// mapVerdict returns why the run has no map, as a clause that can stand alone; nil if it has one.
func (p *Plan) mapVerdict() error {
	f := &p.Facts
	if err := first(p.mapPossible(), p.mapSuitsAutoChains()); err != nil {
		return fmt.Errorf("no transport map is tried, because %w", err)
	}
	if f.Structure == nil {
		return p.measure(AnalyseStructure, "the structure is unknown")
	}
	if n := f.Structure.Global; n > laplace.MaxGlobal && !p.hasBlocks() {
		return fmt.Errorf("no transport map is tried, because %d parameters affect all others, and the limit is %d", n, laplace.MaxGlobal)
	}
	if p.auto() {
		if !p.mapWorthTrying() {
			return errors.New("NUTS ends sooner than the fit of a transport map would")
		}
		p.MapBudget = p.mapBudget()
	}
	err := p.fittedVerdict()
	if !isPending(err) && p.wantsBlockMap(err) {
		err = p.blockVerdict(err)
	}
	switch {
	case isPending(err):
	case f.Map != nil && f.Map.Deferred && (err != nil || f.BlockMap.Steps > laplace.MaxSteps):
		return p.measure(FitMap, fitPending)
	case err != nil:
		return fmt.Errorf("a transport map was tried and rejected, because %w", err)
	}
	return err
}

func (s *Structure) hasLocals() bool { return s.Local > 0 || s.Effects > 0 }

// mayHaveFunnel reports whether a parameter may set the spread of others.
func (s *Structure) mayHaveFunnel() bool { return s.Local > 0 && s.Scales > 0 || s.Effects > 0 }

// mapWorthTrying reports whether NUTS would be slow, or may meet a funnel. A small model's map is fitted sooner than a chain
// of NUTS could find out.
func (p *Plan) mapWorthTrying() bool {
	s := p.Facts.Structure
	return s.mayHaveFunnel() || p.nutsSeconds(TypicalSteps) >= minMapSeconds || s.hasLocals() && p.nutsSeconds(hierarchicalSteps) >= minMapSeconds
}

const fitPending = "a transport map is fitted when the run starts, and used if it passes its checks"

var (
	errTooGlobal  = errors.New("too many parameters affect all others")
	errCorrelated = errors.New("the effects have many correlations")
)

// fittedVerdict returns why the map from laplace.Fit is of no use.
func (p *Plan) fittedVerdict() error {
	switch f, block := &p.Facts, p.Facts.BlockMap; {
	case f.Structure.Global > laplace.MaxGlobal || p.hasBlocks() && f.Structure.DenseEffects > maxDenseEffects:
		return errTooGlobal
	case f.Map != nil:
		return f.Map.Refusal
	case block != nil && block.OtherOptima: // only the search for modes can weigh them
		p.MapBudget = 0
	case p.blockMapFirst() && (block == nil || block.Refusal == nil):
		return errCorrelated
	case block == nil && p.hasBlocks() && !f.Structure.Field:
		p.MapStageLimit = blockGradients
	}
	return p.measure(FitMap, fitPending)
}

// blockMapFirst reports whether the effects have more correlations than the other map can usually follow. The search for modes
// still comes first if the pilot chains would not be dispersed, and for fields and series, whose scales often compete.
func (p *Plan) blockMapFirst() bool {
	s := p.Facts.Structure
	return p.hasBlocks() && s.Correlations >= manyCorrelations && s.Effects <= manyEffects && !s.Field && !p.given.HasStart()
}

func (p *Plan) hasBlocks() bool {
	return p.Facts.Structure.Effects > 0 && p.Facts.Dimension <= laplace.MaxBlockElements
}

// wantsBlockMap reports whether a block map is tried, given the verdict on the other. Its pilot chains must not be left to
// find the right one among known optima. They start in all that matter, and agree if those are only bumps of one mode.
func (p *Plan) wantsBlockMap(refusal error) bool {
	fit := p.Facts.Map
	placed := fit == nil || !fit.OtherOptima || fit.Starts && (fit.OneMode || p.allowsModes())
	return p.hasBlocks() && placed && (refusal != nil || fit.Rough || fit.gradientsPerESS() > poorMap && p.Facts.Structure.Effects <= manyEffects)
}

// blockVerdict sets UsesBlockMap if that is the better map, and returns nil if there is any.
func (p *Plan) blockVerdict(refusal error) error {
	fit, other := p.Facts.BlockMap, p.Facts.Map
	if fit == nil || fit.OtherOptima && other != nil && other.OtherOptima { // the search has since found where to start
		return p.measure(FitBlockMap, fitPending)
	}
	// The search ended early, or has missed these optima. NUTS's chains would disagree too, or start in the wrong one.
	if fit.OtherOptima && other != nil && !other.FromPilot && (other.OverBudget || other.OneMode) {
		p.MapBudget = 0
		return p.measure(FitMap, fitPending)
	}
	err := fit.Refusal
	if refusal == nil {
		p.UsesBlockMap = err == nil && (other.Rough && !fit.Rough || p.mapCost(fit) < p.mapCost(other))
		return nil
	}
	if p.UsesBlockMap = err == nil; err != nil && other != nil {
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

// allowsModes reports whether a run under a map can warn of several modes. Clients of CmdStan make a run of each chain. Only
// their own R-hat warns of modes, and it needs dispersed chains.
func (p *Plan) allowsModes() bool { return !p.auto() || p.given.Chains > 1 }

// gradientsPerESS returns the leapfrog steps of an effective draw, if the chain is autoregressive.
func (x *MapFit) gradientsPerESS() float64 {
	return x.Steps * (1 + x.Correlation) / (1 - x.Correlation)
}

// mapCost returns the time of an effective draw under a map, in leapfrog steps without it.
func (p *Plan) mapCost(fit *MapFit) float64 {
	return fit.gradientsPerESS() * (1 + fit.Seconds/p.stepSeconds(p.gradientSeconds()))
}

// MapPays judges the fit that the plan has asked for. It returns an error unless the user wants a map, or it promises more
// effective draws per second than NUTS.
func (p *Plan) MapPays(fit *MapFit) error {
	f := &p.Facts
	limit := float64(min(max(nutsLeast, nutsPerParameter*f.Dimension), nutsMost))
	if p.Next == FitBlockMap && fit.Steps <= laplace.MaxSteps { // a poorer map mixes worse than its pilot shows
		limit = nutsHard
	} else if f.Structure.mayHaveFunnel() {
		limit = nutsMost
	}
	limit = max(limit, nutsPerStiffness*fit.Stiffness)
	return first(
		unless(fit.OneMode || p.allowsModes(), "the posterior has several modes"),
		unless(!p.auto() || p.mapCost(fit) < limit, "its pilot chain was no faster"),
		unless(!p.auto() || !fit.Rough || f.Structure.mayHaveFunnel() || p.nutsSeconds(hierarchicalSteps) >= affordableSeconds,
			"it may diverge, and NUTS takes only seconds"),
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
