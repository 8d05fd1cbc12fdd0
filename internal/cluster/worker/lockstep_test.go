package worker_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

const lockstepChains = 16

// crew is the workers of a lockstep run in virtual time. It observes the requests with which they run tasks.
type crew struct {
	*real
	ctx     context.Context
	run     transport.RunID
	workers sync.WaitGroup
	// intercept, if not nil, sees each request to a peer first, with the number of calls that this peer has been sent.
	// Its error replaces the reply.
	intercept func(from string, to transport.PartyID, call int) error

	mu      sync.Mutex // guards the fields below
	members map[string]member
	tasks   map[string]int // calls that each worker was sent
	log     strings.Builder
}

type member struct{ kill, drain func() }

func (c *crew) Write(line []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.Write(line)
}

func (c *crew) logged(text string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Count(c.log.String(), text)
}

func (c *crew) member(name string) member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[name]
}

// crewTransport is the transport of a crew's worker.
type crewTransport struct {
	*hooked
	crew *crew
	name string
}

func (o crewTransport) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	opened, _ := transport.Open(e)
	if c := o.crew; e.Subject.Channel == transport.Rows {
		to := e.Subject.Party
		c.mu.Lock()
		if m, ok := opened.(*transport.CallRows); ok && m.Offset == 0 {
			c.tasks[string(to)]++
		}
		calls := c.tasks[string(to)]
		c.mu.Unlock()
		if c.intercept != nil {
			if err := c.intercept(o.name, to, calls); err != nil {
				return nil, err
			}
		}
	}
	return o.hooked.Request(ctx, e)
}

// start starts workers with the given names.
func (c *crew) start(cfg worker.Config, names ...string) {
	for _, name := range names {
		h := &hooked{Transport: c.bus.Connect()}
		ctx, stop := context.WithCancel(c.ctx)
		c.mu.Lock()
		c.members[name] = member{kill: func() { h.kill(); stop() }, drain: stop}
		c.mu.Unlock()
		cfg := cfg
		cfg.Name, cfg.Engine, cfg.Share, cfg.Packs, cfg.Log = transport.PartyID(name), shared, true, cfg.Slots, slog.New(slog.NewTextHandler(c, nil)).With("worker", name)
		c.workers.Go(func() {
			if err := worker.Run(ctx, crewTransport{h, c, name}, cfg); err != nil {
				c.t.Error(err)
			}
		})
	}
	synctest.Wait()
}

// lockstepRun is a run, by default of eight schools, and the draws that it has without a cluster.
type lockstepRun struct {
	cfg   plan.Config
	model modeldata.Model
	want  map[string][][]float64
}

func newLockstepRun(t *testing.T) lockstepRun {
	m, err := model.New("schools", tensor.F64, eightSchools, data)
	if err != nil {
		t.Fatal(err)
	}
	return lockstepRunOf(t, m)
}

func lockstepRunOf(t *testing.T, m *model.Model) lockstepRun {
	x, seed := lockstepRun{cfg: plan.DefaultConfig(), model: modeldata.Model{Model: m}}, uint64(9)
	x.cfg.Chains, x.cfg.Draws, x.cfg.Batch, x.cfg.Seed, x.cfg.Engine = lockstepChains, 4, 1, &seed, engines.Wasm
	if err := x.cfg.SetKernel("lockstep"); err != nil {
		t.Fatal(err)
	}
	alone, err := local.Run(t.Context(), x.cfg, x.model, nil)
	if err != nil {
		t.Fatal(err)
	}
	x.want = elements(t, alone.Draws)
	return x
}

// on submits the run once before has started its workers, calls during unless it is nil, and checks the draws.
func (x lockstepRun) on(t *testing.T, before, during func(*crew)) (c *crew) {
	synctest.Test(t, func(t *testing.T) {
		bus, err := memory.New(transport.DefaultLimits())
		if err != nil {
			t.Fatal(err)
		}
		c = &crew{real: &real{t: t, bus: bus, dir: t.TempDir(), client: bus.Connect()}, members: map[string]member{}, tasks: map[string]int{}}
		ctx, end := context.WithCancel(t.Context())
		var finish func()
		c.ctx, finish = context.WithCancel(ctx)
		done := make(chan error, 1)
		go func() { done <- c.coordinate(ctx) }()
		defer func() {
			finish()
			c.workers.Wait()
			end()
			if err := <-done; err != nil {
				t.Error(err)
			}
			if t.Failed() {
				t.Log(c.log.String())
			}
		}()
		synctest.Wait()
		before(c)
		if c.run = c.submit(x.cfg, x.model); during != nil {
			during(c)
		}
		c.ended(c.run)
		c.has(c.run, x.want)
	})
	return c
}

