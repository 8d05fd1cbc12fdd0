package main

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/combin"
)

// tally counts runs by their outcome.
type tally struct {
	right, wrongWarned, wrongSilent int
	warned                          int // right or wrong
	mapped                          int // runs that took a transport map
}

func (t *tally) add(v verdict) {
	warned := len(v.warnings) > 0
	switch {
	case !v.wrong:
		t.right++
	case warned:
		t.wrongWarned++
	default:
		t.wrongSilent++
	}
	if warned {
		t.warned++
	}
	if v.mapped {
		t.mapped++
	}
}

func (t tally) plus(u tally) tally {
	return tally{t.right + u.right, t.wrongWarned + u.wrongWarned, t.wrongSilent + u.wrongSilent, t.warned + u.warned, t.mapped + u.mapped}
}

func (t tally) runs() int { return t.right + t.wrongWarned + t.wrongSilent }

func (t tally) String() string {
	if t.runs() == 0 {
		return "– | – | – | –"
	}
	return fmt.Sprintf("%d | %d | %d | %d", t.right, t.wrongWarned, t.wrongSilent, t.warned)
}

// row is the outcome of a target, or the sum over several.
type row struct {
	target
	byDefault, baseline tally // the baseline has no runs if it was skipped
}

// totals returns a row for each kind of target.
func totals(rows []row) (out []row) {
	for _, r := range rows {
		i := slices.IndexFunc(out, func(sum row) bool { return sum.kind == r.kind })
		if i < 0 {
			i, out = len(out), append(out, row{target: target{name: "all", kind: r.kind}})
		}
		out[i].byDefault, out[i].baseline = out[i].byDefault.plus(r.byDefault), out[i].baseline.plus(r.baseline)
	}
	return out
}

const (
	// chance is the p-value below which more silent errors are no accident: 7 of 20 or 6 of 12 against none. Only
	// the few targets with any silent errors can reach it by accident.
	chance = 0.01
	// mostFalseAlarms is the share of the runs of each healthy kind of target that may have a warning.
	mostFalseAlarms = 0.05
)

// check returns the requirements that the rows fail. The sums of each kind are tested too: they show a small excess
// that is spread over many targets. A baseline that was skipped counts as never silently wrong.
func check(rows []row) error {
	var failed []error
	sums := totals(rows)
	for _, r := range slices.Concat(rows, sums) {
		a, b, n := r.byDefault.wrongSilent, r.baseline.wrongSilent, r.byDefault.runs()
		if p := fisher(a, b, n); p < chance {
			failed = append(failed, fmt.Errorf("%s (%s): silently wrong in %d of %d runs by default, in %d with plain NUTS (p = %.2g)",
				r.name, r.kind, a, n, b, p))
		}
	}
	for _, r := range rows {
		if t := r.byDefault; r.alwaysRight && t.right < t.runs() {
			failed = append(failed, fmt.Errorf("%s: right in only %d of %d runs", r.name, t.right, t.runs()))
		}
	}
	for _, r := range sums {
		if t := r.byDefault; r.kind.isHealthy() && float64(t.warned) > mostFalseAlarms*float64(t.runs()) {
			failed = append(failed, fmt.Errorf("all (%s): a warning in %d of %d runs, more than %g %%",
				r.kind, t.warned, t.runs(), 100*mostFalseAlarms))
		}
	}
	return errors.Join(failed...)
}

// fisher returns the one-sided p-value of Fisher's exact test that a of n is more than b of n.
func fisher(a, b, n int) (p float64) {
	choose := func(n, k int) float64 { return combin.LogGeneralizedBinomial(float64(n), float64(k)) }
	for k := a; k <= min(n, a+b); k++ {
		p += math.Exp(choose(n, k) + choose(n, a+b-k) - choose(2*n, a+b))
	}
	return p
}
