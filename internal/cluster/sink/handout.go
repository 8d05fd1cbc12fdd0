package sink

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Times of a client's request for a run. It is told to ask again while files are being put, and so hears soon that another coordinator has to begin anew.
const (
	askAgainTime = 3 * time.Second
	handedTime   = time.Minute // for which the answer to it is kept
	elsewhere    = time.Second // for which another coordinator is asked if it is at it
)

// handouts are the runs that this coordinator puts where clients can fetch them, whether it still leads or not: a second copy, which goes with the run, or
// once the client has had its time.
type handouts struct {
	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup

	mu    sync.Mutex // guards the field below
	pulls map[transport.Command]*handout
}

// handout is a client's request for a run: what is asked again is the same one.
type handout struct {
	put, size atomic.Int64  // bytes: that have been put, and of all files; 0 while these are written
	done      chan struct{} // closed once the fields below are there
	files     []transport.File
	err       error
}

// Hand returns the files that a client asked for once they are where it can fetch them; until then an error that begins with transport.Preparing. Who asks
// again gets what was begun before, by another coordinator too.
func (s *Sink) Hand(ctx context.Context, l View, m *transport.Pull, objects transport.Objects) ([]transport.File, error) {
	h := s.handouts.of(m.Command)
	if h == nil {
		if files, err := s.handedElsewhere(ctx, m.Command); err == nil || transport.KindOf(err) == transport.Unavailable {
			return files, err
		}
		h = s.begin(l, m, objects)
	}
	return h.wait(ctx)
}

func (x *handouts) of(c transport.Command) *handout {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.pulls[c]
}

// begin begins to put the files that a request asks for, unless that has begun.
func (s *Sink) begin(l View, m *transport.Pull, objects transport.Objects) *handout {
	x := &s.handouts
	x.mu.Lock()
	defer x.mu.Unlock()
	if h := x.pulls[m.Command]; h != nil {
		return h
	}
	h := &handout{done: make(chan struct{})}
	x.pulls[m.Command] = h
	x.work.Go(func() {
		h.files, h.err = s.files(x.life, l, m, objects, h)
		close(h.done)
		if h.err == nil { // else who asks again may have more luck
			select {
			case <-time.After(handedTime):
			case <-x.life.Done():
			}
		}
		x.mu.Lock()
		defer x.mu.Unlock()
		delete(x.pulls, m.Command)
	})
	return h
}

// Write notes bytes that have been put.
func (h *handout) Write(b []byte) (int, error) {
	h.put.Add(int64(len(b)))
	return len(b), nil
}

// wait returns the files, or after a while how far they are.
func (h *handout) wait(ctx context.Context) ([]transport.File, error) {
	select {
	case <-h.done:
	case <-time.After(askAgainTime):
	case <-ctx.Done():
	}
	return h.now()
}

// now returns the files, or how far they are.
func (h *handout) now() ([]transport.File, error) {
	select {
	case <-h.done:
		return h.files, h.err
	default:
	}
	far := ""
	if size := h.size.Load(); size > 0 {
		far = fmt.Sprintf(": %d %%", 100*h.put.Load()/size)
	}
	return nil, transport.Errorf(transport.Unavailable, "pull", "%s%s", transport.Preparing, far)
}

// handedElsewhere returns what another coordinator answers that puts the files of a request, or has put them; an error of kind NotFound where none does.
func (s *Sink) handedElsewhere(ctx context.Context, c transport.Command) (files []transport.File, err error) {
	err = transport.Errorf(transport.NotFound, "pull", "no coordinator puts the files of this request")
	if s.cfg.Group == nil {
		return nil, err
	}
	var asked sync.WaitGroup
	defer asked.Wait()
	ctx, stop := context.WithTimeout(ctx, elsewhere)
	defer stop()
	others := s.cfg.Group.others()
	answers := make(chan func() ([]transport.File, error), len(others))
	for _, to := range others {
		asked.Go(func() {
			reply, err := transport.Ask[*transport.Pulled](ctx, s.cfg.Group.Transport, &transport.Handed{To: to, Command: c})
			answers <- func() ([]transport.File, error) {
				if err != nil {
					return nil, err
				}
				return reply.Files, nil
			}
		})
	}
	for range others {
		files, answer := (<-answers)()
		if _, prepares := transport.Prepares(answer); answer == nil || prepares {
			return files, answer
		}
	}
	return nil, err
}

// handed answers another coordinator that has got a client's request.
func (k *member) handed(m *transport.Handed) (transport.Message, error) {
	h := k.sink.handouts.of(m.Command)
	if h == nil {
		return nil, transport.Errorf(transport.NotFound, "pull", "no files of this request are put here")
	}
	files, err := h.now()
	return &transport.Pulled{Files: files}, err
}
