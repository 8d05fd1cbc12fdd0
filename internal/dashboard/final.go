package dashboard

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// finalSummary holds the results of drey summary for a run that has ended: rank-normalised diagnostics, and warnings.
type finalSummary struct {
	parameters []transport.ParameterStatus
	advice     []string
	history    *History // ends with the diagnostics of parameters
}

// apply returns a status with the summary's diagnostics in place of the live ones.
func (v *finalSummary) apply(live *transport.RunStatus) *transport.RunStatus {
	s := *live
	s.Parameters = v.parameters
	if _, ess := worst(&s); s.Sampling > 0 {
		s.ESSRate = ess / s.Sampling
	}
	return &s
}

// Limits on final summaries. Larger runs keep their live diagnostics.
const (
	maxSummarised    = 20_000_000 // numbers
	maxRecomputed    = 200_000    // draws per parameter up to which the history is recomputed
	recomputedPoints = 20         // points of a recomputed history
)

// summarise returns the final summary of the run in dir, or nil if it is too large. The history is recomputed from the
// draws of a small run, and is otherwise the live one.
func summarise(ctx context.Context, dir string, live *History) (*finalSummary, error) {
	d, err := results.OpenOwn(dir)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	run, draws := d.Run(), d.Len(store.Sampling)
	numbers := 0
	for _, site := range run.Schema.Sites {
		numbers += site.Size() * draws * run.Settings.Chains
	}
	if draws == 0 || numbers > maxSummarised {
		return nil, nil
	}
	s, err := results.Summarise(d, interval)
	if err != nil {
		return nil, err
	}
	out := &finalSummary{advice: summary.NotesWithHelp(s), history: new(History)}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; !p.Fixed {
			out.parameters = append(out.parameters, transport.ParameterStatus{
				Name: p.Label, Mean: p.Mean, SD: p.SD, MCSE: p.MCSEMean, ESS: p.ESSBulk, RHat: p.RHat, NestedRHat: math.NaN(),
			})
		}
	}
	out.parameters = progress.WorstFirst(out.parameters)
	last := &transport.RunStatus{Parameters: out.parameters, NestedRHat: math.NaN(), Seconds: float64(run.Seconds.Total)}
	out.history.points = []point{pointOf(last, float64(draws))}
	before := live
	if draws*run.Settings.Chains <= maxRecomputed && s.Superchains == 0 { // many short chains have other estimators
		before = new(History)
		err = out.recomputeHistory(ctx, d, before)
	}
	out.history.Prepend(before)
	return out, err
}

// recomputeHistory computes R-hat and ESS of the worst parameters for growing prefixes of the draws.
func (v *finalSummary) recomputeHistory(ctx context.Context, d results.Draws, history *History) error {
	some := v.parameters[:min(len(v.parameters), curvesShown)]
	wanted := make([]store.Element, len(some))
	for i, p := range some {
		at, err := elementOf(&d.Run().Schema, p.Name)
		if err != nil {
			return err
		}
		wanted[i] = at
	}
	chains, all := d.Run().Settings.Chains, d.Len(store.Sampling)
	draws, err := d.Elements(ctx, store.Sampling, all, wanted)
	if err != nil {
		return err
	}
	for n := range recomputedPoints {
		end := all * (n + 1) / recomputedPoints
		s := &transport.RunStatus{State: transport.Complete, Committed: uint64(end * chains), NestedRHat: math.NaN(), Seconds: math.NaN()}
		for i, p := range some {
			part := make([][]float64, chains)
			for c := range part {
				part[c] = draws[i][c][:end]
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			s.Parameters = append(s.Parameters, transport.ParameterStatus{Name: p.Name, RHat: diag.RHat(part), ESS: diag.ESSBulk(part)})
		}
		history.Record(s, chains)
	}
	return nil
}

// minDrawsForAdvice is the number of draws per chain from which warnings are shown.
const minDrawsForAdvice = 100

// liveWarnings returns the warnings about a run in progress that more draws would not remove.
func liveWarnings(run *store.Run, x *transport.RunStatus, chains int) []string {
	s := &results.Summary{Run: run, Draws: int(x.Committed) / max(1, chains), Prob: interval, Divergences: int64(x.Divergences), Leapfrogs: int64(x.Leapfrogs)}
	if s.Draws < minDrawsForAdvice {
		return nil
	}
	s.EBFMI = slices.Repeat([]float64{math.NaN()}, chains) // a status may list only some
	for _, c := range x.Chains {
		if int(c.Chain) < chains {
			s.EBFMI[c.Chain] = c.EBFMI
		}
	}
	for i := range x.Parameters {
		p := &x.Parameters[i]
		at, err := elementOf(&run.Schema, p.Name)
		if err != nil || math.IsNaN(p.Mean) || math.IsInf(p.Mean, 0) {
			continue
		}
		out := results.Parameter{Name: p.Name, Label: p.Name, Site: at.Site, Kind: run.Schema.Site(at.Site).Kind}
		out.Mean, out.SD, out.RHat, out.ESSBulk, out.ESSTail = p.Mean, p.SD, 1, math.Inf(1), math.Inf(1) // there will be more draws
		out.QLow, out.QHigh = math.Inf(-1), math.Inf(1)                                                  // not known
		for _, place := range x.Places {
			if place.Name == p.Name {
				out.DivergenceStarts = diag.Place{Count: int(place.Count), Low: int(place.Low), High: int(place.High), Median: place.Median}
			}
		}
		s.Parameters = append(s.Parameters, out)
	}
	slices.SortStableFunc(s.Parameters, func(a, b results.Parameter) int { return cmp.Compare(a.Site, b.Site) }) // Warnings expects a site's elements to be adjacent
	return summary.AdviceWithHelp(s)
}
