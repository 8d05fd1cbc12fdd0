package dashboard

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// finalSummary holds the results of drey summary for a run that has ended: all parameters, and its advice.
type finalSummary struct {
	parameters []transport.ParameterStatus
	advice     []string
	history    *History // ends with the diagnostics of parameters
	fit        *Fit     // nil for a sampler
}

// apply replaces the worst parameters of a run with all of the summary's. The verdict stays.
func (v *finalSummary) apply(d *RunDetail) {
	s := *d.Status
	s.Parameters = v.parameters
	if _, ess := s.Worst(); s.Sampling > 0 {
		s.ESSRate = ess / s.Sampling
	}
	d.Status, d.History, d.Advice, d.Fit, d.Final = &s, v.history, v.advice, v.fit, true
}

// Resource bounds.
const (
	maxSummarised = 20_000_000 // numbers in the largest run that is summarised
	maxReplayed   = 1 << 30    // bytes in the largest directory from which a history is rebuilt
)

// countNumbers returns the number of values in the draws of all chains.
func countNumbers(d results.Draws) (n int) {
	for _, site := range d.Run().Schema.Sites {
		n += site.Size()
	}
	return n * d.Len(store.Sampling) * d.Run().Settings.Chains
}

// parametersOf returns the estimates of a summary in the form of a status. Constants are left out.
func parametersOf(s *results.Summary) (out []transport.ParameterStatus) {
	for i := range s.Parameters {
		if p := &s.Parameters[i]; !p.Fixed {
			out = append(out, transport.ParameterStatus{
				Name: p.Label, Mean: p.Mean, SD: p.SD, MCSE: p.MCSEMean, ESS: p.ESSBulk, RHat: p.RHat, NestedRHat: math.NaN(),
			})
		}
	}
	return out
}

// checksKey identifies the results of a run's checks, which are recorded after it has ended, and change its summary.
func checksKey(run *store.Run) string {
	var checks store.Run
	checks.SetChecks(run)
	text, _ := json.Marshal(&checks) // it was read from JSON
	return string(text)
}

// Limits on recomputing a history.
const (
	maxEvenlyRecomputed = 200_000 // draws per parameter up to which the points are evenly spaced
	recomputedPoints    = 20
)

// prefixes returns the ascending numbers of draws per chain, below all, at which a history is recomputed. For a long run
// they double, so that all of them cost no more than the whole run.
func prefixes(all, chains int) (ends []int) {
	if all*chains <= maxEvenlyRecomputed {
		for n := 1; n < recomputedPoints; n++ {
			ends = append(ends, all*n/recomputedPoints)
		}
		return ends
	}
	for end := all / 2; end >= all/(2*recomputedPoints) && end > 0; end /= 2 {
		ends = append(ends, end)
	}
	slices.Reverse(ends)
	return ends
}

// summarise returns the final summary of the run in dir, or nil if it is too large. The history is recomputed with the
// summary's estimators. Chains of a few draws have nested estimators, and keep the live history.
func summarise(ctx context.Context, dir string, live *History) (*finalSummary, error) {
	d, err := results.OpenOwn(dir)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	run, draws := d.Run(), d.Len(store.Sampling)
	if draws == 0 || countNumbers(d) > maxSummarised {
		return nil, nil
	}
	s, err := results.Summarise(d, interval)
	if err != nil {
		return nil, err
	}
	out := &finalSummary{parameters: parametersOf(s), advice: summary.NotesWithHelp(s), history: new(History)}
	if s.Fit != nil {
		out.fit = fitOf(s.Fit, run)
		return out, nil
	}
	out.parameters = progress.WorstFirst(out.parameters)
	last := &transport.RunStatus{Parameters: out.parameters, NestedRHat: math.NaN(), Seconds: float64(run.Seconds.Total)}
	out.history.points = []point{pointOf(last, float64(draws))}
	before := live
	if s.Superchains == 0 {
		before = new(History)
		err = out.recomputeHistory(ctx, d, s.Columns(), before)
	}
	out.history.Prepend(before)
	return out, err
}

// recomputeHistory computes R-hat and ESS of the worst parameters for growing prefixes of the draws.
func (v *finalSummary) recomputeHistory(ctx context.Context, d results.Draws, columns int, history *History) error {
	var some []transport.ParameterStatus
	var wanted []store.Element
	for _, p := range v.parameters[:min(len(v.parameters), curvesShown)] {
		if at, err := elementOf(&d.Run().Schema, p.Name); err == nil { // the probability of a category is not stored
			some, wanted = append(some, p), append(wanted, at)
		}
	}
	chains := d.Run().Settings.Chains
	ends := prefixes(d.Len(store.Sampling), chains)
	if len(ends) == 0 || len(wanted) == 0 || ends[len(ends)-1] == 0 {
		return nil
	}
	draws, err := d.Elements(ctx, store.Sampling, ends[len(ends)-1], wanted)
	if err != nil {
		return err
	}
	w := diag.Workspace{Brief: true, Columns: columns}
	for _, end := range ends {
		s := &transport.RunStatus{State: transport.Complete, Committed: uint64(end * chains), NestedRHat: math.NaN(), Seconds: math.NaN()}
		for i, p := range some {
			part := make([][]float64, chains)
			for c := range part {
				part[c] = draws[i][c][:end]
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			x := w.Summarise(part, interval)
			s.Parameters = append(s.Parameters, transport.ParameterStatus{Name: p.Name, RHat: x.RHat, ESS: x.ESSBulk})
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
	if s.Draws < minDrawsForAdvice || verdict.IsFit(run) {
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

// replicated returns the description in dir if that has all draws of a run that has ended, and otherwise nil. A coordinator
// that is not the leader hears of the end first, and records it only once it has fetched the last block.
func replicated(dir string, s *transport.RunStatus) *store.Run {
	run, err := store.ReadRun(dir)
	if err != nil || run.State == store.Running || uint64(run.Settings.Chains)*uint64(run.Settings.Draws) < s.Committed {
		return nil
	}
	return run
}
