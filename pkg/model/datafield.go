package model

import (
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DataField is a field of a DataStruct. One that has only a Name, a Type and a Tag is read as the Go declaration of a
// struct field.
//
// Deprecated: use dataset.Field.
type DataField = dataset.Field

// withDeclarations returns a copy of fields with the Go type and the tag of each.
func withDeclarations(fields []dataset.Field, declared []reflect.StructField) []dataset.Field {
	fields = slices.Clone(fields)
	for i, sf := range declared {
		fields[i].Type, fields[i].Tag = sf.Type.String(), string(sf.Tag)
		if fields[i].Kind == dataset.Count {
			fields[i].Type = "int" // also for a named integer type
		}
	}
	return fields
}

// fromDeclarations returns a copy of fields in which those that are given as Go declarations are parsed.
func fromDeclarations(fields []dataset.Field) ([]dataset.Field, error) {
	known := []reflect.Type{reflect.TypeFor[int](), reflect.TypeFor[Groups](), reflect.TypeFor[Partial](), reflect.TypeFor[tensor.Value]()}
	fields = slices.Clone(fields)
	for i, f := range fields {
		if f.Type == "" || f.Tagged {
			continue
		}
		at := slices.IndexFunc(known, func(t reflect.Type) bool { return t.String() == f.Type })
		if at < 0 {
			return nil, schemaError("field %s: its Go type is %s, want tensor.Value, model.Groups, model.Partial or int", f.Name, f.Type)
		}
		var err error
		if fields[i], err = parseField(reflect.StructField{Name: f.Name, Type: known[at], Tag: reflect.StructTag(f.Tag)}); err != nil {
			return nil, schemaError("field %s: %v", f.Name, err)
		}
	}
	return fields, nil
}
