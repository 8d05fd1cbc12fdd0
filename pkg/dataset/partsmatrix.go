package dataset

import "slices"

// matrixParts wraps Parts to combine component columns into matrices.
type matrixParts struct {
	Parts
	matrices []partsMatrix
}

type partsMatrix struct {
	Field
	sources []string // the parts' names of its columns
}

// joinedParts wraps parts to provide the matrices that fields need. first holds all columns of one part, and is
// returned in the same form.
func joinedParts(fields []Field, parts Parts, first Data) (Parts, Data) {
	out := &matrixParts{Parts: parts}
	joined := first
	for _, m := range matrices(fields) {
		if joined = m.joined(joined); given(first, m.Name) != "" || given(joined, m.Name) == "" {
			continue // the matrix is given, or lacks a column, which Bind reports
		}
		x := partsMatrix{Field: m}
		for _, name := range m.Columns {
			x.sources = append(x.sources, given(first, name))
		}
		out.matrices = append(out.matrices, x)
	}
	if len(out.matrices) == 0 {
		return parts, first
	}
	for _, m := range out.matrices {
		for _, name := range m.sources {
			if !slices.ContainsFunc(fields, func(f Field) bool { return f.Columns == nil && sameName(f.Name, name) }) {
				delete(joined, name)
			}
		}
	}
	return out, joined
}

// Part implements Parts for an explicit list of names.
func (p *matrixParts) Part(i int, names []string) (Data, error) {
	var plain []string
	var matrices []partsMatrix
	for _, name := range names {
		if k := slices.IndexFunc(p.matrices, func(m partsMatrix) bool { return m.Name == name }); k >= 0 {
			matrices = append(matrices, p.matrices[k])
			plain = append(plain, p.matrices[k].sources...)
		} else {
			plain = append(plain, name)
		}
	}
	slices.Sort(plain)
	data, err := p.Parts.Part(i, slices.Compact(plain))
	if err != nil {
		return nil, err
	}
	for _, m := range matrices {
		columns := make([]any, len(m.sources))
		for k, source := range m.sources {
			columns[k] = data[source]
		}
		data[m.Name] = m.of(columns)
	}
	return data, nil
}
