package worker_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// gpu is a device whose worker restarts under a new name when it fails, as that of a daemon does.
type gpu struct {
	name     string
	fails    func(call engineCall) bool // nil for a healthy one
	restarts atomic.Int64
	request  func(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) // as in hooked
}

// restartTime is how long the worker of a gpu takes to restart.
const restartTime = 500 * time.Millisecond

// plug starts the workers of some devices, which are all on one host.
func (c *crew) plug(cfg worker.Config, gpus ...*gpu) {
	for _, g := range gpus {
		cfg := cfg
		cfg.Host, cfg.Devices, cfg.Share, cfg.Packs = "node", g.name, true, max(cfg.Packs, cfg.Slots)
		c.workers.Go(func() {
			for {
				cfg.Name = transport.PartyID(fmt.Sprint(g.name, "-", g.restarts.Load()))
				cfg.Engine, cfg.Log = newFaulty(shared, g.fails), slog.New(slog.NewTextHandler(c, nil)).With("worker", cfg.Name)
				err := worker.Run(c.ctx, &hooked{Transport: c.bus.Connect(), request: g.request}, cfg)
				if !errors.As(err, new(*engine.DeviceLostError)) {
					if err != nil {
						c.t.Error(err)
					}
					return
				}
				g.restarts.Add(1)
				if concurrent.Sleep(c.ctx, restartTime) != nil {
					return
				}
			}
		})
	}
	time.Sleep(10 * time.Millisecond)
}

// once returns a fault at the nth call of a method, among those that come after a time.
func once(method string, n int64, after time.Duration) func(engineCall) bool {
	var calls atomic.Int64
	began := time.Now()
	return func(c engineCall) bool {
		return c.Method == method && time.Since(began) >= after && calls.Add(1) == n
	}
}

func always(c engineCall) bool { return c.Method == "Run" }

func (c *crew) restarted(g *gpu, want int64) {
	c.t.Helper()
	if got := g.restarts.Load(); got != want {
		c.t.Errorf("%s has restarted %d times, want %d", g.name, got, want)
	}
}

func (c *crew) resume() {
	if _, err := transport.Ask[*transport.Done](c.ctx, c.client, &transport.Resume{Command: nextCommand(), Run: c.run}); err != nil {
		c.t.Fatal(err)
	}
}

// slowly is a worker on which runs take virtual seconds.
var slowly = worker.Config{Slots: 2, GradientTime: 5 * time.Millisecond}

// TestDeviceFailsOnce checks that the only worker comes back, and makes the draws of an undisturbed run.
func TestDeviceFailsOnce(t *testing.T) {
	lockstep, packs := newLockstepRun(t), nutsRun(t)
	for name, fault := range map[string]struct {
		run    lockstepRun
		method string
		after  time.Duration
	}{
		"compile": {packs, "Compile", 0},
		"session": {packs, "NewSession", 0},
		"put":     {packs, "Put", time.Second},
		"run":     {packs, "Run", time.Second},
		"get":     {packs, "Get", time.Second},
		"round":   {lockstep, "Run", time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			g := &gpu{name: "a"}
			c := fault.run.on(t, func(c *crew) {
				g.fails = once(fault.method, 1, fault.after)
				c.plug(slowly, g)
			}, nil)
			if g.restarts.Load() != 1 || c.logged("not renewed") > 0 {
				t.Errorf("%d restarts, want 1:\n%s", g.restarts.Load(), &c.log)
			}
		})
	}
}

// TestBrokenDevice checks that a device that always fails is left out of a run, which waits for another and asks for it.
func TestBrokenDevice(t *testing.T) {
	broken := &gpu{name: "a", fails: always}
	nutsRun(t).on(t, func(c *crew) { c.plug(slowly, broken) }, func(c *crew) {
		time.Sleep(3 * time.Second) // less than three leases would take to expire
		c.restarted(broken, 3)
		time.Sleep(5 * time.Minute)
		c.restarted(broken, 3)
		s := c.status()
		for _, want := range []string{"left out after failing 3 times", "worker a-2 on node", deviceCause, "waits for another worker"} {
			if s.State.Ended() || !strings.Contains(s.Notice, want) {
				c.t.Errorf("the run is %s, and its notice lacks %q: %s", s.State, want, s.Notice)
			}
		}
		if load, _ := c.shell.Load(c.ctx); load.Demands[0].Cores != nutsChains+slowly.Slots || load.Demands[0].Workers != nutsChains+1 {
			c.t.Errorf("the demand is %+v", load.Demands)
		}
		c.plug(slowly, &gpu{name: "b"})
	})
}

