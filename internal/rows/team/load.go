package team

// This file measures a machine's part of the passes of a Team, from which a coordinator infers its speed.

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/format/shards"
)

// Load is the work of the requests that have ended in some period.
type Load struct {
	Shards int
	Busy   time.Duration // concurrent requests count once
}

type loadMeter struct {
	mu     sync.Mutex // guards the fields below
	active int        // requests
	mark   time.Time  // up to which their time has been counted
	load   Load
}

func (m *loadMeter) begin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.active == 0 {
		m.mark = time.Now()
	}
	m.active++
}

func (m *loadMeter) end(shards int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.active--
	m.load.Shards += shards
	m.load.Busy += now.Sub(m.mark)
	m.mark = now
}

// TakeLoad returns this machine's work since the last call, for its own passes and for those of its peers.
func (t *Team) TakeLoad() Load {
	t.meter.mu.Lock()
	defer t.meter.mu.Unlock()
	load := t.meter.load
	t.meter.load = Load{}
	return load
}

// time begins a pass.
func (t *Team) time() (end func()) {
	begin := time.Now()
	return func() {
		t.passes.Add(1)
		t.lastPass.Store(int64(time.Since(begin)))
	}
}

// Made returns the number of passes so far and the duration of the last one.
func (t *Team) Made() (passes int64, last time.Duration) {
	return t.passes.Load(), time.Duration(t.lastPass.Load())
}

// work does this machine's part of a pass, which has the given number of shards.
func (t *Team) work(ctx context.Context, count int, do func() error) (err error) {
	t.meter.begin()
	defer func() {
		if err != nil {
			count = 0
		}
		t.meter.end(count)
	}()
	if t.Before != nil {
		if err := t.Before(ctx, count); err != nil {
			return t.report(err)
		}
	}
	return t.report(do())
}

// report passes an error of this machine to Failed, and returns it.
func (t *Team) report(err error) error {
	if err != nil && t.Failed != nil {
		t.Failed(err)
	}
	return err
}

// Read implements shards.Table, on this machine.
func (t *Team) Read(ctx context.Context, i int) (*shards.Shard, error) {
	x, err := t.Table.Read(ctx, i)
	return x, t.report(err)
}

// shardCount returns the number of shards that a request reads.
func (q *request) shardCount() (n int) {
	if q.Kind != pickRows {
		return len(q.List)
	}
	for i, row := range q.List { // they are grouped by shard
		if i == 0 || row/shards.Size != q.List[i-1]/shards.Size {
			n++
		}
	}
	return n
}
