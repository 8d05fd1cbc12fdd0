//go:build !dreytrace

package drey

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/pkg/model"
)

// ProgramFile is a model with its data that was exported from NumPyro, PyMC or JAX (docs/models/numpyro-export.md).
type ProgramFile struct {
	file   *dreyfile.File
	source string // its base name
}

// Load reads a program file, NAME.drey. The error names the file and what is wrong with it.
func Load(path string) (*ProgramFile, error) {
	f, err := dreyfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return &ProgramFile{f, filepath.Base(path)}, nil
}

// Name returns the model's name.
func (p *ProgramFile) Name() string { return p.file.Model.Name }

// Sample is [Sample] for the file's model. The columns in data replace the file's columns of the same names, and must
// have the same shapes; nil keeps the file's data. The option Name is ignored, and Precision is an error unless it
// matches the file's.
func (p *ProgramFile) Sample(ctx context.Context, data Data, options ...Option) (*Posterior, error) {
	s, m, err := p.prepare(options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.bindAndSample(ctx, m, data)
}

// PriorPredictive is [PriorPredictive] for the file's model. It fails if the file has no program that samples the
// prior.
func (p *ProgramFile) PriorPredictive(ctx context.Context, data Data, options ...Option) (*Posterior, error) {
	s, m, err := p.prepare(options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.priorPredictive(ctx, m, data)
}

// prepare applies the options.
func (p *ProgramFile) prepare(options []Option) (*settings, source.Model, error) {
	s, err := newSettings(options)
	if err != nil {
		return nil, source.Model{}, err
	}
	if own := p.file.Model.Precision(); s.precision != model.F64 && s.precision != own {
		return nil, source.Model{}, fmt.Errorf("precision %s: the programs in %s compute in %s: export the model again in that precision", s.precision, p.source, own)
	}
	return s, source.OfProgramFile(p.file, p.source), nil
}
