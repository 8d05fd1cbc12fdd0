package prepared

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/warmstart"
	"github.com/drey-sampler/drey/internal/sampler/watchdog"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// This file makes the measurements that decide whether a run has a transport map.

// analyseStructure divides the parameters into local and global ones.
func (b *builder) analyseStructure() (err error) {
	if b.structure, err = structure.Analyse(b.Bundle, b.Model.Columns); err != nil { // the Hessian is dense, or unknown
		b.structure = &structure.Structure{}
		for i := range b.facts.Dimension {
			b.structure.Global = append(b.structure.Global, int32(i))
		}
	}
	b.facts.Structure = &plan.Structure{Local: len(b.structure.Local), Global: len(b.structure.Global), Field: b.structure.HasField()}
	for _, element := range structure.Scales(&b.Bundle.Manifest) {
		b.facts.Structure.Scales += len(b.structure.GlobalIn(element, 1))
	}
	if b.cut, err = structure.FindCut(b.Bundle); err == nil && len(b.Bundle.LogDensity.In) == 1+len(b.Model.Columns) {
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

// minThreadedSeconds is the bound on a gradient's time from which waking other threads for a few of them pays.
const minThreadedSeconds = 2e-4

// attempt runs the fit of a map, and sets the fact that it measures. keep takes a map that has passed its checks, and returns
// its MapFit.Seconds. Any failure of the fit is a refusal: NUTS may well work where the fit could not even be compiled.
func (b *builder) attempt(fact **plan.MapFit, keep func(*laplace.Map) float64, fit func(*model.Reduced, laplace.Options) error) error {
	c := &b.given
	run, err := b.inChains()
	if err != nil {
		return err
	}
	if c.OnMapFit != nil && b.facts.Map == nil && b.facts.BlockMap == nil {
		c.OnMapFit()
	}
	schema, _ := schemaOf(*c, &b.Bundle.Manifest) // Outline reports its error
	o := laplace.Options{
		TargetAccept: c.TargetAccept, Seed: *c.Seed, Chains: b.MapChains(), Sites: schema.Sites, Budget: b.MapBudget, StageLimit: b.MapStageLimit,
	}
	if b.facts.GradientSeconds >= minThreadedSeconds {
		o.Threads = min(c.Threads(), runtime.GOMAXPROCS(0))
	}
	if o.Engine, err = b.watched(run); err != nil {
		return err
	}
	o.Accept = func(r *laplace.Result) error {
		*fact = &plan.MapFit{
			StepSize: r.StepSize, Steps: r.Steps, Correlation: r.Correlation, Seconds: keep(r.Map),
			Stiffness: r.Stiffness, Rough: r.Rough, OneMode: !r.Multimodal,
		}
		return b.MapPays(*fact)
	}
	o.Afford = func(r *laplace.Result) error { return b.AffordsBlockMap(keep(r.Map), r.Stiffness) }
	if err = chain.Guard(func() (err error) {
		if o.Starts, err = b.givenPositions(); err != nil {
			return err
		}
		return fit(run, o)
	}); err != nil {
		*fact = &plan.MapFit{Refusal: err}
	}
	return nil
}

// algebraSpeed is how much faster a dense block is factorised than other operations with the same static bound.
const algebraSpeed = 5

// fitBlockMap fits a block map. If the search has found several optima, its pilot chains start in those that matter.
func (b *builder) fitBlockMap() error {
	keep := func(m *laplace.Map) float64 {
		b.blockMap = m
		if w, bounded := workOf(m.Pullback().Body); bounded {
			return w.all - w.algebra + w.algebra/algebraSpeed
		}
		return plan.UnknownSeconds
	}
	var seen laplace.PilotModes
	err := b.attempt(&b.facts.BlockMap, keep, func(run *model.Reduced, o laplace.Options) (err error) {
		if b.hasOtherOptima() {
			if o.Starts, err = b.positionsOf(b.fromMode.starts); err != nil {
				return err
			}
		}
		r, err := laplace.FitBlocks(b.given.Context, run, b.cut, o)
		if refusal := (*laplace.Refusal)(nil); errors.As(err, &refusal) {
			seen = refusal.PilotModes
		} else if err == nil {
			seen = r.PilotModes
		}
		return err
	})
	if seen.Suspects != nil { // a second pilot that misses a mode doesn't disprove it
		b.suspects = seen.Suspects
	}
	if err == nil && !b.hasOtherOptima() {
		b.pilotEnds, b.facts.BlockMap.OtherOptima = seen.Ends, seen.Ends != nil
	}
	return err
}

// knownModes returns the modes that the run records. Those that a block map's pilot suspects stand in for a search that
// could not run or finish.
func (p *Sampler) knownModes() *store.ModeSearch {
	if p.searched || p.suspects == nil {
		return p.modeSearch
	}
	known := *cmp.Or(p.modeSearch, &store.ModeSearch{})
	known.Others = slices.Concat(known.Others, p.suspects)
	return &known
}

func (b *builder) hasOtherOptima() bool {
	return b.modeSearch != nil && (b.modeSearch.Optima > 1 || len(b.modeSearch.Others) > 0)
}

// fitMap searches for modes, and fits a map to the heaviest.
func (b *builder) fitMap() error {
	c := &b.given
	keep := func(m *laplace.Map) float64 {
		b.fitted = m
		return plan.PlainSeconds * float64(m.Numbers())
	}
	err := b.attempt(&b.facts.Map, keep, func(run *model.Reduced, o laplace.Options) (err error) {
		if b.pilotEnds != nil { // dispersed searches could all miss the best of the optima that a block map's pilot has seen
			o.Starts = b.pilotEnds
		}
		_, b.modeSearch, err = laplace.Fit(c.Context, run, b.structure, o)
		return err
	})
	if err != nil {
		return err
	}
	fit := b.facts.Map
	b.fromMode, fit.OtherOptima, fit.FromPilot = modeStart{}, b.hasOtherOptima(), b.pilotEnds != nil
	if b.searched = fit.Refusal == nil; b.searched {
		return nil
	}
	refusal := &laplace.Refusal{}
	if !errors.As(fit.Refusal, &refusal) && c.Kernel != plan.KernelAuto { // a map was asked for
		return fit.Refusal
	}
	if b.fromMode.inverseMass = b.inverseMass(refusal.Variances); refusal.Starts != nil && !c.HasStart() {
		b.fromMode.init, b.fromMode.starts = b.startAt(refusal.Starts)
	}
	b.searched = refusal.Searched
	fit.OverBudget = b.MapBudget+b.MapStageLimit > 0 && errors.Is(fit.Refusal, laplace.ErrTooLong)
	fit.Deferred = fit.OverBudget && b.MapStageLimit > 0 && (b.MapBudget == 0 || b.MapStageLimit < b.MapBudget)
	fit.OneMode = refusal.Starts != nil && !refusal.Multimodal
	fit.Starts, fit.Variances = b.fromMode.starts != nil, b.fromMode.inverseMass.Text != nil
	return nil
}

// watched returns the engine for a model with loops of unknown length, and otherwise nil. An interrupt ends such a loop,
// and so does the run's time limit. NUTS then runs, and names the loop if it meets it too.
func (b *builder) watched(run *model.Reduced) (engine.Engine, error) {
	timeout, err := watchdog.Timeout()
	if err != nil || !math.IsInf(b.facts.GradientSeconds, 1) {
		return nil, err
	}
	if limit := b.given.MaxTime; limit > 0 && (timeout == 0 || limit < timeout) {
		timeout = limit
	}
	w := watchdog.New(watchdog.Config{
		LogDensity: run.LogDensity, Constrain: run.Constrain, Timeout: timeout, Halted: func() bool { return b.given.Context.Err() != nil },
	})
	w.Hold()
	return w.Engine(wasm.Engine{}), nil
}

// givenPositions returns the initial positions that the user has asked for, if any.
func (b *builder) givenPositions() ([][]float64, error) {
	if !b.given.HasStart() {
		return nil, nil
	}
	return b.positionsOf(b.Starts)
}

func (b *builder) positionsOf(starts []chain.Start) (positions [][]float64, err error) {
	for i, start := range starts[:min(len(starts), laplace.MaxSearches)] {
		key := [][]byte{binary.LittleEndian.AppendUint64(nil, *b.given.Seed), binary.LittleEndian.AppendUint32(nil, uint32(i)), make([]byte, 4)}
		in, init := slices.Concat(key, start.Given), newHostProgram(start.Init, len(key)+len(start.Given))
		for _, k := range init.columns {
			in = append(in, b.Model.Columns[k].Bytes)
		}
		out, err := chain.Evaluate(wasm.Engine{}, init.f, in)
		if err != nil {
			return nil, err
		}
		positions = append(positions, out[0].Float64s())
	}
	return positions, nil
}

// modeStart is what a refused map leaves to the chains. It has the form of the user's own inputs, so that the run stores it.
type modeStart struct {
	init, inverseMass plan.Document
	starts            []chain.Start // nil if the model takes no initial values
}

func (b *builder) startAt(draws []map[string][]float64) (init plan.Document, starts []chain.Start) {
	values := make([]map[string]any, b.given.Chains)
	for i := range values {
		values[i] = map[string]any{}
		for name, x := range draws[i%len(draws)] {
			if len(x) > 0 {
				values[i][name] = warmstart.Nested(x, b.Bundle.Manifest.Site(name).Shape)
			}
		}
	}
	init.Text, _ = json.Marshal(values) // nil if a value is not finite
	if parsed, err := parseStarts(init, len(values)); err == nil && parsed != nil {
		if bundle, err := model.Compile(b.Model.Model, b.given.ModelOptions(parsed.given(0))); err == nil {
			starts, _ = chainStarts(b.Model, bundle, b.given, parsed)
		}
	}
	return init, starts
}

func (b *builder) inverseMass(variances []float64) (doc plan.Document) {
	if variances == nil {
		return doc
	}
	sites := map[string][]float64{}
	for _, site := range b.Bundle.Manifest.Sites {
		if site.IsLatent() && site.UnconstrainedSize > 0 {
			sites[site.Name] = variances[site.Offset:][:site.UnconstrainedSize]
		}
	}
	doc.Text, _ = json.Marshal(sites) // they are finite
	return doc
}
