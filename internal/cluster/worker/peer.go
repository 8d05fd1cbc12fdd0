package worker

import (
	"context"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// peer is another worker that makes a part of the passes over a run's rows, or moves replicas of its chains.
type peer struct {
	s    *sharing
	name transport.PartyID
}

// maxNumbers is the maximum number of floats in a request or reply.
const maxNumbers = transport.MaxInline / 8

// callTimeout is how long a peer may be silent. It replies within taskPollTime however slow its part of a pass is.
const callTimeout = 5 * time.Second

// reopenTimeout is how long a pass waits for a peer to open a run again.
const reopenTimeout = time.Minute

// hold asks the peer to open the run and load some shards, and reports whether it has.
func (p *peer) hold(ctx context.Context, list []int) (bool, error) {
	g := p.s.grant
	reply, err := ask[*transport.Holding](ctx, p.s.w, &transport.HoldRows{
		To: p.name, Run: p.s.run.id, Manifest: g.Manifest, Key: g.Key, Signature: g.Signature, Shards: transport.Spans(list),
	})
	return err == nil && reply.Ready, err
}

// Call implements pass.Caller. Peers release a run that has been idle, as it is before it is extended. They are asked
// to open it again, since this worker would otherwise drop them all and read every shard itself.
func (p *peer) Call(ctx context.Context, input []byte) ([]byte, error) {
	output, err := p.call(ctx, input)
	if err == nil || transport.KindOf(err) != transport.NotFound {
		return output, err
	}
	limited, cancel := context.WithTimeout(ctx, reopenTimeout)
	defer cancel()
	for {
		ready, err := p.hold(limited, nil)
		if err != nil {
			return nil, err
		}
		if ready {
			return p.call(ctx, input)
		}
		if err := concurrent.Sleep(limited, initialPollInterval); err != nil {
			return nil, err
		}
	}
}

// call sends an input and receives the output, in as many messages as they need.
func (p *peer) call(ctx context.Context, input []byte) (output []byte, err error) {
	m := transport.CallRows{To: p.name, Run: p.s.run.id, Manifest: p.s.run.digest, Call: p.s.w.command(), Size: uint32(len(input))}
	for {
		m.Offset += uint32(len(m.Input))
		m.Input = input[m.Offset:min(len(input), int(m.Offset)+transport.MaxInline)]
		m.Received = uint32(len(output))
		limited, cancel := context.WithTimeout(ctx, callTimeout)
		reply, err := transport.Ask[*transport.CallResult](limited, p.s.w.transport, &m)
		cancel()
		if err != nil {
			return nil, err
		}
		if reply.Size == 0 {
			continue
		}
		if output == nil {
			output = make([]byte, 0, min(reply.Size, transport.MaxContent))
		}
		output = append(output, reply.Output...)
		if len(output) >= int(reply.Size) {
			return output, nil
		}
	}
}

// Run implements pass.Peer by moving replicas. Requests that exceed a message are split.
func (p *peer) Run(ctx context.Context, errands [][]float64) (ends [][]float64, err error) {
	width := len(errands[0])
	for some := range slices.Chunk(errands, max(1, maxNumbers/width)) {
		reply, err := transport.Ask[*transport.ReplicasMoved](ctx, p.s.w.transport, &transport.MoveReplicas{
			To: p.name, Run: p.s.run.id, Manifest: p.s.run.digest, Width: uint32(width), Errands: slices.Concat(some...),
		})
		if err != nil {
			return nil, err
		}
		ends = slices.AppendSeq(ends, slices.Chunk(reply.Ends, max(1, len(reply.Ends)/len(some))))
	}
	return ends, nil
}
