package simulation

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/backup"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/faulty"
)

// workers is the number in a schedule without streamed rows.
const workers = 2

// cluster is the processes of one schedule. The coordinators come first, and then the workers.
type cluster struct {
	schedule
	run     *run
	ctx     context.Context
	dir     string
	bus     bus
	ledger  ledger // of a single coordinator
	history history
	hosts   []*host // of the workers; nil without streamed rows
	log     *slog.Logger
	plan    faulty.Plan // of every link
	running sync.WaitGroup

	mu        sync.Mutex // guards schedule.faults, which are those still to come, and the fields below
	random    *rand.Rand
	processes []*process
	disks     []*disk // of each coordinator; nil if it is gone for good
	leader    int     // the coordinator that last began to lead
	operator  operator
	started   uint64
	steps     int
	struck    []string  // describes the faults that have come
	healed    time.Time // when the last of them ends
	violation error     // the first one of an invariant

	outage    ailment       // of the bucket
	disrupted time.Duration // the total length of the faults that can strike every worker
	lastRead  int           // the step of the last request to the bucket
	sharers   int           // the machines that have taken part in passes
	declined  bool          // the submitter was left with a job
	resumed   int           // how often the run was resumed after it had failed for lack of workers
}

// process is a coordinator or a worker.
type process struct {
	index   int
	link    *link
	network *faulty.Transport
	ctx     context.Context // ends when it crashes
	end     context.CancelFunc
	ended   chan struct{}

	// Only coordinators have the fields below.
	disk     *disk
	replica  atomic.Pointer[replica.Replica] // nil unless Raft is running
	listener atomic.Pointer[listener]
	cutUntil [groupSize]atomic.Int64 // when its Raft traffic reaches each peer again, as Unix time in ns
}

func (p *process) kill() {
	p.link.dead.Store(true)
	p.end()
}

// start starts process i after a delay, and after its predecessor has ended. The caller holds mu.
func (c *cluster) start(i int, delay time.Duration) {
	c.started++
	ctx, end := context.WithCancel(c.ctx)
	plan, before, name := c.plan, c.processes[i], transport.PartyID(fmt.Sprint("p", c.started))
	plan.Seed += c.started
	p := &process{index: i, link: &link{bus: &c.bus, step: c.step}, ctx: ctx, end: end, ended: make(chan struct{})}
	p.network, c.processes[i] = faulty.Wrap(p.link, plan), p
	if i < c.coordinators {
		p.disk = c.disks[i]
	}
	c.running.Go(func() {
		defer close(p.ended)
		_ = concurrent.Sleep(ctx, delay) // the loop below checks ctx
		if before != nil && i < c.coordinators {
			<-before.ended
		}
		for ; ctx.Err() == nil; _ = concurrent.Sleep(ctx, time.Second) {
			switch {
			case i >= c.coordinators:
				c.runWorker(p, name)
			case c.coordinators > 1:
				c.runMember(p)
			default:
				c.runAlone(p)
			}
		}
	})
}

func (c *cluster) runWorker(p *process, name transport.PartyID) {
	ctx, cfg := p.ctx, worker.Config{Name: name, Version: build.Drey(), Slots: 2, Engine: shared, Log: c.log.With("worker", name)}
	if c.hosts == nil {
		cfg.GradientTime, cfg.Compute = 50*time.Millisecond, c.compute
	} else {
		h := c.hosts[p.index-c.coordinators]
		ctx = context.WithValue(ctx, machineKey{}, h)
		cfg.Slots, cfg.Packs = 1, 4
		cfg.Share, cfg.Compute, cfg.BeforeShards = true, remote.Compute, h.beforeShards
	}
	must(worker.Run(ctx, p.network, cfg))
}

// runAlone runs a single coordinator from its disk for one term.
func (c *cluster) runAlone(p *process) {
	sh := c.newShell(p, shell.Config{Name: "coordinator", Machine: &c.ledger, Log: c.log}, nil)
	if err := sh.Alone(p.ctx); err != nil {
		c.log.Info("term ended", "reason", err)
	}
}

// newShell completes a configuration with a process's disk and link.
func (c *cluster) newShell(p *process, cfg shell.Config, group *sink.Group) *shell.Shell {
	files := shelltest.Unsynced{} // what it writes counts as synced
	var err error
	cfg.Backups, err = backup.Open(filepath.Join(p.disk.dir, "objects"), files)
	must(err)
	cfg.Sink, err = sink.New(sink.Config{Path: p.disk.path, Files: store.Options{FS: files}, Group: group, Log: cfg.Log})
	must(err)
	cfg.Machine = machine{cfg.Machine, p.link}
	cfg.Transport = p.network
	cfg.Version = build.Drey()
	cfg.MaxInline = c.inline
	cfg.Decide = warmup.Decide
	cfg.Check = job.Check
	sh, err := shell.New(cfg)
	must(err)
	return sh
}

// view calls f with the latest leader's state machine, unless that coordinator is down.
func (c *cluster) view(f func(*coordinator.Machine)) {
	c.mu.Lock()
	r := c.processes[c.leader].replica.Load()
	c.mu.Unlock()
	if c.coordinators == 1 {
		c.ledger.View(f)
	} else if r != nil {
		r.View(f)
	}
}

// fail records the violation of an invariant.
func (c *cluster) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.violation = cmp.Or(c.violation, err)
}

// ledger is a single coordinator's state machine, which survives every fault.
type ledger struct {
	mu      sync.Mutex // guards the field below
	machine coordinator.Machine
}

func (l *ledger) View(f func(*coordinator.Machine)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.machine)
}

func (l *ledger) Propose(_ context.Context, cmd coordinator.Command) (out coordinator.Result, err error) {
	own, err := coordinator.DecodeCommand(coordinator.EncodeCommand(cmd))
	must(err)
	l.View(func(m *coordinator.Machine) { out = m.Apply(own) })
	return out, nil
}

// machine is one process's access to the ledger. Faults strike before and after the commands that refer to objects.
type machine struct {
	shell.Machine
	link *link
}

func (m machine) Propose(ctx context.Context, cmd coordinator.Command) (out coordinator.Result, err error) {
	step := func() {}
	if timed, ok := cmd.(*coordinator.Timed); ok {
		switch timed.Command.(type) {
		case *coordinator.Submit, *coordinator.Commit, *coordinator.Decide:
			step = m.link.step
		}
	}
	if step(); m.link.awake() != nil {
		return out, coordinator.ErrUnknown
	}
	out, err = m.Machine.Propose(ctx, cmd)
	if step(); m.link.awake() != nil {
		return coordinator.Result{}, coordinator.ErrUnknown
	}
	return out, err
}
