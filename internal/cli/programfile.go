package cli

import (
	"path/filepath"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// programFile is the source of a model in a .drey file.
type programFile struct {
	*dreyfile.File
	source string // its base name
}

var _ modelSource = &programFile{}

// openProgram returns the model of a program file.
func openProgram(path, source string) (*Model, error) {
	f, err := dreyfile.Read(path)
	if err != nil {
		return nil, asUsage(err)
	}
	return &Model{Name: f.Model.Name, from: &programFile{f, source}}, nil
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
	out.DataSource, out.Replaced = filepath.Base(in.data.path), true
	data, err := in.data.read()
	if err != nil {
		return out, usage("--data: %w", err)
	}
	out.Model, err = f.Model.WithData(data)
	return out, asUsage(err)
}

// rebind returns the model with the run's copy of any replacement data.
func (f *programFile) rebind(run *store.Run, dir string, _ model.Precision) (prepared.Model, error) {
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
