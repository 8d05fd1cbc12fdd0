package shards

import (
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Picker is a table with random access to single rows.
type Picker interface {
	Table
	// Pick copies the rows with the given indices, in that order, to dst, which has room for them in each column.
	Pick(ctx context.Context, rows []int, dst [][]byte) error
}

// rowSizes returns the size in bytes of a row in each column.
func rowSizes(t Table) []int {
	columns := t.Columns()
	out := make([]int, len(columns))
	for i, c := range columns {
		out[i] = c.DType.Size() * tensor.NumElements(c.Shape[1:])
	}
	return out
}

func (w inMemory) Pick(ctx context.Context, rows []int, dst [][]byte) error {
	for i, size := range rowSizes(w) {
		for k, row := range rows {
			copy(dst[i][k*size:(k+1)*size], w[i].Bytes[row*size:])
		}
	}
	return context.Cause(ctx)
}

// concurrentReads is the number of reads in flight. A row that is not in the page cache takes a disk about 0.1 ms, and
// a disk serves several as fast as one.
const concurrentReads = 8

// Pick implements Picker. A shard is read whole and its checksum verified before its first row is used.
func (k *Cached) Pick(ctx context.Context, rows []int, dst [][]byte) error {
	return pick(ctx, rows, func(i int) error { return k.check(ctx, i, k.Read) }, func(i int) error { return k.row(rows[i], i, dst) })
}

// Pick implements Picker. It fetches missing bundles.
func (f *Fetched) Pick(ctx context.Context, rows []int, dst [][]byte) error {
	for i := 0; f.Sequential && i < len(f.bundles); i++ {
		if err := f.ensureBundle(ctx, i, false); err != nil {
			return err
		}
	}
	return pick(ctx, rows, func(i int) error { return f.check(ctx, i, f.Read) }, func(i int) error { return f.row(rows[i], i, dst) })
}

// pick prepares the shards of the rows, and then copies the rows concurrently.
func pick(ctx context.Context, rows []int, ready func(shard int) error, one func(i int) error) error {
	err := concurrent.For(concurrentReads, len(rows), func(_, i int) error {
		if err := ready(rows[i] / Size); err != nil {
			return err
		}
		return one(i)
	})
	return errors.Join(err, context.Cause(ctx))
}

// check verifies a shard, once.
func (k *Cached) check(ctx context.Context, shard int, read func(context.Context, int) (*Shard, error)) error {
	if k.checked[shard].Load() {
		return nil
	}
	s, err := read(ctx, shard)
	if err != nil {
		return err
	}
	s.Release()
	k.checked[shard].Store(true)
	return nil
}

// row copies a row to index i of dst.
func (k *Cached) row(row, i int, dst [][]byte) error {
	shard := row / Size
	height := min(Size, k.rows-shard*Size)
	at := int64(shard) * k.shard
	for c, size := range k.sizes {
		if _, err := k.file.ReadAt(dst[c][i*size:(i+1)*size], at+int64(row-shard*Size)*int64(size)); err != nil {
			return fmt.Errorf("row %d of the data can't be read again: %w", row, err)
		}
		at += int64(height) * int64(size)
	}
	return nil
}
