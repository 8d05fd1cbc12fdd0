package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// WithRows returns the model bound to new rows, for predictions. Groups keep their codes. An unseen level is an error,
// or a new group if newGroups is true. Variables that the new data omit keep their values, except for per-row columns.
func (m *Model) WithRows(data Data, newGroups bool) (*Model, error) {
	if m.again == nil {
		return nil, fmt.Errorf("model %s: its programs are specialised to the rows it was exported with: export it with the new rows, or predict in Python", m.Name)
	}
	if m.complete != nil {
		all, err := m.complete(data)
		if err != nil {
			return nil, err
		}
		return m.again(all)
	}
	if m.derive != nil {
		var err error
		if data, err = m.derive(data); err != nil {
			return nil, err
		}
	}
	all, rows, err := m.data.Complete(data, newGroups)
	if err != nil {
		return nil, err
	}
	out, err := m.again(all)
	if message.Is(err, message.MissingColumn) {
		err = fmt.Errorf("%w\npredictions need every column except the response; a column that only describes how the training rows were observed, such as a censoring indicator, may hold any value", err)
	}
	if err != nil {
		return nil, err
	}
	out.replaced, out.before = m.changed(out, rows), m
	out.order = m.data.Succeeding(&out.data, out.replaced)
	return out, nil
}

// NewOfParts is like New for data that are read in parts. The model's columns have the full shape but no elements;
// PartColumns returns those, bit-identical to what New gives for the same rows.
func (f Function) NewOfParts(p Precision, name string, parts Parts) (*Model, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	if f.wrong != nil {
		return nil, f.wrong
	}
	b, err := dataset.BindParts(f.fields, parts, p.Float())
	if err != nil {
		return nil, err
	}
	m := f.bound(name, p.Float(), b)
	if p == Mixed {
		return m.Mixed()
	}
	return m, nil
}

// Partly reports whether the model's data are read in parts, in which case its columns have no elements.
func (m *Model) Partly() bool { return m.data.Partly() }

// Fields returns the data fields of the model, including optional ones that the data lack.
func (m *Model) Fields() []dataset.Field { return slices.Clone(m.data.Fields) }

// Findings returns what the survey of the model's data found, or nil if it had none. See dataset.Recall.
func (m *Model) Findings() *dataset.Findings { return m.data.Findings() }

// PartColumns returns the model's columns for the rows of part i. It is safe for concurrent use if Parts.Part is.
func (m *Model) PartColumns(i int) ([]Column, error) { return m.data.Part(i, m.Float) }

// PartEncoding returns what another process needs to compute PartColumns from the same data.
func (m *Model) PartEncoding() *dataset.Encoding { return m.data.Encoding(m.Float) }

// Over returns the model restricted to a subset of its rows. columns are the model's columns with the elements of those
// rows.
func (m *Model) Over(columns []Column) *Model {
	out := *m
	out.Columns, out.part = slices.Clone(m.Columns), true
	for i, c := range columns {
		out.Columns[i].Shape, out.Columns[i].Bytes = c.Shape, c.Bytes
	}
	return &out
}
