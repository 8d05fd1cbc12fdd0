package shards

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// Source says how to compute a table from data files in object storage, so that each machine can read the rows that it
// needs. It is marshalled as JSON.
type Source struct {
	Objects    *datafile.Objects `json:"objects"`
	Encoding   *dataset.Encoding `json:"encoding"`   // from the files' columns to the model's
	Projection Projection        `json:"projection"` // from those to the table's
	Digests    []string          `json:"digests"`    // of the table's shards, in hexadecimal
}

// ErrOtherRows means that the files of a Source no longer give its table.
var ErrOtherRows = errors.New("the data have changed since the run was submitted")

// Streamed is the table of a Source. Each pass reads the files again, except for the few shards that Hold allows.
type Streamed struct {
	Source  *Source
	data    Table // with the model's columns
	project projector
	columns []dataset.Column

	mu     sync.Mutex // guards the following fields
	held   map[int]*Shard
	wanted []int // the shards to hold
}

// Hold makes the table keep the listed shards once they are read: as many as fit in the given bytes.
func (t *Streamed) Hold(bytes int64, list []int) {
	shard := int64(0)
	for _, size := range rowSizes(t) {
		shard += Size * int64(size)
	}
	t.held = map[int]*Shard{}
	t.wanted = list[:min(len(list), int(bytes/max(1, shard)))]
}

// keep holds a copy of a shard if it is wanted. The shard itself would keep its whole part in memory.
func (t *Streamed) keep(i int, s *Shard) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.wanted, i) || t.held[i] != nil {
		return
	}
	kept := &Shard{First: s.First, Rows: s.Rows, Columns: outlines(s.Columns, -1)}
	for k, c := range s.Columns {
		kept.Columns[k].Bytes = bytes.Clone(c.Bytes)
	}
	t.held[i] = kept
}

// Stream returns the source's table. columns are its columns without elements, and data has the model's columns.
func (s *Source) Stream(columns []dataset.Column, data Table) (*Streamed, error) {
	project, err := s.Projection.compile()
	if err != nil {
		return nil, err
	}
	t := &Streamed{Source: s, data: data, project: project, columns: outlines(columns, Rows(data))}
	if len(s.Digests) != Count(data) {
		return nil, fmt.Errorf("%w: they have %d rows", ErrOtherRows, Rows(data))
	}
	return t, nil
}

// Columns implements Table.
func (t *Streamed) Columns() []dataset.Column { return outlines(t.columns, -1) }

// Room returns 0: readers must not keep shards.
func (t *Streamed) Room() int { return 0 }

// Read implements Table. It verifies the shard's digest, so draws never depend on which machine converted the rows.
func (t *Streamed) Read(ctx context.Context, i int) (*Shard, error) {
	t.mu.Lock()
	held := t.held[i]
	t.mu.Unlock()
	if held != nil {
		return held, nil
	}
	x, err := t.data.Read(ctx, i)
	if err != nil {
		return nil, err
	}
	columns, err := t.project(x)
	if err != nil {
		return nil, err
	}
	if digest := DigestOf(columns); hex.EncodeToString(digest[:]) != t.Source.Digests[i] {
		return nil, fmt.Errorf("%w, or this version of drey reads them differently: rows %d to %d", ErrOtherRows, x.First, x.First+x.Rows-1)
	}
	s := &Shard{First: x.First, Rows: x.Rows, Columns: columns, release: x.release}
	t.keep(i, s)
	return s, nil
}

// Check verifies that this machine can read the first file, and that it is unchanged.
func (s *Source) Check(ctx context.Context) error {
	if s.Objects == nil || len(s.Objects.Files) == 0 || s.Encoding == nil {
		return fmt.Errorf("%w: the run names no files", ErrOtherRows)
	}
	return unchanged(ctx, s.Objects.Files[0])
}

// unchanged returns an error unless an object is still there in the same version.
func unchanged(ctx context.Context, o objectstore.Object) error {
	now, err := objectstore.Stat(ctx, o.URL)
	if errors.Is(err, fs.ErrNotExist) || err == nil && now != o {
		return fmt.Errorf("%w: %s was replaced or removed", ErrOtherRows, o.URL)
	}
	return err
}

// Bundles returns a function for Fetch that computes bundles from the files. It is safe for concurrent use.
func (s *Source) Bundles(columns []dataset.Column) func(ctx context.Context, bundle int) ([]byte, error) {
	r := &sourceReader{source: s, columns: columns, turn: make(chan struct{}, 1)}
	return r.bundle
}

// sourceReader computes one bundle at a time, which bounds its memory by maxParts.
type sourceReader struct {
	source  *Source
	columns []dataset.Column

	turn   chan struct{} // a lock that can be waited for with a context; guards the following fields
	table  Table         // nil before the first use and after an error
	reads  context.Context
	cancel context.CancelFunc // ends the reads of table
}

func (r *sourceReader) bundle(ctx context.Context, i int) (data []byte, err error) {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if r.table == nil || r.reads.Err() != nil {
		r.table = nil
		r.reads, r.cancel = context.WithCancel(context.Background())
	}
	defer context.AfterFunc(ctx, r.cancel)()
	if r.table == nil {
		err = r.open()
	}
	if err == nil {
		data, err = Pack(ctx, r.table, i)
	}
	if err != nil {
		r.cancel() // the table remembers the errors of its parts
		return nil, r.diagnose(ctx, err)
	}
	return data, nil
}

func (r *sourceReader) open() error {
	files, err := r.source.Objects.Open(r.reads)
	if err != nil {
		return err
	}
	parts, encoding := PartsOf(files), r.source.Encoding
	data, err := OfParts(encoding.Columns, encoding.Rows(parts), func(i int) ([]dataset.Column, error) { return encoding.Part(parts, i) })
	if err != nil {
		return err
	}
	table, err := r.source.Stream(r.columns, data)
	if err == nil {
		r.table = table
	}
	return err
}

// diagnose marks the errors that no retry will fix. Readers of files do not all keep the cause, so it asks the storage.
func (r *sourceReader) diagnose(ctx context.Context, err error) error {
	if changed := objectstore.Each(ctx, r.source.Objects.Files, unchanged); errors.Is(changed, ErrOtherRows) {
		return changed
	}
	return err
}
