package cli

import (
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// programFile is the source of a model in a .drey file.
type programFile struct {
	*dreyfile.File
	source string // its base name
	model  *Model
}

var _ modelSource = &programFile{}

// openProgram returns the model of a program file.
func openProgram(path, source string) (*Model, error) {
	f, err := dreyfile.Read(path)
	if err != nil {
		return nil, asUsage(err)
	}
	file := &programFile{File: f, source: source}
	file.model = &Model{Name: f.Model.Name, from: file}
	if f.Streams() {
		file.model.NewOfParts = func(_ model.Precision, _ string, parts model.Parts) (*model.Model, error) { return f.OfParts(parts) }
	}
	return file.model, nil
}

// streamed adds the file to its model with the rows of a table.
func (f *programFile) streamed(m prepared.Model, err error) (prepared.Model, error) {
	m.File = prepared.ProgramFile(f.Content, f.source)
	return m, err
}

// bind returns the model with the file's data, some of which --data may replace. Asking for a precision other than the
// file's is an error.
func (f *programFile) bind(in modelFlags) (prepared.Model, error) {
	out := prepared.Model{Model: f.Model, File: prepared.ProgramFile(f.Content, f.source)}
	if in.precisionGiven && in.precision != f.Model.Precision() {
		return out, usage("--precision %s: the programs in %s compute in %s: export the model again in that precision", in.precision, f.source, f.Model.Precision())
	}
	if in.data.path == "" {
		return out, nil
	}
	if f.model.NewOfParts != nil {
		return f.streamed(goSource{f.model}.bindParts(in))
	}
	out.DataSource, out.Replaced = filepath.Base(in.data.path), true
	data, err := in.data.read()
	if err != nil {
		return out, usage("--data: %w", err)
	}
	out.Table = shards.SizeOf(data)
	out.Model, err = f.Model.WithData(data)
	return out, asUsage(err)
}

// rebind returns the model with the run's copy of any replacement data.
func (f *programFile) rebind(run *store.Run, dir string, precision model.Precision) (prepared.Model, error) {
	if f.model.NewOfParts != nil && fitted.OutOfCore(run) {
		return f.streamed(goSource{f.model}.rebind(run, dir, precision))
	}
	in, source := modelFlags{}, ""
	for _, kept := range run.Files {
		if kept.Name == store.DataFile {
			in.data.path, source = filepath.Join(dir, kept.Name), kept.Source
		}
	}
	out, err := f.bind(in)
	out.DataSource = source
	return out, err
}
