package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// What a reader needs to interpret the coefficients: events, reference levels, weights and empty cells.

// noteEvent records the event whose probability a binary response models, or the reference category of a categorical
// response.
func (b *builder) noteEvent(o *response) {
	switch c := o.column; {
	case o.family.support == binary && c.levels != nil:
		b.events[c.field.Name] = c.levels[1]
	case o.family.support == binary:
		b.events[c.field.Name] = "1"
	case o.family.name() == "categorical":
		b.references[c.field.Name] = c.levels[0]
	}
}

// noteReferences records the reference levels of a term's treatment contrasts by column. If a later term uses another
// reference level, it is recorded under that term's name.
func (b *builder) noteReferences(e *codedTerm, prefix string) {
	for _, c := range e.factors {
		if c.contrast != treatment {
			continue
		}
		name, level := c.name, c.levels[c.reference]
		if other, ok := b.references[name]; ok && other != level {
			name += " in " + prefix + e.name
		}
		b.references[name] = level
	}
}

// noteWeights records how many observations the weights of a response stand for. n is their source.
func (b *builder) noteWeights(o *response, n *node, e expr) {
	w, squares := model.Weights{Response: o.column.field.Name, Whole: true}, 0.0
	if n.op == "column" {
		w.Column = n.String()
	}
	for _, x := range b.compute(e, n) {
		if x > 0 {
			w.Rows, w.Sum, squares, w.Whole = w.Rows+1, w.Sum+x, squares+float64(x*x), w.Whole && x == math.Trunc(x)
		}
	}
	if b.isSample() {
		rows, isCounted := float64(b.total()), method(e, "Gt", 0).then("Float")
		w.Rows = int(math.Round(b.momentsIn(isCounted, b.compute(isCounted, n)).mean * rows))
		values := b.compute(e, n)
		m := b.momentsIn(e, values)
		w.Sum, squares = m.mean*rows, m.rms()*m.rms()*rows
		if w.Whole = !slices.ContainsFunc(b.extremes(e, values), func(x float64) bool { return x != math.Trunc(x) }); w.Whole {
			w.Sum = math.Round(w.Sum)
		}
	}
	if w.Rows > 0 {
		w.Effective = w.Sum * w.Sum / squares
	}
	b.weights, b.notes = append(b.weights, w), append(b.notes, w.Notes()...)
}

// noteEmptyCells adds a note if some level, or combination of levels, of a term's factors occurs in no row.
func (b *builder) noteEmptyCells(e *codedTerm) {
	var columns []*column
	var names []string
	for _, c := range e.factors {
		columns, names = append(columns, c.column), append(names, c.name)
	}
	rows := b.cellCounts(columns...)
	first := slices.Index(rows, 0)
	if first < 0 {
		return
	}
	levels := make([]string, len(columns))
	for k, c := range slices.Backward(columns) {
		levels[k], first = fmt.Sprintf("%s = %q", names[k], c.levels[first%len(c.levels)]), first/len(c.levels)
	}
	more := ""
	if others := len(rows) - occupied(rows) - 1; others > 0 {
		more = fmt.Sprintf(" (%s empty too)", phrase.Count(others, "more cell"))
	}
	note := fmt.Sprintf("%s has an empty cell: no row has %s%s. Estimates and predictions that involve it rest on the priors alone",
		strings.Join(names, ":"), strings.Join(levels, " and "), more)
	if !slices.Contains(b.emptyCells, note) {
		b.emptyCells = append(b.emptyCells, note)
	}
}
