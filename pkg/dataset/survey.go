package dataset

// The survey of a table: the passes from which a front end builds a model, without holding the rows (ADR 0095).

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Surveyor is a table that makes the passes of a survey itself, on several threads or on a cluster.
type Surveyor interface {
	Parts
	// Survey returns the summaries of all parts, merged in order.
	Survey(q *Query) (*Summary, error)
}

// Findings are the answers to a survey's queries. They can be marshalled as JSON; see Recall.
type Findings struct {
	Rows    []int               `json:"rows"`    // of each part
	Answers map[string]*Summary `json:"answers"` // by the SHA-256 of the query's JSON
	Sample  *sampleLayout       `json:"sample,omitempty"`
}

// Recall returns the table of a stored run, on which its model is built again without reading any rows. parts is nil if
// they are not needed later either. findings is nil for a run that was stored without them: it keeps the means and
// standard deviations of its release, which rounded their sums row by row.
func Recall(findings *Findings, parts Parts) Parts { return recalled{findings, parts} }

type recalled struct {
	findings *Findings
	parts    Parts
}

func (r recalled) Rows() []int {
	if r.parts == nil {
		return r.findings.Rows
	}
	return r.parts.Rows()
}

func (r recalled) Part(i int, names []string) (Data, error) {
	if r.parts == nil {
		return nil, errors.New("the run's stored survey does not suffice: the fitted rows are needed")
	}
	return r.parts.Part(i, names)
}

// Survey asks about a table, and records the answers. None depends on how the rows are divided into parts.
type Survey struct {
	parts     Parts
	stored    map[string]*Summary
	findings  *Findings
	isEarlier bool // see Recall

	required []string // the columns whose missing values drop rows
	kept     []int    // by part
}

// NewSurvey begins the survey of a table.
func NewSurvey(parts Parts) *Survey {
	s := &Survey{parts: parts, kept: parts.Rows(), findings: &Findings{Rows: parts.Rows(), Answers: map[string]*Summary{}}}
	if r, ok := parts.(recalled); ok {
		s.isEarlier = r.findings == nil
		if !s.isEarlier && slices.Equal(r.findings.Rows, parts.Rows()) {
			s.stored = r.findings.Answers
		}
		if r.parts != nil {
			s.parts = r.parts
		}
	}
	return s
}

// Rows returns the number of rows that Tally has kept, and that of all rows.
func (s *Survey) Rows() (kept, all int) { return total(s.kept), total(s.findings.Rows) }

// ask answers a query, by a pass over the table unless the answer is stored.
func (s *Survey) ask(q *Query) (answer *Summary, key string, err error) {
	text, err := json.Marshal(q)
	if err != nil {
		return nil, "", err
	}
	key = fmt.Sprintf("%x", sha256.Sum256(text))
	if answer = s.stored[key]; answer == nil {
		if answer, err = s.pass(q); err != nil {
			return nil, "", err
		}
	}
	s.findings.Answers[key] = answer
	return answer, key, nil
}

func (s *Survey) pass(q *Query) (*Summary, error) {
	if surveyor, ok := s.parts.(Surveyor); ok {
		return surveyor.Survey(q)
	}
	all := new(Summary)
	for i := range s.findings.Rows {
		next, err := q.Summarise(s.parts, i)
		if err != nil {
			return nil, err
		}
		all.Merge(next)
	}
	return all, nil
}

// Head returns the first rows of all columns. It reads one part.
func (s *Survey) Head() (Data, error) {
	if total(s.findings.Rows) == 0 {
		return nil, errors.New("the data have no rows")
	}
	answer, _, err := s.ask(&Query{Name: "reading the header", Head: true})
	if err != nil {
		return nil, err
	}
	data := Data{}
	for name, e := range answer.Columns {
		data[name] = e.value()
	}
	return data, nil
}

