package shell_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *cluster) wantDemand(want string) {
	c.t.Helper()
	if load, _ := c.shell.Load(c.t.Context()); fmt.Sprint(load.Demands) != want {
		c.t.Errorf("demands %v, want %s", load.Demands, want)
	}
}

// listedNotice returns what drey ls and the dashboard say about a run.
func (c *cluster) listedNotice(run transport.RunID) string {
	c.t.Helper()
	list, err := transport.Ask[*transport.RunList](c.t.Context(), c.client, &transport.Runs{
		Command: c.next(), Details: true, People: true, Convergence: true, Stalls: true, Phases: true, Verdicts: true,
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return list.Stall(run)
}

// TestRunWithoutAnEngine checks that the run of a released client grows only the CPU group and waits for it, although a GPU
// worker is idle.
func TestRunWithoutAnEngine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.groups, c.obstacle = []feature.Group{{Engine: "xla:cuda", Slots: 4}, {Engine: "wasm", Slots: 2}, {Engine: "wasm", Slots: 3}}, "no node"
		c.start()
		defer c.stop()
		c.work(shelltest.WorkerConfig{Class: "xla:cuda a100 v1", Beat: time.Second})
		run := c.submit(smallRun())
		time.Sleep(5 * time.Second)
		if s := c.status(run); s.State != transport.Waiting || s.Notice != "wasm: no node" || c.listedNotice(run) != s.Notice {
			t.Errorf("it is %s: %q; listed with %q", s.State, s.Notice, c.listedNotice(run))
		}
		c.wantDemand("[{[wasm] 3 3}]")
		about, err := transport.Ask[*transport.WorkerList](t.Context(), c.client, &transport.Workers{Command: c.next(), About: true, Classes: true, Notes: true})
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(about.Classes, func(x transport.ClassFeatures) bool { return x.Class == feature.OnDemand })
		if got := fmt.Sprint(feature.Groups(about.Classes[i].Features)); got != "[{wasm 5 0} {xla:cuda 4 0}]" {
			t.Errorf("clients are told of the groups %s", got)
		}
		c.work(shelltest.WorkerConfig{Class: "wasm 4 v1", Beat: time.Second})
		s := c.until(run, "warming up", func(s *transport.RunStatus) bool { return s.State != transport.Waiting })
		if s.Notice != "wasm: no node" {
			t.Errorf("with some of its workers, its notice is %q", s.Notice)
		}
		c.ended(run)
		tpu := smallRun()
		tpu.Engine = "xla:tpu"
		if s := c.status(c.submit(tpu)); !strings.HasPrefix(s.Notice, "no group of workers has the engine xla:tpu, only wasm, xla:cuda") {
			t.Errorf("a run for no group has the notice %q", s.Notice)
		}
	})
}

// TestDemandWithinAQuota also has a cluster whose only group has GPUs.
func TestDemandWithinAQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.groups = []feature.Group{{Engine: "xla:cuda", Slots: 4}}
		var err error
		if c.limits, err = coordinator.ParseLimits("4 ann"); err != nil {
			t.Fatal(err)
		}
		c.start()
		defer c.stop()
		for _, party := range []transport.PartyID{"ann-01234567", "ann-01234567", "ann-01234567", "bob-01234567"} {
			m := c.submission(smallRun())
			m.Command.Party = party
			c.begin(m)
		}
		time.Sleep(time.Second)
		c.wantDemand("[{[xla:cuda] 3 3} {[xla:cuda] 1 3} {[xla:cuda] 0 3} {[xla:cuda] 3 3}]")
	})
}

// TestMaxWait checks that a run that nobody watches is stopped with the reason, before its first worker and after losing its
// last, that it then demands nothing, and that it resumes to the same draws.
func TestMaxWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.groups, c.obstacle = []feature.Group{{Engine: "arithmetic", Slots: 4}}, "exceeded quota"
		c.start()
		defer c.stop()
		m := smallRun()
		request := c.submission(m)
		m.About = []byte(strings.Replace(string(m.About), "{", `{"max_wait": "1m0s", `, 1))
		text, err := transport.Encode(m)
		if err == nil {
			request.Manifest, err = transport.Pack(t.Context(), c.client.Objects(transport.Inputs), text)
		}
		if err != nil {
			t.Fatal(err)
		}
		run := c.begin(request)
		const waited = "it waited 1m for a worker (--max-wait)"
		expect := func(after time.Duration, stopped bool, why string) {
			t.Helper()
			time.Sleep(after)
			if s := c.status(run); (s.State == transport.Stopped) != stopped || s.Error != why {
				t.Fatalf("it is %s: %q, want %q", s.State, s.Error, why)
			}
			if stopped && c.listedNotice(run) != why {
				t.Errorf("it is listed with %q, want %q", c.listedNotice(run), why)
			}
		}
		command := func(m transport.Sealed) {
			t.Helper()
			if _, err := transport.Ask[*transport.Done](t.Context(), c.client, m); err != nil {
				t.Fatal(err)
			}
		}
		expect(58*time.Second, false, "")
		expect(4*time.Second, true, waited+": arithmetic: exceeded quota")
		c.wantDemand("[]")

		command(&transport.Resume{Command: c.next(), Run: run})
		expect(50*time.Second, false, "")
		_, kill := c.work(shelltest.WorkerConfig{Packs: 3})
		c.until(run, "sampling", func(s *transport.RunStatus) bool { return s.Committed >= 200 })
		kill()
		expect(70*time.Second, false, "") // its leases last 15 s
		expect(10*time.Second, true, waited+": arithmetic: exceeded quota")
		c.end()
		c.start()
		expect(time.Second, true, waited)

		command(&transport.Resume{Command: c.next(), Run: run})
		command(&transport.Stop{Command: c.next(), Run: run})
		expect(time.Second, true, "")
		command(&transport.Resume{Command: c.next(), Run: run})
		c.work(shelltest.WorkerConfig{Packs: 3})
		c.ended(run)
		c.check(run, m, m.Draws)
	})
}