// TestSharedBrokenDevice checks that two workers on one device don't count as two devices.
func TestSharedBrokenDevice(t *testing.T) {
	first, second := &gpu{name: "a", fails: always}, &gpu{name: "a", fails: always}
	second.restarts.Store(100) // for other names
	nutsRun(t).on(t, func(c *crew) { c.plug(slowly, first, second) }, func(c *crew) {
		time.Sleep(time.Minute)
		c.plug(slowly, &gpu{name: "b"})
	})
}

// TestRunRuinsDevices checks that a run fails with both causes after two devices, and can be resumed.
func TestRunRuinsDevices(t *testing.T) {
	for name, x := range map[string]lockstepRun{"packs": nutsRun(t), "rounds": newLockstepRun(t)} {
		t.Run(name, func(t *testing.T) {
			var repaired atomic.Bool
			fails := func(c engineCall) bool { return always(c) && !repaired.Load() }
			x.on(t, func(c *crew) { c.plug(slowly, &gpu{name: "a", fails: fails}, &gpu{name: "b", fails: fails}) }, func(c *crew) {
				time.Sleep(10 * time.Second)
				s := c.status()
				for _, want := range []string{"2 devices failed", "worker a-", "worker b-", deviceCause, "drey resume"} {
					if s.State != transport.Failed || !strings.Contains(s.Error, want) {
						c.t.Fatalf("the run is %s, and its error lacks %q: %s", s.State, want, s.Error)
					}
				}
				repaired.Store(true)
				c.resume()
			})
		})
	}
}

// TestRepeatedReport checks that a loss counts once if the coordinator's reply to its report is lost.
func TestRepeatedReport(t *testing.T) {
	var reports atomic.Int64
	broken := &gpu{name: "a", fails: always, request: func(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) {
		reply, err := next()
		if r, ok := m.(*transport.Release); ok && strings.Contains(r.Reason, feature.DeviceLostPrefix) && reports.Add(1)%2 == 1 {
			return nil, errDead
		}
		return reply, err
	}}
	nutsRun(t).on(t, func(c *crew) { c.plug(slowly, broken) }, func(c *crew) {
		time.Sleep(time.Minute)
		c.restarted(broken, 3)
		c.plug(slowly, &gpu{name: "b"})
	})
}

// TestLossUnderEarlierCoordinator checks that the run fails at once if the coordinator counts no devices, and that the worker
// restarts all the same.
func TestLossUnderEarlierCoordinator(t *testing.T) {
	g := &gpu{name: "a", request: func(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) {
		if r, ok := m.(*transport.Register); ok && r.Devices != "" {
			return nil, transport.Errorf(transport.Corrupt, "register", "bytes after its end")
		}
		reply, err := next()
		decoded, _ := transport.Decode(reply)
		if leases, ok := decoded.(*transport.LeaseReply); ok {
			leases.Features = slices.DeleteFunc(leases.Features, func(f string) bool { return f == feature.LostDevices })
			return transport.Encode(leases)
		}
		return reply, err
	}}
	nutsRun(t).on(t, func(c *crew) {
		g.fails = once("Run", 1, time.Second)
		c.plug(slowly, g)
	}, func(c *crew) {
		time.Sleep(10 * time.Second)
		if s := c.status(); s.State != transport.Failed || !strings.Contains(s.Error, deviceCause) {
			c.t.Fatalf("the run is %s: %s", s.State, s.Error)
		}
		c.restarted(g, 1)
		c.resume()
	})
}

