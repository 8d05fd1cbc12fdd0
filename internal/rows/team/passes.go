package team

// This file has the kinds of passes: what each asks of a member, and what it does with the replies.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/system/scratch"
)

// question is what a pass asks of a member about at most batch shards.
type question struct {
	ask   func(ctx context.Context, peer task.Caller, list []int) (*reply, error)
	batch int
}

// Sum implements pass.Distributor.
func (t *Team) Sum(ctx context.Context, q pass.Query, s pass.Summation) error {
	defer t.time()()
	kind, program := sumShards, s.Program // ask outlives the pass, and must not hold its sums
	if q.Each {
		kind = sumEach
	}
	ask := func(ctx context.Context, peer task.Caller, list []int) (*reply, error) {
		f, err := program()
		if err != nil {
			return nil, err
		}
		return t.ask(ctx, peer, request{Kind: kind, List: list, Function: *f, Order: q.Order, Positions: q.Positions})
	}
	if !q.Each {
		t.latest.Store(&question{ask: ask, batch: t.Count()})
	}
	return t.scatter(ctx, q.List, t.Count(), func(ctx context.Context, x assignment) error {
		if x.peer == nil {
			return s.Here(ctx, x.shards)
		}
		r, err := ask(ctx, x.peer, x.shards)
		if err != nil {
			return err
		}
		return s.Add(x.shards, r.Nodes, r.Results)
	})
}

// Map implements pass.Distributor. Members work on distant shards at the same time, so the results wait in a file.
func (t *Team) Map(ctx context.Context, f *pass.Function, list []int, done *atomic.Int64, fold func(int, []byte) error) (err error) {
	defer t.time()()
	dir, err := scratch.Dir()
	if err != nil {
		return t.report(err)
	}
	spool, err := scratch.Create(dir)
	if err != nil {
		return t.report(err)
	}
	defer func() { err = cmp.Or(err, spool.Close()) }()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	ask := func(ctx context.Context, peer task.Caller, list []int) (*reply, error) {
		return t.ask(ctx, peer, request{Kind: mapShards, List: list, Function: *f})
	}
	if len(list) == t.Count() {
		t.latest.Store(&question{ask: ask, batch: pass.ResultsPerThread * t.server.threads})
	}
	var end atomic.Int64
	extents := make([]struct{ offset, size int64 }, t.Count())
	err = t.scatter(ctx, list, pass.ResultsPerThread, func(ctx context.Context, x assignment) error {
		r, err := ask(ctx, x.peer, x.shards)
		if err != nil || len(r.Results) != len(x.shards) {
			return cmp.Or(err, task.ErrMalformed)
		}
		for i, text := range r.Results {
			e := &extents[x.shards[i]]
			e.size = int64(len(text))
			e.offset = end.Add(e.size) - e.size
			if _, err := spool.WriteAt(text, e.offset); err != nil {
				fail(t.report(err)) // it is this machine's error, even with a peer's results
				return err
			}
		}
		done.Add(int64(len(x.shards)))
		return nil
	})
	for i := 0; i < len(list) && err == nil; i++ {
		e := extents[list[i]]
		text := make([]byte, e.size)
		if _, err = spool.ReadAt(text, e.offset); t.report(err) == nil {
			err = fold(list[i], text)
		}
	}
	return err
}

// Pick implements shards.Picker.
func (t *Team) Pick(ctx context.Context, rows []int, dst [][]byte) error {
	byShard := map[int][]int{} // indices into rows
	total := shards.Rows(t)
	for i, row := range rows {
		if row < 0 || row >= total {
			return fmt.Errorf("row %d of %d", row, total)
		}
		byShard[row/shards.Size] = append(byShard[row/shards.Size], i)
	}
	sizes := shards.RowSizes(t)
	return t.scatter(ctx, slices.Sorted(maps.Keys(byShard)), len(byShard), func(ctx context.Context, x assignment) error {
		q := request{Kind: pickRows, Owned: x.owned}
		var places []int
		for _, shard := range x.shards {
			for _, i := range byShard[shard] {
				places = append(places, i)
				q.List = append(q.List, rows[i])
			}
		}
		r, err := t.ask(ctx, x.peer, q)
		if err != nil {
			return err
		}
		if !slices.EqualFunc(r.Results, sizes, func(column []byte, size int) bool { return len(column) == size*len(places) }) {
			return task.ErrMalformed
		}
		for c, size := range sizes {
			for k, i := range places {
				copy(dst[c][i*size:(i+1)*size], r.Results[c][k*size:])
			}
		}
		return nil
	})
}

// trialGrace is the time that a trial has beyond task.LateFactor times that of a pass, to compile and to load shards.
const trialGrace = time.Minute

var errNoPass = errors.New("there is no pass to repeat")

// Try has a peer repeat the latest pass over all rows on some shards, and discards the result, so that its speed is measured while no
// pass waits for it. It returns task.ErrOverdue if that takes far longer than the pass.
func (t *Team) Try(ctx context.Context, peer task.Caller, part pass.Range) error {
	latest := t.latest.Load()
	if latest == nil || part.From == part.Until {
		return errNoPass
	}
	_, took := t.Made()
	ctx, cancel := context.WithTimeoutCause(ctx, task.LateFactor*took+trialGrace, task.ErrOverdue)
	defer cancel()
	for some := range slices.Chunk(part.List(), latest.batch) {
		if _, err := latest.ask(ctx, peer, some); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	return nil
}
