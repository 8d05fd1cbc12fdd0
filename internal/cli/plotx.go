package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// rowNumber stands for the number of a row, from 0, where the data have no such column.
const rowNumber = "row"

// placesOf returns a column of the data, or one of a matrix: x[1], or spend where the matrix has names.
func placesOf(columns datafile.Columns, name string, run *store.Run) ([]float64, error) {
	if name == rowNumber && columns.Get(name) == nil && len(columns) > 0 && len(columns[0].Shape) > 0 {
		out := make([]float64, columns[0].Shape[0])
		for i := range out {
			out[i] = float64(i)
		}
		return out, nil
	}
	col, k, err := placeColumn(columns, name, run)
	if err != nil {
		return nil, err
	}
	values, err := col.Float64s()
	if err != nil {
		return nil, usage("--x: %w", err)
	}
	if done, err := model.ParseTransform(col.Done); err == nil && done != nil {
		if original, _ := fitted.Untransformed(col, done); original != nil {
			values = original
		}
	}
	if len(values) == 0 {
		return nil, usage("--x: %s has no rows", name)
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

// placeColumn finds what a name means: a column, or the k-th of a matrix.
func placeColumn(columns datafile.Columns, name string, run *store.Run) (col *datafile.Column, k int, err error) {
	if col = columns.Get(name); col != nil {
		if len(col.Shape) != 1 {
			return nil, 0, usage("--x: %s is an array of shape %v: name one column of it, as in '%[1]s[0]'", name, col.Shape)
		}
		return col, 0, nil
	}
	if col, k = namedColumn(columns, name, run); col != nil {
		return col, k, nil
	}
	before, index, ok := strings.Cut(strings.TrimSuffix(name, "]"), "[")
	if !ok {
		return nil, 0, usage("--x: the run has no parameter %q, nor its data a column of that name (parameters: %s; columns: %s)", name, strings.Join(siteNames(run), ", "), strings.Join(columns.Names(), ", "))
	}
	col = columns.Get(before)
	if k, err = strconv.Atoi(index); err != nil || col == nil || len(col.Shape) != 2 {
		return nil, 0, usage("--x: the data have no column %q (columns: %s)", name, strings.Join(columns.Names(), ", "))
	}
	if k < 0 || k >= col.Shape[1] {
		return nil, 0, usage("--x: %s has %s, counted from 0", before, summary.Count(col.Shape[1], "column"))
	}
	return col, k, nil
}

// namedColumn finds a column of a matrix by the name that it has where a plate is called as the matrix: spend, or x[spend].
func namedColumn(columns datafile.Columns, name string, run *store.Run) (*datafile.Column, int) {
	for i := range columns {
		col := &columns[i]
		for _, site := range run.Schema.Sites {
			labels := site.Coords[col.Name]
			k := slices.IndexFunc(labels, func(label string) bool { return label == name || col.Name+"["+label+"]" == name })
			if k >= 0 && len(col.Shape) == 2 && col.Shape[1] == len(labels) {
				return col, k
			}
		}
	}
	return nil, 0
}
