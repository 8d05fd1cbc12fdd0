package diag

import (
	"context"
	"math"
)

// Bound holds a stop rule's thresholds for a parameter: a maximum R-hat and a minimum ESS. Zero disables a threshold.
type Bound struct{ RHat, ESS float64 }

// Figures holds the diagnostics that a Bound tests: R-hat and the smaller of ESSBulk and ESSTail. They are complete
// only if Meet is true. Otherwise evaluation stopped at the first failure, so RHat may be NaN or too small, and ESS
// +Inf or too large.
type Figures struct {
	RHat, ESS float64
	Meet      bool // whether the bound is met
}

// Meet reports whether the Figures of draws [chain][draw] satisfy bound. They are RHat and the smaller of ESSBulk and
// ESSTail, bit for bit; for a single chain the R-hat is that of its halves. Meet runs the cheapest tests first and stops
// at the first failure: a lower bound on R-hat needs no sorting, and a tail ESS only a partial sort. A NaN diagnostic
// fails its threshold. Meet returns ctx's error soon after ctx is cancelled.
func (w *Workspace) Meet(ctx context.Context, draws [][]float64, bound Bound) (Figures, error) {
	p := &w.pool
	if bound.RHat != 0 && (w.Columns <= 0 || len(draws) <= FewChains) {
		if least := p.leastRHat(draws); least > bound.RHat {
			return Figures{least, math.Inf(1), false}, ctx.Err()
		}
	}
	p.load(draws)
	if !p.estimable(1) {
		return Figures{math.NaN(), math.NaN(), bound == Bound{}}, ctx.Err()
	}
	f := Figures{math.NaN(), math.Inf(1), false}
	enough := func() bool { return bound.ESS == 0 || f.ESS >= bound.ESS }
	mixed := func() bool { return bound.RHat == 0 || f.RHat <= bound.RHat }
	if w.manyChains() {
		var s Summary
		w.diagnoseMany(&s)
		f.RHat, f.ESS = s.RHat, min(s.ESSBulk, s.ESSTail)
		f.Meet = enough() && mixed()
		return f, ctx.Err()
	}
	tails := []func() bool{
		func() bool { f.ESS = min(f.ESS, p.essQuantile(tailLow)); return enough() },
		func() bool { f.ESS = min(f.ESS, p.essQuantile(tailHigh)); return enough() },
	}
	steps := []func() bool{
		func() bool { f.RHat = p.rhatOf(p.bulkScores()); return mixed() },
		func() bool { f.ESS = min(f.ESS, p.correlogram.essOfLoaded()); return enough() },
		func() bool { f.RHat = largerRHat(f.RHat, p.rhatOfFolded()); return mixed() },
	}
	if bound.ESS == 0 { // no ESS test can fail
		steps = append(steps, tails...)
	} else {
		steps = append(tails, steps...)
	}
	for _, step := range steps {
		if err := ctx.Err(); err != nil {
			return Figures{math.NaN(), math.NaN(), false}, err
		}
		if !step() {
			return f, nil
		}
	}
	f.Meet = true
	return f, nil
}
