package cli

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// effects are what is expected at the places of a grid.
type effects struct {
	grid
	*predict.Effects
	model plan.Model
	prob  float64
}

// name says what an outcome is: orders, log(sales), P(taste = good).
func (e *effects) name(o predict.Outcome) string {
	i := slices.IndexFunc(e.model.Columns, func(c model.Column) bool { return c.Name == o.Column })
	if i < 0 {
		return o.Column
	}
	switch c := e.model.Columns[i]; {
	case c.Groups != nil && o.Category < 0:
		return fmt.Sprintf("P(%s = %s)", o.Column, c.Groups[1])
	case c.Groups != nil:
		return fmt.Sprintf("P(%s = %s)", o.Column, c.Groups[o.Category])
	case c.Transform != nil && c.Transform.Log:
		return "log(" + o.Column + ")"
	}
	return o.Column
}

// block returns the draws for the k-th value of by.
func (e *effects) block(o predict.Outcome, k int) [][][]float64 {
	n := len(o.Draws) / len(e.by.values)
	return o.Draws[k*n:][:n]
}

// interval returns the mean of draws with its interval; less is taken from each first, unless it is nil.
func (e *effects) interval(draws, less [][]float64) plot.Interval {
	var all []float64
	sum := 0.0
	for c, chain := range draws {
		for t, x := range chain {
			if less != nil {
				x -= less[c][t]
			}
			all, sum = append(all, x), sum+x
		}
	}
	one := [][]float64{all}
	return plot.Interval{Low: diag.Quantile(one, (1-e.prob)/2), Middle: sum / float64(len(all)), High: diag.Quantile(one, (1+e.prob)/2), Observed: math.NaN()}
}

// figures writes an interval to a hundredth of its width, or with all digits.
func figures(i plot.Interval, all bool) (out []string) {
	places := 3
	if width := i.High - i.Low; width > 0 && !math.IsInf(width, 0) {
		places = min(max(0, 1-int(math.Floor(math.Log10(width/3)))), 12)
	}
	for _, x := range []float64{i.Middle, i.Low, i.High} {
		if all {
			out = append(out, strconv.FormatFloat(x, 'g', -1, 64))
		} else {
			out = append(out, strconv.FormatFloat(x, 'f', places, 64))
		}
	}
	return out
}

// table returns the heads and the rows of an outcome: what is expected at each value, and the change from the first one.
func (e *effects) table(o predict.Outcome, exact bool) (rows [][]string) {
	low, high := fmt.Sprintf("q%.4g", 50*(1-e.prob)), fmt.Sprintf("q%.4g", 50*(1+e.prob))
	rows = [][]string{{e.by.Name, e.of.Name, "mean", low, high, "change", low, high}}
	if exact {
		rows[0][6], rows[0][7] = "change_"+low, "change_"+high
	}
	for k, by := range e.by.values {
		draws := e.block(o, k)
		for i, x := range e.of.values {
			change := make([]string, 3)
			if i > 0 {
				change = figures(e.interval(draws[i], draws[0]), exact)
			}
			rows = append(rows, slices.Concat([]string{e.by.label(by), e.of.label(x)}, figures(e.interval(draws[i], nil), exact), change))
		}
	}
	if e.by.Name == "" {
		for i := range rows {
			rows[i] = rows[i][1:]
		}
	}
	return rows
}

