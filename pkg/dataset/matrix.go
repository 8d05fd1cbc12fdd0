package dataset

import (
	"fmt"
	"maps"
	"math"
	"slices"
)

// wanted returns the names of the columns that fields need. A matrix field needs its component columns, unless the data
// contain the matrix itself.
func wanted(fields []Field, data Data) []string {
	var names []string
	for _, f := range fields {
		if f.Columns == nil || given(data, f.Name) != "" {
			names = append(names, f.Name)
			continue
		}
		for _, c := range f.Columns {
			if !slices.Contains(names, c) {
				names = append(names, c)
			}
		}
	}
	return names
}

// given returns the data's name for a column, ignoring case and word separators, or "".
func given(data Data, column string) string {
	if _, ok := data[column]; ok {
		return column
	}
	for name := range data {
		if sameName(name, column) {
			return name
		}
	}
	return ""
}

// missing returns the names of the columns that the field needs and data don't have.
func (f *Field) missing(data Data) []string {
	if _, ok := data[f.Name]; ok {
		return nil
	}
	if f.Columns == nil {
		return []string{f.Name}
	}
	return slices.DeleteFunc(slices.Clone(f.Columns), func(name string) bool { return data[name] != nil })
}

// matrices returns the fields that combine columns into a matrix.
func matrices(fields []Field) []Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return f.Columns == nil })
}

// each returns the field for one component column of a matrix.
func (f *Field) each(name string) *Field {
	return &Field{Name: name, Kind: f.Kind, Missing: f.Missing, Tagged: f.Tagged}
}

// joined returns data with the matrix added, if all its columns are present.
func (f *Field) joined(data Data) Data {
	if given(data, f.Name) != "" {
		return data
	}
	columns := make([]any, len(f.Columns))
	for i, name := range f.Columns {
		column := given(data, name)
		if column == "" {
			return data
		}
		columns[i] = data[column]
	}
	out := maps.Clone(data)
	out[f.Name] = f.of(columns)
	return out
}

// padded adds all-missing columns for the absent components of a Partial matrix, if at least one component is present.
func (f *Field) padded(data Data) Data {
	if f.Kind != Partial || given(data, f.Name) != "" {
		return data
	}
	rows := -1
	var lacking []string
	for _, name := range f.Columns {
		if column := given(data, name); column == "" {
			lacking = append(lacking, name)
		} else if r, _, err := f.each(name).read(data[column]); err == nil && len(r.shape) == 1 {
			rows = r.shape[0]
		}
	}
	if rows < 0 || len(lacking) == 0 {
		return data
	}
	out := maps.Clone(data)
	for _, name := range lacking {
		out[name] = Array{Shape: []int{rows}, F64: slices.Repeat([]float64{math.NaN()}, rows)}
	}
	return out
}

// of returns the matrix of the given columns, or an error for an invalid one.
func (f *Field) of(columns []any) any {
	parts := make([]*raw, len(columns))
	for i, x := range columns {
		r, _, err := f.each(f.Columns[i]).read(x)
		if err == nil && (len(r.shape) != 1 || r.shape[0] != parts[0].rows(r)) {
			err = fmt.Errorf("data %q have the shape %v, want a number a row, as many as %q", f.Columns[i], r.shape, f.Columns[0])
		}
		if err != nil {
			return err
		}
		parts[i] = r
	}
	k := len(parts)
	out := Array{Shape: []int{parts[0].shape[0], k}, F64: make([]float64, k*parts[0].shape[0])}
	for i := range out.F64 {
		out.F64[i] = parts[i%k].at(i / k)
	}
	out.Place = func(i int) string { return parts[i%k].where(f.Columns[i%k], i/k) }
	return out
}

// rows returns the length of r, or of other if r is nil.
func (r *raw) rows(other *raw) int {
	if r == nil {
		r = other
	}
	if len(r.shape) == 0 {
		return -1
	}
	return r.shape[0]
}

// has reports whether a data column is a component of the matrix.
func (f *Field) has(name string) bool {
	return slices.ContainsFunc(f.Columns, func(c string) bool { return sameName(c, name) })
}
