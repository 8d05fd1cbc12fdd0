package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
)

// choice is a flag with a few legal words.
type choice struct {
	value *string
	words []string
}

func (c *choice) String() string {
	if c.value == nil { // pflag asks a zero value
		return ""
	}
	return *c.value
}

func (c *choice) Type() string { return strings.Join(c.words, "|") }

func (c *choice) Set(s string) error {
	if !slices.Contains(c.words, s) {
		return errors.New("unknown word")
	}
	*c.value = s
	return nil
}

// kernelFlag is the choice of a kernel, which may be gibbs(…) too.
type kernelFlag struct {
	choice
	settings *settings.Settings
}

func (k *kernelFlag) Set(s string) error {
	if settings.IsGibbs(s) {
		return k.settings.SetKernel(s)
	}
	return k.choice.Set(s)
}

// warmupFlag is the name of the flag whose number may be left to drey.
const warmupFlag = "warmup"

// transitions is a number, or auto for its default.
type transitions struct {
	number *int
	given  bool
}

func (t *transitions) String() string {
	if t.number == nil || !t.given {
		return plan.WarmupAuto
	}
	return strconv.Itoa(*t.number)
}

func (t *transitions) Type() string { return "int" }

func (t *transitions) Set(s string) error {
	if s == plan.WarmupAuto {
		*t.number, t.given = settings.Default().Warmup, false
		return nil
	}
	n, err := strconv.Atoi(s)
	if err != nil {
		return fmt.Errorf("want a whole number, or %s", plan.WarmupAuto)
	}
	*t.number, t.given = n, true
	return nil
}

// off is a flag that turns something off.
type off struct{ on *bool }

func (o off) String() string { return strconv.FormatBool(o.on != nil && !*o.on) }
func (o off) Type() string   { return "bool" }

func (o off) Set(s string) error {
	value, err := strconv.ParseBool(s)
	*o.on = !value
	return err
}

// runFlags are the flags of a command that begins runs.
type runFlags struct {
	command     string // its name, for messages
	config      plan.Config
	seed        uint64
	data        dataFile
	init        string
	inverseMass string
	transport   string
	like        string // directory of an earlier run
	each        bool
	output      outputFlags
	flags       *pflag.FlagSet
}

// outputFlags say what a command that samples shows.
type outputFlags struct {
	json, quiet bool
	progress    string // one of progressWords
	latest      bool   // not a flag: the run is the one that summary takes where none is named
}

func (o *outputFlags) add(f *pflag.FlagSet) {
	f.BoolVar(&o.json, "json", false, "print one JSON object instead of the table")
	f.BoolVar(&o.quiet, "quiet", false, "show no progress")
	o.progress = progressWords[0]
	f.Var(&choice{&o.progress, progressWords}, "progress", "how progress is shown; json: an object a line, for programs")
}

// add defines the flags with the program's defaults.
func (r *runFlags) add(f *pflag.FlagSet, p *Program) {
	r.addModel(f, p)
	f.StringVar(&r.config.Dir, "out", r.config.Dir, "run `directory` (default: runs/MODEL-TIME-SEED)")
	f.BoolVar(&r.config.Overwrite, "overwrite", r.config.Overwrite, "replace the run in --out")
	addGPUMemory(f, &r.config.GPUMemory)
	r.output.add(f)
}

// gpuMemoryFlag is the name of the flag that bounds what is taken of a GPU.
const gpuMemoryFlag = "gpu-memory"

func addGPUMemory(f *pflag.FlagSet, part *float64) {
	f.Float64Var(part, gpuMemoryFlag, *part, "`part` of the GPU's memory that XLA may take, as it needs it, 0 to 1 (default: 0.75)")
}

// gpuMemoryRange checks that flag of a command.
func gpuMemoryRange(f *pflag.FlagSet, part float64) error {
	if f.Changed(gpuMemoryFlag) && !(part > 0 && part <= 1) {
		return usage("--%s %v: want more than 0 and at most 1", gpuMemoryFlag, part)
	}
	return nil
}

