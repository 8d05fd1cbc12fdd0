package pass

// This file makes the pass over the rows that a model's bundle leaves out of its log density.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// ShardRows is the maximum number of rows that are summed at a time.
const ShardRows = shards.Size

// NamedColumns returns the columns with the given names, in that order.
func NamedColumns(columns []dataset.Column, names []string) (out []dataset.Column, _ error) {
	for _, name := range names {
		i := slices.IndexFunc(columns, func(c dataset.Column) bool { return c.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("the rows need a column %q, which is missing", name)
		}
		out = append(out, columns[i])
	}
	return out, nil
}

// gradientOverValue is the work of a sum with its gradient, over that of the sum. An estimate.
const gradientOverValue = 2

// Work estimates a gradient of all rows, if each loop of unknown length makes some iterations.
func Work(s *bundle.Surrogate, iterations float64) workload.Estimate {
	e := workload.Of(s.Sum.Body, iterations)
	height := s.Sum.In[len(s.Sum.In)-1].Shape[0]
	times := gradientOverValue * float64(s.Rows) / float64(height)
	return workload.Estimate{Seconds: times * e.Seconds, Kernels: gradientOverValue * e.Kernels, Bytes: times * e.Bytes, SharedBytes: times * e.SharedBytes}
}

// NewPass returns an evaluator of the sum over the rows that a bundle's log density leaves out. The rows come from
// table, or from columns if that is nil. threads is the number of threads; 0 means one per core.
func NewPass(eng engine.Engine, s *bundle.Surrogate, columns []dataset.Column, table shards.Table, threads int) (*Holder, error) {
	return (*Residence)(nil).NewPass(eng, s, columns, table, threads)
}

// NewPass is the function of that name for a stage of the residence's run. r may be nil.
func (r *Residence) NewPass(eng engine.Engine, s *bundle.Surrogate, columns []dataset.Column, table shards.Table, threads int) (*Holder, error) {
	shared, err := NamedColumns(columns, s.Shared)
	if err != nil {
		return nil, err
	}
	program := &Program{Density: s.Sum, AnyRows: s.AnyRows, Shared: shared, Columns: s.Columns}
	if s.Whole != nil {
		program.Often = Gradient
	}
	if table != nil {
		program.Columns = nil
		for _, c := range table.Columns() {
			program.Columns = append(program.Columns, c.Name)
		}
		return newHolder(eng, program, table, threads, r)
	}
	rows, err := NamedColumns(columns, s.Columns)
	if err != nil {
		return nil, err
	}
	if table, err = shards.Of(rows); err != nil {
		return nil, err
	}
	return newHolder(eng, program, table, threads, r)
}
