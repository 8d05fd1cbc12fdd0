package dataset

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Encoding is what a survey has learned from all rows: factor levels, shifts and scales. With it another process can
// convert any part of the same data, without the model and without reading the other parts. It can be marshalled as
// JSON.
type Encoding struct {
	Float    tensor.DType        `json:"float"`
	Fields   []Field             `json:"fields"`
	Sources  map[string]string   `json:"sources"`            // the data's name of each field
	Matrices map[string][]string `json:"matrices,omitempty"` // the data's columns that form each matrix
	Columns  []Column            `json:"columns"`            // without elements
	Statics  map[string]int      `json:"statics,omitempty"`  // except numbers of levels, which follow from Columns
	Required []string            `json:"required,omitempty"` // the data's columns whose missing values drop a row
	Kept     []int               `json:"kept,omitempty"`     // the rows that remain of each part; nil if all do
	Derived  []Derived           `json:"derived,omitempty"`  // the Columns without a source; each may use earlier ones
}

var errChanged = errors.New("the data have changed since the model was built")

// Encoding returns the encoding of data that are read in parts, for a model of the given float type.
func (b *Bound) Encoding(float tensor.DType) *Encoding {
	e := b.parts.encoding
	e.Float, e.Fields, e.Columns, e.Statics = float, b.Fields, b.Columns, maps.Clone(b.Statics)
	maps.DeleteFunc(e.Statics, func(name string, _ int) bool { return b.Groups[name] != nil })
	return &e
}

// Rows returns the number of rows that Part gives for each part. It is 0 if all rows of a part are dropped.
func (e *Encoding) Rows(parts Parts) []int {
	if e.Kept != nil {
		return e.Kept
	}
	return parts.Rows()
}

// only returns the encoding of some columns and of those that they are derived from. None may index a Count.
func (e *Encoding) only(names []string) *Encoding {
	names = slices.Clip(names)
	for _, d := range slices.Backward(e.Derived) {
		if slices.Contains(names, d.Name) {
			names = append(names, d.Expression.Inputs...)
		}
	}
	out := e.without(func(name string) bool { return !slices.Contains(names, name) })
	out.Statics = nil
	return out
}

func (e *Encoding) without(drop func(name string) bool) *Encoding {
	out := *e
	out.Fields = slices.DeleteFunc(slices.Clone(e.Fields), func(f Field) bool { return drop(f.Name) })
	out.Columns = slices.DeleteFunc(slices.Clone(e.Columns), func(c Column) bool { return drop(c.Name) })
	out.Derived = slices.DeleteFunc(slices.Clone(e.Derived), func(d Derived) bool { return drop(d.Name) })
	return &out
}

// Part returns the columns for the rows of part i, bit-identical to the model's. It is safe for concurrent use if
// Parts.Part is.
func (e *Encoding) Part(parts Parts, i int) ([]Column, error) {
	out := make([]Column, len(e.Columns))
	if i < len(e.Kept) && e.Kept[i] == 0 {
		for k, c := range e.Columns {
			out[k] = c.withRows(0, nil)
		}
		return out, nil
	}
	stored := e.without(func(name string) bool {
		return slices.ContainsFunc(e.Derived, func(d Derived) bool { return d.Name == name })
	})
	if len(e.Derived) > 0 {
		stored.Float = tensor.F64 // columns are derived before rounding
	}
	data, err := stored.read(parts, i)
	if err != nil {
		return nil, err
	}
	columns, err := stored.convert(data)
	if err != nil {
		return nil, err
	}
	for _, d := range e.Derived {
		c, err := d.Of(columns)
		if err != nil {
			return nil, err
		}
		columns = append(columns, c)
	}
	for k, want := range e.Columns {
		j := columnIndex(columns, want.Name)
		if j < 0 {
			return nil, fmt.Errorf("part %d of the data has other columns than the first", i)
		}
		c := columns[j]
		if c.DType == tensor.F64 && want.DType == tensor.F32 {
			if c, err = c.Rounded(); err != nil {
				return nil, err
			}
		}
		want.Shape, want.Bytes = c.Shape, c.Bytes
		out[k] = want
	}
	return out, nil
}

