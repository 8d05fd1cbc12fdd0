package dataset

import (
	"cmp"
	"fmt"
	"slices"
)

// Query is one pass of a Survey. It and its Summary can be marshalled as JSON, so any process that has the table can
// summarise a part. Only Name is meant for other packages.
type Query struct {
	Name string // what the pass does, for progress reports

	// These concern the files' columns.
	Head    bool           `json:",omitempty"`
	Tallies []TallyRequest `json:",omitempty"`

	// These concern the model's columns, which Encoding computes.
	Encoding *Encoding     `json:",omitempty"`
	Measures []Measure     `json:",omitempty"`
	Sample   *SampleDesign `json:",omitempty"`
	Locate   *[2]int       `json:",omitempty"` // a row and an element of the first column
}

// Summary answers a Query for some consecutive parts. The zero value stands for no parts.
type Summary struct {
	Columns    map[string]*excerpt `json:"columns,omitempty"`
	Kept       []int               `json:"kept,omitempty"` // by part that has rows, those with all required columns
	Statistics []*Statistics       `json:"statistics,omitempty"`
	Missing    map[string][]string `json:"missing,omitempty"` // indices of the missing elements of Partial fields
	Sampled    []int               `json:"sampled,omitempty"` // the positions of the sample's rows
	Sample     [][]byte            `json:"sample,omitempty"`  // their elements, by column
	Witnesses  map[string]witness  `json:"witnesses,omitempty"`
	Place      string              `json:"place,omitempty"`
}

// mostMissing limits the missing elements of a column that is read in parts, because each needs a label.
const mostMissing = 1 << 20

// Summarise answers the query for part i, and reads no other part. It is safe for concurrent use if Parts.Part is.
func (q *Query) Summarise(parts Parts, i int) (*Summary, error) {
	rows := parts.Rows()
	switch {
	case rows[i] == 0, q.Head && total(rows[:i]) > 0:
		return new(Summary), nil
	case q.Head:
		return head(parts, i)
	case q.Encoding == nil:
		return q.tally(parts, i)
	}
	rows = q.Encoding.Rows(parts)
	if len(rows) != len(parts.Rows()) {
		return nil, errChanged
	}
	start := total(rows[:i])
	switch {
	case q.Locate == nil && rows[i] > 0:
		return q.measure(parts, i, start)
	case q.Locate != nil && start <= q.Locate[0] && q.Locate[0] < start+rows[i]:
		place, err := q.Encoding.locate(parts, i, q.Locate[0]-start, q.Locate[1])
		return &Summary{Place: place}, err
	}
	return new(Summary), nil
}

func total(counts []int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}

func head(parts Parts, i int) (*Summary, error) {
	data, err := parts.Part(i, nil)
	if err != nil {
		return nil, err
	}
	s := &Summary{Columns: map[string]*excerpt{}}
	for name, x := range data {
		if s.Columns[name], err = headOf(name, x); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (q *Query) tally(parts Parts, i int) (*Summary, error) {
	var names, required []string
	for _, r := range q.Tallies {
		if names = append(names, r.Column); r.Required {
			required = append(required, r.Column)
		}
	}
	data, err := parts.Part(i, names)
	if err != nil {
		return nil, err
	}
	keep, gaps, err := completeRows(data, required, parts.Rows()[i])
	if err != nil {
		return nil, err
	}
	s := &Summary{Columns: map[string]*excerpt{}, Kept: []int{0}}
	for _, kept := range keep {
		if kept {
			s.Kept[0]++
		}
	}
	for _, r := range q.Tallies {
		e, err := r.tally(data[r.Column], keep)
		if err != nil {
			return nil, err
		}
		e.Gaps = slices.Contains(gaps, r.Column)
		s.Columns[r.Column] = e
	}
	return s, nil
}

// completeRows marks the rows that have all required columns, and returns the columns that other rows lack.
func completeRows(data Data, required []string, rows int) (keep []bool, gaps []string, err error) {
	keep = slices.Repeat([]bool{true}, rows)
	for _, name := range required {
		a, err := knownArray(name, data[name])
		if err != nil {
			return nil, nil, err
		}
		if !slices.Equal(a.Shape, []int{rows}) {
			return nil, nil, fmt.Errorf("data %q has shape %v, want one value in each of %d rows", name, a.Shape, rows)
		}
		if a.MarkMissing(keep) {
			gaps = append(gaps, name)
		}
	}
	return keep, gaps, nil
}

func (q *Query) measure(parts Parts, i, start int) (*Summary, error) {
	columns, err := q.Encoding.Part(parts, i)
	if err != nil {
		return nil, err
	}
	s := &Summary{Missing: map[string][]string{}}
	for _, m := range q.Measures {
		statistics, err := m.of(columns, start)
		if err != nil {
			return nil, err
		}
		s.Statistics = append(s.Statistics, statistics)
	}
	for _, f := range q.Encoding.Fields {
		if k := columnIndex(columns, f.Name); f.Kind == Partial && k >= 0 {
			s.Missing[f.Name] = missingFrom(columns[k].Values().elements(), start)
		}
	}
	if q.Sample != nil {
		if err = q.Sample.draw(s, columns, start); err == nil && q.Sample.Outcome != "" {
			s.Witnesses, err = q.Sample.witnesses(columns)
		}
	}
	return s, err
}

// Merge adds the summary of the parts that follow. It is associative, and does not change next.
func (s *Summary) Merge(next *Summary) {
	for name, e := range next.Columns {
		if own := s.Columns[name]; own != nil {
			own.merge(e)
			continue
		}
		own := *e
		own.Entries = slices.Clone(e.Entries)
		put(&s.Columns, name, &own)
	}
	for k, statistics := range next.Statistics {
		if k == len(s.Statistics) {
			s.Statistics = append(s.Statistics, new(Statistics))
		}
		s.Statistics[k].merge(statistics)
	}
	for name, missing := range next.Missing {
		if len(s.Missing[name]) <= mostMissing {
			put(&s.Missing, name, append(s.Missing[name], missing...))
		}
	}
	for k, elements := range next.Sample {
		if k == len(s.Sample) {
			s.Sample = append(s.Sample, nil)
		}
		s.Sample[k] = append(s.Sample[k], elements...)
	}
	for key, w := range next.Witnesses {
		if own, ok := s.Witnesses[key]; !ok || w.Rank < own.Rank {
			put(&s.Witnesses, key, w)
		}
	}
	s.Kept = append(s.Kept, next.Kept...)
	s.Sampled = append(s.Sampled, next.Sampled...)
	s.Place = cmp.Or(s.Place, next.Place)
}

// put sets an element of a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}
