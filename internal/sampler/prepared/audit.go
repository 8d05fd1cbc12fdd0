package prepared

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs the audit of the posterior that the plan requests.

// analyseStructure divides the parameters into local and global ones.
func (b *builder) analyseStructure() (err error) {
	whole := b.Model.Whole(b.Bundle)
	tall := b.Model.Rows != nil
	if d, err := b.Posterior(); err == nil { // otherwise the audit says why there is none
		tall = d.Tall != nil
		whole = d.Model
	}
	if b.structure, err = structure.Analyse(whole.Bundle, whole.Columns); err != nil { // the Hessian is dense, or unknown
		b.structure = &structure.Structure{}
		for i := range b.facts.Dimension {
			b.structure.Global = append(b.structure.Global, int32(i))
		}
	}
	b.facts.Structure = &plan.Structure{Tall: tall, Local: len(b.structure.Local), Global: len(b.structure.Global), Field: b.structure.HasField()}
	for _, element := range structure.Scales(&b.Bundle.Manifest) {
		b.facts.Structure.Scales += len(b.structure.GlobalIn(element, 1))
	}
	if b.structure.LogScale {
		b.facts.Structure.Scales = max(b.facts.Structure.Scales, 1)
	}
	if b.cut, err = structure.FindCut(whole.Bundle); err == nil && len(b.Bundle.LogDensity.In) == 1+len(b.Model.Columns) {
		b.facts.Structure.Correlations = b.cut.Correlations
		for _, site := range b.cut.Sites {
			b.facts.Structure.Effects += site.Size
			if site.Scaled {
				b.facts.Structure.DenseEffects += len(b.structure.GlobalIn(site.Offset, site.Size))
			}
		}
	}
	return nil
}

// searchModes runs the audit. If that fails the run goes on, and records why it was not made.
func (b *builder) searchModes() error {
	announce := b.given.OnModeSearch
	if b.TriesMap {
		announce = b.given.OnMapFit
	}
	if announce != nil {
		announce()
	}
	defer b.recordBeside()()
	b.speculate()
	b.recordAudit(b.runAudit)
	if b.voidsSpeculation() {
		b.endSpeculation()
	}
	return nil
}

func (b *builder) runAudit() error {
	d, err := b.Posterior()
	if err != nil {
		return err
	}
	schema, _ := modeldata.SchemaOf(b.given, &b.Bundle.Manifest) // Outline reports its error
	o := audit.Options{
		Seed:    *b.given.Seed,
		Budget:  b.AuditBudget(b.facts.GradientSeconds),
		AllRows: b.TriesMap,
		Sites:   schema.Sites,
		Threads: b.hostThreads(),
	}
	o.Budget.Total = b.AuditTotal(d.TableRows, b.facts.GradientSeconds, 1)
	if d.Subsample != nil {
		seconds := b.facts.Loops.Estimate(d.Subsample.LogDensity).Seconds
		total := b.AuditTotal(d.TableRows, seconds, d.Weight)
		if d.Tall != nil { // the rows that a map needs must not make the search coarser
			seconds /= d.Tall.Surplus
		}
		o.SubsampleBudget = b.AuditBudget(seconds)
		o.SubsampleBudget.Total = total
	}
	if o.Engine, err = b.watched(engines.Modes, d.Run); err != nil {
		return err
	}
	if o.Starts, err = b.givenPositions(); err != nil {
		return err
	}
	o.First = b.findLevels(d, o.Starts)
	b.audit, err = audit.Run(b.given.Context, audit.Target{Density: d, Structure: b.structure, Cut: b.cut}, o)
	return err
}

// awaitsWholeAudit reports whether the present attempt starts from a Laplace approximation, which an audit lacks if it has
// only screened its mode.
func (b *builder) awaitsWholeAudit() bool {
	return b.Attempt != plan.Multilevel && b.audit.OnlyScreened()
}

// consider gives candidate modes to the audit.
func (b *builder) consider(candidates []audit.Candidate) (found audit.Findings) {
	if b.audit != nil && len(candidates) > 0 {
		b.recordAudit(func() (err error) {
			found, err = b.audit.Consider(candidates)
			return err
		})
	}
	return found
}

