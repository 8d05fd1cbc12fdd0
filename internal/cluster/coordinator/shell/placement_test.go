package shell_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestTurnsUnderLimit checks that the packs of a run that may use two cores advance together, within the limit and with
// unchanged draws.
func TestTurnsUnderLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		var err error
		if c.limits, err = coordinator.ParseLimits("2 *"); err != nil {
			t.Fatal(err)
		}
		c.start()
		defer c.stop()
		m := shelltest.About(shelltest.NewManifest(8, 1))
		run := c.submit(m)
		c.work(shelltest.WorkerConfig{Packs: 64, Beat: 2 * time.Second})
		c.until(run, "ended", func(s *transport.RunStatus) bool {
			leases := 0
			for _, l := range s.Leases {
				if l.Worker != "" {
					leases++
				}
				if l.Behind > 2 || leases > 2 {
					t.Fatalf("a pack is far behind, or too many are leased: %+v", s.Leases)
				}
			}
			return s.State.Ended()
		})
		c.ended(run)
		c.check(run, m, m.Draws)
	})
}

// TestRunKillsWorkers checks that a run fails once it has killed three workers in a row, that another run which was on
// the first two does not, and that the failed one can be resumed.
func TestRunKillsWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := shelltest.About(shelltest.NewManifest(2, 1))
		killer, other := c.submit(m), c.submit(smallRun())
		holds := func(s *transport.RunStatus, worker transport.PartyID) bool {
			return s.Leases[0].Worker == string(worker)
		}
		for i := 0; c.status(killer).State != transport.Failed; i++ {
			if i > 4 {
				t.Fatalf("the run goes on: %+v", c.status(killer))
			}
			name := transport.PartyID("victim" + string(rune('0'+i)))
			_, kill := c.work(shelltest.WorkerConfig{Name: name, Packs: 64, Slots: 8})
			if s := c.until(killer, "leased", func(s *transport.RunStatus) bool { return holds(s, name) || s.State.Ended() }); !s.State.Ended() {
				kill()
				time.Sleep(20 * time.Second)
			}
		}
		if s := c.status(killer); !strings.HasPrefix(s.Error, "3 workers in a row died while they ran it") || !strings.Contains(s.Error, "worker victim") {
			t.Errorf("the run failed with %q", s.Error)
		}
		c.ended(other)
		if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: killer}); err != nil {
			t.Fatal(err)
		}
		c.ended(killer)
		c.check(killer, m, m.Draws)
	})
}
