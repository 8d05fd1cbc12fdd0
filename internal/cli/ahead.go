package cli

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/store"
)

// continued writes a file of the rows that follow those of a run: so many steps of each series. remove removes it.
func (c *command) continued(at place, steps int) (path string, remove func() error, err error) {
	t, err := c.tableOf(at)
	if err != nil {
		return "", nil, err
	}
	columns, rows, err := t.after(steps)
	if err != nil {
		return "", nil, err
	}
	dir, remove, err := c.scratch.directory("drey-ahead-")
	if err != nil {
		return "", nil, fmt.Errorf("a directory for the rows ahead: %w", err)
	}
	path = filepath.Join(dir, "ahead.csv")
	return path, remove, export.WriteFile(path, func(w io.Writer) error { _, err := io.WriteString(w, csvOf(columns, rows)); return err })
}

// after returns the rows that follow those of the table.
func (t table) after(steps int) (out []column, rows int, err error) {
	x, err := t.time("")
	if err != nil {
		return nil, 0, err
	}
	places, err := t.places(x)
	if err != nil {
		return nil, 0, err
	}
	series := t.series(places)
	last := slices.Max(places)
	for name, of := range series { // one that has ended doesn't go on
		if places[of[len(of)-1]] < last {
			delete(series, name)
		}
	}
	later := next(places, t.dates(x), steps)
	ordered := names(series)
	for i := range t.columns {
		col := &t.columns[i]
		if len(col.Shape) == 0 || col.Shape[0] != len(places) || col.Partial != nil || fitted.IsObserved(col, t.observed) {
			continue // what stays as it is, and what is to be predicted
		}
		c := column{name: store.CSVCell(col.Name)}
		for k, name := range ordered {
			var cells []string
			switch {
			case col.Name == x:
				cells = fitted.Texts(steps, func(i int) string { return placeText(later[i], t.dates(x)) })
			case len(col.Shape) == 1:
				cells = goesOn(col, series[name], t.dates(col.Name), steps)
			}
			if cells == nil {
				return nil, 0, usage("--ahead: nobody knows what %s will be: give the later rows with --data FILE", col.Name)
			}
			if k == 0 {
				c.cells = make([]string, steps*len(ordered))
			}
			for i, cell := range cells { // step by step, as data are
				c.cells[i*len(ordered)+k] = cell
			}
		}
		out = append(out, c)
	}
	if len(out) == 0 {
		return nil, 0, usage("--ahead: the model has no column but what it predicts, so that nothing tells it of later rows: give it one, such as the year")
	}
	return out, steps * len(ordered), nil
}

func placeText(x float64, date bool) string {
	if date {
		return dates.Text(x)
	}
	return strconv.FormatFloat(x, 'g', 15, 64) // without what adding up rounds
}

// next returns the places that follow those of a table, with the usual step between them.
func next(places []float64, date bool, steps int) []float64 {
	x := slices.Clone(places)
	slices.Sort(x)
	x = slices.Compact(x)
	var gaps []float64
	for i := 1; i < len(x); i++ {
		gaps = append(gaps, x[i]-x[i-1])
	}
	step := 1.0
	if len(gaps) > 0 {
		slices.Sort(gaps)
		step = gaps[len(gaps)/2]
	}
	last := x[len(x)-1]
	if date && step >= 28 {
		return laterMonths(x, step, steps)
	}
	known := map[int]bool{}
	for _, day := range x {
		known[weekday(day)] = true
	}
	daily := date && step == 1 && len(x) >= 10
	var out []float64
	for len(out) < steps {
		last += step
		if !daily || known[weekday(last)] { // a shop may be closed on Sundays
			out = append(out, last)
		}
	}
	return out
}

// weekday counts from Thursday, which 1 January 1970 was.
func weekday(day float64) int { return int(math.Mod(math.Mod(math.Floor(day), 7)+7, 7)) }

// laterMonths returns the same day of later months, or their last one where that is what the dates are.
func laterMonths(x []float64, step float64, steps int) []float64 {
	const month = 30.44 // days, in the mean
	every := max(1, int(math.Round(step/month)))
	at := func(day float64) time.Time { return time.Unix(int64(day*86400), 0).UTC() }
	ends := !slices.ContainsFunc(x, func(day float64) bool { return at(day+1).Day() != 1 })
	first := at(x[len(x)-1])
	if ends {
		first = at(x[len(x)-1] + 1)
	}
	out := make([]float64, steps)
	for i := range out {
		day := time.Date(first.Year(), first.Month()+time.Month(every*(i+1)), 1, 0, 0, 0, 0, time.UTC)
		if !ends {
			day = time.Date(day.Year(), day.Month(), min(first.Day(), day.AddDate(0, 1, -1).Day()), first.Hour(), first.Minute(), 0, 0, time.UTC)
		}
		out[i] = float64(day.Unix()) / 86400
		if ends {
			out[i]--
		}
	}
	return out
}

// goesOn returns what follows some rows of a column: numbers with the same step between them, or what comes again and again, such as the days of a
// week. Nil: neither.
func goesOn(col *datafile.Column, rows []int, date bool, steps int) []string {
	all := given(datafile.Columns{*col}, col.Shape[0])
	if len(all) == 0 {
		return nil
	}
	words := fitted.Texts(len(rows), func(i int) string { return all[0].cells[rows[i]] })
	for period := 1; 2*period <= len(words) || period == 1; period++ {
		if again(words, period) {
			return fitted.Texts(steps, func(i int) string { return words[len(words)-period+i%period] })
		}
	}
	if col.Groups != nil || len(rows) < 3 {
		return nil
	}
	x := fitted.Original(col)
	last := x[rows[len(rows)-1]]
	step := last - x[rows[len(rows)-2]]
	for i := 1; i < len(rows); i++ {
		if math.Abs(x[rows[i]]-x[rows[i-1]]-step) > 1e-9*math.Max(math.Abs(last), math.Abs(step)) {
			return nil
		}
	}
	return fitted.Texts(steps, func(i int) string { return placeText(last+step*float64(i+1), date) })
}

// again reports whether words repeat after so many.
func again(words []string, period int) bool {
	for i := period; i < len(words); i++ {
		if words[i] != words[i-period] {
			return false
		}
	}
	return true
}
