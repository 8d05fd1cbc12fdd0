package shell

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Barrier is the end of an adaptation window, or of a round within one, reached by all packs of a run or by those that
// were on time.
type Barrier struct {
	Manifest *transport.Manifest
	Step     int                  // index in Manifest.Warmup of the block that ended
	Moments  []*transport.Moments // per pack, without the worker's identity; nil for a straggler
	Contents [][]byte             // the content of each pack's Moments, or nil
	Metric   []byte               // the most recently decided metric, or nil
}

// Answer is the result of Config.Decide at a barrier.
type Answer struct {
	StepSize float64
	Metric   []byte // content of Decision.Metric; nil keeps the previous one
	Next     int    // index in Manifest.Warmup of the next block; past the end, sampling starts
	Suspects []int  // chains that are outliers at the end of warmup
}

// decisionService makes a run's decisions: pooled adaptation from the packs' reports, and checks of the stop rule.
type decisionService struct {
	proposer     *proposer
	catalog      *catalog
	reports      *reportBuffer
	temp         *tempObjects
	sink         *sink.Sink // computes the stop rule's diagnostics
	outcome      transport.Objects
	out          *outbox
	stalls       *stalls
	decideWarmup func(*Barrier) (*Answer, error) // Config.Decide

	mu       sync.Mutex                               // guards the fields below
	deciding map[coordinator.RunID]context.CancelFunc // decisions in progress
}

// decide starts a due decision unless one is in progress for the run. A decision that fails becomes due again later.
func (w *decisionService) decide(ctx context.Context, a coordinator.DecisionDue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.deciding[a.Run] != nil || ctx.Err() != nil {
		return
	}
	own, end := context.WithCancel(ctx)
	w.deciding[a.Run] = end
	w.proposer.work.Go(func() {
		defer end()
		again, err := w.computeAndPropose(own, a)
		w.mu.Lock()
		delete(w.deciding, a.Run)
		w.mu.Unlock()
		wanted := own.Err() == nil && w.stillDue(a)
		if late := len(a.Excluded) > 0; late && ctx.Err() == nil { // a straggler may have arrived in the meantime
			again = true
			if err != nil && wanted {
				w.out.log.Info("failed to adapt without the late packs", "run", string(a.Run), "block", a.K, "reason", err.Error())
			}
		} else if err != nil && wanted {
			w.stalls.failed(transport.RunID(a.Run), err)
			w.out.log.Error("failed to compute a warmup or stopping decision; will retry", "run", string(a.Run), "block", a.K, "reason", err.Error())
		}
		if again {
			w.proposer.performDue(ctx) // pick up what became due in the meantime
		}
	})
}

// stillDue reports whether a decision is still needed. It is not if the run has since been stopped or has ended.
func (w *decisionService) stillDue(a coordinator.DecisionDue) (due bool) {
	w.proposer.View(func(m *coordinator.Machine) { _, due = m.PartialDecision(a.Run, a.K) })
	return due
}

// cancel aborts a run's decision in progress, which is no longer needed. Later decisions are unaffected.
func (w *decisionService) cancel(run coordinator.RunID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if end := w.deciding[run]; end != nil {
		end()
	}
}

// computeAndPropose computes a decision and proposes it. again reports whether it was accepted.
func (w *decisionService) computeAndPropose(ctx context.Context, a coordinator.DecisionDue) (again bool, err error) {
	s, err := w.catalog.submission(ctx, transport.RunID(a.Run))
	if err != nil {
		return false, err
	}
	cmd := &coordinator.Decide{Run: a.Run, K: a.K, Inputs: a.Inputs, Excluded: a.Excluded}
	if a.Warmup {
		err = w.adapt(ctx, s, cmd)
	} else {
		err = w.checkStopRule(ctx, s, cmd)
	}
	if err != nil {
		return false, err
	}
	out, err := w.proposer.propose(ctx, cmd)
	if err == nil {
		err = resultError(out, transport.RunID(a.Run))
	}
	return err == nil, err
}

// adapt computes a warmup decision.
func (w *decisionService) adapt(ctx context.Context, s *submission, cmd *coordinator.Decide) error {
	var reports [][]byte
	w.proposer.View(func(m *coordinator.Machine) { reports = m.Reports(cmd.Run) })
	b := &Barrier{Manifest: s.manifest, Moments: make([]*transport.Moments, len(reports)), Contents: make([][]byte, len(reports))}
	err := concurrent.For(maxRoundTrips, len(reports), func(_, i int) (err error) {
		if slices.Contains(cmd.Excluded, uint32(i)) {
			return nil
		}
		if b.Moments[i], b.Contents[i], err = w.reports.load(ctx, reports[i]); err == nil {
			w.temp.releaseReport(reports[i], b.Moments[i])
		}
		return err
	})
	if err != nil {
		return err
	}
	taken, err := w.catalog.warmupDecisions(transport.RunID(cmd.Run))
	if err != nil {
		return err
	}
	b.Step = stepOf(s.manifest, taken, cmd.K)
	for _, d := range slices.Backward(taken) {
		if d.Metric.Size > 0 {
			if b.Metric, err = d.Metric.Unpack(ctx, w.outcome, transport.MaxContent); err != nil {
				return err
			}
			break
		}
	}
	x, err := w.decideWarmup(b)
	if err != nil {
		return err
	}
	d, err := w.decision(ctx, b, x, transport.RunID(cmd.Run), uint64(len(taken)+1))
	if err != nil {
		return err
	}
	w.recordParticipants(d, cmd)
	warmup := s.manifest.Warmup
	if d.Sampling {
		cmd.Replan = b.Step+1 < len(warmup)
	} else if cmd.Replan = int(d.Next) != b.Step+1; cmd.Replan {
		cmd.Rest = steps(s.manifest, d.Next)
	}
	cmd.Payload, err = transport.Encode(d)
	return err
}

