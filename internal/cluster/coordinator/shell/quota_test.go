package shell_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestShortRun checks that a run submitted while a long one occupies all workers gets a worker within ten seconds, and
// that the long run loses no lease or draw.
func TestShortRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		for range 2 {
			c.work(shelltest.WorkerConfig{Packs: 64, Slots: 1, Beat: 2 * time.Second})
		}
		m := smallRun()
		m.Draws = 395
		long := c.submit(m)
		// An idle worker takes over a pack at a warmup barrier and at the end of a run, even without a second run, so
		// leases are compared between those points.
		c.within(long, 6)
		epochs := func() (out [3]coordinator.Epoch) {
			c.journal.View(func(m *coordinator.Machine) {
				state, _ := m.Run(coordinator.RunID(long))
				for i := range out {
					out[i] = state.Packs[i].Epoch
				}
			})
			return out
		}
		before := epochs()
		short := c.submit(smallRun())
		time.Sleep(10 * time.Second)
		if s := c.status(short); s.State == transport.Waiting || s.Notice != "" {
			t.Errorf("after ten seconds the short run is %s: %s", s.State, s.Notice)
		}
		c.ended(short)
		if s := c.status(long); s.State.Ended() {
			t.Errorf("the long run is %s already", s.State)
		}
		if after := epochs(); after != before {
			t.Errorf("packs of the long run had other leases: %v, before the short one %v", after, before)
		}
		c.ended(long)
		if c.log.has("lease expired") {
			t.Error("a lease expired")
		}
		c.check(long, m, 395)
	})
}

// TestLimitOfPeople checks that a user's runs stay within the core limit, report what they wait for, and finish with
// the same draws, and that the run list shows owner and queue position.
func TestLimitOfPeople(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		var err error
		if c.limits, err = coordinator.ParseLimits("1 ann"); err != nil {
			t.Fatal(err)
		}
		c.start()
		defer c.stop()
		submit := func(party transport.PartyID) transport.RunID {
			m := c.submission(smallRun())
			m.Command.Party = party
			return c.begin(m)
		}
		hers, second, his := submit("ann-01234567"), submit("ann-89abcdef"), submit("bob-01234567")
		c.work(shelltest.WorkerConfig{Packs: 64, Slots: 8, Beat: 2 * time.Second})
		c.within(his, 1)
		most := 0
		for i := 0; !c.status(hers).State.Ended() || !c.status(second).State.Ended(); i++ {
			leases := 0
			c.journal.View(func(m *coordinator.Machine) {
				for _, run := range []transport.RunID{hers, second} {
					p, _ := m.Progress(coordinator.RunID(run))
					leases += p.Leases
				}
			})
			if most = max(most, leases); i == 6000 {
				t.Fatal("her runs don't end")
			}
			if i == 150 {
				reply, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next(), Details: true, People: true})
				if err != nil || len(reply.People) != 3 || reply.People[0].By != "ann" || reply.People[1].By != "ann" || reply.People[2].By != "bob" ||
					reply.People[0].Place+reply.People[1].Place != 1 {
					t.Fatalf("whose runs are they? %+v, %v", reply, err)
				}
				if s := c.status(reply.Runs[reply.People[1].Place].Run); !strings.HasPrefix(s.Notice, "ann may use 1 of the cores at once") {
					t.Errorf("the run that waits is %s: %q", s.State, s.Notice)
				}
			}
			time.Sleep(100 * time.Millisecond)
		}
		if most != 1 {
			t.Errorf("she had %d cores, and may have one", most)
		}
		c.ended(his)
		c.check(hers, smallRun(), 95)
	})
}

// members are the coordinators of a group of two.
type members struct{}

func (members) Members() []string                           { return []string{"coordinator", "other"} }
func (members) Admit(context.Context, string, string) error { return nil }

// TestKeep checks that ended runs are deleted after the retention period, or twice that if never downloaded, and that
// an active run is kept.
func TestKeep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.keep = time.Hour
		c.start()
		defer c.stop()
		waits := smallRun()
		waits.Engine = "abacus"
		waiting, fetched, other := c.submit(waits), c.submit(smallRun()), c.submit(smallRun())
		_, kill := c.work(shelltest.WorkerConfig{})
		c.ended(fetched)
		c.ended(other)
		kill()
		byStranger := c.next() // which must not shorten the retention
		byStranger.Party = "stranger"
		for _, m := range []*transport.ReadFile{
			{Command: c.next(), Run: fetched}, {Command: c.next(), Run: other, Only: &transport.Excerpt{Sampling: true}}, {Command: byStranger, Run: other},
		} {
			first, err := ask[*transport.Chunk](c, m)
			if err == nil {
				_, err = ask[*transport.Chunk](c, &transport.ReadFile{Command: m.Command, Run: m.Run, Snapshot: first.Snapshot, Finished: true})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		runs := func(after time.Duration, want ...transport.RunID) {
			t.Helper()
			time.Sleep(after)
			reply, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next()})
			if err != nil || len(reply.Runs) != len(want) {
				t.Fatalf("%+v, %v; want %v", reply, err, want)
			}
			for i, r := range reply.Runs {
				if r.Run != want[i] {
					t.Errorf("run %s is there, want %s", r.Run, want[i])
				}
			}
		}
		runs(50*time.Minute, waiting, fetched, other)
		runs(20*time.Minute, waiting, other)
		runs(40*time.Minute, waiting, other)
		runs(20*time.Minute, waiting)
	})
}

// TestKeepUntilArchived checks that the retention period does not remove a run that is not yet in the archive.
func TestKeepUntilArchived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var archived atomic.Bool
		c := newCluster(t)
		c.keep, c.archived = 5*time.Minute, func(transport.RunID) bool { return archived.Load() }
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		_, kill := c.work(shelltest.WorkerConfig{})
		c.ended(run)
		kill()
		for _, want := range []int{1, 0} {
			time.Sleep(15 * time.Minute)
			if reply, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next()}); err != nil || len(reply.Runs) != want {
				t.Fatalf("%+v, %v; want %d runs", reply, err, want)
			}
			archived.Store(true)
		}
	})
}
