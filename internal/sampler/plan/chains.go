package plan

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// This file chooses the chains and the length of a run with AutoChains, and says when the lockstep kernel can run.

const (
	// AutoESS is the stop rule of a run with AutoChains: the ESS that Vehtari et al. (2021) ask of four chains.
	AutoESS = 400
	// maxEnsemble bounds chains × parameters in a lockstep warmup, whose recent points one process holds.
	maxEnsemble = 1 << 21
	// Unless the draws are given, the chains stop after autoDraws in all, but each after Stan's 1,000 to maxAutoDraws.
	autoDraws, maxAutoDraws = 64_000, 4000
	// A device's chains are free while a step of all takes at most freeSlowdown times that of one. Derived: their own work then
	// takes as long as the launches and the data that they share, so no number of chains would be more than twice as fast.
	freeSlowdown = 2
)

// Cluster describes the cluster that will run the chains.
type Cluster struct {
	Slots   int  // of its workers; 0 if it has none yet, or starts them on demand
	Devices bool // they are all GPUs or TPU cores
	// NoLockstep is why it cannot run the lockstep kernel, as a clause; "" if it can.
	NoLockstep string
}

// ChoosesChains reports whether the number of chains is left to the plan.
func (c Config) ChoosesChains() bool {
	unset := !c.ChainsGiven && c.Chains == settings.Default().Chains
	return !c.Stored && (c.AutoChains || c.Traits().Lockstep && unset)
}

// cores returns the number of cores that the chains can use. The data sets of a Series have one each.
func (c Config) cores() int {
	switch {
	case c.Series:
		return 1
	case c.Cluster != nil:
		return cmp.Or(c.Cluster.Slots, MaxAutoChains)
	}
	return c.Threads()
}

// Provisional returns the configuration with what ChoosesChains implies for any model: the stop rule, and a number of
// chains that suits any kernel.
func (c Config) Provisional() Config {
	if !c.ChoosesChains() {
		return c
	}
	c.AutoChains, c.Chains = true, min(max(settings.Default().Chains, c.cores()), lockstep.MinChains-1)
	if !c.Series { // whose runs have no stop rule
		c.StopESS = cmp.Or(c.StopESS, AutoESS)
	}
	return c
}

// SeparateChains returns the number of chains that a kernel without a lockstep warmup or a transport map gets.
func (c Config) SeparateChains() int {
	if c.ChoosesChains() {
		return min(c.Provisional().Chains, maxSeparateChains)
	}
	return c.Chains
}

// onDevice reports whether the chains will run on GPUs or TPUs.
func (p *Plan) onDevice() bool {
	return p.Facts.Device || p.given.Cluster != nil && p.given.Cluster.Devices
}

// freeChains returns how many chains a device advances in about the time of one, within half of its memory. That is least times a
// power of two, up to MaxAutoChains. A cluster's devices count as H200s.
func (p *Plan) freeChains(least int) int {
	f := &p.Facts
	costs := cmp.Or(f.DeviceCosts, engines.DeviceCosts)
	if !f.F64 {
		costs = costs.InF32()
	}
	step := f.Gradient
	step.Seconds = p.stepSeconds(f.GradientSeconds)
	isFree := func(n int) bool {
		fits := f.DeviceMemory == 0 || float64(n)*step.Bytes <= float64(f.DeviceMemory/2)
		return fits && StepSeconds(costs, step, n) <= freeSlowdown*StepSeconds(costs, step, 1)
	}
	n := least
	for 2*n <= MaxAutoChains && isFree(2*n) {
		n *= 2
	}
	return n
}

// ensembleChains returns the number of chains for a kernel that needs many.
func (p *Plan) ensembleChains() int {
	n := min(p.given.cores(), MaxAutoChains)
	if p.onDevice() && !p.given.Series {
		n = p.freeChains(lockstep.MinChains)
	} else if p.Config.Traits().Lockstep && n > lockstep.MinChains {
		n = p.quickestChains(afterLockstep, lockstep.MinChains, n)
	}
	// With a few chains more, each core has as many.
	if even := (lockstep.MinChains + n - 1) / n * n; n < lockstep.MinChains && 4*even <= 5*lockstep.MinChains {
		n = even
	}
	return max(min(n, maxEnsemble/max(1, p.Facts.Dimension)), lockstep.MinChains)
}

