package main

import (
	"fmt"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
)

// tally counts runs, and their derived values that are not constant.
type tally struct {
	Runs, Unconverged int
	Different         int // runs whose table, warnings, verdict or least ESS the screen changes

	Values, Screened int
	Failing          int // in the full summary: an R-hat above 1.01, an ESS below 400, or a draw that is not finite
	Missed           int // failing, yet screened
	OutOfBounds      int // screened, with a bound on an ESS that does not hold
}

func (t *tally) add(u tally) {
	t.Runs += u.Runs
	t.Unconverged += u.Unconverged
	t.Different += u.Different
	t.Values += u.Values
	t.Screened += u.Screened
	t.Failing += u.Failing
	t.Missed += u.Missed
	t.OutOfBounds += u.OutOfBounds
}

// compare returns the tally of one run.
func compare(d results.Draws) (tally, error) {
	const prob = 0.9
	full, err := results.Brief(d, prob)
	if err != nil {
		return tally{}, err
	}
	screened, err := results.Screened(d, prob)
	if err != nil {
		return tally{}, err
	}
	t := tally{Runs: 1, Unconverged: oneIf(full.Verdict().Label() != verdict.LabelConverged)}
	for i := range full.Parameters {
		p, q := &full.Parameters[i], &screened.Parameters[i]
		if p.Kind != store.Deterministic || p.SD == 0 {
			continue
		}
		lowESS := min(p.ESSBulk, p.ESSTail) < diag.MinESS(full.Run.Settings.Chains)
		fails := p.RHat > diag.MaxRHat || lowESS || math.IsNaN(p.SD)
		t.Values++
		t.Screened += oneIf(q.Screened)
		t.Failing += oneIf(fails)
		t.Missed += oneIf(fails && q.Screened)
		t.OutOfBounds += oneIf(p.ESSBulk < q.ESSBulk || p.ESSTail < q.ESSTail)
	}
	want, err := printed(full, d)
	if err != nil {
		return tally{}, err
	}
	got, err := printed(screened, d)
	t.Different = oneIf(got != want)
	return t, err
}

// printed returns what a terminal shows of a summary, with its verdict and its least ESS.
func printed(s *results.Summary, d results.Draws) (string, error) {
	if err := summary.Explain(s, d, func() summary.Data { return summary.Data{} }); err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintln(&b, s.Verdict().Label(), s.MinESS())
	err := summary.Table(&b, s, summary.View{})
	return b.String(), err
}

func oneIf(holds bool) int {
	if holds {
		return 1
	}
	return 0
}
