package shell

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Machine gives access to the state machine. coordinator.Journal and replica.Replica implement it.
type Machine interface {
	// Propose applies a command. After an error the command may or may not have been applied.
	Propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error)
	// View calls f with the state machine, which f must not modify or retain.
	View(f func(*coordinator.Machine))
}

// Replica is the leader election of a replicated state machine. replica.Replica implements it.
type Replica interface {
	// Leadership returns a channel that receives true when this coordinator gains leadership and false when it loses
	// it.
	Leadership() <-chan bool
	// Lead waits until a new leader has applied all earlier entries, and returns its term.
	Lead() (term uint64, err error)
}

// Config configures a Shell.
type Config struct {
	Name    transport.PartyID // of the coordinator
	Version string            // drey's version, the suffix of workers' replay classes; "" disables migration between classes
	// Autoscales says that an autoscaler starts workers as runs need them.
	Autoscales bool

	Machine   Machine
	Transport transport.Transport
	Sink      *sink.Sink
	// Backups holds copies of the objects that the ledger refers to. It is nil for a transport that loses none.
	Backups Backups
	// MaxInline, if not 0, is the size in bytes above which reports and metrics are objects instead of log entries.
	MaxInline int
	// Decide computes a pooled warmup decision, and must be a pure function. If it is nil, runs with pooled warmup are
	// rejected.
	Decide func(b *Barrier) (*Answer, error)
	// ReadModes may be nil. Runs then record no modes of their warmup.
	ReadModes ModeReader
	// Membership lets other coordinators join the group. It is nil for a standalone coordinator.
	Membership Membership
	// Verify returns an error unless a manifest is signed by a trusted key. If it is nil, all are trusted.
	Verify func(manifest, key, signature []byte) error
	// Check returns an error unless workers can run a manifest's program. If it is nil, all are accepted.
	Check func(ctx context.Context, inputs transport.Objects, m *transport.Manifest) error
	// SharedRows, if not nil, returns the files outside the cluster that a run needs. They are deleted with the last
	// run that needs them.
	SharedRows func(ctx context.Context, inputs transport.Objects, m *transport.Manifest) ([]string, error)
	// Page, if not nil, returns a dashboard link for a party and anyone it shares the link with. The link is read-only
	// unless change is true.
	Page func(ctx context.Context, who transport.PartyID, change bool) (string, error)
	// Restricted reports whether a party may change only its own runs and data sets. If it is nil, none is restricted.
	Restricted func(transport.PartyID) bool
	// Limits, if not nil, returns the current quotas on cores.
	Limits func() *coordinator.Limits
	// Keep is the retention period of finished runs that have been downloaded; others are kept twice as long. 0 keeps
	// runs until they are removed.
	Keep time.Duration
	// Archived, if not nil, reports whether a run has been copied elsewhere. Keep applies only to such runs.
	Archived func(transport.RunID) bool
	// OnLead, if not nil, is called each time this coordinator becomes the leader and starts serving requests.
	OnLead func()
	// Faulty, if not nil, is called with the reason each time a pack cannot be leased.
	Faulty func(run transport.RunID, err error)
	// Coming, if not nil, describes the workers of an engine, or of any if it is "", that are being started. It returns ""
	// if there are none. stuck says that the text quotes an obstacle or a failure, which also concerns the runs that have workers.
	Coming func(engine string) (text string, stuck bool)
	// Groups, if not nil, returns the groups of workers that an autoscaler can start.
	Groups func(context.Context) []feature.Group
	Log    *slog.Logger
}

// Shell serves requests and performs the state machine's actions. It is safe for concurrent use.
type Shell struct {
	cfg Config

	*catalog   // outlives a term, as do the next five fields
	backups    *backupGroup
	workers    *registry
	unreadable unreadable
	stalls     stalls
	sequence   atomic.Uint64 // numbers the log records
	leads      atomic.Bool

	groups *workerGroups
	waits  *waitClocks
	stages lastStages

	placement atomic.Pointer[placement] // of the latest term
}

