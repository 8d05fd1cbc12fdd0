package plan

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// Rows is the data of an out-of-core model, whose own columns are empty because the rows do not fit in memory.
type Rows struct {
	table  shards.Table   // with the model's columns
	room   int64          // memory budget in bytes
	files  Document       // origin of the rows, for the run's directory
	kept   *shards.Cached // the prepared copy that passes read
	digest string
}

// OutOfCore returns an out-of-core model, whose data come in parts with a memory budget of room bytes. files describes
// their origin.
func OutOfCore(m *model.Model, parts model.Parts, room int64, files Document) (Model, error) {
	table, err := shards.OfParts(m.Columns, parts.Rows(), m.PartColumns)
	if err != nil {
		return Model{}, err
	}
	return Model{Model: m, Rows: &Rows{table: table, room: room, files: files}}, nil
}

// Len returns the number of rows.
func (r *Rows) Len() int { return shards.Rows(r.table) }

// First returns the model restricted to the first shard of rows, in memory. An in-memory model is returned unchanged.
func (m Model) First() (Model, error) {
	if m.Rows == nil {
		return m, nil
	}
	first, err := m.Rows.table.Read(context.Background(), 0)
	if err != nil {
		return m, err
	}
	m.Model, m.Rows = m.Over(first.Columns), nil
	return m, nil
}

// Close deletes the prepared copy of the rows.
func (r *Rows) Close() error {
	if r == nil || r.kept == nil {
		return nil
	}
	kept := r.kept
	r.kept = nil
	return kept.Close()
}

// prepare checks all rows of a model's data, and stores the columns that the sum over rows needs where passes can read
// them.
func (r *Rows) prepare(m Model, cfg Config) (*surrogate.Rows, error) {
	defer shards.Frugal()()
	first, err := r.table.Read(context.Background(), 0)
	if err != nil {
		return nil, err
	}
	some, err := newShardModel(m, cfg, first)
	if err != nil {
		return nil, err
	}
	dir, err := shards.Scratch()
	if err != nil {
		return nil, err
	}
	digests, totals := make([]shards.Digest, shards.Count(r.table)), make([][]float64, shards.Count(r.table))
	kept, err := shards.Cache(context.Background(), r.table, dir, func(x *shards.Shard) ([]model.Column, error) {
		of, err := some, error(nil)
		if x.Rows != first.Rows { // the last shard
			of, err = newShardModel(m, cfg, x)
		}
		if err != nil {
			return nil, err
		}
		i := x.First / shards.Size
		digests[i] = shards.DigestOf(x.Columns)
		columns, sums, err := of.part(x)
		totals[i] = sums
		return columns, err
	})
	if err != nil {
		return nil, err
	}
	kept.Hold(r.room / 2)
	r.digest, r.kept = digestOfShards(digests), kept
	out := &surrogate.Rows{Table: kept, Totals: make([]float64, len(totals[0]))}
	for _, sums := range totals {
		for i, x := range sums {
			out.Totals[i] += x
		}
	}
	return out, nil
}

// shardModel is the model compiled for one shard's number of rows.
type shardModel struct {
	*model.Model
	check *dataCheck
	cut   *reduce.Cut
}

// minRows is the minimum number of rows in a sum over rows.
const minRows = 2

func newShardModel(m Model, cfg Config, x *shards.Shard) (*shardModel, error) {
	s := &shardModel{Model: m.Over(padRows(x.Columns, minRows))}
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
	full := s.Over(padRows(x.Columns, minRows))
	if err := s.check.run(full); err != nil {
		return nil, nil, fmt.Errorf("in the rows from %d on: %w", x.First, err)
	}
	part := s.cut.Of(func(param int) *tensor.Array { return full.Columns[param-1].Array() })
	for i := range part.Totals {
		part.Totals[i] *= float64(x.Rows) / float64(full.Columns[0].Shape[0])
	}
	for i, a := range part.Columns {
		var c model.Column
		if p := s.cut.ColumnParam(i); p > 0 {
			c = x.Columns[p-1]
		} else {
			c = firstRows(model.ColumnOf("", a), x.Rows)
		}
		c.Name = fmt.Sprint("column:", i)
		columns = append(columns, c)
	}
	return columns, part.Totals, nil
}

// padRows returns columns with at least the given number of rows, by repeating a single row.
func padRows(columns []model.Column, rows int) []model.Column {
	out := slices.Clone(columns)
	for i, c := range out {
		if c.Shape[0] < rows {
			out[i].Shape, out[i].Bytes = append([]int{rows}, c.Shape[1:]...), bytes.Repeat(c.Bytes, rows)
		}
	}
	return out
}

// firstRows returns the first rows of a column.
func firstRows(c model.Column, rows int) model.Column {
	row := len(c.Bytes) / c.Shape[0]
	c.Shape, c.Bytes = append([]int{rows}, c.Shape[1:]...), c.Bytes[:rows*row]
	return c
}

// sum returns the digest of all rows.
func (r *Rows) sum() (string, error) {
	if r.digest != "" {
		return r.digest, nil
	}
	digests := make([]shards.Digest, shards.Count(r.table))
	for i := range digests {
		x, err := r.table.Read(context.Background(), i)
		if err != nil {
			return "", err
		}
		digests[i] = shards.DigestOf(x.Columns)
		x.Release()
	}
	r.digest = digestOfShards(digests)
	return r.digest, nil
}

func digestOfShards(digests []shards.Digest) string {
	h := sha256.New()
	for _, d := range digests {
		h.Write(d[:])
	}
	return hex.EncodeToString(h.Sum(nil))
}
