package explore

import (
	"cmp"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs the audit of the posterior that the plan requests.

// AnalyseStructure divides the parameters into local and global ones.
func (e *Explorer) AnalyseStructure() (err error) {
	whole := e.Model.Whole(e.Bundle)
	tall := e.Model.Rows != nil
	var rotating []string
	if d, err := e.Posterior(); err == nil { // otherwise the audit says why there is none
		if rotating, err = e.rotatingSites(d.Run); err != nil {
			return err
		}
		tall = d.Tall != nil
		whole = d.Model
		e.device = d.Device
		if d.Device != nil && d.Rows == nil && !e.Given.DryRun { // passes may find the mode of many rows without it
			d.Device.Start()
		}
	}
	if e.Structure, err = structure.Analyse(whole.Bundle, whole.Columns); err != nil { // the Hessian is dense, or unknown
		e.Structure = &structure.Structure{}
		for i := range e.facts.Dimension {
			e.Structure.Global = append(e.Structure.Global, int32(i))
		}
	}
	e.facts.Structure = &plan.Structure{Tall: tall, Local: len(e.Structure.Local), Global: len(e.Structure.Global), Field: e.Structure.HasField()}
	e.facts.Structure.Rotating = rotating
	for _, element := range structure.Scales(&e.Bundle.Manifest) {
		e.facts.Structure.Scales += len(e.Structure.GlobalIn(element, 1))
	}
	if e.Structure.LogScale {
		e.facts.Structure.Scales = max(e.facts.Structure.Scales, 1)
	}
	if e.cut, err = structure.FindCut(whole.Bundle); err == nil && len(e.Bundle.LogDensity.In) == 1+len(e.Model.Columns) {
		e.facts.Structure.Correlations = e.cut.Correlations
		for _, site := range e.cut.Sites {
			e.facts.Structure.Effects += site.Size
			if site.Scaled {
				e.facts.Structure.DenseEffects += len(e.Structure.GlobalIn(site.Offset, site.Size))
			}
		}
	}
	return nil
}

// SearchModes runs the audit. If that fails the run goes on, and records why it was not made.
func (e *Explorer) SearchModes() error {
	announce := e.Given.OnModeSearch
	if e.TriesMap {
		announce = e.Given.OnMapFit
	}
	if announce != nil {
		announce()
	}
	defer e.recordBeside()()
	e.speculate()
	e.recordAudit(e.runAudit)
	if e.voidsSpeculation() {
		e.endSpeculation()
	}
	return nil
}

// Search analyses the structure and runs the audit, for a plan that is already final.
func (e *Explorer) Search() {
	e.recordAudit(func() error { return errors.Join(e.AnalyseStructure(), e.runAudit()) })
}

// Amend repeats the audit of a run, and returns its record with the modes that a lockstep warmup has found.
func (e *Explorer) Amend(record *store.ModeSearch, modes []store.WarmupMode) (amended *store.ModeSearch, err error) {
	err = chain.Guard(func() (err error) {
		if err = errors.Join(e.AnalyseStructure(), e.runAudit()); err == nil {
			amended, err = e.Audit.Amend(record, modes)
		}
		return err
	})
	return amended, err
}

func (e *Explorer) runAudit() error {
	d, err := e.Posterior()
	if err != nil {
		return err
	}
	schema, _ := modeldata.SchemaOf(e.Given, &e.Bundle.Manifest) // Outline reports its error
	o := audit.Options{
		Seed:    *e.Given.Seed,
		Budget:  e.AuditBudget(e.facts.GradientSeconds),
		AllRows: e.TriesMap,
		Sites:   schema.Sites,
		Threads: e.hostThreads(),
	}
	o.Budget.Total = e.AuditTotal(d.TableRows, e.facts.GradientSeconds, 1)
	if d.Subsample != nil {
		seconds := e.facts.Loops.Estimate(d.Subsample.LogDensity).Seconds
		total := e.AuditTotal(d.TableRows, seconds, d.Weight)
		if d.Tall != nil { // the rows that a map needs must not make the search coarser
			seconds /= d.Tall.Surplus
		}
		o.SubsampleBudget = e.AuditBudget(seconds)
		o.SubsampleBudget.Total = total
	}
	if o.Engine, err = e.watched(d.Run); err != nil {
		return err
	}
	if o.Starts, err = e.Positions(0); err != nil {
		return err
	}
	if e.Structure.Coordinates != nil {
		if o.Redrawn, err = e.Positions(1); err != nil {
			return err
		}
	}
	if o.First = e.findLevels(d, o.Starts); o.First == nil { // the few gradients after passes would not repay compiling
		o.Device = e.device
	}
	e.Audit, err = audit.Run(e.Given.Context, audit.Target{Density: d, Structure: e.Structure, Cut: e.cut}, o)
	return err
}

// awaitsWholeAudit reports whether the present attempt starts from a Laplace approximation, which an audit lacks if it has
// only screened its mode.
func (e *Explorer) awaitsWholeAudit() bool {
	return e.Attempt != plan.Multilevel && e.Audit.OnlyScreened()
}

// Consider gives candidate modes to the audit.
func (e *Explorer) Consider(candidates []audit.Candidate) (found audit.Findings) {
	if e.Audit != nil && len(candidates) > 0 {
		e.recordAudit(func() (err error) {
			found, err = e.Audit.Consider(candidates)
			return err
		})
	}
	return found
}

// recordAudit runs a step of the audit, and updates the run's record and the plan's fact. After an error, the record keeps
// the modes that were known before.
func (e *Explorer) recordAudit(step func() error) {
	err := chain.Guard(func() error {
		if err := step(); err != nil {
			return err
		}
		record, err := e.Audit.Record()
		if err != nil {
			return err
		}
		e.ModeSearch = record
		e.Dominant, err = e.Audit.Centre()
		return err
	})
	if err != nil {
		err = errors.Join(err, e.Audit.Close())
		e.Audit, e.noAudit = nil, err
		e.ModeSearch = cmp.Or(e.ModeSearch, &store.ModeSearch{Others: []store.OtherMode{}})
		e.ModeSearch.NotMade, _, _ = strings.Cut(err.Error(), "\n")
		e.ModeSearch.Crashed = e.HasPosterior && e.Given.Context.Err() == nil
	}
	if err != nil && e.Given.Context.Err() != nil {
		e.ModeSearch.NotMade = "the search was interrupted"
	}
	e.facts.Audit = e.auditFact()
}

func (e *Explorer) auditFact() *plan.Audit {
	record := e.ModeSearch
	// A model that needs the user's starts, as many with differential equations do, has no dispersed chains under NUTS either.
	fromUser := e.Audit != nil && record.Optima > 0 && e.Given.HasStart()
	if record.NotMade != "" && !fromUser {
		return &plan.Audit{Modes: plan.UnknownModes, Failure: errors.New(record.NotMade), NoPassMode: e.noLevels}
	}
	return &plan.Audit{Modes: ModesOf(record), Plateau: hasPlateau(record), FoundByPasses: e.Audit.HeaviestIsFirst(), NoPassMode: e.noLevels}
}

// hasPlateau reports whether an audit has found one that matters.
func hasPlateau(record *store.ModeSearch) bool {
	return slices.ContainsFunc(record.Others, func(m store.OtherMode) bool {
		return m.Plateau && float64(m.LogMassRatio) > modemass.Negligible
	})
}

// ModesOf classifies the findings of an audit.
func ModesOf(record *store.ModeSearch) plan.Modes {
	switch {
	case !audit.Dominant(record):
		return plan.SeveralModes
	case record.Optima > 1:
		return plan.DominantMode
	}
	return plan.OneOptimum
}

// hostThreads returns the threads of the audit and of the fit of a map.
func (e *Explorer) hostThreads() int {
	return min(e.Threads, runtime.GOMAXPROCS(0))
}

// watched returns the host's engine, under a watchdog if the model has loops of unknown length. An interrupt ends such a loop,
// and so does loopTimeout. NUTS then runs, and names the loop if it meets it too.
func (e *Explorer) watched(run *model.Reduced) (engine.Engine, error) {
	timeout, err := e.loopTimeout()
	if err != nil || !e.Bundle.LogDensity.Body.Contains(tensor.OpWhile) {
		return e.Engines.Host, err
	}
	w := watchdog.New(watchdog.Config{
		LogDensity: run.LogDensity,
		Constrain:  run.Constrain,
		Files:      e.Model.Sources(),
		Timeout:    timeout,
		Halted:     func() bool { return e.Given.Context.Err() != nil },
	})
	w.Hold()
	return w.Engine(e.Engines.Host), nil
}

// loopTimeout returns the time after which an open loop ends a measurement, or 0 if none does. Chains could not finish a
// gradient that takes longer than their time limit either.
func (e *Explorer) loopTimeout() (time.Duration, error) {
	timeout, err := watchdog.Timeout()
	limit := e.Given.MaxTime
	if timeout == 0 || (limit > 0 && limit < timeout) {
		return limit, err
	}
	return timeout, err
}

// ModeSummary describes the dominant mode. A field is nil if it is unknown or not wanted.
type ModeSummary struct {
	Variances []float64              // on unconstrained space
	Draws     []map[string][]float64 // initial values, by site
	Leaders   bool                   // those are the ends of a pilot, and not draws from the mode
}

// SummariseMode makes the measurement plan.PlaceChains, as far as that needs no tracing.
func (e *Explorer) SummariseMode() *ModeSummary {
	mode := &ModeSummary{}
	if e.Audit == nil {
		return mode
	}
	e.recordAudit(func() error {
		if err := e.Audit.Complete(); err != nil {
			return err
		}
		if e.TriesMap {
			variances, err := e.Audit.Variances()
			if err != nil {
				return err
			}
			mode.Variances = variances
		}
		if e.Given.HasStart() {
			return nil
		}
		draws, err := e.Audit.InitialValues(min(e.Config.Chains, plan.MaxAutoChains))
		if err == nil && draws == nil && e.MayStartAtLeaders() {
			draws, err = e.Audit.ValuesAt(e.leaders)
			mode.Leaders = true
		}
		if err == nil {
			mode.Draws = draws
		}
		return err
	})
	return mode
}
