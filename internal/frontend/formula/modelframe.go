package formula

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/drey-sampler/drey/internal/format/datetext"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// column is a column of the model frame.
type column struct {
	field   dataset.Field
	data    dataset.Array // as given, without the dropped rows
	ident   string        // the name of its struct field in the generated Go
	needed  bool          // new data must have it for predictions
	ordered bool          // the user gave the order of its levels
	trials  string        // the expression for the trials, if it contains both this column and the response
	graph   adjacency     // whose areas are its levels, if it is the column of a car()

	levels  []string  // nil for a numeric column
	numbers []float64 // as the model sees them; level indices for a factor

	dates     *dates.Survey      // of its text; nil unless that could be dates
	transform *dataset.Transform // that gave numbers; nil for none

	derive func(model.Data) (dataset.Array, bool) // computes it from other columns; nil unless it is derived
	// computed is the expression for the codes of a factor that the model computes, and that is in no model frame.
	computed expr

	// In a surveyed frame, data has only distinct values or an example, and numbers has the sample. Otherwise these are nil.
	frame  *modelFrame
	tally  []int // the table's rows with each element of data
	counts []int // the table's rows with each level
}

// expr returns the expression that reads the column.
func (c *column) expr() expr {
	if c.computed != nil {
		return c.computed
	}
	return columnRef{c}
}

func (c *column) partial() bool { return c.field.Kind == dataset.Partial }

// rowName names a row for messages.
func (c *column) rowName(i int) string {
	if c.frame != nil {
		return c.frame.locate(c.frame.table.positions[i])
	}
	if c.data.Place != nil {
		return c.data.Place(i)
	}
	return fmt.Sprintf("row %d", i+1)
}

// modelFrame holds the columns that a formula uses, like R's model.frame.
type modelFrame struct {
	notes   []string // on how columns were read, such as a type that was guessed
	columns []*column
	rows    int                      // in the columns; see total
	float   tensor.DType             // in which a run stores its data
	checks  []func(model.Data) error // of new rows
	omitted string                   // describes the dropped rows; "" if there are none
	// stored holds the data of an unversioned run, and is otherwise nil. It includes the run's derived factors, whose
	// levels would now be sorted differently.
	stored  model.Data
	dropped *model.DroppedRows

	table     *surveyedTable  // nil unless the frame comes from a survey
	rowValues map[string]expr // see standsFor
}

func (t *modelFrame) column(name string) *column {
	if i := slices.IndexFunc(t.columns, func(c *column) bool { return c.field.Name == name }); i >= 0 {
		return t.columns[i]
	}
	return nil
}

// note adds a note, unless the frame has it.
func (t *modelFrame) note(text string) {
	if !slices.Contains(t.notes, text) {
		t.notes = append(t.notes, text)
	}
}

// readModelFrame extracts the formula's columns from the data. As in R, rows with a missing value are dropped.
func readModelFrame(all columnUses, data model.Data, float tensor.DType) *modelFrame {
	t := &modelFrame{float: float}
	var gaps []string
	var keep []bool
	for _, u := range all {
		c := &column{data: withoutStrayLabels(u, arrayOf(u, data)), ordered: u.levels != nil, needed: u.needed}
		if keep == nil {
			keep = slices.Repeat([]bool{true}, c.data.Shape[0])
		}
		if c.data.Shape[0] != len(keep) {
			fail(u.at, "column %q has %d rows, and %q has %d", u.name, c.data.Shape[0], all[0].name, len(keep))
		}
		if !u.partial && c.data.MarkMissing(keep) {
			gaps = append(gaps, u.name)
		}
		t.columns = append(t.columns, c)
	}
	for i, u := range all {
		u.rows = len(keep)
		t.inferType(u, t.columns[i], keep)
	}
	var rows []int
	for i, k := range keep {
		if k {
			rows = append(rows, i)
		}
	}
	t.setRows(len(rows), len(keep), gaps)
	if gaps != nil {
		for _, c := range t.columns {
			c.fixDateOrder()
			c.data = c.data.Select(rows)
		}
	}
	bind(t.columns, float)
	return t
}

// setRows records how many of all rows are complete, and in which columns the others have gaps.
func (t *modelFrame) setRows(complete, all int, gaps []string) {
	if t.rows = complete; complete == 0 && gaps != nil {
		fail(-1, "no row has a value in each of the columns %s", phrase.Names(gaps))
	} else if complete == 0 {
		fail(-1, "the data have no rows")
	}
	if gaps != nil {
		t.dropped = &model.DroppedRows{Count: all - complete, Of: all, Columns: gaps}
		t.omitted = t.dropped.Note()
	}
}

// inferType sets the field of a column, of which the rows in keep remain.
func (t *modelFrame) inferType(u *columnUse, c *column, keep []bool) {
	if u.isAlwaysFactor() {
		c.data = datetext.Array(c.data)
	}
	c.dates = surveyDates(u, c.data, keep)
	if c.field = fieldOf(u, c); c.field.Kind != dataset.Groups && !c.data.Declared.Is(dates.Declared) {
		c.data.Spelled = nil // releases the file's text
	} else if c.data.Spelled != nil {
		c.data.Spelled = sync.OnceValues(c.data.Spelled)
	}
	if note := typeNote(u, c); note != "" {
		t.notes = append(t.notes, note)
	}
}

