package mapreduce

// This file is the general pass: a pure function of each shard, with the results folded in shard order.

import (
	"context"
	"errors"
	"reflect"
	"runtime"

	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/internal/format/shards"
)

// A Mapper is a pure function of one shard. It is a pointer to a struct. Both that struct and R must be plain values that
// purejob.Encode accepts, so that other machines can apply it.
type Mapper[R any] interface {
	// Open prepares the function for one thread, and must not change the Mapper. The result of apply must not refer to the
	// shard's memory, or to a buffer that the next call reuses. release may be nil.
	Open() (apply func(*shards.Shard) (R, error), release func() error, err error)
}

// mappers holds the registered types by name.
var mappers = map[string]reflect.Type{}

// Register lets workers apply mappers of m's type for their peers. Call it from an init function.
func Register[R any](m Mapper[R]) { mappers[reflect.TypeOf(m).String()] = reflect.TypeOf(m) }

// Options are the settings of a pass.
type Options struct {
	Label   string // what the pass does, for its progress: "checking the rows"
	Threads int    // on this machine; 0 for one per core
	Shards  []int  // the shards to visit, in ascending order; nil for all
}

// resultsPerThread bounds the results that wait to be folded.
const resultsPerThread = 4

// Fold applies m to the shards of a table, and calls fold with each result, in shard order and on the caller's goroutine.
func Fold[R any](ctx context.Context, t shards.Table, o Options, m Mapper[R], fold func(shard int, result R) error) (err error) {
	if o.Threads < 1 {
		o.Threads = runtime.GOMAXPROCS(0)
	}
	list := o.Shards
	if list == nil {
		list = unassigned(shards.Count(t), nil)
	}
	applies := make([]func(*shards.Shard) (R, error), o.Threads)
	releases := make([]func() error, o.Threads)
	defer func() {
		for _, release := range releases {
			if release != nil {
				err = errors.Join(err, release())
			}
		}
	}()
	for len(list) > 0 {
		results := make([]R, min(len(list), resultsPerThread*o.Threads))
		err := concurrent.For(o.Threads, len(results), func(thread, i int) (err error) {
			if applies[thread] == nil {
				if applies[thread], releases[thread], err = m.Open(); err != nil {
					return err
				}
			}
			x, err := t.Read(ctx, list[i])
			if err != nil {
				return err
			}
			defer x.Release()
			results[i], err = applies[thread](x)
			return err
		})
		if err != nil {
			return err
		}
		for i, result := range results {
			if err := fold(list[i], result); err != nil {
				return err
			}
		}
		list = list[len(results):]
	}
	return nil
}
