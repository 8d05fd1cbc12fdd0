package shell_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestLeftInWarmup checks that the remaining time is estimated from recent warmup blocks, and never from the first.
func TestLeftInWarmup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		c.work(shelltest.WorkerConfig{Block: 10 * time.Second})
		time.Sleep(5 * time.Second)
		if s := c.status(run); s.State != transport.Warming || !math.IsNaN(s.SecondsLeft) {
			t.Errorf("%s, %v s left before there is a block", s.State, s.SecondsLeft)
		}
		c.until(run, "all packs have a block", func(s *transport.RunStatus) bool { return s.Window == 1 })
		first := c.status(run)
		if !math.IsNaN(first.SecondsLeft) {
			t.Errorf("%v s left after the first block", first.SecondsLeft)
		}
		c.until(run, "all packs have two", func(s *transport.RunStatus) bool { return s.Window == 2 })
		done := func(s *transport.RunStatus) (transitions float64) {
			for _, l := range s.Leases {
				transitions += []float64{0, 5, 12, 15}[l.Committed]
			}
			return transitions
		}
		s := c.status(run)
		want := (s.Warmup - first.Warmup) / (done(s) - done(first)) * (3*(15+95.0) - done(s))
		if s.State != transport.Warming || !(math.Abs(s.SecondsLeft-want) < 1e-6) {
			t.Errorf("%s, %v s left, want %v", s.State, s.SecondsLeft, want)
		}
	})
}

// TestStatusSaysWhatIsMissing checks that a run reports what it is waiting for, and that a worker with the engine gets
// its packs at once. Waiting time is kept apart from warmup and sampling time. The times freeze when the run ends, and
// are stored in its directory.
func TestStatusSaysWhatIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := smallRun()
		m.Engine = "abacus"
		run := c.submit(m)
		notice := func(want string) {
			t.Helper()
			if s := c.status(run); s.State != transport.Waiting || !strings.HasPrefix(s.Notice, want) {
				t.Errorf("%s: %q, want %q", s.State, s.Notice, want)
			}
		}
		notice("no worker is registered")
		_, kill := c.work(shelltest.WorkerConfig{})
		time.Sleep(4 * time.Second)
		notice(`no worker has the engine abacus, only 1 × "arithmetic"`)
		kill()
		time.Sleep(16 * time.Second)
		notice("no worker is responding (registered: 1)")
		c.work(shelltest.WorkerConfig{Class: "abacus:wooden v1", Block: 2 * time.Second})
		c.within(run, 2)
		s := c.status(run)
		if s.Notice != "" || s.SecondsLeft <= 0 {
			t.Errorf("under way: %q, %v s left", s.Notice, s.SecondsLeft)
		}
		for _, l := range s.Leases {
			if l.Lease.Epoch > 1 {
				t.Errorf("a worker that has not the engine had a lease of pack %d", l.Lease.Pack)
			}
		}
		c.ended(run)
		s = c.status(run)
		idle := s.Seconds - s.Warmup - s.Sampling
		if idle < 19.9 || idle > 24 || s.Warmup < 1 || s.Sampling < 1 || s.Transitions != uint64(warmupDraws(m)) || !math.IsNaN(s.SecondsLeft) {
			t.Errorf("%v s idle, %v s of warmup and %v s of sampling after %d transitions, %v s left", idle, s.Warmup, s.Sampling, s.Transitions, s.SecondsLeft)
		}
		if !slices.Equal(s.Suspects, []uint32{shelltest.Suspect}) {
			t.Errorf("chains %v are suspect", s.Suspects)
		}
		time.Sleep(time.Minute)
		if later := c.status(run); later.Seconds != s.Seconds {
			t.Errorf("a run that has ended has taken %v s, then %v", s.Seconds, later.Seconds)
		}
		r, err := store.ReadRun(c.path(run))
		if err != nil || float64(r.Seconds.Warmup) != s.Warmup || float64(r.Seconds.Sampling) != s.Sampling || float64(r.Seconds.Total) != s.Seconds ||
			r.Warmup == nil || r.Warmup.Transitions != warmupDraws(m) || !slices.Equal(r.Warmup.Suspects, []int{shelltest.Suspect}) {
			t.Errorf("run.json has %+v, %+v, %v; the status %v, %v of %v s", r.Seconds, r.Warmup, err, s.Warmup, s.Sampling, s.Seconds)
		}
	})
}

