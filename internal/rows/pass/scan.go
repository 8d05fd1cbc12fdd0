package pass

// This file sums shards on this machine, by shared scans as in databases. Loading a shard can cost more than summing it, so
// the pass that is under way also sums its shards for the passes that wait. Those then load only the shards that they missed.
// No bit depends on the order in which a collector gets its shards.

import (
	"context"
	"slices"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// scan is a request that is being served.
type scan struct {
	*request
	ctx      context.Context
	into     collector
	progress *meter
	summed   []bool // by index into List; guarded by Holder.passMu
}

// sumShards computes the sums of a request's shards on this machine.
func (l *Holder) sumShards(ctx context.Context, q *request, into collector, progress *meter) error {
	if err := checkList(q.List, l.Count()); err != nil {
		return err
	}
	f, err := l.function(q.Order)
	if err != nil {
		return err
	}
	own := &scan{request: q, ctx: ctx, into: into, progress: progress, summed: make([]bool, len(q.List))}
	l.lockFor(own) // each pass uses all threads
	defer l.passMu.Unlock()
	return concurrent.For(l.threads, len(q.List), func(thread, i int) error {
		if ctx.Err() != nil || own.summed[i] {
			return context.Cause(ctx)
		}
		s, err := l.session(f, thread, q.List[i])
		if err != nil {
			return err
		}
		if err := l.load(ctx, s, q.List[i]); err != nil {
			return err
		}
		if err := own.sum(s); err != nil {
			return err
		}
		for _, other := range l.waitingScans() {
			if other.Order == q.Order && other.ctx.Err() == nil {
				_ = other.sum(s) // the shard stays unsummed, so the error recurs in its own pass
			}
		}
		return nil
	})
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

// sum collects the sums of the shard that a session has loaded, if the scan still needs them.
func (x *scan) sum(s *Session) error {
	i, listed := slices.BinarySearch(x.List, s.shard)
	if !listed || x.summed[i] {
		return nil
	}
	size := x.Order.size(s.f.program.Width())
	sums := x.into.vector()
	for k, at := range x.Positions {
		if err := s.sumInto(sums[k*size:], at); err != nil {
			return err
		}
	}
	x.into.add(node{Index: s.shard}, sums)
	x.summed[i] = true
	x.progress.done.Add(1)
	return nil
}