// withRows returns the column with other rows.
func (c Column) withRows(rows int, elements []byte) Column {
	c.Shape, c.Bytes = append([]int{rows}, c.Shape[1:]...), elements
	return c
}

// read returns the kept rows of part i, keyed by the names of the fields.
func (e *Encoding) read(parts Parts, i int) (Data, error) {
	names := slices.Clone(e.Required)
	for _, f := range e.Fields {
		if components := e.Matrices[f.Name]; components != nil {
			names = append(names, components...)
		} else if source := e.Sources[f.Name]; source != "" {
			names = append(names, source)
		}
	}
	slices.Sort(names)
	data, err := parts.Part(i, slices.Compact(names))
	if err == nil && e.Required != nil {
		err = e.dropIncomplete(data, i, parts.Rows()[i])
	}
	if err != nil {
		return nil, err
	}
	out := Data{}
	for _, f := range e.Fields {
		if components := e.Matrices[f.Name]; components != nil {
			columns := make([]any, len(components))
			for k, name := range components {
				columns[k] = data[name]
			}
			out[f.Name] = f.of(columns)
		} else if source := e.Sources[f.Name]; source != "" {
			out[f.Name] = data[source]
		}
	}
	return out, nil
}

// dropIncomplete removes from the data of part i the rows that lack a required column.
func (e *Encoding) dropIncomplete(data Data, i, rows int) error {
	keep, _, err := completeRows(data, e.Required, rows)
	if err != nil {
		return err
	}
	kept := make([]int, 0, rows)
	for row, ok := range keep {
		if ok {
			kept = append(kept, row)
		}
	}
	if i >= len(e.Kept) || len(kept) != e.Kept[i] {
		return fmt.Errorf("part %d has %d complete rows: %w", i, len(kept), errChanged)
	}
	if len(kept) == rows {
		return nil
	}
	for name, x := range data {
		a, err := knownArray(name, x)
		if err != nil {
			return err
		}
		data[name] = a.Select(kept)
	}
	return nil
}

// convert binds the result of read, which it consumes.
func (e *Encoding) convert(data Data) ([]Column, error) {
	dictionaries, shapes := map[string]dictionary{}, map[string][]int{}
	for _, c := range e.Columns {
		a, err := knownArray(c.Name, data[c.Name])
		isDateText := c.Transform != nil && c.Transform.Date && len(a.Shape) == 1 && (a.Text != nil || a.Called != nil)
		if err != nil || (c.Groups == nil && !isDateText) {
			continue // bind reports the error
		}
		d, err := dictionaryOf(a)
		if err != nil {
			return nil, err
		}
		dictionaries[c.Name], shapes[c.Name] = d, a.Shape
		if gaps, ok := data[c.Name].(*MissingError); ok {
			data[c.Name] = &MissingError{Err: gaps.Err, Known: d.values}
		} else {
			data[c.Name] = d.values
		}
	}
	b := &Bound{Fields: e.Fields, Columns: e.Columns, Statics: e.Statics, parts: new(partly)}
	all, _, err := b.completed(data, false, true)
	if err != nil {
		return nil, err
	}
	part, err := bind(e.Fields, all, e.Float, forPart)
	if err != nil {
		return nil, err
	}
	for k, c := range part.Columns {
		if d, ok := dictionaries[c.Name]; ok {
			part.Columns[k].Shape, part.Columns[k].Bytes = shapes[c.Name], d.expand(c)
		}
	}
	return part.Columns, nil
}

// locate names an element in a kept row of part i, in the first column.
func (e *Encoding) locate(parts Parts, i, row, element int) (string, error) {
	data, err := e.read(parts, i)
	if err != nil {
		return "", err
	}
	c := e.Columns[0]
	a, err := knownArray(c.Name, data[c.Name])
	if err != nil {
		return "", err
	}
	return a.place(row*tensor.NumElements(c.Shape[1:]) + element), nil
}
