package shell

import (
	"context"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Barrier is the end of a window, or of a round of one, that all packs of a run have reached, or those that did so in time.
type Barrier struct {
	Manifest *transport.Manifest
	Step     int                  // place in Manifest.Warmup of the block that ended
	Moments  []*transport.Moments // of each pack, without who made them; nil for one that is late
	Contents [][]byte             // of each pack's Moments; nil where there is none
	Metric   []byte               // the content of the last decision that had one, nil without any
}

// Answer is what Config.Decide decides at a barrier.
type Answer struct {
	StepSize float64
	Metric   []byte // content of Decision.Metric; nil for the one before
	Next     int    // place in Manifest.Warmup of the block that follows; at its length or beyond, sampling does
	Suspects []int  // chains that are unlike the others as warmup ends
}

// warmupDesk takes the decisions of runs: how pooled warmup goes on, from what packs report, and whether a stop rule holds.
type warmupDesk struct {
	term    *term
	book    *book
	reports *reports
	passing *passing
	sink    *sink.Sink // for the figures of stop rules
	outcome transport.Objects
	out     *outbox
	how     func(*Barrier) (*Answer, error) // Config.Decide

	mu       sync.Mutex                               // guards the fields below
	deciding map[coordinator.RunID]context.CancelFunc // decisions under way
}

// decide takes a decision that is due, unless that is under way. What can't be decided now is due again later.
func (w *warmupDesk) decide(ctx context.Context, a coordinator.DecisionDue) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.deciding[a.Run] != nil || ctx.Err() != nil {
		return
	}
	own, end := context.WithCancel(ctx)
	w.deciding[a.Run] = end
	w.term.work.Go(func() {
		defer end()
		again, err := w.conclude(own, a)
		w.mu.Lock()
		delete(w.deciding, a.Run)
		w.mu.Unlock()
		wanted := own.Err() == nil && w.wanted(a)
		if late := len(a.Excluded) > 0; late && ctx.Err() == nil { // one of them may have come meanwhile
			again = true
			if err != nil && wanted {
				w.out.log.Info("a decision without late packs was not taken", "run", string(a.Run), "block", a.K, "reason", err.Error())
			}
		} else if err != nil && wanted {
			w.out.log.Error("a decision can't be taken yet", "run", string(a.Run), "block", a.K, "reason", err.Error())
		}
		if again {
			w.term.due(ctx) // what became due while this was under way
		}
	})
}

// wanted reports whether a decision is still to be taken: not where the run was stopped, or has ended, meanwhile.
func (w *warmupDesk) wanted(a coordinator.DecisionDue) (due bool) {
	w.term.View(func(m *coordinator.Machine) { _, due = m.Without(a.Run, a.K) })
	return due
}

// abandon ends the decision of a run that is under way: nobody needs it any more. What is due later is decided then.
func (w *warmupDesk) abandon(run coordinator.RunID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if end := w.deciding[run]; end != nil {
		end()
	}
}

// conclude computes a decision and proposes it; again says that it was taken.
func (w *warmupDesk) conclude(ctx context.Context, a coordinator.DecisionDue) (again bool, err error) {
	s, err := w.book.submission(ctx, transport.RunID(a.Run))
	if err != nil {
		return false, err
	}
	cmd := &coordinator.Decide{Run: a.Run, K: a.K, Inputs: a.Inputs, Excluded: a.Excluded}
	if a.Warmup {
		err = w.adapt(ctx, s, cmd)
	} else {
		err = w.judge(ctx, s, cmd)
	}
	if err != nil {
		return false, err
	}
	out, err := w.term.propose(ctx, cmd)
	if err == nil {
		err = refusal(out, transport.RunID(a.Run))
	}
	return err == nil, err
}