// text writes an outcome for people.
func (e *effects) text(w *strings.Builder, o predict.Outcome) error {
	if e.unaffected(o) {
		if o.Category <= 0 {
			w.WriteString(screen.Printable(e.noEffect(o)) + "\n\n")
		}
		return nil
	}
	rows := e.table(o, false)
	columns := make([]column, len(rows[0]))
	for k, head := range rows[0] {
		columns[k] = column{name: screen.Printable(head), right: k >= len(columns)-6}
		for _, row := range rows[1:] {
			columns[k].cells = append(columns[k].cells, screen.Printable(row[k]))
		}
		if columns[k].right {
			columns[k].name = "  " + columns[k].name
		}
	}
	fmt.Fprintf(w, "%s\n", screen.Printable(e.name(o)))
	var table strings.Builder
	if err := printTable(&table, columns, 0); err != nil {
		return err
	}
	w.WriteString(table.String())
	for k, by := range e.by.values {
		if e.step == 0 {
			break
		}
		draws, where, more := e.block(o, k), "", fmt.Sprintf("%g more of %s", e.step, e.of.Name)
		if e.by.Name != "" {
			where = fmt.Sprintf(" where %s is %s", e.by.Name, e.by.label(by))
		}
		if e.of.isDate() {
			more = "A day later"
		}
		x := figures(e.interval(draws[len(draws)-1], draws[len(draws)-2]), false)
		fmt.Fprintf(w, "%s\n", screen.Printable(fmt.Sprintf("%s changes it by %s (%s to %s)%s.", more, x[0], x[1], x[2], where)))
	}
	w.WriteString("\n")
	return nil
}

// picture has a curve, or intervals, for each outcome and each value of by.
func (e *effects) picture() canvas.Picture {
	places, first := e.of.values, 0
	across := plot.Across{Name: e.of.Name, Dates: e.of.isDate()}
	if e.curve != nil {
		places, first = e.curve, len(e.of.values)
	} else if e.of.Groups != nil {
		places = nil
		for i, x := range e.of.values {
			places, across.Groups = append(places, float64(i)), append(across.Groups, e.of.label(x))
		}
	}
	var all []plot.Series
	var sites []string
	for _, o := range e.Outcomes {
		sites = append(sites, o.Column)
		for k, by := range e.by.values {
			s := plot.Series{Name: e.name(o), X: places}
			if e.by.Name != "" && len(e.Outcomes) == 1 {
				s.Name = e.by.Name + " " + e.by.label(by)
			} else if e.by.Name != "" {
				s.Name += ", " + e.by.label(by)
			}
			for _, draws := range e.block(o, k)[first:][:len(places)] {
				s.Points = append(s.Points, e.interval(draws, nil))
			}
			all = append(all, s)
		}
	}
	title := strings.Join(slices.Compact(sites), ", ")
	if len(e.Outcomes) == 1 {
		title = e.name(e.Outcomes[0])
	}
	average := map[string]string{
		noGroups: "on average", populationLevel: "population level", fittedGroups: "fitted groups", namedGroups: "named groups",
	}[e.level()]
	return plot.Curves(across, fmt.Sprintf("%s, %s, with %.4g %% intervals", title, average, 100*e.prob), all)
}

// csv writes the tables of all outcomes as one.
func (e *effects) csv(w io.Writer) error {
	for k, o := range e.Outcomes {
		for i, row := range e.table(o, true) {
			if i == 0 && k > 0 {
				continue
			}
			row = slices.Insert(row, 0, map[bool]string{true: "outcome", false: e.name(o)}[i == 0])
			for j := range row[:len(row)-6] {
				if _, err := strconv.ParseFloat(row[j], 64); err != nil {
					row[j] = store.CSVCell(row[j])
				}
			}
			if level := e.level(); level != noGroups {
				row = append(row, map[bool]string{true: "groups", false: level}[i == 0])
			}
			if _, err := io.WriteString(w, strings.Join(row, ",")+"\n"); err != nil {
				return err
			}
		}
	}
	return nil
}

// showEffects prints the tables, and writes a file or, on a terminal, the picture.
func (c *command) showEffects(e effects, f effectFlags, table bool) error {
	if err := e.print(c.Out, f.json); err != nil {
		return err
	}
	switch {
	case table:
		return export.WriteFile(f.file.to, e.csv)
	case f.file.to != "" || !f.json && lineLength(c.Out) > 0:
		return c.writePicture(e.picture(), f.file)
	}
	return nil
}

func (e *effects) print(w io.Writer, asJSON bool) error {
	if asJSON {
		return jsonLine(w, e.json())
	}
	var b strings.Builder
	for _, o := range e.Outcomes {
		if err := e.text(&b, o); err != nil {
			return err
		}
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return err
	}
	for _, sentence := range e.method() {
		if err := say(w, screen.Printable(sentence)+"\n"); err != nil {
			return err
		}
	}
	return nil
}
