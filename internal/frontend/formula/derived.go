package formula

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// derived returns a column that is computed from others, adding it to the model frame on first use. derive computes
// it for rows in memory, and inTable says how a survey does.
func (t *modelFrame) derived(field dataset.Field, derive func(model.Data) (dataset.Array, bool), inTable func() derivation) *column {
	if c := t.column(field.Name); c != nil {
		return c
	}
	c := &column{field: field, derive: derive}
	if t.table != nil {
		t.deriveInTable(c, inTable())
		t.columns = append(t.columns, c)
		return c
	}
	c.data, _ = derive(t.data())
	if x, ok := t.stored[field.Name]; ok && field.Kind == dataset.Groups {
		if a, err := toArray(field.Name, x); err == nil {
			c.data = a
		}
	}
	c.data.Place = t.columns[0].data.Place
	bind([]*column{c}, tensor.F64)
	t.columns = append(t.columns, c)
	return c
}

func (t *modelFrame) data() model.Data {
	data := model.Data{}
	for _, c := range t.columns {
		data[c.field.Name] = c.data
	}
	return data
}

// complete prepares new data for prediction. It adds the derived columns, and fills in those that only describe how the
// fitted rows were observed, such as weights. Missing values are reported later, when the columns are bound.
func (t *modelFrame) complete(rows model.Data) (model.Data, error) {
	rows = WithVectors(rows)
	n := 0
	for _, c := range t.columns {
		x, ok := lookUp(rows, c.field.Name)
		if c.trials != "" && (!ok || allMissing(c.field.Name, x)) {
			return nil, fmt.Errorf("the rows to predict have no values of %s, and their numbers of trials are %s: give any values that add up to "+
				"the trials, such as 0 successes", c.field.Name, c.trials)
		}
		if c.needed && !ok {
			return nil, fmt.Errorf("the rows to predict have no column %q, which the formula needs%s", c.field.Name,
				didYouMean(c.field.Name, rows))
		}
		if a, err := toArray(c.field.Name, x); ok && err == nil && len(a.Shape) == 1 {
			n = a.Shape[0]
		}
	}
	for _, c := range t.columns {
		if _, there := lookUp(rows, c.field.Name); c.derive != nil {
			if a, ok := c.derive(rows); ok {
				rows[c.field.Name] = a
			}
		} else if !there && !c.field.Optional && n > 0 {
			rows[c.field.Name] = c.data.Select(make([]int, n))
		}
	}
	for _, c := range t.columns {
		if unknown := c.unknownAreas(rows); unknown != nil {
			return nil, fmt.Errorf("%s, and fit the model again: an area needs no rows for that", c.graph.lacks(c, unknown))
		}
	}
	for _, check := range t.checks {
		if err := check(rows); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// evaluator returns a function that evaluates an expression without parameters on any rows, after applying round to
// their values. It reports false if a column is missing or unusable.
func (t *modelFrame) evaluator(e expr, round func(float64) float64) func(model.Data) ([]float64, bool) {
	sources, origins := leaves[columnRef](e), map[*column]float64{}
	for _, ref := range sources {
		if c := ref.column; c.field.Scaling.Date && t.table != nil {
			origins[c] = c.transform.Back(0, 0)
		} else if c.field.Scaling.Date { // all dates count from the first one in the model frame
			days, _ := bindColumn(t.data(), c.field)
			origins[c] = days.Done.Back(0, days.F64[0]) - c.numbers[0]
		}
	}
	return func(data model.Data) ([]float64, bool) {
		numbers, rows := map[*column][]float64{}, 0
		for _, ref := range sources {
			c := ref.column
			a, ok := c.boundIn(data)
			if !ok || rows > 0 && a.Shape[0] != rows {
				return nil, false
			}
			rows, numbers[c] = a.Shape[0], slices.Clone(floats(a))
			for i, x := range numbers[c] {
				if c.field.Scaling.Date {
					x = a.Done.Back(0, x) - origins[c]
				}
				numbers[c][i] = round(x)
			}
		}
		if rows == 0 {
			return nil, false
		}
		return evalRows(e, rows, func(c *column) []float64 { return numbers[c] }), true
	}
}

// allMissing reports whether a column is missing in every row.
func allMissing(name string, x any) bool {
	a, err := toArray(name, x)
	if err != nil || len(a.Shape) != 1 || a.Shape[0] == 0 {
		return false
	}
	present := slices.Repeat([]bool{true}, a.Shape[0])
	a.MarkMissing(present)
	return !slices.Contains(present, true)
}

// bindColumn returns a column of data, converted as the field specifies.
func bindColumn(data model.Data, field dataset.Field) (dataset.Array, bool) {
	x, ok := lookUp(data, field.Name)
	if !ok {
		return dataset.Array{}, false
	}
	bound, err := dataset.Bind([]dataset.Field{field}, model.Data{field.Name: x}, tensor.F64)
	if err != nil || len(bound.Columns[0].Shape) != 1 {
		return dataset.Array{}, false
	}
	return bound.Columns[0].Values(), true
}

// interaction returns a function that derives a factor from the combined levels of some columns: Graz:1a.
func (t *modelFrame) interaction(names []string) func(model.Data) (dataset.Array, bool) {
	return func(data model.Data) (out dataset.Array, ok bool) {
		for k, name := range names {
			a, ok := t.column(name).groupsIn(data)
			if !ok || k > 0 && len(a.I64) != len(out.Text) {
				return out, false
			}
			if len(names) == 1 { // a numeric column keeps its numeric order
				return bindColumn(data, dataset.Field{Name: name})
			}
			if k == 0 {
				out = dataset.Array{Shape: a.Shape, Text: make([]string, len(a.I64))}
			}
			for i, code := range a.I64 {
				if k > 0 {
					out.Text[i] += ":"
				}
				out.Text[i] += a.Groups[code]
			}
		}
		return out, true
	}
}
