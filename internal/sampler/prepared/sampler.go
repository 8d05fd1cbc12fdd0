// Package prepared executes plans. [New] traces a model, checks the settings against it, derives the facts that package plan
// decides from, has the measurements made that it asks for, and builds the programs of the final plan. Package explore
// measures the posterior. The resulting [Sampler] goes to package dispatch.
package prepared

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
)

// Sampler is a run before its chains exist: its plan, and the programs that execute it.
type Sampler struct {
	plan.Plan
	Model        modeldata.Model
	Engines      engines.Set
	Bundle       *model.Bundle
	Run          *model.Reduced // what the chains run: Bundle, or a form that reads fewer rows
	Starts       []chain.Start
	Chain        chain.Config
	Batch        int // chains per pack
	Began        time.Time
	Arranged     bool                // Run has sorted and split rows
	Divided      bool                // Run has subjects in parts
	SampledModes []store.SampledMode // between which the chains jump
	// XLAPlan makes the sampler to try on XLA for CPUs. It is nil if that is no candidate, and keeps the measurements alive.
	XLAPlan func() (*Sampler, error)
	// Seconds are those of the stages before compilation.
	Seconds store.Seconds

	posterior func() (*density.Density, error) // see Posterior

	given        plan.Config       // before defaults were resolved
	unmapped     *model.Reduced    // Run without its transport map
	whole        *model.Reduced    // the model before its rows and subjects were arranged
	fitted       *transportmap.Map // nil if the chains have none
	modelStarts  []chain.Start     // Starts for Bundle
	modes        []bundle.Mode     // what findModes found
	jumpStarts   [][]float64       // see store.Run.JumpStarts
	modeSearch   *store.ModeSearch // what the audit found
	restoredFrom *Portable         // nil unless the sampler is on a worker
	threads      int               // that a worker has given to a job; otherwise 0
}

// builder holds the forms of the model that measurements have made, of which the final plan takes one.
type builder struct {
	*Sampler
	facts plan.Facts
	base  *model.Reduced // that the facts describe

	explorer *explore.Explorer // makes the measurements of the posterior, once base is set

	// wholeBatches keeps subjects undivided, for XLA, which would run their parts one after the other.
	wholeBatches bool
	inChains     func() (*model.Reduced, error) // base with its rows arranged, made on first use
	rows         func() (shards.Table, error)   // out-of-core rows, read on first use; nil if they fit in memory
	fromMode     modeStart
	separated    *model.Reduced
	expanded     *model.Reduced

	jobs      task.Runner // nil if this process makes all measurements
	choose    Chooser     // nil if the settings name the engine
	unplanned bool        // see Unplanned
}

// New traces the model, checks data and configuration against it, and executes its plan.
func New(cfg plan.Config, m modeldata.Model) (*Sampler, error) { return NewWith(nil, cfg, m) }

// NewWith is New with the same result, but leaves a slow audit and fit to a cluster's workers, unless jobs is nil.
func NewWith(jobs task.Runner, cfg plan.Config, m modeldata.Model) (*Sampler, error) {
	p, err := unannounced(jobs, nil, cfg, m)
	if err == nil {
		p.Announce()
	}
	return p, err
}

// NewOn is New for a run whose engine is left to drey. The caller may still discard the sampler, and calls Announce if it does not.
func NewOn(choose Chooser, cfg plan.Config, m modeldata.Model) (*Sampler, error) {
	return unannounced(nil, choose, cfg, m)
}

func unannounced(jobs task.Runner, choose Chooser, cfg plan.Config, m modeldata.Model) (_ *Sampler, err error) {
	traced := time.Now()
	if m.Rows != nil {
		m.Rows.Jobs = jobs
	}
	p, err := compile(cfg, m)
	if err != nil {
		return nil, err
	}
	b := &builder{Sampler: p, jobs: jobs, choose: choose}
	defer func() { err = cmp.Or(err, b.explorer.Close()) }()
	if err := b.execute(); err != nil {
		return nil, err
	}
	m.ReleaseGarbage()
	b.finishSeconds(traced)
	p.modeSearch = b.explorer.ModeSearch
	return p, nil
}

// Unplanned returns a sampler that can only be evaluated. It has an engine, a bundle and starts, and its Run is the
// model's density with sufficient statistics if it has any. Unlike New it measures and decides nothing, and it
// accepts sites without a prior, which only a fit can run.
func Unplanned(cfg plan.Config, m modeldata.Model) (*Sampler, error) {
	p, err := compile(cfg, m)
	if err != nil {
		return nil, err
	}
	p.Facts.Loops = p.countLoops()
	p.Run, err = (&builder{Sampler: p}).withSufficientStatistics(p.Bundle)
	if m.Rows == nil {
		p.setPosterior(p.separatePosterior)
	}
	return p, err
}

