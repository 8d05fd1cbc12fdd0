package prepared

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// shardModel is the model compiled for one shard's number of rows.
type shardModel struct {
	*model.Model
	check *dataCheck
	cut   *reduce.Cut
}

func newShardModel(m Model, cfg plan.Config, x *shards.Shard) (*shardModel, error) {
	s := &shardModel{Model: m.Over(shards.Padded(x.Columns))}
	b, err := model.Compile(s.Model, cfg.ModelOptions(nil))
	if err != nil {
		return nil, err
	}
	if s.check, err = newDataCheck(b); err != nil {
		return nil, err
	}
	if s.cut, err = s.Whole(b).CutPart(); err != nil {
		return nil, err
	}
	return s, s.cut.InParts()
}

// part checks a shard. It returns the columns that the sum over rows needs, and the terms of the sum that depend only
// on data.
func (s *shardModel) part(x *shards.Shard) (columns []model.Column, totals []float64, err error) {
	full := s.Over(shards.Padded(x.Columns))
	if err := s.check.run(full); err != nil {
		return nil, nil, fmt.Errorf("in the rows from %d on: %w", x.First, err)
	}
	part := s.cut.Of(func(param int) *tensor.Array { return full.Columns[param-1].Array() })
	for i := range part.Totals {
		part.Totals[i] *= float64(x.Rows) / float64(full.Columns[0].Shape[0])
	}
	computed := slices.DeleteFunc(part.Columns, func(a *tensor.Array) bool { return a == nil })
	return shards.Projected(x, s.origins(), computed), part.Totals, nil
}

// origins returns the index of the model's column that each of the cut's columns is, or -1 if it is computed.
func (s *shardModel) origins() []int {
	out := make([]int, len(s.cut.Columns))
	for i := range out {
		out[i] = s.cut.ColumnParam(i) - 1
	}
	return out
}

// projection returns the columns of part as a program for workers.
func (s *shardModel) projection() (shards.ShardProjection, error) {
	out := shards.ShardProjection{From: s.origins()}
	f, params, err := s.cut.Computed()
	if f == nil || err != nil {
		return out, err
	}
	for _, p := range params {
		out.Inputs = append(out.Inputs, p-1)
	}
	out.Program, err = stablehlo.Print(f)
	return out, err
}
