package columnar

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/text/message"
)

// ParseArrow reads an Arrow IPC file or stream, including the output of Encode.
func ParseArrow(path string, data []byte) (column.Columns, error) {
	return ArrowOptions{}.Parse(path, data)
}

// ArrowOptions say how Arrow files are read.
type ArrowOptions struct {
	// AllowUnmarked accepts a stream without the end-of-stream marker. The format allows that, but it is also what a writer
	// leaves if it dies between two batches.
	AllowUnmarked bool
}

// UnmarkedError returns the refusal of a stream that ends after some rows without the marker.
func UnmarkedError(path string, rows int) error {
	return message.Errorf("%s: the Arrow stream ends after row %d without its end-of-stream marker, so the program that writes it may "+
		"have failed: close its writer, or pass --allow-unmarked-stream if these are all the rows", path, rows)
}

// Parse is ParseArrow with options.
func (o ArrowOptions) Parse(path string, data []byte) (column.Columns, error) {
	room := &limit.Budget{Path: path, Free: limit.FreeMemory()}
	r, err := arrow.Open(data, room.Take)
	if err != nil {
		return nil, arrowError(path, "not an Arrow file", err)
	}
	t := newArrowTable(r.Schema)
	t.reserve = room.Take
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, arrowError(path, "damaged Arrow file", err)
		}
		t.add(b)
	}
	if r.IsUnmarked && !o.AllowUnmarked {
		return nil, UnmarkedError(path, t.rows)
	}
	cols, err := t.columns()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	cols.ErrorsIn(path)
	return cols, nil
}

// arrowError returns the error for a file that can't be decoded. verdict describes the file, unless it only exceeds a limit.
func arrowError(path, verdict string, err error) error {
	var over limit.Overrun
	switch {
	case errors.Is(err, arrow.ErrLongValue):
		return fmt.Errorf("%s: %w", path, err)
	case errors.As(err, &over): // it names the file
		return over.Err
	}
	return fmt.Errorf("%s: %s: %w", path, verdict, err)
}

// arrowTable collects Arrow record batches into columns.
type arrowTable struct {
	schema  *arrow.Schema
	reserve func(int64) error // approves allocations for columns of the Null type
	copied  bool              // written by Encode: one row, with the shapes in the metadata
	before  int               // earlier rows of the file, for row numbers in messages
	rows    int
	fields  []int // the index in schema of each column
	cols    column.Columns
	dims    [][]int // per column, the lengths of its lists, outermost first; -1 until known
}

func newArrowTable(schema *arrow.Schema) *arrowTable {
	t := &arrowTable{schema: schema}
	_, t.copied = schema.Meta.Get(copyKey)
	seen := map[string]bool{}
	for i := range schema.Fields {
		f := &schema.Fields[i]
		if IsPandasIndex(f.Name) {
			continue
		}
		if seen[f.Name] {
			first := slices.IndexFunc(t.cols, func(c column.Column) bool { return c.Name == f.Name })
			t.cols[first].Unusable(fmt.Errorf("two columns have the same name %s: rename one", column.Quote(f.Name)))
			continue
		}
		seen[f.Name] = true
		c := column.Column{Name: f.Name, IsArray: t.copied}
		dims, err := arrowType(&c, &f.Type, nil)
		if noteTimes(&c, &f.Type); err != nil {
			c.Unusable(fmt.Errorf("column %s: %w", f.Name, err))
		}
		t.fields, t.cols, t.dims = append(t.fields, i), append(t.cols, c), append(t.dims, dims)
	}
	return t
}

// IsPandasIndex reports whether name is that of a column in which pandas stores an unnamed index.
func IsPandasIndex(name string) bool {
	return strings.HasPrefix(name, "__index_level_") && strings.HasSuffix(name, "__")
}

// applyTextRule lets text be dates, as in JSON, if the Python package has marked its field. Released versions sent
// data frames as JSON, and their results must stay. f may be nil.
func applyTextRule(c *column.Column, f *arrow.Field) {
	if f != nil && slices.Contains(f.Meta, [2]string{"drey:text", "json"}) {
		c.Known().DeclareOnlyNumericText()
	}
}