// quick has tasks that outlast no request, but do take virtual time.
var quick = worker.Config{Slots: 4, GradientTime: 5 * time.Millisecond}

// TestLockstepWorkers checks that a lockstep run has the same draws on any workers and in any packs.
func TestLockstepWorkers(t *testing.T) {
	x := newLockstepRun(t)
	t.Run("one", func(t *testing.T) { x.on(t, func(c *crew) { c.start(quick, "a") }, nil) })
	t.Run("packs of 3", func(t *testing.T) {
		x := x
		x.cfg.Batch = 3
		c := x.on(t, func(c *crew) { c.start(worker.Config{Slots: 2, GradientTime: time.Millisecond}, "a", "b", "c") }, nil)
		if c.logged("peer excluded") > 0 || len(c.tasks) != 2 {
			t.Errorf("tasks %v:\n%s", c.tasks, &c.log)
		}
	})
	t.Run("more than a group", func(t *testing.T) { // the coordinator divides those that share rows into groups of 16
		c := x.on(t, func(c *crew) {
			for i := range 20 {
				c.start(worker.Config{Slots: 1, GradientTime: time.Millisecond}, fmt.Sprint("w", i))
			}
		}, nil)
		if len(c.tasks) != lockstepChains-1 {
			t.Errorf("tasks %v, want %d peers", c.tasks, lockstepChains-1)
		}
	})
	t.Run("old, of another class, joining", func(t *testing.T) {
		c := x.on(t, func(c *crew) {
			c.intercept = func(_ string, to transport.PartyID, _ int) error {
				if to == "old" {
					return transport.Errorf(transport.Corrupt, "decode", "unknown type")
				}
				return nil
			}
			c.start(worker.Config{Slots: 4, GradientTime: 20 * time.Millisecond}, "a")
		}, func(c *crew) {
			time.Sleep(time.Second)
			c.start(worker.Config{Slots: 4, Version: "other"}, "other")
			c.start(quick, "old", "new")
		})
		if len(c.tasks) != 1 || c.tasks["new"] == 0 || c.logged("peer excluded") == 0 {
			t.Errorf("tasks %v:\n%s", c.tasks, &c.log)
		}
	})
}

// TestLockstepIdleCores checks that a run whose rows are split into parts spreads its tasks and its packs over all workers,
// although one has a slot for each chain, and that its draws stay the same.
func TestLockstepIdleCores(t *testing.T) {
	x := make([]float64, 150_000)
	for i := range x {
		x[i] = math.Sin(float64(i))
	}
	m, err := model.New("rows", tensor.F64, func(c *model.Context, d struct{ X tensor.Value }) {
		c.Plate("row", len(x)).Observe("x", dist.StudentT(4, c.Sample("mu", dist.Normal(0, 1)), 1), d.X)
	}, model.Data{"x": x})
	if err != nil {
		t.Fatal(err)
	}
	c := lockstepRunOf(t, m).on(t, func(c *crew) {
		c.start(worker.Config{Slots: lockstepChains, GradientTime: 50 * time.Millisecond}, "a", "b")
	}, nil)
	if sent := c.tasks["a"] + c.tasks["b"]; sent == 0 || c.logged("msg=lease worker=a") != lockstepChains/2 || c.logged("msg=lease worker=b") != lockstepChains/2 {
		t.Errorf("tasks %v:\n%s", c.tasks, &c.log)
	}
}

// TestLockstepMemory checks that the points which a warmup keeps count towards the worker's memory.
func TestLockstepMemory(t *testing.T) {
	var least, most uint64
	newLockstepRun(t).on(t, func(c *crew) {
		s, err := c.bus.Connect().Subscribe(c.ctx, transport.Filter{Channel: transport.Heartbeats})
		if err != nil {
			c.t.Fatal(err)
		}
		c.workers.Go(func() {
			for r, err := s.Next(c.ctx); err == nil; r, err = s.Next(c.ctx) {
				m, _ := transport.Open(r.Envelope())
				if use, ok := m.(*transport.MemoryUse); ok && len(use.Runs) > 0 {
					least, most = cmp.Or(least, use.Runs[0].Bytes), max(most, use.Runs[0].Bytes)
				}
			}
		})
		c.start(worker.Config{Slots: 4, GradientTime: 50 * time.Millisecond, MemoryLimit: 1 << 30}, "a")
	}, nil)
	if tenRounds := uint64(10 * lockstepChains * 8 * 21); most < least+tenRounds {
		t.Errorf("the run has needed %d bytes at first, and %d at most", least, most)
	}
}

