package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Cluster is a Source: the runs of a cluster, as one of its coordinators has them on its disk, whichever of them leads.
type Cluster struct {
	bus    transport.Transport
	client *client.Client
	view   sink.View
	path   func(transport.RunID) string

	fleet recent[[]transport.WorkerSummary]
	list  recent[[]Run]
	log   *journal
	mu    sync.Mutex // guards the field below
	runs  map[transport.RunID]*followed

	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup
}

// followed is a run that the page knows.
type followed struct {
	status  recent[*transport.RunStatus]
	history History
	indexes store.Indexes

	mu     sync.Mutex // guards the fields below
	run    *store.Run // nil until its directory is there
	ended  string     // how it was when it was judged last, or is being judged
	judged *verdict
}

// Times of what is asked of the coordinator that leads.
const (
	statusTime  = 1500 * time.Millisecond // in which a run that goes on is heard of without a question
	fleetTime   = time.Second
	listTime    = 2 * time.Second
	answerTime  = 3 * time.Second  // that an answer may take, before the page shows what it has
	firstTime   = 12 * time.Second // likewise where it has nothing: a coordinator that has just begun to lead reads all draws
	listenAgain = time.Second
)

// NewCluster returns the runs of the cluster that a coordinator of a name is connected to. What it knows of them is view, and their directories are at
// path. It listens until Close.
func NewCluster(bus transport.Transport, name transport.PartyID, view sink.View, path func(transport.RunID) string) (*Cluster, error) {
	c, err := client.New(bus, name, nil)
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(context.Background())
	out := &Cluster{bus: bus, client: c, view: view, path: path, log: newJournal(bus), runs: map[transport.RunID]*followed{}, life: ctx, end: end}
	out.work.Go(func() { out.listen(ctx) })
	return out, nil
}

// Close ends the listening. The transport stays.
func (c *Cluster) Close() error {
	c.end()
	c.work.Wait()
	c.log.close()
	return nil
}

// listen takes the statuses that the coordinator that leads broadcasts, so that the history of a run is there when somebody looks at it.
func (c *Cluster) listen(ctx context.Context) {
	for ctx.Err() == nil {
		live, err := c.bus.Subscribe(ctx, transport.Filter{Channel: transport.Progress})
		for err == nil {
			var r transport.Received
			if r, err = live.Next(ctx); err != nil {
				break
			}
			if m, bad := transport.Open(r.Envelope()); bad == nil {
				if s, ok := m.(*transport.RunStatus); ok {
					c.take(ctx, s)
				}
			}
		}
		if live != nil {
			_ = live.Close() // it is done with
		}
		select {
		case <-ctx.Done():
		case <-time.After(listenAgain):
		}
	}
}

// mostFollowed bounds the runs whose figures are remembered; of those that nobody works on the first are forgotten.
const mostFollowed = 256

// run returns what the page knows of a run.
func (c *Cluster) run(id transport.RunID) *followed {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.runs[id]
	if f == nil {
		if len(c.runs) >= mostFollowed {
			for other := range c.runs {
				delete(c.runs, other)
				break
			}
		}
		f = &followed{indexes: store.Indexes{Skim: true}}
		c.runs[id] = f
	}
	return f
}

func (c *Cluster) take(ctx context.Context, s *transport.RunStatus) {
	f := c.run(s.Run)
	f.status.set(s)
	if m, err := c.view.Manifest(ctx, s.Run); err == nil {
		f.history.Take(s, int(m.Chains))
	}
}

// Overview implements Source.
func (c *Cluster) Overview(ctx context.Context) (*Overview, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	runs, told, err := c.list.get(ctx, listTime, c.summaries)
	if err != nil {
		return nil, err
	}
	workers, heard, err := c.fleet.get(ctx, fleetTime, c.client.Workers)
	if err != nil {
		return nil, err
	}
	old := time.Since(heard)
	out := &Overview{Runs: runs, Workers: []Worker{}, Age: max(time.Since(told), old)}
	at := c.holders(runs)
	for _, w := range workers {
		out.Workers = append(out.Workers, Worker{
			Name: w.Worker, Host: w.Host, Class: w.Class, Slots: w.Slots, Packs: w.Packs, Rate: Number(w.LeapfrogRate),
			Silent: (time.Duration(w.SinceMillis)*time.Millisecond + old).Seconds(), Draining: w.Draining, Runs: at[string(w.Worker)],
		})
	}
	c.log.count(out.Workers)
	return out, nil
}

// holders returns which runs each worker has packs of.
func (c *Cluster) holders(runs []Run) map[string][]transport.RunID {
	out := map[string][]transport.RunID{}
	for i := range runs {
		s := c.latest(runs[i].ID)
		if s == nil || runs[i].Ended {
			continue
		}
		names := map[string]bool{}
		for _, l := range s.Leases {
			names[l.Worker] = true
		}
		for name := range names {
			out[name] = append(out[name], runs[i].ID)
		}
	}
	return out
}

// latest returns the last status that was heard of a run, nil without any.
func (c *Cluster) latest(id transport.RunID) *transport.RunStatus {
	c.mu.Lock()
	f := c.runs[id]
	c.mu.Unlock()
	if f == nil {
		return nil
	}
	s, _ := f.status.last()
	return s
}

