package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// The number of events, which says more than the number of rows about how much survival and binary data can show.

// eventCounts describes the events of each response of a formula that has any: 165 in 228 rows, 63 right-censored.
func (b *builder) eventCounts() (out []string) {
	if b.model == nil || b.model.Partly() {
		return nil
	}
	for _, o := range b.data.Observed {
		r := b.model.Responses[o.Site.Name]
		if !r.Censored && r.Family != "cox" && r.Family != "bernoulli" {
			continue
		}
		design, err := predict.DesignOf(b.model, o.Site.Name)
		if err != nil {
			continue
		}
		text := describeEvents(o.Values, design, r.Family == "bernoulli")
		if len(b.data.Observed) > 1 {
			text = o.Site.Name + ": " + text
		}
		out = append(out, text)
	}
	return out
}

// describeEvents counts the ones of a binary response, or else the exact values and each kind of censored ones.
func describeEvents(values []float64, d predict.Design, binary bool) string {
	events, rows, weighted := 0, 0, 0.0
	censored := map[string]int{}
	for i, y := range values {
		weight := 1.0
		if d.Weights != nil {
			weight = d.Weights[i]
		}
		if weight == 0 || math.IsNaN(y) {
			continue
		}
		switch rows++; {
		case binary && y == 0:
		case d.Lower == nil || d.Lower[i] == d.Upper[i]:
			events, weighted = events+1, weighted+weight
		case math.IsInf(d.Upper[i], 1):
			censored["right"]++
		case math.IsInf(d.Lower[i], -1):
			censored["left"]++
		default:
			censored["interval"]++
		}
	}
	parts := []string{fmt.Sprintf("%d in %s", events, phrase.Count(rows, "row"))}
	if slices.ContainsFunc(d.Weights, func(w float64) bool { return w != 0 && w != 1 }) {
		parts[0] += fmt.Sprintf(" (%.6g with their weights)", weighted)
	}
	for _, kind := range []string{"right", "left", "interval"} {
		if censored[kind] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s-censored", censored[kind], kind))
		}
	}
	return strings.Join(parts, ", ")
}
