package modeldata

// This file compiles a model whose rows may be streamed.

import (
	"cmp"
	"context"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// Compile is model.Compile followed by Specialise.
func (m Model) Compile(cfg plan.Config, options model.Options) (*model.Bundle, error) {
	b, err := model.Compile(m.Model, options)
	if err != nil {
		return nil, err
	}
	return m.Specialise(cfg, b)
}

// Specialise validates streamed rows, and replaces the totals over them by constants. Only the first bundle of a model
// usually needs a pass. If the rows are in memory, it returns b.
func (m Model) Specialise(cfg plan.Config, b *model.Bundle) (*model.Bundle, error) {
	rows, err := m.PrepareRows(cfg)
	if rows == nil || err != nil {
		return b, err
	}
	data := totals.Data{
		Columns:      m.Columns,
		Table:        rows,
		Known:        m.Rows.totals,
		Pass:         pass.Options{Label: "checking the rows", Threads: cfg.Threads()},
		CheckIndices: m.File.Whole, // the exporter has seen only its example rows
	}
	if m.Places != nil {
		b.Places = m.Places
	}
	return data.Specialise(cmp.Or(cfg.Context, context.Background()), b)
}

// WithoutJacobians returns the model's bundle without the Jacobians of its constraints.
func (m Model) WithoutJacobians(options model.Options) (*model.Bundle, error) {
	if x := m.Restored; x != nil {
		return new(*x.WithoutJacobians), nil
	}
	options.NoJacobians = true
	options.Chains = true
	return model.Compile(m.Model, options)
}
