package dashboard

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// eventLog holds the latest log lines of all runs. It subscribes on first use, and replays earlier lines.
type eventLog struct {
	bus   transport.Transport
	begin sync.Once
	end   context.CancelFunc
	ctx   context.Context
	work  sync.WaitGroup

	mu    sync.Mutex // guards the fields below
	lines map[transport.RunID][]Event
	lost  map[string]int // packs reassigned from each worker
	taken map[string]int // packs reassigned to each worker
	loose map[pack]bool  // packs whose lease has expired and that are still unassigned
}

type pack struct {
	run    transport.RunID
	number string
}

// linesKept is how many lines of each run are kept.
const linesKept = 100

func newEventLog(bus transport.Transport) *eventLog {
	j := &eventLog{bus: bus, lines: map[transport.RunID][]Event{}, lost: map[string]int{}, taken: map[string]int{}, loose: map[pack]bool{}}
	j.ctx, j.end = context.WithCancel(context.Background())
	return j
}

func (j *eventLog) close() {
	j.begin.Do(func() {}) // prevents a later start
	j.end()
	j.work.Wait()
}

// start starts following the log, once.
func (j *eventLog) start() {
	j.begin.Do(func() { j.work.Go(j.follow) })
}

// follow records log lines until the eventLog is closed.
func (j *eventLog) follow() {
	for j.ctx.Err() == nil {
		lines, err := j.bus.Subscribe(j.ctx, transport.Filter{Channel: transport.Events})
		j.forget() // each subscription replays from the oldest line
		for err == nil {
			var r transport.Received
			if r, err = lines.Next(j.ctx); err != nil {
				break
			}
			if m, bad := transport.Open(r.Envelope()); bad == nil {
				if l, ok := m.(*transport.LogRecord); ok {
					j.record(l)
				}
			}
		}
		if lines != nil {
			_ = lines.Close() // no longer needed
		}
		select {
		case <-j.ctx.Done():
		case <-time.After(listenAgain):
		}
	}
}

func (j *eventLog) forget() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.lines)
	clear(j.lost)
	clear(j.taken)
	clear(j.loose)
}

// Log messages that are too frequent to show.
const (
	leaseGranted = "lease granted"
	ruleFails    = "stop rule does not hold yet"
)

var (
	leaseExpired   = "lease " + coordinator.Expired.String()
	leaseOvertaken = "lease " + coordinator.Overtaken.String()
)

// record stores a line. It keeps a granted lease only if the pack was reassigned, because grants are very frequent.
func (j *eventLog) record(l *transport.LogRecord) {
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
func (j *eventLog) of(run transport.RunID) []Event {
	j.start()
	j.mu.Lock()
	defer j.mu.Unlock()
	return append([]Event{}, j.lines[run]...)
}

// countReassignments sets the numbers of packs that each worker has lost and taken over.
func (j *eventLog) countReassignments(workers []Worker) {
	j.start()
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range workers {
		name := string(workers[i].Name)
		workers[i].Lost, workers[i].Taken = j.lost[name], j.taken[name]
	}
}
