// Package convergence computes and caches the convergence diagnostics that lists of runs show. They are those of drey
// summary, unless a run is too large to summarise.
package convergence

import (
	"context"
	"math"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// MaxSummarised is the size of the largest run that is summarised, in numbers. Larger ones get the live estimates.
	MaxSummarised = 20_000_000
	// MaxReadBytes is the size of the largest directory from which live estimates are recomputed.
	MaxReadBytes = 1 << 30

	interval = 0.9 // the diagnostics do not depend on it
)

// Unknown returns the diagnostics of a run that has not been checked.
func Unknown() transport.RunConvergence {
	return transport.RunConvergence{RHat: math.NaN(), ESS: math.NaN()}
}

// IsFit reports whether a run is a variational fit.
func IsFit(run *store.Run) bool {
	return run.Schema.SampleStats && settings.TraitsOf(run.Settings.Kernel).Variational
}

// Numbers returns the number of values in the draws of all chains.
func Numbers(d results.Draws) (n int) {
	for _, site := range d.Run().Schema.Sites {
		n += site.Size()
	}
	return n * d.Len(store.Sampling) * d.Run().Settings.Chains
}

// Parameters returns the estimates of a summary in the form of a status. Constants are left out.
func Parameters(s *results.Summary) (out []transport.ParameterStatus) {
	for i := range s.Parameters {
		if p := &s.Parameters[i]; !p.Fixed {
			out = append(out, transport.ParameterStatus{
				Name: p.Label, Mean: p.Mean, SD: p.SD, MCSE: p.MCSEMean, ESS: p.ESSBulk, RHat: p.RHat, NestedRHat: math.NaN(),
			})
		}
	}
	return out
}

// Of returns the diagnostics of a summary. A variational fit has only a verdict.
func Of(s *results.Summary) transport.RunConvergence {
	out := Unknown()
	if out.Verdict = summary.Verdict(s); s.Fit == nil {
		out.RHat, out.ESS = (&transport.RunStatus{Parameters: Parameters(s)}).Worst()
	}
	return out
}

// OfStatus returns the diagnostics of an MCMC run that has ended, from its live estimates.
func OfStatus(s *transport.RunStatus, chains int) transport.RunConvergence {
	out := Unknown()
	if out.RHat, out.ESS = s.Worst(); !math.IsNaN(out.RHat) {
		columns := int(MaxSummarised / max(1, s.Committed)) // at least, or the run would have been summarised
		out.Verdict = summary.LiveVerdict(out.RHat, out.ESS, chains, columns, s.Divergences)
	}
	return out
}

// read returns the diagnostics of the run in dir, which has ended.
func read(ctx context.Context, dir string) (transport.RunConvergence, error) {
	d, err := results.OpenOwn(dir)
	if err != nil {
		return Unknown(), err
	}
	defer d.Close()
	if !d.Run().Schema.SampleStats || d.Len(store.Sampling) == 0 {
		return Unknown(), nil
	}
	file := cacheFile(d)
	if out, ok := load(file); ok {
		return out, nil
	}
	out, err := compute(ctx, dir, d)
	if err == nil {
		save(file, out)
	}
	return out, err
}

func compute(ctx context.Context, dir string, d results.Draws) (transport.RunConvergence, error) {
	out := Unknown()
	if Numbers(d) <= MaxSummarised {
		s, err := results.Brief(d, interval)
		if err != nil {
			return out, err
		}
		return Of(s), nil
	}
	if size, err := store.Size(dir); err != nil || size > MaxReadBytes || IsFit(d.Run()) {
		return out, err
	}
	chains := d.Run().Settings.Chains
	err := sink.NewFollower(dir, 0).Advance(ctx, 1, func(s *transport.RunStatus) { out = OfStatus(s, chains) })
	return out, err
}