// TestLockstepSlow checks a warmup whose tasks outlast every timeout: it is made once and loses no peer, its progress is
// reported, and with a slot for each chain it takes the virtual time of its sequential gradients.
func TestLockstepSlow(t *testing.T) {
	const gradient = time.Second
	var took time.Duration
	var rounds uint32
	var phases []string
	c := newLockstepRun(t).on(t, func(c *crew) { c.start(worker.Config{Slots: 4, GradientTime: gradient}, "a", "b", "c", "d") }, func(c *crew) {
		begin := time.Now()
		for k := uint64(1); c.logged("warmup ended") == 0; k++ {
			time.Sleep(time.Second)
			s, err := transport.Ask[*transport.RunStatus](c.ctx, c.client, &transport.Status{Command: transport.Command{Party: "watcher", Incarnation: 1, Sequence: k}, Run: c.run, Phase: k%2 == 0, Verdict: k%2 == 0})
			if err != nil || s.State == transport.Failed {
				c.t.Fatal(s, err)
			}
			if k%2 == 1 && s.Phase != "" {
				c.t.Fatal("an early client gets a field that it cannot decode")
			}
			list, err := transport.Ask[*transport.RunList](c.ctx, c.client, &transport.Runs{
				Command: transport.Command{Party: "lister", Incarnation: 1, Sequence: k},
				Details: true, People: true, Convergence: true, Stalls: true, Phases: true, Verdicts: true,
			})
			if err != nil {
				c.t.Fatal(err)
			}
			if s.Phase != "" && c.logged("warmup ended") == 0 {
				phases = append(phases, list.Phase(c.run).Text)
				if list.Details[0].Progress != 0 || s.SecondsLeft > 0 {
					c.t.Fatalf("%s: a share of %v is done, and %v s are left", s.Phase, list.Details[0].Progress, s.SecondsLeft)
				}
			}
			if s.Windows == 0 {
				rounds = max(rounds, s.Window)
			}
		}
		took = time.Since(begin)
	})
	var round, agreement int
	_, err := fmt.Sscanf(phases[len(phases)-1], "warmup, round %d, %d %% agreement", &round, &agreement)
	if err != nil || agreement < 50 || strings.Contains(phases[0], "agreement") {
		t.Errorf("the chains should agree at the end, and not at the start: %q", phases)
	}
	var all, gradients int
	_, line, _ := strings.Cut(c.log.String(), " rounds=")
	if _, err := fmt.Sscanf(line, "%d gradients=%d", &all, &gradients); err != nil {
		t.Fatal(err)
	}
	if least := time.Duration(gradients) * gradient; took < least || took > least+20*gradient || took < 70*time.Second {
		t.Errorf("%d gradients took %v, want about %v, and more than a straggler's minute", gradients, took, least)
	}
	if int(rounds) < all/2 || c.logged("peer excluded") > 0 || c.logged("pack=0 epoch=1 block=0") != 1 || c.logged("pack=0 epoch=2 block=0") > 0 {
		t.Errorf("%d of %d rounds were reported:\n%s", rounds, all, &c.log)
	}
}

// TestLockstepFaults checks that the draws are the same if a worker goes in some round.
func TestLockstepFaults(t *testing.T) {
	x := newLockstepRun(t)
	for name, fault := range map[string]func(driver, peer member){
		"peer killed":    func(_, peer member) { peer.kill() },
		"peer drained":   func(_, peer member) { peer.drain() },
		"driver killed":  func(driver, _ member) { driver.kill() },
		"driver drained": func(driver, _ member) { driver.drain() },
	} {
		for _, call := range []int{0, 2, 11} {
			if testing.Short() && call != 2 {
				continue
			}
			t.Run(fmt.Sprint(name, " in call ", call), func(t *testing.T) {
				var once sync.Once
				c := x.on(t, func(c *crew) {
					c.intercept = func(from string, to transport.PartyID, calls int) error {
						if calls == call {
							once.Do(func() {
								time.AfterFunc(time.Millisecond, func() { fault(c.member(from), c.member(string(to))) })
							})
						}
						return nil
					}
					c.start(worker.Config{Slots: 4, GradientTime: 50 * time.Millisecond}, "a", "b", "c", "d")
				}, nil)
				once.Do(func() { t.Error("there was no fault") })
				if strings.HasPrefix(name, "peer") && c.logged("peer excluded") == 0 || c.logged("pack failed") > 0 && strings.HasSuffix(name, "drained") {
					t.Errorf("the workers said:\n%s", &c.log)
				}
			})
		}
	}
}
