package predict

// The columns of the user's table that a prediction table repeats, so that the two can be joined.

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/datafile/verbatim"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// exactIntegers is the magnitude below which a float64 holds every integer.
const exactIntegers = 1 << 53

// inputs gives the leading columns of a table, block after block.
type inputs struct {
	data  *NewData // nil for a run's own rows
	keys  *keys    // nil without Options.Keep
	typed *cursor  // over the columns of data whose files declare their types
	notef func(format string, args ...any)
	noted bool // the omitted columns

	spelled        spelledFactors
	notedNamesakes bool
}

// next returns the columns for the following rows. data are those rows as the model has read them.
func (in *inputs) next(data datafile.Columns, rows int) ([]Column, error) {
	columns, err := in.read(data, rows)
	for i := range columns {
		in.spelled.makeText(&columns[i])
	}
	return columns, err
}

// read is next, with the types that the columns have without the model.
func (in *inputs) read(data datafile.Columns, rows int) ([]Column, error) {
	switch {
	case in.keys != nil:
		kept, err := in.keys.next(data, rows)
		isKept := func(c Column) bool { return named(kept, c.Name) != nil }
		return slices.Concat(kept, slices.DeleteFunc(DataColumns(data, rows), isKept)), err
	case in.data == nil:
		return DataColumns(data, rows), nil
	}
	if in.typed == nil {
		var err error
		if in.typed, err = in.data.typedColumns(); err != nil {
			return nil, fitted.Invalid(err)
		}
	}
	typed, err := in.typed.next(rows)
	if errors.Is(err, errNoMoreRows) { // the predictions are not for the rows of the table, but for its groups, say
		typed = nil
	} else if err != nil {
		return nil, fitted.Invalid(err)
	}
	var out []Column
	var omitted []string
	for i := range data {
		col := data[i].Known()
		followsRows := col.Err != nil || (len(col.Shape) > 0 && col.Shape[0] == rows)
		if c := named(typed, col.Name); c != nil && followsRows {
			out = append(out, *c)
		} else if c, ok := dataColumn(col, rows); ok {
			out = append(out, c)
		} else if followsRows {
			omitted = append(omitted, col.Name)
		}
	}
	if omitted != nil && !in.noted {
		in.notef("The table omits columns of the data that have several values per row, or can't be read: %s.", strings.Join(omitted, ", "))
		in.noted = true
	}
	return out, nil
}

// noteNamesakes says once if the data have a column with the name of a statistic, as an earlier table of predictions does.
func (in *inputs) noteNamesakes(leading, statistics []Column) {
	i := slices.IndexFunc(statistics, func(c Column) bool { return named(leading, c.Name) != nil })
	if i >= 0 && !in.notedNamesakes {
		in.notef("The data already have a column %[1]s. The prediction follows it: as a second %[1]s in CSV, and otherwise as %[1]s.1.", statistics[i].Name)
		in.notedNamesakes = true
	}
}

func named(columns []Column, name string) *Column {
	if i := slices.IndexFunc(columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return &columns[i]
	}
	return nil
}

// typedColumns returns a cursor over the columns whose types the files declare. It has no rows if the data are no table.
func (d *NewData) typedColumns() (*cursor, error) {
	if d.Open == nil {
		return new(cursor), nil
	}
	table, err := d.Open()
	if errors.Is(err, datafile.ErrWhole) {
		return new(cursor), nil
	} else if err != nil {
		return nil, err
	}
	typed, err := table.Verbatim()
	sizes := table.Rows()
	return &cursor{parts: len(sizes), read: func(part int) (columns []Column, rows []int, err error) {
		stored, err := typed.Part(part, typed.Names)
		for i := range stored {
			columns = append(columns, Column{Name: typed.Names[i], stored: stored[i]})
		}
		return columns, rowsWhere(slices.Repeat([]bool{true}, sizes[part])), err
	}}, err
}

func rowsWhere(keep []bool) (rows []int) {
	for row, kept := range keep {
		if kept {
			rows = append(rows, row)
		}
	}
	return rows
}

// cursor hands out the rows of a table in blocks of any length, with one part in memory.
type cursor struct {
	parts int
	// read returns the columns of a part, which are the same for all, and the indices of the rows that count.
	read func(part int) (columns []Column, rows []int, err error)

	done    int // parts that have been read
	columns []Column
	pending []int // their rows that have not been handed out
}

var errNoMoreRows = errors.New("the table has no more rows")

// next returns the following rows.
func (c *cursor) next(rows int) (out []Column, err error) {
	for rows > 0 {
		for len(c.pending) == 0 {
			if c.done == c.parts {
				return nil, errNoMoreRows
			}
			if c.columns, c.pending, err = c.read(c.done); err != nil {
				return nil, err
			}
			c.done++
		}
		if out == nil {
			out = make([]Column, len(c.columns))
		}
		n := min(rows, len(c.pending))
		for i := range out {
			out[i].appendRows(&c.columns[i], c.pending[:n])
		}
		c.pending, rows = c.pending[n:], rows-n
	}
	for i := range out {
		if out[i].stored != nil {
			out[i].decode()
		}
	}
	return out, nil
}

// appendRows appends rows of another part of the same column. If either is text, the result is.
func (c *Column) appendRows(from *Column, rows []int) {
	c.Name = from.Name
	if from.stored != nil {
		c.stored = verbatim.Append(c.stored, from.stored, rows)
		return
	}
	c.integer = (c.integer || from.integer) && c.isWhole() && from.isWhole()
	if from.Text != nil && c.Text == nil {
		c.Text, c.Values = append([]string{}, c.Cells...), nil
	}
	c.Cells = append(c.Cells, pick(from.Cells, rows)...)
	switch {
	case from.Text != nil:
		c.Text = append(c.Text, pick(from.Text, rows)...)
	case c.Text != nil:
		c.Text = append(c.Text, pick(from.Cells, rows)...)
	default:
		c.Values = append(c.Values, pick(from.Values, rows)...)
	}
}

