package dashboard

import (
	"context"
	"maps"
	"slices"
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
	lost  map[string]int    // packs reassigned from each worker
	taken map[string]int    // packs reassigned to each worker
	loose map[pack]bool     // packs whose lease has expired and that are still unassigned
	hosts map[string]string // the machine of each worker that has registered
	// troubles holds the Lost and Failure of the workers that had trouble with a run, by name.
	troubles map[transport.RunID]map[string]*Worker
}

type pack struct {
	run    transport.RunID
	number string
}

// linesKept is how many lines of each run are kept.
const linesKept = 100

func newEventLog(bus transport.Transport) *eventLog {
	j := &eventLog{bus: bus, lines: map[transport.RunID][]Event{}, lost: map[string]int{}, taken: map[string]int{}, loose: map[pack]bool{}}
	j.hosts, j.troubles = map[string]string{}, map[transport.RunID]map[string]*Worker{}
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

// follow records log lines until the eventLog is closed. Each subscription replays from the oldest line.
func (j *eventLog) follow() { receive(j.ctx, j.bus, transport.Events, j.forget, j.record) }

func (j *eventLog) forget() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.lines)
	clear(j.lost)
	clear(j.taken)
	clear(j.loose)
	clear(j.hosts)
	clear(j.troubles)
}

// Log messages that are too frequent to show.
const (
	leaseGranted = "lease granted"
	packRefused  = "pack refused" // lacksMemory says it once
	ruleFails    = "stop rule does not hold yet"
)

// Log messages that describe workers.
const (
	workerRegistered = "worker registered"
	packFailed       = "pack failed"
	lacksMemory      = "worker lacks memory"
	packTakenOver    = "pack taken over" // stands for a lease that is granted after another was lost
)

var (
	leaseExpired   = "lease " + coordinator.Expired.String()
	leaseOvertaken = "lease " + coordinator.Overtaken.String()
	leaseReplaced  = "lease " + coordinator.Replaced.String()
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
	case workerRegistered:
		j.hosts[worker] = attributes["host"]
	case packFailed:
		j.trouble(l.Run, string(l.Party)).Failure = "the run failed on it: " + strings.TrimSuffix(attributes["reason"], ".")
	case lacksMemory:
		j.trouble(l.Run, worker).Failure = "it lacks memory: " + attributes["reason"]
	case packRefused:
		return
	case leaseExpired, leaseOvertaken, leaseReplaced:
		j.lost[worker]++
		j.trouble(l.Run, worker).Lost++
		j.loose[at] = true
	case leaseGranted:
		if !j.loose[at] {
			return
		}
		delete(j.loose, at)
		j.taken[worker]++
		text = packTakenOver
	default:
		if strings.HasPrefix(text, "lease ") || text == ruleFails {
			return
		}
	}
	lines := append(j.lines[l.Run], Event{
		At: time.Unix(0, l.Time).UnixMilli(), Level: l.Level, Party: l.Party, Text: text, Detail: strings.Join(detail, ", "),
		Sentence: sentenceOf(text, l.Party, l.Attributes),
	})
	j.lines[l.Run] = lines[max(0, len(lines)-linesKept):]
}

// trouble returns the record of a worker's trouble with a run. The caller holds mu.
func (j *eventLog) trouble(run transport.RunID, worker string) *Worker {
	if j.troubles[run] == nil {
		j.troubles[run] = map[string]*Worker{}
	}
	if j.troubles[run][worker] == nil {
		j.troubles[run][worker] = &Worker{Name: transport.PartyID(worker)}
	}
	return j.troubles[run][worker]
}

// withTroubles returns the workers with their lost packs and failures in one run, followed by those that had some and
// are gone.
func (j *eventLog) withTroubles(run transport.RunID, workers []Worker) []Worker {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(j.troubles[run])) {
		t := j.troubles[run][name]
		i := slices.IndexFunc(workers, func(w Worker) bool { return w.Name == t.Name })
		if i < 0 {
			i, workers = len(workers), append(workers, Worker{Name: t.Name, Host: j.hosts[name], Gone: true})
		}
		workers[i].Lost, workers[i].Failure = t.Lost, t.Failure
	}
	return workers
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
