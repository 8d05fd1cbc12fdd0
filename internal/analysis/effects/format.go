package effects

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// A Result as text, CSV and JSON. Each format says how group-level effects were treated.

// Treatments of group-level effects, as JSON and CSV name them.
const (
	noGroups        = "none"       // the model has none
	populationLevel = "population" // all are 0
	fittedGroups    = "fitted"     // all are included
	namedGroups     = "named"      // those of the groups that the options name are included, the others are 0
)

func (r *Result) level() string {
	switch {
	case r.Zeroed != nil && r.Fitted != nil:
		return namedGroups
	case r.Zeroed != nil:
		return populationLevel
	case r.Fitted != nil:
		return fittedGroups
	}
	return noGroups
}

// AllNotes returns sentences that say which effect was computed.
func (r *Result) AllNotes() []string {
	notes := r.notes(" Changes are relative to the first value of " + r.of.Name + ".")
	if r.anyNotEstimable() {
		notes = append(notes, estimate.NotEstimableNote)
	}
	return notes
}

func (r *Result) anyNotEstimable() bool {
	if r.probes == nil {
		return false
	}
	values, slopes := r.Estimates()
	return slices.ContainsFunc(slices.Concat(values, slopes), func(e Estimate) bool { return e.mark() != "" })
}

// notEstimable is false for a nil interval.
func (i *Interval) notEstimable() bool { return i != nil && i.NotEstimable }

// mark says which numbers of a row are not estimable.
func (e Estimate) mark() string {
	switch mean, change := e.Expected.notEstimable(), e.Change.notEstimable(); {
	case mean && !change && e.Change != nil:
		return "mean " + estimate.Mark(true)
	case change && !mean && e.Expected != nil:
		return "change " + estimate.Mark(true)
	default:
		return estimate.Mark(mean || change)
	}
}

// notes is the beginning of AllNotes, with another end of the first line.
func (r *Result) notes(end string) (notes []string) {
	add := func(format string, args ...any) {
		notes = append(notes, screen.Printable(fmt.Sprintf(format, args...)))
	}
	keep := ""
	if r.Grid != nil {
		add("%s%s", r.Grid.describe(r.links), end)
	} else {
		which := "all"
		if r.sampling != "" {
			which = "a sample of"
		}
		add("Averages over %s %d rows.%s", which, r.Rows, end)
		keep = " --fitted-groups keeps them."
	}
	if r.sampling != "" {
		add("%s", r.sampling)
	}
	for _, text := range r.definitions {
		add("%s", text)
	}
	switch r.level() {
	case populationLevel:
		add("Population level: the group-level effects of %s are set to 0 (a typical group).%s", phrase.List(r.Zeroed), keep)
	case fittedGroups:
		add("Conditional on the fitted groups of %s: the intervals are for these groups, not for new ones.",
			phrase.List(r.Fitted))
	case namedGroups:
		add("Conditional on the named groups of %s; the group-level effects of %s are set to 0.",
			phrase.List(r.Fitted), phrase.List(r.Zeroed))
	}
	if r.Nested != nil {
		add("A named group keeps its own %s.", phrase.List(r.Nested))
	}
	if r.Mediators != nil {
		add("Total effect: it includes the path through %s, simulated from the model. --at holds a mediator fixed.",
			phrase.List(r.Mediators))
	}
	if note := r.thinning(); note != "" {
		add("%s", note)
	}
	return notes
}

// unaffected reports whether the varied column leaves every draw of a response unchanged, in all its categories. A
// table of zeros would look like an estimate.
func (r *Result) unaffected(response string) bool {
	for _, o := range r.Outcomes {
		for k := 0; k < len(r.by.values) && o.Column == response; k++ {
			draws := r.block(o, k)[:len(r.of.values)]
			differs := func(other [][]float64) bool { return !slices.EqualFunc(other, draws[0], slices.Equal) }
			if slices.ContainsFunc(draws, differs) {
				return false
			}
		}
	}
	return len(slices.Compact(slices.Clone(r.of.values))) > 1
}

// rounded formats an interval to about a hundredth of its width; a nil one has empty cells.
func rounded(i *Interval) []string {
	cells := make([]string, 3)
	if i != nil {
		for k, x := range []store.Float{i.Mean, i.Low, i.High} {
			cells[k] = strconv.FormatFloat(float64(x), 'f', estimate.Decimals(float64(i.High-i.Low)), 64)
		}
	}
	return cells
}

