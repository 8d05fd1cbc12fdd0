package shell_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestHandout checks that the copy of a run's checkpoints is deleted after some hours, and recreated for the next client.
func TestHandout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(shelltest.About(shelltest.NewManifest(2, 1))) // not pooled: the fake decisions have no metric
		_, kill := c.work(shelltest.WorkerConfig{})
		c.ended(run)
		kill()
		for range 2 {
			pulled, err := ask[*transport.Pulled](c, &transport.Pull{Command: c.next(), Run: run, Only: &transport.Excerpt{Checkpoints: true}})
			if err != nil {
				t.Fatal(err)
			}
			there := func() (n int) {
				for _, f := range pulled.Files {
					if transport.There(t.Context(), c.client.Objects(transport.Outcome), f.Object) == nil {
						n++
					}
				}
				return n
			}
			time.Sleep(5 * time.Hour)
			if n := there(); n == 0 || n != len(pulled.Files) {
				t.Errorf("%d of %d files are there after 5 hours", n, len(pulled.Files))
			}
			time.Sleep(2 * time.Hour)
			if n := there(); n > 0 {
				t.Errorf("%d of %d files are there after 7 hours", n, len(pulled.Files))
			}
		}
	})
}
