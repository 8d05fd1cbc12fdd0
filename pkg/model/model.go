package model

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Model is a model function bound to its data. It is the input of Compile.
type Model struct {
	Name    string
	Float   tensor.DType   // of the programs' positions and results: F64 or F32
	Columns []Column       // the data, parameters of every program in this order
	Statics map[string]int // the int fields of the data struct, part of the programs
	Notes   []string       // notices for the user about how the data were read, such as unused columns
	// Priors describes, one per line, the priors of a model that chose them from its data. It is nil for other models.
	Priors   func() []string
	Describe func() Description // the same in fields; nil unless the model comes from a formula
	Terms    []string           // the predictor columns of such a model
	// Events has, for each binary outcome of such a model, the value whose probability is modelled. References has the reference level of each factor with
	// treatment contrasts, and of each categorical outcome. Both are by the column's name.
	Events, References map[string]string
	// Dropped describes the rows that such a model dropped; nil for none.
	Dropped *DroppedRows
	// EmptyCells has a note for each term with a factor level, or a combination of levels, that no row has,
	// and for other aliased coefficients.
	EmptyCells []string
	// Weights describes each response of a formula that has weights.
	Weights []Weights
	// Responses describes the observed sites of such a model, by name.
	Responses map[string]Response
	// Unnormalised names priors that the model's text shows not to integrate to 1.
	Unnormalised UnnormalisedPriors

	// Text is the source that a run must store to build this model again, if that depends on the data; otherwise "".
	Text string

	Language Language
	// NonCentred says how to non-centre each latent site that is centred, for languages whose sites have no distributions.
	NonCentred map[string]string
	// Places replaces Bundle.Places for a streamed model that is not written in Go.
	Places map[string]string

	data     dataset.Bound
	derive   func(Data) (Data, error) // of Bound
	replaced map[string]bool          // set by WithRows: the training columns and statics that the new rows changed
	before   *Model                   // set by WithRows: the model with the training data
	order    dataset.Succession       // set by WithRows: how the rows align with the training rows
	tracer   Tracer                   // traces a model in another process; otherwise nil
	program  func(columns []tensor.Value, statics map[string]int) Program
	guide    func(columns []tensor.Value, statics map[string]int) Program // nil without a custom guide
	again    func(data Data) (*Model, error)                              // binds other data; nil for an imported model
	outline  func(t Task) (*Model, error)                                 // binds columns without elements; nil for an imported model
	imported *importer                                                    // nil for a model that bind runs
	mixed    bool
	ofData   bool            // its function was generated for these data
	drawn    map[string]bool // discrete sites to sample instead of marginalising
	points   bool            // see withPoints
	part     bool            // set by Over
	variant  *Variant        // set by Variant

	complete   func(other Data) (Data, error) // see Bound
	likelihood string                         // see Bound
	measure    bundle.Measure                 // see Bound

	normalised func(columns []tensor.Value, statics map[string]int) Program // program of Bound.Normalised, or nil
}

// New binds data to the model function fn. D is a struct whose fields name the columns (see Bind), or struct{} for a
// model without data. float is the model's float type.
func New[D any](name string, float tensor.DType, fn func(*Context, D), data Data) (*Model, error) {
	return FunctionOf(fn).bind(name, float, data)
}

// Function is a model function with its data type erased. This keeps the generic functions to one line each, so little
// code is instantiated for each type D.
type Function struct {
	declared []reflect.StructField // of each of fields, where they come from a Go struct
	fields   []dataset.Field
	wrong    error // a *SchemaError if the fields are invalid
	call     func(c *Context, data Inputs)
	guide    func(c *Context, data Inputs) // nil without a custom guide
	tracer   Tracer                        // traces a function in another process; otherwise nil
	make     func(Data) (*Bound, error)    // generates the function from the data; otherwise nil
}

// FunctionOf returns the Function of fn.
func FunctionOf[D any](fn func(*Context, D)) Function {
	return ofStruct(reflect.TypeFor[D](), func(c *Context, data any) { fn(c, *data.(*D)) })
}

// ofStruct returns the Function of call, which takes a pointer to a data struct of type t.
func ofStruct(t reflect.Type, call func(c *Context, data any)) Function {
	s, err := structOf(t)
	if err != nil {
		return Function{wrong: err}
	}
	return Function{fields: s.fields, declared: s.declared, call: func(c *Context, in Inputs) {
		d := reflect.New(t)
		s.fill(d.Elem(), in)
		call(c, d.Interface())
	}}
}

// FunctionOn returns the Function of fn, whose data have the given fields. It is for models that are not Go functions
// of a struct.
func FunctionOn(fields []dataset.Field, fn func(*Context, Inputs)) Function {
	f := Function{fields: fields, call: fn}
	if i, err := dataset.Check(fields); err != nil {
		f.wrong = schemaError("data %q: %v", fields[i].Name, err)
	}
	return f
}

func (f Function) bind(name string, float tensor.DType, data Data) (*Model, error) {
	if f.wrong != nil {
		return nil, f.wrong
	}
	if f.make != nil {
		m, err := f.made(name, float, data)
		if err == nil {
			m.ofData = true
		}
		return m, err
	}
	b, err := dataset.Bind(f.fields, data, float)
	if err != nil {
		return nil, err
	}
	return f.bound(name, float, b), nil
}