// New returns a shell, which is inactive until Lead is called.
func New(cfg Config) (*Shell, error) {
	if !transport.IsToken(string(cfg.Name)) {
		return nil, fmt.Errorf("shell: the coordinator's name %q: want 1 to %d letters, digits, - and _", cfg.Name, transport.MaxToken)
	}
	if cfg.Machine == nil || cfg.Transport == nil || cfg.Sink == nil || cfg.Log == nil {
		return nil, errors.New("shell: no machine, transport, sink or log")
	}
	backups := &backupGroup{disk: cfg.Backups, bus: cfg.Transport, name: cfg.Name}
	if cfg.Backups == nil {
		backups.disk = noBackups{}
	} else if cfg.Sink.Grouped() {
		backups.members = Parties(cfg.Membership)
	}
	if cfg.Restricted == nil {
		cfg.Restricted = func(transport.PartyID) bool { return false }
	}
	workers := &registry{view: cfg.Machine.View, workers: map[transport.PartyID]*workerInfo{}, rejections: map[transport.RunID]rejection{}}
	s := &Shell{cfg: cfg, catalog: newCatalog(&cfg, backups), backups: backups, workers: workers}
	s.groups = &workerGroups{scaled: cfg.Groups, workers: workers}
	s.waits = &waitClocks{marks: map[coordinator.RunID]waitMark{}, reasons: map[coordinator.RunID]string{}}
	return s, nil
}

// Intervals and timeouts.
const (
	tickInterval    = 500 * time.Millisecond // a lease expires at most this late
	publishInterval = time.Second            // between status broadcasts
	retryInterval   = 2 * time.Second        // between retries of pending decisions
	maxBatchDelay   = 250 * time.Millisecond // between batched proposals
	restartDelay    = time.Second            // before a failed component is restarted
)

// Concurrency and queue limits.
const (
	maxRequests   = 256     // handled concurrently
	maxRoundTrips = 16      // concurrent requests to the transport for the reports at a barrier
	maxOutgoing   = 1 << 16 // queued messages; beyond this the oldest are dropped
)

// Alone leads until ctx ends, without an election. It is for a coordinator.Journal.
func (s *Shell) Alone(ctx context.Context) error {
	var term uint64
	s.cfg.Machine.View(func(m *coordinator.Machine) { term = m.Term() + 1 })
	ctx, end := context.WithCancel(ctx)
	var keeping sync.WaitGroup
	keeping.Go(func() { s.reconcileBackups(ctx) })
	err := s.Lead(ctx, term)
	end()
	keeping.Wait()
	return errors.Join(err, s.cfg.Sink.Close())
}

// Follow leads whenever r is the leader, until ctx ends. In a group it stores copies of the draws throughout.
func (s *Shell) Follow(ctx context.Context, r Replica) error {
	var keeping sync.WaitGroup
	if s.cfg.Sink.Grouped() {
		keeping.Go(func() {
			_ = s.supervise(ctx, "copies", func(ctx context.Context) error { return s.cfg.Sink.Replicate(ctx, s, s) })
		})
	}
	keeping.Go(func() { s.reconcileBackups(ctx) })
	keeping.Go(func() { s.cfg.Sink.CopyInputs(ctx, s) })
	keeping.Go(func() { s.cfg.Sink.CheckAll(ctx, s) })
	keeping.Go(func() { s.cfg.Sink.CompactAll(ctx, s) })
	keeping.Go(func() { s.cfg.Sink.DiscardAll(ctx, s.removals) })
	s.follow(ctx, r)
	keeping.Wait()
	return s.cfg.Sink.Close()
}

func (s *Shell) follow(ctx context.Context, r Replica) {
	leads, reasons := false, LogThrottle{}
	for {
		for !leads {
			select {
			case leads = <-r.Leadership():
			case <-ctx.Done():
				return
			}
		}
		term, err := r.Lead()
		if err == nil {
			leading, end := context.WithCancel(ctx)
			done := make(chan error, 1)
			go func() { done <- s.Lead(leading, term) }()
			select {
			case leads = <-r.Leadership():
			case <-ctx.Done():
			case err = <-done:
				done <- nil
			}
			end()
			err = errors.Join(err, <-done)
		}
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			if reason := err.Error(); reasons.Allow(reason) { // on a full disk every term ends immediately
				s.cfg.Log.Warn("lost leadership", "reason", reason)
			}
			if concurrent.Sleep(ctx, maxBatchDelay) != nil {
				return
			}
			select {
			case leads = <-r.Leadership():
			default: // still the leader, or the leader again
			}
		}
	}
}

