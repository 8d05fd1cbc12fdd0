package plan

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// This file decides whether a run samples in the coordinates of a transport map.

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
	defer p.explainNoMultilevel()
	p.UsesMap, p.noMap = err == nil, err
	if err != nil {
		p.mapping = store.PlanChoice{Topic: "map", Value: "none", Reason: err.Error()}
		if isPending(err) {
			p.mapping.Value = undecided
		}
		return
	}
	s, fit := p.Facts.Structure, p.Facts.Maps[p.Attempt]
	what := "transport map for " + phrase.Count(s.Global, "parameter")
	if p.Attempt.IsBlockMap() {
		what = fmt.Sprintf("block transport map for %d effects and %s", s.Effects, phrase.Count(p.Facts.Dimension-s.Effects, "other parameter"))
	} else if p.Attempt == Multilevel {
		what = fmt.Sprintf("multilevel transport map for %d local and %d global parameters", s.Local, s.Global)
	} else if s.Local > 0 {
		what = fmt.Sprintf("transport map for %d local and %d global parameters", s.Local, s.Global)
	}
	p.adoptPilot(fit)
	p.mapping = store.PlanChoice{Topic: "map", Value: "transport map", Reason: fmt.Sprintf("a %s needs %.1f gradients per draw",
		what, fit.Steps*float64(p.Config.Thin))}
}

