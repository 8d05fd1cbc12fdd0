package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/backup"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/faulty"
)

// workers is the number of workers. Process 0 is the coordinator.
const workers = 2

// cluster is the processes of one schedule.
type cluster struct {
	ctx     context.Context
	dir     string
	bus     bus
	ledger  ledger
	log     *slog.Logger
	plan    faulty.Plan // of every link
	inline  int         // shell.Config.MaxInline
	running sync.WaitGroup

	mu        sync.Mutex // guards the fields below
	random    *rand.Rand
	processes [1 + workers]*process
	started   uint64
	steps     int
	faults    []fault   // still to come
	struck    []string  // describes those that have come
	healed    time.Time // when the last of them ends
}

// process is a coordinator or a worker.
type process struct {
	link    *link
	network *faulty.Transport
	end     context.CancelFunc
	ended   chan struct{}
}

// start starts process i after a delay, and after its predecessor has ended. The caller holds mu.
func (c *cluster) start(i int, delay time.Duration) {
	c.started++
	ctx, end := context.WithCancel(c.ctx)
	plan, before, name := c.plan, c.processes[i], transport.PartyID(fmt.Sprint("p", c.started))
	plan.Seed += c.started
	p := &process{link: &link{bus: &c.bus, step: c.step}, end: end, ended: make(chan struct{})}
	p.network, c.processes[i] = faulty.Wrap(p.link, plan), p
	c.running.Go(func() {
		defer close(p.ended)
		_ = concurrent.Sleep(ctx, delay) // the loop below checks ctx
		if before != nil && i == 0 {
			<-before.ended
		}
		for ; ctx.Err() == nil; _ = concurrent.Sleep(ctx, time.Second) {
			if i == 0 {
				c.coordinate(ctx, p)
			} else {
				must(worker.Run(ctx, p.network, worker.Config{
					Name: name, Version: "test", Slots: 2, Engine: shared, GradientTime: 50 * time.Millisecond, Log: c.log.With("worker", name),
				}))
			}
		}
	})
}

// coordinate runs the coordinator from its disk for one term.
func (c *cluster) coordinate(ctx context.Context, p *process) {
	files := shelltest.Unsynced{} // what it writes counts as synced
	backups, err := backup.Open(filepath.Join(c.dir, "objects"), files)
	must(err)
	s, err := sink.New(sink.Config{Path: c.path, Files: store.Options{FS: files}, Log: c.log})
	must(err)
	sh, err := shell.New(shell.Config{
		Name: "coordinator", Machine: machine{&c.ledger, p.link}, Transport: p.network, Sink: s, Backups: backups, MaxInline: c.inline,
		Decide: warmup.Decide, Check: job.Check, Log: c.log,
	})
	must(err)
	if err := sh.Alone(ctx); err != nil {
		c.log.Info("term ended", "reason", err)
	}
}

func (c *cluster) path(run transport.RunID) string { return filepath.Join(c.dir, string(run)) }

// ledger is the state machine, which survives every fault.
type ledger struct {
	mu      sync.Mutex // guards the field below
	machine coordinator.Machine
}

func (l *ledger) View(f func(*coordinator.Machine)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.machine)
}

// machine is one process's access to the ledger. Faults strike before and after the commands that refer to objects.
type machine struct {
	*ledger
	link *link
}

func (m machine) Propose(_ context.Context, cmd coordinator.Command) (out coordinator.Result, err error) {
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
	own, err := coordinator.DecodeCommand(coordinator.EncodeCommand(cmd))
	must(err)
	m.View(func(x *coordinator.Machine) { out = x.Apply(own) })
	if step(); m.link.awake() != nil {
		return coordinator.Result{}, coordinator.ErrUnknown
	}
	return out, nil
}

// fault is something that goes wrong at a step.
type fault struct {
	step    int
	kind    kind
	process int
	loss    loss
	lasts   time.Duration
}

type kind int

const (
	powerCut kind = iota // the coordinator crashes, and the bus loses storage
	busLoss              // only the latter
	crash
	pause
	cutOutbound
	cutInbound
	cutBoth
	kinds
)

var kindNames = strings.Split("power cut,bus loss,crash,pause,outbound partition,inbound partition,partition", ",")

// step counts an operation, and applies the faults that are due before it.
func (c *cluster) step() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.steps++; len(c.faults) > 0 && c.faults[0].step <= c.steps && c.ctx.Err() == nil; c.faults = c.faults[1:] {
		c.strike(c.faults[0])
	}
}

// strike applies a fault. The caller holds mu.
func (c *cluster) strike(f fault) {
	text := fmt.Sprintf("step %d: %s of process %d for %v", c.steps, kindNames[f.kind], f.process, f.lasts)
	p, until := c.processes[f.process], time.Now().Add(f.lasts)
	if f.kind <= busLoss {
		text += ", storage " + f.loss.String()
		c.bus.restart(f.loss, c.random)
	}
	switch f.kind {
	case powerCut, crash:
		p.link.dead.Store(true)
		p.end()
		c.start(f.process, f.lasts)
	case pause:
		p.link.pausedUntil.Store(until.UnixNano())
	case cutOutbound, cutInbound, cutBoth:
		directions := faulty.Direction(f.kind - cutOutbound + 1)
		p.network.Cut(directions)
		p.link.deaf.Store(directions&faulty.Inbound != 0)
		c.running.Go(func() {
			_ = concurrent.Sleep(c.ctx, f.lasts) // it also heals when the schedule ends
			p.network.Heal()
			p.link.deaf.Store(false)
		})
	}
	if c.struck = append(c.struck, text); until.After(c.healed) {
		c.healed = until
	}
	c.log.Info("FAULT " + text)
}
