package dataset

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parts is a data set too large for memory, split by rows. All parts have the same columns, of the same kinds, with one
// element per row.
type Parts interface {
	// Rows returns how many rows each part has.
	Rows() []int
	// Part returns the named columns of part i, or all columns if names is nil. The caller owns the result.
	Part(i int, names []string) (Data, error)
}

// partly supplies the elements of data that are read in parts.
type partly struct {
	parts    Parts
	encoding Encoding // without what Bound has
}

// Partly reports whether the data are read in parts, in which case the columns have no elements.
func (b *Bound) Partly() bool { return b.parts != nil }

// Findings returns those of the survey that the data were bound from, or nil if there was none.
func (b *Bound) Findings() *Findings { return b.findings }

// Part returns the columns for the rows of part i. It is safe for concurrent use if Parts.Part is.
func (b *Bound) Part(i int, float tensor.DType) ([]Column, error) {
	return b.Encoding(float).Part(b.parts.parts, i)
}

// Load reads all parts into the columns, and releases the table.
func (b *Bound) Load(float tensor.DType) error {
	columns := slices.Clone(b.Columns)
	for i, rows := range b.parts.parts.Rows() {
		if rows == 0 {
			continue
		}
		part, err := b.Part(i, float)
		if err != nil {
			return err
		}
		for k, c := range part {
			if columns[k].Bytes == nil {
				columns[k].Bytes = slices.Clip(c.Bytes)
			} else {
				columns[k].Bytes = append(columns[k].Bytes, c.Bytes...)
			}
		}
	}
	b.Columns, b.parts = columns, nil
	return nil
}

// BindParts is like Bind for data that are read in parts. The columns have the full shape but no elements; Part returns
// those, bit-identical to what Bind gives for the same rows. It makes one pass if there are factors or dates, and one if
// columns are centred, hold dates or may have missing values.
func BindParts(fields []Field, parts Parts, float tensor.DType) (*Bound, error) {
	s := &fieldSurvey{Survey: NewSurvey(parts), fields: fields, sources: map[string]string{}, shapes: map[string][]int{}}
	if err := s.findColumns(); err != nil {
		return nil, err
	}
	if err := s.findLevels(); err != nil {
		return nil, err
	}
	b, err := s.Bind(fields, s.excerpts, s.sources, nil, float)
	if err != nil {
		return nil, err
	}
	b.Notes, b.parts.encoding.Matrices = s.notes, s.matrices
	for i, c := range b.Columns {
		b.Columns[i].Shape = slices.Concat(c.Shape, s.shapes[c.Name])
		delete(b.Groups, MissingRow(c.Name))
	}
	if err := s.fitTransforms(b); err != nil {
		return nil, err
	}
	for _, c := range b.Columns {
		if t := c.Transform; t != nil && t.Date {
			b.Notes = append(b.Notes, dateNote(c.Name, dates.Format(t.DateFormat), t))
		}
	}
	return b, nil
}

// fieldSurvey is the survey for a model that declares its fields.
type fieldSurvey struct {
	*Survey
	fields   []Field
	sources  map[string]string   // as in Encoding
	matrices map[string][]string // as in Encoding
	excerpts Data                // by source: a few values for which Bind finds the same levels as for all
	shapes   map[string][]int    // of one row of each field
	notes    []string
}

// findColumns matches the fields with the table's columns.
func (s *fieldSurvey) findColumns() error {
	head, err := s.Head()
	if err != nil {
		return err
	}
	_, s.notes, _ = matchNames(wanted(s.fields, head), head)
	s.excerpts = maps.Clone(head)
	for _, m := range matrices(s.fields) {
		matrix := m.joined(head)[m.Name]
		if given(head, m.Name) != "" || matrix == nil {
			continue // the matrix is given, or lacks a column, which Bind reports
		}
		for _, name := range m.Columns {
			source := given(head, name)
			put(&s.matrices, m.Name, append(s.matrices[m.Name], source))
			if !slices.ContainsFunc(s.fields, func(f Field) bool { return f.Columns == nil && sameName(f.Name, name) }) {
				delete(s.excerpts, source)
			}
		}
		s.excerpts[m.Name] = matrix
	}
	var names []string
	for _, f := range s.fields {
		names = append(names, f.Name)
	}
	sources := Data{}
	for name := range s.excerpts {
		sources[name] = name
	}
	sources, _, _ = matchNames(names, sources)
	for name, source := range sources {
		s.sources[name] = source.(string)
		if a, err := knownArray(name, s.excerpts[s.sources[name]]); err == nil && len(a.Shape) > 0 {
			s.shapes[name] = a.Shape[1:]
		}
	}
	return nil
}

// findLevels gives the excerpts all levels of the factors and the formats of the dates.
func (s *fieldSurvey) findLevels() error {
	var requests []TallyRequest
	for _, f := range s.fields {
		_, isUsable := s.shapes[f.Name]
		switch {
		case !isUsable || s.matrices[f.Name] != nil:
		case f.IndexOf() != "":
			requests = append(requests, TallyRequest{Column: s.sources[f.Name], Numbers: true})
		case f.Scaling.Date && !infersByPart(s.parts):
			requests = append(requests, TallyRequest{Column: s.sources[f.Name], Numbers: true, Limit: 1})
		}
	}
	tallies, err := s.tally(requests)
	for name, e := range tallies {
		s.excerpts[name] = e.value()
	}
	for _, f := range s.fields {
		if source := s.sources[f.Name]; source != "" && f.Kind != Count {
			s.excerpts[source] = s.read(f, s.excerpts[source])
		}
	}
	return err
}

