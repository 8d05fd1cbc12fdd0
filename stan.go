//go:build !dreytrace

package drey

import (
	"cmp"
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// Stan is [Sample] for the text of a Stan program (docs/models/stan.md). Files that it includes are relative to the
// working directory. The draws are those of drey run with the same program, data and seed.
func Stan(ctx context.Context, program string, data Data, options ...Option) (*Posterior, error) {
	s, m, err := prepareStan(program, options)
	if err != nil {
		return nil, fmt.Errorf("drey: %w", err)
	}
	return s.bindAndSample(ctx, m, data)
}

// stanFile is the name of a run's copy of its Stan program.
const stanFile = store.ModelText + "stan"

func prepareStan(text string, options []Option) (*settings, source.Model, error) {
	p, err := stan.Read(text, (&stan.Includes{Dirs: []string{"."}}).Read)
	if err != nil {
		return nil, source.Model{}, err
	}
	s, err := newSettings(options)
	if err != nil {
		return nil, source.Model{}, err
	}
	return s, ofStan(p, cmp.Or(s.name, "model"), s.precision), nil
}

// ofStan returns the model of a Stan program.
func ofStan(p *stan.Program, name string, precision model.Precision) source.Model {
	return source.Model{
		New: func(data Data) (prepared.Model, error) {
			m, debugger, err := p.New(precision, name, data)
			return prepared.Model{Model: m, Debugger: debugger}, err
		},
		NewOfParts:    func(parts model.Parts) (*model.Model, error) { return p.NewOfParts(precision, name, parts) },
		File:          prepared.File{Document: plan.Document{Text: []byte(p.Stored()), Source: name + ".stan"}, Name: stanFile},
		PrefersMemory: p.HasGeneratedQuantities(),
	}
}
