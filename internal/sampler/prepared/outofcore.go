package prepared

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/sampler/totals"
	"github.com/drey-sampler/drey/pkg/model"
)

// Rows is the data of an out-of-core model, whose own columns are empty because the rows do not fit in memory.
type Rows struct {
	table  shards.Table  // with the model's columns
	room   int64         // memory budget in bytes
	files  plan.Document // origin of the rows, for the run's directory
	kept   shards.Table  // the prepared rows that passes read
	digest string
	totals totals.Known

	objects *datafile.Objects // the files, if they are in object storage
}

// OutOfCore returns an out-of-core model, whose data come in parts with a memory budget of room bytes. files describes
// their origin.
func OutOfCore(m *model.Model, parts model.Parts, room int64, files plan.Document) (Model, error) {
	table, err := shards.OfParts(totals.Streamed(m.Columns), m.PartEncoding().Rows(parts), m.PartColumns)
	if err != nil {
		return Model{}, err
	}
	return Model{Model: m, Rows: &Rows{table: table, room: room, files: files, totals: totals.Known{}}}, nil
}

// InObjects records that the rows come from files in object storage, if objects is not nil. A cluster's workers then read
// them there.
func (r *Rows) InObjects(objects *datafile.Objects) { r.objects = objects }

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
	if file, ok := kept.(io.Closer); ok {
		return file.Close()
	}
	return nil
}

// prepare stores the rows where passes can read them, unless it has done so. It returns nil for a model whose rows are in
// memory.
func (r *Rows) prepare(m Model, cfg plan.Config) (_ *surrogate.Rows, err error) {
	if r == nil {
		return nil, nil
	}
	workersRead := r.objects != nil && cfg.WorkersRead
	if _, streamed := r.kept.(*shards.Streamed); r.kept != nil && streamed == workersRead {
		return &surrogate.Rows{Table: r.kept}, nil
	}
	if err := r.Close(); err != nil {
		return nil, err
	}
	defer shards.Frugal()()
	digests := make([]shards.Digest, shards.Count(r.table))
	var all []int
	for i := range r.table.Columns() {
		all = append(all, i)
	}
	convert := func(x *shards.Shard) ([]model.Column, error) {
		digests[x.First/shards.Size] = shards.DigestOf(x.Columns)
		return shards.Projected(x, all, nil), nil
	}
	var prepared shards.Table
	if workersRead {
		prepared, err = r.stream(m, convert, all)
	} else {
		prepared, err = r.cache(convert)
	}
	if err != nil {
		return nil, err
	}
	r.digest, r.kept = digestOfShards(digests), prepared
	return &surrogate.Rows{Table: prepared}, nil
}

// cache writes the converted rows to a temporary file.
func (r *Rows) cache(convert func(*shards.Shard) ([]model.Column, error)) (*shards.Cached, error) {
	dir, err := shards.Scratch()
	if err != nil {
		return nil, err
	}
	kept, err := shards.Cache(context.Background(), r.table, dir, convert)
	if err == nil {
		kept.Hold(r.room / 2)
	}
	return kept, err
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