// arrowType allocates the slice for elements of type t, and appends the lengths of its list dimensions to dims.
func arrowType(c *column.Column, t *arrow.Type, dims []int) ([]int, error) {
	switch t.Kind {
	case arrow.FixedList, arrow.List, arrow.LargeList:
		if t.Indices != nil {
			break
		}
		if t.Kind == arrow.FixedList {
			return arrowType(c, t.Elem(), append(dims, t.Size))
		}
		return arrowType(c, t.Elem(), append(dims, -1))
	case arrow.Null:
		if len(dims) > 0 {
			break
		}
		c.F64 = []float64{}
		return dims, nil
	case arrow.Float:
		c.F64 = []float64{}
		return dims, nil
	case arrow.Decimal:
		if t.Scale == 0 {
			c.I64 = []int64{}
		} else {
			c.F64 = []float64{}
		}
		return dims, nil
	case arrow.Int, arrow.Duration:
		c.I64 = []int64{}
		return dims, nil
	case arrow.Bool:
		c.Bool = []bool{}
		return dims, nil
	case arrow.Text, arrow.LargeText, arrow.TextView:
		c.Strings, c.Declared = []string{}, column.DeclaredText
		return dims, nil
	case arrow.Date, arrow.Timestamp:
		c.BeginDates(0)
		return dims, nil
	case arrow.Time:
		c.Strings = []string{}
		return dims, nil
	}
	return nil, fmt.Errorf("the type %s can't be read: make it numbers, booleans or text, or leave the column out", t)
}

// noteTimes adds a note on the unit of durations or on a time zone. Timestamps are not converted from UTC: time zone
// databases differ between machines, and the data must be the same on all.
func noteTimes(c *column.Column, t *arrow.Type) {
	elem := t
	for elem != nil && slices.Contains([]arrow.Kind{arrow.List, arrow.LargeList, arrow.FixedList}, elem.Kind) {
		elem = elem.Elem()
	}
	switch {
	case elem == nil:
	case elem.Kind == arrow.Duration:
		c.SetTimeUnit(map[int64]string{1: "seconds", 1e3: "milliseconds", 1e6: "microseconds", 1e9: "nanoseconds"}[elem.Second])
	case t.Zone != "" && !slices.Contains([]string{"UTC", "Etc/UTC", "+00:00", "Z"}, t.Zone):
		c.Note = fmt.Sprintf("column %s of the data: times are in UTC, not in %s", c.Name, t.Zone)
	}
}

func (t *arrowTable) add(b *arrow.Batch) {
	for k, i := range t.fields {
		if t.cols[k].Err != nil {
			continue
		}
		if b.Columns[i].Type.Kind == arrow.Null { // takes no space in the file, so may claim any length
			if err := t.reserve(16 * int64(b.Rows)); err != nil {
				t.cols[k].Unusable(err)
				continue
			}
		}
		row := func(at, per int) int { return t.before + t.rows + at/max(1, per) + 1 }
		if err := appendArrow(&t.cols[k], &b.Columns[i], span{0, b.Rows}, t.dims[k], 1, row); err != nil {
			t.cols[k].Unusable(fmt.Errorf("column %s: %w", t.cols[k].Name, err))
			continue
		}
		addDictionary(&t.cols[k], &t.schema.Fields[i], &b.Columns[i])
	}
	t.rows += b.Rows
}

// nullInListHint is the remedy for nulls inside lists, which no model can impute.
const nullInListHint = "lists must be complete; remove the row or fill in the missing values"

// span is the half-open range [from, end) of an array's elements.
type span struct{ from, end int }

// appendArrow appends a span of an array. dims are the lengths of its nested lists, per is the number of its elements
// in a table row, and row maps an element to its row number.
func appendArrow(c *column.Column, a *arrow.Array, of span, dims []int, per int, row func(at, per int) int) error {
	for i := of.from; a.Nulls > 0 && i < of.end; i++ {
		if !a.IsNull(i) {
			continue
		}
		if len(dims) > 0 {
			return fmt.Errorf("row %d is null: %s", row(i-of.from, per), nullInListHint)
		}
		c.Gaps = append(c.Gaps, c.Len()+i-of.from)
	}
	if len(dims) == 0 {
		return appendLeaf(c, a, of, func(i int) int { return row(i-of.from, per) })
	}
	below := span{}
	for i := of.from; i < of.end; i++ {
		start, end, err := a.List(i)
		if err != nil {
			return err
		}
		if dims[0] < 0 {
			dims[0] = end - start
		}
		if end-start != dims[0] {
			return fmt.Errorf("row %d has a list of %d elements where those before it have %d: all lists in a column must have the same length",
				row(i-of.from, per), end-start, dims[0])
		}
		if i == of.from {
			below.from = start
		}
		below.end = end
	}
	return appendArrow(c, &a.Children[0], below, dims[1:], per*dims[0], row)
}

