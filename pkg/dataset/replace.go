package dataset

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Replace returns columns with the values in data substituted; given names the columns that may be replaced. Shapes and
// dtypes must not change. A column for which indexes returns true must stay within its original range, since an
// out-of-range lookup would silently take the last element. The error joins all problems.
func Replace(columns []Column, given []string, data Data, indexes func(i int) bool) (replaced []Column, notes []string, err error) {
	data, notes, problems := matchNames(given, data)
	if len(notes) > 0 && len(data) < len(given) {
		kept := slices.DeleteFunc(slices.Clone(given), func(name string) bool { _, ok := data[name]; return ok })
		notes = append(notes, "columns that keep the data of the program file: "+strings.Join(kept, ", "))
	}
	replaced = slices.Clone(columns)
	for _, name := range slices.Sorted(maps.Keys(data)) {
		i := slices.IndexFunc(columns, func(c Column) bool { return c.Name == name })
		c, err := columns[i].with(data[name], func() bool { return indexes(i) })
		problems = append(problems, err)
		replaced[i] = c
	}
	return replaced, notes, errors.Join(problems...)
}

// with returns the column with the elements of x.
func (c Column) with(x any, indexes func() bool) (Column, error) {
	r, err := readRaw(c.Name, x)
	if err != nil {
		return Column{}, err
	}
	if !slices.Equal(r.shape, c.Shape) {
		return Column{}, fmt.Errorf("data %q has shape %v, want %v: the programs are made for it; export the model anew for other shapes", c.Name, r.shape, c.Shape)
	}
	had := c.Array().Float64s()
	out, err := encoder{name: c.Name, dtype: c.DType, infinite: true, missing: slices.ContainsFunc(had, math.IsNaN)}.column(r)
	if err != nil || c.DType.IsFloat() || c.DType == tensor.Bool || !indexes() {
		return out, err
	}
	low, high := slices.Min(had), slices.Max(had)
	for e := range r.size() {
		if x := r.at(e); x < low || x > high {
			return out, fmt.Errorf("data %q: %s = %v is outside %v … %v, the range of the data that the model was exported with, and indices depend on it", c.Name, r.where(c.Name, e), x, low, high)
		}
	}
	return out, nil
}
