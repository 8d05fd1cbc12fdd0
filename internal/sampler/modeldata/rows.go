package modeldata

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/scratch"
	"github.com/drey-sampler/drey/pkg/model"
)

// SpoolFile is where a run keeps Rows.Spool. Its prefix lets coordinators of earlier releases store it.
const SpoolFile = store.ModelText + "rows.parquet"

// Rows is the data of an out-of-core model, whose own columns are empty because the rows do not fit in memory.
type Rows struct {
	Reason string // why drey chose to stream them; "" if the user or a stored run did
	// Spool has the rows if they came as an Arrow stream, and is otherwise nil. A run keeps a copy.
	Spool *datafile.Spool
	// Jobs is the cluster whose workers may read the rows; nil if there is none.
	Jobs task.Runner

	table  shards.Table  // with the model's columns
	room   int64         // memory budget in bytes
	files  plan.Document // origin of the rows, for the run's directory
	kept   shards.Table  // the prepared rows that passes read
	digest string
	totals totals.Known

	source *shards.Source // nil unless a cluster's workers can read the files
	passes shards.Table   // kept, or the table that leaves passes to those workers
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

// RowsOf returns the rows of a table that passes can already read.
func RowsOf(t shards.Table) *Rows { return &Rows{table: t, kept: t, passes: t, totals: totals.Known{}} }

// Kept returns the prepared rows that passes read, or nil. r may be nil.
func (r *Rows) Kept() shards.Table {
	if r == nil {
		return nil
	}
	return r.kept
}

// SetSource records how a cluster's workers can compute the rows from their files.
func (r *Rows) SetSource(s *shards.Source) { r.source = s }

// Source returns the source of rows that a cluster's workers read, and otherwise nil. r may be nil.
func (r *Rows) Source() *shards.Source {
	if t, ok := r.Kept().(*shards.Sourced); ok {
		return t.Source
	}
	return nil
}

// Origin returns the description of the data files that a run stores.
func (r *Rows) Origin() plan.Document { return r.files }

// Len returns the number of rows.
func (r *Rows) Len() int { return shards.Rows(r.table) }

// First returns the model restricted to the first shard of rows, in memory. An in-memory model is returned unchanged.
func (m Model) First() (Model, error) {
	if m.Rows == nil {
		return m, nil
	}
	first, err := m.Rows.table.Read(context.Background(), 0)
	if err != nil {
		return m, m.readError(err)
	}
	m.Model, m.Rows = m.Over(first.Columns), nil
	return m, nil
}

// readError adds the names of modified files to an error from reading the rows, because they are its likely cause.
func (m Model) readError(err error) error {
	if m.ChangedFiles == "" || errors.Is(err, context.Canceled) {
		return err
	}
	return fmt.Errorf("%s since the fit: %w", m.ChangedFiles, err)
}

// Clone returns the same rows without a prepared copy, for use beside r, which may be nil.
func (r *Rows) Clone() *Rows {
	if r == nil {
		return nil
	}
	return &Rows{Spool: r.Spool, table: r.table, room: r.room, files: r.files, digest: r.digest, totals: maps.Clone(r.totals)}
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

// PrepareRows stores the rows where passes can read them, unless it has done so. It returns nil for a model whose rows are in
// memory.
func (m Model) PrepareRows(cfg plan.Config) (shards.Table, error) {
	r := m.Rows
	if r == nil {
		return nil, nil
	}
	workersRead := r.source != nil && cfg.WorkersRead
	if r.kept != nil && workersRead == (r.Source() != nil) {
		return r.passes, nil
	}
	ctx := cmp.Or(cfg.Context, context.Background())
	if err := cmp.Or(r.Close(), r.open(ctx, workersRead)); err != nil {
		return nil, err
	}
	digests, err := readAll(ctx, r.passes, cfg.Threads())
	if err != nil {
		return nil, errors.Join(m.readError(err), r.Close())
	}
	r.digest = digestOfShards(digests)
	if source := r.Source(); source != nil {
		for _, d := range digests {
			source.Digests = append(source.Digests, hex.EncodeToString(d[:]))
		}
	}
	return r.passes, nil
}

// open sets kept and passes.
func (r *Rows) open(ctx context.Context, workersRead bool) error {
	var t shards.Table
	dir, err := scratch.Dir()
	switch {
	case workersRead && err != nil: // a submitter needs no disk
		t, err = new(*r.source).Open(ctx, "")
	case workersRead:
		t, err = new(*r.source).Open(ctx, dir)
	case err == nil:
		t, err = shards.Cache(r.table, dir)
	}
	if err != nil {
		return err
	}
	shards.CacheOf(t).Hold(r.room / 2)
	r.kept = t
	r.passes = t
	if workersRead && r.Jobs != nil {
		r.passes = &pass.Remote{Table: t, Source: r.Source(), Jobs: r.Jobs}
	}
	return nil
}

// sum returns the digest of all rows.
func (r *Rows) sum() (string, error) {
	if r.digest == "" {
		digests, err := readAll(context.Background(), r.table, 0)
		if err != nil {
			return "", err
		}
		r.digest = digestOfShards(digests)
	}
	return r.digest, nil
}

// readAll returns the digests of a table's shards. It is the pass that fills the caches.
func readAll(ctx context.Context, t shards.Table, threads int) ([]shards.Digest, error) {
	return pass.Reduce(ctx, t, pass.Options{Label: "decoding the rows", Threads: threads}, &digester{})
}

type digester struct{}

func init() { pass.Register(&digester{}) }

// Open implements pass.Mapper.
func (*digester) Open() (func(*shards.Shard) ([]shards.Digest, error), func() error, error) {
	return func(x *shards.Shard) ([]shards.Digest, error) { return []shards.Digest{x.Digest()}, nil }, nil, nil
}

// Merge implements pass.Reducer.
func (*digester) Merge(earlier, next []shards.Digest) []shards.Digest {
	return append(earlier, next...)
}

func digestOfShards(digests []shards.Digest) string {
	h := sha256.New()
	for _, d := range digests {
		h.Write(d[:])
	}
	return hex.EncodeToString(h.Sum(nil))
}

// LastFailure is shards.Cached.LastFailure for the rows that passes read. r may be nil.
func (r *Rows) LastFailure() *error {
	table := r.Kept()
	if team, ok := table.(pass.Distributor); ok { // the errors of its peers recur here
		table = team.Own()
	}
	if cache := shards.CacheOf(table); cache != nil {
		return cache.LastFailure()
	}
	return nil
}