// bound returns the model for already bound data.
func (f Function) bound(name string, float tensor.DType, b *dataset.Bound) *Model {
	with := func(call func(*Context, Inputs)) func([]tensor.Value, map[string]int) Program {
		if call == nil {
			return nil
		}
		return func(columns []tensor.Value, statics map[string]int) Program {
			in := inputs(b, float, columns, statics)
			return func(c *Context) { call(c, in) }
		}
	}
	return &Model{
		Name: name, Float: float, Columns: b.Columns, Statics: b.Statics, Notes: b.Notes, data: *b, tracer: f.tracer,
		again:   func(data Data) (*Model, error) { return f.bind(name, float, data) },
		outline: f.outlined,
		program: with(f.call), guide: with(f.guide),
	}
}

// bind returns the model's function with its data.
func (m *Model) bind(columns []tensor.Value) Program {
	p := m.program(columns, m.Statics)
	if m.points {
		p = p.With(handle(pointing{}))
	}
	if !m.part {
		return p
	}
	return func(c *Context) {
		in := *c
		in.part = true
		p(&in)
	}
}

// With returns the model wrapped in handlers, the first one innermost.
func (m *Model) With(handlers ...Handler) *Model {
	out := *m
	out.imported = nil
	if m.normalised != nil {
		out.normalised = m.withConstants(true).With(handlers...).program
	}
	out.program = func(columns []tensor.Value, statics map[string]int) Program {
		return m.program(columns, statics).With(handlers...)
	}
	out.again = m.then(func(m *Model) (*Model, error) { return m.With(handlers...), nil })
	out.outline = func(t Task) (*Model, error) {
		other, err := m.outline(t)
		if err != nil {
			return nil, err
		}
		return other.With(handlers...), nil
	}
	return &out
}

// then composes m.again with a change to the resulting model.
func (m *Model) then(change func(*Model) (*Model, error)) func(Data) (*Model, error) {
	if m.again == nil {
		return nil
	}
	return func(data Data) (*Model, error) {
		other, err := m.again(data)
		if err != nil {
			return nil, err
		}
		return change(other)
	}
}

func (m *Model) dataParams() []tensor.Param {
	out := make([]tensor.Param, len(m.Columns))
	for i, c := range m.Columns {
		out[i] = m.data.Param(c)
		out[i].Name = bundle.DataPrefix + c.Name
	}
	return out
}

// result is a named result of a program.
type result struct {
	name  string
	value tensor.Value
}

// trace records a program whose parameters are lead, the data columns and trail. fn receives the model bound to the
// columns. A panic in the model is returned as an error with its source location.
func (m *Model) trace(name string, lead, trail []tensor.Param, fn func(p Program, lead, trail []tensor.Value) []result) (*tensor.Func, error) {
	return m.traceColumns(name, lead, trail, func(lead, columns, trail []tensor.Value) []result {
		return fn(anchored(m.bind(columns), slices.Concat(lead, columns, trail)[0]), lead, trail)
	})
}

// anchored returns p with its Context anchored to the trace of anchor.
func anchored(p Program, anchor tensor.Value) Program {
	return func(c *Context) {
		in := *c
		in.anchor = anchor
		p(&in)
	}
}

// traceColumns is like trace, but passes the columns to fn.
func (m *Model) traceColumns(name string, lead, trail []tensor.Param, fn func(lead, columns, trail []tensor.Value) []result) (f *tensor.Func, err error) {
	defer m.recovered(&err)
	params := append(append(append([]tensor.Param(nil), lead...), m.dataParams()...), trail...)
	var names []string
	f, err = tensor.Trace(name, m.Float, params, func(args []tensor.Value) []tensor.Value {
		nl, nd := len(lead), len(m.Columns)
		out := fn(args[:nl], m.widened(args[nl:nl+nd]), args[nl+nd:])
		values := make([]tensor.Value, len(out))
		for i, r := range out {
			names = append(names, r.name)
			values[i] = r.value
		}
		return values
	})
	if err != nil {
		return nil, m.named(err)
	}
	for i := range f.Out {
		f.Out[i].Name = names[i]
	}
	return f, nil
}

// namedError is an error that begins with the name of its model.
type namedError struct {
	model string
	err   error
}

func (e *namedError) Error() string { return "model " + e.model + ": " + e.err.Error() }
func (e *namedError) Unwrap() error { return e.err }

// named prefixes an error with the model's name. If an absent column caused it, it also names the candidates.
func (m *Model) named(err error) error {
	e := new(tensor.Error)
	if !errors.As(err, &e) || !e.Absent {
		return &namedError{m.Name, err}
	}
	lacking, optional := m.data.Lacking()
	if len(lacking) > 0 && e.Site == "" {
		which := phrase.Names(lacking)
		if len(lacking) > 1 {
			which = "one of " + which
		}
		return fmt.Errorf("model %s: the model uses a column that is missing from the data (%s), at %s:%d; if it only describes how the training rows were observed, such as a censoring indicator, any value will do", m.Name, which, e.File, e.Line)
	}
	if len(optional) > 0 {
		notes := append([]string{"optional columns missing from the data: " + phrase.Names(optional)}, m.Notes...) // an unused column may be the missing one
		return &namedError{m.Name, fmt.Errorf("%w; %s", err, strings.Join(notes, "; "))}
	}
	return &namedError{m.Name, err}
}

// recovered, when deferred, converts a panic to an error.
func (m *Model) recovered(err *error) {
	switch r := recover().(type) {
	case nil:
	case *tensor.Error:
		*err = m.named(r)
	default:
		*err = panicError(r)
	}
}

// panicError describes a panic of a model's own code, which is still on the stack, without a stack trace.
func panicError(r any) error {
	file, line := tensor.CallerOutside()
	msg := strings.TrimPrefix(fmt.Sprint(r), "runtime error: ")
	if file == "" {
		return fmt.Errorf("model panicked: %s", msg)
	}
	return fmt.Errorf("model panicked at %s:%d: %s", file, line, msg)
}
