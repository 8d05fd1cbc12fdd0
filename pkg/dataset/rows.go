package dataset

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Field returns the field for a data column, ignoring case and word separators if there is no exact match. If no field
// matches, the result has only a Name.
func (b *Bound) Field(column string) *Field {
	for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, sameName} {
		if i := slices.IndexFunc(b.Fields, func(f Field) bool { return f.Kind != Count && same(f.Name, column) }); i >= 0 {
			return &b.Fields[i]
		}
	}
	return &Field{Name: column}
}

// Complete adds to new rows the other data that the model needs for predictions. It also returns the lengths of the
// columns that they replace. Groups keep their codes. An unseen level is an error, or a new group if newGroups is true.
// Variables that the new data omit keep their values, except for per-row columns.
func (b *Bound) Complete(data Data, newGroups bool) (all Data, rows map[int]bool, err error) {
	if err := b.unrelated(data); err != nil {
		return nil, nil, err
	}
	return b.completed(data, newGroups, false)
}

// empty reports whether all elements of a column are missing.
func empty(x any) bool {
	gaps, ok := x.(*MissingError)
	return ok && gaps.Known.F64 != nil && !slices.ContainsFunc(gaps.Known.F64, func(x float64) bool { return x == x })
}

// unsaid marks a column that new rows lack, such as the outcome. Computing with it is an error.
type unsaid struct{}

// split removes the unsaid columns from the data and returns their names.
func (d Data) split() (Data, map[string]bool) {
	lacking := map[string]bool{}
	for name, x := range d {
		if x == any(unsaid{}) {
			lacking[name] = true
		}
	}
	if len(lacking) == 0 {
		return d, lacking
	}
	d = maps.Clone(d)
	maps.DeleteFunc(d, func(name string, _ any) bool { return lacking[name] })
	return d, lacking
}

// completed is like Complete, but accepts data without any of the model's columns. isPart says that they are
// some of the rows that b was bound to.
func (b *Bound) completed(data Data, newGroups, isPart bool) (all Data, rows map[int]bool, err error) {
	for _, x := range matrices(b.Fields) {
		data = x.padded(data)
		if joined := x.joined(data); given(data, x.Name) == "" && given(joined, x.Name) != "" {
			data = joined
			maps.DeleteFunc(data, func(name string, _ any) bool { return x.has(name) && !b.hasColumn(name) })
		}
	}
	data = maps.Clone(data)
	maps.DeleteFunc(data, func(name string, x any) bool { // the outcome is often an empty column
		f := b.Field(name)
		_, unusable := x.(error)
		return f.Kind != Partial && f.Missing == "" && (unusable && f.Optional || empty(x))
	})
	all, rows = maps.Clone(data), map[int]bool{}
	given := map[string]string{} // the model's name → the data's
	for name := range data {
		given[plainName(name)] = name
	}
	find := func(name string) (string, bool) {
		if _, ok := data[name]; ok {
			return name, true
		}
		other, ok := given[plainName(name)]
		return other, ok
	}
	var problems []error
	for _, c := range b.Columns {
		name, ok := find(c.Name)
		if (ok || b.partOf(c.Name, data)) && len(c.Shape) > 0 {
			rows[c.Shape[0]] = true
		}
		if !ok || c.Groups == nil && c.Transform == nil {
			continue
		}
		if a, err := b.encodedLike(c, data[name], newGroups, isPart); err != nil {
			problems = append(problems, err)
		} else {
			all[name] = a
		}
	}
	for _, c := range b.Columns {
		if _, ok := find(c.Name); !ok && b.Field(c.Name).Kind == Partial && len(c.Shape) == 1 && rows[c.Shape[0]] {
			all[c.Name] = b.empty(&c, data)
		} else if !ok && !b.Partly() && !(len(c.Shape) > 0 && rows[c.Shape[0]]) {
			all[c.Name] = c
		} else if !ok && c.Groups == nil && !b.Indexed(c.Name) && !slices.ContainsFunc(matrices(b.Fields), func(x Field) bool { return x.Name == c.Name }) {
			all[c.Name] = unsaid{}
		}
	}
	for _, f := range b.Fields {
		_, ok := find(f.Name)
		if f.Optional && f.Kind != Count && !ok && all[f.Name] == nil && !b.partOf(f.Name, data) {
			all[f.Name] = unsaid{} // such as a categorical outcome, or one that a run of the prior did not have
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Statics)) {
		n := b.Statics[name]
		if _, ok := find(name); ok || b.Groups[name] != nil {
			continue // the levels determine the number of groups
		}
		if rows[n] && !b.Indexed(name) {
			err := fmt.Errorf("data %q is missing: in the run it is %d, the number of rows", name, n)
			problems = append(problems, &message.Error{Kind: message.MissingColumn, Err: err})
		}
		all[name] = n
	}
	return all, rows, errors.Join(problems...)
}

