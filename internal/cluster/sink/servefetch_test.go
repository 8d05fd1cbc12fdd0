package sink_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// measured records the largest size of the blocks in a reply.
type measured struct {
	transport.Transport
	most *atomic.Uint64
}

func (m *measured) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	reply, err := m.Transport.Request(ctx, e)
	if message, bad := transport.Decode(reply); err == nil && bad == nil {
		if f, ok := message.(*transport.Fetched); ok {
			size := uint64(0)
			for i := range f.Blocks {
				size += f.Blocks[i].Content.Size
			}
			m.most.Store(max(m.most.Load(), size))
		}
	}
	return reply, err
}

// TestManyLargeBlocks checks that a coordinator that lacks many large blocks gets a few per reply. Hundreds of
// megabytes would exceed its timeout, and it would repeat the same request for ever.
func TestManyLargeBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 8000, 64000)
		var most atomic.Uint64
		g.link = func(inner transport.Transport) transport.Transport { return &measured{inner, &most} }
		a := g.open("a")
		defer g.keep(a)()
		defer g.keep(g.open("b"))()
		end := g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })
		g.publish(g.blocks)
		time.Sleep(time.Minute)
		g.end()
		end()
		defer g.keep(g.open("c"))()
		time.Sleep(2 * time.Minute)
		g.check("c")
		if size := most.Load(); size < 1<<20 || size > 10<<20 {
			t.Errorf("a reply has %d bytes of blocks, want about 8 MB", size)
		}
	})
}

// TestLateCopies checks that blocks redelivered after the ledger has them are discarded unread and leave nothing
// behind.
func TestLateCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 8000, 24000)
		a := g.open("a")
		defer g.keep(a)()
		defer g.keep(g.open("b"))()
		defer g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })()
		for range 2 {
			g.publish(g.blocks)
			time.Sleep(time.Minute)
		}
		if n := g.committed(); n != len(g.blocks) {
			t.Errorf("%d blocks count of %d", n, len(g.blocks))
		}
		if log := g.log.String(); strings.Contains(log, "refused") {
			t.Errorf("the log says:\n%s", log)
		}
	})
}