// maxInlineMetric is the size in bytes of the largest metric stored inline in a decision. The state machine keeps all
// of a run's decisions. Checkpoints repeat the matrices of a larger one. This one fits a dense metric of 100 dimensions
// and a position for each of 128 chains.
const maxInlineMetric = 256 << 10

// decision builds the wire message for a decision.
func (w *decisionService) decision(ctx context.Context, b *Barrier, x *Answer, run transport.RunID, version uint64) (*transport.Decision, error) {
	at := b.Manifest.Warmup[b.Step]
	d := &transport.Decision{
		Run: run, Version: version, Window: at.Window, Round: at.Round, StepSize: x.StepSize, Next: uint32(x.Next),
		Sampling: x.Next >= len(b.Manifest.Warmup), Term: w.proposer.term,
	}
	for _, c := range x.Suspects {
		d.Suspects = append(d.Suspects, uint32(c))
	}
	if x.Metric == nil {
		return d, nil
	}
	d.Metric = transport.Payload{Size: uint64(len(x.Metric)), Digest: transport.DigestOf(x.Metric), Inline: x.Metric}
	if len(x.Metric) <= cmp.Or(w.reports.maxInline, maxInlineMetric) {
		return d, nil
	}
	d.Metric.Inline = nil
	_, err := w.outcome.Put(ctx, x.Metric)
	return d, err
}

// stepOf returns the index of block k in the manifest's warmup schedule, following the jumps that decisions made.
func stepOf(m *transport.Manifest, taken []*transport.Decision, k uint32) int {
	step := 0
	for range k {
		if step < len(m.Warmup) && m.Warmup[step].Barrier && len(taken) > 0 {
			step, taken = int(taken[0].Next), taken[1:]
		} else {
			step++
		}
	}
	return step
}

// checkStopRule evaluates the stop rule after a sampling block. An extended run makes all the draws that were asked for.
func (w *decisionService) checkStopRule(ctx context.Context, s *submission, cmd *coordinator.Decide) error {
	var warmup uint32
	var extended, certain bool
	w.proposer.View(func(m *coordinator.Machine) {
		if p, ok := m.Progress(cmd.Run); ok {
			warmup = p.Warmup
		}
		extended, certain = m.Extended(cmd.Run)
	})
	if extended {
		return nil
	}
	run := transport.RunID(cmd.Run)
	draws := uint64(cmd.K+1-warmup) * uint64(s.manifest.Block)
	holds, figures, err := w.sink.CheckStopRule(ctx, w.catalog, run, draws)
	if err == nil && holds && !certain {
		extended, err = w.heldBefore(ctx, run, s.manifest, draws)
	}
	if err != nil || extended {
		return err
	}
	text := "stop rule does not hold yet"
	if cmd.Stop = holds; holds {
		text = "stop rule holds"
	}
	w.out.event(run, text, "figures", figures)
	return nil
}

// heldBefore reports whether a run's stop rule held at an earlier check, which only an extension takes a run beyond.
func (w *decisionService) heldBefore(ctx context.Context, run transport.RunID, m *transport.Manifest, draws uint64) (bool, error) {
	step := uint64(m.Block) * uint64(m.Stop.Every)
	for earlier := step; earlier < draws; earlier += step {
		if held, _, err := w.sink.CheckStopRule(ctx, w.catalog, run, earlier); held || err != nil {
			return held, err
		}
	}
	return false, nil
}

// catchUp returns the decision that follows the requested version.
func (w *decisionService) catchUp(ctx context.Context, m *transport.Catchup) (transport.Message, error) {
	if _, err := w.catalog.submission(ctx, m.Run); err != nil {
		return nil, err
	}
	decisions, err := w.catalog.warmupDecisions(m.Run)
	if err != nil {
		return nil, err
	}
	reply := &transport.CatchupReply{Latest: uint64(len(decisions)), Decision: transport.Decision{Run: m.Run}}
	if m.After < reply.Latest {
		reply.Decision = *decisions[m.After]
	}
	return reply, nil
}
