package worker_test

import (
	"context"
	"errors"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// The run of these tests has so many shards, and a healthy worker takes so long for each.
const (
	sharedShards = 9
	shardTime    = 100 * time.Millisecond
)

// sharedRun returns a run of one chain, whose passes workers share.
func sharedRun(t *testing.T) lockstepRun { return sharedRunOf(t, 80) }

func sharedRunOf(t *testing.T, draws int) lockstepRun {
	rows := make([]float64, (sharedShards-1)*shards.Size+1)
	for i := range rows {
		rows[i] = math.Sin(float64(i))
	}
	m, err := model.New("rows", tensor.F64, func(c *model.Context, d struct{ X tensor.Value }) {
		residual := d.X.Sub(c.Sample("mu", dist.Normal(0, 1))).Abs()
		c.Plate("row", len(rows)).Observe("x", dist.Normal(residual, 30), d.X)
	}, model.Data{"x": rows})
	if err != nil {
		t.Fatal(err)
	}
	x, seed := lockstepRun{cfg: plan.DefaultConfig(), model: modeldata.Model{Model: m}}, uint64(9)
	x.cfg.Chains, x.cfg.Warmup, x.cfg.Draws, x.cfg.Seed, x.cfg.Engine = 1, 20, draws, &seed, engines.Wasm
	x.cfg.Kernel, x.cfg.MaxTreeDepth, x.cfg.ShareRows = "nuts", 2, plan.Yes
	alone, err := local.Run(t.Context(), x.cfg, x.model, nil)
	if err != nil {
		t.Fatal(err)
	}
	x.want = elements(t, alone.Draws)
	return x
}

// health is the state of the machines of a crew.
type health struct {
	mu       sync.Mutex // guards the fields below
	slowness map[string]time.Duration
	errs     map[string]error
	passes   map[string]int // in which each has had a part
	shards   map[string]int // of its last part
}

// startMachines starts workers whose parts of the passes take as long, or fail, as h says.
func startMachines(c *crew, h *health, names ...string) {
	for _, name := range names {
		c.start(worker.Config{Slots: 1, BeforeShards: func(ctx context.Context, n int) error {
			h.mu.Lock()
			slowness, err := max(1, h.slowness[name]), h.errs[name]
			if n > 0 && err == nil {
				h.passes[name]++
				h.shards[name] = n
			}
			h.mu.Unlock()
			if err != nil {
				return err
			}
			return concurrent.Sleep(ctx, time.Duration(n)*shardTime*slowness)
		}}, name)
	}
}

func (h *health) set(name string, slowness time.Duration, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.slowness[name], h.errs[name] = slowness, err
}

// passTime returns the mean time of the passes of the next six seconds in which a worker has a part, and that part.
func (h *health) passTime(name string) (mean time.Duration, shards int) {
	const period = 6 * time.Second
	h.mu.Lock()
	before := h.passes[name]
	h.mu.Unlock()
	time.Sleep(period)
	h.mu.Lock()
	defer h.mu.Unlock()
	return period / time.Duration(max(1, h.passes[name]-before)), h.shards[name]
}

// withFault runs a shared run on the workers a, which has the chain, b and c. It calls fault once they share the passes.
func (x lockstepRun) withFault(t *testing.T, fault func(c *crew, h *health)) *crew {
	h := &health{slowness: map[string]time.Duration{}, errs: map[string]error{}, passes: map[string]int{}, shards: map[string]int{}}
	return x.on(t, func(c *crew) { startMachines(c, h, "a") }, func(c *crew) {
		time.Sleep(time.Second)
		startMachines(c, h, "b", "c")
		time.Sleep(8 * time.Second)
		if _, shards := h.passTime("b"); shards != sharedShards/3 {
			c.t.Fatalf("a peer has %d shards before the fault", shards)
		}
		fault(c, h)
	})
}

var commandNumber atomic.Uint64

func nextCommand() transport.Command {
	return transport.Command{Party: "watcher", Incarnation: 1, Sequence: commandNumber.Add(1)}
}

func (c *crew) status() *transport.RunStatus {
	s, err := transport.Ask[*transport.RunStatus](c.ctx, c.client, &transport.Status{Command: nextCommand(), Run: c.run})
	if err != nil {
		c.t.Fatal(err)
	}
	return s
}

// tells checks that the run's notice and the list of workers have a note about one worker, and about no other.
func (c *crew) tells(name transport.PartyID, note string) {
	c.t.Helper()
	if notice := c.status().Notice; !strings.HasPrefix(notice, "worker "+string(name)+" is "+note) || strings.Contains(notice, ";") {
		c.t.Errorf("the notice is %q, want %q about %s", notice, note, name)
	}
	list, err := transport.Ask[*transport.WorkerList](c.ctx, c.client, &transport.Workers{Command: nextCommand(), Notes: true})
	if err != nil {
		c.t.Fatal(err)
	}
	for _, w := range list.Workers {
		if (w.Worker == name) != strings.HasPrefix(w.Note, note) {
			c.t.Errorf("the note of %s is %q", w.Worker, w.Note)
		}
	}
}

var errDiskFull = trouble.Mark(trouble.Disk, "the disk is full", errors.New("write: no space left on device"))

// TestBadWorker checks that 30 s after a worker has turned bad, passes take at most 1.2 times as long as without it, that the
// user is told, and that the draws are those of one machine.
func TestBadWorker(t *testing.T) {
	x := sharedRun(t)
	const withoutIt = (sharedShards + 1) / 2 * shardTime
	for name, bad := range map[string]struct {
		worker   string
		slowness time.Duration
		err      error
		note     string
	}{
		"slow peer":               {worker: "c", slowness: 10, note: "left out: it has 10 % of the others' speed"},
		"slow holder":             {worker: "a", slowness: 10, note: "left out: it has 10 % of the others' speed"},
		"peer at half speed":      {worker: "c", slowness: 2, note: "slow: it has 50 % of the others' speed"},
		"hanging peer":            {worker: "c", slowness: 1e6, note: "left out: it was far too slow"},
		"peer with a full disk":   {worker: "c", err: errDiskFull, note: "left out: the disk is full"},
		"holder with a full disk": {worker: "a", err: errDiskFull, note: "left out: the disk is full"},
	} {
		t.Run(name, func(t *testing.T) {
			x.withFault(t, func(c *crew, h *health) {
				h.set(bad.worker, bad.slowness, bad.err)
				time.Sleep(30 * time.Second)
				if mean, _ := h.passTime("b"); mean > withoutIt*12/10 {
					c.t.Errorf("a pass takes %v, and %v without that worker", mean, withoutIt)
				}
				c.tells(transport.PartyID(bad.worker), bad.note)
				if holder := c.status().Leases[0].Worker; holder == bad.worker {
					c.t.Errorf("%s still has the chain", holder)
				}
			})
		})
	}
}

// TestLastingSlowness checks that no pass waits for a worker that stays slow for longer than a weight lasts, and that it gets
// its rows back once it has recovered.
func TestLastingSlowness(t *testing.T) {
	x := sharedRunOf(t, 400)
	const withoutIt = (sharedShards + 1) / 2 * shardTime
	for name, slowness := range map[string]time.Duration{"slow": 10, "hanging": 1e6} {
		t.Run(name, func(t *testing.T) {
			x.withFault(t, func(c *crew, h *health) {
				h.set("c", slowness, nil)
				time.Sleep(30 * time.Second)
				for began := time.Now(); time.Since(began) < 6*time.Minute; {
					if mean, _ := h.passTime("b"); mean > withoutIt*12/10 {
						c.t.Fatalf("after %v a pass takes %v, and %v without that worker", time.Since(began), mean, withoutIt)
					}
				}
				h.set("c", 1, nil)
				for began := time.Now(); c.status().Notice != ""; time.Sleep(time.Second) {
					if time.Since(began) > 3*time.Minute {
						c.t.Fatalf("the notice is still %q", c.status().Notice)
					}
				}
				time.Sleep(5 * time.Second)
				if _, shards := h.passTime("b"); shards != sharedShards/3 {
					c.t.Errorf("a peer has %d shards after the recovery", shards)
				}
			})
		})
	}
}

// TestOutage checks that a run survives 100 s in which all workers have trouble, and that after two minutes it fails with each
// one's cause. It can then be resumed.
func TestOutage(t *testing.T) {
	x := sharedRun(t)
	unreachable := trouble.Mark(trouble.Storage, "can't reach s3://team", errors.New("503"))
	for _, length := range []time.Duration{100 * time.Second, 140 * time.Second} {
		x.withFault(t, func(c *crew, h *health) {
			for name, err := range map[string]error{"a": unreachable, "b": errDiskFull, "c": unreachable} {
				h.set(name, 1, err)
			}
			time.Sleep(length)
			for _, name := range []string{"a", "b", "c"} {
				h.set(name, 1, nil)
			}
			s := c.status()
			if failed := s.State == transport.Failed; failed != (length > 2*time.Minute) {
				c.t.Fatalf("after %v the run is %s: %s", length, s.State, s.Error)
			} else if !failed {
				return
			}
			for _, want := range []string{feature.NoWorkerPrefix, "a: can't reach s3://team", "b: the disk is full", "c: can't reach"} {
				if !strings.Contains(s.Error, want) {
					c.t.Errorf("the error lacks %q: %s", want, s.Error)
				}
			}
			if _, err := transport.Ask[*transport.Done](c.ctx, c.client, &transport.Resume{Command: nextCommand(), Run: c.run}); err != nil {
				c.t.Fatal(err)
			}
		})
	}
}

// TestOutagesWithinBlock checks that each outage gets its two minutes of retries, even if no block is committed between them,
// and that the notice meanwhile gives the workers' trouble.
func TestOutagesWithinBlock(t *testing.T) {
	unreachable := trouble.Mark(trouble.Storage, "can't reach s3://team", errors.New("503"))
	sharedRun(t).withFault(t, func(c *crew, h *health) {
		setAll := func(slowness time.Duration, err error) {
			for _, name := range []string{"a", "b", "c"} {
				h.set(name, slowness, err)
			}
		}
		for range 2 {
			setAll(1, unreachable)
			time.Sleep(70 * time.Second)
			for range 30 {
				s := c.status()
				if s.State == transport.Failed {
					c.t.Fatal(s.Error)
				}
				if strings.Contains(s.Notice, "compile") || strings.Count(s.Notice, "is left out: can't reach s3://team") != 3 {
					c.t.Fatalf("the notice is %q", s.Notice)
				}
				time.Sleep(time.Second)
			}
			setAll(20, nil) // too slow for a block
			time.Sleep(time.Minute)
		}
		setAll(1, nil)
	})
}

// TestOutageAfterLongLease checks that the time for which a lease has worked doesn't count towards the outage that ends it.
func TestOutageAfterLongLease(t *testing.T) {
	unreachable := trouble.Mark(trouble.Storage, "can't reach s3://team", errors.New("503"))
	sharedRunOf(t, 120).withFault(t, func(c *crew, h *health) {
		time.Sleep(30 * time.Second)
		h.set("b", 1, unreachable)
		h.set("c", 1, unreachable)
		time.Sleep(2 * time.Second) // so that the holder is the last to have trouble
		h.set("a", 1, unreachable)
		time.Sleep(100 * time.Second)
		if s := c.status(); s.State.Ended() {
			c.t.Fatalf("the run is %s: %s", s.State, s.Error)
		}
		for _, name := range []string{"a", "b", "c"} {
			h.set(name, 1, nil)
		}
	})
}

// TestChangedFileEndsRun checks that an error in the data is not taken for a worker's trouble.
func TestChangedFileEndsRun(t *testing.T) {
	sharedRun(t).withFault(t, func(c *crew, h *health) {
		for _, name := range []string{"a", "b", "c"} {
			h.set(name, 1, shards.ErrOtherRows)
		}
		time.Sleep(2 * time.Second)
		if s := c.status(); s.State != transport.Failed || !strings.Contains(s.Error, shards.ErrOtherRows.Error()) {
			c.t.Fatalf("the run is %s: %s", s.State, s.Error)
		}
		for _, name := range []string{"a", "b", "c"} {
			h.set(name, 1, nil)
		}
		if _, err := transport.Ask[*transport.Done](c.ctx, c.client, &transport.Resume{Command: nextCommand(), Run: c.run}); err != nil {
			c.t.Fatal(err)
		}
	})
}
