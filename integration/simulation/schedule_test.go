package simulation

import (
	"cmp"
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
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/faulty"
)

var (
	first     = flag.Uint64("first", 0, "seed of the first schedule")
	schedules = flag.Uint64("schedules", 0, "number of random schedules; 0 means the suite's default")
	verbose   = flag.Bool("log", false, "print the cluster's log")
)

// schedule is a cluster and what happens to it.
type schedule struct {
	seed         uint64 // if it is odd, links also lose and delay messages
	coordinators int    // 1 or groupSize
	inline       int    // shell.Config.MaxInline
	faults       []fault
}

// TestSchedules runs random schedules on three coordinators. A seed fixes the faults, but neither the order of
// goroutines nor Raft's timeouts.
func TestSchedules(t *testing.T) { runSchedules(t, groupSize, require.Size[uint64](15, 100)) }

// TestSchedulesAlone runs random schedules on one coordinator.
func TestSchedulesAlone(t *testing.T) { runSchedules(t, 1, require.Size[uint64](20, 150)) }

func runSchedules(t *testing.T, coordinators int, n uint64) {
	r := newRun(t, 3)
	n = cmp.Or(*schedules, n)
	steps := simulate(t, r, schedule{coordinators: coordinators, inline: 1}).steps
	struck, outcomes := 0, map[outcome]int{}
	for seed := *first; seed < *first+n; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := simulate(t, r, randomSchedule(seed, coordinators, workers, steps))
			struck += len(c.struck)
			for _, o := range c.operator.outcomes {
				outcomes[o]++
			}
		})
	}
	t.Logf("%d schedules with %d faults, in a run of %d steps; changes of membership: %v", n, struck, steps, outcomes)
	if struck < 2*int(n) && n > 20 && !t.Failed() {
		t.Error("most faults came after the end of their run")
	}
}

// randomSchedule returns one to five faults. Two thirds of a group's schedules lose coordinators' disks.
func randomSchedule(seed uint64, coordinators, workers, steps int) schedule {
	random := rand.New(rand.NewPCG(seed, 1))
	kinds := []kind{powerCut, busLoss, crash, pause, cutOutbound, cutInbound, cutBoth}
	changes := []kind{replace, restore, interruptJoin, interruptJoin, retire}
	losesDisks := coordinators > 1 && random.IntN(3) > 0
	if coordinators > 1 {
		kinds = append(kinds, crash, cutPeer, cutPeer)
	}
	faults := make([]fault, 1+random.IntN(5))
	for i := range faults {
		f := fault{
			step:    1 + random.IntN(steps),
			kind:    kinds[random.IntN(len(kinds))],
			process: random.IntN(coordinators + workers),
			loss:    loss(random.IntN(int(losses))),
			lasts:   time.Duration(1+random.IntN(400)) * 100 * time.Millisecond,
			change:  min(change(random.IntN(4)), promotion),
			reaches: reach(random.IntN(int(toBoth) + 1)),
		}
		if i > 0 && random.IntN(2) == 0 { // during the recovery from the previous fault
			f.step = faults[i-1].step + random.IntN(12)
		}
		if losesDisks && (i == 0 || random.IntN(4) == 0) {
			f.kind = changes[random.IntN(len(changes))]
			f.lasts /= 8 // so that the join overlaps the run and its other faults
		}
		if f.kind >= cutPeer || (coordinators > 1 && random.IntN(3) == 0) {
			f.process = random.IntN(coordinators)
		}
		faults[i] = f
	}
	slices.SortStableFunc(faults, func(a, b fault) int { return a.step - b.step })
	inline := min(random.IntN(4), 1) // mostly, reports and metrics are objects
	return schedule{seed: seed, coordinators: coordinators, inline: inline, faults: faults}
}