// addModel defines those that say which draws a run makes, wherever it runs.
func (r *runFlags) addModel(f *pflag.FlagSet, p *Program) {
	r.flags = f
	r.config = p.Config
	r.config.Precision = string(p.Precision)
	if r.fits() {
		r.config.Settings, r.config.InverseMassMatrix = r.config.Fitting(), plan.Document{}
		if p.Config.Draws != settings.Default().Draws { // the program has said how many
			r.config.Draws = p.Config.Draws
		}
	}
	f.SortFlags = false
	r.data.add(f, "`file` of data: csv, xlsx, json, parquet, npy, …")
	r.data.addMemory(f)
	p.aboutFormula(f)
	f.Uint64Var(&r.seed, "seed", 0, "of all randomness (default: one is drawn, printed and recorded)")
	for _, d := range settings.All() {
		if d.Name == "init-strategy" {
			f.StringVar(&r.init, "init", "", "where chains `start`: uniform, uniform:RADIUS, median, mean, prior, feasible, or a JSON file of values: an object of sites, or a list with one a chain")
		}
		if d.Name == "metric" && !r.fits() {
			f.StringVar(&r.transport, "transport", "", "`directory` of a fit: chains move in the coordinates of its guide (NeuTra); learn: in those of a flow that the run learns first, where no matrix fits")
		}
		if d.Offered(r.fits()) {
			define(f, &d, &r.config.Settings)
		}
	}
	if !r.fits() {
		f.StringVar(&r.inverseMass, "inverse-mass-matrix", "", "JSON `file` of the inverse mass matrix that warmup begins with")
		f.StringVar(&r.like, "like", "", "earlier `run` of the model with other data, whose places and metric make warmup short")
	}
}

func (r *runFlags) fits() bool { return r.command == fitCommand }

// words are the legal values of settings that have a few.
var words = withFitWords(map[string][]string{
	"engine": engines.Names(), "precision": model.Precisions(), "kernel": append(chain.Kernels(), plan.KernelAuto),
	"metric":            append([]string{plan.MetricAuto, plan.MetricDefault}, adapt.Metrics()...),
	"adapt":             {plan.AdaptAuto, plan.AdaptPooled, plan.AdaptPerChain},
	"init-strategy":     initWords(),
	"proxy":             {string(model.Taylor1), string(model.Taylor2), string(model.NoProxy)},
	"inner":             chain.InnerKernels(),
	"discrete-proposal": chain.Proposals(),
	"share-rows":        {plan.Yes, plan.No},
	"halve-steps":       {plan.Yes, plan.No},
	"reference":         {plan.FromPrior, plan.FromWide},
	"block-sums":        {plan.Yes, plan.No},
})

// define defines the flag of a setting, whose default is what s has.
func define(f *pflag.FlagSet, d *settings.Definition, s *settings.Settings) {
	help := d.Help
	if d.Arg != "" {
		help = strings.Replace(help, d.Arg, "`"+d.Arg+"`", 1)
	}
	switch p := d.Field(s).(type) {
	case *int:
		if d.Name == warmupFlag {
			f.Var(&transitions{number: p}, d.Name, help)
			break
		}
		f.IntVar(p, d.Name, *p, help)
	case *float64:
		f.Float64Var(p, d.Name, *p, help)
	case *bool:
		if d.Flag != d.Name {
			f.VarPF(off{p}, d.Flag, "", help).NoOptDefVal = "true"
			break
		}
		f.BoolVar(p, d.Name, *p, help)
	case *[]string:
		f.StringSliceVar(p, d.Name, *p, help)
	case *string:
		if words[d.Name] == nil {
			f.StringVar(p, d.Name, *p, help)
			break
		}
		if d.Name == "kernel" {
			f.Var(&kernelFlag{choice{p, words[d.Name]}, s}, d.Name, help)
			break
		}
		f.Var(&choice{p, words[d.Name]}, d.Name, help)
	}
}

// addStop defines those that end a run before its last draw.
func (r *runFlags) addStop(f *pflag.FlagSet) {
	f.Float64Var(&r.config.StopRHat, "stop-rhat", r.config.StopRHat, "end once R-hat of all parameters is at most this (default: make all draws)")
	f.Float64Var(&r.config.StopESS, "stop-ess", r.config.StopESS, "end once the effective sample sizes of all parameters are at least this")
	addMaxTime(f, &r.config.MaxTime)
}

// maxTimeFlag is the name of the flag that ends a run when its time is over.
const maxTimeFlag = "max-time"

func addMaxTime(f *pflag.FlagSet, d *time.Duration) {
	f.DurationVar(d, maxTimeFlag, *d, "`time` of work after which the run stops, with the draws that all chains have (default: as long as it takes)")
}

