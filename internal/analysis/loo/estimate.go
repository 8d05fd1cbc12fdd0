package loo

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

const (
	// held is how many log densities are in memory at once, 512 MiB of them, or in a quarter of what is free. Smoothing needs all draws of an observation, so
	// that more observations take as many more evaluations of the model.
	held = 64 << 20
	// together is how many observations are estimated at a time: what one reads of a draw is near what the next one does.
	together = 32
	// evaluating is the share of the time for an estimate that goes to evaluations of the model, about.
	evaluating = 0.25
	// heldElements is how many numbers of the posterior are in memory at once, about, for their effective sample sizes.
	heldElements = 8 << 20
)

// Estimate is how well a model predicts each of its observations.
type Estimate struct {
	Site        store.Site // that was observed; its elements are the observations
	Elements    []int      // the flat positions of those that count, in no mask
	Observed    []float64  // all that was observed, NaN where it is not known
	Draws       int        // of all chains
	RelativeESS float64    // of the posterior's parameters, on average, as ArviZ takes it
	LOO, WAIC   diag.Predictive
	Guide       string // whose draws they are, if the run is a fit
	Weighted    bool   // the log likelihood of each observation is multiplied by a weight
}

// Estimate estimates how well the model predicts each observation of a site, "" for the only one, from the draws of the run.
func (s *Source) Estimate(ctx context.Context, d results.Draws, site string) (*Estimate, error) {
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	e, err := s.evaluation(d, at)
	if err != nil {
		return nil, err
	}
	defer e.close()
	out := &Estimate{Site: s.describe(at), Draws: e.chains * e.draws}
	if s := d.Run().Settings; s.Traits().Variational {
		out.Guide = s.Guide
	}
	if info := s.manifest.Site(out.Site.Name); info != nil {
		out.Weighted = info.Weighted
	}
	if out.Elements, out.Observed, err = e.observed(at); err != nil {
		return nil, err
	}
	if out.RelativeESS, err = relativeESS(ctx, d); err != nil {
		return nil, err
	}
	out.LOO, out.WAIC, err = e.estimate(ctx, out.Elements, out.RelativeESS, max(1, max(held, int(freemem.Bytes()/4/8))/out.Draws))
	return out, err
}

// estimate returns the estimates for some elements, of which it holds at most so many in memory.
func (e *evaluation) estimate(ctx context.Context, elements []int, relativeESS float64, most int) (loo, waic diag.Predictive, err error) {
	var loos, waics []diag.Predictive
	for some := range slices.Chunk(elements, most) {
		l, w, err := e.pass(ctx, some, relativeESS, float64(len(some))/float64(len(elements)))
		if err != nil {
			return loo, waic, err
		}
		loos, waics = append(loos, l...), append(waics, w...)
	}
	return diag.Join(loos...), diag.Join(waics...), nil
}

// pass evaluates the model once, and returns the estimates for some elements, a share of all, together of them in each.
func (e *evaluation) pass(ctx context.Context, elements []int, relativeESS, share float64) (loo, waic []diag.Predictive, err error) {
	rows := make([][]float64, e.chains*e.draws)
	all := make([]float64, len(rows)*len(elements))
	dtype := e.density.Out[0].DType
	err = e.each(ctx, drawsAtOnce, share*evaluating, func(c, draw int, densities *chain.Evaluator) error {
		at, raw := c*e.draws+draw, densities.Raw(0)
		row := all[at*len(elements) : (at+1)*len(elements)]
		for k, i := range elements {
			row[k] = floatAt(raw, dtype, i)
		}
		rows[at] = row
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	n := (len(elements) + together - 1) / together
	loo, waic = make([]diag.Predictive, n), make([]diag.Predictive, n)
	err = parallel(runtime.GOMAXPROCS(0), n, func(_, i int) error {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		some := make([][]float64, len(rows))
		for r, row := range rows {
			some[r] = row[i*together : min((i+1)*together, len(elements))]
		}
		loo[i], waic[i] = diag.LOOAndWAIC([][][]float64{some}, relativeESS)
		chain.Advance(ctx, share*(1-evaluating)/float64(n))
		return nil
	})
	return loo, waic, err
}

// relativeESS returns the effective sample size of the mean over the number of draws, on average over all parameters that the model has
// itself; 1 for a single chain.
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
	for some := range slices.Chunk(all, max(1, heldElements/(draws*chains))) {
		values, err := d.Elements(ctx, store.Sampling, draws, some)
		if err != nil {
			return 0, err
		}
		sizes := make([]float64, len(some))
		if err := parallel(runtime.GOMAXPROCS(0), len(some), func(_, i int) error {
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

// Names returns the flat names of the observations that count: y[3].
func (e *Estimate) Names() []string { return e.those(store.FlatNames(e.Site)) }

// Labels returns their names as people read them: y[Linz] where a plate has coords.
func (e *Estimate) Labels() []string { return e.those(store.Labels(e.Site)) }

func (e *Estimate) those(all []string) []string {
	out := make([]string, len(e.Elements))
	for i, at := range e.Elements {
		out[i] = all[at]
	}
	return out
}

// Bad returns the observations whose estimates can't be relied on, by their places in Elements, the worst first.
func (e *Estimate) Bad() []int {
	k := e.LOO.ParetoK
	var out []int
	for i := range k {
		if !(k[i] <= e.LOO.GoodK) {
			out = append(out, i)
		}
	}
	slices.SortStableFunc(out, func(a, b int) int { return cmp.Compare(worse(k[b]), worse(k[a])) })
	return out
}

// worse puts NaN last among large numbers.
func worse(k float64) float64 {
	if math.IsNaN(k) {
		return math.Inf(1)
	}
	return k
}
