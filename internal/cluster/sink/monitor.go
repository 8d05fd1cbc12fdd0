package sink

// This file connects the run directories to package monitor.

import (
	"context"

	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Reviews is a View that also knows which runs workers are to check.
type Reviews interface {
	// Review is monitor.Source.Review.
	Review(ctx context.Context, run transport.RunID) (checks *store.Run, pending bool, err error)
}

// Describe is monitor.Monitor.Describe, unless Config.Figures is false.
func (s *Sink) Describe(ctx context.Context, l View, run transport.RunID, hasBlocks bool, out *transport.RunStatus) error {
	if !s.cfg.Figures {
		return nil
	}
	return s.monitor.Describe(ctx, source{s, l}, run, hasBlocks, out)
}

// Verdicts is monitor.Monitor.Verdicts. No run is checked unless Config.Figures is true.
func (s *Sink) Verdicts(ctx context.Context, l View, runs []transport.RunID) []verdict.Verdict {
	if !s.cfg.Figures {
		return make([]verdict.Verdict, len(runs))
	}
	return s.monitor.Verdicts(ctx, source{s, l}, runs)
}

// CheckAll is monitor.Monitor.Serve, unless Config.Figures is false.
func (s *Sink) CheckAll(ctx context.Context, l View) {
	if s.cfg.Figures {
		s.monitor.Serve(ctx, source{s, l})
	}
}

// CheckStopRule is monitor.Monitor.CheckStopRule.
func (s *Sink) CheckStopRule(ctx context.Context, l View, run transport.RunID, draws uint64) (holds bool, figures string, err error) {
	return s.monitor.CheckStopRule(ctx, source{s, l}, run, draws)
}

// ExpectedDraws is monitor.Monitor.ExpectedDraws.
func (s *Sink) ExpectedDraws(m *transport.Manifest, status *transport.RunStatus) uint64 {
	return s.monitor.ExpectedDraws(m, status)
}

// source implements monitor.Source.
type source struct {
	sink *Sink
	View
}

func (s source) Ledger(run transport.RunID) (store.Ledger, monitor.Ending, error) {
	ledger, ending, err := s.View.Ledger(run)
	if ending.State == "" {
		return ledger, monitor.Ending{}, err
	}
	return ledger, monitor.Ending{State: ending.State, Seconds: ending.Seconds.Total}, err
}

func (s source) Description(ctx context.Context, run transport.RunID) (store.Run, error) {
	d, err := s.sink.open(ctx, s.View, run)
	if err != nil {
		return store.Run{}, err
	}
	return d.blocks.Run(), nil
}

func (s source) Flush(ctx context.Context, run transport.RunID) error {
	return s.sink.Note(ctx, s.View, run)
}

func (s source) CatchUp(ctx context.Context, run transport.RunID) error {
	return s.sink.catchUp(ctx, s.View, run)
}

func (s source) Review(ctx context.Context, run transport.RunID) (checks *store.Run, pending bool, err error) {
	if reviews, ok := s.View.(Reviews); ok {
		return reviews.Review(ctx, run)
	}
	return nil, false, nil
}

func (s source) SaveChecks(ctx context.Context, run transport.RunID, checks *store.Run) error {
	s.sink.recordCosts(ctx, run) // the time of those checks
	return s.sink.amend(ctx, run, func(r *store.Run) { r.SetChecks(checks) }, func(dir string) error { return store.SaveChecks(dir, checks) })
}

func (s source) SaveVerdict(ctx context.Context, run transport.RunID, record []byte) error {
	return s.sink.amend(ctx, run, func(r *store.Run) { r.Verdict = record }, func(dir string) error { return store.SaveVerdict(dir, record) })
}

// amend rewrites a run's description: with change if its directory is open, and otherwise with save, since opening it would
// read all its indexes.
func (s *Sink) amend(ctx context.Context, run transport.RunID, change func(*store.Run), save func(dir string) error) error {
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if d := s.known(run); d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		if !d.closed {
			return d.blocks.Update(change)
		}
	}
	return save(s.cfg.Path(run))
}