// summaries asks for all runs.
func (c *Cluster) summaries(ctx context.Context) ([]Run, error) {
	list, err := c.client.List(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]Run, len(list.Runs))
	for i, r := range list.Runs {
		out[i] = Run{
			ID: r.Run, Name: r.Name, Model: r.Name, State: r.State.String(), Ended: r.State.Ended(), Chains: r.Chains, Committed: r.Committed, Target: r.Target,
			Submitted: time.Unix(0, r.Submitted).UnixMilli(), Progress: Number(math.NaN()), SecondsLeft: Number(math.NaN()),
		}
		if i < len(list.People) {
			out[i].By, out[i].Turn = list.People[i].By, list.People[i].Place
		}
		if i < len(list.Details) {
			d := list.Details[i]
			out[i].Model, out[i].Progress, out[i].Workers, out[i].Bytes = d.Model, Number(d.Progress), d.Workers, d.Bytes
		}
		if s := c.latest(r.Run); s != nil && !out[i].Ended {
			out[i].SecondsLeft = Number(s.SecondsLeft)
		}
	}
	return out, nil
}

// Standing implements Source.
func (c *Cluster) Standing(ctx context.Context, run transport.RunID) (*Standing, error) {
	f, patience := c.run(run), answerTime
	if _, at := f.status.last(); at.IsZero() {
		patience = firstTime
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	m, err := c.view.Manifest(ctx, run)
	if err != nil {
		return nil, err
	}
	s, at, err := f.status.get(ctx, statusTime, func(ctx context.Context) (*transport.RunStatus, error) { return c.client.Status(ctx, run) })
	if err != nil {
		return nil, err
	}
	f.history.Take(s, int(m.Chains))
	c.remember(run, m, f)
	s, history, advice := c.advise(run, f, s, int(m.Chains))
	return &Standing{Status: s, Chains: int(m.Chains), Width: int(m.Width), Part: part(s), Orders: ordersFor(s.State), Age: time.Since(at), History: history, Rule: m.Stop, Events: c.log.of(run), Advice: advice}, nil
}

// part returns which part of its warmup a run has done, or once that has ended of its draws.
func part(s *transport.RunStatus) float64 {
	if s.State == transport.Warming {
		return float64(s.Window) / float64(max(1, s.Windows))
	}
	return float64(s.Committed) / float64(max(1, s.Target))
}

// ordersFor returns what can be done with a run in a state.
func ordersFor(s transport.RunState) []string {
	switch {
	case s == transport.Complete:
		return []string{Extend, Remove}
	case s.Ended():
		return []string{Resume, Remove}
	}
	return []string{Stop, Extend}
}

// Bounds of what is read of a run to see how it came to where it is.
const (
	rememberedPoints = 60
	rememberedBytes  = 1 << 30
)

// remember reads what happened before this coordinator heard of a run, the first time that somebody looks at it.
func (c *Cluster) remember(run transport.RunID, m *transport.Manifest, f *followed) {
	f.history.replay.Do(func() {
		path := c.path(run)
		if size, err := store.Size(path); err != nil || size > rememberedBytes || f.history.whole(m) {
			return
		}
		c.work.Go(func() {
			before := new(History)
			if err := sink.NewFollower(path, int(m.Chains/max(1, m.Super))).Advance(c.life, rememberedPoints, func(s *transport.RunStatus) { before.Take(s, int(m.Chains)) }); err == nil {
				f.history.Begin(before)
			} // else the page does without
		})
	})
}

// advise returns what the summary of a run says of it, or will say; once it has ended and is judged, with the diagnostics of its summary.
func (c *Cluster) advise(run transport.RunID, f *followed, s *transport.RunStatus, chains int) (*transport.RunStatus, *History, []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.run == nil {
		f.run, _ = store.ReadRun(c.path(run)) // it comes with the first draws
	}
	if f.run == nil {
		return s, &f.history, nil
	}
	key := fmt.Sprint(s.State, s.Committed)
	if s.State.Ended() && f.ended != key {
		f.ended, f.judged = key, nil
		c.work.Go(func() {
			v, err := judge(c.life, c.path(run), &f.history)
			f.mu.Lock()
			defer f.mu.Unlock()
			if f.judged = v; err != nil { // it may not be all here yet
				f.ended = ""
			}
		})
	}
	if f.judged == nil || f.ended != key {
		return s, &f.history, adviceNow(f.run, s, chains)
	}
	return f.judged.apply(s), f.judged.history, f.judged.advice
}

// Draws implements Source.
func (c *Cluster) Draws(run transport.RunID) (*store.Reader, error) {
	path := c.path(run)
	if !store.Exists(path) {
		return nil, transport.Errorf(transport.NotFound, "page", "no draws of %s are stored yet", run)
	}
	return c.run(run).indexes.Open(path)
}

// Order implements Source.
func (c *Cluster) Order(ctx context.Context, run transport.RunID, o Order) error {
	ctx, cancel := context.WithTimeout(ctx, 2*answerTime)
	defer cancel()
	defer c.list.stale()
	defer c.run(run).status.stale()
	switch o.Do {
	case Stop:
		return c.client.Stop(ctx, run, "stopped by "+cmp.Or(o.By, "a user")+", on the dashboard", o.Wait)
	case Resume:
		return c.client.Resume(ctx, run, 0)
	case Extend:
		return c.client.Extend(ctx, run, o.Draws, 0)
	case Remove:
		return c.client.Remove(ctx, run, false)
	}
	return transport.Errorf(transport.Invalid, "page", "unknown action %q: want %s, %s, %s or %s", o.Do, Stop, Resume, Extend, Remove)
}
