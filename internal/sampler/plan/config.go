package plan

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Values of Config.Adapt.
const (
	AdaptAuto     = settings.Auto
	AdaptPooled   = settings.AdaptPooled
	AdaptPerChain = settings.AdaptPerChain
)

// Words of settings, for who has a plan.
const (
	Yes = settings.Yes
	No  = settings.No
)

// WarmupAuto is the word for a warmup that ends when the chains are ready.
const WarmupAuto = "auto"

// Values of Config.Metric that are not kinds of package adapt.
const (
	MetricAuto    = settings.Auto
	MetricDefault = "diag" // the default among the diagonal kinds
)

// Config is what a run is told besides its model.
type Config struct {
	settings.Run
	// GPUMemory is the part of a GPU's memory that XLA may take, as it needs it: 0 to 1; 0, the default: xla.DefaultGPUMemory.
	GPUMemory float64

	// StopRHat and StopESS end sampling, before Draws draws, once R-hat of all parameters is at most the one and their bulk and tail
	// ESS are at least the other; 0, the default, asks for nothing. They need a Dir.
	StopRHat, StopESS float64

	// Funnel marks a model that is known to have a funnel, such as a multilevel formula. It raises the default target
	// acceptance rate.
	Funnel bool

	Predictions bool // the plan's Bundle has the programs of predictive draws, too

	// DropConstants keeps lp as CmdStan has it, also where the run reports an evidence or an ELBO.
	DropConstants bool

	Began time.Time // when the program began, from which the run's total time counts; default: now
	// Stage is told a few times a second what is being done before the chains begin, if that takes more than a second, and for how long;
	// text may have a second line. It is empty once that has ended. nil: nobody is.
	Stage func(text string, took time.Duration)
	// Figures has the progress of a run with a Dir say R-hat and effective draws, for who looks at it: about 1 % of the time of a small model.
	Figures bool
	// Notice is told, in a line each, which engine engines.Auto has chosen and why, where there was a choice, of a chain that the others
	// may wait for in vain, and of a quicker kernel for many rows; nil: nobody is.
	Notice func(line string)

	Files store.Options // of the run directory; tests put failing ones here

	lanes  bool // workers on XLA are to run it, whatever Engine says
	stored bool // the settings come from a stored run, whose defaults are already resolved

	like string // the ID of the run that Like was given
	// series says that the plan serves many data sets, so that its programs can't depend on the modes of one.
	series bool
}

// Document is a JSON text and where it came from.
type Document = settings.Document

// InputError is an error in what a run is told besides its model and data, which only the model shows: starting values, the
// inverse mass matrix, names of sites.
type InputError struct{ Err error }

func (e *InputError) Error() string { return e.Err.Error() }

// Unwrap returns the error itself.
func (e *InputError) Unwrap() error { return e.Err }

// DefaultConfig returns the defaults.
func DefaultConfig() Config { return Config{Run: settings.Run{Settings: settings.Default()}} }

