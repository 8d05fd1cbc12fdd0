package dashboard

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// journal has the latest lines of the logs of all runs, from the first time that somebody wants one. What has been logged before counts, too.
type journal struct {
	bus   transport.Transport
	begin sync.Once
	end   context.CancelFunc
	ctx   context.Context
	work  sync.WaitGroup

	mu    sync.Mutex // guards the fields below
	lines map[transport.RunID][]Event
	lost  map[string]int // packs that others took over from each worker
	taken map[string]int // and that each took over
	loose map[pack]bool  // packs whose lease has expired, and that nobody has taken over yet
}

type pack struct {
	run    transport.RunID
	number string
}

// linesKept is how many lines of each run are kept.
const linesKept = 100

func newJournal(bus transport.Transport) *journal {
	j := &journal{bus: bus, lines: map[transport.RunID][]Event{}, lost: map[string]int{}, taken: map[string]int{}, loose: map[pack]bool{}}
	j.ctx, j.end = context.WithCancel(context.Background())
	return j
}

func (j *journal) close() {
	j.begin.Do(func() {}) // nobody begins any more
	j.end()
	j.work.Wait()
}

// read has the journal read, if it doesn't yet.
func (j *journal) read() {
	j.begin.Do(func() { j.work.Go(j.follow) })
}

// follow takes what is logged until the journal is closed.
func (j *journal) follow() {
	for j.ctx.Err() == nil {
		lines, err := j.bus.Subscribe(j.ctx, transport.Filter{Channel: transport.Events})
		j.forget() // a history begins with its oldest line each time
		for err == nil {
			var r transport.Received
			if r, err = lines.Next(j.ctx); err != nil {
				break
			}
			if m, bad := transport.Open(r.Envelope()); bad == nil {
				if l, ok := m.(*transport.LogRecord); ok {
					j.take(l)
				}
			}
		}
		if lines != nil {
			_ = lines.Close() // it is done with
		}
		select {
		case <-j.ctx.Done():
		case <-time.After(listenAgain):
		}
	}
}

func (j *journal) forget() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.lines)
	clear(j.lost)
	clear(j.taken)
	clear(j.loose)
}

// The texts of lines of which there are very many.
const (
	leaseGranted = "lease granted"
	ruleFails    = "stop rule does not hold yet"
)

var (
	leaseExpired   = "lease " + coordinator.Expired.String()
	leaseOvertaken = "lease " + coordinator.Overtaken.String()
)

// take keeps a line. That a worker got a pack is said only where another had lost it: there are very many such lines.
func (j *journal) take(l *transport.LogRecord) {
	j.mu.Lock()
	defer j.mu.Unlock()
	attributes := map[string]string{}
	var detail []string
	for _, a := range l.Attributes {
		attributes[a.Key] = a.Value
		detail = append(detail, a.Key+" "+a.Value)
	}
	worker, at := attributes["worker"], pack{l.Run, attributes["pack"]}
	text := l.Text
	switch text {
	case leaseExpired, leaseOvertaken:
		j.lost[worker]++
		j.loose[at] = true
	case leaseGranted:
		if !j.loose[at] {
			return
		}
		delete(j.loose, at)
		j.taken[worker]++
		text = "pack taken over"
	default:
		if strings.HasPrefix(text, "lease ") || text == ruleFails {
			return
		}
	}
	lines := append(j.lines[l.Run], Event{time.Unix(0, l.Time).UnixMilli(), l.Level, l.Party, text, strings.Join(detail, ", ")})
	j.lines[l.Run] = lines[max(0, len(lines)-linesKept):]
}

// of returns the latest lines of a run.
func (j *journal) of(run transport.RunID) []Event {
	j.read()
	j.mu.Lock()
	defer j.mu.Unlock()
	return append([]Event{}, j.lines[run]...)
}

// count notes how many packs workers have lost and taken over.
func (j *journal) count(workers []Worker) {
	j.read()
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range workers {
		name := string(workers[i].Name)
		workers[i].Lost, workers[i].Taken = j.lost[name], j.taken[name]
	}
}
