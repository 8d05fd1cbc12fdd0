package wasm

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/cores"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs maps (schedule/maps.go) on idle cores. The body of a map is an Executable of its own, and each thread
// has a session of it, so machine code and WebAssembly work alike.

// maxChunks bounds how often the threads of one map take more iterations, and poll in between.
const maxChunks = 64

// mapBody is the compiled body of a map, or of a pair of maps.
type mapBody struct {
	*Executable
	workers  int // the most threads that it can use
	sessions int // one for each of them or, for a pair, for each iteration
}

// compileMaps compiles the bodies of a module's maps.
func (x *Executable) compileMaps(maps map[int]*module.Map, seldom bool) error {
	x.maps, x.bodies = maps, map[*tensor.Func]mapBody{}
	for _, m := range maps {
		if m.Second {
			continue
		}
		options := planOptions(engine.Options{}, 1)
		options.Lowered, options.Donated = true, m.Kept
		compiled, err := compile(m.Body, options, seldom)
		if err != nil {
			return err
		}
		workers := min(max(x.threads, 1), m.Length, maxChunks)
		body := mapBody{Executable: compiled, workers: workers, sessions: workers}
		if m.Kept != nil {
			body.sessions = m.Length
		}
		x.bodies[m.Body] = body
	}
	return nil
}

// mapRun is the state of a mapBody in a session.
type mapRun struct {
	*module.Map // that is running
	body        mapBody
	sessions    []*session   // each is nil until it is needed
	workers     []cores.Part // of type mapWorker
	next        atomic.Int64 // the first iteration that no worker has taken

	mu     sync.Mutex
	parent *session // mu guards its poller
	err    error    // the first failure, which ends the other workers at their next poll
}

// runMap runs all iterations of a map.
func (s *session) runMap(m *module.Map) error {
	r := s.maps[m.Body]
	if r == nil {
		body := s.x.bodies[m.Body]
		r = &mapRun{body: body, sessions: make([]*session, body.sessions), parent: s}
		for i := range body.workers {
			r.workers = append(r.workers, mapWorker{run: r, number: i})
		}
		if s.maps == nil {
			s.maps = map[*tensor.Func]*mapRun{}
		}
		s.maps[m.Body] = r
	}
	r.Map = m
	r.next.Store(0)
	cores.Run(r.workers, s.mem, s.x.threads)
	return r.err
}

// closeMaps closes the sessions of all maps.
func (s *session) closeMaps() (err error) {
	for _, r := range s.maps {
		for _, body := range r.sessions {
			if body != nil {
				err = errors.Join(err, body.Close())
			}
		}
	}
	s.maps = nil
	return err
}

// poll polls the parent session on behalf of a worker that is in the given loops.
func (r *mapRun) poll(inner []engine.RunningLoop) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == nil {
		r.err = r.parent.report(r.Loops, inner)
	}
	return r.err
}

func (r *mapRun) fail(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == nil {
		r.err = err
	}
}

// mapWorker runs iterations of a map on one thread.
type mapWorker struct {
	run    *mapRun
	number int
}

// Run implements cores.Part. It takes iterations until none is left, so without idle cores the first worker runs all.
func (w mapWorker) Run(mem []byte) {
	if err := w.run.work(mem, w.number); err != nil {
		w.run.fail(err)
	}
}

func (r *mapRun) work(mem []byte, worker int) (err error) {
	chunk := (r.Length + maxChunks - 1) / maxChunks
	var s *session
	for err == nil {
		first := int(r.next.Add(int64(chunk))) - chunk
		if first >= r.Length {
			break
		}
		err = r.poll(nil)
		for i := first; i < min(first+chunk, r.Length) && err == nil; i++ {
			if r.Kept != nil {
				s, err = r.begin(mem, i)
			} else if s == nil {
				s, err = r.begin(mem, worker)
			}
			if err == nil {
				err = r.iterate(s, mem, i)
			}
		}
	}
	return err
}

// begin returns session k, with the captured values in it.
func (r *mapRun) begin(mem []byte, k int) (*session, error) {
	if r.sessions[k] == nil {
		opened, err := r.body.NewSession()
		if err != nil {
			return nil, err
		}
		r.sessions[k] = opened.(*session)
		r.sessions[k].SetPoll(func(p *engine.Progress) error { return r.poll(p.Loops) })
	}
	s := r.sessions[k]
	if r.Kept != nil {
		var second [4]byte // a Bool
		if r.Second {
			second[0] = 1
		}
		put(s.mem, s.x.in[len(s.x.in)-1], second[:tensor.Bool.Size()])
	}
	return s, s.putRows(r.Captured, mem, 0)
}

// iterate runs iteration i in a session.
func (r *mapRun) iterate(s *session, mem []byte, i int) error {
	if err := s.putRows(r.Rows, mem, i); err != nil {
		return err
	}
	if err := s.Run(); err != nil {
		return err
	}
	for _, t := range r.Results {
		row := s.result(t.Index)
		copyYielding(mem[t.Addr+i*len(row):], row)
	}
	return nil
}

// putRows puts row i of some arrays in mem.
func (s *session) putRows(arrays []module.Transfer, mem []byte, i int) error {
	for _, t := range arrays {
		size := engine.SizeOf(s.x.f.In[t.Index])
		if err := s.Put(t.Index, mem[t.Addr+i*size:][:size]); err != nil {
			return err
		}
	}
	return nil
}
