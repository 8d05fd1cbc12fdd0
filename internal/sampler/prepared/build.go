package prepared

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// build sets Run and Starts to what the plan describes.
func (b *builder) build() (err error) {
	if b.Run, err = b.likelihood(); err != nil {
		return err
	}
	b.unmapped = b.Run
	b.whole = b.base
	if len(b.Starts) != b.Config.Chains { // the plan has chosen the chains, which then start alike
		b.Starts = slices.Repeat(b.Starts[:1], b.Config.Chains)
	}
	if b.StartsAtMode {
		b.Config.Init, b.Starts = b.fromMode.init, b.fromMode.starts
	}
	if b.MetricFromMode {
		b.Config.InverseMassMatrix = b.fromMode.inverseMass
	}
	if b.MetricFromExpansion() {
		if err := b.useExpansionMetric(); err != nil {
			return err
		}
	}
	if b.UsesMap {
		if err := b.chooseMap(); err != nil {
			return err
		}
	}
	b.modelStarts = b.Starts
	return b.sample(b.unmapped)
}

// sample sets Run and Starts for a form of the model, in the coordinates of the transport map if there is one. That has the
// chains' starts, and ignores given values.
func (p *Sampler) sample(form *model.Reduced) (err error) {
	p.Run = form
	p.Facts.Parts = 0
	if form.Parts > 1 {
		p.Facts.Parts = form.Parts
	}
	if p.fitted != nil {
		if p.Run, err = p.fitted.Apply(form); err != nil {
			return fmt.Errorf("the model has changed since: the run's transport map does not fit it: %w", err)
		}
		p.Starts = slices.Repeat([]chain.Start{{Init: p.Run.Init, Given: p.modelStarts[0].Given}}, len(p.modelStarts))
		return nil
	}
	p.Starts = slices.Clone(p.modelStarts)
	inits := map[*tensor.Func]*tensor.Func{p.Bundle.Init: form.Init}
	for i, start := range p.Starts {
		if inits[start.Init] == nil {
			if inits[start.Init], err = form.Take(start.Init); err != nil {
				return err
			}
		}
		p.Starts[i].Init = inits[start.Init]
	}
	return nil
}

// likelihood returns the model in the form of the plan.
func (b *builder) likelihood() (*model.Reduced, error) {
	switch {
	case b.Form == plan.InChains && engines.OnDevice(b.Engines.Main): // SuitDevice would discard the arranged rows
		return b.base, nil
	case b.Form == plan.InChains:
		return b.inChains()
	case b.Form == plan.SharedRows:
		return b.separated, nil
	case b.Form == plan.Taylor:
		return b.expanded, nil
	case b.Form == plan.Subsample:
		if b.given.Subsample == "" && !b.given.Stored {
			_, _, b.Reasons["subsample"] = b.defaultSubsample()
		}
		return b.expanded, nil
	case b.Form == plan.Minibatches && b.Facts.OutOfCore:
		return b.fetching()
	}
	return b.base, nil
}

// arrangeRows sorts and splits the rows and subjects that the chains compute. Gibbs blocks are left alone, because their own
// sufficient statistics need each sum in one piece.
func (b *builder) arrangeRows() (run *model.Reduced, err error) {
	if !b.given.Reduce || b.Model.Rows != nil || b.UsesGibbs() {
		return b.base, nil
	}
	if err := chain.Guard(func() (err error) {
		if run, err = b.base.Arrange(); err != nil || b.wholeBatches {
			return err
		}
		rows := run
		run, err = rows.DivideSubjects()
		b.Divided = run != rows
		return err
	}); err != nil {
		return nil, message.Errorf("%w; --no-reduce leaves the rows as they are", err)
	}
	b.Arranged = run != b.base
	return run, nil
}

// chooseMap sets the transport map, which this run has fitted or which is stored.
func (b *builder) chooseMap() (err error) {
	fitted := b.explorer.Fitted[b.Attempt]
	if b.Config.Stored || b.Config.HasSavedMap() {
		fitted, err = b.storedMap()
	} else {
		b.Config.Map.Text, err = fitted.Encode()
	}
	if err != nil {
		return err
	}
	if b.SampledModes = fitted.Modes(); b.SampledModes != nil && (b.Form != plan.InChains || !b.Config.Traits().FitsMap || b.UsesGibbs()) {
		return &plan.InputError{Err: message.New("the saved map joins several modes: sample with --kernel split and --share-rows no, without --gibbs")}
	}
	b.fitted = fitted
	return nil
}

// storedMap returns the transport map of a stored run. A map reads the model's columns by name, and those of a Stan
// program are numbered differently by each version's compiler. Where they differ, the map gets the run's own copies.
func (p *Sampler) storedMap() (*transportmap.Map, error) {
	m, err := transportmap.Decode(p.Config.Map.Text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", store.TransportFile, err)
	}
	read := m.ModelColumns()
	if p.Model.Language != model.Stan || len(read) == 0 {
		return m, nil
	}
	path := filepath.Join(p.Config.StoredIn, store.DataFile)
	stored, err := datafile.Read(path)
	if err != nil {
		return nil, err
	}
	for _, param := range read {
		i := slices.IndexFunc(stored, func(c datafile.Column) bool {
			return c.Name == param.Name && len(c.F64)+len(c.I64) == tensor.NumElements(param.Shape)
		})
		if i < 0 {
			return nil, fmt.Errorf("%s lacks the column %s, which the transport map reads: restore it from a copy", path, param.Name)
		}
		x := stored[i].F64
		for _, n := range stored[i].I64 {
			x = append(x, float64(n))
		}
		was := model.ColumnOf(param.Name, tensor.ArrayOf(param.DType, param.Shape, x))
		if !slices.ContainsFunc(p.Model.Columns, func(c model.Column) bool {
			return c.Name == was.Name && slices.Equal(c.Shape, was.Shape) && bytes.Equal(c.Bytes, was.Bytes)
		}) {
			m.Embed(was)
		}
	}
	return m, nil
}
