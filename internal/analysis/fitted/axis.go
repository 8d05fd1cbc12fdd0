package fitted

import (
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
)

// A column of the data as the x axis of a plot, or the time axis of a forecast.

// RowNumber names the row index, counted from 0, unless the data have a column of that name.
const RowNumber = "row"

// IsRowNumber reports whether name stands for the row index.
func (t *Table) IsRowNumber(name string) bool { return name == RowNumber && t.Columns.Get(name) == nil }

// Axis returns a column's value in each row, in the units of the data; dates are days since 1970. A column of a matrix
// is named as x[1], or by its label.
func (t *Table) Axis(name string) ([]float64, error) {
	if t.IsRowNumber(name) && len(t.Columns) > 0 && len(t.Columns[0].Shape) > 0 {
		index := make([]float64, t.Columns[0].Shape[0])
		for i := range index {
			index[i] = float64(i)
		}
		return index, nil
	}
	col, k, err := t.Find(name)
	if err != nil {
		return nil, err
	}
	values, err := col.Float64s()
	if err != nil {
		return nil, Invalidf("--x: %w", err)
	}
	if transform := TransformOf(col); transform != nil {
		if values, _ = Untransformed(col, transform); values == nil || transform.Date {
			values = Original(col)
		}
	}
	if len(values) == 0 {
		return nil, Invalidf("--x: %s has no rows", name)
	}
	if len(col.Shape) == 1 {
		return values, nil
	}
	var out []float64
	for i := k; i < len(values); i += col.Shape[1] {
		out = append(out, values[i])
	}
	return out, nil
}

// Find returns the vector that a name stands for: col itself, or column k of the matrix col.
func (t *Table) Find(name string) (col *datafile.Column, k int, err error) {
	if col = t.Columns.Get(name); col != nil {
		if len(col.Shape) != 1 {
			return nil, 0, Invalidf("--x: %s is an array of shape %v: name one column of it, as in '%[1]s[0]'", name, col.Shape)
		}
		return col, 0, nil
	}
	if col, k = t.findLabel(name); col != nil {
		return col, k, nil
	}
	known := strings.Join(t.Columns.Names(), ", ")
	matrix, index, ok := strings.Cut(strings.TrimSuffix(name, "]"), "[")
	if !ok {
		return nil, 0, Invalidf("--x: no parameter or data column is named %q (parameters: %s; columns: %s)",
			name, SiteList(t.Info), known)
	}
	col = t.Columns.Get(matrix)
	if k, err = strconv.Atoi(index); err != nil || col == nil || len(col.Shape) != 2 {
		return nil, 0, Invalidf("--x: the data have no column %q (columns: %s)", name, known)
	}
	if k < 0 || k >= col.Shape[1] {
		return nil, 0, Invalidf("--x: the columns of %s are numbered 0 to %d", matrix, col.Shape[1]-1)
	}
	return col, k, nil
}

// findLabel finds a matrix column by its label, spend or x[spend]. Labels come from a plate with the matrix's name.
func (t *Table) findLabel(name string) (*datafile.Column, int) {
	for i := range t.Columns {
		col := &t.Columns[i]
		for _, site := range t.Info.Schema.Sites {
			labels := site.Coords[col.Name]
			k := slices.IndexFunc(labels, func(label string) bool { return label == name || col.Name+"["+label+"]" == name })
			if k >= 0 && len(col.Shape) == 2 && col.Shape[1] == len(labels) {
				return col, k
			}
		}
	}
	return nil, 0
}

// SiteList lists the sites of a run, for messages.
func SiteList(run *store.Run) string {
	return strings.Join(Texts(len(run.Schema.Sites), func(i int) string { return run.Schema.Sites[i].Name }), ", ")
}
