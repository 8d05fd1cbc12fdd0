package shell_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// uneven starts a run in which one pack has barely begun sampling when the others have all their draws.
func uneven(t *testing.T, c *cluster, allowed uint64) (*transport.Manifest, transport.RunID) {
	t.Helper()
	m := smallRun()
	m.Late = 0
	request := c.submission(m)
	request.AllowedMillis = allowed
	run := c.begin(request)
	c.work(shelltest.WorkerConfig{Name: "slow", Slots: 1, Block: 15 * time.Second})
	c.until(run, "leased", func(s *transport.RunStatus) bool { return s.Leases[0].Worker == "slow" })
	c.work(shelltest.WorkerConfig{Name: "fast"})
	return m, run
}

// blocks returns how many blocks of sampling the packs of a run have.
func blocks(s *transport.RunStatus) []int {
	var out []int
	for _, l := range s.Leases {
		out = append(out, int(l.Committed)-int(s.Windows))
	}
	return out
}

// TestStop checks that a run stops at once with the draws that all chains have, even if some are complete, that its
// directory records this, and that resuming gives the draws of an uninterrupted run.
func TestStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m, run := uneven(t, c, 0)
		c.until(run, "far enough", func(s *transport.RunStatus) bool { b := blocks(s); return b[0] == 2 && b[1] == 10 && b[2] == 10 })
		if _, err := ask[*transport.Done](c, &transport.Stop{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		if s := c.status(run); s.State != transport.Stopped || s.Committed != 200 || s.Target != 200 || s.Notice != "" {
			t.Errorf("once it is stopped the run is %s with %d of %d draws: %q", s.State, s.Committed, s.Target, s.Notice)
		}
		time.Sleep(time.Second)
		r, err := store.Open(c.path(run))
		if err != nil {
			t.Fatal(err)
		}
		if r.Run().State != store.Interrupted || r.Len(store.Sampling) != 20 || r.Notice(store.Sampling) != "" {
			t.Errorf("the directory is %s and has %v draws", r.Run().State, r.Lengths(store.Sampling))
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
		if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		if b := blocks(c.status(run)); b[1] != 10 {
			t.Errorf("the packs go on from %v blocks", b)
		}
		c.ended(run)
		c.check(run, m, 95)
	})
}

// TestStopWithoutDraws checks that stopping a run early reports the chains without draws, and that a graceful stop gets
// draws from all.
func TestStopWithoutDraws(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m, run := uneven(t, c, 0)
		c.until(run, "sampling", func(s *transport.RunStatus) bool { b := blocks(s); return b[0] == 0 && b[1] > 0 && b[2] > 0 })
		if _, err := ask[*transport.Done](c, &transport.Stop{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		s := c.status(run)
		if want := "some chains have none: 0, 1, 2, 3; drey resume"; s.State != transport.Stopped || s.Target != 0 || !strings.Contains(s.Notice, want) {
			t.Errorf("the run is %s with %d draws: %q, want %q", s.State, s.Target, s.Notice, want)
		}
		if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		if _, err := ask[*transport.Done](c, &transport.Stop{Command: c.next(), Run: run, Wait: true}); err != nil {
			t.Fatal(err)
		}
		most := max(blocks(s)[1], blocks(s)[2])
		list, err := ask[*transport.RunList](c, &transport.Runs{Command: c.next()})
		if s := c.status(run); err != nil || s.State != transport.Stopping || list.Runs[0].State != transport.Stopping || s.Target != uint64(100*most) {
			t.Errorf("the run is %s on its way to %d draws: %v", s.State, s.Target, err)
		}
		s = c.until(run, "stopped", func(s *transport.RunStatus) bool { return s.State == transport.Stopped })
		if s.Committed != uint64(100*most) || s.Notice != "" {
			t.Errorf("the run has %d draws, want %d: %q", s.Committed, 100*most, s.Notice)
		}
		if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: run}); err != nil {
			t.Fatal(err)
		}
		c.ended(run)
		c.check(run, m, 95)
	})
}

// TestTimeIsOver checks that a run stops at its time limit as if by its user and says why, and that resuming grants a
// new limit.
func TestTimeIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m, run := uneven(t, c, 90_000)
		s := c.until(run, "stopped", func(s *transport.RunStatus) bool { return s.State == transport.Stopped })
		if took := s.Warmup + s.Sampling; took < 90 || took > 91 || s.Committed == 0 || s.Committed != s.Target || !strings.Contains(s.Notice, "stopped after 1m30s") {
			t.Errorf("after %v s the run has %d of %d draws: %q", took, s.Committed, s.Target, s.Notice)
		}
		time.Sleep(time.Second)
		if r, err := store.ReadRun(c.path(run)); err != nil || r.State != store.Interrupted || r.StoppedAfter != "1m30s" {
			t.Errorf("the directory says %+v, %v", r, err)
		}
		if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: run, AllowedMillis: 3_600_000}); err != nil {
			t.Fatal(err)
		}
		c.ended(run)
		if r, err := store.ReadRun(c.path(run)); err != nil || r.StoppedAfter != "" {
			t.Errorf("the directory of a run that is done says %+v, %v", r, err)
		}
		c.check(run, m, 95)
	})
}
