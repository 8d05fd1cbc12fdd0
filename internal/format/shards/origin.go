package shards

// This file has the two origins of a Cached table: bundles from another machine, and a table that is slow to read.

import (
	"context"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// Bundle is the number of shards in one transfer: about 20 MB for ten columns.
const Bundle = 16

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
		out = s.appendTo(out)
		s.Release()
	}
	return out, nil
}

func (s *Shard) appendTo(out []byte) []byte {
	for _, c := range s.Columns {
		out = append(out, c.Bytes...)
	}
	return out
}

// Fetch returns a remote table with the given columns, which have no elements. fetch returns a bundle as Pack
// serialised it. The cache is a file in the given directory.
func Fetch(columns []dataset.Column, dir string, fetch func(ctx context.Context, bundle int) ([]byte, error)) (*Cached, error) {
	k, err := newCached(columns, dir, Bundle)
	if err != nil {
		return nil, err
	}
	k.fetch = fetch
	return k, nil
}

// Cache returns a cache of a table, in a file in the given directory; there is no file if that is "". It reads no rows yet.
func Cache(t Table, dir string) (*Cached, error) {
	k, err := newCached(t.Columns(), dir, 1)
	if err != nil {
		return nil, err
	}
	k.fetch = func(ctx context.Context, i int) ([]byte, error) {
		s, err := t.Read(ctx, i)
		if err != nil {
			return nil, err
		}
		defer s.Release()
		k.entries[i].digest.Store(new(s.Digest()))
		return s.appendTo(make([]byte, 0, k.bytes(i, 1))), nil
	}
	return k, nil
}

// CacheOf returns the cache of a table, or nil if it has none.
func CacheOf(t Table) *Cached {
	switch t := t.(type) {
	case *Cached:
		return t
	case *Sourced:
		return t.Cached
	}
	return nil
}

// Load brings the shards in [from, until) to this machine's disk, in the order in which their origin is quickest to read.
func Load(ctx context.Context, t Table, from, until int) error {
	k := CacheOf(t)
	for i := max(0, from); k != nil && i < min(until, len(k.entries)); i++ {
		if k.entries[i].stored.Load() != nil {
			continue
		}
		s, err := t.Read(ctx, i)
		if err != nil {
			return err
		}
		s.Release()
	}
	return nil
}
