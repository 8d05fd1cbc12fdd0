package plan

import (
	"cmp"
	"context"
	"errors"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Values of Config.Adapt.
const (
	AdaptAuto     = settings.Auto
	AdaptPooled   = settings.AdaptPooled
	AdaptPerChain = settings.AdaptPerChain
)

// Values of on/off settings, re-exported from package settings.
const (
	Yes = settings.Yes
	No  = settings.No
)

// WarmupAuto requests a warmup that ends once the chains have converged.
const WarmupAuto = "auto"

// Values of the setting Reference.
const (
	FromPrior = settings.FromPrior
	FromWide  = settings.FromWide
)

// Values of Config.Metric that are not kinds of package adapt.
const (
	MetricAuto    = settings.Auto
	MetricDefault = "diag" // the default among the diagonal kinds
)

// Config is the configuration of a run, apart from its model.
type Config struct {
	settings.Run
	// GPUMemory is the fraction of GPU memory, 0 to 1, that XLA may allocate on demand. 0 means xla.DefaultGPUMemory.
	GPUMemory float64

	// Funnel marks a model that is known to have a funnel, such as a multilevel formula. It raises the default target
	// acceptance rate, unless the model has hundreds of groups.
	Funnel bool

	storedRule bool // a stored run records a stop rule, which its coordinator's log holds

	Predictions bool // also compile the predictive programs into the plan's Bundle

	SkipPriorCheck bool // the fits of a Series get none of the checks of modes, tails, priors and solvers

	// DropConstants keeps lp as in CmdStan, without normalising constants, even if the run reports an evidence or an
	// ELBO.
	DropConstants bool

	JumpStarts [][]float64 // of a Stored run: see store.Run.JumpStarts

	Context context.Context // if not nil, cancelling it interrupts the search for modes and the fit of a transport map

	Began time.Time // start of the run's total time; default now
	// FlowTime is how long --transport learn has taken since then.
	FlowTime time.Duration
	// Stage, if not nil, is called a few times per second with the current preparation step and its duration, once
	// preparation has taken a second. text may have two lines, and is empty when preparation ends.
	Stage func(text string, took time.Duration)
	// OnPlan, if not nil, receives the final plan, which Model.Notice otherwise gets in one line.
	OnPlan func(*store.Plan)
	// OnMapFit, if not nil, is called when the work on a transport map begins, with the search for modes. A run that tries
	// no map calls OnModeSearch instead.
	OnMapFit, OnModeSearch func()
	// LiveDiagnostics adds R-hat and ESS to the progress of a run with a Dir. It costs about 1% of a small model's run time.
	LiveDiagnostics bool
	// Notice, if not nil, receives one-line notes: which engine engines.Auto chose and why, or a chain that may stall the
	// others.
	Notice func(line string)

	Files store.Options // for the run directory; tests inject failures here

	DryRun bool // plan without sampling or optimising, so that the choices which need that stay open
	Series bool // the plan serves many data sets, so its programs must not depend on the modes of any one
	// OwnModes lifts that limit of a Series: each data set gets its own audit, starts and transport map, as a single run does.
	OwnModes bool

	Stored   bool   // the settings come from a stored run, whose defaults are already resolved
	StoredIn string // the directory from which its documents were read
	Like     string // ID of the run that a warm start comes from

	Lanes bool // XLA workers will run it, regardless of Engine
	// WorkersRead says that a cluster's workers will read rows in object storage themselves, so planning keeps no copy.
	WorkersRead bool
	Cluster     *Cluster // nil for a run on this machine
}

// Document is a JSON text and where it came from.
type Document = settings.Document

// InputError is an error in a run's inputs that only shows against the model, such as in initial values, the inverse
// mass matrix or site names.
type InputError struct{ Err error }

func (e *InputError) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e *InputError) Unwrap() error { return e.Err }

// DefaultConfig returns the defaults.
func DefaultConfig() Config { return Config{Run: settings.Run{Settings: settings.Default()}} }

