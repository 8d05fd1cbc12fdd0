package shell_test

import (
	"fmt"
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

// TestRunKillsWorkers checks that a run fails once three workers in a row have died short of memory, or ten without such
// a sign; that another run which was on the first two does not; and that the failed one can be resumed.
func TestRunKillsWorkers(t *testing.T) {
	for deaths, resident := range map[int]uint64{3: 900 << 20, 10: 100 << 20} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.start()
			defer c.stop()
			m := shelltest.About(shelltest.NewManifest(2, 1))
			killer, other := c.submit(m), c.submit(smallRun())
			for i := 0; c.status(killer).State != transport.Failed; i++ {
				if i > 2*deaths {
					t.Fatalf("the run goes on: %+v", c.status(killer))
				}
				c.killHolder(killer, transport.PartyID(fmt.Sprint("victim", i)), resident)
			}
			got := c.status(killer).Error
			if !strings.HasPrefix(got, fmt.Sprint(deaths, " workers in a row died while they ran it")) ||
				!strings.Contains(got, "worker victim") || strings.Contains(got, "short of memory") != (deaths == 3) {
				t.Errorf("the run failed with %q", got)
			}
			c.work(shelltest.WorkerConfig{Name: "survivor", Packs: 64, Slots: 8}) // the last victim may be dead too
			c.ended(other)
			if _, err := ask[*transport.Done](c, &transport.Resume{Command: c.next(), Run: killer}); err != nil {
				t.Fatal(err)
			}
			c.ended(killer)
			c.check(killer, m, m.Draws)
		})
	}
}

// killHolder starts a worker of 1 GiB, and kills it once it holds a run and has reported its resident memory.
func (c *cluster) killHolder(run transport.RunID, name transport.PartyID, resident uint64) {
	_, kill := c.work(shelltest.WorkerConfig{Name: name, Packs: 64, Slots: 8})
	s := c.until(run, "leased", func(s *transport.RunStatus) bool { return s.Leases[0].Worker == string(name) || s.State.Ended() })
	if s.State.Ended() {
		return
	}
	for _, m := range []transport.Sealed{
		&transport.MemoryUse{Worker: name, Limit: 1 << 30},
		&transport.Heartbeat{Worker: name, MemoryBytes: resident, Packs: []transport.PackProgress{{Lease: transport.LeaseRef{Run: run, Epoch: 1}}}},
	} {
		if err := transport.Send(c.t.Context(), c.client, m); err != nil {
			c.t.Fatal(err)
		}
	}
	kill()
	time.Sleep(20 * time.Second)
}
