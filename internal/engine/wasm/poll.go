package wasm

import (
	"encoding/binary"
	"runtime"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
)

// longestGap is the most time that counts between two polls. A longer gap means that the process was suspended.
const longestGap = time.Second

// slowCallPoll is the interval between polls while a slow call runs.
const slowCallPoll = 20 * time.Millisecond

// poller is a session's state for engine.Poller.
type poller struct {
	poll     func(*engine.Progress) error
	progress engine.Progress
	last     time.Time             // of the previous poll in this Run; zero before the first
	began    map[int]time.Duration // progress.Elapsed when each open loop was first seen, by its counter
}

var (
	_ engine.Poller = (*session)(nil)
	_ engine.Sized  = (*Executable)(nil)
)

// SetPoll implements engine.Poller.
func (s *session) SetPoll(poll func(*engine.Progress) error) {
	s.poller = poller{poll: poll, began: map[int]time.Duration{}}
}

// SessionBytes implements engine.Sized. The upper half of a session's address space is never touched.
func (x *Executable) SessionBytes() int64 {
	bytes := int64(x.bytes) / 2
	for _, body := range x.bodies {
		bytes += int64(body.sessions) * body.SessionBytes()
	}
	return bytes
}

// serve makes one of the module's calls.
func (s *session) serve(call int, at [3]int) error {
	if s.x.calls[call] == nil {
		if m := s.x.maps[call]; m != nil {
			return s.runMap(m)
		}
		return s.runParts(s.groups[call])
	}
	if p := s.x.safepoints[call]; p != nil {
		if s.x.budget > 0 {
			binary.LittleEndian.PutUint64(s.mem[s.x.budget:], module.PollWork)
		}
		if err := s.yield(p.Loops); err != nil {
			return err
		}
		if p.Slow && s.poller.poll != nil {
			return s.serveSlow(s.x.calls[call], at, p.Loops)
		}
	}
	s.x.calls[call](s.mem, at)
	return nil
}

// serveSlow polls while another goroutine makes a call. After an error that goroutine finishes its matrix unobserved.
func (s *session) serveSlow(call module.Call, at [3]int, loops []module.OpenLoop) error {
	done, mem, held := make(chan struct{}), s.mem, s.held
	go func() {
		defer close(done)
		call(mem, at)
		runtime.KeepAlive(held)
	}()
	tick := time.NewTicker(slowCallPoll)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return nil
		case <-tick.C:
			if err := s.yield(loops); err != nil {
				return err
			}
		}
	}
}

// yield lets other goroutines and the garbage collector run, and polls.
func (s *session) yield(loops []module.OpenLoop) error {
	giveWay()
	return s.report(loops, nil)
}

// report polls. inner lists the loops of a map's iteration, which runs within the others.
func (s *session) report(loops []module.OpenLoop, inner []engine.RunningLoop) error {
	p := &s.poller
	if p.poll == nil {
		return nil
	}
	now := time.Now()
	if p.last.IsZero() {
		p.progress.Elapsed = 0
	} else {
		p.progress.Elapsed += min(now.Sub(p.last), longestGap)
	}
	p.last, p.progress.Loops = now, p.progress.Loops[:0]
	for _, l := range loops {
		count := binary.LittleEndian.Uint64(s.mem[l.Counter:])
		if count&1 == 0 { // the loop has begun since the last poll
			binary.LittleEndian.PutUint64(s.mem[l.Counter:], count|1)
			p.began[l.Counter] = p.progress.Elapsed
		}
		p.progress.Loops = append(p.progress.Loops, engine.RunningLoop{
			Bound: l.Bound, Iterations: int64(count >> 1), Elapsed: p.progress.Elapsed - p.began[l.Counter],
		})
	}
	p.progress.Loops = append(p.progress.Loops, inner...)
	return p.poll(&p.progress)
}
