package shell_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestLeaderDiesWithBlocks checks that blocks and reports delivered to a dead leader do not stall the run under its
// successor until the transport's own redelivery.
func TestLeaderDiesWithBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		m := smallRun()
		run := c.submit(m)
		c.work(shelltest.WorkerConfig{Slots: 3})
		time.Sleep(500 * time.Millisecond) // no block is ready yet
		c.end()
		dead := c.bus.Connect()
		defer dead.Close()
		taking, die := context.WithCancel(t.Context())
		for _, channel := range []transport.Channel{transport.Draws, transport.Statistics} {
			s, err := dead.Subscribe(t.Context(), transport.Filter{Channel: channel})
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				for {
					if _, err := s.Next(taking); err != nil {
						return
					}
				}
			}()
		}
		time.Sleep(5 * time.Second)
		die()
		c.start()
		begun := time.Now()
		c.within(run, 3)
		if took := time.Since(begun); took > 10*time.Second {
			t.Errorf("the first blocks counted after %v", took)
		}
		c.ended(run)
		c.check(run, m, 95)
	})
}