// execute makes the plan, and builds its programs.
func (b *builder) execute() error {
	defer b.noteOvertime()()
	for _, step := range []func() error{b.deriveFacts, b.decide, b.offerXLAPlan, b.build, b.findModes, b.suitEngine, b.configureChains} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// PlanLabel begins the notice that summarises the plan.
const PlanLabel = "plan: "

// Announce reports what the user should know before the chains start, and last the plan.
func (p *Sampler) Announce() {
	m, c := p.Model, &p.Config
	if m.Notice != nil {
		for _, line := range slices.Concat(m.UnsummarisedNotes(), m.Unnamed(&p.Bundle.Manifest), p.Bundle.Notes, p.subsampleNotes(), p.fixedParams(), p.unreadRows(), p.kernelAdvice()) {
			m.Notice(line)
		}
	}
	if r := p.Record(); r != nil && c.OnPlan != nil {
		c.OnPlan(r)
	} else if r != nil && m.Notice != nil && !c.DryRun && !c.Series {
		m.Notice(PlanLabel + r.Summary)
	}
}

// compile returns a sampler with its engine, seed, bundle and starts.
func compile(cfg plan.Config, m modeldata.Model) (_ *Sampler, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.Context == nil {
		cfg.Context = context.Background()
	}
	if cfg.Seed == nil {
		if cfg.Seed, err = DrawSeed(); err != nil {
			return nil, err
		}
	}
	cfg = cfg.Provisional()
	p := &Sampler{Plan: plan.Plan{Config: cfg}, Model: m, given: cfg}
	eng, err := engines.Open(cfg.Engine, cfg.GPUMemory)
	if err != nil {
		return nil, err
	}
	p.Engines = engines.SetOf(engines.WithThreads(eng, cfg.Threads()))
	if cfg.AutoChains {
		cfg.Chains = cmp.Or(initial.Listed(cfg.Init), cfg.Chains)
	}
	values, err := initial.Parse(cfg.Init, cfg.Chains)
	if err != nil {
		return nil, &plan.InputError{Err: err}
	}
	if p.Bundle, err = compileWith(m.Model, cfg, values.Sites(0)); err != nil {
		return nil, err
	}
	reading := time.Now()
	if p.Bundle, err = m.Specialise(cfg, p.Bundle); err != nil {
		return nil, err
	}
	if m.Rows != nil {
		p.Seconds.ReadRows = store.Float(time.Since(reading).Seconds())
	}
	if err := m.CheckSupports(p.Bundle); err != nil {
		return nil, err
	}
	m.ReleaseGarbage()
	if p.Starts, err = initial.Starts(m, p.Bundle, cfg, values); err != nil {
		return nil, &plan.InputError{Err: err}
	}
	return p, p.checkKernel()
}

// decide sets the plan, after the measurements that it asks for.
func (b *builder) decide() (err error) {
	for {
		if b.Plan, err = plan.Decide(b.given, b.facts); err != nil || b.Next == plan.Nothing {
			return err
		}
		if err := chain.Guard(b.nextStep()); err != nil {
			return err
		}
	}
}

// measure makes the measurement that the plan is waiting for, in this process.
func (b *builder) measure() error {
	defer b.timeStage(b.Next)()
	measurements := map[plan.Measurement]func() error{
		plan.AnalyseStructure: b.explorer.AnalyseStructure,
		plan.SearchModes:      b.explorer.SearchModes,
		plan.FitMap:           b.explorer.FitMap,
		plan.PlaceChains:      b.placeChains,
		plan.SeparateRows:     b.separateRows,
		plan.ExpandRows:       b.expandRows,
	}
	err := b.explorer.UnlessFailed(func() error { return chain.Guard(measurements[b.Next]) })
	if cause := context.Cause(b.given.Context); cause != nil && b.spoiltByInterrupt() {
		return fmt.Errorf("interrupted: %w", cause)
	}
	return err
}

// spoiltByInterrupt reports whether an interrupt would make the result of the pending measurement a false fact. A search for
// modes that can't change the draws is just recorded as not made, so that the run is stored and can be resumed.
func (b *builder) spoiltByInterrupt() bool {
	switch b.Next {
	case plan.AnalyseStructure, plan.SeparateRows:
		return false
	case plan.SearchModes:
		return b.explorer.AuditChoosesSampler()
	}
	return true
}

// configureChains sets Chain and Batch.
func (p *Sampler) configureChains() (err error) {
	p.Chain = p.Config.Chain(*p.Config.Seed)
	if rows := p.Model.Rows.Kept(); rows != nil {
		p.Chain.Rows = rows
	}
	p.Chain.Residence = pass.ResidenceOf(p.given.Context)
	p.setBatch()
	if p.Chain.InverseMass, err = initial.ParseInverseMass(p.Config.InverseMassMatrix, &p.Bundle.Manifest, p.Chain.Metric); err == nil {
		err = modeldata.CheckSites(p.Config, p.Bundle.Manifest.Kept())
	}
	if p.SampledModes != nil { // the maps are the metric
		p.Chain.InverseMass = nil
	}
	if err != nil {
		return &plan.InputError{Err: err}
	}
	return nil
}

// compileWith compiles a model whose Init takes the given sites. If it compiles only without them, the error is in
// their names and becomes an InputError.
func compileWith(m *model.Model, cfg plan.Config, given []string) (*model.Bundle, error) {
	options := cfg.ModelOptions(given)
	options.Chains = !cfg.Predictions
	b, err := model.Compile(m, options)
	if err != nil && len(given) > 0 {
		if _, e := model.Compile(m, cfg.ModelOptions(nil)); e == nil {
			err = &plan.InputError{Err: err}
		}
	}
	return b, err
}

// DrawSeed returns a random 32-bit seed, which is short to type and enough to tell runs apart.
func DrawSeed() (*uint64, error) {
	var b [4]byte
	if _, err := rand.Read(b[:]); err != nil {
		return nil, fmt.Errorf("seed: %w", err)
	}
	seed := uint64(binary.LittleEndian.Uint32(b[:]))
	return &seed, nil
}
