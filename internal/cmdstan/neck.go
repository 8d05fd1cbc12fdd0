package cmdstan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// withNeckAsDivergences marks as divergent the transitions that indicate a region the chain cannot enter, such as the
// neck of a funnel, and returns a warning for the console. CmdStan never halves its step and diverges in such a region,
// and divergent__ is the only sign of it that brms, cmdstanr and cmdstanpy pass on to their users.
func withNeckAsDivergences(d results.Draws) (results.Draws, string, error) {
	h, err := results.HalvingOf(d)
	if err != nil || !h.Warns() {
		return d, "", err
	}
	marked := h.Marked(0)
	warning := fmt.Sprintf("Warning: the chain may miss a narrow region of the posterior: %s. %d transitions are marked in divergent__.\n",
		h.Symptom(), len(marked))
	return markedDraws{d, marked}, warning, nil
}

// markedDraws are the draws of one chain with extra divergences at the given post-warmup draws, in ascending order.
type markedDraws struct {
	results.Draws
	marked []int
}

func (d markedDraws) Stat(name string, phase store.Phase) (results.Array, error) {
	a, err := d.Draws.Stat(name, phase)
	if err != nil || name != "diverging" || phase != store.Sampling {
		return a, err
	}
	return markedArray{a, d.marked}, nil
}

// markedArray overrides only At, because nothing else is used to write the rows of a file.
type markedArray struct {
	results.Array
	marked []int
}

func (a markedArray) At(index ...int) float64 {
	if _, found := slices.BinarySearch(a.marked, index[1]); found {
		return 1
	}
	return a.Array.At(index...)
}

// divergenceLocation returns a line that names the parameter in whose tail the divergent transitions cluster most, or
// "".
func (s chainFiles) divergenceLocation() (line string) {
	divergent, most := s.named("divergent__"), 0
	for column, name := range s[0].names {
		if strings.HasSuffix(name, "__") {
			continue
		}
		draws := s.column(column)
		var some []float64
		for c := range divergent {
			for i, x := range divergent[c] {
				if x != 0 { // a transition involves the previous draw and its own
					some = append(some, draws[c][max(0, i-1):i+1]...)
				}
			}
		}
		if len(some) == 0 {
			return ""
		}
		if p := diag.PlaceAmong(some, draws); p.Gathered() && p.Tail() > most {
			side, tail, limit := "below", 0.1, slices.Min(slices.Concat(draws...))
			if most = p.Tail(); p.High > p.Low {
				side, tail, limit = "above", 0.9, slices.Max(slices.Concat(draws...))
			}
			line = fmt.Sprintf("They gather where %s is %s %.3g; no draw is %[2]s %.3[4]g.\n", bracketed(name), side, diag.Quantile(draws, tail), limit)
		}
	}
	return line
}
