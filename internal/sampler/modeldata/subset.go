package modeldata

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
)

// Subsets of a model's rows, for analyses after the fit.

// Shards returns the model's rows, whether they are streamed or in memory.
func (m Model) Shards() (shards.Table, error) {
	switch {
	case m.Rows != nil:
		return m.Rows.table, nil
	case len(m.Columns) == 0:
		return nil, errors.New("the model has no data")
	}
	return shards.Of(m.Columns)
}

// Subset returns the model in memory, with the given columns in place of its own.
func (m Model) Subset(columns []model.Column) Model {
	m.Model, m.Rows = m.Over(columns), nil
	return m
}

// RandomRows returns a simple random sample of min(size, n) of n rows, in ascending order, by Floyd's algorithm. It
// depends only on its arguments, so that models of the same data get the same rows.
func RandomRows(n, size int) []int {
	random := rng.NewStream(uint64(n), 0, 0, rng.PurposePredictive, 0)
	chosen := map[int]bool{}
	for last := n - min(size, n); last < n; last++ {
		row := random.Intn(last + 1)
		if chosen[row] {
			row = last
		}
		chosen[row] = true
	}
	return slices.Sorted(maps.Keys(chosen))
}

// Gather returns the Subset with the given rows, which are in ascending order. It makes one pass over the shards, and
// calls visit with each in turn.
func (m Model) Gather(ctx context.Context, rows []int, visit func(*shards.Shard) error) (Model, error) {
	table, err := m.Shards()
	if err != nil {
		return m, err
	}
	columns := Resized(m.Columns, len(rows))
	for i := range shards.Count(table) {
		x, err := table.Read(ctx, i)
		if err != nil {
			return m, err
		}
		for ; len(rows) > 0 && rows[0] < x.First+x.Rows; rows = rows[1:] {
			for k, c := range x.Columns {
				size := len(c.Bytes) / x.Rows
				columns[k].Bytes = append(columns[k].Bytes, c.Bytes[(rows[0]-x.First)*size:][:size]...)
			}
		}
		err = visit(x)
		x.Release()
		if err != nil {
			return m, err
		}
	}
	return m.Subset(columns), nil
}

// Resized returns the columns of a table with another number of rows, and without elements.
func Resized(columns []model.Column, rows int) []model.Column {
	out := slices.Clone(columns)
	for i, c := range out {
		out[i].Shape, out[i].Bytes = slices.Concat([]int{rows}, c.Shape[1:]), nil
	}
	return out
}
