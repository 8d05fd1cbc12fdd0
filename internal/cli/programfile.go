package cli

import (
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/source"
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
	return &Model{Name: f.Model.Name, from: &programFile{File: f, source: source}}, nil
}

// unbound fails for a precision other than the file's.
func (f *programFile) unbound(in modelFlags) (source.Model, error) {
	if in.precisionGiven && in.precision != f.Model.Precision() {
		return source.Model{}, usage("--precision %s: the programs in %s compute in %s: export the model again in that precision", in.precision, f.source, f.Model.Precision())
	}
	return source.OfProgramFile(f.File, f.source), nil
}