// TestLeaderLostAtEveryStepOfJoin loses the leader when each change of a join has reached each set of the others. If
// either has the promotion, they must finish without that leader's disk. Until then two of three voters are lost, and
// they must wait for it.
func TestLeaderLostAtEveryStepOfJoin(t *testing.T) {
	r := newRun(t, 3)
	for change := range promotion + 1 {
		for reaches := range toBoth + 1 {
			t.Run(fmt.Sprint(change, " reaches ", reaches), func(t *testing.T) {
				f := fault{step: 40, kind: interruptJoin, process: 1, lasts: 2 * time.Second, change: change, reaches: reaches}
				c := simulate(t, r, schedule{seed: 4 * uint64(reaches), coordinators: groupSize, faults: []fault{f}})
				want := neededVote
				if change == promotion && reaches != toNeither {
					want = survived
				}
				if !slices.Contains(c.operator.outcomes, want) {
					t.Errorf("outcomes %q, want %q", c.operator.outcomes, want)
				}
			})
		}
	}
}

// TestEmptyDiskElectsNobody commits without one follower, and then loses the other's disk while the leader is down. The
// follower that is behind must not be elected with the replacement's vote.
func TestEmptyDiskElectsNobody(t *testing.T) {
	simulate(t, newRun(t, 3), schedule{coordinators: groupSize, faults: []fault{
		{step: 30, kind: crash, process: 1, lasts: 20 * time.Second},
		{step: 90, kind: replace, process: 2, lasts: time.Second},
		{step: 90, kind: crash, process: 0, lasts: 40 * time.Second},
	}})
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
				faults := []fault{{step: step, kind: powerCut, lasts: time.Second}}
				if len(simulate(t, r, schedule{coordinators: 1, inline: c.inline, faults: faults}).struck) == 0 {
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
		simulate(t, r, schedule{coordinators: 1, inline: 1, faults: []fault{
			{step: step, kind: powerCut, loss: damaged, lasts: 4 * time.Second},
			{step: step + 14, kind: crash, lasts: 4 * time.Second},
			{step: step + 24, kind: crash, lasts: 4 * time.Second},
		}})
	}
}

// TestBusAndLeaderLostAtEveryStep wipes the bus and loses the leader for good before each operation in turn. The others
// must have every object that the ledger refers to.
func TestBusAndLeaderLostAtEveryStep(t *testing.T) {
	r := newRun(t, 3)
	for step := 1; ; step += require.Size(13, 2) {
		faults := []fault{{step: step, kind: busLoss}, {step: step, kind: retire}}
		if len(simulate(t, r, schedule{coordinators: groupSize, inline: 1, faults: faults}).struck) == 0 {
			break
		}
	}
}

// patience is the virtual time in which a run must end after its last fault. The slowest recovery, of a lost message,
// takes a minute, and lossy links may need it several times.
const patience = 10 * time.Minute

// simulate completes a run under faults, and checks its draws.
func simulate(t *testing.T, r *run, s schedule) (c *cluster) {
	seed := s.seed
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		c = &cluster{
			ctx: ctx, dir: t.TempDir(), log: slog.New(slog.DiscardHandler), random: rand.New(rand.NewPCG(seed, 2)),
			schedule: s, run: r, processes: make([]*process, s.coordinators+workers), healed: time.Now(),
		}
		if r.rows != nil {
			c.processes = make([]*process, s.coordinators+rowWorkers)
			for range rowWorkers {
				c.hosts = append(c.hosts, &host{c: c})
			}
		}
		if *verbose {
			c.log = slog.New(slog.NewTextHandler(t.Output(), nil))
		}
		if seed%2 == 1 {
			c.plan = faulty.Plan{Seed: seed << 8, Drop: 0.02, Lost: 0.02, Duplicate: 0.05, Delay: 0.05}
		}
		c.mu.Lock()
		c.bus.restart(wiped, c.random)
		for range s.coordinators {
			c.disks = append(c.disks, c.newDisk())
		}
		for i := range c.processes {
			c.start(i, 0)
		}
		c.mu.Unlock()
		id, err := c.complete(r)
		end()
		c.running.Wait()
		must(c.bus.current().Close())
		err = cmp.Or(c.violation, err)
		for _, d := range c.disks {
			if err == nil && d != nil {
				err = r.check(d.path(id))
			}
		}
		if err != nil {
			t.Errorf("seed %d (-first %[1]d -schedules 1 -log): %v\n%s", seed, err, strings.Join(c.struck, "\n"))
		}
	})
	return c
}

