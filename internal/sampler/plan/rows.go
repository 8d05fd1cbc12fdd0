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

// Rows are the data of a model whose columns have no elements, since they are more than fits in memory.
type Rows struct {
	table  shards.Table // with the model's columns
	room   int64        // bytes that may be in memory
	files  Document     // where the rows came from, for the run's directory
	kept   *shards.Cached // what passes read
	digest string
}

// ManyRows returns a model whose data come in parts, of which so many bytes may be in memory. files says where they came from.
func ManyRows(m *model.Model, parts model.Parts, room int64, files Document) (Model, error) {
	table, err := shards.OfParts(m.Columns, parts.Rows(), m.PartColumns)
	if err != nil {
		return Model{}, err
	}
	return Model{Model: m, Rows: &Rows{table: table, room: room, files: files}}, nil
}

// Len returns how many rows there are.
func (r *Rows) Len() int { return shards.Rows(r.table) }

// First returns the model of the first rows, which are in memory; of one that has all there it is that.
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

// Close removes the copy of the rows that runs read.
func (r *Rows) Close() error {
	if r == nil || r.kept == nil {
		return nil
	}
	kept := r.kept
	r.kept = nil
	return kept.Close()
}

// keep checks all rows of a model's data, and puts what the sum over them takes where passes read it.
func (r *Rows) keep(m Model, cfg Config) (*surrogate.Rows, error) {
	defer shards.Frugal()()
	first, err := r.table.Read(context.Background(), 0)
	if err != nil {
		return nil, err
	}
	some, err := newSomeRows(m, cfg, first)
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
		if x.Rows != first.Rows { // the last one
			of, err = newSomeRows(m, cfg, x)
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

// someRows is a model of as many rows as a shard has, which tells what each such shard gives.
type someRows struct {
	*model.Model
	check *dataCheck
	cut   *reduce.Cut
}

// fewest is how many rows a sum over rows has at least.
const fewest = 2

func newSomeRows(m Model, cfg Config, x *shards.Shard) (*someRows, error) {
	s := &someRows{Model: m.Over(filled(x.Columns, fewest))}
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

// part checks a shard of the data. It returns what the sum over rows takes of it, and what data alone decide of the sum.
func (s *someRows) part(x *shards.Shard) (columns []model.Column, totals []float64, err error) {
	full := s.Over(filled(x.Columns, fewest))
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

// filled returns columns with at least so many rows: one row alone stands there twice.
func filled(columns []model.Column, rows int) []model.Column {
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