// TestCompileSeconds checks that the longest compile time among a run's workers appears in its status and directory,
// even across a coordinator restart, and that other workers' reports are ignored.
func TestCompileSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := smallRun()
		run := c.submit(m)
		link, _ := c.work(shelltest.WorkerConfig{Name: "first"})
		c.work(shelltest.WorkerConfig{Name: "second"})
		c.within(run, 1)
		say := func(worker transport.PartyID, millis uint32) {
			t.Helper()
			beat := &transport.Heartbeat{Worker: worker, Compiled: []transport.Compilation{{Run: "another", Millis: 1}, {Run: run, Millis: millis}}}
			if err := transport.Send(t.Context(), link, beat); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		if s := c.status(run); s.Compile != 0 {
			t.Errorf("the program took %v s to compile, and nobody has said so", s.Compile)
		}
		say("first", 1500)
		c.end()
		c.start()
		time.Sleep(time.Second)
		say("second", 700)
		say("stranger", 9000)
		c.ended(run)
		say("first", 9000) // it has no pack of it any more
		r, err := store.ReadRun(c.path(run))
		if s := c.status(run); err != nil || s.Compile != 1.5 || r.Seconds.Compile != 1.5 || float64(r.Seconds.Total) != s.Seconds {
			t.Errorf("the status has %v s, the directory %+v, %v", s.Compile, r.Seconds, err)
		}
	})
}

// warmupDraws returns the transitions of a manifest's warmup.
func warmupDraws(m *transport.Manifest) (n int) {
	for _, s := range m.Warmup {
		n += int(s.Draws)
	}
	return n
}

// TestNoticeOfANewLeader checks that a new leader that does not yet know a worker's pack capacity does not report it as
// overloaded. Older workers send their capacity only when they register.
func TestNoticeOfANewLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		_, kill := c.work(shelltest.WorkerConfig{Name: "early"})
		c.ended(c.submit(smallRun()))
		kill() // so that it takes nothing of the next run before its status is there
		c.end()
		c.start()
		time.Sleep(time.Second)
		if err := transport.Send(t.Context(), c.client, &transport.Heartbeat{Worker: "early"}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if s := c.status(c.submit(smallRun())); s.State != transport.Waiting || s.Notice != "" {
			t.Errorf("%s: %q", s.State, s.Notice)
		}
	})
}

