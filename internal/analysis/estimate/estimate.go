// Package estimate tabulates quantities that are computed from each posterior draw, such as contrasts, hypotheses and
// R², as text, CSV and JSON.
package estimate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Table has a row for each quantity.
type Table struct {
	Keys  []Key   // the columns that identify a row
	Prob  float64 // of the central credible intervals
	Event string  // heads Row.Probability in the text, such as "P(>0)"
	Axis  string  // says what the quantities are, below a plot
	Rows  []Row
	Notes []string

	workspace diag.Workspace
}

// Key is a column of labels.
type Key struct {
	Name   string // in JSON and CSV
	Header string // in the text
}

// Row summarises the draws of a quantity. Statistics that do not apply are NaN.
type Row struct {
	Labels []string // one for each key
	diag.Summary
	Probability  float64 // the share of draws in which an event holds
	NotEstimable bool    // only the priors determine it: see MarkNotEstimable

	onlyProbability bool
}

// manyRows stands for the number of rows, which is not known in advance, in the R-hat of many chains.
const manyRows = 1000

// Add appends the summary of draws [chain][draw], which may be nil for a row that has only a probability.
func (t *Table) Add(draws [][]float64, probability float64, labels ...string) {
	t.workspace.Columns = manyRows
	t.Rows = append(t.Rows, Row{Labels: labels, Summary: t.workspace.Summarise(draws, t.Prob), Probability: probability,
		onlyProbability: len(draws) == 0})
}

// Notef appends a note.
func (t *Table) Notef(format string, args ...any) {
	if note := screen.Printable(fmt.Sprintf(format, args...)); !slices.Contains(t.Notes, note) {
		t.Notes = append(t.Notes, note)
	}
}

// Name joins the labels of a row, without those that all rows share.
func (t *Table) Name(row int) string {
	var parts []string
	for k, label := range t.Rows[row].Labels {
		if slices.ContainsFunc(t.Rows, func(r Row) bool { return r.Labels[k] != label }) {
			parts = append(parts, label)
		}
	}
	if parts == nil {
		parts = t.Rows[row].Labels
	}
	return strings.Join(parts, ", ")
}

// column is a statistic, under its name in JSON and CSV.
type column struct {
	name string
	of   func(*Row) float64
}

const (
	estimates         = 5 // leading columns that are in the units of the quantity
	probabilityColumn = 5
)

func (t *Table) columns() []column {
	low, high := results.QuantileNames(t.Prob)
	return []column{
		{"mean", func(r *Row) float64 { return r.Mean }},
		{"sd", func(r *Row) float64 { return r.SD }},
		{"median", func(r *Row) float64 { return r.Median }},
		{low, func(r *Row) float64 { return r.QLow }},
		{high, func(r *Row) float64 { return r.QHigh }},
		{"probability", func(r *Row) float64 { return r.Probability }},
		{"mcse_mean", func(r *Row) float64 { return r.MCSEMean }},
		{"ess_bulk", func(r *Row) float64 { return r.ESSBulk }},
		{"r_hat", func(r *Row) float64 { return r.RHat }},
	}
}

// Decimals returns the number of decimals that show an interval to about a hundredth of its width.
func Decimals(width float64) int {
	if !(width > 0) || math.IsInf(width, 0) {
		return 3
	}
	return min(max(0, 1-int(math.Floor(math.Log10(width/3)))), 12)
}

// Text returns the table for a terminal, without the notes.
func (t *Table) Text() string { return screen.Table(t.Formatted()) }

// Formatted returns the columns of Text.
func (t *Table) Formatted() (out []screen.Column) {
	for k, key := range t.Keys {
		c := screen.Column{Name: screen.Printable(key.Header)}
		for _, r := range t.Rows {
			c.Cells = append(c.Cells, screen.Printable(r.Labels[k]))
		}
		out = append(out, c)
	}
	for k, col := range t.columns()[:probabilityColumn+1] {
		c, applies := screen.Column{Name: "  " + col.name, Right: true}, false
		if k == probabilityColumn {
			c.Name = "  " + t.Event
		}
		for i := range t.Rows {
			r, cell := &t.Rows[i], ""
			if x := col.of(r); k < estimates && !math.IsNaN(x) {
				cell = strconv.FormatFloat(x, 'f', Decimals(r.QHigh-r.QLow), 64)
			} else if !math.IsNaN(x) {
				cell = probabilityText(x)
			}
			c.Cells, applies = append(c.Cells, cell), applies || cell != ""
		}
		if applies {
			out = append(out, c)
		}
	}
	if t.anyNotEstimable() {
		var marks screen.Column
		for _, r := range t.Rows {
			marks.Cells = append(marks.Cells, Mark(r.NotEstimable))
		}
		out = append(out, marks)
	}
	return out
}

