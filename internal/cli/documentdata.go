package cli

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/view/report"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

// mostColumns is how many columns a sentence has.
const mostColumns = 12

// sentence says what the data are.
func (t table) sentence() string {
	sizes := map[int]int{}
	for i := range t.columns {
		if col := &t.columns[i]; len(col.Shape) > 0 {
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
	if i := slices.IndexFunc(t.run.Files, func(f store.Input) bool { return f.Name == store.DataFile && f.Source != "" }); i >= 0 {
		text += " of " + t.run.Files[i].Source
	}
	var parts []string
	for i := range t.columns {
		if col := &t.columns[i]; len(col.Shape) > 0 {
			parts = append(parts, t.describe(col, rows))
		}
	}
	if n := len(parts); n > mostColumns {
		parts = append(parts[:mostColumns], summary.Count(n-mostColumns, "more column"))
	}
	return text + ": " + join(parts) + "."
}

// describe says what a column has.
func (t table) describe(col *datafile.Column, rows int) string {
	name := col.Name
	if col.Shape[0] != rows {
		name = fmt.Sprintf("%s with %s", name, summary.Count(col.Shape[0], "element"))
	}
	if len(col.Shape) > 1 {
		return fmt.Sprintf("%s with %s", name, summary.Count(col.Len()/max(1, col.Shape[0]), "column"))
	}
	if col.Groups != nil {
		if len(col.Groups) > 5 {
			return fmt.Sprintf("%s with %s", name, summary.Count(len(col.Groups), "group"))
		}
		return fmt.Sprintf("%s (%s)", name, strings.Join(col.Groups, ", "))
	}
	x := fitted.Original(col)
	known := slices.DeleteFunc(slices.Clone(x), math.IsNaN)
	if len(known) == 0 {
		return name
	}
	text := func(v float64) string { return strconv.FormatFloat(v, 'g', 4, 64) }
	if t.dates(col.Name) {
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
		out = fmt.Sprintf("%s, which is 1 in %.0f %%", name, 100*ones/float64(len(known)))
	}
	if missing := len(x) - len(known); missing > 0 {
		out += fmt.Sprintf(" (%d missing)", missing)
	}
	return out
}

// repeat says how to get the same draws again.
func (p *reportPage) repeat() []report.Block {
	run := p.draws.Run()
	line, place := p.again(run, p.at.dir), "These commands make the same draws again, and the page:"
	if !run.Program.BuiltIn && run.Program.ImportPath != "" {
		place = fmt.Sprintf("In the folder of the program %s these commands make the same draws again, and the page:", run.Program.ImportPath)
	}
	if run.TimingDependent {
		place = "The clock had a say in this run, so that these commands make other draws, which should say the same:"
	}
	rows := [][]string{{"version of drey", cmp.Or(run.Versions.Drey, "unknown")}}
	texts := plan.FlagValues(run.Settings)
	for _, d := range settings.All() {
		if value := texts[d.Name]; run.Settings.Has(&d) && value != "" && value != "null" {
			rows = append(rows, []string{d.Name, value})
		}
	}
	for _, f := range run.Files {
		if f.Name == store.DataFile {
			rows = append(rows, []string{"SHA-256 of the data", f.SHA256})
		}
	}
	return []report.Block{{Text: place}, {Code: line + "\n" + "drey report result"},
		{Fold: "All settings", Folded: []report.Block{{Table: &report.Table{Header: []string{"setting", "value"}, Rows: rows}}}}}
}
