// Package hypothesis evaluates expressions of parameters for each draw, like hypothesis of brms.
//
// An expression has numbers, parameters, + - * / ^, functions, comparisons, and & | !. A site with several elements
// stands for all of them: operations apply to each, and mean, sum, sd, min and max reduce them. The expression is
// evaluated while it is parsed, by recursive descent.
package hypothesis

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// maxLength limits an expression, in bytes, and with it the depth of the recursion.
const maxLength = 10_000

// Evaluate returns a row for each expression, or for each element of one that has several. The estimate of a comparison
// is that of its left side minus its right side, as in brms. prob is the probability of the credible intervals.
func Evaluate(ctx context.Context, run *fitted.Run, expressions []string, prob float64) (*estimate.Table, error) {
	if len(expressions) == 0 {
		return nil, fitted.Invalidf("hypothesis: give at least one expression of parameters, such as 'a > b'")
	}
	if err := run.RequireDraws(); err != nil {
		return nil, err
	}
	if err := run.Draws.Damage(); err != nil {
		return nil, err
	}
	known := newParameters(run)
	t, err := tabulate(ctx, known, expressions, prob)
	if err != nil {
		return nil, err
	}
	if known.shift = run.NullDirection(); known.shift != nil {
		// An expression may have no value there, as the logarithm of an aliased coefficient hasn't.
		if moved, err := tabulate(ctx, known, expressions, prob); err == nil {
			t.MarkNotEstimable(t, moved)
		} else {
			t.Notef("Some coefficients are aliased, so only the priors may determine these numbers: see the run's summary.")
		}
	}
	estimate.Keep(run, "Hypotheses", t.Formatted(), t.AllNotes())
	return t, nil
}

func tabulate(ctx context.Context, known *parameters, expressions []string, prob float64) (*estimate.Table, error) {
	t := &estimate.Table{Keys: []estimate.Key{{Name: "hypothesis", Header: "hypothesis"}}, Prob: prob, Event: "probability"}
	if notice := known.draws.Notice(store.Sampling); notice != "" {
		t.Notef("Note: %s.", notice)
	}
	for _, text := range expressions {
		if len(text) > maxLength {
			return nil, fitted.Invalidf("hypothesis: an expression has %d bytes: the limit is %d", len(text), maxLength)
		}
		p := &parser{ctx: ctx, text: strings.TrimSpace(text), known: known}
		v, err := p.whole()
		for _, sentence := range p.resolved {
			t.Notef("%s", sentence)
		}
		if err == nil {
			err = addRows(t, p.text, v, known.draws.Len(store.Sampling))
		}
		if err != nil {
			return nil, fmt.Errorf("hypothesis: %w", err)
		}
	}
	return t, nil
}

// addRows adds the rows of an expression's value, whose chains have the given length.
func addRows(t *estimate.Table, text string, v value, length int) error {
	if v.constant {
		return fitted.Invalidf("%s has no parameter", screen.Printable(text))
	}
	for i, draws := range v.elements {
		name, quantity, probability := text, draws, math.NaN()
		if v.labels != nil {
			name += " for " + v.labels[i]
		}
		if v.logical {
			quantity, probability = nil, numeric.Mean(draws)
		}
		if v.estimate != nil {
			quantity = v.estimate[min(i, len(v.estimate)-1)]
		}
		if n := max(countNonFinite(draws), countNonFinite(quantity)); n > 0 {
			return fitted.Invalidf("%s is not a finite number in %d of %d draws: look for a division by 0, or the logarithm or root "+
				"of a negative number", screen.Printable(name), n, len(draws))
		}
		if v.equality && probability == 0 && slices.ContainsFunc(quantity, func(x float64) bool { return x != math.Round(x) }) {
			probability = math.NaN()
			t.Notef("An exact equality of continuous quantities has probability 0. Ask for a range instead, as in abs(a - b) < 0.1.")
		}
		t.Add(slices.Collect(slices.Chunk(quantity, length)), probability, name)
	}
	if v.difference {
		t.Notef("The estimate of a comparison is that of its left side minus its right side.")
	}
	return nil
}

func countNonFinite(draws []float64) (n int) {
	for _, x := range draws {
		if math.IsNaN(x) || math.IsInf(x, 0) {
			n++
		}
	}
	return n
}
