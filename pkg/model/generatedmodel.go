package model

// This file binds model functions that are generated for each data set, such as formulas and Stan programs.

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Bound is a model function generated for one data set, together with the data in the form that it takes.
type Bound struct {
	Fields []dataset.Field
	Data   Data
	// Streamed replaces Data if it is not nil. It comes from a dataset.Survey, and has the model's float type.
	Streamed *dataset.Bound
	Text     string   // for Model.Text
	Notes    []string // for Model.Notes
	Function func(*Context, Inputs)
	// Normalised is Function with the normalising constants that it drops; nil if it drops none. See Options.Normalised.
	Normalised func(*Context, Inputs)
	// Unnormalised sets Model.Unnormalised.
	Unnormalised UnnormalisedPriors
	// Anew means that new data need a newly generated function. Otherwise predictions reuse this one.
	Anew bool
	// Complete returns the full data for predictions, given new values for some variables. If it is nil, the new data
	// are new rows, as in Model.WithRows.
	Complete func(other Data) (Data, error)
	// Likelihood names a deterministic site that holds the pointwise log likelihood; "" for none.
	Likelihood string
	Measure    bundle.Measure // of that likelihood; "" if it is not known
	// Derive adds to new rows the derived columns that Data has for the training rows; nil if there are none.
	Derive func(rows Data) (Data, error)
	Priors func() []string // for Model.Priors
	// Describe sets Model.Describe, and Model.Priors to its lines.
	Describe func() Description
	Terms    []string // for Model.Terms

	Language   Language          // for Model.Language
	NonCentred map[string]string // for Model.NonCentred

	// Events and References set the fields of Model with the same names.
	Events, References map[string]string

	Dropped    *DroppedRows // for Model.Dropped
	EmptyCells []string     // for Model.EmptyCells
	Weights    []Weights    // for Model.Weights

	Responses map[string]Response // for Model.Responses
}

// Description lists the families, links and priors of a model that chose them from a formula and its data.
type Description struct {
	Families []FamilyDescription
	Links    []ParameterLink
	Priors   []PriorDescription
	// NullDirection is nil unless some coefficients are aliased. It is then a change of the sites' elements that leaves the
	// likelihood as it is, and moves every quantity that is not estimable.
	NullDirection map[string][]float64
}

// FamilyDescription is the family of a response, or of a mixture component.
type FamilyDescription struct {
	Response, Family string
	Link             string // "" for a compositional family
	Note             string // ends the family's line, such as ", each column against a"
}

// ParameterLink is the link of a distributional parameter that has a linear predictor.
type ParameterLink struct{ Parameter, Link string }

// PriorDescription is the prior of a site.
type PriorDescription struct {
	Site, Distribution, Meaning string
	Interval                    string // the central 90 %, as "-1 to 1"; "" if it is unknown
	Centred                     bool   // the prior applies with the predictors at their means
}

// Lines returns one line for each family and one for each prior.
func (d Description) Lines() (lines []string) {
	labelled := func(label, text string) string {
		if text == "" {
			return ""
		}
		return label + text
	}
	for _, f := range d.Families {
		lines = append(lines, f.Response+": family "+f.Family+labelled(", link ", f.Link)+f.Note)
	}
	for _, p := range d.Priors {
		lines = append(lines, p.Site+" ~ "+p.Distribution+": "+p.Meaning+labelled("; 90 % from ", p.Interval))
	}
	return lines
}

// DroppedRows says how many rows of the data were left out because they have missing values.
type DroppedRows struct {
	Count   int
	Of      int      // rows that the data had
	Columns []string // in which values are missing
}

// Note returns the entry of Model.Notes that reports the rows.
func (d *DroppedRows) Note() string {
	rows := "rows"
	if d.Count == 1 {
		rows = "row"
	}
	return fmt.Sprintf("dropped %d %s with missing values in %s", d.Count, rows, strings.Join(d.Columns, " or "))
}

// FunctionFor returns the Function of a model that is generated for each data set, so that its programs depend on the
// data values.
func FunctionFor(make func(data Data) (*Bound, error)) Function { return Function{make: make} }

// made implements bind for a function from FunctionFor.
func (f Function) made(name string, float tensor.DType, data Data) (*Model, error) {
	b, err := f.make(data)
	if err != nil {
		return nil, err
	}
	var m *Model
	if on := FunctionOn(b.Fields, b.Function); b.Streamed != nil && on.wrong == nil {
		m = on.bound(name, float, b.Streamed)
	} else if m, err = on.bind(name, float, b.Data); err != nil {
		return nil, err
	}
	m.Text = b.Text
	m.Notes = append(m.Notes, b.Notes...)
	m.complete, m.likelihood, m.measure, m.Weights = b.Complete, b.Likelihood, b.Measure, b.Weights
	m.derive, m.Priors, m.Terms = b.Derive, b.Priors, b.Terms
	if m.Describe = b.Describe; b.Describe != nil {
		m.Priors = func() []string { return b.Describe().Lines() }
	}
	m.Events, m.References = b.Events, b.References
	m.Dropped, m.EmptyCells, m.Responses = b.Dropped, b.EmptyCells, b.Responses
	m.Language, m.NonCentred = b.Language, b.NonCentred
	if m.Unnormalised = b.Unnormalised; b.Normalised != nil {
		m.normalised = FunctionOn(b.Fields, b.Normalised).bound(name, float, &m.data).program
	}
	if b.Anew {
		m.again = func(data Data) (*Model, error) { return f.made(name, float, data) }
	}
	return m, nil
}

// Float returns the float type of the programs that are traced.
func (in Inputs) Float() tensor.DType { return in.float }
