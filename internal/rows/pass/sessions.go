package pass

// This file decides which sessions are kept between uses.

import (
	"errors"
	"slices"
	"sync"
)

// idleRoom is the bytes of idle sessions for each thread and one more, unless each has only one. A resource bound.
const idleRoom = 24 << 20

// sessions lends the sessions of a program's executables. Loading a shard is a copy, and temporaries can be far larger than
// the rows, so all shards go through a few sessions. It is safe for concurrent use.
type sessions struct {
	threads int

	mu   sync.Mutex // guards the field below
	idle []*session // the most recently used is last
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
	err := p.trim(p.threads - 1)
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
	over := -int64(p.threads+1) * idleRoom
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

// close closes the idle sessions. Further ones may be taken.
func (p *sessions) close() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.idle {
		err = errors.Join(err, s.close())
	}
	p.idle = nil
	return err
}