// arrayOf returns a column of the data, with NaN or "" for missing values.
func arrayOf(u *columnUse, data model.Data) dataset.Array {
	x, ok := lookUp(data, u.name)
	if !ok {
		fail(u.at, "the data have no column %q%s", u.name, didYouMean(u.name, data))
	}
	a, err := toArray(u.name, x)
	if err != nil {
		fail(u.at, "%v", err)
	}
	if len(a.Shape) != 1 {
		fail(u.at, "%s has %d dimensions, but a formula takes columns of a table", u.name, len(a.Shape))
	}
	return a
}

func toArray(name string, x any) (dataset.Array, error) {
	x = model.Data{name: x}.Plain()[name]
	err, failed := x.(error)
	if gaps := new(dataset.MissingError); errors.As(err, &gaps) {
		return gaps.Known, nil
	} else if failed {
		return dataset.Array{}, err
	}
	return x.(dataset.Array), nil
}

// lookUp returns the column with the given name, or else the only one that matches when case, spaces, underscores, dots
// and hyphens are ignored.
func lookUp(data model.Data, name string) (any, bool) {
	if x, ok := data[name]; ok {
		return x, true
	}
	var found []any
	for n, x := range data {
		if NormalisedName(n) == NormalisedName(name) {
			found = append(found, x)
		}
	}
	if len(found) != 1 {
		return nil, false
	}
	return found[0], true
}

// namesOf returns data in which each column is replaced by its name.
func namesOf(data model.Data) model.Data {
	names := model.Data{}
	for name := range data {
		names[name] = name
	}
	return names
}

func didYouMean(name string, data model.Data) string {
	names := slices.Sorted(maps.Keys(data))
	if near := spelling.Nearest(name, names); near != "" && len(name) > 2 {
		return fmt.Sprintf(": did you mean %q?", near)
	}
	if len(names) == 0 {
		return ""
	}
	return ": they have " + strings.Join(names[:min(len(names), 12)], ", ")
}

// fieldOf decides whether the model sees a column as a factor, dates or numbers. A run's copy of its data gets the same
// field as the original.
func fieldOf(u *columnUse, c *column) dataset.Field {
	f := dataset.Field{Name: u.name, Optional: u.isResponse && !u.needed, Levels: u.levels, OpenLevels: true, Index: u.sharedIndex}
	a, date := c.data, holdsDates(u, c)
	switch {
	case u.isAlwaysFactor():
		f.Kind = dataset.Groups
	case date && u.asFactor > 0:
		fail(u.at, "the dates in %s are numeric in one term and a factor in another: add a second copy of the column",
			u.name)
	case date:
		f.Scaling.Date = true
	case a.Text != nil || a.Bool != nil || a.Words[1] != "" || declaredCategorical(u, a):
		rejectStrayText(u, c, "numbers", isNumber, isNumber)
		if !declaredCategorical(u, a) {
			rejectStrayText(u, c, "dates", isFullDate, dates.IsDate)
		}
		f.Kind = dataset.Groups
	case u.partial:
		f.Kind = dataset.Partial
	default:
		f.Scaling.Log = u.logged
	}
	return f
}

func areNumbers(texts []string) bool {
	return !slices.ContainsFunc(texts, func(text string) bool {
		_, err := strconv.ParseFloat(text, 64)
		return err != nil && text != "" || strings.ContainsAny(text, "_xX") // 1_12 is a number only in Go
	})
}

// rejectStrayText fails for a column of many numbers or dates and a few words, which as a factor would get a
// coefficient for each value. is reports whether a text is surely such a value, and mayBe whether it can be one.
func rejectStrayText(u *columnUse, c *column, what string, is, mayBe func(string) bool) {
	if c.data.Categories != nil {
		return
	}
	texts := c.data.Text
	if values, words := countDistinct(texts, is); values <= max(manyValues, words) {
		return
	}
	if i := firstStray(texts, mayBe); i >= 0 {
		fail(u.at, "%s has %s, but %q in %s: correct or clear that cell, or write factor(%[1]s)", u.name, what, texts[i], c.rowName(i))
	}
}

// firstStray returns the index of the first text that is neither missing nor satisfies a condition, or -1.
func firstStray(texts []string, holds func(string) bool) int {
	return slices.IndexFunc(texts, func(text string) bool { return text != "" && !holds(text) })
}

// bind sets the levels and numbers of columns, as the model will see them.
func bind(columns []*column, float tensor.DType) {
	var fields []dataset.Field
	data := model.Data{}
	for _, c := range columns {
		fields, data[c.field.Name] = append(fields, c.field), c.data
	}
	bound, err := dataset.Bind(fields, data, float)
	if err != nil {
		fail(-1, "%s", message.Vocabulary(nil).Error(message.InvalidInput, err).Rephrase(func(p message.Part) string {
			if p.GoRemedy == message.UnknownLevel {
				return ": --levels has to name them all"
			}
			return p.Text
		}).Text)
	}
	for i, c := range columns {
		values := bound.Columns[i].Values()
		c.levels, c.numbers, c.transform = values.Groups, floats(values), values.Done
	}
}

// floats returns the values of a bound column.
func floats(a dataset.Array) []float64 {
	if a.F64 != nil {
		return a.F64
	}
	out := make([]float64, len(a.I64))
	for i, n := range a.I64 {
		out[i] = float64(n)
	}
	return out
}

// NormalisedName returns a column's name in the form in which formulas compare names.
func NormalisedName(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _.-", r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}
