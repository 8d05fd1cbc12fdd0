package shards

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Bundle is the number of shards in one transfer: about 20 MB for ten columns.
const Bundle = 16

// Fetched is a remote table. A shard is fetched with its bundle when it is first read, and cached on disk. A shard that
// is corrupt in the cache is fetched again.
type Fetched struct {
	*Cached
	// Sequential makes Pick fetch all bundles in order first, for a source that is slow to read in any other order.
	Sequential bool

	fetch   func(ctx context.Context, bundle int) ([]byte, error)
	bundles []bundle
}

type bundle struct {
	mu   sync.Mutex
	here bool
}

// Bundles returns the number of bundles of a table.
func Bundles(t Table) int { return (Count(t) + Bundle - 1) / Bundle }

// Pack serialises a bundle of a table: shard after shard, and column after column within each.
func Pack(ctx context.Context, t Table, i int) ([]byte, error) {
	var out []byte
	for k := i * Bundle; k < min((i+1)*Bundle, Count(t)); k++ {
		s, err := t.Read(ctx, k)
		if err != nil {
			return nil, err
		}
		for _, c := range s.Columns {
			out = append(out, c.Bytes...)
		}
		s.Release()
	}
	return out, nil
}

// Fetch returns a remote table with the given columns, which have no elements. fetch returns a bundle as Pack
// serialised it. The cache is a file in the given directory, which lasts until the table is closed.
func Fetch(columns []dataset.Column, dir string, fetch func(ctx context.Context, bundle int) ([]byte, error)) (*Fetched, error) {
	if len(columns) == 0 || len(columns[0].Shape) == 0 || columns[0].Shape[0] == 0 {
		return nil, errors.New("a table without rows or columns")
	}
	rows := columns[0].Shape[0]
	row := 0
	for _, c := range columns {
		if len(c.Shape) == 0 || c.Shape[0] != rows {
			return nil, fmt.Errorf("column %q has the shape %v for %d rows", c.Name, c.Shape, rows)
		}
		row += c.DType.Size() * tensor.NumElements(c.Shape[1:])
	}
	k, err := newCached(rows, dir)
	if err != nil {
		return nil, err
	}
	k.columns, k.shard = outlines(columns, -1), int64(min(Size, rows)*row)
	k.sizes = rowSizes(k)
	f := &Fetched{Cached: k, fetch: fetch}
	f.bundles = make([]bundle, Bundles(k))
	return f, nil
}

// Read implements Table.
func (f *Fetched) Read(ctx context.Context, i int) (*Shard, error) {
	if _, _, err := span(ctx, f, i); err != nil {
		return nil, err
	}
	again := false
	for {
		if err := f.ensureBundle(ctx, i/Bundle, again); err != nil {
			return nil, err
		}
		s, err := f.Cached.Read(ctx, i)
		if errors.As(err, new(checksumError)) && !again {
			again = true
			continue
		}
		return s, err
	}
}

// ensureBundle fetches a bundle if it is not cached, or unconditionally on request.
func (f *Fetched) ensureBundle(ctx context.Context, i int, again bool) error {
	b := &f.bundles[i]
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.here && !again {
		return nil
	}
	all, err := f.fetch(ctx, i)
	if err != nil {
		return err
	}
	row := f.shard / int64(min(Size, f.rows))
	first := i * Bundle
	if want := row * int64(min(f.rows-first*Size, Bundle*Size)); int64(len(all)) != want {
		return fmt.Errorf("bundle %d has %d bytes, want %d", i, len(all), want)
	}
	if _, err := f.file.WriteAt(all, int64(first)*f.shard); err != nil {
		return fmt.Errorf("the rows of the data take %s on disk, and can't be written: %w",
			phrase.Bytes(f.shard*int64(len(f.sums))), err)
	}
	for k := first; len(all) > 0 && !b.here; k++ { // only once: others may be reading them
		n := min(f.shard, int64(len(all)))
		f.sums[k] = crc32.Checksum(all[:n], castagnoli)
		all = all[n:]
	}
	b.here = true
	return nil
}
