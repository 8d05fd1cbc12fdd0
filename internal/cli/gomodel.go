package cli

import (
	"cmp"
	"errors"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// goSource is the source of a model that is a Go function, in this process or in a user's program beside it.
type goSource struct{ *Model }

var _ modelSource = goSource{}

func (f goSource) bind(in modelFlags) (prepared.Model, error) {
	m := f.Model
	var out prepared.Model
	var data model.Data
	var err error
	mayStream := in.data.mayStream && in.data.path != "" && m.NewOfParts != nil
	switch {
	case in.data.path != "":
		out.DataSource = filepath.Base(in.data.path)
		many, err := in.data.exceedsMemory()
		if many && m.NewOfParts != nil {
			return f.bindParts(in)
		}
		if mayStream && in.data.isLarge() {
			if streamed, ok := f.tryParts(in); ok {
				return streamed, nil
			}
			mayStream = false
		}
		if many && in.data.memory > 0 {
			err = message.Errorf("%s is larger than --memory %s, and the model needs all rows at once", in.data.path, phrase.Bytes(in.data.memory))
		}
		if err == nil {
			data, err = in.data.read()
		}
		if err != nil {
			return out, usage("--data: %w", err)
		}
	case m.Data != nil:
		out.DataSource = m.DataSource
		if data, err = m.Data(); err != nil {
			return out, asUsage(err)
		}
	}
	out.Table = shards.SizeOf(data)
	if out.Model, err = m.New(in.precision, m.Name, data); err != nil {
		if schema := new(model.SchemaError); errors.As(err, &schema) {
			return out, err // a bug in the model, whatever the data
		}
		if data == nil && !m.namesMissingData {
			err = message.Errorf("%w\n%s has no default data: pass --data FILE", err, m.Name)
		}
		return out, asUsage(err)
	}
	if mayStream && fitted.ShouldStream(out, in.data.memory) {
		if streamed, ok := f.tryParts(in); ok {
			return streamed, nil
		}
	}
	if in.isRun && m.NewOfParts != nil {
		out.Survey = fitted.SurveyOf(out, data, f.ofParts(in.precision))
	}
	return out, nil
}

// tryParts is bindParts for data that can also be held in memory. It fails if the file format or the model needs all rows
// at once, or if a site would be lost.
func (f goSource) tryParts(in modelFlags) (_ prepared.Model, ok bool) {
	in.data.memory = cmp.Or(in.data.memory, in.data.preferredMemory)
	m, err := f.bindParts(in)
	return m, err == nil && fitted.StreamsWithoutLoss(m)
}

// bindParts is bind for data that don't fit in memory.
func (f goSource) bindParts(in modelFlags) (prepared.Model, error) {
	out, err := fitted.BindOutOfCore(f.ofParts(in.precision), in.data.path, in.data.how, in.data.memory, in.data.passes)
	out.DataSource = filepath.Base(in.data.path)
	if schema := new(model.SchemaError); err != nil && !errors.As(err, &schema) {
		err = usage("--data: %w", err)
	}
	return out, err
}

func (f goSource) ofParts(precision model.Precision) fitted.PartsModel {
	return func(parts model.Parts) (*model.Model, error) { return f.NewOfParts(precision, f.Name, parts) }
}

// outline rebuilds the model of a run from its stored survey, without reading its rows. The columns have no elements. It
// returns nil if the run stores no survey.
func (f goSource) outline(run *store.Run, dir string, precision model.Precision) (*model.Model, error) {
	findings, err := fitted.ReadSurvey(run, dir)
	if findings == nil || f.NewOfParts == nil {
		return nil, err
	}
	return f.NewOfParts(precision, f.Name, dataset.Recall(findings, nil))
}

func (f goSource) rebind(run *store.Run, dir string, precision model.Precision) (prepared.Model, error) {
	m := f.Model
	var out prepared.Model
	var data model.Data
	for _, kept := range run.Files {
		if kept.Name == store.DataFilesFile && m.NewOfParts != nil {
			many, err := fitted.ReopenSurveyed(f.ofParts(precision), run, dir)
			many.DataSource = kept.Source
			return many, asUsage(err)
		}
		if kept.Name != store.DataFile {
			continue
		}
		out.DataSource = kept.Source
		var err error
		if data, err = ReadData(filepath.Join(dir, kept.Name)); err != nil {
			return out, err
		}
	}
	var err error
	out.Model, err = m.New(precision, m.Name, data)
	return out, err
}