// probabilityText never rounds to 0 or 1, which a finite sample can't establish.
func probabilityText(p float64) string {
	switch {
	case p < 0.001:
		return "<0.001"
	case p > 0.999:
		return ">0.999"
	}
	return strconv.FormatFloat(p, 'f', 3, 64)
}

// maxRHat is the R-hat above which a table says that its chains disagree (Vehtari et al. 2021 call 1.01 the aim).
const maxRHat = 1.05

// AllNotes returns Notes, followed by those on rows that are not estimable or on which the chains disagree.
func (t *Table) AllNotes() []string {
	notes := append([]string{}, t.Notes...)
	if t.anyNotEstimable() {
		notes = append(notes, NotEstimableNote)
	}
	if i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.RHat > maxRHat }); i >= 0 {
		notes = append(notes, screen.Printable(fmt.Sprintf(
			"The chains disagree on %s (R-hat %.2f), so these numbers are unreliable: see the run's summary.", t.Name(i), t.Rows[i].RHat)))
	}
	return notes
}

// Footer returns the text that follows the table: a blank line and the notes, if there are any.
func (t *Table) Footer() string {
	if notes := t.AllNotes(); len(notes) > 0 {
		return "\n" + strings.Join(notes, "\n") + "\n"
	}
	return ""
}

// Cells returns the table at full precision. Statistics that do not apply are nil. If some row is not estimable, a last
// column says which.
func (t *Table) Cells() (header []string, rows [][]any) {
	for _, key := range t.Keys {
		header = append(header, key.Name)
	}
	columns, marked := t.columns(), t.anyNotEstimable()
	for _, c := range columns {
		header = append(header, c.name)
	}
	if marked {
		header = append(header, "not_estimable")
	}
	for i, r := range t.Rows {
		var cells []any
		for _, label := range r.Labels {
			cells = append(cells, label)
		}
		for _, c := range columns {
			if x := c.of(&t.Rows[i]); math.IsNaN(x) {
				cells = append(cells, nil)
			} else {
				cells = append(cells, x)
			}
		}
		if marked {
			cells = append(cells, r.NotEstimable)
		}
		rows = append(rows, cells)
	}
	return header, rows
}

// WriteCSV writes Cells.
func (t *Table) WriteCSV(w io.Writer) error {
	header, rows := t.Cells()
	return WriteCSV(w, header, rows)
}

// WriteCSV writes a table of strings, numbers, booleans and empty cells, so that a spreadsheet takes no text for a formula.
func WriteCSV(w io.Writer, header []string, rows [][]any) error {
	var b strings.Builder
	line := func(n int, cell func(int) any) {
		for k := range n {
			if k > 0 {
				b.WriteByte(',')
			}
			switch x := cell(k).(type) {
			case string:
				if _, err := strconv.ParseFloat(x, 64); err != nil { // a number may begin with a minus sign
					x = store.CSVCell(x)
				}
				b.WriteString(x)
			case float64:
				b.WriteString(strconv.FormatFloat(x, 'g', -1, 64))
			case bool:
				b.WriteString(strconv.FormatBool(x))
			}
		}
		b.WriteByte('\n')
	}
	line(len(header), func(k int) any { return header[k] })
	for _, row := range rows {
		line(len(row), func(k int) any { return row[k] })
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// MarshalJSON returns an object with prob, rows and notes. A row has the columns of the CSV file, in their order;
// statistics that do not apply are null.
func (t *Table) MarshalJSON() ([]byte, error) {
	names, cells := t.Cells()
	rows := make([]json.RawMessage, len(cells))
	for i, values := range cells {
		var b bytes.Buffer
		for k, name := range names {
			if x, ok := values[k].(float64); ok {
				values[k] = store.Float(x)
			}
			text, err := json.Marshal(values[k])
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&b, "%c%q:%s", "{,"[min(k, 1)], name, text)
		}
		rows[i] = append(b.Bytes(), '}')
	}
	return json.Marshal(struct {
		Prob  float64           `json:"prob"`
		Rows  []json.RawMessage `json:"rows"`
		Notes []string          `json:"notes"`
	}{t.Prob, rows, t.AllNotes()})
}
