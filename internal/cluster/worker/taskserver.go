package worker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxTaskSessions is the number of other workers' warmups whose tasks a worker runs at a time. Each needs its run's
// programs and data, and occupies one of the maxPeerRequests.
const maxTaskSessions = 4

// taskSession is a peer's side of a session of transport.RunTasks.
type taskSession struct {
	ctx     context.Context
	end     context.CancelCauseFunc
	timeout *time.Timer    // ends it
	calls   chan *taskCall // capacity 1; those whose input is complete

	mu   sync.Mutex // guards the field below, and the call's input
	call *taskCall  // the latest
}

// taskCall is a call of a session.
type taskCall struct {
	head  *transport.RunTasks // its first request
	input []float64

	done     chan struct{} // closed once the fields below are set
	capacity int
	results  []float64
}

func (c *taskCall) inputSize() uint64 {
	return uint64(c.head.Shared) + uint64(c.head.Tasks)*uint64(c.head.Width)
}

var errSessionEnded = transport.Errorf(transport.Unavailable, "worker", "the session has ended")

// runTasks handles a request of a session.
func (g *peerServer) runTasks(ctx context.Context, m *transport.RunTasks) (transport.Message, error) {
	s, err := g.session(ctx, m)
	if err != nil {
		return nil, err
	}
	if m.End {
		s.end(errSessionEnded)
		return &transport.TaskResults{}, nil
	}
	c, err := s.receive(m)
	if err != nil || c == nil {
		return &transport.TaskResults{}, err
	}
	poll := time.NewTimer(taskPollTime)
	defer poll.Stop()
	select {
	case <-c.done:
		rest := c.results[min(uint64(m.Received), uint64(len(c.results))):]
		return &transport.TaskResults{Done: true, Capacity: uint32(c.capacity), Size: uint32(len(c.results)), Numbers: rest[:min(len(rest), taskPiece)]}, nil
	case <-s.ctx.Done():
		return nil, context.Cause(s.ctx)
	case <-poll.C:
		return &transport.TaskResults{}, nil
	}
}

// session returns a request's session, which it starts if the request opens one.
func (g *peerServer) session(ctx context.Context, m *transport.RunTasks) (*taskSession, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch s := g.sessions[m.Session]; {
	case s != nil:
		s.timeout.Reset(sessionTimeout)
		return s, nil
	case m.Manifest.Size == 0:
		return nil, errSessionEnded
	case g.w.draining() || len(g.sessions) >= maxTaskSessions:
		return nil, transport.Errorf(transport.Refused, "worker", "it takes no further tasks")
	}
	opening := &taskCall{head: &transport.RunTasks{}, done: make(chan struct{})}
	s := &taskSession{calls: make(chan *taskCall, 1), call: opening}
	s.ctx, s.end = context.WithCancelCause(ctx)
	s.timeout = time.AfterFunc(sessionTimeout, func() { s.end(errSessionEnded) })
	g.sessions[m.Session] = s
	grant := &transport.Grant{Lease: transport.LeaseRef{Run: m.Run}, Manifest: m.Manifest, Key: m.Key, Signature: m.Signature}
	g.busy.Go(func() {
		s.end(chain.Guard(func() error { return g.w.serveTasks(s, grant, opening) }))
		g.mu.Lock()
		defer g.mu.Unlock()
		s.timeout.Stop()
		delete(g.sessions, m.Session)
	})
	return s, nil
}

// receive adds a request's numbers to its call. It returns the call if that has all of its input, and otherwise nil.
func (s *taskSession) receive(m *transport.RunTasks) (*taskCall, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Call < s.call.head.Call { // the request was overtaken
		return nil, nil
	}
	if m.Call > s.call.head.Call {
		s.call = &taskCall{head: m, done: make(chan struct{})}
	}
	c := s.call
	if int(m.Offset) == len(c.input) && len(m.Numbers) > 0 {
		c.input = append(c.input, m.Numbers...)
		if n := uint64(len(c.input)); n > c.inputSize() || c.inputSize() > transport.MaxContent/8 || c.head.Width == 0 {
			return nil, transport.Errorf(transport.Invalid, "worker", "%d numbers for %d tasks of %d, and %d shared ones", n, m.Tasks, m.Width, m.Shared)
		} else if n == c.inputSize() {
			select {
			case s.calls <- c:
			default:
				return nil, transport.Errorf(transport.Invalid, "worker", "call %d begins before the last has ended", m.Call)
			}
		}
	}
	if uint64(len(c.input)) != c.inputSize() {
		return nil, nil
	}
	return c, nil
}

// serveTasks opens a session's run, and makes its calls until it ends.
func (w *worker) serveTasks(s *taskSession, g *transport.Grant, opening *taskCall) error {
	r, err := w.runs.open(s.ctx, g)
	if err != nil {
		return err
	}
	defer func() { w.logError(nil, w.runs.close(r)) }()
	if r.isJob() || !r.isLockstep() {
		return errors.New("the run has no lockstep warmup")
	}
	if _, err := r.rounds.compile(r.program); err != nil {
		return err
	}
	context.AfterFunc(s.ctx, r.watchdog.Hold())
	opening.capacity = w.cfg.Slots * r.lanes()
	close(opening.done)
	var shared []float64
	for tasks := 0; ; {
		select {
		case <-s.ctx.Done():
			w.cfg.Log.Info("ran warmup tasks for a peer", "run", r.id, "tasks", tasks)
			return nil
		case c := <-s.calls:
			if int(c.head.Kept) > len(shared) {
				return transport.Errorf(transport.Invalid, "worker", "a call keeps %d of %d shared numbers", c.head.Kept, len(shared))
			}
			if c.head.Shared > 0 || int(c.head.Kept) < len(shared) { // otherwise the slots need not load them again
				shared = slices.Concat(c.input[:c.head.Shared], shared[len(shared)-int(c.head.Kept):])
			}
			if c.results, err = w.runCall(s.ctx, r, shared, c); err != nil {
				return w.afterInterrupt(r, err)
			}
			close(c.done)
			tasks += int(c.head.Tasks)
		}
	}
}

// runCall runs a call's tasks on the slots, and returns their results in one list.
func (w *worker) runCall(ctx context.Context, r *run, shared []float64, c *taskCall) ([]float64, error) {
	tasks := slices.Collect(slices.Chunk(c.input[c.head.Shared:], int(c.head.Width)))
	batches := slices.Collect(slices.Chunk(tasks, r.lanes()))
	results := make([][][]float64, len(batches))
	err := concurrent.For(w.cfg.Slots, len(batches), func(_, i int) (err error) {
		results[i], err = w.runTasks(ctx, r, shared, batches[i])
		return err
	})
	return slices.Concat(slices.Concat(results...)...), err
}