// explainNoMultilevel records why a model with many rows and local parameters has no multilevel map.
func (p *Plan) explainNoMultilevel() {
	f := &p.Facts
	if f.Audit == nil || f.Structure == nil || f.Structure.Local == 0 {
		return
	}
	reason := f.Audit.NoPassMode
	if fit := f.Maps[Multilevel]; fit != nil {
		reason = fit.Reason
	}
	if reason != nil {
		p.mapping.Rejected = append(p.mapping.Rejected, store.PlanAlternative{Name: "multilevel map", Reason: reason.Error()})
	}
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
	if n := f.Structure.Global; n > marginal.MaxGlobal && !p.hasBlocks() {
		return fmt.Errorf("no transport map is tried, because %d parameters affect all others, and the limit is %d", n, marginal.MaxGlobal)
	}
	if sites := f.Structure.Rotating; sites != nil && p.auto() {
		return fmt.Errorf("no transport map is tried, because %s are identified only up to a rotation", phrase.List(sites))
	}
	if p.auto() {
		if !p.mapWorthTrying() {
			return errors.New("NUTS ends sooner than the fit of a transport map would")
		}
		p.MapBudget = p.besideDevice(p.attemptBudget(p.given.transitions(), p.Facts.GradientSeconds))
	}
	p.TriesMap = true
	if f.Audit == nil {
		return p.measure(SearchModes, fitPending)
	}
	if f.Audit.Modes == SeveralModes && !p.allowsModes() {
		return errors.New("a transport map was tried and rejected, because the posterior has several modes")
	}
	return p.attemptMaps()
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

// mapPossible returns what rules a map out. Tuning does not: see dropUnused.
func (p *Plan) mapPossible() error {
	c, f := &p.given, &p.Facts
	return first(
		unless(p.auto() || c.Traits().FitsMap, "the kernel is %s", c.Kernel),
		unless(f.Dimension > 0, "the model has no continuous parameters"),
		f.Unsearchable,
		unless(!f.Gibbs, "the model is sampled in Gibbs blocks"),
		unless(f.F64 || f.Mixed, "it needs the precision f64 or mixed"),
		unless(!c.sharesPrograms(), "each data set would need its own"),
		unless(len(c.Transport.Text) == 0, "a fitted guide was given instead"),
		unless(len(c.InverseMassMatrix.Text) == 0, "the given inverse mass matrix is in the model's coordinates"),
		unless(!p.auto() || c.StepSize == 0, "the given step size is in the model's coordinates"),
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
	return fit.gradientsPerESS() * (1 + fit.Seconds/p.stepSeconds(p.Facts.GradientSeconds))
}

// deviceLoopCost returns the time of a map's sequential loops on a GPU or TPU, in leapfrog steps without the map.
func (p *Plan) deviceLoopCost(fit *MapFit) float64 {
	gradient := workload.Estimate{Seconds: p.stepSeconds(p.Facts.GradientSeconds), Kernels: fewestGradientKernels}
	return engines.DeviceCosts.Kernel * loopKernels * float64(fit.LoopSteps) / StepSeconds(engines.DeviceCosts, gradient, p.MapChains())
}

// HasSequentialMap reports whether a GPU or TPU would spend most of a step in the loops of a new run's transport map.
func (p *Plan) HasSequentialMap() bool {
	fit := p.Facts.Maps[p.Attempt]
	return p.UsesMap && fit != nil && p.deviceLoopCost(fit) > 1
}

// MapPays judges the fit that the plan has asked for. It returns an error unless the user wants a map, or it promises more
// effective draws per second than NUTS.
func (p *Plan) MapPays(fit *MapFit) error {
	f := &p.Facts
	limit := float64(min(max(nutsLeast, nutsPerParameter*f.Dimension), nutsMost))
	if p.Attempt.IsBlockMap() && fit.Steps <= transportmap.MaxSteps { // a poorer map mixes worse than its pilot shows
		limit = nutsHard
	} else if f.Structure.mayHaveFunnel() {
		limit = nutsMost
	}
	limit = max(limit, nutsPerStiffness*fit.Stiffness)
	// In a funnel, a slow map is better than NUTS, which doesn't halve its steps on a device.
	loopsCount := p.auto() && p.onDevice() && !f.Structure.mayHaveFunnel()
	return first(
		unless(!p.auto() || p.mapCost(fit) < limit, "its pilot chain was no faster"),
		unless(!loopsCount || fit.gradientsPerESS()*p.deviceLoopCost(fit) < limit, "its sequential solves would be slow on a GPU or TPU"),
		unless(!p.auto() || fit.Outcome != Rough || f.Structure.mayHaveFunnel() || p.nutsSeconds(hierarchicalSteps) >= affordableSeconds,
			"it may diverge, and NUTS takes only seconds"),
	)
}

// adoptPilot takes the settings that the user left to drey from the pilot of a map.
func (p *Plan) adoptPilot(fit *MapFit) {
	c := &p.Config
	if c.StepSize == 0 {
		c.StepSize, p.Reasons["step_size"] = fit.StepSize, "the pilot chain adapted it, and checked it in the tails"
	}
	if thin := p.thinning(fit); thin > 1 && c.Thin == 1 && !c.SaveWarmup && float64(c.Draws)*maxThin < math.MaxInt32 {
		c.Thin = thin
		p.Reasons["thin"] = "the pilot chain's draws were autocorrelated, and its transitions are cheap"
	}
}

// thinning returns the thinning interval under a map. The noise in R-hat and in quantiles depends on the ESS of all chains
// together, so two or three chains aim at the ESS of the default four, as long as that takes only seconds. A single chain
// doesn't, since it is usually one of several that a client of CmdStan runs.
//
// Many rows are never thinned: their transitions cost far more than storing a draw, so all draws are worth keeping.
//
// The run's length plays no part: an extended run must equal a longer one, and more draws must raise the ESS.
func (p *Plan) thinning(fit *MapFit) int {
	if p.Facts.Rows >= manyRows {
		return 1
	}
	standard := settings.Default()
	chains := float64(p.given.Chains)
	wanted := float64(standard.Chains) * essPerDraw(maxCorrelation)
	seconds := chains * float64(standard.Draws) * fit.Steps * (p.stepSeconds(p.Facts.GradientSeconds) + fit.Seconds)
	least := 1
	if a := p.Facts.Audit; a != nil && a.Plateau && fit.InAllModes {
		least = plateauThin
	}
	correlation := fit.Correlation
	for thin := 1; thin < maxThin; thin++ {
		fallsShort := chains > 1 && chains*essPerDraw(correlation) < wanted
		affordable := thin < maxFurtherThin && float64(thin)*seconds < affordableSeconds
		if correlation <= maxCorrelation && !(fallsShort && affordable) {
			return max(thin, least)
		}
		correlation = float64(correlation * fit.Correlation)
	}
	return maxThin
}

// essPerDraw returns the relative ESS of an AR(1) chain with the given lag-one autocorrelation.
func essPerDraw(correlation float64) float64 { return (1 - correlation) / (1 + correlation) }
