package simulation

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/faulty"
)

var (
	first     = flag.Uint64("first", 0, "seed of the first schedule")
	schedules = flag.Uint64("schedules", 0, "number of schedules of TestSchedules; 0 means the suite's default")
	verbose   = flag.Bool("log", false, "print the cluster's log")
)

// TestSchedules runs random schedules of one to five faults. A seed fixes the faults, but not the order of goroutines.
func TestSchedules(t *testing.T) {
	r, n := newRun(t, 3), *schedules
	if n == 0 {
		n = require.Size[uint64](40, 300)
	}
	steps, struck := simulate(t, r, 0, 1, nil).steps, 0
	for seed := *first; seed < *first+n; seed++ {
		random := rand.New(rand.NewPCG(seed, 1))
		faults := make([]fault, 1+random.IntN(5))
		for i := range faults {
			f := fault{step: 1 + random.IntN(steps), kind: kind(random.IntN(int(kinds))), loss: loss(random.IntN(int(losses)))}
			if f.lasts = time.Duration(1+random.IntN(400)) * 100 * time.Millisecond; f.kind > busLoss {
				f.process = random.IntN(1 + workers)
			}
			faults[i] = f
		}
		slices.SortStableFunc(faults, func(a, b fault) int { return a.step - b.step })
		struck += len(simulate(t, r, seed, min(random.IntN(4), 1), faults).struck) // mostly, reports and metrics are objects
	}
	if t.Logf("%d schedules with %d faults, in a run of %d steps", n, struck, steps); struck < 2*int(n) && n > 20 {
		t.Error("most faults came after the end of their run")
	}
}

// TestPowerCutAtEveryStep cuts the power and wipes the bus before each operation in turn.
func TestPowerCutAtEveryStep(t *testing.T) {
	for name, c := range map[string]struct{ parameters, inline, stride int }{
		"small": {3, 1, require.Size(5, 1)},
		"large": {20_000, 0, require.Size(101, 7)}, // its blocks, states, reports and metrics are too large for a message
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, c.parameters)
			for step := 1 + c.stride/2; ; step += c.stride {
				if len(simulate(t, r, 0, c.inline, []fault{{step: step, kind: powerCut, lasts: time.Second}}).struck) == 0 {
					break
				}
			}
		})
	}
}

// TestInputsDamagedDuringOutage restarts the coordinator so often that it has not yet compared the inputs with their
// backups when the workers give up on them. Each outage is too short for the leases to expire.
func TestInputsDamagedDuringOutage(t *testing.T) {
	r := newRun(t, 3)
	for step := 8; step <= 12; step++ {
		simulate(t, r, 0, 1, []fault{
			{step: step, kind: powerCut, loss: damaged, lasts: 4 * time.Second},
			{step: step + 14, kind: crash, lasts: 4 * time.Second},
			{step: step + 24, kind: crash, lasts: 4 * time.Second},
		})
	}
}

// patience is the virtual time in which a run must end after its last fault. The slowest recovery, of a lost message,
// takes a minute, and lossy links may need it several times.
const patience = 10 * time.Minute

// simulate completes a run under faults, and checks its draws. With an odd seed, all links also lose messages.
func simulate(t *testing.T, r *run, seed uint64, inline int, faults []fault) (c *cluster) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		c = &cluster{
			ctx: ctx, dir: t.TempDir(), log: slog.New(slog.DiscardHandler), inline: inline, random: rand.New(rand.NewPCG(seed, 2)),
			faults: faults, healed: time.Now(),
		}
		if *verbose {
			c.log = slog.New(slog.NewTextHandler(t.Output(), nil))
		}
		if seed%2 == 1 {
			c.plan = faulty.Plan{Seed: seed << 8, Drop: 0.02, Lost: 0.02, Duplicate: 0.05, Delay: 0.05}
		}
		c.mu.Lock()
		c.bus.restart(wiped, c.random)
		for i := range c.processes {
			c.start(i, 0)
		}
		c.mu.Unlock()
		id, err := c.complete(r)
		end()
		c.running.Wait()
		must(c.bus.current().Close())
		if err == nil {
			err = r.check(c.path(id))
		}
		if err != nil {
			t.Errorf("seed %d (-first %[1]d -schedules 1 -log): %v\n%s", seed, err, strings.Join(c.struck, "\n"))
		}
	})
	return c
}

// overdue reports whether the last fault ended too long ago.
func (c *cluster) overdue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.healed) > patience
}

// complete submits a run and waits until its directory says that it is done. The client uploads nothing once its
// submission is in the ledger.
func (c *cluster) complete(r *run) (id transport.RunID, err error) {
	client := &link{bus: &c.bus, step: func() {}}
	command := transport.Command{Party: "client", Incarnation: 1}
	for ; id == ""; time.Sleep(time.Second) {
		for _, data := range r.inputs {
			_, err := client.Objects(transport.Inputs).Put(c.ctx, data)
			must(err)
		}
		manifest, err := transport.Pack(c.ctx, client.Objects(transport.Inputs), r.manifest)
		must(err)
		_, err = transport.Ask[*transport.Submitted](c.ctx, client, &transport.Submit{Command: command, Manifest: manifest})
		c.ledger.View(func(m *coordinator.Machine) {
			if runs := m.Runs(); len(runs) > 0 {
				id = transport.RunID(runs[0])
			}
		})
		if c.overdue() {
			return id, fmt.Errorf("the run can't be submitted: %w", err)
		}
	}
	for ; !c.overdue(); time.Sleep(time.Second) {
		var p coordinator.Progress
		c.ledger.View(func(m *coordinator.Machine) { p, _ = m.Progress(coordinator.RunID(id)) })
		if p.Status == coordinator.Failed {
			return id, fmt.Errorf("the run failed: %s", p.Reason)
		}
		if p.Status != coordinator.Done {
			continue
		}
		if stored, err := store.ReadRun(c.path(id)); err == nil && stored.State == store.Done {
			return id, nil
		}
	}
	s, err := transport.Ask[*transport.RunStatus](c.ctx, client, &transport.Status{Command: command, Run: id})
	if err != nil {
		return id, fmt.Errorf("the run has not ended, and has no status: %w", err)
	}
	return id, fmt.Errorf("%v after the last fault, the run's directory is unfinished; it is %s: %s", patience, s.State, s.Notice)
}

// check compares the draws in a directory with those of a local run.
func (r *run) check(dir string) error {
	stored, err := results.Open(dir)
	if err != nil {
		return err
	}
	defer stored.Close()
	got, err := drawsOf(stored)
	if err == nil && !slices.EqualFunc(got, r.want, slices.Equal) {
		err = fmt.Errorf("the draws differ from those of a local run")
	}
	return err
}
