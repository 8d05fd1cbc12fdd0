package shell_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// stalledAs returns a run's notice in the list of runs, and the cause in the metrics.
func (c *cluster) stalledAs(run transport.RunID) (notice, cause string) {
	c.t.Helper()
	list, err := transport.Ask[*transport.RunList](c.t.Context(), c.client,
		&transport.Runs{Command: c.next(), Details: true, People: true, Convergence: true, Stalls: true, Phases: true, Verdicts: true})
	if err != nil {
		c.t.Fatal(err)
	}
	return list.Stall(run), c.shell.Stats().Runs[0].Stall
}

// TestStallIsExplained checks that a run that makes no progress says what it is waiting for after a minute: in its
// status, in the list of runs and in the metrics.
func TestStallIsExplained(t *testing.T) {
	for _, x := range []struct {
		text, cause string
		worker      *shelltest.WorkerConfig
	}{
		{"no worker is registered", "workers", nil},
		{"waiting for worker w1 to load and compile the model", "computation", &shelltest.WorkerConfig{Slots: 3, Beat: time.Second, Block: time.Hour, Compile: time.Hour}},
		{"to adapt to the warmup after block 1; the last attempt failed: coordinator: the coordinator is dead", "decision", &shelltest.WorkerConfig{Slots: 3}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.wrap = func(m shell.Machine) shell.Machine { return undecided{m} }
			c.start()
			defer c.stop()
			run := c.submit(smallRun())
			if x.worker != nil {
				c.work(*x.worker)
			}
			time.Sleep(55 * time.Second)
			if notice, cause := c.stalledAs(run); notice != "" || cause != "" {
				t.Errorf("within a minute: %q, %q", notice, cause)
			}
			time.Sleep(10 * time.Second)
			if notice, cause := c.stalledAs(run); !strings.Contains(notice, x.text) || cause != x.cause || c.status(run).Notice != notice {
				t.Errorf("listed as %q for %q, with the status %q; want %q for %q", notice, cause, c.status(run).Notice, x.text, x.cause)
			}
		})
	}
}

// TestStallEnds checks that the notice goes when the run moves again.
func TestStallEnds(t *testing.T) {
	faulted(t, nil, func(c *cluster, run transport.RunID) {
		time.Sleep(2 * time.Minute)
		c.work(shelltest.WorkerConfig{})
		c.within(run, 1)
		if notice, cause := c.stalledAs(run); notice != "" || cause != "" {
			t.Errorf("after a block: %q, %q", notice, cause)
		}
	})
}

// TestUnsupportedWorker checks that a run is kept from a worker that lacks its kernel, also by a leader that has not seen
// the workers register, and that its notice names both.
func TestUnsupportedWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := smallRun()
		m.Kernel.Name = "lockstep"
		others := slices.DeleteFunc(slices.Clone(feature.Own()), func(f string) bool { return f == feature.Kernel("lockstep") })
		c.work(shelltest.WorkerConfig{Name: "old", Class: "arithmetic v0", Features: others})
		run := c.submit(m)
		time.Sleep(3 * time.Second)
		if s := c.status(run); s.State != transport.Waiting || !strings.Contains(s.Notice, "worker old (arithmetic v0) lacks kernel lockstep") {
			t.Errorf("the run is %s: %s", s.State, s.Notice)
		}
		c.work(shelltest.WorkerConfig{Name: "new", Slots: 1})
		c.within(run, 1)
		c.end()
		c.start()
		c.ended(run)
		if c.log.has("worker=old epoch") {
			t.Error("the old worker got a lease")
		}
	})
}

// TestBlocksRefusedAgainAndAgain checks that a run fails with the reason if its worker records other statistics than it
// has, as one of an earlier version may.
func TestBlocksRefusedAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := smallRun()
		about, err := store.ParseDescription(m.About)
		if err != nil {
			t.Fatal(err)
		}
		about.Schema.Stats = []store.Site{{Name: "halved_steps", DType: store.I32}}
		if m.About, err = json.Marshal(about); err != nil {
			t.Fatal(err)
		}
		text, err := transport.Encode(m)
		if err != nil {
			t.Fatal(err)
		}
		manifest := transport.Payload{Size: uint64(len(text)), Digest: transport.DigestOf(text), Inline: text}
		run := c.begin(&transport.Submit{Command: c.next(), Manifest: manifest})
		c.work(shelltest.WorkerConfig{})
		s := c.until(run, "failed", func(s *transport.RunStatus) bool { return s.State == transport.Failed })
		if !strings.Contains(s.Error, "was refused: it has 8 columns, want 9") || !strings.Contains(s.Error, "upgrade the workers") {
			t.Error(s.Error)
		}
	})
}
