package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Cluster is the Source for a cluster. It reads draws from one coordinator's disk, whether or not that one is the
// leader.
type Cluster struct {
	bus    transport.Transport
	client *client.Client
	view   sink.View
	path   func(transport.RunID) string

	fleet cached[[]transport.WorkerSummary]
	list  cached[[]Run]
	log   *eventLog
	mu    sync.Mutex // guards the field below
	runs  map[transport.RunID]*clusterRun

	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup
}

// clusterRun is the cached state of one run.
type clusterRun struct {
	status  cached[*transport.RunStatus]
	history History
	indexes store.Indexes
	fit     storedFit

	described sync.Once
	about     About

	mu     sync.Mutex // guards the fields below
	run    *store.Run // nil until its directory exists
	ended  string     // state and draw count of the final summary, done or in progress
	checks string     // its checksKey
	final  *finalSummary
}

// Cache lifetimes and timeouts of requests to the leader.
const (
	statusTime  = 1500 * time.Millisecond // an active run broadcasts its status within this time
	fleetTime   = time.Second
	listTime    = 2 * time.Second
	answerTime  = 3 * time.Second  // timeout, after which cached data are shown
	firstTime   = 12 * time.Second // timeout without cached data: a new leader first reads all draws
	actionTime  = 14 * time.Second // outlasts an election and a lost request; the browser waits 15 s
	listenAgain = time.Second
)

// NewCluster returns the Source for the coordinator with the given name. view gives the runs' manifests, and path their
// directories. It listens for statuses until Close.
func NewCluster(bus transport.Transport, name transport.PartyID, view sink.View, path func(transport.RunID) string) (*Cluster, error) {
	c, err := client.New(bus, name, nil)
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(context.Background())
	out := &Cluster{bus: bus, client: c, view: view, path: path, log: newEventLog(bus), runs: map[transport.RunID]*clusterRun{}, life: ctx, end: end}
	out.work.Go(func() { out.listen(ctx) })
	return out, nil
}

// Close stops listening. It leaves the transport open.
func (c *Cluster) Close() error {
	c.end()
	c.work.Wait()
	c.log.close()
	return nil
}

// listen records the statuses that the leader broadcasts, so that a run has a history before anyone opens it.
func (c *Cluster) listen(ctx context.Context) {
	receive(ctx, c.bus, transport.Progress, func() {}, func(s *transport.RunStatus) { c.record(ctx, s) })
}

// receive passes a channel's messages of type M to handle until ctx ends. It subscribes again after a failure, and calls
// subscribed after each attempt.
func receive[M any](ctx context.Context, bus transport.Transport, channel transport.Channel, subscribed func(), handle func(M)) {
	for ctx.Err() == nil {
		live, err := bus.Subscribe(ctx, transport.Filter{Channel: channel})
		subscribed()
		for err == nil {
			var r transport.Received
			if r, err = live.Next(ctx); err != nil {
				break
			}
			if opened, bad := transport.Open(r.Envelope()); bad == nil {
				if m, ok := opened.(M); ok {
					handle(m)
				}
			}
		}
		if live != nil {
			_ = live.Close() // no longer needed
		}
		concurrent.Sleep(ctx, listenAgain)
	}
}

// maxCachedRuns bounds the cached runs; beyond it, an arbitrary one is evicted.
const maxCachedRuns = 256

// run returns the cached state of a run, creating it if needed.
func (c *Cluster) run(id transport.RunID) *clusterRun {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.runs[id]
	if f == nil {
		if len(c.runs) >= maxCachedRuns {
			for other := range c.runs {
				delete(c.runs, other)
				break
			}
		}
		f = &clusterRun{indexes: store.Indexes{Skim: true}}
		c.runs[id] = f
	}
	return f
}

func (c *Cluster) record(ctx context.Context, s *transport.RunStatus) {
	f := c.run(s.Run)
	f.status.set(s)
	if m, err := c.view.Manifest(ctx, s.Run); err == nil {
		f.history.Record(s, int(m.Chains))
	}
}

// Overview implements Source.
func (c *Cluster) Overview(ctx context.Context) (*Overview, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	runs, told, err := c.list.get(ctx, listTime, c.listRuns)
	if err != nil {
		return nil, err
	}
	workers, old, err := c.workers(ctx)
	if err != nil {
		return nil, err
	}
	at := c.runsByWorker(runs)
	for i := range workers {
		workers[i].Runs = at[string(workers[i].Name)]
	}
	c.log.countReassignments(workers)
	return &Overview{Runs: runs, Workers: workers, Age: max(time.Since(told), old)}, nil
}