// TestFleet checks that a new leader learns workers' registration details from heartbeats. A worker that has exited is
// unlisted, whether or not its last heartbeat arrived; one that died stays listed for five minutes, even across a
// change of leader.
func TestFleet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		c.work(shelltest.WorkerConfig{Name: "idle", Beat: time.Second})
		_, kill := c.work(shelltest.WorkerConfig{Name: "killed", Beat: time.Second})
		leave := func(name transport.PartyID) {
			t.Helper()
			_, kill := c.work(shelltest.WorkerConfig{Name: name, Beat: time.Second})
			time.Sleep(2 * time.Second)
			kill()
			if err := transport.Send(t.Context(), c.client, &transport.Heartbeat{Worker: name, Slots: 2, Leaving: true}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		fleet := func(want ...string) {
			t.Helper()
			reply, err := ask[*transport.WorkerList](c, &transport.Workers{Command: c.next()})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, w := range reply.Workers {
				got = append(got, fmt.Sprintf("%s %d %v", w.Worker, w.Slots, w.Lost()))
			}
			if !slices.Equal(got, want) {
				t.Errorf("workers %q, want %q", got, want)
			}
		}
		time.Sleep(3 * time.Second)
		fleet("idle 2 false", "killed 2 false")
		leave("leaver")
		fleet("idle 2 false", "killed 2 false")
		reply, err := ask[*transport.WorkerList](c, &transport.Workers{Command: c.next(), Ended: true, Notes: true})
		if err != nil || len(reply.Workers) != 3 || !reply.Workers[2].HasEnded() || reply.Workers[0].HasEnded() {
			t.Errorf("with those that have ended: %+v, %v", reply, err)
		}
		kill()
		time.Sleep(12 * time.Second)
		fleet("idle 2 false", "killed 2 true")
		c.end()
		c.start()
		time.Sleep(12 * time.Second)
		fleet("idle 2 false", "killed 0 true") // this coordinator has never heard of it
		leave("leaver2")
		fleet("idle 2 false", "killed 0 true")
		time.Sleep(lostMinutes * time.Minute)
		fleet("idle 2 false")
		_, kill = c.work(shelltest.WorkerConfig{Name: "unheard", Incarnation: 5})
		time.Sleep(time.Second)
		kill()
		if _, err := ask[*transport.Done](c, &transport.Release{Command: transport.Command{Party: "unheard", Incarnation: 5, Sequence: 1 << 20}}); err != nil {
			t.Error(err)
		}
		fleet("idle 2 false")
		c.end()
		c.start()
		time.Sleep(12 * time.Second)
		fleet("idle 2 false", "killed 0 true") // this coordinator doesn't know for how long
	})
}

// lostMinutes is how long a worker that died is listed.
const lostMinutes = 5

// TestRunDetails checks that the details of runs include their progress, workers and disk usage.
func TestRunDetails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		list := func() (transport.RunSummary, transport.RunDetails) {
			t.Helper()
			reply, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next(), Details: true})
			if err != nil || len(reply.Runs) != 1 || len(reply.Details) != 1 {
				t.Fatalf("%+v, %v", reply, err)
			}
			return reply.Runs[0], reply.Details[0]
		}
		m := smallRun()
		digest, err := c.client.Objects(transport.Inputs).Put(t.Context(), []byte("rows"))
		if err != nil {
			t.Fatal(err)
		}
		m.Columns = []transport.Object{{Digest: digest, Size: 4}}
		run := c.submit(m)
		if r, d := list(); d != (transport.RunDetails{Model: "arithmetic", Bytes: 4 + m.Program.Size}) || r.State != transport.Waiting {
			t.Errorf("a run that nobody works on is %+v, %+v", r, d)
		}
		c.work(shelltest.WorkerConfig{})
		c.work(shelltest.WorkerConfig{})
		c.within(run, 1)
		if r, d := list(); r.State != transport.Warming || !(d.Progress > 0 && d.Progress < 1) || d.Workers != 2 || d.Bytes == 0 {
			t.Errorf("a run in warmup is %+v, %+v", r, d)
		}
		c.within(run, 5)
		if r, d := list(); r.State != transport.Sampling || math.Abs(d.Progress-float64(r.Committed)/float64(r.Target)) > 0.2 || d.Progress == 0 {
			t.Errorf("a run that samples is %+v, %+v", r, d)
		}
		c.ended(run)
		size, err := store.Size(c.path(run))
		if r, d := list(); err != nil || r.State != transport.Complete || d.Progress != 1 || d.Workers != 0 || d.Bytes != uint64(size)+4+m.Program.Size {
			t.Errorf("a run that is done is %+v, %+v; its directory has %d bytes, %v", r, d, size, err)
		}
		plain, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next()})
		if err != nil || len(plain.Runs) != 1 || plain.Details != nil {
			t.Errorf("who does not ask for details gets %+v, %v", plain, err)
		}
	})
}
