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
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Machine is a coordinator.Journal or replica.Replica: what keeps the machine.
type Machine interface {
	// Propose has a command applied. After an error it may or may not have been.
	Propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error)
	// View calls f with the machine, which f must neither change nor keep.
	View(f func(*coordinator.Machine))
}

// Replica is a replica.Replica: a machine that others keep too, and that leads now and then.
type Replica interface {
	// Leadership returns a channel that says true when this coordinator begins to lead, and false when it ends.
	Leadership() <-chan bool
	// Lead makes sure that a new leader has all that was decided before it, and returns its term.
	Lead() (term uint64, err error)
}

// Config is what a shell is told.
type Config struct {
	Name      transport.PartyID // of the coordinator
	Version   string            // of drey, as workers' replay classes end with it; "": runs stay with the class that began them
	Machine   Machine
	Transport transport.Transport
	Sink      *sink.Sink
	// Decide says how pooled warmup goes on. What it returns is a function of its argument alone. nil: runs that pool warmup are refused.
	Decide func(b *Barrier) (*Answer, error)
	// Membership is the group's, which others may join; nil for a coordinator that is alone.
	Membership Membership
	// Verify returns an error unless a manifest's signature is by a key that is trusted; nil trusts all.
	Verify func(manifest, key, signature []byte) error
	// Check returns an error unless the program that a manifest names can be run by workers; nil takes all.
	Check func(ctx context.Context, inputs transport.Objects, m *transport.Manifest) error
	// SharedRows returns the files outside of the cluster that a run needs, which are removed with the last one that does; nil: there are none.
	SharedRows func(ctx context.Context, inputs transport.Objects, m *transport.Manifest) ([]string, error)
	// Page returns a link to the page that shows runs, for a party and whoever it gives the link to: to change runs there, or only to look; nil: there is none.
	Page func(ctx context.Context, who transport.PartyID, change bool) (string, error)
	// Limits returns how many cores people may use at once, as it is now; nil: as many as there are.
	Limits func() *coordinator.Limits
	// Keep is how long runs are there that have ended, and that somebody has fetched; others stay twice as long. 0: until somebody removes them.
	Keep time.Duration
	// OnLead is called each time this coordinator has begun to lead, when requests are answered; nil does nothing.
	OnLead func()
	// Faulty is told why a pack can't be leased, each time that a worker asks for it; nil: nobody is.
	Faulty func(run transport.RunID, err error)
	// Coming says what workers are on their way, for who waits for one; "" for none. nil: workers come by themselves.
	Coming func() string
	Log    *slog.Logger
}

// Shell does what a machine decides. Its methods may be called from several goroutines.
type Shell struct {
	cfg Config

	*book    // which outlives a term, as the next two do
	workers  *roster
	sequence atomic.Uint64 // of log records
	leads    atomic.Bool
}

// New returns a shell that does nothing until Lead.
func New(cfg Config) (*Shell, error) {
	if !transport.IsToken(string(cfg.Name)) {
		return nil, fmt.Errorf("shell: the coordinator's name %q: want 1 to %d letters, digits, - and _", cfg.Name, transport.MaxToken)
	}
	if cfg.Machine == nil || cfg.Transport == nil || cfg.Sink == nil || cfg.Log == nil {
		return nil, errors.New("shell: no machine, transport, sink or log")
	}
	workers := &roster{view: cfg.Machine.View, workers: map[transport.PartyID]*introduction{}, refusals: map[transport.RunID]unable{}}
	return &Shell{cfg: cfg, book: newBook(&cfg), workers: workers}, nil
}

// Times of a shell.
const (
	tickTime    = 500 * time.Millisecond // between ticks: a lease ends that much late at most
	publishTime = time.Second            // between broadcasts of how runs are
	dueTime     = 2 * time.Second        // until decisions that could not be taken are tried again
	mostRest    = 250 * time.Millisecond // between proposals of what is gathered
	faultTime   = time.Second            // until a part that broke is begun again
	learnTime   = time.Second            // for which the others are asked what they read
)

// Bounds of what is done at once.
const (
	requests = 256     // being answered
	outgoing = 1 << 16 // messages to be sent; beyond them the oldest are lost
)

// Alone leads for as long as ctx goes on: the shell of a coordinator.Journal.
func (s *Shell) Alone(ctx context.Context) error {
	var term uint64
	s.cfg.Machine.View(func(m *coordinator.Machine) { term = m.Term() + 1 })
	return errors.Join(s.Lead(ctx, term), s.cfg.Sink.Close())
}

// Follow leads whenever a replica does, and keeps draws all the while where there are others, until ctx ends.
func (s *Shell) Follow(ctx context.Context, r Replica) error {
	var keeping sync.WaitGroup
	if s.cfg.Sink.Grouped() {
		keeping.Go(func() {
			_ = s.keep(ctx, "copies", func(ctx context.Context) error { return s.cfg.Sink.Keep(ctx, s) })
		})
	}
	keeping.Go(func() { s.cfg.Sink.Collect(ctx, s) })
	keeping.Go(func() { s.cfg.Sink.Gather(ctx, s) })
	keeping.Go(func() { s.cfg.Sink.DiscardAll(ctx, s.removals) })
	s.follow(ctx, r)
	keeping.Wait()
	return s.cfg.Sink.Close()
}

func (s *Shell) follow(ctx context.Context, r Replica) {
	leads, reasons := false, Reasons{}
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
			reign, end := context.WithCancel(ctx)
			done := make(chan error, 1)
			go func() { done <- s.Lead(reign, term) }()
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
			if reason := err.Error(); reasons.Due(reason) { // a full disk ends each reign at once
				s.cfg.Log.Warn("the coordinator does not lead any more", "reason", reason)
			}
			if !pause(ctx, mostRest) {
				return
			}
			select {
			case leads = <-r.Leadership():
			default: // it does, still or again
			}
		}
	}
}

