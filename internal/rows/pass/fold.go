package pass

// This file is the general pass: a pure function of each shard, with the results folded in shard order.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// A Mapper is a pure function of one shard. It is a pointer to a struct. Both that struct and R must be plain values that
// task.Encode accepts, so that other machines can apply it.
type Mapper[R any] interface {
	// Open prepares the function for one thread, and must not change the Mapper. The result of apply must not refer to the
	// shard's memory, or to a buffer that the next call reuses. release may be nil.
	Open() (apply func(*shards.Shard) (R, error), release func() error, err error)
}

// mappers holds a decoder for each registered type, by name.
var mappers = map[string]func(body []byte, t shards.Table, threads int) (Mapping, error){}

// Register lets workers apply mappers of m's type for their peers. Call it from an init function.
func Register[R any](m Mapper[R]) {
	mappers[typeName(m)] = func(body []byte, t shards.Table, threads int) (Mapping, error) {
		decoded := reflect.New(reflect.TypeOf(m).Elem()).Interface().(Mapper[R])
		return newMapping(decoded, t, threads), task.Encoded{Body: body}.Decode(decoded)
	}
}

// Options are the settings of a pass.
type Options struct {
	Label   string // what the pass does, for its progress: "checking the rows"
	Threads int    // on this machine; 0 for one per core
	Shards  []int  // the shards to visit, in ascending order; nil for all
}

// ResultsPerThread bounds the results that wait to be folded.
const ResultsPerThread = 4

// Fold applies m to the shards of a table, and calls fold with each result, in shard order and on the caller's goroutine.
func Fold[R any](ctx context.Context, t shards.Table, o Options, m Mapper[R], fold func(shard int, result R) error) (err error) {
	list := o.Shards
	if list == nil {
		list = Range{Until: shards.Count(t)}.List()
	}
	if err := checkList(list, shards.Count(t)); err != nil {
		return err
	}
	progress, end := beginPass(ctx, o.Label, len(list))
	defer end()
	if d, ok := t.(Distributor); ok {
		f, err := encodeFunction(m)
		if err != nil {
			return err
		}
		return d.Map(ctx, f, list, &progress.done, func(shard int, text []byte) error {
			var result R
			if err := (task.Encoded{Body: text}).Decode(&result); err != nil {
				return err
			}
			return fold(shard, result)
		})
	}
	threads := cmp.Or(max(0, o.Threads), runtime.GOMAXPROCS(0))
	local := newMapping(m, t, threads)
	defer func() { err = cmp.Or(err, local.Close()) }()
	for some := range slices.Chunk(list, ResultsPerThread*threads) {
		results, err := local.apply(ctx, some)
		if err != nil {
			return err
		}
		for i, result := range results {
			if err := fold(some[i], result); err != nil {
				return err
			}
		}
		progress.done.Add(int64(len(some)))
	}
	return nil
}

func checkList(list []int, count int) error {
	for i, shard := range list {
		if shard < 0 || shard >= count || (i > 0 && shard <= list[i-1]) {
			return fmt.Errorf("shard %d of %d is out of range or out of order", shard, count)
		}
	}
	return nil
}

// Mapping is a Mapper of any type that is open on a table.
type Mapping interface {
	Encoded(ctx context.Context, list []int) ([][]byte, error) // the result of each listed shard
	reduce(ctx context.Context, o Options) (any, error)
	io.Closer
}

// mapping applies a Mapper on this machine. Each thread opens it on first use.
type mapping[R any] struct {
	mapper  Mapper[R]
	table   shards.Table
	threads []mapperThread[R]
}

type mapperThread[R any] struct {
	apply   func(*shards.Shard) (R, error)
	release func() error
}

func newMapping[R any](m Mapper[R], t shards.Table, threads int) *mapping[R] {
	return &mapping[R]{mapper: m, table: t, threads: make([]mapperThread[R], threads)}
}

func (m *mapping[R]) apply(ctx context.Context, list []int) ([]R, error) {
	results := make([]R, len(list))
	return results, concurrent.For(len(m.threads), len(list), func(thread, i int) error {
		own := &m.threads[thread]
		if own.apply == nil {
			apply, release, err := m.mapper.Open()
			if err != nil {
				return err
			}
			*own = mapperThread[R]{apply: apply, release: release}
		}
		x, err := m.table.Read(ctx, list[i])
		if err != nil {
			return err
		}
		defer x.Release()
		results[i], err = own.apply(x)
		return err
	})
}

func (m *mapping[R]) Encoded(ctx context.Context, list []int) ([][]byte, error) {
	results, err := m.apply(ctx, list)
	out := make([][]byte, len(results))
	for i := 0; i < len(results) && err == nil; i++ {
		out[i], err = task.Marshal(&results[i])
	}
	return out, err
}

func (m *mapping[R]) Close() (err error) {
	for _, thread := range m.threads {
		if thread.release != nil {
			err = errors.Join(err, thread.release())
		}
	}
	return err
}
