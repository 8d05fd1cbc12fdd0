package peers

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// doubler offers a function that returns its input twice, and takes longer than a silent peer may.
type doubler struct{ opened, closed atomic.Int64 }

func (*doubler) Draining() bool { return false }

func (*doubler) Doubt(context.Context, *transport.Grant) *trouble.Error { return nil }

func (h *doubler) Open(context.Context, *transport.Grant, bool) (*Offer, error) {
	h.opened.Add(1)
	return &Offer{
		Answer: func(ctx context.Context, input []byte) ([]byte, bool, error) {
			return slices.Concat(input, input), false, concurrent.Sleep(ctx, 2*callTimeout)
		},
		Close: func() error {
			h.closed.Add(1)
			return nil
		},
	}, nil
}

// TestCall sends inputs and outputs of one message and of several. The server closes the idle run before each call, which
// opens it again.
func TestCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bus, err := memory.New(transport.DefaultLimits())
		if err != nil {
			t.Fatal(err)
		}
		var sequence atomic.Uint64
		worker := func(name transport.PartyID) *Worker {
			command := func() transport.Command {
				return transport.Command{Party: name, Incarnation: 1, Sequence: sequence.Add(1)}
			}
			return &Worker{Name: name, Transport: bus.Connect(), Log: slog.New(slog.DiscardHandler), Command: command}
		}
		caller, callee, host := worker("a"), worker("b"), &doubler{}
		server := NewServer(callee, host)
		ctx, stop := context.WithCancel(t.Context())
		server.SubscribeEarly(ctx)
		var serving sync.WaitGroup
		serving.Go(func() { _ = server.Run(ctx) })

		manifest, err := transport.Pack(ctx, nil, []byte("a manifest"))
		if err != nil {
			t.Fatal(err)
		}
		p := peer{w: caller, name: callee.Name, grant: &transport.Grant{Lease: transport.LeaseRef{Run: "r"}, Manifest: manifest}}
		for i, size := range []int{1, callPiece / 2, callPiece, callPiece + 1, 5 * callPiece / 2} {
			input := make([]byte, size)
			for k := range input {
				input[k] = byte(k % 251) // a prime, so that no two pieces are equal
			}
			output, err := p.Call(ctx, input)
			if err != nil || !bytes.Equal(output, slices.Concat(input, input)) {
				t.Errorf("%d bytes: a wrong output of %d, error %v", size, len(output), err)
			}
			time.Sleep(2 * tasksIdleTime)
			if calls := int64(i + 1); host.opened.Load() != calls || host.closed.Load() != calls || server.Active() {
				t.Errorf("after %d calls the run was opened %d times and closed %d times", calls, host.opened.Load(), host.closed.Load())
			}
		}
		stop()
		serving.Wait()
		if err := errors.Join(caller.Transport.Close(), callee.Transport.Close()); err != nil {
			t.Error(err)
		}
	})
}
