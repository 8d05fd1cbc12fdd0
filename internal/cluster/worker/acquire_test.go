package worker_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestAnnouncement checks that an idle worker asks for packs as soon as a run is announced.
func TestAnnouncement(t *testing.T) {
	var requests atomic.Int32
	var open atomic.Bool
	h := &hooked{request: func(m transport.Sealed, next func() ([]byte, error)) ([]byte, error) {
		if _, ok := m.(*transport.Lease); ok && !open.Load() {
			requests.Add(1)
			return transport.Encode(&transport.LeaseReply{RetryMillis: 2000})
		}
		return next()
	}}
	one(t, small(t), nil, h, func(ctx context.Context, c *cluster) {
		time.Sleep(time.Second)
		before := requests.Load()
		if err := transport.Send(ctx, c.bus.Connect(), &transport.Decision{Run: "new"}); err != nil {
			t.Error(err)
		}
		if synctest.Wait(); requests.Load() != before+1 {
			t.Errorf("%d requests before the announcement and %d after it", before, requests.Load())
		}
		open.Store(true)
		c.finish(coordinator.Done)
	})
}
