package sink

// This file gives the status of a finished cluster run the R-hat and ESS of its summary. The streaming estimates use
// only means and variances, so they miss a chain that is stuck near the mean, and poor mixing in the tails.

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxFinalValues bounds the draws of all parameters that are read for it, since clients wait for the last status. A
// resource bound: they take about half a second.
const maxFinalValues = 1 << 21

// roundingNoise is the relative standard deviation up to which a parameter is a recomputed constant.
const roundingNoise = 8 * 0x1p-52

// needsFinal reports whether there are draws that finalise has not seen. The caller holds mu.
func (f *diagnostics) needsFinal() bool {
	return f.stream != nil && f.stream.Draws() > 0 && (!f.summary.final || f.summary.blocks != f.stream.Blocks())
}

// finalise replaces the cached summary by one with exact diagnostics. The caller holds mu.
func (f *diagnostics) finalise(ctx context.Context, dir string) (err error) {
	r, err := store.Open(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	all := f.estimates()
	if err := f.diagnoseExactly(ctx, r, all); err != nil {
		return err
	}
	f.summary = f.summaryOf(all)
	f.summary.final = true
	return nil
}

// diagnoseExactly sets the rank-normalised R-hat, and the smaller of the bulk and tail ESS. It takes as many parameters
// as maxFinalValues allows, in the order of their estimated ESS.
func (f *diagnostics) diagnoseExactly(ctx context.Context, r *store.Reader, all []transport.ParameterStatus) error {
	schema, draws := &r.Run().Schema, r.Len(store.Sampling)
	if !diag.EnoughDraws(len(f.chains), draws) { // only nested R-hat applies
		return nil
	}
	var order []int
	for i, p := range all {
		if p.SD > roundingNoise*math.Abs(p.Mean) {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, k int) int { return cmp.Compare(all[i].ESS, all[k].ESS) })
	order = order[:min(len(order), maxFinalValues/(draws*len(f.chains)))]
	wanted := make([]store.Element, len(order))
	for k, i := range order {
		wanted[k] = store.Element{Site: schema.Sites[f.at[i].column-len(f.stats)].Name, Index: f.at[i].offset}
	}
	columns, err := r.Elements(ctx, store.Sampling, draws, wanted)
	if err != nil {
		return err
	}
	w := diag.Workspace{Brief: true, Columns: len(ruleParameters(schema))}
	for k, i := range order {
		s := w.Summarise(columns[k], 0)
		all[i].RHat, all[i].ESS, all[i].MCSE = s.RHat, min(s.ESSBulk, s.ESSTail), s.MCSEMean
	}
	return nil
}
