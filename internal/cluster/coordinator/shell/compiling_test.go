package shell_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *cluster) phaseOf(run transport.RunID) string {
	c.t.Helper()
	s, err := transport.Ask[*transport.RunStatus](c.t.Context(), c.client, &transport.Status{Command: c.next(), Run: run, Phase: true, Verdict: true})
	if err != nil {
		c.t.Fatal(err)
	}
	return s.Phase
}

// TestCompilingIsNotLate checks that a run says at once that it is compiling, and that an idle worker duplicates its packs
// only if the compiler hangs.
func TestCompilingIsNotLate(t *testing.T) {
	for compile, duplicated := range map[time.Duration]bool{30 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.start()
			defer c.stop()
			m := smallRun()
			m.Late = 10_000
			run := c.submit(m)
			first := func(block uint64) time.Duration {
				if block == 0 {
					return compile + 5*time.Second
				}
				return 0
			}
			c.work(shelltest.WorkerConfig{Slots: 8, Beat: 2 * time.Second, Compile: compile, More: first})
			time.Sleep(time.Second)
			if phase := c.phaseOf(run); phase != "compiling" {
				t.Errorf("before the first heartbeat the phase is %q", phase)
			}
			c.work(shelltest.WorkerConfig{Name: "idle"})
			time.Sleep(32 * time.Second)
			if phase := c.phaseOf(run); (phase == "compiling") != duplicated {
				t.Errorf("compiling for %s: after 33 s the phase is %q", compile, phase)
			}
			if duplicated {
				time.Sleep(5 * time.Minute)
			}
			c.ended(run)
			if got := c.log.has("worker=idle epoch"); got != duplicated {
				t.Errorf("compiling for %s: the idle worker got a lease: %t", compile, got)
			}
		})
	}
}
