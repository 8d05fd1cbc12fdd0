package predict

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Complete are the rows of a table that have all predictors of a formula. The zero value stands for all rows.
type Complete struct {
	Rows    []int    // their indices
	Of      int      // rows of the table
	Missing []string // the columns in which the other rows have missing values
}

// CompleteCases returns the rows of a table that a formula's model can predict. As in the fit, rows with a missing
// predictor are dropped. Columns that only say how rows were observed, such as weights, are dropped instead if they
// have missing values.
func CompleteCases(m *model.Model, table model.Data) (model.Data, Complete, error) {
	var c Complete
	var keep []bool
	data := formula.WithVectors(table.Plain())
	for _, name := range slices.Sorted(maps.Keys(data)) {
		a, ok := withGaps(data[name])
		if !ok || len(a.Shape) != 1 {
			continue
		}
		i := slices.IndexFunc(m.Columns, func(c model.Column) bool { return formula.NormalisedName(c.Name) == formula.NormalisedName(name) })
		switch {
		case i < 0 || (!m.Partly() && slices.ContainsFunc(fitted.Values(m.Columns[i]), math.IsNaN)): // the model imputes it
		case !slices.Contains(m.Terms, m.Columns[i].Name):
			delete(data, name)
		case keep == nil || len(keep) == a.Shape[0]:
			if keep == nil {
				keep = slices.Repeat([]bool{true}, a.Shape[0])
			}
			if data[name] = a; dropMissing(a, m.Columns[i].Groups, keep) {
				c.Missing = append(c.Missing, name)
			}
		}
	}
	if c.Missing == nil {
		return data, c, nil
	}
	for row, kept := range keep {
		if kept {
			c.Rows = append(c.Rows, row)
		}
	}
	if c.Of = len(keep); c.Rows == nil {
		err := fmt.Errorf("no row to predict has a value in %s, which the formula needs", strings.Join(c.Missing, " and "))
		if _, why := m.WithRows(table, true); why != nil { // the formula knows what it needs the column for
			err = fmt.Errorf("%w: %w", err, why)
		}
		return nil, c, err
	}
	for name, x := range data {
		if a, ok := x.(dataset.Array); ok {
			data[name] = c.take(a)
		} else if gaps, ok := x.(*dataset.MissingError); ok {
			data[name] = &dataset.MissingError{Err: gaps.Err, Known: c.take(gaps.Known)}
		}
	}
	return data, c, nil
}

// withGaps returns a column if it has missing values: empty cells of a file, or NaN in an array.
func withGaps(column any) (dataset.Array, bool) {
	gaps := new(dataset.MissingError)
	if err, _ := column.(error); errors.As(err, &gaps) {
		return gaps.Known, true
	}
	a, _ := column.(dataset.Array)
	return a, slices.ContainsFunc(a.F64, math.IsNaN)
}

// dropMissing clears the rows in which a column has no value, and reports whether there are any. A code for missing
// values, such as ".", is a value if the run has a level of that name.
func dropMissing(a dataset.Array, levels []string, keep []bool) (found bool) {
	for row := range keep {
		missing := a.F64 != nil && math.IsNaN(a.F64[row]) || a.Text != nil && a.Text[row] == ""
		if missing && (a.Called == nil || !slices.Contains(levels, a.Called[row])) {
			keep[row], found = false, true
		}
	}
	return found
}

// take returns the complete rows of a column.
func (c Complete) take(a dataset.Array) dataset.Array {
	if !slices.Equal(a.Shape, []int{c.Of}) {
		return a
	}
	a.F64, a.I64, a.Bool = pick(a.F64, c.Rows), pick(a.I64, c.Rows), pick(a.Bool, c.Rows)
	a.Text, a.Called, a.Shape = pick(a.Text, c.Rows), pick(a.Called, c.Rows), []int{len(c.Rows)}
	if spelled := a.Spelled; spelled != nil {
		a.Spelled = func() ([]string, error) {
			all, err := spelled()
			return pick(all, c.Rows), err
		}
	}
	if place := a.Place; place != nil {
		a.Place = func(i int) string { return place(c.Rows[i]) }
	}
	return a
}

func pick[T any](x []T, rows []int) (out []T) {
	for i := 0; i < len(rows) && x != nil; i++ {
		out = append(out, x[rows[i]])
	}
	return out
}

// label gives predictions the indices that their rows have in the table, so that they can be joined with it.
func (c Complete) label(sites []store.Site) {
	labels := make([]string, len(c.Rows))
	for i, row := range c.Rows {
		labels[i] = strconv.Itoa(row)
	}
	for i, s := range sites {
		if c.Rows != nil && s.Kind == store.Predictive && len(s.Dims) > 0 && s.Shape[0] == len(labels) {
			sites[i].Coords = map[string][]string{}
			maps.Copy(sites[i].Coords, s.Coords)
			sites[i].Coords[s.Dims[0]] = labels
		}
	}
}