// isWhole reports whether each cell is an integer or empty.
func (c *Column) isWhole() bool {
	return c.integer || !slices.ContainsFunc(c.Cells, func(cell string) bool {
		_, err := strconv.ParseInt(cell, 10, 64)
		return cell != "" && err != nil
	})
}

// decode sets the exported fields from the stored cells.
func (c *Column) decode() {
	c.Text = c.stored.Texts()
	c.Cells = c.Text
	switch {
	case c.stored.IsText():
		c.Cells = fitted.Texts(len(c.Text), func(i int) string { return store.CSVCell(c.Text[i]) })
	case c.stored.IsNumber():
		c.Values, c.Text = make([]float64, len(c.Cells)), nil
		for i, cell := range c.Cells {
			c.Values[i], _ = strconv.ParseFloat(cmp.Or(cell, "NaN"), 64) // 76 digits are in range
		}
	}
}

// Digits returns the exact text of a column of numbers if Values round any integer part, and otherwise nil.
func (c *Column) Digits() []string {
	isExact := c.integer || (c.stored != nil && !c.stored.IsFloat())
	if isExact && slices.ContainsFunc(c.Values, func(x float64) bool { return math.Abs(x) >= exactIntegers }) {
		return c.Cells
	}
	return nil
}

// DataColumns returns the vectors of the data that have the given length, untransformed.
func DataColumns(data datafile.Columns, rows int) (out []Column) {
	for i := range data {
		if c, ok := dataColumn(data[i].Known(), rows); ok && !modeldata.Unnamed(c.Name) {
			out = append(out, c)
		}
	}
	return out
}

// dataColumn converts a column, if it is a vector of that length.
func dataColumn(col *datafile.Column, rows int) (Column, bool) {
	if len(col.Shape) != 1 || col.Shape[0] != rows || col.Err != nil {
		return Column{}, false
	}
	transform := fitted.TransformOf(col)
	// Only text is escaped: a number may begin with a minus sign.
	isText := col.Called != nil || col.IsDates() || col.Words[1] != "" || col.F64 == nil && (col.I64 == nil || col.Groups != nil)
	c := Column{Name: col.Name, Cells: make([]string, rows), Text: make([]string, rows)}
	for row := range rows {
		switch {
		case col.F64 != nil && col.Called == nil && math.IsNaN(col.F64[row]):
		case transform != nil:
			c.Text[row] = transform.Original(row, col.F64[row])
		case col.HasMissing && !isText && isInteger(col.F64[row]): // missing values turn integers into floats
			c.Text[row] = strconv.FormatInt(int64(col.F64[row]), 10)
		default:
			c.Text[row] = col.Text(row)
		}
		if c.Cells[row] = c.Text[row]; isText {
			c.Cells[row] = store.CSVCell(c.Text[row])
		}
	}
	if !isText && (transform == nil || !transform.Date) {
		c.Values, c.Text, c.integer = fitted.Original(col), nil, col.I64 != nil
		c.restoreSpelling(col)
	}
	return c, true
}

func isInteger(x float64) bool { return x == math.Trunc(x) && math.Abs(x) < exactIntegers }

// columnsOfData returns data from Go as columns, in the order of their names.
func columnsOfData(data model.Data) (out datafile.Columns) {
	plain := data.Plain()
	for _, name := range slices.Sorted(maps.Keys(plain)) {
		a, _ := plain[name].(dataset.Array)
		err, _ := plain[name].(error)
		gaps := new(dataset.MissingError)
		if errors.As(err, &gaps) {
			a, err = gaps.Known, nil
		}
		c := datafile.Column{
			Name: name, Shape: a.Shape, F64: a.F64, I64: a.I64, Bool: a.Bool, Strings: a.Text, Called: a.Called, Words: a.Words,
			Groups: a.Groups, Categories: a.Categories, Spelled: a.Spelled, HasMissing: slices.ContainsFunc(a.F64, math.IsNaN), Err: err,
			Note: a.Note,
		}
		if a.Done != nil {
			c.Done = a.Done.String()
		}
		if a.Declared.Is(dates.Declared) && a.Spelled != nil && err == nil {
			c = datafile.Column{Name: name, Shape: a.Shape}
			c.Strings, c.Err = a.Spelled()
		}
		switch x := data[name].(type) { // which Plain has turned into integers
		case []bool:
			c = datafile.Column{Name: name, Shape: []int{len(x)}, Bool: x}
		case []uint64:
			if slices.ContainsFunc(x, func(n uint64) bool { return n > math.MaxInt64 }) {
				digits := fitted.Texts(len(x), func(i int) string { return strconv.FormatUint(x[i], 10) })
				c = datafile.Column{Name: name, Shape: []int{len(x)}, Strings: digits}
			}
		}
		out = append(out, c)
	}
	return out
}

// withModelOrder returns the columns that a model has made of data from Go, which have no order, followed by the others.
func withModelOrder(given, bound datafile.Columns) (out datafile.Columns) {
	for _, c := range bound {
		// The model may have dropped incomplete rows, or converted durations.
		if own := given.Get(c.Name); own != nil && (!slices.Equal(own.Shape, c.Shape) || isDuration(own.Note)) {
			c = *own
		}
		out = append(out, c)
	}
	return append(out, slices.DeleteFunc(given, func(c datafile.Column) bool { return bound.Get(c.Name) != nil })...)
}
