package shards

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/cachedir"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Cached is a table in a temporary file, from which shards are read at the speed of the disk or the page cache.
type Cached struct {
	columns []dataset.Column
	rows    int
	shard   int64    // the size of a shard in bytes
	sums    []uint32 // the CRC-32C of each shard
	file    *os.File
	remove  string        // the file's name, if it can be removed only after it is closed
	free    sync.Pool     // of *[]byte, each the size of a shard
	room    int           // the number of shards that readers may keep in memory
	sizes   []int         // the size of a row in each column
	checked []atomic.Bool // shards that were verified, so that single rows may be read
}

// checksumError reports that a shard differs from what was written.
type checksumError struct{ error }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Cache writes the shards of a table to a file in a directory. The file disappears when the table is closed or the
// process ends. If change is not nil, it transforms each shard's columns, and must keep their rows.
func Cache(ctx context.Context, t Table, dir string, change func(*Shard) ([]dataset.Column, error)) (*Cached, error) {
	if Rows(t) == 0 {
		return nil, errors.New("a table without rows or columns")
	}
	if change == nil {
		change = func(s *Shard) ([]dataset.Column, error) { return s.Columns, nil }
	}
	k, err := newCached(Rows(t), dir)
	if err != nil {
		return nil, err
	}
	if err := k.fill(ctx, t, change); err != nil {
		return nil, errors.Join(err, k.Close())
	}
	return k, nil
}

func newCached(rows int, dir string) (*Cached, error) {
	file, err := os.CreateTemp(dir, ".drey-rows-*")
	if err != nil {
		return nil, err
	}
	k := &Cached{rows: rows, sums: make([]uint32, (rows+Size-1)/Size), checked: make([]atomic.Bool, (rows+Size-1)/Size),
		file: file}
	if os.Remove(file.Name()) != nil { // Windows cannot remove an open file
		k.remove = file.Name()
	}
	return k, nil
}

// Scratch returns the directory for temporary files. The system's is often in memory, so it is used only if there is no
// usable home directory: in a container that may be /, which is read-only.
func Scratch() (string, error) {
	dir, err := cachedir.Path("rows")
	if err != nil {
		return os.TempDir(), nil
	}
	if err = os.MkdirAll(dir, 0o700); err != nil && os.Getenv("XDG_CACHE_HOME") == "" {
		return os.TempDir(), nil
	}
	return dir, err
}

// fill writes all shards concurrently.
func (k *Cached) fill(ctx context.Context, t Table, change func(*Shard) ([]dataset.Column, error)) error {
	write := func(s *Shard) error { return k.write(s, change) }
	if err := visit(ctx, t, 0, write); err != nil { // the first shard determines the columns
		return err
	}
	return Scan(ctx, t, 1, write)
}

// write writes a shard.
func (k *Cached) write(s *Shard, change func(*Shard) ([]dataset.Column, error)) error {
	i := s.First / Size
	columns, err := change(s)
	if err != nil {
		return err
	}
	var all []byte
	for _, c := range columns {
		if len(c.Shape) == 0 || c.Shape[0] != s.Rows {
			return fmt.Errorf("column %q has the shape %v for %d rows", c.Name, c.Shape, s.Rows)
		}
		all = append(all, c.Bytes...)
	}
	if i == 0 {
		k.columns, k.shard = outlines(columns, k.rows), int64(len(all))
		k.sizes = rowSizes(k)
	} else if want := k.shard / int64(min(Size, k.rows)) * int64(s.Rows); int64(len(all)) != want {
		return fmt.Errorf("shard %d has %d bytes, want %d", i, len(all), want)
	}
	k.sums[i] = crc32.Checksum(all, castagnoli)
	if _, err := k.file.WriteAt(all, int64(i)*k.shard); err != nil {
		return fmt.Errorf("the rows of the data take %s on disk, and can't be written: %w",
			phrase.Bytes(k.shard*int64(len(k.sums))), err)
	}
	return nil
}

// Hold sets how many bytes of rows readers may keep in memory to avoid reading them again.
func (k *Cached) Hold(bytes int64) { k.room = int(bytes / max(1, k.shard)) }

// Room returns that limit as a number of shards.
func (k *Cached) Room() int { return min(k.room, len(k.sums)) }

// Columns implements Table.
func (k *Cached) Columns() []dataset.Column { return slices.Clone(k.columns) }

// Read implements Table.
func (k *Cached) Read(ctx context.Context, i int) (*Shard, error) {
	first, rows, err := span(ctx, k, i)
	if err != nil {
		return nil, err
	}
	room, _ := k.free.Get().(*[]byte)
	if room == nil {
		b := make([]byte, k.shard)
		room = &b
	}
	all := (*room)[:k.shard/int64(min(Size, k.rows))*int64(rows)]
	if _, err := k.file.ReadAt(all, int64(i)*k.shard); err != nil {
		return nil, fmt.Errorf("rows %d to %d of the data can't be read again: %w", first, first+rows-1, err)
	}
	if crc32.Checksum(all, castagnoli) != k.sums[i] {
		return nil, checksumError{fmt.Errorf("rows %d to %d of the data were damaged on disk, in %s: start again, and use another disk if it happens again", first, first+rows-1, k.file.Name())}
	}
	s := &Shard{First: first, Rows: rows, Columns: outlines(k.columns, rows), release: func() { k.free.Put(room) }}
	for c := range s.Columns {
		row := s.Columns[c].DType.Size() * tensor.NumElements(s.Columns[c].Shape[1:])
		s.Columns[c].Bytes, all = all[:rows*row:rows*row], all[rows*row:]
	}
	return s, nil
}

// Close removes the file. All shards must have been released.
func (k *Cached) Close() error {
	err := k.file.Close()
	if k.remove != "" {
		err = errors.Join(err, os.Remove(k.remove))
	}
	return err
}