// chooseChains resolves AutoChains, once the kernel and the form of the likelihood are known.
func (p *Plan) chooseChains() {
	c := &p.Config
	if !c.AutoChains {
		return
	}
	where := "the machine has " + phrase.Count(c.cores(), "core")
	if c.Cluster != nil && c.Cluster.Slots == 0 {
		where = "the cluster's workers are still to start"
	} else if c.Cluster != nil {
		where = "the cluster has " + phrase.Count(c.Cluster.Slots, "slot")
	}
	if p.onDevice() && (c.Traits().ManyChains || p.UsesMap) {
		where = "a device advances many chains at once"
	}
	switch kernel := c.Kernel; {
	case p.Facts.Starts > 0:
		c.Chains, where = p.Facts.Starts, "each has its initial values"
	case c.Traits().ManyChains:
		c.Chains, where = p.ensembleChains(), fmt.Sprintf("%s, and %s gains from %d to %d chains", where, kernel, lockstep.MinChains, MaxAutoChains)
	case p.UsesMap && p.onDevice():
		c.Chains = p.MapChains()
	case p.movesInStep(), p.UsesMap && p.Facts.OutOfCore: // their warmup is short, and eight fill the lanes of a pass
		c.Chains, where = maxSeparateChains, "the chains share each pass over the rows"
	case p.Form == SharedRows || p.Form == Taylor:
		c.Chains, where = settings.Default().Chains, "the cores share each pass over the rows"
	case p.Form == BlackBox:
		c.Chains, where = settings.Default().Chains, "one process evaluates the density"
	case p.UsesMap:
		c.Chains = p.MapChains()
	default:
		c.Chains, where = c.SeparateChains(), fmt.Sprintf("%s, and more than %d chains would not shorten the warmup of %s", where, maxSeparateChains, kernel)
	}
	weighed := p.Facts.Starts == 0 && p.Form == InChains && (p.UsesMap || c.Traits().Lockstep)
	if weighed && c.Chains < MaxAutoChains && (p.onDevice() || c.Chains < c.cores()) {
		where += ", but more chains would cost this model more than they save"
	}
	if p.Reasons["chains"] = where; c.Series {
		p.Reasons["chains"] = "the cores go to the data sets"
	} else if !c.DrawsGiven && c.Draws == settings.Default().Draws {
		c.Draws = min(max(autoDraws/c.Chains/c.Draws, 1)*c.Draws, maxAutoDraws)
	}
}

// chainsChoice returns the record of chooseChains.
func (p *Plan) chainsChoice() store.PlanChoice {
	c := &p.Config
	return store.PlanChoice{Topic: "chains", Value: p.length(), Reason: fmt.Sprintf("%s; with the same seed, --chains %d --kernel %s gives the same draws anywhere",
		p.Reasons["chains"], c.Chains, c.Kernel)}
}

// length describes the chains and their draws.
func (p *Plan) length() string {
	c := &p.Config
	if c.StopESS == 0 {
		return fmt.Sprintf("%s of %s", phrase.Count(c.Chains, "chain"), phrase.Count(c.Draws, "draw"))
	}
	return fmt.Sprintf("%s until the ESS is %g, or for %s each", phrase.Count(c.Chains, "chain"), c.StopESS, phrase.Count(c.Draws, "draw"))
}

// lockstepConflict returns the first setting that a lockstep warmup cannot honour, as a clause that names its flag.
func (c Config) lockstepConflict() string {
	own := c.Traits().Lockstep && c.Warmup == lockstepWarmup // as copied from a stored run
	for _, x := range []struct {
		given bool
		why   string
	}{
		{c.Like != "", "--like starts from an earlier run's warmup"},
		{c.WarmupGiven || c.Warmup != settings.Default().Warmup && !own, "--warmup sets the length of warmup"},
		{c.WholeWarmup, "--whole-warmup sets the length of warmup"},
		{c.StepSize != 0, "--step-size fixes the step size"},
		{len(c.InverseMassMatrix.Text) > 0, "--inverse-mass-matrix gives the metric"},
		{c.Adapt == AdaptPerChain, "--adapt per-chain keeps the chains apart"},
		{c.SaveWarmup, "--save-warmup needs warmup draws"},
	} {
		if x.given {
			return x.why
		}
	}
	return ""
}

// lockstepWarmup is the setting Warmup of a lockstep run: to a chain, that warmup is one idle transition.
const lockstepWarmup = 1

// MayRunInLockstep reports whether the settings ask for the lockstep kernel, or let the plan choose it.
func (c Config) MayRunInLockstep() bool {
	many := c.AutoChains || c.Chains >= lockstep.MinChains
	return c.Traits().Lockstep || c.Kernel == KernelAuto && many && c.lockstepConflict() == ""
}

