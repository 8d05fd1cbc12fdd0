package marginal

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/compiled"
)

// This file lends sessions to tasks. A program gets a further session only when all of its others are in use.

// programs holds what a Density and its tasks have compiled. Each program is known by its first session.
type programs struct {
	mu sync.Mutex // guards the map and its values
	of map[*compiled.Session]*sessions
}

// session has a buffer for its arguments and results.
type session struct {
	*compiled.Session
	buffer []byte
}

// scratch returns the buffer, with room for n numbers.
func (s *session) scratch(n int) []byte {
	s.buffer = slices.Grow(s.buffer[:0], 8*n)
	return s.buffer[:8*n]
}

// sessions are those of one program.
type sessions struct {
	all, free []*session
	params    map[int][]byte // from PutAll, for later sessions
}

// add takes over the result of compiled.Open.
func (p *programs) add(s *compiled.Session, err error) (*compiled.Session, error) {
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.of == nil {
		p.of = map[*compiled.Session]*sessions{}
	}
	first := &session{Session: s}
	p.of[s] = &sessions{all: []*session{first}, free: []*session{first}, params: map[int][]byte{}}
	return s, nil
}

// borrow returns a session of a program that no other task uses.
func (p *programs) borrow(program *compiled.Session) (*session, error) {
	p.mu.Lock()
	s := p.of[program]
	if last := len(s.free) - 1; last >= 0 {
		defer p.mu.Unlock()
		session := s.free[last]
		s.free = s.free[:last]
		return session, nil
	}
	p.mu.Unlock() // copying the data takes long
	opened, err := program.Fork()
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	fork := &session{Session: opened}
	s.all = append(s.all, fork)
	for param, data := range s.params {
		err = errors.Join(err, fork.Put(param, data))
	}
	return fork, err
}

// own returns this task's session of a program, unless d.Err is set. The task keeps it, and so its data in the core's
// cache, until it needs another, forks or ends.
func (d *Density) own(program *compiled.Session) *session {
	if d.Err == nil && d.program != program {
		d.release()
		if d.session, d.Err = d.programs.borrow(program); d.Err == nil {
			d.program = program
		}
	}
	return d.session
}

// release gives up the result of own.
func (d *Density) release() {
	if d.program == nil {
		return
	}
	d.programs.mu.Lock()
	defer d.programs.mu.Unlock()
	s := d.programs.of[d.program]
	s.free = append(s.free, d.session)
	d.program, d.session = nil, nil
}

// PutAll sets a parameter in all sessions of a program, which no other task may be using. It keeps data.
func (d *Density) PutAll(program *compiled.Session, param int, data []byte) {
	if d.Err != nil {
		return
	}
	d.programs.mu.Lock()
	defer d.programs.mu.Unlock()
	s := d.programs.of[program]
	s.params[param] = data
	for _, session := range s.all {
		d.Err = cmp.Or(d.Err, session.Put(param, data))
	}
}

// Close frees all programs.
func (d *Density) Close() (err error) {
	d.release()
	for _, s := range d.programs.of {
		for _, session := range slices.Backward(s.all) { // the first owns the program
			err = errors.Join(err, session.Close())
		}
	}
	clear(d.programs.of)
	return err
}
