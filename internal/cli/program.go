package cli

import (
	"path/filepath"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// programFile is a program file that was read.
type programFile struct {
	*dreyfile.File
	source string // its base name
}

var _ origin = &programFile{}

// openProgram returns the model of a program file.
func openProgram(path, source string) (*Model, error) {
	f, err := dreyfile.Read(path)
	if err != nil {
		return nil, asUsage(err)
	}
	return &Model{Name: f.Model.Name, from: &programFile{f, source}}, nil
}

// bind returns the model with the data and the precision that the file has, or with data in the place of some of them. Asking
// for another precision is an error.
func (f *programFile) bind(in inputs) (plan.Model, error) {
	out := plan.Model{Model: f.Model, File: plan.ProgramFile(f.Content, f.source)}
	if in.asked && in.precision != f.Model.Precision() {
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

// rebind returns the model with the copy of the data that it was given beside the file.
func (f *programFile) rebind(run *store.Run, dir string, _ model.Precision) (plan.Model, error) {
	in, source := inputs{}, ""
	for _, kept := range run.Files {
		if kept.Name == store.DataFile {
			in.data.path, source = filepath.Join(dir, kept.Name), kept.Source
		}
	}
	out, err := f.bind(in)
	out.DataSource = source
	return out, err
}