// workers returns the registered workers, and the age of that list.
func (c *Cluster) workers(ctx context.Context) ([]Worker, time.Duration, error) {
	all, heard, err := c.fleet.get(ctx, fleetTime, c.client.Workers)
	if err != nil {
		return nil, 0, err
	}
	out, old := []Worker{}, time.Since(heard)
	for _, w := range all {
		out = append(out, Worker{
			Name: w.Worker, Host: w.Host, Node: progress.Node(&w), Class: w.Class, Slots: w.Slots, Packs: w.Packs, Rate: Number(w.LeapfrogRate),
			Silent: (time.Duration(w.SinceMillis)*time.Millisecond + old).Seconds(), Draining: w.Draining, Note: w.Note,
		})
	}
	return out, old, nil
}

// runsByWorker returns the runs of which each worker holds packs.
func (c *Cluster) runsByWorker(runs []Run) map[string][]transport.RunID {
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

// latest returns the last status received for a run, or nil.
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

// listRuns asks the leader for all runs.
func (c *Cluster) listRuns(ctx context.Context) ([]Run, error) {
	list, err := c.client.List(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]Run, len(list.Runs))
	for i, r := range list.Runs {
		out[i] = Run{
			ID: r.Run, Name: r.Name, Model: r.Name, State: r.State.String(), Ended: r.State.Ended(), Chains: r.Chains, Committed: r.Committed, Target: r.Target,
			Submitted: time.Unix(0, r.Submitted).UnixMilli(), Progress: Number(math.NaN()), SecondsLeft: Number(math.NaN()),
			Notice: list.Stall(r.Run),
		}
		if i < len(list.People) {
			out[i].By, out[i].Turn = list.People[i].By, list.People[i].Place
		}
		if i < len(list.Details) {
			d := list.Details[i]
			out[i].Model, out[i].Progress, out[i].Workers, out[i].Bytes = d.Model, Number(d.Progress), d.Workers, d.Bytes
		}
		out[i].setPhase(list.Phase(r.Run).Text)
		if !out[i].Ended {
			run := c.description(r.Run, c.run(r.Run))
			out[i].Fit = run != nil && verdict.IsFit(run)
		}
		out[i].setVerdict(verdict.OfList(list, i))
		if s := c.latest(r.Run); s != nil && !out[i].Ended && !out[i].Fit {
			out[i].SecondsLeft = Number(s.SecondsLeft)
		}
	}
	return out, nil
}

