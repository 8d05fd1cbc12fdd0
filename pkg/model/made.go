package model

import (
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Bound are data as the function of a model takes them that was made for these data.
type Bound struct {
	Fields   []dataset.Field
	Data     Data
	Notes    []string // for Model.Notes
	Function func(*Context, Inputs)
	// Normalised is Function with the normalising constants that it drops; nil if it drops none. See Options.Normalised.
	Normalised func(*Context, Inputs)
	// Unnormalised is for the field of Model.
	Unnormalised UnnormalisedPriors
	// Anew says that other rows need another function; else the same one takes them, which then is that of a model that predicts.
	Anew bool
	// Complete returns all data for predictions, given other values of some; nil: these are other rows, as Model.WithRows has them.
	Complete func(other Data) (Data, error)
	// Likelihood names a deterministic site that is the log likelihood by observation, "" for none.
	Likelihood string
	// Derive adds to other rows the columns that are made of theirs, as Data has them for these; nil where there are none.
	Derive func(rows Data) (Data, error)
	Priors func() []string // for Model.Priors
	Terms  []string        // for Model.Terms

	Language   Language          // for Model.Language
	NonCentred map[string]string // for Model.NonCentred

	// Events and References are for the fields of Model.
	Events, References map[string]string

	Dropped    *DroppedRows // for Model.Dropped
	EmptyCells []string     // for Model.EmptyCells
}

// DroppedRows says how many rows of the data were left out because they have missing values.
type DroppedRows struct {
	Count   int
	Of      int      // rows that the data had
	Columns []string // in which values are missing
}

// FunctionFor returns the Function of a model that is made anew for each data set: its programs depend on the numbers.
func FunctionFor(make func(data Data) (*Bound, error)) Function { return Function{make: make} }

// made is bind for such a function.
func (f Function) made(name string, float tensor.DType, data Data) (*Model, error) {
	b, err := f.make(data)
	if err != nil {
		return nil, err
	}
	m, err := FunctionOn(b.Fields, b.Function).bind(name, float, b.Data)
	if err != nil {
		return nil, err
	}
	m.Notes = append(m.Notes, b.Notes...)
	m.complete, m.likelihood = b.Complete, b.Likelihood
	m.derive, m.Priors, m.Terms = b.Derive, b.Priors, b.Terms
	m.Events, m.References = b.Events, b.References
	m.Dropped, m.EmptyCells = b.Dropped, b.EmptyCells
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