// leaderTerm is a shell during one term of leadership. It routes requests and actions to the services.
type leaderTerm struct {
	*Shell
	proposer *proposer
	out      *outbox
	temp     *tempObjects
	reports  *reportBuffer
	leases   *leaseService
	decider  *decisionService
	storage  *storageService
	status   *statusService
	requests *requests.Service
}

// newTerm creates the services for a term.
func (s *Shell) newTerm(number uint64) *leaderTerm {
	bus, keeps, log := s.cfg.Transport, s.cfg.Sink, s.cfg.Log
	outcome := s.backups.objects(transport.Outcome)
	t := &proposer{Machine: s.cfg.Machine, term: number, began: time.Now()}
	out := &outbox{name: s.cfg.Name, bus: bus, log: log, sequence: &s.sequence, ready: make(chan struct{}, 1)}
	passing := &tempObjects{states: map[coordinator.Tenure][]transport.Digest{}}
	people := &quotaPolicy{view: t.View, catalog: s.catalog, limits: s.cfg.Limits}
	places := &placement{view: t.View, workers: s.workers, coming: s.cfg.Coming, began: t.began, runs: map[coordinator.RunID]*history{}}
	s.placement.Store(places)
	reports := &reportBuffer{view: t.View, bus: bus, backups: s.backups, maxInline: s.cfg.MaxInline, log: log, held: map[blockKey]*report{}}
	r := &leaderTerm{
		Shell: s, proposer: t, out: out, temp: passing, reports: reports,
		leases: &leaseService{
			proposer: t, catalog: s.catalog, workers: s.workers, temp: passing, sink: keeps, bus: bus, out: out,
			version: s.cfg.Version, faulty: s.cfg.Faulty, renewals: make(chan *renewal),
			policy: people, placement: places, stalls: &s.stalls, backups: s.backups, unreadable: &s.unreadable,
		},
		decider: &decisionService{
			proposer: t, catalog: s.catalog, reports: reports, temp: passing, sink: keeps, outcome: outcome, out: out,
			decideWarmup: s.cfg.Decide, stalls: &s.stalls, deciding: map[coordinator.RunID]context.CancelFunc{},
		},
		storage: &storageService{
			proposer: t, catalog: s.catalog, temp: passing, sink: keeps, bus: bus, out: out,
			sharedRows: s.cfg.SharedRows, restricted: s.cfg.Restricted, cleanups: map[coordinator.RunID]chan struct{}{},
		},
		status: &statusService{name: s.cfg.Name, view: t.View, catalog: s.catalog, workers: s.workers, policy: people, placement: places, coming: s.cfg.Coming, sink: keeps, out: out},
	}
	t.perform = r.perform
	r.requests = requests.New(requests.Leader{
		View: t.View, Submission: s.catalog.lookUp, Transport: bus, Inputs: s.catalog.inputs, MayChange: s.MayChange, Event: out.event,
		Admit: r.admit, AwaitCleanups: r.storage.awaitCleanups,
		Propose: t.propose, Create: r.create, Control: r.control, Pause: r.pause,
		Answer: r.dispatch, Workers: r.listWorkers,
		ReadFile: func(ctx context.Context, m *transport.ReadFile) (transport.Message, error) {
			reply, _, err := keeps.ReadFile(ctx, r, m)
			return reply, err
		},
	})
	r.status.requests = r.requests
	r.leases.groups, r.status.groups, r.status.waits = s.groups, s.groups, s.waits
	r.status.runs, r.status.stalls = s, &s.stalls
	r.storage.archived = s.cfg.Archived
	r.storage.retention = s.cfg.Keep
	return r
}