// Detail implements Source.
func (c *Cluster) Detail(ctx context.Context, run transport.RunID) (*RunDetail, error) {
	f, patience := c.run(run), answerTime
	if _, at := f.status.last(); at.IsZero() {
		patience = firstTime
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	m, unknown := c.view.Manifest(ctx, run)
	if unknown != nil && transport.KindOf(unknown) != transport.NotFound {
		return nil, unknown
	}
	if unknown != nil { // a cached status may be that of a run that has been removed
		s, err := c.client.Status(ctx, run)
		if err != nil {
			return nil, unknown
		}
		return c.planDetail(s), nil
	}
	s, at, err := f.status.get(ctx, statusTime, func(ctx context.Context) (*transport.RunStatus, error) { return c.client.Status(ctx, run) })
	if err != nil {
		return nil, err
	}
	f.history.Record(s, int(m.Chains))
	c.backfill(run, m, f)
	out := &RunDetail{
		Status: s, Chains: int(m.Chains), Width: int(m.Width), Part: fractionDone(s, m.Warmup), Actions: actionsFor(s.State), Age: time.Since(at),
		History: &f.history, Rule: m.Stop, Events: c.log.of(run), Schedule: m.Warmup, About: f.describe(m),
	}
	if s.Phase != "" && s.Target == 0 { // a job, such as a fit of a transport map, has no draws to extend
		out.Actions = []string{Stop}
	}
	c.diagnose(run, f, out)
	listed, _ := c.list.last() // every open dashboard keeps it fresh
	if i := slices.IndexFunc(listed, func(r Run) bool { return r.ID == run }); i >= 0 {
		out.By = listed[i].By
	}
	if workers, old, err := c.workers(ctx); err == nil && old <= answerTime { // without a leader, all would seem silent
		out.Workers = c.log.withTroubles(run, workers)
	}
	return out, nil
}

// planDetail is Detail for a request that has no run yet. It caches nothing, since the run will have other chains.
func (c *Cluster) planDetail(s *transport.RunStatus) *RunDetail {
	out := &RunDetail{Status: s, Chains: 1, Width: 1, Actions: []string{Stop}, History: new(History), Events: c.log.of(s.Run)}
	if s.State.Ended() {
		out.Actions = actionsFor(s.State)
	}
	listed, _ := c.list.last()
	if i := slices.IndexFunc(listed, func(r Run) bool { return r.ID == s.Run }); i >= 0 {
		out.By, out.About.Model = listed[i].By, listed[i].Model
	}
	return out
}

// describe returns what the submitter says about the run. Its directory may not exist yet.
func (f *clusterRun) describe(m *transport.Manifest) About {
	f.described.Do(func() {
		if run, err := store.ParseDescription(m.About); err == nil {
			f.about = aboutOf(&run)
		}
	})
	return f.about
}

// fractionDone returns the completed share of warmup or, after it, of the draws.
func fractionDone(s *transport.RunStatus, schedule []transport.Step) (part float64) {
	if s.State != transport.Warming || s.Phase != "" {
		return pace.Drawn(s.Committed, s.Expected, s.Target)
	}
	for _, l := range s.Leases {
		part += warmupDone(schedule, s.Windows, l.Committed) / float64(len(s.Leases))
	}
	return part
}

// actionsFor returns the actions available in a state.
func actionsFor(s transport.RunState) []string {
	switch {
	case s == transport.Complete:
		return []string{Extend, Remove}
	case s.Ended():
		return []string{Resume, Remove}
	}
	return []string{Stop, Extend}
}

// backfillPoints is the length of a history that is rebuilt from stored draws.
const backfillPoints = 60

// backfill rebuilds the history from before this coordinator followed the run, when the run is first opened.
func (c *Cluster) backfill(run transport.RunID, m *transport.Manifest, f *clusterRun) {
	f.history.replay.Do(func() {
		path := c.path(run)
		if size, err := store.Size(path); err != nil || size > maxReplayed || f.history.complete(m) {
			return
		}
		c.work.Go(func() {
			before := new(History)
			if err := monitor.NewFollower(path, int(m.Chains/max(1, m.Super))).Advance(c.life, backfillPoints, func(s *transport.RunStatus) { before.Record(s, int(m.Chains)) }); err == nil {
				f.history.Prepend(before)
			} // on an error the history just starts later
		})
	})
}

// description returns a run's description, or nil until its directory exists.
func (c *Cluster) description(run transport.RunID, f *clusterRun) *store.Run {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.run == nil {
		f.run, _ = store.ReadRun(c.path(run)) // it is written with the first draws
	}
	return f.run
}

// diagnose completes a run's diagnostics and warnings: provisional ones, or those of the final summary once it is ready.
func (c *Cluster) diagnose(run transport.RunID, f *clusterRun, d *RunDetail) {
	about, s := c.description(run, f), d.Status
	if about == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	key := fmt.Sprint(s.State, s.Committed)
	if f.ended != key {
		f.final = nil
	}
	if s.State.Ended() {
		if stored := replicated(c.path(run), s); stored != nil {
			c.startSummary(run, f, key, checksKey(stored))
		}
	}
	if f.final != nil {
		f.final.apply(d)
		return
	}
	d.Advice, d.Fit = liveWarnings(about, s, d.Chains), f.fit.read(c.path(run), about)
}

// startSummary summarises a run in the background, unless that has been done for these draws and checks. The caller holds f.mu.
func (c *Cluster) startSummary(run transport.RunID, f *clusterRun, ended, checks string) {
	if f.ended == ended && f.checks == checks {
		return
	}
	f.ended, f.checks = ended, checks
	c.work.Go(func() {
		v, err := summarise(c.life, c.path(run), &f.history)
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.ended != ended || f.checks != checks { // a later summary has begun
			return
		}
		if f.final = v; err != nil { // its files may be being merged: retry
			f.ended = ""
		}
	})
}

// Draws implements Source.
func (c *Cluster) Draws(run transport.RunID) (*store.Reader, error) {
	path := c.path(run)
	if !store.Exists(path) {
		return nil, transport.Errorf(transport.NotFound, "page", "no draws of %s are stored yet", run)
	}
	return c.run(run).indexes.Open(path)
}

// Apply implements Source.
func (c *Cluster) Apply(ctx context.Context, run transport.RunID, o Action) error {
	ctx, cancel := context.WithTimeout(ctx, actionTime)
	defer cancel()
	defer c.list.invalidate()
	defer c.run(run).status.invalidate()
	conn := c.client
	if o.Party != "" { // so that the leader checks ownership, as for any other request
		var err error
		if conn, err = client.New(c.bus, o.Party, nil); err != nil {
			return err
		}
	}
	switch o.Do {
	case Stop:
		return conn.Stop(ctx, run, "stopped by "+cmp.Or(o.By, "a user")+", on the dashboard", o.Wait)
	case Resume:
		return conn.Resume(ctx, run, 0)
	case Extend:
		return conn.Extend(ctx, run, o.Draws, 0)
	case Remove:
		return conn.Remove(ctx, run, false)
	}
	return transport.Errorf(transport.Invalid, "page", "unknown action %q: want %s, %s, %s or %s", o.Do, Stop, Resume, Extend, Remove)
}
