package loo

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/diag"
)

// maxHeldElements is about how many posterior values are in memory at once while computing their ESS.
const maxHeldElements = 8 << 20

// Estimate holds PSIS-LOO and WAIC for each observation of a site.
type Estimate struct {
	Site        store.Site // the observed site; its elements are the observations
	Elements    []int      // flat indices of the unmasked observations
	Observed    []float64  // all observed values, NaN where unknown
	Draws       int        // of all chains
	RelativeESS float64    // mean ESS per draw over the parameters, as in ArviZ
	LOO, WAIC   diag.Predictive
	Guide       string // the guide, if the run is a variational fit
	Weighted    bool   // the log likelihood of each observation is multiplied by a weight
	// Failed lists the convergence diagnostics that the run fails. Callers set it for comparisons; "" if there are none.
	Failed    string
	Refits    *Refits    // nil if the model was not refitted
	Groups    *Groups    // nil unless the observations are groups of rows; Observed still has a value for each row
	Subsample *Subsample // nil if all rows were evaluated

	scoring scoring
}

// Estimate computes PSIS-LOO and WAIC for an observed site; "" means the only one.
func (s *Source) Estimate(ctx context.Context, d results.Draws, site string) (*Estimate, error) {
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	out, err := s.Observations(d, site)
	if err != nil {
		return nil, err
	}
	if out.RelativeESS, err = relativeESS(ctx, d); err != nil {
		return nil, err
	}
	p, err := s.passes(d, at, max(1, usualHeld/out.Draws/batchSize)*batchSize)
	if err != nil {
		return nil, err
	}
	defer p.close()
	out.LOO, out.WAIC, err = p.estimate(ctx, out.Elements, out.RelativeESS)
	out.acceptCertain()
	return out, err
}

// describe returns an Estimate with the observations of the site at an index.
func (e *evaluation) describe(d results.Draws, at int) (out *Estimate, err error) {
	out = &Estimate{Site: e.source.describe(at), Draws: e.chains * e.draws, Groups: e.source.groups[at]}
	if s := d.Run().Settings; settings.TraitsOf(s.Kernel).Variational {
		out.Guide = s.Guide
	}
	if info := e.source.manifest.Site(out.Site.Name); info != nil {
		out.Weighted = info.Weighted
	}
	if out.Elements, out.Observed, err = e.observed(at); err != nil {
		return nil, err
	}
	out.scoring, err = e.source.scoring(out)
	return out, err
}

// relativeESS returns the ESS of the mean per draw, averaged over the non-auxiliary parameters; 1 for a single chain.
func relativeESS(ctx context.Context, d results.Draws) (float64, error) {
	draws, chains := d.Len(store.Sampling), d.Run().Settings.Chains
	if chains == 1 {
		return 1, nil
	}
	var all []store.Element
	for _, site := range d.Run().Schema.Sites {
		for i := range site.Size() {
			if site.Kind != store.Auxiliary {
				all = append(all, store.Element{Site: site.Name, Index: i})
			}
		}
	}
	sum, known := 0.0, 0
	for some := range slices.Chunk(all, max(1, maxHeldElements/(draws*chains))) {
		values, err := d.Elements(ctx, store.Sampling, draws, some)
		if err != nil {
			return 0, err
		}
		sizes := make([]float64, len(some))
		if err := concurrent.For(runtime.GOMAXPROCS(0), len(some), func(_, i int) error {
			sizes[i] = diag.ESSMean(values[i])
			return nil
		}); err != nil {
			return 0, err
		}
		for _, n := range sizes {
			if !math.IsNaN(n) {
				sum, known = sum+n, known+1
			}
		}
	}
	if known == 0 {
		return 1, nil
	}
	return sum / float64(known) / float64(draws*chains), nil
}

// Names returns the flat names of the unmasked observations: y[3].
func (e *Estimate) Names() []string {
	if e.Subsample != nil { // the labels are the indices among all rows
		return e.Labels()
	}
	return e.unmasked(store.FlatNames(e.Site))
}

// Labels returns their names with coordinates, if any: y[Linz].
func (e *Estimate) Labels() []string { return e.unmasked(store.Labels(e.Site)) }

func (e *Estimate) unmasked(all []string) []string {
	out := make([]string, len(e.Elements))
	for i, at := range e.Elements {
		out[i] = all[at]
	}
	return out
}

// HighParetoK returns the observations with an unreliable estimate, as indices into Elements, the worst first.
func (e *Estimate) HighParetoK() []int {
	k := e.LOO.ParetoK
	var out []int
	for i := range k {
		if !(k[i] <= e.LOO.GoodK) && !e.Refitted(i) {
			out = append(out, i)
		}
	}
	slices.SortStableFunc(out, func(a, b int) int { return cmp.Compare(nanAsInf(k[b]), nanAsInf(k[a])) })
	return out
}

// nanAsInf makes NaN sort as the worst value.
func nanAsInf(k float64) float64 {
	if math.IsNaN(k) {
		return math.Inf(1)
	}
	return k
}
