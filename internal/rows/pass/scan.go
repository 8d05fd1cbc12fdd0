package pass

// This file sums leaves on this machine, by shared scans as in databases. Loading a shard can cost more than summing it, so
// the pass that is under way also sums its leaves for the passes that wait. Those then load only the leaves that they missed.
// No bit depends on the order in which a collector gets its leaves.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// scan is a query that is being served.
type scan struct {
	*Query
	ctx      context.Context
	into     collector
	progress *meter
	level    int    // of its leaves in the tree
	leaves   []int  // their indices, ascending
	summed   []bool // by index into leaves; guarded by Holder.passMu
}

// sumShards computes the sums of a query's shards on this machine.
func (l *Holder) sumShards(ctx context.Context, q *Query, into collector, progress *meter) error {
	if err := checkList(q.List, l.count); err != nil {
		return err
	}
	if l.blocks != nil && !q.Each {
		if list, whole := l.leavesOf(q.List, l.blocks.level); whole { // a peer with another engine has other leaves
			return l.blocks.sum(ctx, q, list, into, progress)
		}
	}
	own, err := l.newScan(ctx, q, into, progress)
	if err != nil {
		return err
	}
	l.lockFor(own) // each pass uses all threads
	defer l.passMu.Unlock()
	return concurrent.For(l.threads, len(own.leaves), func(_, i int) error {
		if ctx.Err() != nil || own.summed[i] {
			return context.Cause(ctx)
		}
		// Shards are held even for one group if that costs nothing, since others may begin to wait meanwhile.
		isReused := own.level == 0 || len(q.Positions) > 1 || len(l.waitingScans()) > 0
		rows := &leafShards{loader: l.loader, isReused: isReused}
		defer rows.release()
		if err := l.sumLeaf(own, own.leaves[i], rows); err != nil {
			return err
		}
		for _, other := range l.waitingScans() {
			if isReused && other.level == own.level && other.ctx.Err() == nil {
				_ = l.sumLeaf(other, own.leaves[i], rows) // the leaf stays unsummed, so the error recurs in its own pass
			}
		}
		return nil
	})
}

// newScan checks that a query is for whole leaves, and compiles what it needs while other passes go on.
func (l *Holder) newScan(ctx context.Context, q *Query, into collector, progress *meter) (*scan, error) {
	x := &scan{Query: q, ctx: ctx, into: into, progress: progress}
	if !q.Each {
		x.level = l.leafLevel
	}
	var whole bool
	if x.leaves, whole = l.leavesOf(q.List, x.level); !whole {
		return nil, fmt.Errorf("internal error: a pass was asked for part of a leaf of %d shards; please report it", 1<<x.level)
	}
	x.summed = make([]bool, len(x.leaves))
	if len(q.List) == 0 {
		return x, nil
	}
	for _, group := range q.Positions {
		if _, err := l.executable(q.Order, group, q.List[0]); err != nil {
			return nil, err
		}
	}
	return x, nil
}

// leavesOf returns the nodes of a level that have some of the listed shards, and whether the list has all of theirs.
func (l *Holder) leavesOf(list []int, level int) (leaves []int, whole bool) {
	covered := 0
	for _, shard := range list {
		if leaf := shard >> level; len(leaves) == 0 || leaf != leaves[len(leaves)-1] {
			leaves = append(leaves, leaf)
			r := l.shardsOf(Node{Level: level, Index: leaf})
			covered += r.Until - r.From
		}
	}
	return leaves, covered == len(list)
}

func (l *Holder) shardsOf(n Node) Range {
	return Range{From: n.Index << n.Level, Until: min(l.count, (n.Index+1)<<n.Level)}
}

// executable returns the one that sums a shard at a group of positions.
func (l *Holder) executable(order Order, group []byte, shard int) (*executable, error) {
	return l.compiler.executable(variant{order: order, lanes: order.lanes(l.program, group), short: shard >= l.short})
}

// lockFor locks passMu. The scan is among the waiting ones meanwhile.
func (l *Holder) lockFor(own *scan) {
	l.mu.Lock()
	l.waiting = append(slices.Clip(l.waiting), own)
	l.mu.Unlock()

	l.passMu.Lock()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting = slices.DeleteFunc(slices.Clone(l.waiting), func(x *scan) bool { return x == own })
}

func (l *Holder) waitingScans() []*scan {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waiting
}

// sumLeaf collects the sums of a leaf, if the scan still needs them.
func (l *Holder) sumLeaf(x *scan, leaf int, rows *leafShards) error {
	i, listed := slices.BinarySearch(x.leaves, leaf)
	if !listed || x.summed[i] {
		return nil
	}
	n := Node{Level: x.level, Index: leaf}
	all, sums := l.shardsOf(n), x.into.vector()
	rest := sums
	for _, group := range x.Positions {
		for from := all.From; from < all.Until; {
			f, err := l.executable(x.Order, group, from)
			if err != nil {
				return err
			}
			run := shardRun{Range: Range{From: from, Until: from + 1}, group: group, sums: rest, isFirst: from == all.From}
			if f.accumulates {
				run.Until = min(all.Until, l.short)
			}
			if err := l.sumRun(x.ctx, f, run, rows); err != nil {
				return err
			}
			from = run.Until
		}
		rest = rest[x.Order.sumBytes(l.program, group):]
	}
	x.into.add(n, sums)
	x.summed[i] = true
	x.progress.done.Add(int64(all.Until - all.From))
	return nil
}

// shardRun is consecutive shards of a leaf that one session sums at a group of positions.
type shardRun struct {
	Range
	group   []byte
	sums    []byte // begins with the group's
	isFirst bool   // sums holds nothing yet
}

// sumRun finds a session for a run, and sums it.
func (l *Holder) sumRun(ctx context.Context, f *executable, run shardRun, rows *leafShards) error {
	s, err := l.sessions.take(f)
	if err != nil {
		return err
	}
	if err := run.sum(ctx, s, rows); err != nil {
		return errors.Join(err, s.close())
	}
	return l.sessions.put(s)
}

func (r shardRun) sum(ctx context.Context, s *session, rows *leafShards) error {
	if s.f.accumulates {
		if err := s.clearTotals(); err != nil {
			return err
		}
	}
	for shard := r.From; shard < r.Until; shard++ {
		if err := rows.loadInto(ctx, s, shard); err != nil {
			return err
		}
		if err := s.run(r.group); err != nil {
			return err
		}
	}
	if r.isFirst {
		return s.results(r.sums, copyFloats)
	}
	return s.results(r.sums, addFloats)
}