func appendLeaf(c *column.Column, a *arrow.Array, of span, row func(int) int) error {
	if n := min(of.end-of.from, len(a.Values)); n > 0 && c.F64 != nil {
		c.F64 = slices.Grow(c.F64, n)
	} else if n > 0 && c.I64 != nil {
		c.I64 = slices.Grow(c.I64, n)
	}
	for i := of.from; i < of.end; i++ {
		if a.Nulls > 0 && a.IsNull(i) { // the value in a null slot is undefined
			c.AppendZero()
			continue
		}
		in, at, err := a.Entry(i)
		if err == nil {
			err = appendValue(c, in, at)
		}
		if err != nil {
			return fmt.Errorf("row %d %w", row(i), err)
		}
	}
	return nil
}

// appendValue appends a non-null element. Its error is phrased to follow "row N".
func appendValue(c *column.Column, a *arrow.Array, i int) error {
	switch t := a.Type; t.Kind {
	case arrow.Text, arrow.LargeText, arrow.TextView:
		s, err := a.Text(i)
		if err != nil {
			return fmt.Errorf("can't be read: %w", err)
		}
		c.Strings = append(c.Strings, s)
	case arrow.Float:
		c.F64 = append(c.F64, a.Float(i))
	case arrow.Bool:
		c.Bool = append(c.Bool, a.Bool(i))
	case arrow.Decimal:
		return c.AddDecimal(a.Fixed(i), t.Scale)
	case arrow.Time:
		c.Strings = append(c.Strings, column.InSeconds(a.Integer(i), t.Second, column.ClockText))
	case arrow.Date, arrow.Timestamp:
		if t.Second == 0 {
			c.AddDate(a.Integer(i), 0)
		} else {
			c.AddTimestamp(a.Integer(i), t.Second)
		}
	default:
		if t.Unsigned {
			c.AddUnsigned(uint64(a.Integer(i)))
		} else {
			c.I64 = append(c.I64, a.Integer(i))
		}
	}
	return nil
}

// columns returns the columns with their shapes.
func (t *arrowTable) columns() (column.Columns, error) {
	for k := range t.cols {
		c := &t.cols[k]
		if c.Err != nil {
			continue
		}
		c.Shape = []int{t.rows}
		for _, d := range t.dims[k] {
			c.Shape = append(c.Shape, max(0, d))
		}
		if !t.copied {
			c.EndValues()
			c.PlaceInFile = column.RowPlace(c.Name, c.Shape, t.before)
			c.MarkNulls(t.before)
			applyTextRule(c, &t.schema.Fields[t.fields[k]])
			continue
		}
		shape, _ := t.schema.Fields[t.fields[k]].Meta.Get(shapeKey)
		c.Shape = nil
		if err := json.Unmarshal([]byte(shape), &c.Shape); err != nil || !column.SizeIs(c.Shape, c.Len()) {
			return nil, fmt.Errorf("damaged copy of data: column %s has %d elements for the shape %s", c.Name, c.Len(),
				column.Quote(shape))
		}
		c.Done, _ = t.schema.Fields[t.fields[k]].Meta.Get(doneKey)
		if names, ok := t.schema.Fields[t.fields[k]].Meta.Get(groupsKey); ok {
			if err := json.Unmarshal([]byte(names), &c.Groups); err != nil {
				return nil, fmt.Errorf("damaged copy of data: names of groups of column %s: %w", c.Name, err)
			}
		}
		if text, ok := t.schema.Fields[t.fields[k]].Meta.Get(declaredKey); ok {
			var err error
			if c.Declared, err = decodeDeclaration(text); err != nil {
				return nil, fmt.Errorf("damaged copy of data: declaration of column %s: %w", c.Name, err)
			}
		}
	}
	return t.cols, nil
}
