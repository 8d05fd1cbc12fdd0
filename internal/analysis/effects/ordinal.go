package effects

import (
	"fmt"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Summaries of an ordinal outcome's distribution: exceedance probabilities and mean scores, the modes "exc.prob" and
// "mean.class" of R's emmeans.

func (r response) ordinal() bool { return r.is("cumulative hurdle_cumulative sratio cratio acat") }

// scores returns the score of each category, and describes them: the labels if all are numbers, and otherwise 1, 2, ….
func (r response) scores() (scores []float64, text string) {
	for _, label := range r.column.Groups {
		if x, err := strconv.ParseFloat(label, 64); err == nil && numeric.IsFinite(x) {
			scores = append(scores, x)
		}
	}
	if len(scores) == len(r.column.Groups) {
		return scores, "by their own numbers"
	}
	scores = nil
	for k := range r.column.Groups {
		scores = append(scores, float64(k+1))
	}
	return scores, fmt.Sprintf("1 to %d", len(scores))
}

// fromCategories returns the quantities of a scale, given the probabilities of the categories along an axis. They replace
// that axis on the CumulativeScale, and the ScoreScale has none. Other scales keep the probabilities.
func (r response) fromCategories(scale string, probabilities tensor.Value, axis int) tensor.Value {
	n := len(r.column.Groups)
	switch scale {
	case ScoreScale:
		scores, _ := r.scores()
		mean := probabilities.Take(0, axis).Mul(scores[0])
		for k := 1; k < n; k++ {
			mean = mean.Add(probabilities.Take(k, axis).Mul(scores[k]))
		}
		return mean
	case CumulativeScale:
		tails, tail := make([]any, n-1), probabilities.Take(n-1, axis)
		for k := n - 2; k >= 0; k-- { // summed from the top, so that a small tail keeps its precision
			tails[k], tail = tail, tail.Add(probabilities.Take(k, axis))
		}
		return tensor.Stack(axis, tails...)
	}
	return probabilities
}

// onOrdinalScale makes a target's value that of CumulativeScale or ScoreScale. With linear, P(Y < k) of the cumulative family
// is averaged on the scale of its link, so that the odds ratios of a proportional odds model are those of its coefficients.
func (t *target) onOrdinalScale(probabilities rowValues, linear bool) {
	r, scale := t.response, t.scale
	t.value = func(args []tensor.Value) tensor.Value { return r.fromCategories(scale, probabilities(args), 0) }
	if exceedance := t.value; linear && scale == CumulativeScale && r.is("cumulative") && inverseLinks[r.Link] != nil {
		t.link = r.Link
		t.value = func(args []tensor.Value) tensor.Value { return formula.Link(r.Link, exceedance(args).Neg().Add(1)) }
	}
}
