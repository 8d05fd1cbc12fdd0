package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

// maxColumns is how many columns the report describes.
const maxColumns = 12

// describeData describes the data in one sentence. The number of rows is the most common length of a column.
func describeData(t *fitted.Table) string {
	sizes := map[int]int{}
	for i := range t.Columns {
		if col := &t.Columns[i]; len(col.Shape) > 0 {
			sizes[col.Shape[0]]++
		}
	}
	rows := 0
	for n, columns := range sizes {
		if columns > sizes[rows] || columns == sizes[rows] && n > rows {
			rows = n
		}
	}
	if rows == 0 {
		return "The model has no data."
	}
	text := summary.Count(rows, "row")
	if i := slices.IndexFunc(t.Info.Files, func(f store.Input) bool { return f.Name == store.DataFile && f.Source != "" }); i >= 0 {
		text += " of " + t.Info.Files[i].Source
	}
	var parts []string
	for i := range t.Columns {
		if col := &t.Columns[i]; len(col.Shape) > 0 {
			parts = append(parts, describeColumn(t, col, rows))
		}
	}
	if n := len(parts); n > maxColumns {
		parts = append(parts[:maxColumns], summary.Count(n-maxColumns, "more column"))
	}
	return text + ": " + phrase.List(parts) + "."
}

// describeColumn gives a column's shape, levels or range.
func describeColumn(t *fitted.Table, col *datafile.Column, rows int) string {
	name := col.Name
	if col.Shape[0] != rows {
		name = fmt.Sprintf("%s with %s", name, summary.Count(col.Shape[0], "element"))
	}
	if len(col.Shape) > 1 {
		return fmt.Sprintf("%s with %s", name, summary.Count(col.Len()/max(1, col.Shape[0]), "column"))
	}
	if col.Groups != nil {
		if len(col.Groups) > 5 {
			return fmt.Sprintf("%s with %s", name, summary.Count(len(col.Groups), "level"))
		}
		return fmt.Sprintf("%s (%s)", name, strings.Join(col.Groups, ", "))
	}
	x := fitted.Original(col)
	known := slices.DeleteFunc(slices.Clone(x), math.IsNaN)
	if len(known) == 0 {
		return name
	}
	text := func(v float64) string { return strconv.FormatFloat(v, 'g', 4, 64) }
	if t.IsDate(col.Name) {
		text = dates.Text
	} else if slices.Max(known) < 1e7 && slices.Max(known) >= 1e4 {
		text = func(v float64) string { return strconv.FormatFloat(v, 'f', 0, 64) }
	}
	out := fmt.Sprintf("%s from %s to %s", name, text(slices.Min(known)), text(slices.Max(known)))
	if !slices.ContainsFunc(known, func(v float64) bool { return v != 0 && v != 1 }) {
		ones := 0.0
		for _, v := range known {
			ones += v
		}
		out = fmt.Sprintf("%s (1 in %.0f %% of the rows)", name, 100*ones/float64(len(known)))
	}
	if missing := len(x) - len(known); missing > 0 {
		out += fmt.Sprintf(" (%d missing)", missing)
	}
	return out
}
