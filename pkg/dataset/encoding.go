package dataset

import (
	"maps"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Encoding is what BindParts has learned from all rows: factor levels, shifts and scales. With it another process can
// convert any part of the same data, without the model and without reading the other parts. It can be marshalled as
// JSON.
type Encoding struct {
	Float    tensor.DType        `json:"float"`
	Fields   []Field             `json:"fields"`
	Sources  map[string]string   `json:"sources"`            // the data's name of each field
	Matrices map[string][]string `json:"matrices,omitempty"` // the data's columns that form each matrix
	Columns  []Column            `json:"columns"`            // without elements
	Statics  map[string]int      `json:"statics,omitempty"`  // except numbers of levels, which follow from Columns
}

// Encoding returns the encoding of data that are read in parts, for a model of the given float type.
func (b *Bound) Encoding(float tensor.DType) *Encoding {
	e := &Encoding{Float: float, Fields: b.Fields, Sources: b.parts.sources, Columns: b.Columns, Statics: maps.Clone(b.Statics)}
	maps.DeleteFunc(e.Statics, func(name string, _ int) bool { return b.Groups[name] != nil })
	if joined, ok := b.parts.parts.(*matrixParts); ok {
		e.Matrices = map[string][]string{}
		for _, m := range joined.matrices {
			e.Matrices[m.Name] = m.sources
		}
	}
	return e
}

// Part returns the columns for the rows of part i, bit-identical to the model's. It is safe for concurrent use if
// Parts.Part is.
func (e *Encoding) Part(parts Parts, i int) ([]Column, error) {
	if e.Matrices != nil {
		joined := &matrixParts{Parts: parts}
		for _, f := range matrices(e.Fields) {
			if sources := e.Matrices[f.Name]; sources != nil {
				joined.matrices = append(joined.matrices, partsMatrix{f, sources})
			}
		}
		parts = joined
	}
	b := &Bound{Fields: e.Fields, Columns: e.Columns, Statics: e.Statics, parts: &partly{parts, e.Fields, e.Sources}}
	return b.Part(i, e.Float)
}
