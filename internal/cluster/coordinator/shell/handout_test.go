package shell_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestHandout checks that the copy of a run made for downloads is deleted after some hours, and recreated for the next
// client.
func TestHandout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		_, kill := c.work(shelltest.WorkerConfig{})
		c.ended(run)
		kill()
		for range 2 {
			pulled, err := ask[*transport.Pulled](c, &transport.Pull{Command: c.next(), Run: run})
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

// TestPullTakesLong checks that if a run's files are slow to upload, the client is promptly told to retry, and then
// gets them.
func TestPullTakesLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.slow = 10 * time.Second // a file
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		c.work(shelltest.WorkerConfig{})
		c.ended(run)
		command, begun := c.next(), time.Now()
		for told := 0; ; told++ {
			asked := time.Now()
			pulled, err := ask[*transport.Pulled](c, &transport.Pull{Command: command, Run: run})
			if took := time.Since(asked); took > 5*time.Second {
				t.Fatalf("a request took %v", took)
			}
			if err == nil {
				if took := time.Since(begun); told < 3 || took > time.Duration(len(pulled.Files))*c.slow+5*time.Second {
					t.Errorf("%d files after %v and %d answers that they are not there yet", len(pulled.Files), took, told)
				}
				return
			}
			if transport.KindOf(err) != transport.Unavailable {
				t.Fatal(err)
			}
		}
	})
}
