package model

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Aliases of the types in package dataset that models and programs use.
type (
	Data         = dataset.Data         // column values by name
	Array        = dataset.Array        // a value of Data as read from a file
	Column       = dataset.Column       // a column as passed to a model's programs
	Transform    = dataset.Transform    // the preprocessing applied to a column, such as standardisation
	MissingError = dataset.MissingError // represents a column with missing elements
	Parts        = dataset.Parts        // data too large for memory, read in parts
)

// ColumnOf returns a column with the given name and the elements of a.
func ColumnOf(name string, a *tensor.Array) Column { return dataset.ColumnOf(name, a) }

// DataDigest returns the SHA-256, in hexadecimal, of columns: equal data have equal digests on every machine.
func DataDigest(columns []Column) string { return dataset.Digest(columns) }

// ParseTransform parses the output of Transform.String. It returns nil for "".
func ParseTransform(text string) (*Transform, error) { return dataset.ParseTransform(text) }

// Inputs gives access to a model's data by field name while the model is traced.
type Inputs struct {
	fields []dataset.Field
	values []any // of each field: a tensor.Value, Partial, Groups or int
	float  tensor.DType
}

// inputs returns the model's data with the given column values. Absent columns keep their element type, so that an
// observed site has the same type with and without data.
func inputs(b *dataset.Bound, float tensor.DType, columns []tensor.Value, statics map[string]int) Inputs {
	in := Inputs{fields: b.Fields, float: float}
	bound := b.Columns
	for _, f := range b.Fields {
		if f.Kind == dataset.Count {
			in.values = append(in.values, statics[f.Name])
			continue
		}
		v, c := tensor.Absent(f.Elements(float)), Column{}
		if len(bound) > 0 && bound[0].Name == f.Name {
			v, c, columns, bound = columns[0], bound[0], columns[1:], bound[1:]
		}
		switch f.Kind {
		case dataset.Groups:
			in.values = append(in.values, Groups{Value: v, names: c.Groups, plate: f.IndexOf()})
		case dataset.Partial:
			in.values = append(in.values, Partial{column: v, missing: b.Groups[dataset.MissingRow(f.Name)], name: f.Name, done: c.Transform})
		default:
			in.values = append(in.values, v)
		}
	}
	return in
}

// Numbers returns the column of a Numbers field, which is absent if it is optional and not in the data. Like the other
// accessors, it panics if there is no such field.
func (in Inputs) Numbers(name string) tensor.Value { return input[tensor.Value](in, name) }

// Partial returns the column of a Partial field.
func (in Inputs) Partial(name string) Partial { return input[Partial](in, name) }

// Groups returns the column of a Groups field.
func (in Inputs) Groups(name string) Groups { return input[Groups](in, name) }

// Count returns the value of a Count field.
func (in Inputs) Count(name string) int { return input[int](in, name) }

func input[T any](in Inputs, name string) T {
	i := slices.IndexFunc(in.fields, func(f dataset.Field) bool { return f.Name == name })
	if i < 0 {
		tensor.Fail("data", "the model has no field %q", name)
	}
	x, ok := in.values[i].(T)
	if !ok {
		tensor.Fail("data", "field %q is a %T, not a %T", name, in.values[i], x)
	}
	return x
}