// read returns an excerpt as a field reads it, with a transform that has no shift or scale yet, or else the error.
func (s *fieldSurvey) read(f Field, x any) any {
	if f.Scaling.Date && infersByPart(s.parts) { // each part has its own format
		return &raw{shape: []int{1}, floats: []float64{1}, inDays: true, as: &Transform{Date: true, Log: f.Scaling.Log}}
	}
	r, note, err := f.read(x)
	if err != nil {
		return err
	}
	if note != "" {
		s.notes = append(s.notes, note)
	}
	if f.Scaling.any() {
		r.as = &Transform{Date: f.Scaling.Date, Log: f.Scaling.Log, DateFormat: string(r.dateFormat)}
	}
	if f.Scaling.Centre && r.texts == nil { // fitTransforms validates the values
		r.floats, r.ints = slices.Repeat([]float64{1}, r.size()), nil
	}
	return r
}

// unscaledQuery returns the query for the columns whose shifts, scales or missing elements depend on all rows.
func (s *fieldSurvey) unscaledQuery(b *Bound) *Query {
	var names []string
	for _, f := range s.fields {
		if b.has(f) && (f.Kind == Partial || f.Scaling.Centre || f.Scaling.counted()) {
			names = append(names, f.Name)
		}
	}
	q := &Query{Name: "measuring columns", Encoding: b.Encoding(tensor.F64).only(names)}
	for k := range names {
		f, c := &q.Encoding.Fields[k], &q.Encoding.Columns[k]
		f.DType, f.Infinite, c.DType = tensor.F64, true, tensor.F64
		for element := range tensor.NumElements(c.Shape[1:]) {
			q.Measures = append(q.Measures, Measure{Expression: Expression{Inputs: []string{c.Name}, Element: element}})
		}
	}
	if total(s.kept) <= SampleRows {
		q.Sample = &SampleDesign{Share: 1}
	}
	return q
}

// fitTransforms completes the transforms of b, and lists its missing elements.
func (s *fieldSurvey) fitTransforms(b *Bound) error {
	q := s.unscaledQuery(b)
	if q.Measures == nil {
		return nil
	}
	answer, _, err := s.ask(q)
	if err != nil {
		return err
	}
	firstDay, statistics := math.Inf(1), map[string][]*Statistics{}
	for i, m := range q.Measures {
		f, of := b.Field(m.Expression.Inputs[0]), answer.Statistics[i]
		statistics[f.Name] = append(statistics[f.Name], of)
		if f.Scaling.counted() && of.Min != nil {
			firstDay = min(firstDay, of.Min.Value())
		}
		for _, x := range of.Examples() {
			if f.Scaling.Centre && math.IsInf(x.Value(), 0) {
				return noMean(f.Name, s.Locate(q.Encoding, f.Name, x.Row, m.Expression.Element), x.Value())
			}
		}
	}
	if math.IsInf(firstDay, 1) {
		firstDay = 0
	}
	for k, c := range q.Encoding.Columns {
		if missing := answer.Missing[c.Name]; len(missing) > mostMissing {
			return fmt.Errorf("data %q: more than %d elements are missing, too many for data that don't fit in memory: leave the rows out", c.Name, mostMissing)
		} else if missing != nil {
			b.Groups[MissingRow(c.Name)] = missing
		}
		if c.Transform == nil {
			continue
		}
		spread, err := s.spread(q, answer, k, statistics[c.Name])
		if err != nil {
			return err
		}
		t := *c.Transform
		if err := b.Field(c.Name).Scaling.fit(&t, c.Name, spread, firstDay); err != nil {
			return err
		}
		b.Columns[columnIndex(b.Columns, c.Name)].Transform = &t
	}
	return nil
}

// spread returns what spreadOf gives for the whole of the query's column k, given the statistics of its rows' elements.
func (s *fieldSurvey) spread(q *Query, answer *Summary, k int, statistics []*Statistics) (*spread, error) {
	c := q.Encoding.Columns[k]
	columns := (&raw{shape: c.Shape}).columns()
	if q.Sample != nil {
		return spreadOf(c.withRows(c.Shape[0], answer.Sample[k]).Values().F64, c.Shape[0], columns), nil
	}
	if !s.isEarlier {
		sums := make([]exactSums, columns)
		for element, of := range statistics {
			sums[element%columns] = sums[element%columns].plus(of.Sums)
		}
		return exactSpread(sums), nil
	}
	out, e := newSpread(columns), q.Encoding.only([]string{c.Name})
	for ; out.turn < spreadTurns; out.turn++ {
		for i, rows := range s.kept {
			if rows == 0 {
				continue
			}
			part, err := e.Part(s.parts, i)
			if err != nil {
				return nil, err
			}
			out.add(part[0].Values().F64)
		}
	}
	return out, nil
}
