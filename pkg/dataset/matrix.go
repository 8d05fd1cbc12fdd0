package dataset

import (
	"fmt"
	"maps"
	"math"
	"slices"
)

// wanted returns the names of the columns that fields need: those that stand in a matrix in its place, unless the data have it whole.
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

// given returns the name that data have for a column, which may be written otherwise, or "".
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

// matrices returns the fields whose columns stand beside each other.
func matrices(fields []Field) []Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return f.Columns == nil })
}

// each returns the field that a column of a matrix would have by itself.
func (f *Field) each(name string) *Field {
	return &Field{Name: name, Kind: f.Kind, Missing: f.Missing, Tagged: f.Tagged}
}

// joined returns data with the matrix in the place of its columns, if they are all there.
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

// padded returns data with empty columns for those that they lack of a matrix whose elements may be missing, if they have any of it.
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

// of returns the matrix of these columns, or an error that says what is wrong with one.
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

// rows returns the length of a column, that of other for the first one.
func (r *raw) rows(other *raw) int {
	if r == nil {
		r = other
	}
	if len(r.shape) == 0 {
		return -1
	}
	return r.shape[0]
}

// has reports whether a column of data stands in the matrix.
func (f *Field) has(name string) bool {
	return slices.ContainsFunc(f.Columns, func(c string) bool { return sameName(c, name) })
}
