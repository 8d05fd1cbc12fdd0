package job

import (
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Rows in object storage are not transmitted. The program object has their shards.Source, and each worker reads the
// files with its own credentials.

// sourceOf returns the source of a table that workers read from object storage, and nil for any other.
func sourceOf(t shards.Table) *shards.Source {
	if streamed, ok := t.(*shards.Streamed); ok {
		return streamed.Source
	}
	return nil
}

// unreadable is the error of a worker that cannot read the rows, although others may.
type unreadable struct{ cause error }

func (e unreadable) Error() string {
	return fmt.Sprintf("this worker can't read the rows of the data from object storage: %v", e.cause)
}

func (unreadable) Is(target error) bool { return target == ErrFolder }

// objectRows returns a table whose bundles are computed from files in object storage.
func objectRows(ctx context.Context, source *shards.Source, info []bundle.ColumnInfo) (shards.Table, error) {
	if err := source.Check(ctx); errors.Is(err, shards.ErrOtherRows) || ctx.Err() != nil {
		return nil, errors.Join(err, ctx.Err())
	} else if err != nil {
		return nil, unreadable{err}
	}
	columns, err := columnsOf(info)
	if err != nil {
		return nil, err
	}
	compute := source.Bundles(columns)
	bundles := (len(source.Digests) + shards.Bundle - 1) / shards.Bundle
	t, err := lazyTable(info, bundles, func(ctx context.Context, i int) (data []byte, err error) {
		err = chain.Guard(func() (err error) { // the source is a user's input
			data, err = compute(ctx, i)
			return err
		})
		if errors.Is(err, shards.ErrOtherRows) {
			err = &transport.Error{Kind: transport.Invalid, Op: "read the rows", Err: err}
		}
		return data, err
	})
	if err != nil {
		return nil, err
	}
	t.(*shards.Fetched).Sequential = true
	return t, nil
}
