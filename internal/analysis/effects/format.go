package effects

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/store"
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

// Notes returns sentences that say which effect was computed.
func (r *Result) Notes() []string {
	return r.notes(" Changes are relative to the first value of " + r.of.Name + ".")
}

// notes is Notes with another end of the first line.
func (r *Result) notes(end string) (notes []string) {
	add := func(format string, args ...any) {
		notes = append(notes, screen.Printable(fmt.Sprintf(format, args...)))
	}
	keep := ""
	if r.Grid != nil {
		add("%s%s", r.Grid.describe(r.links), end)
	} else {
		add("Averages over all %d rows.%s", r.Rows, end)
		keep = " --fitted-groups keeps them."
	}
	if r.Grid != nil && len(r.emptyCells) > 0 {
		add("Some combinations of levels have no rows, so a mean that includes one depends on the prior.")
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

// rounded formats an interval to about a hundredth of its width.
func rounded(i *Interval) []string {
	return i.format('f', estimate.Decimals(float64(i.High-i.Low)))
}

func exact(i *Interval) []string { return i.format('g', -1) }

func (i *Interval) format(verb byte, precision int) (cells []string) {
	for _, x := range []store.Float{i.Mean, i.Low, i.High} {
		cells = append(cells, strconv.FormatFloat(float64(x), verb, precision, 64))
	}
	return cells
}

// numberColumns is how many columns at the right of a table are numbers: two intervals.
const numberColumns = 6

// table returns a header and a row for each estimate. changePrefix starts the names of the change's quantiles.
func (r *Result) table(values []Estimate, format func(*Interval) []string, changePrefix string) [][]string {
	low, high := fmt.Sprintf("q%.4g", 50*(1-r.Prob)), fmt.Sprintf("q%.4g", 50*(1+r.Prob))
	rows := [][]string{{r.by.Name, r.of.Name, "mean", low, high, "change", changePrefix + low, changePrefix + high}}
	for _, e := range values {
		change := make([]string, 3)
		if e.Change != nil {
			change = format(e.Change)
		}
		rows = append(rows, slices.Concat([]string{e.By, e.Value}, format(e.Expected), change))
	}
	if r.by.Name == "" {
		for i := range rows {
			rows[i] = rows[i][1:]
		}
	}
	return rows
}

// Tables returns a table for each outcome, followed by its slopes. Notes belong below them.
func (r *Result) Tables() string {
	var b strings.Builder
	for _, o := range r.Outcomes {
		switch {
		case !r.unaffected(o.Column):
			r.writeOutcome(&b, o)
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

func (r *Result) writeOutcome(b *strings.Builder, o Outcome) {
	values, slopes := r.estimates(o)
	rows := r.table(values, rounded, "")
	columns := make([]screen.Column, len(rows[0]))
	for k, header := range rows[0] {
		c := &columns[k]
		if c.Name, c.Right = screen.Printable(header), k >= len(columns)-numberColumns; c.Right {
			c.Name = "  " + c.Name
		}
		for _, row := range rows[1:] {
			c.Cells = append(c.Cells, screen.Printable(row[k]))
		}
	}
	b.WriteString(screen.Printable(o.Label) + "\n" + screen.Table(columns))
	for _, s := range slopes {
		step, where, x := fmt.Sprintf("Increasing %s by %g", r.of.Name, s.Step), "", rounded(s.Change)
		if r.of.isDate() {
			step = "Each day"
		}
		if r.by.Name != "" {
			where = fmt.Sprintf(" where %s is %s", r.by.Name, s.By)
		}
		line := fmt.Sprintf("%s changes %s by %s (%s to %s)%s.", step, o.Label, x[0], x[1], x[2], where)
		b.WriteString(screen.Printable(line) + "\n")
	}
	b.WriteString("\n")
}

// WriteCSV writes the tables of all outcomes as one, at full precision.
func (r *Result) WriteCSV(w io.Writer) error {
	values, _ := r.Estimates()
	var b strings.Builder
	for i, row := range r.table(values, exact, "change_") {
		outcome, groups := "outcome", "groups"
		if i > 0 {
			outcome, groups = values[i-1].Outcome, r.level()
		}
		row = slices.Insert(row, 0, outcome)
		for j := range row[:len(row)-numberColumns] {
			if _, err := strconv.ParseFloat(row[j], 64); err != nil {
				row[j] = store.CSVCell(row[j])
			}
		}
		if r.level() != noGroups {
			row = append(row, groups)
		}
		b.WriteString(strings.Join(row, ",") + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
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
	}{r.of.Name, r.by.Name, r.Prob, r.scale, r.Grid, r.Rows, r.Draws, r.level(), r.Zeroed, r.Fitted, r.Nested, r.Mediators, values, slopes})
}