// formatted returns the columns of a table of estimates, with a first one for the outcome if that is asked for.
func (r *Result) formatted(values []Estimate, outcome bool) (columns []screen.Column) {
	add := func(name string, right bool, cell func(Estimate) string) {
		c := screen.Column{Name: screen.Printable(name), Right: right}
		for _, e := range values {
			c.Cells = append(c.Cells, screen.Printable(cell(e)))
		}
		columns = append(columns, c)
	}
	if outcome {
		add("outcome", false, func(e Estimate) string { return e.Outcome })
	}
	if r.by.Name != "" {
		add(r.by.Name, false, func(e Estimate) string { return e.By })
	}
	add(r.of.Name, false, func(e Estimate) string { return e.Value })
	low, high := r.quantileNames()
	for k, name := range []string{"mean", low, high, "change", low, high} {
		add("  "+name, true, func(e Estimate) string { return slices.Concat(rounded(e.Expected), rounded(e.Change))[k] })
	}
	if slices.ContainsFunc(values, func(e Estimate) bool { return e.mark() != "" }) {
		add("", false, Estimate.mark)
	}
	return columns
}

func (r *Result) quantileNames() (low, high string) {
	return fmt.Sprintf("q%.4g", 50*(1-r.Prob)), fmt.Sprintf("q%.4g", 50*(1+r.Prob))
}

// Tables returns a table for each outcome, followed by its slopes. Notes belong below them.
func (r *Result) Tables() string {
	var b strings.Builder
	for i, o := range r.Outcomes {
		switch {
		case !r.unaffected(o.Column):
			r.writeOutcome(&b, i)
		case o.Category <= 0:
			text := fmt.Sprintf("By the formula, the expected value of %s is the same for these values of %s", o.Column, r.of.Name)
			if r.Zeroed != nil {
				text += ", at the population level"
			}
			b.WriteString(screen.Printable(text) + ".\n\n")
		}
	}
	return b.String()
}

func (r *Result) writeOutcome(b *strings.Builder, outcome int) {
	o := r.Outcomes[outcome]
	values, slopes := r.estimates(outcome)
	b.WriteString(screen.Printable(o.Label) + "\n" + screen.Table(r.formatted(values, false)))
	for _, s := range slopes {
		step, where, x := fmt.Sprintf("Increasing %s by %g", r.of.Name, s.Step), "", rounded(s.Change)
		if r.of.isDate() {
			step = "Each day"
		}
		if r.by.Name != "" {
			where = fmt.Sprintf(" where %s is %s", r.by.Name, s.By)
		}
		if mark := s.mark(); mark != "" {
			where += ", which is " + mark
		}
		line := fmt.Sprintf("%s changes %s by %s (%s to %s)%s.", step, o.Label, x[0], x[1], x[2], where)
		b.WriteString(screen.Printable(line) + "\n")
	}
	b.WriteString("\n")
}

// Cells returns the tables of all outcomes as one, at full precision.
func (r *Result) Cells() (header []string, rows [][]any) {
	low, high := r.quantileNames()
	header = []string{"outcome", r.by.Name, r.of.Name, "mean", low, high, "change", "change_" + low, "change_" + high,
		"groups", "not_estimable", "change_not_estimable"}
	marked := r.anyNotEstimable()
	absent := map[int]bool{1: r.by.Name == "", 9: r.level() == noGroups, 10: !marked, 11: !marked}
	values, _ := r.Estimates()
	for _, e := range values {
		row := []any{e.Outcome, e.By, e.Value}
		for _, i := range []*Interval{e.Expected, e.Change} {
			if i == nil {
				row = append(row, nil, nil, nil)
			} else {
				row = append(row, float64(i.Mean), float64(i.Low), float64(i.High))
			}
		}
		rows = append(rows, without(append(row, r.level(), e.Expected.notEstimable(), e.Change.notEstimable()), absent))
	}
	return without(header, absent), rows
}

func without[T any](cells []T, absent map[int]bool) (out []T) {
	for k, cell := range cells {
		if !absent[k] {
			out = append(out, cell)
		}
	}
	return out
}

// WriteCSV writes Cells.
func (r *Result) WriteCSV(w io.Writer) error {
	header, rows := r.Cells()
	return estimate.WriteCSV(w, header, rows)
}

// MarshalJSON returns the object that drey effects --json prints.
func (r *Result) MarshalJSON() ([]byte, error) {
	values, slopes := r.Estimates()
	return json.Marshal(struct {
		Of        string         `json:"of"`
		By        string         `json:"by,omitempty"`
		Prob      float64        `json:"prob"`
		Scale     string         `json:"scale"`
		Grid      *ReferenceGrid `json:"reference_grid,omitempty"`
		Rows      int            `json:"rows"`
		Draws     int            `json:"draws"`
		Groups    string         `json:"groups"`
		Zeroed    []string       `json:"zeroed_groups,omitempty"`
		Fitted    []string       `json:"fitted_groups,omitempty"`
		Nested    []string       `json:"group_level_columns,omitempty"`
		Mediators []string       `json:"mediators,omitempty"`
		Values    []Estimate     `json:"values"`
		Slopes    []Estimate     `json:"slopes,omitempty"`
		Notes     []string       `json:"notes"`
	}{r.of.Name, r.by.Name, r.Prob, r.scale, r.Grid, r.Rows, r.Draws, r.level(), r.Zeroed, r.Fitted, r.Nested, r.Mediators, values, slopes, r.AllNotes()})
}
