package shell

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file reads the modes that a warmup has found from its last decision, for the run's description.

// A ModeReader returns those modes. It calls load for the content of the decision's Metric, if the kernel finds any.
type ModeReader func(m *transport.Manifest, load func() ([]byte, error)) ([]store.WarmupMode, error)

// modesTimeout bounds the download of a decision, during which the run's directory is locked.
const modesTimeout = 10 * time.Second

// WarmupModes implements sink.View. A failure must not keep the run from ending: its draws still warn of another mode.
func (b *catalog) WarmupModes(ctx context.Context, run transport.RunID) []store.WarmupMode {
	ctx, cancel := context.WithTimeout(ctx, modesTimeout)
	defer cancel()
	modes, err := b.loadModes(ctx, run)
	if err != nil {
		b.log.Warn("failed to read the modes that warmup found", "run", string(run), "reason", err.Error())
	}
	return modes
}

func (b *catalog) loadModes(ctx context.Context, run transport.RunID) ([]store.WarmupMode, error) {
	decisions, err := b.warmupDecisions(run)
	if err != nil || len(decisions) == 0 || b.readModes == nil {
		return nil, err
	}
	s, err := b.submission(ctx, run)
	if err != nil {
		return nil, err
	}
	return b.readModes(s.manifest, func() ([]byte, error) { return b.LastDecision(ctx, run) })
}

// LastDecision implements sink.View.
func (b *catalog) LastDecision(ctx context.Context, run transport.RunID) ([]byte, error) {
	decisions, err := b.warmupDecisions(run)
	if err != nil || len(decisions) == 0 {
		return nil, err
	}
	return decisions[len(decisions)-1].Metric.Unpack(ctx, b.outcome, transport.MaxContent)
}