// overdue reports whether the last fault ended too long ago, or the schedule has already failed.
func (c *cluster) overdue() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.healed) > patience || c.violation != nil
}

// complete submits a run and waits until the cluster has settled. The client uploads nothing once its
// submission is in the ledger.
func (c *cluster) complete(r *run) (id transport.RunID, err error) {
	if r.rows != nil {
		if err := c.survey(r); err != nil {
			return "", err
		}
	}
	if r.requested {
		if id, err = c.request(); err != nil {
			return "", fmt.Errorf("the request can't be submitted: %w", err)
		}
	}
	client := &link{bus: &c.bus, step: func() {}}
	command := transport.Command{Party: "client", Incarnation: 1}
	for ; id == ""; time.Sleep(time.Second) {
		for _, data := range r.inputs {
			_, _ = client.Objects(transport.Inputs).Put(c.ctx, data) // if the bus restarts, the submission fails
		}
		manifest, err := transport.Pack(c.ctx, client.Objects(transport.Inputs), r.manifest)
		must(err)
		_, err = transport.Ask[*transport.Submitted](c.ctx, client, &transport.Submit{Command: command, Manifest: manifest})
		c.view(func(m *coordinator.Machine) {
			for _, run := range m.Runs() {
				if strings.HasPrefix(string(run), "run-") { // a job may be left
					id = transport.RunID(run)
				}
			}
		})
		if c.overdue() {
			return id, fmt.Errorf("the run can't be submitted: %w", err)
		}
	}
	for ; !c.overdue(); time.Sleep(time.Second) {
		var p coordinator.Progress
		c.view(func(m *coordinator.Machine) { p, _ = m.Progress(coordinator.RunID(id)) })
		if p.Status == coordinator.Failed && c.mayLackWorkers(p.Reason) {
			command.Sequence++
			if _, err := transport.Ask[*transport.Done](c.ctx, client, &transport.Resume{Command: command, Run: id}); err == nil {
				c.resumed++
			}
			continue
		}
		if p.Status == coordinator.Failed {
			return id, fmt.Errorf("the run failed: %s", p.Reason)
		}
		if p.Status != coordinator.Done {
			err = nil
			continue
		}
		if r.requested {
			if err = c.checkReviewed(id); err != nil {
				continue
			}
		}
		if err = c.checkSettled(id); err == nil {
			return id, nil
		}
	}
	if err != nil {
		return id, fmt.Errorf("the run is done, but %w", err)
	}
	s, err := transport.Ask[*transport.RunStatus](c.ctx, client, &transport.Status{Command: command, Run: id})
	if err != nil {
		return id, fmt.Errorf("the run has not ended, and has no status: %w", err)
	}
	return id, fmt.Errorf("%v after the last fault, the run's directory is unfinished; it is %s: %s", patience, s.State, s.Notice)
}

// checkSettled returns an error until the membership is final and every coordinator has the whole run. After that no
// more faults strike.
func (c *cluster) checkSettled(id transport.RunID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.coordinators > 1 {
		if err := c.checkMembers(); err != nil {
			return err
		}
	}
	for i, d := range c.disks {
		if d == nil {
			continue
		}
		if stored, err := store.ReadRun(d.path(id)); err != nil || stored.State != store.Done {
			return fmt.Errorf("its directory on coordinator %d is unfinished", i)
		}
	}
	c.faults = nil
	return nil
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