// recordAudit runs a step of the audit, and updates the run's record and the plan's fact. After an error, the record keeps
// the modes that were known before.
func (b *builder) recordAudit(step func() error) {
	err := chain.Guard(func() error {
		if err := step(); err != nil {
			return err
		}
		record, err := b.audit.Record()
		if err != nil {
			return err
		}
		b.modeSearch = record
		b.dominant, err = b.audit.Centre()
		return err
	})
	if err != nil {
		err = errors.Join(err, b.audit.Close())
		b.audit, b.noAudit = nil, err
		b.modeSearch = cmp.Or(b.modeSearch, &store.ModeSearch{Others: []store.OtherMode{}})
		b.modeSearch.NotMade, _, _ = strings.Cut(err.Error(), "\n")
		b.modeSearch.Crashed = b.posteriorUnavailable() == nil && b.given.Context.Err() == nil
	}
	if err != nil && b.given.Context.Err() != nil {
		b.modeSearch.NotMade = "the search was interrupted"
	}
	b.facts.Audit = b.auditFact()
}

func (b *builder) auditFact() *plan.Audit {
	record := b.modeSearch
	// A model that needs the user's starts, as many with differential equations do, has no dispersed chains under NUTS either.
	fromUser := b.audit != nil && record.Optima > 0 && b.given.HasStart()
	if record.NotMade != "" && !fromUser {
		return &plan.Audit{Modes: plan.UnknownModes, Failure: errors.New(record.NotMade)}
	}
	return &plan.Audit{Modes: modesOf(record), Plateau: hasPlateau(record), FoundByPasses: b.audit.HeaviestIsFirst(), NoPassMode: b.noLevels}
}

// hasPlateau reports whether an audit has found one that matters.
func hasPlateau(record *store.ModeSearch) bool {
	return slices.ContainsFunc(record.Others, func(m store.OtherMode) bool {
		return m.Plateau && float64(m.LogMassRatio) > modemass.Negligible
	})
}

// modesOf classifies the findings of an audit.
func modesOf(record *store.ModeSearch) plan.Modes {
	switch {
	case !audit.Dominant(record):
		return plan.SeveralModes
	case record.Optima > 1:
		return plan.DominantMode
	}
	return plan.OneOptimum
}

// SearchModes audits the posterior for a run that reuses this sampler with other data, or another seed and other starts.
// It returns nil if the run has no audit, and fails only on cancellation.
func (p *Sampler) SearchModes(ctx context.Context, seed uint64, starts []chain.Start) (*store.ModeSearch, error) {
	if p.Config.IsVariational() || p.Facts.Dimension == 0 {
		return nil, nil
	}
	b := &builder{Sampler: new(*p), facts: p.Facts}
	b.given.Context = ctx
	b.given.Seed = &seed
	b.given.Workers = 1 // such runs have a thread each
	b.Starts = starts
	b.modeSearch = nil
	b.recordAudit(func() error { return errors.Join(b.analyseStructure(), b.runAudit()) })
	b.considerProposals()
	return b.modeSearch, errors.Join(b.audit.Close(), context.Cause(ctx))
}

// allThreads returns the threads that this process may use.
func (b *builder) allThreads() int { return cmp.Or(b.threads, b.given.Threads()) }

// hostThreads returns the threads of the audit and of the fit of a map.
func (b *builder) hostThreads() int {
	return min(b.allThreads(), runtime.GOMAXPROCS(0))
}

// watched returns the engine of a stage, under a watchdog if the model has loops of unknown length. An interrupt ends such a loop,
// and so does loopTimeout. NUTS then runs, and names the loop if it meets it too.
func (b *builder) watched(stage engines.Stage, run *model.Reduced) (engine.Engine, error) {
	timeout, err := b.loopTimeout()
	if err != nil || !b.Bundle.LogDensity.Body.Contains(tensor.OpWhile) {
		return b.Engines.For(stage), err
	}
	w := watchdog.New(watchdog.Config{
		LogDensity: run.LogDensity,
		Constrain:  run.Constrain,
		Files:      b.Model.Sources(),
		Timeout:    timeout,
		Halted:     func() bool { return b.given.Context.Err() != nil },
	})
	w.Hold()
	return w.Engine(b.Engines.For(stage)), nil
}

// givenPositions returns the initial positions that the user has asked for, if any.
func (b *builder) givenPositions() (positions [][]float64, err error) {
	if !b.given.HasStart() {
		return nil, nil
	}
	if x := b.restoredFrom; x != nil {
		return x.Positions, nil
	}
	columns := b.Model.Columns
	if b.Run != nil { // the starts of a finished sampler take its columns
		columns = b.Run.Columns
	}
	return initial.Positions(b.Starts[:min(len(b.Starts), audit.MaxStarts)], *b.given.Seed, columns)
}
