package dashboard

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// verdict is what the summary of a run says that has ended: its figures are of ranks, as those of drey summary, and there is advice.
type verdict struct {
	parameters []transport.ParameterStatus
	advice     []string
	history    *History // ends with the diagnostics of parameters
}

// apply returns a status with the summary's diagnostics in place of the live ones.
func (v *verdict) apply(live *transport.RunStatus) *transport.RunStatus {
	s := *live
	s.Parameters = v.parameters
	if _, ess := worst(&s); s.Sampling > 0 {
		s.ESSRate = ess / s.Sampling
	}
	return &s
}

// Bounds of runs that are judged: of others the page has the figures that came about while they went on.
const (
	mostJudged   = 20_000_000 // numbers
	mostRetraced = 200_000    // draws of a parameter whose figures are computed again and again
	retraced     = 20         // times
)

// judge returns the verdict on the run in a directory, nil where it is too large. Its history is recomputed from the draws of a small
// run, and is else the live one.
func judge(ctx context.Context, dir string, live *History) (*verdict, error) {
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
	if draws == 0 || numbers > mostJudged {
		return nil, nil
	}
	s, err := results.Summarise(d, interval)
	if err != nil {
		return nil, err
	}
	out := &verdict{advice: summary.NotesWithHelp(s), history: new(History)}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; !p.Fixed {
			out.parameters = append(out.parameters, transport.ParameterStatus{
				Name: p.Label, Mean: p.Mean, SD: p.SD, MCSE: p.MCSEMean, ESS: p.ESSBulk, RHat: p.RHat, NestedRHat: math.NaN(),
			})
		}
	}
	out.parameters = ranked(out.parameters)
	last := &transport.RunStatus{Parameters: out.parameters, NestedRHat: math.NaN(), Seconds: float64(run.Seconds.Total)}
	out.history.points = []point{pointOf(last, float64(draws))}
	before := live
	if draws*run.Settings.Chains <= mostRetraced && s.Superchains == 0 { // many short chains have other estimators
		before = new(History)
		err = out.retrace(ctx, d, before)
	}
	out.history.Begin(before)
	return out, err
}

// retrace computes the figures of the worst parameters after a part of their draws, and more and more of them.
func (v *verdict) retrace(ctx context.Context, d results.Draws, history *History) error {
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
	for n := range retraced {
		end := all * (n + 1) / retraced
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
		history.Take(s, chains)
	}
	return nil
}

// fewest is how many draws of each chain there are before the page gives advice.
const fewest = 100

// adviceNow returns what the summary of a run that goes on will say, as far as it is known and more draws don't mend it.
func adviceNow(run *store.Run, x *transport.RunStatus, chains int) []string {
	s := &results.Summary{Run: run, Draws: int(x.Committed) / max(1, chains), Prob: interval, Divergences: int64(x.Divergences), Leapfrogs: int64(x.Leapfrogs)}
	if s.Draws < fewest {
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
				out.Begins = diag.Place{Count: int(place.Count), Low: int(place.Low), High: int(place.High), Median: place.Median}
			}
		}
		s.Parameters = append(s.Parameters, out)
	}
	slices.SortStableFunc(s.Parameters, func(a, b results.Parameter) int { return cmp.Compare(a.Site, b.Site) }) // those of a site follow one another
	return summary.AdviceWithHelp(s)
}