// adapt decides how warmup goes on.
func (w *warmupDesk) adapt(ctx context.Context, s *submission, cmd *coordinator.Decide) error {
	var reports [][]byte
	w.term.View(func(m *coordinator.Machine) { reports = m.Reports(cmd.Run) })
	b := &Barrier{Manifest: s.manifest, Moments: make([]*transport.Moments, len(reports)), Contents: make([][]byte, len(reports))}
	for i, report := range reports {
		if slices.Contains(cmd.Excluded, uint32(i)) {
			continue
		}
		var err error
		if b.Moments[i], b.Contents[i], err = w.reports.open(ctx, report); err != nil {
			return err
		}
		w.passing.spendReport(report, b.Moments[i])
	}
	taken, err := w.book.taken(transport.RunID(cmd.Run))
	if err != nil {
		return err
	}
	b.Step = stepOf(s.manifest, taken, cmd.K)
	for _, d := range taken {
		if d.Metric.Size > 0 {
			if b.Metric, err = d.Metric.Unpack(ctx, w.outcome, transport.MaxContent); err != nil {
				return err
			}
		}
	}
	x, err := w.how(b)
	if err != nil {
		return err
	}
	d, err := w.decision(ctx, b, x, transport.RunID(cmd.Run), uint64(len(taken)+1))
	if err != nil {
		return err
	}
	w.attend(d, cmd)
	warmup := s.manifest.Warmup
	if d.Sampling {
		cmd.Replan = b.Step+1 < len(warmup)
	} else if cmd.Replan = int(d.Next) != b.Step+1; cmd.Replan {
		cmd.Rest = steps(s.manifest, d.Next)
	}
	cmd.Payload, err = transport.Encode(d)
	return err
}

// maxInlineMetric is the largest metric in bytes that a decision carries itself: the machine keeps all decisions of a run.
const maxInlineMetric = 64 << 10

// decision returns a decision as it travels.
func (w *warmupDesk) decision(ctx context.Context, b *Barrier, x *Answer, run transport.RunID, version uint64) (*transport.Decision, error) {
	at := b.Manifest.Warmup[b.Step]
	d := &transport.Decision{
		Run: run, Version: version, Window: at.Window, Round: at.Round, StepSize: x.StepSize, Next: uint32(x.Next),
		Sampling: x.Next >= len(b.Manifest.Warmup), Term: w.term.number,
	}
	for _, c := range x.Suspects {
		d.Suspects = append(d.Suspects, uint32(c))
	}
	if x.Metric == nil {
		return d, nil
	}
	d.Metric = transport.Payload{Size: uint64(len(x.Metric)), Digest: transport.DigestOf(x.Metric), Inline: x.Metric}
	if len(x.Metric) <= maxInlineMetric {
		return d, nil
	}
	d.Metric.Inline = nil
	_, err := w.outcome.Put(ctx, x.Metric)
	return d, err
}

// stepOf returns the place in the manifest's warmup of block k, to which decisions may have turned.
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

// judge evaluates the stop rule after a block of sampling.
func (w *warmupDesk) judge(ctx context.Context, s *submission, cmd *coordinator.Decide) error {
	var warmup uint32
	w.term.View(func(m *coordinator.Machine) {
		if p, ok := m.Progress(cmd.Run); ok {
			warmup = p.Warmup
		}
	})
	run := transport.RunID(cmd.Run)
	draws := uint64(cmd.K+1-warmup) * uint64(s.manifest.Block)
	holds, figures, err := w.sink.Holds(ctx, w.book, run, draws)
	if err != nil {
		return err
	}
	text := "stop rule does not hold yet"
	if cmd.Stop = holds; holds {
		text = "stop rule holds"
	}
	w.out.event(run, text, "figures", figures)
	return nil
}

// catchUp returns the decision after a version.
func (w *warmupDesk) catchUp(ctx context.Context, m *transport.Catchup) (transport.Message, error) {
	if _, err := w.book.submission(ctx, m.Run); err != nil {
		return nil, err
	}
	decisions, err := w.book.taken(m.Run)
	if err != nil {
		return nil, err
	}
	reply := &transport.CatchupReply{Latest: uint64(len(decisions)), Decision: transport.Decision{Run: m.Run}}
	if m.After < reply.Latest {
		reply.Decision = *decisions[m.After]
	}
	return reply, nil
}
