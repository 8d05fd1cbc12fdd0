package worker_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestRequestsForPacks lets the four packs of a worker with one slot finish one by one. It asks for more after the
// first and gets none, so it does not ask again until only one is left.
func TestRequestsForPacks(t *testing.T) {
	var requests atomic.Int32
	var gates [4]chan struct{}
	h := &hooked{
		request: func(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) {
			if _, ok := m.(*transport.Lease); ok {
				requests.Add(1)
			}
			return next()
		},
		publish: func(m transport.Sealed, next func() error) error {
			if b, ok := m.(*transport.Block); ok {
				<-gates[b.Lease.Pack]
			}
			return next()
		},
	}
	configure := func(cfg *worker.Config) {
		cfg.Slots, cfg.Packs = 1, 4
		for i := range gates {
			gates[i] = make(chan struct{})
		}
	}
	one(t, newSample(t, nil), configure, h, func(_ context.Context, c *cluster) {
		time.Sleep(time.Second)
		for pack, want := range []bool{true, false, true} {
			before := requests.Load()
			close(gates[pack])
			synctest.Wait()
			if asked := requests.Load() > before; asked != want {
				t.Errorf("after pack %d the worker asked for more: %v, want %v", pack, asked, want)
			}
		}
		close(gates[3])
		c.finish(coordinator.Done)
	})
}