// encodedLike returns other rows of column c, with its levels or its transform attached.
func (b *Bound) encodedLike(c Column, x any, newGroups, isPart bool) (Array, error) {
	field := *b.Field(c.Name)
	field.Levels = c.Groups // by which value labels are named
	r, note, err := field.readAfter(x, precedent{fitted: c.Transform, binds: isPart && c.Transform != nil})
	if err != nil {
		return Array{}, err
	}
	if c.Groups != nil {
		r.nameBySpelling(c.Groups, spellingMatters(r), newGroups)
		return Array{Shape: r.shape, Text: r.labels(), Groups: c.Groups, grows: newGroups, Place: r.place, Note: note}, nil
	}
	if isPart && r.done != nil { // a run's copy of its data
		return Array{Shape: r.shape, F64: r.floats, I64: r.ints, Done: r.done, Place: r.place}, nil
	}
	if r.dateFormat.Describe() != "" {
		note = dateNote(c.Name, r.dateFormat, c.Transform)
	}
	return Array{
		Shape: r.shape, F64: r.floats, I64: r.ints, Text: r.texts, As: c.Transform, inDays: field.Scaling.Date,
		Place: r.place, Note: note, NotNumber: r.nan,
	}, nil
}

// empty returns an all-missing version of a training column for the new rows. It takes its length from a new column
// whose training length was the same.
func (b *Bound) empty(of *Column, data Data) any {
	for _, c := range b.Columns {
		name := given(data, c.Name)
		if name == "" || len(c.Shape) == 0 || c.Shape[0] != of.Shape[0] {
			continue
		}
		if r, _, err := b.Field(c.Name).unconverted(data[name], precedent{}); err == nil && len(r.shape) > 0 {
			return Array{Shape: r.shape[:1], F64: slices.Repeat([]float64{math.NaN()}, r.shape[0]), As: of.Transform, inDays: true}
		}
	}
	return unsaid{}
}

// unrelated fails if the new rows have none of the model's columns, since predictions would then be for the training
// rows.
func (b *Bound) unrelated(data Data) error {
	var names []string
	for _, c := range b.Columns {
		if given(data, c.Name) != "" || b.partOf(c.Name, data) {
			return nil
		}
		if i := slices.IndexFunc(matrices(b.Fields), func(x Field) bool { return x.Name == c.Name }); i >= 0 {
			names = append(names, matrices(b.Fields)[i].Columns...)
		} else {
			names = append(names, c.Name)
		}
	}
	for name := range b.Statics {
		if given(data, name) != "" {
			return nil
		}
	}
	if len(data) == 0 || len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the data have no column of the model (%s), so that there are no other rows to predict", phrase.Names(names))
}

// partOf reports whether data contain any component column of the named matrix.
func (b *Bound) partOf(name string, data Data) bool {
	return slices.ContainsFunc(matrices(b.Fields), func(x Field) bool {
		return x.Name == name && slices.ContainsFunc(x.Columns, func(c string) bool { return given(data, c) != "" })
	})
}

// hasColumn reports whether the model has a standalone column with the given name.
func (b *Bound) hasColumn(name string) bool {
	return slices.ContainsFunc(b.Columns, func(c Column) bool { return sameName(c.Name, name) })
}
