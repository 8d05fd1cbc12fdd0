package prepared

// This file compiles a model whose rows may be streamed.

import (
	"cmp"
	"context"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// compile is model.Compile followed by specialise.
func (m Model) compile(cfg plan.Config, options model.Options) (*model.Bundle, error) {
	b, err := model.Compile(m.Model, options)
	if err != nil {
		return nil, err
	}
	return m.specialise(cfg, b)
}

// specialise validates streamed rows, and replaces the totals over them by constants. Only the first bundle of a model
// usually needs a pass. If the rows are in memory, it returns b.
func (m Model) specialise(cfg plan.Config, b *model.Bundle) (*model.Bundle, error) {
	rows, err := m.Rows.prepare(m, cfg)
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
