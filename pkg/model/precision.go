package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/mixed"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// NewIn is like New, but takes a Precision.
func NewIn[D any](p Precision, name string, fn func(*Context, D), data Data) (*Model, error) {
	return FunctionOf(fn).New(p, name, data)
}

// New binds data to the function, like NewIn.
func (f Function) New(p Precision, name string, data Data) (*Model, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	m, err := f.bind(name, p.Float(), data)
	if err == nil && p == Mixed {
		return m.Mixed()
	}
	return m, err
}

// Precision returns the model's precision.
func (m *Model) Precision() Precision {
	if m.mixed {
		return Mixed
	}
	return Precision(m.Float.String())
}

// Mixed returns the model in Mixed precision: long columns are rounded to f32 unless their fields specify a dtype. The
// model must be in F64. It is an error if the model is imported, since its programs are fixed, or if a value overflows
// f32.
func (m *Model) Mixed() (*Model, error) {
	switch {
	case m.imported != nil:
		return nil, m.imported.problem("its programs compute in %s: export it again for another precision", m.Float)
	case m.Float != tensor.F64:
		return nil, fmt.Errorf("model %s: mixed precision needs a model bound in f64, not %s", m.Name, m.Float)
	}
	out := *m
	out.mixed = true
	out.again = m.then((*Model).Mixed)
	out.Columns = slices.Clone(m.Columns)
	var problems []error
	for i, c := range m.Columns {
		if c.DType == tensor.F64 && mixed.Long(c.Shape) && m.data.Field(c.Name).DType == tensor.Invalid {
			var err error
			out.Columns[i], err = c.Rounded()
			problems = append(problems, err)
		}
	}
	out.data.Columns = out.Columns
	return &out, errors.Join(problems...)
}

// widened converts the columns that Mixed rounded back to f64, for the model function.
func (m *Model) widened(columns []tensor.Value) []tensor.Value {
	if !m.mixed {
		return columns
	}
	out := slices.Clone(columns)
	for i, v := range columns {
		if v.DType() == tensor.F32 && m.data.Field(m.Columns[i].Name).DType == tensor.Invalid {
			out[i] = v.Convert(tensor.F64)
		}
	}
	return out
}
