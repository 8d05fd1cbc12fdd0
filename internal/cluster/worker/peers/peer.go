// Package peers shares a worker's work with other workers: the passes over a run's rows ([Sharing]) and the tasks of a pool
// ([Recruiter]). The peer answers with its [Server], and needs no lease. All such work is pure, so any peer may fail.
package peers

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Worker is this worker, as far as its peers concern it.
type Worker struct {
	Name       transport.PartyID
	Slots      int
	Transport  transport.Transport
	Log        *slog.Logger
	Command    func() transport.Command   // identifies a new request
	HoldsLease func(transport.RunID) bool // a live one
}

// ask sends a request and waits up to callTimeout for the reply.
func ask[R transport.Message](ctx context.Context, w *Worker, m transport.Sealed) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return transport.Ask[R](ctx, w.Transport, m)
}

// askSharers completes a request and sends it.
func (w *Worker) askSharers(ctx context.Context, m *transport.Sharers) (*transport.SharerList, error) {
	m.Command = w.Command()
	return ask[*transport.SharerList](ctx, w, m)
}

// reportOverdue tells the coordinator if a peer was dropped for being too slow. A peer that hangs can't measure that itself.
func (w *Worker) reportOverdue(ctx context.Context, run transport.RunID, name transport.PartyID, reason error) {
	if errors.Is(reason, task.ErrOverdue) {
		_, err := w.askSharers(ctx, &transport.Sharers{Run: run, All: true, Overdue: string(name)})
		w.logError(err)
	}
}

func (w *Worker) logError(err error) {
	if err != nil {
		w.Log.Warn("worker error", "error", err)
	}
}

// peer is another worker that computes a pure function of a run: a part of a pass over its rows, or tasks of a pool. It is
// comparable, and callserver.go and server.go are its side.
type peer struct {
	w     *Worker
	grant *transport.Grant // for its manifest
	name  transport.PartyID
}

// Times of a call. A peer replies within callPollTime however slow its work is, so only silence means that it is lost.
const (
	callPollTime  = 500 * time.Millisecond
	firstPoll     = 10 * time.Millisecond // for a peer that opens a run; it doubles up to callPollTime
	callTimeout   = 5 * time.Second       // of silence
	callExpiry    = 10 * time.Second      // a peer ends a call after this long without a request
	reopenTimeout = time.Minute           // for a peer to open a run again
)

// callPiece is the most bytes in a request or reply of a call.
const callPiece = transport.MaxInline

// hold asks the peer to open the run and load some shards, and reports whether it has.
func (p peer) hold(ctx context.Context, list []int) (bool, error) {
	g := p.grant
	reply, err := ask[*transport.Holding](ctx, p.w, &transport.HoldRows{
		To: p.name, Run: p.grant.Lease.Run, Manifest: g.Manifest, Key: g.Key, Signature: g.Signature, Shards: transport.Spans(list),
	})
	return err == nil && reply.Ready, err
}

// open waits until the peer has opened the run.
func (p peer) open(ctx context.Context) error {
	for pause := firstPoll; ; pause = min(2*pause, callPollTime) {
		if ready, err := p.hold(ctx, nil); ready || err != nil {
			return err
		}
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// Call implements task.Caller. Peers release a run that has been idle, as it is before it is extended. They are asked
// to open it again, since this worker would otherwise drop them all and read every shard itself.
func (p peer) Call(ctx context.Context, input []byte) ([]byte, error) {
	output, err := p.call(ctx, input)
	if err == nil || transport.KindOf(err) != transport.NotFound {
		return output, err
	}
	limited, cancel := context.WithTimeout(ctx, reopenTimeout)
	defer cancel()
	if err := p.open(limited); err != nil {
		return nil, err
	}
	return p.call(ctx, input)
}

// call sends an input and receives the output, in as many messages as they need.
func (p peer) call(ctx context.Context, input []byte) (output []byte, err error) {
	m := transport.CallRows{To: p.name, Run: p.grant.Lease.Run, Manifest: p.grant.Manifest.Digest, Call: p.w.Command(), Size: uint32(len(input))}
	for {
		m.Offset += uint32(len(m.Input))
		m.Input = input[m.Offset:min(len(input), int(m.Offset)+callPiece)]
		m.Received = uint32(len(output))
		reply, err := ask[*transport.CallResult](ctx, p.w, &m)
		if err != nil {
			return nil, err
		}
		if reply.Size == 0 {
			continue
		}
		if output == nil && len(reply.Output) >= int(reply.Size) {
			return reply.Output, nil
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