// Validate reports all problems that can be found without the model, joined in one error.
func (c Config) Validate() error {
	var problems []error
	problem := func(format string, args ...any) { problems = append(problems, message.Errorf(format, args...)) }
	for _, d := range settings.All() {
		if want := d.Wrong(&c.Settings); want != "" && c.Has(&d) && !d.Unset(&c.Settings) {
			problem("%s: %v, want %s", d.Name, reflect.ValueOf(d.Field(&c.Settings)).Elem(), want)
		}
	}
	if c.AutoChains && c.IsVariational() {
		problem("--chains auto is for MCMC: a fit has no chains that converge")
	}
	if c.Workers < 0 {
		problem("%d workers", c.Workers)
	}
	if n := float64(c.Warmup) + float64(float64(c.Draws)*float64(c.Thin)); n >= math.MaxUint32 {
		problem("%.3g transitions per chain: draw indices have 32 bits", n)
	}
	if !slices.Contains(engines.Names(), c.Engine) {
		problem("unknown engine %q (want one of %s)", c.Engine, strings.Join(engines.Names(), ", "))
	}
	if !slices.Contains([]string{"", Yes, No}, c.StreamRows) {
		problem("stream-rows: %q (want %s or %s)", c.StreamRows, Yes, No)
	}
	if !slices.Contains([]string{"", Yes, No}, c.ShareRows) {
		problem("share-rows: %q (want %s or %s)", c.ShareRows, Yes, No)
	}
	if !slices.Contains([]string{"", Yes, No}, c.HalveSteps) {
		problem("halve-steps: %q (want %s or %s)", c.HalveSteps, Yes, No)
	}
	if !slices.Contains([]string{"", settings.StepsF32, settings.StepsFull}, c.StepPrecision) {
		problem("step-precision: %q (want %s or %s)", c.StepPrecision, settings.StepsF32, settings.StepsFull)
	}
	if !slices.Contains([]string{"", Yes, No}, c.BlockSums) {
		problem("block-sums: %q (want %s or %s)", c.BlockSums, Yes, No)
	}
	if !slices.Contains([]string{"", FromPrior, FromWide}, c.Reference) {
		problem("unknown reference %q (want %s or %s)", c.Reference, FromPrior, FromWide)
	}
	if !slices.Contains([]string{AdaptAuto, AdaptPooled, AdaptPerChain}, c.Adapt) {
		problem("unknown adaptation %q (want %s, %s or %s)", c.Adapt, AdaptAuto, AdaptPooled, AdaptPerChain)
	}
	for _, name := range c.Exclude {
		if slices.Contains(c.Save, name) {
			problem("site %q is both saved and excluded", name)
		}
	}
	if c.StopRHat < 0 || c.StopESS < 0 || math.IsNaN(c.StopRHat+c.StopESS) {
		problem("a stop rule of R-hat %v and ESS %v", c.StopRHat, c.StopESS)
	}
	if c.MaxTime < 0 {
		problem("a time of %v", c.MaxTime)
	}
	hasInit := len(c.Init.Text) > 0
	if start := model.InitStrategy(c.InitStrategy); start == model.InitValue && !hasInit {
		problem("start strategy %q needs the values of sites (--init FILE)", start)
	} else if start != model.InitValue {
		problems = append(problems, model.Options{Init: start}.Validate())
	}
	problems = append(problems, cmp.Or(c.checkLockstep(), c.Chain(0).Validate()), c.checkTransport())
	return errors.Join(problems...)
}

// CheckTrajectory returns an error if HMC trajectories would be truncated. It is separate from Validate so that such a
// run can still be resumed.
func (c Config) CheckTrajectory() error { return c.Chain(0).CheckTrajectory() }

// Chain returns the part of the configuration that chains need.
func (c Config) Chain(seed uint64) chain.Config {
	metric := c.metric()
	superchain := 1
	if c.Traits().Lockstep {
		c.Adapt, c.Warmup, metric = AdaptPooled, lockstepWarmup, lockstepMetric(metric)
	} else if c.Pooled() && len(c.Init.Text) == 0 { // otherwise each chain has its given initial point
		superchain = adapt.SuperchainSize(c.Chains)
	}
	kernels := c.Kernels
	kernels.ShareRows = "" // already reflected in the programs
	return chain.Config{
		Seed: seed, Kernel: chain.Kernel(cmp.Or(c.Traits().Name, c.Kernel)), Kernels: kernels, TargetAccept: c.TargetAccept, Metric: metric, StepSize: c.StepSize, Warmup: c.Warmup, Thin: c.Thin, SaveWarmup: c.SaveWarmup,
		Pooled: c.Pooled(), Superchain: superchain, Keep: c.Keeps,
	}
}

// StopRule returns the rule for ending sampling early.
func (c Config) StopRule() transport.StopRule {
	rule := transport.StopRule{RHat: c.StopRHat, ESS: c.StopESS}
	if rule.RHat > 0 || rule.ESS > 0 {
		rule.Every = 1
	}
	return rule
}

// Millis converts a time limit to the coordinator's milliseconds. 0 means no limit, so any positive duration gives at
// least 1.
func Millis(d time.Duration) uint64 {
	if d <= 0 {
		return 0
	}
	return uint64(max(1, d.Milliseconds()))
}

// Pooled reports whether warmup is pooled across chains, once defaults are resolved.
func (c Config) Pooled() bool { return c.Adapt == AdaptPooled }

// Keeps reports whether a site is stored.
func (c Config) Keeps(site string) bool {
	return (len(c.Save) == 0 || slices.Contains(c.Save, site)) && !slices.Contains(c.Exclude, site)
}

// Threads returns the number of threads that run chains.
func (c Config) Threads() int {
	if c.Workers > 0 {
		return c.Workers
	}
	return concurrent.Cores()
}

// LocalEngine returns the engine on which this machine evaluates a stored run's model. It need not have the XLA plugin
// or the devices of a cluster's workers.
func LocalEngine(r *store.Run) string {
	if r.Cluster != "" && !engines.Named(r.Settings.Engine).Interprets {
		return engines.Wasm
	}
	return r.Settings.Engine
}

// ConfigOf returns the configuration of a stored run.
func ConfigOf(r *store.Run) Config {
	seed, stored := r.Seed, r.Settings
	stored.Engine = LocalEngine(r)
	return Config{
		Run:           settings.Run{Settings: stored, Seed: &seed},
		Stored:        true,
		DropConstants: !r.Normalised,
		JumpStarts:    r.JumpStarts,
		storedRule:    r.StopRule != nil,
	}
}

// UsesPasses reports whether chains request passes over rows outside their programs. It is valid once ShareRows is
// resolved.
func (c Config) UsesPasses() bool {
	return c.Traits().Likelihood == settings.SurrogateLikelihood || c.ShareRows == Yes
}