// checkLockstep returns an error if the lockstep kernel was asked for with settings that it cannot use.
func (c Config) checkLockstep() error {
	switch conflict := c.lockstepConflict(); {
	case !c.Traits().Lockstep || c.Stored:
	case conflict != "":
		return message.Errorf("--kernel %s has a warmup of its own, but %w: remove one of the two", c.Kernel, message.New(conflict))
	case !c.ChoosesChains() && c.Chains < lockstep.MinChains:
		return message.Errorf("--kernel %s needs at least %d chains, not %d: use more, or --chains auto", c.Kernel, lockstep.MinChains, c.Chains)
	case c.Cluster != nil && c.Cluster.NoLockstep != "":
		return message.Errorf("--kernel %s cannot run, because %w", c.Kernel, message.New(c.Cluster.NoLockstep))
	}
	return nil
}

// lockstepPossible returns what keeps the plan from choosing the lockstep kernel, whatever its other candidates.
func (p *Plan) lockstepPossible() error {
	c, f := &p.given, &p.Facts
	if err := first(
		unless(c.Chains >= lockstep.MinChains || c.AutoChains, "it needs %d chains or more", lockstep.MinChains),
		unless(f.Dimension > 0, "the model has no continuous parameters"),
		unless(!f.Gibbs, "the model is sampled in Gibbs blocks"),
		unless(!f.BlackBox, "another process evaluates the density"),
		unless(!c.Series, "the cores go to the data sets"),
		unless(c.lockstepConflict() == "", "%s", c.lockstepConflict()),
		unless(f.Starts == 0 || f.Starts >= lockstep.MinChains, "--init lists fewer than %d chains", lockstep.MinChains),
	); err != nil {
		return err
	}
	if c.Cluster != nil && c.Cluster.NoLockstep != "" {
		return errors.New(c.Cluster.NoLockstep)
	}
	share, _, err := p.sharesRows()
	return unless(!share && err == nil && !f.OutOfCore, "the chains share their passes over the rows")
}

func (p *Plan) suitsLockstep() (string, error) {
	c := &p.given
	vectorised := p.Facts.XLA && !c.AutoChains && c.Chains >= CPUPack && c.Draws*c.Thin >= fewDraws
	return "the chains warm up together in a few hundred gradients each", first(
		p.lockstepPossible(), unless(!vectorised || p.poolsWarmup() != nil, "chees samples long chains faster on XLA"))
}

// mapSuitsAutoChains returns why a run with AutoChains tries no transport map. The number of cores is no reason, since a
// model that needs a map needs it anywhere. The structure may still be unknown.
func (p *Plan) mapSuitsAutoChains() error {
	s := p.Facts.Structure
	if !p.given.AutoChains || !p.auto() || p.lockstepPossible() != nil {
		return nil
	}
	return first(
		unless(s == nil || s.hasLocals(), "the model has no local parameters"),
		unless(s == nil || p.mapWorthTrying(), "a lockstep warmup ends sooner than its fit would"),
	)
}

// MapChains returns the number of chains that a transport map is fitted for.
func (p *Plan) MapChains() int {
	c := &p.given
	if !c.AutoChains {
		return c.Chains
	}
	if p.onDevice() {
		return cmp.Or(p.Facts.Starts, min(p.freeChains(maxSeparateChains), p.ensembleChains()))
	}
	least := min(c.Chains, maxSeparateChains)
	return cmp.Or(p.Facts.Starts, p.quickestChains(underMap, least, min(c.cores(), MaxAutoChains)))
}

// idleSeconds is the static bound on a default run's CPU time from which a cluster's idle slots are worth a note.
const idleSeconds = 30

// IdleNote returns a line on what AutoChains would save, if a slow run leaves most of a cluster idle; otherwise "". The
// factors lie a little below the geometric means over the posteriors of the benchmark suite "scaling".
func (p *Plan) IdleNote() string {
	c := &p.Config
	if c.Cluster == nil || c.AutoChains || !p.auto() || c.IsVariational() || c.Chains >= lockstep.MinChains ||
		c.Cluster.Slots < lockstep.MinChains || p.nutsSeconds(nutsMaxSteps) < idleSeconds || p.Form != InChains {
		return ""
	}
	with := Plan{Config: p.given, Facts: p.Facts, given: p.given}
	if with.given.AutoChains = true; with.lockstepPossible() != nil {
		return ""
	}
	const least, most = 8, 40
	factor := least + (most-least)*(min(c.Cluster.Slots, MaxAutoChains)-lockstep.MinChains)/(MaxAutoChains-lockstep.MinChains)
	return fmt.Sprintf("this run uses %d of the cluster's %d slots: --chains auto would converge in about %d times fewer sequential gradients than nuts",
		c.Chains, c.Cluster.Slots, factor)
}
