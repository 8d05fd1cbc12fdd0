package peers

// This file is a peer's side of transport.CallRows.

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// rowsCall is a call whose output has not been fetched yet.
type rowsCall struct {
	ctx     context.Context
	end     func()      // cancels and forgets it
	timeout *time.Timer // ends it if its requester is gone
	size    int         // of the whole input
	input   []byte      // guarded by Server.mu

	done   chan struct{} // closed once the fields below are set
	output []byte
	err    error
}

// presizedPieces bounds the memory that the first message of a call can claim for the rest.
const presizedPieces = 16

// callRows handles a request of a call.
func (g *Server) callRows(ctx context.Context, m *transport.CallRows) (transport.Message, error) {
	c, started, err := g.receive(ctx, m)
	if err != nil || !started {
		return &transport.CallResult{}, err
	}
	poll := time.NewTimer(callPollTime)
	defer poll.Stop()
	select {
	case <-poll.C:
		return &transport.CallResult{}, nil
	case <-c.done:
	}
	rest := c.output[min(int(m.Received), len(c.output)):]
	if len(rest) <= callPiece {
		c.timeout.Stop()
		c.end()
	}
	return &transport.CallResult{Output: rest[:min(len(rest), callPiece)], Size: uint32(len(c.output))}, c.err
}

// receive adds a request's input to its call, and starts the call once that is complete.
func (g *Server) receive(ctx context.Context, m *transport.CallRows) (c *rowsCall, started bool, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c = g.calls[m.Call]; c == nil {
		if m.Offset > 0 || m.Size > transport.MaxContent {
			return nil, false, transport.Errorf(transport.Invalid, "worker", "the call has expired, or is too large")
		}
		c = g.newCall(ctx, m.Call)
		c.size = int(m.Size)
		c.input = make([]byte, 0, min(c.size, presizedPieces*callPiece))
	}
	c.timeout.Reset(callExpiry)
	isNext := int(m.Offset) == len(c.input) && len(c.input) < c.size
	if isNext {
		c.input = append(c.input, m.Input...)
	}
	started = len(c.input) >= c.size
	if input := c.input; isNext && started {
		g.busy.Go(func() {
			c.err = concurrent.Guard(func() (err error) {
				c.output, err = g.serve(c.ctx, servedKey{m.Run, m.Manifest}, input)
				return err
			})
			close(c.done)
		})
	}
	return c, started, nil
}

// newCall registers a call. The caller holds mu.
func (g *Server) newCall(ctx context.Context, id transport.Command) *rowsCall {
	ctx, cancel := context.WithCancel(ctx)
	c := &rowsCall{ctx: ctx, done: make(chan struct{})}
	c.end = func() {
		cancel()
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.calls, id)
	}
	c.timeout = time.AfterFunc(callExpiry, c.end)
	g.calls[id] = c
	return c
}