// Validate returns an error that joins all problems that can be seen without the model.
func (c Config) Validate() error {
	if c.Kernel == KernelAuto {
		c.Kernel = string(chain.NUTS)
	}
	var problems []error
	problem := func(format string, args ...any) { problems = append(problems, fmt.Errorf(format, args...)) }
	for _, d := range settings.All() {
		if want := d.Wrong(&c.Settings); want != "" && c.Has(&d) && !d.Unset(&c.Settings) {
			problem("%s: %v, want %s", d.Name, reflect.ValueOf(d.Field(&c.Settings)).Elem(), want)
		}
	}
	if c.Workers < 0 {
		problem("%d workers", c.Workers)
	}
	if n := float64(c.Warmup) + float64(c.Draws)*float64(c.Thin); n >= math.MaxUint32 {
		problem("%.3g transitions a chain: draw numbers have 32 bits", n)
	}
	if !slices.Contains(engines.Names(), c.Engine) {
		problem("unknown engine %q (want one of %s)", c.Engine, strings.Join(engines.Names(), ", "))
	}
	if !slices.Contains([]string{"", Yes, No}, c.ShareRows) {
		problem("rows are shared: %q (want %s or %s)", c.ShareRows, Yes, No)
	}
	if !slices.Contains([]string{"", Yes, No}, c.HalveSteps) {
		problem("steps are halved: %q (want %s or %s)", c.HalveSteps, Yes, No)
	}
	if !slices.Contains([]string{"", Yes, No}, c.BlockSums) {
		problem("blocks have sums: %q (want %s or %s)", c.BlockSums, Yes, No)
	}
	if !slices.Contains([]string{"", FromPrior, FromWide}, c.Reference) {
		problem("unknown reference %q (want %s or %s)", c.Reference, FromPrior, FromWide)
	}
	if !slices.Contains([]string{AdaptAuto, AdaptPooled, AdaptPerChain}, c.Adapt) {
		problem("unknown adaptation %q (want %s, %s or %s)", c.Adapt, AdaptAuto, AdaptPooled, AdaptPerChain)
	}
	for _, name := range c.Exclude {
		if slices.Contains(c.Save, name) {
			problem("site %q is both to be saved and excluded", name)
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
	problems = append(problems, c.chain(0).Validate(), c.checkTransport())
	return errors.Join(problems...)
}

// CheckTrajectory returns an error where trajectories of hmc can't be as long as they are to be, so that they would be cut. A run that
// began so may go on.
func (c Config) CheckTrajectory() error { return c.chain(0).CheckTrajectory() }

// chain returns the part of the configuration that chains need.
func (c Config) chain(seed uint64) chain.Config {
	metric := c.metric()
	superchain := 1
	if c.pooled() && len(c.Init.Text) == 0 { // else chains begin where they are told
		superchain = adapt.SuperchainSize(c.Chains)
	}
	kernels := c.Kernels
	kernels.ShareRows = "" // the chains' programs have it
	return chain.Config{
		Seed: seed, Kernel: chain.Kernel(c.Kernel), Kernels: kernels, TargetAcceptanceRate: c.TargetAccept, Metric: metric, StepSize: c.StepSize, Warmup: c.Warmup, Thin: c.Thin, SaveWarmup: c.SaveWarmup,
		Pooled: c.pooled(), Superchain: superchain, Keep: c.keeps,
	}
}

// StopRule returns the rule that may end sampling.
func (c Config) StopRule() transport.StopRule {
	rule := transport.StopRule{RHat: c.StopRHat, ESS: c.StopESS}
	if rule.RHat > 0 || rule.ESS > 0 {
		rule.Every = 1
	}
	return rule
}

// Millis returns a time that a run is allowed as coordinators have it: 0 is none, and any time more.
func Millis(d time.Duration) uint64 {
	if d <= 0 {
		return 0
	}
	return uint64(max(1, d.Milliseconds()))
}

// pooled reports whether warmup is pooled across chains, once defaults are resolved.
func (c Config) pooled() bool { return c.Adapt == AdaptPooled }

// keeps reports whether a site is stored.
func (c Config) keeps(site string) bool {
	return (len(c.Save) == 0 || slices.Contains(c.Save, site)) && !slices.Contains(c.Exclude, site)
}

// checkSites returns an error for names of Save and Exclude that no stored site has.
func (c Config) checkSites(kept []model.SiteInfo) error {
	var names []string
	for _, s := range kept {
		names = append(names, s.Name)
	}
	var problems []error
	for _, name := range slices.Concat(c.Save, c.Exclude) {
		if !slices.Contains(names, name) {
			problems = append(problems, fmt.Errorf("the model stores no site %q (sites: %s)", name, strings.Join(names, ", ")))
		}
	}
	return errors.Join(problems...)
}

// Widths of packs on XLA's engines. On processors 64 chains fill the vectors; what wider packs compute of many rows passes the caches, and
// more chains wait for each other. 1,024 chains of a regression with 434 rows take a fifth of the time of packs of 512. On accelerators
// a step of one chain takes no less beyond 1,024.
const (
	processorPack   = 64
	acceleratorPack = 1024
)

// askingTogether is the most chains that share passes over the rows: those of surrogate wait for the longest trajectory of all.
const askingTogether = 8

// batch returns the number of chains of a pack. The packs of a run are about equally wide. On wasm a pack has several where they can share
// what is read of the data, as long as each worker has some.
func (c Config) batch(engineName string, columns []model.Column) int {
	if c.Batch > 0 {
		return min(c.Batch, c.Chains)
	}
	platform, ok := engines.XLAPlatform(engineName)
	switch {
	case c.asks():
		packs := (c.Chains + askingTogether - 1) / askingTogether
		return (c.Chains + packs - 1) / packs
	case !ok:
		return max(1, chain.Abreast(columns, (c.Chains+c.Threads()-1)/c.Threads()))
	}
	most := acceleratorPack
	if platform == "cpu" {
		most = processorPack
	}
	packs := (c.Chains + most - 1) / most
	return (c.Chains + packs - 1) / packs
}

// asks reports whether chains have passes over rows that are outside of their programs. ShareRows is known once there is a plan.
func (c Config) asks() bool {
	return c.Traits().Likelihood == settings.SurrogateLikelihood || c.ShareRows == Yes
}

// Threads returns the number of threads that run chains.
func (c Config) Threads() int {
	if c.Workers > 0 {
		return c.Workers
	}
	return runtime.GOMAXPROCS(0)
}

// recorded returns the settings for run.json, including the engine and the batch size that were chosen.
func (c Config) recorded(engineName, precision string, batch int) settings.Settings {
	s := c.Settings
	s.Engine, s.Precision, s.Batch = engineName, precision, batch
	return s
}

// ConfigOf returns the configuration of a stored run.
func ConfigOf(r *store.Run) Config {
	seed := r.Seed
	return Config{Run: settings.Run{Settings: r.Settings, Seed: &seed}, stored: true, DropConstants: !r.Normalised}
}

// ReadDocuments reads the copies of the run's other inputs.
func (c *Config) ReadDocuments(dir string, run *store.Run) error {
	for _, f := range run.Files {
		doc := &c.Init
		switch f.Name {
		case store.InitFile:
		case store.InverseMassMatrixFile:
			doc = &c.InverseMassMatrix
		case store.TransportFile:
			doc = &c.Transport
		case store.ExpansionFile:
			doc = &c.Expansion
		default:
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, f.Name))
		if err != nil {
			return err
		}
		if digestOf(text) != f.SHA256 {
			return fmt.Errorf("%s: %s was changed", dir, f.Name)
		}
		*doc = Document{Text: text, Source: f.Source}
	}
	return nil
}