// TestBystander checks that a run survives another that ruins both devices under it.
func TestBystander(t *testing.T) {
	guilty := newLockstepRun(t)
	var rounds sync.Map // the names of programs that only the guilty run has
	guilty.on(t, func(c *crew) {
		c.plug(slowly, &gpu{name: "a", fails: func(c engineCall) bool {
			rounds.Store(c.Program, true)
			return false
		}})
	}, nil)
	innocent := nutsRun(t)
	innocent.on(t, func(c *crew) {
		c.plug(slowly, &gpu{name: "a", fails: func(c engineCall) bool {
			rounds.Delete(c.Program)
			return false
		}})
	}, nil)
	fails := func(c engineCall) bool {
		_, isGuilty := rounds.Load(c.Program)
		return isGuilty && always(c)
	}
	a, b := &gpu{name: "a", fails: fails}, &gpu{name: "b", fails: fails}
	innocent.on(t, func(c *crew) { c.plug(worker.Config{Slots: 1, Packs: 8, GradientTime: 20 * time.Millisecond}, a, b) }, func(c *crew) {
		time.Sleep(time.Second)
		own := c.run
		c.run = c.submit(guilty.cfg, guilty.model)
		for began := time.Now(); c.status().State != transport.Failed; time.Sleep(time.Second) {
			if time.Since(began) > time.Minute {
				c.t.Fatalf("the guilty run is %s", c.status().State)
			}
		}
		if c.run = own; c.status().State.Ended() {
			c.t.Errorf("the bystander is %s", c.status().State)
		}
	})
}

// TestDeviceFailsInSharedWork checks passes over rows and lockstep rounds that workers share. Worker a has the packs.
func TestDeviceFailsInSharedWork(t *testing.T) {
	oneChain := worker.Config{Slots: 1, BeforeShards: takeShardTime}
	rows, rounds := sharedRunOf(t, 20), newLockstepRun(t)
	for name, fault := range map[string]struct {
		run      lockstepRun
		cfg      worker.Config
		worker   int
		method   string // "" for every call of Run
		after    time.Duration
		restarts int64
	}{
		"holder of rows":       {rows, oneChain, 0, "Run", 10 * time.Second, 1},
		"peer of rows":         {rows, oneChain, 1, "Run", 10 * time.Second, 1},
		"peer compiles rows":   {rows, oneChain, 1, "Compile", 0, 1},
		"broken peer of rows":  {rows, oneChain, 1, "", 0, 3},
		"peer of rounds":       {rounds, slowly, 1, "Run", 0, 1},
		"peer compiles rounds": {rounds, slowly, 1, "Compile", 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			gpus := []*gpu{{name: "a"}, {name: "b"}}
			g := gpus[fault.worker]
			if fault.worker == 1 { // with a pack of its own, the peer would also notice the loss through that
				g.request = askForNoPacks
			}
			c := fault.run.on(t, func(c *crew) {
				if g.fails = always; fault.method != "" {
					g.fails = once(fault.method, 1, fault.after)
				}
				cfg := fault.cfg
				cfg.Packs = lockstepChains
				c.plug(cfg, gpus[0])
			}, func(c *crew) {
				time.Sleep(200 * time.Millisecond)
				c.plug(fault.cfg, gpus[1])
			})
			if other := gpus[1-fault.worker]; g.restarts.Load() != fault.restarts || other.restarts.Load() != 0 {
				t.Errorf("%d restarts, want %d, and %d of the healthy worker:\n%s", g.restarts.Load(), fault.restarts, other.restarts.Load(), &c.log)
			}
		})
	}
}

func askForNoPacks(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) {
	if _, ok := m.(*transport.Lease); ok {
		return nil, errDead
	}
	return next()
}

func takeShardTime(ctx context.Context, n int) error {
	return concurrent.Sleep(ctx, time.Duration(n)*shardTime)
}

const nutsChains = 3

// nutsRun returns a run of eight schools with a pack for each chain.
func nutsRun(t *testing.T) lockstepRun {
	m, err := model.New("schools", tensor.F64, eightSchools, data)
	if err != nil {
		t.Fatal(err)
	}
	x, seed := lockstepRun{cfg: plan.DefaultConfig(), model: modeldata.Model{Model: m}}, uint64(9)
	x.cfg.Chains, x.cfg.Warmup, x.cfg.Draws, x.cfg.Seed, x.cfg.Engine = nutsChains, 60, 60, &seed, engines.Wasm
	x.cfg.Kernel, x.cfg.Batch = "nuts", 1
	alone, err := local.Run(t.Context(), x.cfg, x.model, nil)
	if err != nil {
		t.Fatal(err)
	}
	x.want = elements(t, alone.Draws)
	return x
}
