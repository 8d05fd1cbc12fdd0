package pass

// This file has the passes that a submitter can leave to a cluster, because their folds are plain values too.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// A Reducer is a Mapper that also combines its results.
type Reducer[R any] interface {
	Mapper[R]
	// Merge returns the result of some shards and the one that follows them. It may change both arguments.
	Merge(earlier, next R) R
}

// Remote is a submitter's table, whose rows a cluster's workers can read. Reduce is a job of theirs, unless they decline.
type Remote struct {
	shards.Table // this machine's copy
	Source       *shards.Source
	Jobs         task.Runner

	declined atomic.Bool
}

// Pick implements shards.Picker, if this machine's copy does.
func (t *Remote) Pick(ctx context.Context, rows []int, dst [][]byte) error {
	return t.Table.(shards.Picker).Pick(ctx, rows, dst)
}

// passArgs are the arguments of a job of kind task.Pass.
type passArgs struct {
	Function Function
	Options  Options
}

// passResult has an error in the data too, which the submitter would otherwise read all rows to find again.
type passResult[R any] struct {
	Value R
	Err   error
}

// Reduce applies m to the shards of a table, and merges the results in shard order.
func Reduce[R any](ctx context.Context, t shards.Table, o Options, m Reducer[R]) (total R, err error) {
	if remote, ok := t.(*Remote); ok && !remote.declined.Load() {
		f, err := encodeFunction(m)
		if err != nil {
			return total, err
		}
		args := &passArgs{Function: *f, Options: Options{Label: o.Label, Shards: o.Shards}}
		var result passResult[R]
		err = remote.Jobs.Run(ctx, task.Spec{Kind: task.Pass, Args: args, Rows: remote.Source, RowCount: shards.Rows(t)}, &result)
		if !errors.Is(err, task.ErrDeclined) {
			return result.Value, cmp.Or(err, result.Err)
		}
		remote.declined.Store(true)
	}
	first := true
	err = Fold(ctx, t, o, m, func(_ int, next R) error {
		if !first {
			next = m.Merge(total, next)
		}
		total = next
		first = false
		return nil
	})
	return total, err
}

// Compute is the task.Func of the kind Pass.
func Compute(ctx context.Context, call task.Call) (any, error) {
	var args passArgs
	if err := call.Args.Decode(&args); err != nil {
		return nil, err
	}
	decode := mappers[args.Function.Type]
	if decode == nil || call.Rows == nil {
		return nil, fmt.Errorf("the job has no rows, or the mapper %s is not registered", args.Function.Type)
	}
	m, err := decode(args.Function.Body, call.Rows, 0)
	if err != nil {
		return nil, err
	}
	return m.reduce(ctx, args.Options)
}

func (m *mapping[R]) reduce(ctx context.Context, o Options) (any, error) {
	reducer, ok := m.mapper.(Reducer[R])
	if !ok {
		return nil, fmt.Errorf("the mapper %T can't merge its results", m.mapper)
	}
	value, err := Reduce(ctx, m.table, o, reducer)
	if trouble.Of(err) != nil {
		return nil, err
	}
	return &passResult[R]{Value: value, Err: err}, nil
}