// Lead serves requests and performs actions for one term, until ctx ends or leadership is lost, which is an error. It
// waits for all of its goroutines before returning.
func (s *Shell) Lead(ctx context.Context, term uint64) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	r := s.newTerm(term)
	if _, err := r.proposer.propose(ctx, &coordinator.Tick{Term: term}); err != nil {
		return err
	}
	control, err := s.cfg.Transport.Subscribe(ctx, transport.Filter{Channel: transport.Control})
	if err != nil {
		return fmt.Errorf("shell: %w", err)
	}
	var parts sync.WaitGroup
	broken := make(chan error, 8)
	begin := func(part func(context.Context) error) {
		parts.Go(func() {
			if err := part(ctx); err != nil && ctx.Err() == nil {
				broken <- err
			}
		})
	}
	begin(func(ctx context.Context) error { return r.serve(ctx, control) })
	begin(r.tick)
	begin(r.leases.batchRenewals)
	begin(r.out.send)
	begin(r.status.publish)
	begin(r.storage.collectGarbage)
	begin(r.noteEnded)
	begin(r.keepUpRequests)
	begin(func(ctx context.Context) error {
		return r.supervise(ctx, "moments", r.withReclaim(transport.Statistics, r.reports.collect))
	})
	begin(func(ctx context.Context) error { return r.supervise(ctx, "heartbeats", r.leases.watchHeartbeats) })
	begin(func(ctx context.Context) error {
		serve := func(ctx context.Context) error { return s.cfg.Sink.Serve(ctx, s.cfg.Transport, r) }
		return r.supervise(ctx, "sink", r.withReclaim(transport.Draws, serve))
	})
	r.proposer.performDue(ctx)
	s.leads.Store(true)
	if s.cfg.OnLead != nil {
		s.cfg.OnLead()
	}
	select {
	case <-ctx.Done():
	case err = <-broken:
	}
	s.leads.Store(false) // at once: the parts may take a while to end
	end()
	err = errors.Join(err, control.Close())
	parts.Wait()
	r.proposer.work.Wait()
	return err
}

// keepUpRequests advances the requests until ctx ends.
func (r *leaderTerm) keepUpRequests(ctx context.Context) error {
	var reasons LogThrottle
	return r.requests.Run(ctx, func(id transport.RunID, err error) {
		if reasons.Allow(err.Error()) {
			r.cfg.Log.Warn("failed to advance a request; will retry", "run", string(id), "reason", err.Error())
		}
	})
}

// supervise runs a component and restarts it whenever it fails.
func (s *Shell) supervise(ctx context.Context, name string, part func(context.Context) error) error {
	for {
		err := part(ctx)
		if ctx.Err() != nil {
			return nil
		}
		s.cfg.Log.Warn("restarting a coordinator component", "part", name, "reason", fmt.Sprint(err))
		if concurrent.Sleep(ctx, restartDelay) != nil {
			return nil
		}
	}
}

// withReclaim wraps a queue consumer so that it first reclaims the messages delivered to the previous leader, which may
// have died. Workers are waiting on them.
func (r *leaderTerm) withReclaim(c transport.Channel, part func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := transport.Reclaim(ctx, r.cfg.Transport, c); err != nil {
			return err
		}
		return part(ctx)
	}
}

// tick drives the state machine's clock, which expires leases. A coordinator that has lost leadership finds out here.
func (r *leaderTerm) tick(ctx context.Context) error {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	last := r.proposer.began
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		_, err := r.proposer.propose(ctx, &coordinator.Tick{Term: r.proposer.term, Total: r.proposer.elapsed()})
		if errors.Is(err, coordinator.ErrNotLeader) {
			return err
		}
		if err != nil && ctx.Err() == nil {
			r.cfg.Log.Warn("cluster clock paused: no quorum, or the log can't be written", "reason", err.Error())
		}
		r.decider.enforceDeadlines(ctx)
		r.endLongWaits(ctx)
		if time.Since(last) >= retryInterval {
			last = time.Now()
			r.proposer.performDue(ctx)
			r.leases.migrateRuns(ctx)
		}
	}
}
