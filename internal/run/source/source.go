// Package source binds a model to its data, for the command line and the Go library alike. [Bind] decides whether a table is
// held in memory or streamed (attempts.go). That choice changes the draws, so a run records it as the setting stream-rows, and
// [Reopen] follows the record. See ADRs 0108 and 0118.
package source

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Model is a model of any front end, without its data.
type Model struct {
	// New builds it on data in memory, which are nil if there are none.
	New func(model.Data) (modeldata.Model, error)
	// NewOfParts builds it on a streamed table. It is nil if the model needs all rows at once.
	NewOfParts PartsModel
	// File is the text that a run keeps; zero for a Go function.
	File modeldata.File
	// Uses reports whether the model may need a column of the data. If it is nil, all are read.
	Uses func(column string) bool
	// PrefersMemory says that streaming may lose results, so drey itself streams only rows that exceed the memory.
	PrefersMemory bool
	Definition    Definition
}

// OfFunction returns the Model of a Go function, given its two constructors. newOfParts may be nil.
func OfFunction(
	name string, precision model.Precision,
	newOfData func(model.Precision, string, model.Data) (*model.Model, error),
	newOfParts func(model.Precision, string, model.Parts) (*model.Model, error),
) Model {
	m := Model{New: func(data model.Data) (modeldata.Model, error) {
		bound, err := newOfData(precision, name, data)
		return modeldata.Model{Model: bound}, err
	}}
	if newOfParts != nil {
		m.NewOfParts = func(parts model.Parts) (*model.Model, error) { return newOfParts(precision, name, parts) }
	}
	return m
}

// OfProgramFile returns the Model of a program file with the given base name. Data replace the file's own.
func OfProgramFile(f *dreyfile.File, name string) Model {
	m := Model{File: modeldata.ProgramFile(f.Content, name)}
	m.Definition = Definition{Kind: ProgramFile, Name: f.Model.Name, Precision: f.Model.Precision()}
	m.New = func(data model.Data) (modeldata.Model, error) {
		if data == nil {
			return modeldata.Model{Model: f.Model}, nil
		}
		replaced, err := f.Model.WithData(data)
		return modeldata.Model{Model: replaced, Replaced: true}, err
	}
	if f.Streams() {
		m.NewOfParts = f.OfParts
	}
	return m
}

// onlyStreams reports whether the model is a program file that was exported for rows from files.
func (m Model) onlyStreams() bool { return m.File.Whole && m.NewOfParts != nil }

// Request says where a model's data are, and how they may be held.
type Request struct {
	Path    string // of a file, a folder or a pattern, or a URL; "" for Load
	Options datafile.Options
	// Load returns the data if there is no Path. It is nil if there are none. Name is the base name of their file, or "".
	Load func() (model.Data, error)
	Name string

	StreamRows string // as in settings.Settings
	Memory     int64  // as in settings.Run
	// ClusterMemory is the memory of the workers that will hold the rows, or 0 for a local run. It stands for the free memory
	// in the choice to stream, so that every machine makes the same choice.
	ClusterMemory int64
	// Admit, unless it is nil, is given the PlanBytes of the table at Path before all of it is read, and may refuse.
	Admit func(bytes int64) error
	// Run is the single run that the model is bound for, or nil. Only for such a run does drey stream rows that fit in memory.
	Run *plan.Config
	// WorkersRead says that a cluster's workers will sample, and can read the files themselves.
	WorkersRead bool
	Passes      Passes
	// Survey asks for modeldata.Model.Survey, which a run directory stores.
	Survey bool
}

// DataError is an error in reading or streaming the files of Request.Path, or of a stored run.
type DataError struct{ Err error }

func (e *DataError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *DataError) Unwrap() error { return e.Err }

// asDataError marks an error, unless it is nil or a bug in the model, whatever the data.
func asDataError(err error) error {
	if err == nil || errors.As(err, new(*model.SchemaError)) {
		return err
	}
	return &DataError{Err: err}
}

// AsInput returns an error of Bind as a plan.InputError that names the flag, unless it is nil or a bug in the model.
func AsInput(err error) error {
	switch {
	case err == nil, errors.As(err, new(*model.SchemaError)):
		return err
	case errors.As(err, new(*DataError)):
		err = message.Errorf("--data: %w", err)
	}
	return &plan.InputError{Err: err}
}

// Bind returns a model with its data. The caller closes its Rows.
func Bind(m Model, r Request) (modeldata.Model, error) {
	if r.Path != "" && r.Options.Spool == nil {
		r.Name = filepath.Base(r.Path)
	}
	r.Options.Uses = m.Uses
	if r.Passes.Shared != nil {
		r.Options.Listed = r.Passes.Shared.Confined()
	}
	if listed := r.Options.Listed; listed != nil { // an earlier release may have made the list, and the run
		r.Options.Untyped = !listed.Typed
	}
	if r.Path != "" {
		var err error
		if r.Options, r.Path, err = r.Options.Receive(r.Path); err == nil {
			r.Options, err = r.Options.Pin(r.Path)
		}
		if err != nil {
			return modeldata.Model{}, asDataError(err)
		}
	}
	out, err := newBinding(m, r).choose()
	return m.complete(out, r.Name), err
}

// complete adds the origin of a bound model and of its data.
func (m Model) complete(out modeldata.Model, dataName string) modeldata.Model {
	out.File = m.File.For(out.Model)
	out.DataSource = dataName
	return out
}

// Reopen returns the model of the run in dir, with its data held as that run held them. ctx is as datafile.Options.Context.
func Reopen(ctx context.Context, m Model, run *store.Run, dir string) (modeldata.Model, error) {
	var data model.Data
	name := ""
	for _, kept := range run.Files {
		switch {
		case kept.Name == store.DataFilesFile && m.NewOfParts != nil:
			out, err := reopenStreamed(ctx, m.NewOfParts, run, dir)
			return m.complete(out, kept.Source), asDataError(err)
		case kept.Name == store.DataFile:
			var err error
			if data, err = ReadData(filepath.Join(dir, kept.Name), datafile.Options{}); err != nil {
				return modeldata.Model{}, err
			}
			name = kept.Source
		}
	}
	out, err := m.New(data)
	return m.complete(out, name), err
}

// Outline is Reopen from the run's stored survey, without reading its rows. The columns have no elements. It returns the
// zero Model if the run stores no survey.
func Outline(m Model, run *store.Run, dir string) (modeldata.Model, error) {
	findings, err := fitted.ReadSurvey(run, dir)
	if findings == nil || m.NewOfParts == nil {
		return modeldata.Model{}, err
	}
	outline, err := m.NewOfParts(dataset.Recall(findings, nil))
	return m.complete(modeldata.Model{Model: outline}, ""), err
}
