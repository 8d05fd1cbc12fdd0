package pass

// This file decides which sessions are kept between uses.

import (
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
)

// DeviceShare is the inverse of the fraction of each device's memory that shards may occupy. The rest is for the
// temporaries of a pass and for the chains.
const DeviceShare = 2

// idleRoom is the bytes of idle sessions on the host for each thread and one more, unless each has only one. A resource bound.
const idleRoom = 24 << 20

// sessions lends the sessions of a program's executables. On an accelerator a shard has its own while memory lasts, since
// loading it is a transfer. On the host loading is a copy, and temporaries can be far larger than the rows, so all shards
// go through a few sessions. It is safe for concurrent use, but only one thread at a time may ask for a shard.
type sessions struct {
	threads int
	device  int64 // the bytes for shards on each device; 0 on the host

	mu       sync.Mutex         // guards the fields below
	idle     []*session         // the most recently used is last
	resident map[int][]*session // by shard
	free     int64              // the bytes that are left for resident sessions
}

func newSessions(eng engine.Engine, threads int) *sessions {
	d := engine.DevicesOf(eng)
	each := d.Memory / DeviceShare
	return &sessions{threads: threads, device: each, resident: map[int][]*session{}, free: int64(d.Count) * each}
}

// take lends a session for any shards.
func (p *sessions) take(f *executable) (*session, error) {
	p.mu.Lock()
	for i, s := range slices.Backward(p.idle) {
		if s.f == f {
			p.idle = slices.Delete(p.idle, i, i+1)
			p.mu.Unlock()
			return s, nil
		}
	}
	err := p.trim(p.threads - 1) // first, or a device might lack the room
	p.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return f.newSession()
}

// put takes back a session from take. One whose run has failed must be closed instead.
func (p *sessions) put(s *session) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, s)
	return p.trim(p.threads)
}

// trim closes the oldest idle sessions until they fit their room, or only keep are left. The caller holds mu.
func (p *sessions) trim(keep int) (err error) {
	var over int64
	if p.device == 0 {
		over = -int64(p.threads+1) * idleRoom
	}
	for _, s := range p.idle {
		over += s.f.sessionBytes()
	}
	for over > 0 && len(p.idle) > keep {
		over -= p.idle[0].f.sessionBytes()
		err = errors.Join(err, p.idle[0].close())
		p.idle = slices.Delete(p.idle, 0, 1)
	}
	return err
}

// takeoverRatio is how many times as often an executable must have run as another to take its place on a device. Above 1,
// two that alternate never replace each other.
const takeoverRatio = 2

// own returns the session in which a shard stays on a device, or nil if there is no room.
func (p *sessions) own(f *executable, shard int) (*session, error) {
	if f.inputBytes() > p.device {
		return nil, nil
	}
	runs := f.runs.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.resident[shard], func(s *session) bool { return s.f == f }); i >= 0 {
		return p.resident[shard][i], nil
	}
	if p.free < p.cost(f) {
		if err := p.evict(shard, func(s *session) bool { return takeoverRatio*s.f.runs.Load() < runs }); err != nil {
			return nil, err
		}
	}
	if p.free < p.cost(f) {
		return nil, nil
	}
	s, err := f.newSession()
	if errors.Is(err, engine.ErrOutOfMemory) { // something else has taken the room
		p.free = 0
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	p.free -= p.cost(f)
	p.resident[shard] = append(p.resident[shard], s)
	return s, nil
}

// cost returns the room that a resident session takes, given that it is on one device.
func (p *sessions) cost(f *executable) int64 { return p.device / (p.device / f.inputBytes()) }

// evict closes some of a shard's resident sessions. The caller holds mu.
func (p *sessions) evict(shard int, goes func(*session) bool) (err error) {
	p.resident[shard] = slices.DeleteFunc(p.resident[shard], func(s *session) bool {
		if !goes(s) {
			return false
		}
		p.free += p.cost(s.f)
		err = errors.Join(err, s.close())
		return true
	})
	if len(p.resident[shard]) == 0 {
		delete(p.resident, shard)
	}
	return err
}

// held returns the number of shards with resident sessions.
func (p *sessions) held() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.resident)
}

// keep closes all sessions but the resident ones of the marked shards. None may be in use.
func (p *sessions) keep(marked []bool) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for shard := range p.resident {
		err = errors.Join(err, p.evict(shard, func(*session) bool { return !marked[shard] }))
	}
	for _, s := range p.idle {
		err = errors.Join(err, s.close())
	}
	p.idle = nil
	return err
}
