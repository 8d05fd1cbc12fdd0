package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/view/summary"
)

const (
	maxColumns = 40 // that the report describes
	maxLevels  = 8  // of a factor whose levels are listed
)

// rowCount returns the most common length of a column, or 0 without data.
func rowCount(t *fitted.Table) (rows int) {
	sizes := map[int]int{}
	for i := range t.Columns {
		if col := &t.Columns[i]; len(col.Shape) > 0 {
			sizes[col.Shape[0]]++
		}
	}
	for n, columns := range sizes {
		if columns > sizes[rows] || columns == sizes[rows] && n > rows {
			rows = n
		}
	}
	return rows
}

// describeData returns descriptive statistics of the data that the model used.
func (b *builder) describeData() []Block {
	data := b.data
	if len(data.Columns) == 0 && fitted.OutOfCore(data.Info) {
		return nil
	}
	if len(data.Columns) == 0 {
		return []Block{{Text: "The model has no data."}}
	}
	t := &Table{Header: []string{"Variable", "Values", "Summary"}, Prose: true}
	for i := range data.Columns[:min(maxColumns, len(data.Columns))] {
		col := &data.Columns[i]
		size := "1"
		if len(col.Shape) > 0 {
			size = strings.Join(fitted.Texts(len(col.Shape), func(k int) string { return strconv.Itoa(col.Shape[k]) }), " × ")
		}
		t.Rows = append(t.Rows, []string{col.Name, size, describeColumn(col, data.IsDate(col.Name))})
	}
	caption := "The data that the model used."
	if len(data.Columns) > maxColumns {
		caption = fmt.Sprintf("The first %d of the %d variables that the model used.", maxColumns, len(data.Columns))
	}
	return []Block{{Table: t, Caption: caption + b.sampleNote(data)}}
}

// describeColumn gives the counts of a factor's levels, or the mean, standard deviation and range of numbers.
func describeColumn(col *datafile.Column, isDate bool) string {
	if col.Groups != nil {
		return describeLevels(col)
	}
	x := fitted.Original(col)
	known := slices.DeleteFunc(slices.Clone(x), math.IsNaN)
	if len(known) == 0 {
		return ""
	}
	var out string
	switch low, high, m := slices.Min(known), slices.Max(known), numeric.Mean(known); {
	case isDate:
		out = dates.Text(low) + " to " + dates.Text(high)
	case low == high:
		out = significant(low, 15)
	case isBinary(known):
		out = fmt.Sprintf("1 in %.0f (%.0f %%), otherwise 0", m*float64(len(known)), 100*m)
	default:
		spread := numeric.SD(known)
		out = fmt.Sprintf("mean %s, SD %s, from %s to %s", resolved(m, spread), resolved(spread, spread), resolved(low, spread), resolved(high, spread))
	}
	if missing := len(x) - len(known); missing > 0 {
		out += fmt.Sprintf("; %d missing", missing)
	}
	return out
}

func describeLevels(col *datafile.Column) string {
	counts := map[string]int{}
	for row := range col.Len() {
		counts[col.Text(row)]++
	}
	least, most := col.Len(), 0
	var parts []string
	for _, level := range col.Groups {
		least, most = min(least, counts[level]), max(most, counts[level])
		parts = append(parts, fmt.Sprintf("%s (%d)", level, counts[level]))
	}
	switch {
	case len(parts) <= maxLevels:
		return strings.Join(parts, ", ")
	case least == most:
		return fmt.Sprintf("%d levels, with %s each", len(parts), summary.Count(most, "row"))
	}
	return fmt.Sprintf("%d levels, with %d to %d rows each", len(parts), least, most)
}

func isBinary(x []float64) bool {
	return !slices.ContainsFunc(x, func(v float64) bool { return v != 0 && v != 1 })
}

// resolved formats x to the third significant digit of spread, and with at least two digits of its own.
func resolved(x, spread float64) string {
	digits := 4.0
	if extra := math.Floor(math.Log10(math.Abs(x))) - math.Floor(math.Log10(spread)); math.Abs(extra) < 400 { // not NaN or infinite
		digits = min(15, max(2, 3+extra))
	}
	return significant(x, int(digits))
}

// significant rounds x to some significant digits, but keeps all before the point.
func significant(x float64, digits int) string {
	if size := math.Abs(x); size >= math.Pow10(digits-1) && size < 1e15 {
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return strconv.FormatFloat(x, 'g', digits, 64)
}