// Tally lists the values of some columns in one pass. Later passes leave out the rows that lack a required column.
func (s *Survey) Tally(requests []TallyRequest) ([]Tally, error) {
	excerpts, err := s.tally(requests)
	if err != nil {
		return nil, err
	}
	var out []Tally
	for _, r := range requests {
		e := excerpts[r.Column]
		t := Tally{Array: e.array(), Gaps: e.Gaps, Truncated: e.Truncated}
		for _, x := range e.Entries {
			t.Counts = append(t.Counts, x.Count)
		}
		out = append(out, t)
	}
	return out, nil
}

func (s *Survey) tally(requests []TallyRequest) (map[string]*excerpt, error) {
	if len(requests) == 0 {
		return nil, nil
	}
	answer, _, err := s.ask(&Query{Name: "finding levels", Tallies: requests})
	if err != nil {
		return nil, err
	}
	s.kept, s.required = make([]int, len(s.kept)), nil
	counts := answer.Kept
	for i, rows := range s.findings.Rows {
		if rows > 0 {
			s.kept[i], counts = counts[0], counts[1:]
		}
	}
	for _, r := range requests {
		if answer.Columns[r.Column].Gaps {
			s.required = append(s.required, r.Column)
		}
	}
	return answer.Columns, nil
}

// Bind binds fields to the table. excerpts has a vector for each field that gives it the levels or the transform of the
// whole column, such as that of its Tally. sources has the table's name of each field that is not derived.
func (s *Survey) Bind(fields []Field, excerpts Data, sources map[string]string, derived []Derived, float tensor.DType) (*Bound, error) {
	b, err := bind(fields, excerpts, float, forTable)
	if err != nil {
		return nil, err
	}
	b.parts = &partly{parts: s.parts, encoding: Encoding{Sources: sources, Derived: derived, Required: s.required}}
	if s.required != nil {
		b.parts.encoding.Kept = s.kept
	}
	if !s.isEarlier {
		b.findings = s.findings
	}
	for i := range b.Columns {
		b.Columns[i].Shape, b.Columns[i].Bytes = []int{total(s.kept)}, nil
	}
	return b, nil
}

// Measure computes statistics of the columns of e in one pass, which reads only the columns that it needs.
func (s *Survey) Measure(e *Encoding, measures []Measure) ([]*Statistics, error) {
	var names []string
	for _, m := range measures {
		names = append(names, m.Expression.Inputs...)
	}
	answer, _, err := s.ask(&Query{Name: "measuring terms", Encoding: e.only(names), Measures: measures})
	if err != nil {
		return nil, err
	}
	return answer.Statistics, nil
}

// Sample is Measure, and in the same pass samples all columns. rows are the positions of the sample's rows.
func (s *Survey) Sample(e *Encoding, measures []Measure, d SampleDesign) (_ []*Statistics, sample []Column, rows []int, err error) {
	answer, key, err := s.ask(&Query{Name: "measuring columns", Encoding: e, Measures: measures, Sample: &d})
	if err != nil {
		return nil, nil, nil, err
	}
	if d.Outcome != "" {
		s.findings.Sample = &sampleLayout{Query: key, Outcome: d.Outcome, Columns: make([]Column, len(e.Columns))}
	}
	for k, c := range e.Columns {
		if d.Outcome != "" && d.covers(c) {
			s.findings.Sample.Columns[k] = c
		}
		sample = append(sample, c.withRows(len(answer.Sampled), answer.Sample[k]))
	}
	return answer.Statistics, sample, answer.Sampled, nil
}

// Locate names an element in a row of a column for messages, by its file and line. It reads one part.
func (s *Survey) Locate(e *Encoding, column string, row, element int) string {
	answer, _, err := s.ask(&Query{Name: "locating a row", Encoding: e.only([]string{column}), Locate: &[2]int{row, element}})
	if err != nil { // the message that needs the place matters more
		return fmt.Sprintf("row %d", row+1)
	}
	return answer.Place
}
