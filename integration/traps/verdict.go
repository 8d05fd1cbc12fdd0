package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/integration/exact"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
)

// truth is the exact mean of a quantity.
type truth struct {
	exact.Truth
	probability bool // the quantity is an indicator
}

// probabilities are those of the quantiles that quadrature provides. The outer ones are where a missed neck shows.
var probabilities = []float64{0.01, 0.025, 0.05, 0.25, 0.5, 0.75, 0.95, 0.975, 0.99}

// quantileTruths returns, for each quantile of a site's first element, the probability of lying below it.
func quantileTruths(site string, quantiles []float64) (out []truth) {
	for i, q := range quantiles {
		quantity := sampling.Quantity{Name: fmt.Sprintf("%s < %.4g", site, q), Site: site, Of: below(q)}
		out = append(out, truth{exact.Truth{Quantity: quantity, Mean: probabilities[i]}, true})
	}
	return out
}

// below returns the indicator of lying below q.
func below(q float64) func(float64) float64 {
	return func(x float64) float64 {
		if x < q {
			return 1
		}
		return 0
	}
}

// figuresUsed is how many elements of a case of package exact are checked: each costs several ESS estimates a run.
const figuresUsed = 3

// figureTruths returns the quantiles of a case's first elements, or their means and variances where it has none.
func figureTruths(c exact.Case) (out []truth) {
	for _, f := range c.Figures[:min(figuresUsed, len(c.Figures))] {
		if len(f.Quantiles) > 0 {
			f.Mean, f.SD = nil, nil
		}
		for _, t := range (exact.Case{Figures: []exact.Figure{f}}).Truths() {
			out = append(out, truth{t, len(f.Quantiles) > 0})
		}
	}
	return out
}

// wrongFrom is the error, in Monte Carlo standard errors, from which a run is wrong. By chance one estimate in 16,000
// is that far off, and a run has at most 18.
const wrongFrom = 4.0

// farFrom is the error of a probability from which a run is not close, however large its Monte Carlo error. One chain of
// four in another mode is off by 0.25, and the standard error at an ESS of 400 is at most 0.025.
const farFrom = 0.15

// estimate returns the estimate from the draws of an element, and how many Monte Carlo standard errors it is from the truth.
func (t truth) estimate(draws [][]float64) (_, standardErrors float64) {
	values, n, mean := make([][]float64, len(draws)), float64(len(draws)*len(draws[0])), 0.0
	for c, chain := range draws {
		values[c] = slices.Clone(chain)
		for i, x := range chain {
			if t.Of != nil {
				values[c][i] = t.Of(x)
			}
			mean += values[c][i]
		}
	}
	mean /= n
	mcse, ess, own := diag.MCSEMean(values), diag.ESSTail(draws), diag.ESSMean(values)
	if len(draws) > diag.FewChains { // those estimators need long chains
		w := diag.Workspace{Columns: 1, Brief: true}
		s := w.Summarise(values, 0.9)
		mcse, ess, own = s.MCSEMean, w.Summarise(draws, 0.9).ESSTail, s.SD*s.SD/(s.MCSEMean*s.MCSEMean)
	}
	if !t.probability {
		return mean, math.Abs(mean-t.Mean) / mcse
	}
	// The likelihood ratio statistic of a binomial proportion, which unlike the Wald statistic holds for a region
	// without any draw. The indicator of such a region has no ESS: the tail ESS stands in for it.
	if mean > 0 && mean < 1 && own < ess {
		ess = own
	}
	term := func(got, want float64) float64 {
		if got == 0 {
			return 0
		}
		return got * math.Log(got/want)
	}
	return mean, math.Sqrt(2 * ess * max(0, term(mean, t.Mean)+term(1-mean, 1-t.Mean)))
}

// verdict is the outcome of one run.
type verdict struct {
	wrong    bool
	far      bool // a probability is off by farFrom
	mapped   bool // the run took a transport map
	warnings []string
	kinds    []message.Kind // of the warnings, each once
	kernel   string         // as the plan describes it; with many chains, also the work of each
	worst    string         // describes the estimate with the most standard errors
}

func (v verdict) isSilent() bool { return v.wrong && len(v.warnings) == 0 }

func (v *verdict) warn(kind message.Kind, text string) {
	v.warnings = append(v.warnings, text)
	if !slices.Contains(v.kinds, kind) {
		v.kinds = append(v.kinds, kind)
	}
}

// judge compares a run with the truths, and collects the warnings that drey run prints below its summary.
func judge(d results.Draws, truths []truth) (v verdict, err error) {
	s, err := results.Brief(d, 0.9)
	if err != nil {
		return v, err
	}
	if err := summary.Explain(s, d, func() summary.Data { return summary.Data{} }); err != nil {
		return v, err
	}
	for _, w := range summary.Warnings(s) {
		v.warn(w.Kind, w.Text)
	}
	v.mapped, v.kernel = plan.HasMap(d.Run()), d.Run().Settings.Kernel
	if chosen := d.Run().Plan; chosen != nil {
		v.kernel, _, _ = strings.Cut(chosen.Summary, ":")
		v.kernel += describeJumps(d.Run())
	}
	if run := d.Run(); run.Settings.Chains > diag.FewChains {
		chains, counts := int64(run.Settings.Chains), run.Counts
		v.kernel += fmt.Sprintf(", %d draws, %d + %d gradients", d.Len(store.Sampling), counts.WarmupLeapfrogs/chains, counts.Leapfrogs/chains)
	}
	err = v.compare(truths, func(name string, k int) ([][]float64, error) {
		site, err := d.Site(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		return site.Element(k)
	})
	return v, err
}

// describeJumps says between how many modes the chains of a run jump, or why they don't.
func describeJumps(run *store.Run) string {
	if n := len(run.SampledModes); n > 0 {
		return fmt.Sprintf(", %d modes", n)
	}
	for _, choice := range run.Plan.Choices {
		for _, rejected := range choice.Rejected {
			if rejected.Name == "jumps" {
				return ", no jumps: " + rejected.Reason
			}
		}
	}
	return ""
}

// compare records how far the draws are from the truths. element returns those of a site's element as [chain][draw].
func (v *verdict) compare(truths []truth, element func(site string, k int) ([][]float64, error)) error {
	most := 0.0
	for _, t := range truths {
		draws, err := element(t.Site, t.Element)
		if err != nil {
			return err
		}
		got, off := t.estimate(draws)
		v.wrong, v.far = v.wrong || !(off < wrongFrom), v.far || t.probability && math.Abs(got-t.Mean) >= farFrom
		if !(off <= most) {
			most, v.worst = off, fmt.Sprintf("%s: %.3g for %.3g, %.1f standard errors", t.Name, got, t.Mean, off)
		}
	}
	return nil
}