// pause waits; it reports whether ctx goes on.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// reign is a shell while it leads: it brings requests, and what comes of commands, to the desk that each is for.
type reign struct {
	*Shell
	term    *term
	out     *outbox
	passing *passing
	reports *reports
	leases  *leaseDesk
	warmup  *warmupDesk
	files   *fileDesk
	status  *statusDesk
}

// reign returns a shell that leads in a term.
func (s *Shell) reign(number uint64) *reign {
	bus, keeps, log := s.cfg.Transport, s.cfg.Sink, s.cfg.Log
	outcome := bus.Objects(transport.Outcome)
	t := &term{Machine: s.cfg.Machine, number: number, began: time.Now()}
	out := &outbox{name: s.cfg.Name, bus: bus, log: log, sequence: &s.sequence, some: make(chan struct{}, 1)}
	passing := &passing{states: map[coordinator.Tenure][]transport.Digest{}}
	people := &people{view: t.View, book: s.book, limits: s.cfg.Limits}
	reports := &reports{view: t.View, bus: bus, log: log, held: map[place]*report{}}
	r := &reign{
		Shell: s, term: t, out: out, passing: passing, reports: reports,
		leases: &leaseDesk{
			term: t, book: s.book, workers: s.workers, passing: passing, sink: keeps, bus: bus, out: out,
			version: s.cfg.Version, faulty: s.cfg.Faulty, renewals: make(chan *renewal),
			people: people, members: s.cfg.Membership,
		},
		warmup: &warmupDesk{
			term: t, book: s.book, reports: reports, passing: passing, sink: keeps, outcome: outcome, out: out,
			how: s.cfg.Decide, deciding: map[coordinator.RunID]context.CancelFunc{},
		},
		files: &fileDesk{
			term: t, book: s.book, passing: passing, sink: keeps, bus: bus, out: out,
			sharedRows: s.cfg.SharedRows, clearing: map[coordinator.RunID]chan struct{}{},
		},
		status: &statusDesk{name: s.cfg.Name, view: t.View, book: s.book, workers: s.workers, people: people, coming: s.cfg.Coming, sink: keeps, out: out},
	}
	t.perform = r.perform
	r.files.keep, r.files.reads = s.cfg.Keep, r.leases.assigns.Load
	t.View(func(m *coordinator.Machine) { r.leases.assigns.Store(s.cfg.Membership == nil || m.Assigns()) })
	return r
}

// Lead takes requests and does what the machine decides in a term, until ctx ends or leadership is lost, which is an error. It
// waits until all that it began has ended.
func (s *Shell) Lead(ctx context.Context, term uint64) error {
	ctx, end := context.WithCancel(ctx)
	defer end()
	r := s.reign(term)
	if _, err := r.term.propose(ctx, &coordinator.Tick{Term: term}); err != nil {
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
	begin(r.leases.renew)
	begin(r.leases.learn)
	begin(r.out.send)
	begin(r.status.publish)
	begin(r.files.sweep)
	begin(func(ctx context.Context) error {
		return r.keep(ctx, "moments", r.reclaimed(transport.Statistics, r.reports.collect))
	})
	begin(func(ctx context.Context) error { return r.keep(ctx, "heartbeats", r.leases.listen) })
	begin(func(ctx context.Context) error {
		serve := func(ctx context.Context) error { return s.cfg.Sink.Serve(ctx, s.cfg.Transport, r) }
		return r.keep(ctx, "sink", r.reclaimed(transport.Draws, serve))
	})
	r.term.due(ctx)
	s.leads.Store(true)
	defer s.leads.Store(false)
	if s.cfg.OnLead != nil {
		s.cfg.OnLead()
	}
	select {
	case <-ctx.Done():
	case err = <-broken:
	}
	end()
	err = errors.Join(err, control.Close())
	parts.Wait()
	r.term.work.Wait()
	return err
}

// keep runs a part of the shell, and begins it again where it breaks.
func (s *Shell) keep(ctx context.Context, name string, part func(context.Context) error) error {
	for {
		err := part(ctx)
		if ctx.Err() != nil {
			return nil
		}
		s.cfg.Log.Warn("a part of the coordinator is begun again", "part", name, "reason", fmt.Sprint(err))
		if !pause(ctx, faultTime) {
			return nil
		}
	}
}

// reclaimed returns a part that begins with the messages of a queue that the coordinator had which led before, and may have died: workers wait for them.
func (r *reign) reclaimed(c transport.Channel, part func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := transport.Reclaim(ctx, r.cfg.Transport, c); err != nil {
			return err
		}
		return part(ctx)
	}
}

// tick tells the machine how time passes. A coordinator that does not lead any more learns it here.
func (r *reign) tick(ctx context.Context) error {
	ticker := time.NewTicker(tickTime)
	defer ticker.Stop()
	last := r.term.began
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		_, err := r.term.propose(ctx, &coordinator.Tick{Term: r.term.number, Total: r.term.total()})
		if errors.Is(err, coordinator.ErrNotLeader) {
			return err
		}
		if err != nil && ctx.Err() == nil {
			r.cfg.Log.Warn("time stands still: the coordinators do not agree, or the log can't be written", "reason", err.Error())
		}
		r.warmup.overdue(ctx)
		if time.Since(last) >= dueTime {
			last = time.Now()
			r.term.due(ctx)
			r.leases.move(ctx)
		}
	}
}