// maxTimeRange checks that flag of a command.
func maxTimeRange(command string, f *pflag.FlagSet, d time.Duration) error {
	if least := time.Second; f.Changed(maxTimeFlag) && d < least {
		return usage("%s: --%s %v: want at least %v", command, maxTimeFlag, d, least)
	}
	return nil
}

// finish reads the files that flags name and checks what flags alone tell.
func (r *runFlags) finish() error {
	c := &r.config
	if r.flags.Changed("seed") {
		c.Seed = &r.seed
	}
	c.WarmupGiven = !r.fits() && r.flags.Lookup(warmupFlag).Value.String() != plan.WarmupAuto
	var problems []error
	isStrategy, err := r.strategy()
	if err != nil {
		return err
	}
	if isStrategy {
		c.InitStrategy, r.init = r.init, ""
	}
	for _, file := range []struct {
		flag, path string
		doc        *plan.Document
	}{{"init", r.init, &c.Init}, {"inverse-mass-matrix", r.inverseMass, &c.InverseMassMatrix}} {
		if file.path == "" {
			continue
		}
		text, err := os.ReadFile(file.path)
		if err != nil {
			problems = append(problems, usage("--%s: %w", file.flag, err))
		}
		*file.doc = plan.Document{Text: text, Source: filepath.Base(file.path)}
	}
	if r.transport != "" {
		if c.Transport, err = plan.ReadTransport(r.transport); err != nil {
			problems = append(problems, usage("--transport: %w", err))
		}
	}
	wrong := r.ranges()
	if wrong == nil { // else it would say the same again
		wrong = asUsage(errors.Join(c.Validate(), c.CheckTrajectory()))
	}
	return errors.Join(append(problems, wrong)...)
}

// of returns the configuration of a run of a model.
func (r *runFlags) of(m *Model) plan.Config {
	c := r.config
	if c.TargetAccept == 0 && c.Traits().UsesModelTarget {
		c.TargetAccept = m.TargetAccept
	}
	return c
}

// ranges checks numbers, naming their flags, before Validate, which knows no flags.
func (r *runFlags) ranges() error {
	c := &r.config
	var problems []error
	for _, d := range settings.All() {
		if !d.Offered(r.fits()) {
			continue
		}
		given, want := r.flags.Changed(d.Flag), d.Wrong(&c.Settings)
		switch value := r.flags.Lookup(d.Flag).Value; {
		case given && !c.Has(&d):
			problems = append(problems, usage("%s: --%s %v: want --kernel %s with it: %s has no such setting", r.command, d.Name, value, strings.Join(d.Of, " or "), c.Kernel))
		case given && c.Traits().Lacks(d.Name):
			problems = append(problems, usage("%s: --%s %v: leave it out: %s has no such setting", r.command, d.Name, value, c.Kernel))
		case want != "" && c.Has(&d) && (given || !d.Unset(&c.Settings)):
			problems = append(problems, usage("%s: --%s %v: want %s", r.command, d.Name, value, want))
		}
	}
	for _, f := range []struct {
		ok         bool
		name, want string
		value      any
	}{
		{c.StopRHat > 1 || !r.flags.Changed("stop-rhat"), "stop-rhat", "more than 1", c.StopRHat},
		{r.inverseMass == "" || !c.Traits().Lacks("inverse-mass-matrix"), "inverse-mass-matrix", "a kernel that has a metric", r.inverseMass},
		{c.StopESS > 0 || !r.flags.Changed("stop-ess"), "stop-ess", "more than 0", c.StopESS},
		{c.InitStrategy != string(model.InitValue) || r.init != "" || len(c.Init.Text) > 0, "init-strategy", "another one, or --init FILE with the values", c.InitStrategy},
	} {
		if !f.ok {
			problems = append(problems, usage("%s: --%s %v: want %s", r.command, f.name, f.value, f.want))
		}
	}
	return errors.Join(append(problems, maxTimeRange(r.command, r.flags, c.MaxTime), gpuMemoryRange(r.flags, c.GPUMemory))...)
}

// inputs returns what the flags say of the model.
func (r *runFlags) inputs() inputs {
	return inputs{r.data, model.Precision(r.config.Precision), r.flags.Changed("precision")}
}

// probability checks a --prob flag.
func probability(p float64) error {
	if !(p > 0 && p < 1) {
		return usage("--prob %v: want more than 0 and less than 1", p)
	}
	return nil
}
