package model

// This file traces model functions that live in another process.

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Tracer traces a model function that lives in another process. Tracing needs only a description of the data.
type Tracer interface {
	Trace(Task) (*Traced, error)
}

// Task is a request to a Tracer. It describes the model's bound data and names the programs to trace.
type Task struct {
	Name     string              `json:"name"`
	Float    string              `json:"float"`
	Mixed    bool                `json:"mixed,omitempty"`
	Columns  []ColumnInfo        `json:"columns"`
	Below    []int               `json:"below,omitempty"` // of each, see tensor.Param
	Done     []*Transform        `json:"done,omitempty"`  // likewise, see Column.Transform
	Statics  map[string]int      `json:"statics,omitempty"`
	Groups   map[string][]string `json:"groups,omitempty"`   // factor levels, by column name and by shared name
	Replaced map[string]bool     `json:"replaced,omitempty"` // set by WithRows
	Variant  *Variant            `json:"variant,omitempty"`  // set by Model.Variant

	Before *Task              `json:"before,omitempty"` // set by WithRows: the training columns, statics and groups
	Order  dataset.Succession `json:"order"`            // set by WithRows

	Program  string              `json:"program"`
	Options  Options             `json:"options"`            // for Compile
	Drawn    map[string]SiteInfo `json:"drawn,omitempty"`    // for CompilePredictions
	NewRows  bool                `json:"new_rows,omitempty"` // for CompilePredictions
	Manifest *Manifest           `json:"manifest,omitempty"` // of the bundle whose log likelihood is wanted
}

// Values of Task.Program.
const (
	wholeBundle      = "bundle"
	priorAlone       = "prior"
	predictionsAlone = "predictions"
	likelihoodAlone  = "log_likelihood"
	graphAlone       = "graph"
	designAlone      = "design"
)

// Traced is the result of a Task: a bundle, the program of Bundle.LogLikelihood or Model.Design, or a structure.
type Traced struct {
	Bundle
	Likelihood *tensor.Func
	Structure  *Structure
}

// Trace performs a task for the model function f.
func (f Function) Trace(t Task) (*Traced, error) {
	m, err := f.outlined(t)
	if err != nil {
		return nil, err
	}
	var b *Bundle
	switch t.Program {
	case wholeBundle:
		b, err = Compile(m, t.Options)
	case priorAlone:
		b, err = CompilePrior(m)
	case predictionsAlone:
		b, err = CompilePredictions(m, t.Drawn, t.NewRows)
	case likelihoodAlone:
		program, err := m.LogLikelihood(&Bundle{Manifest: *t.Manifest})
		return &Traced{Likelihood: program}, err
	case designAlone:
		program, err := m.Design()
		return &Traced{Likelihood: program}, err
	case graphAlone:
		s, err := StructureOf(m)
		return &Traced{Structure: s}, err
	default:
		err = fmt.Errorf("unknown model program %q", t.Program)
	}
	if err != nil {
		return nil, err
	}
	return &Traced{Bundle: *b}, nil
}

// outlined returns the model of a task. Its columns have no elements.
func (f Function) outlined(t Task) (*Model, error) {
	if f.wrong != nil {
		return nil, f.wrong
	}
	b := &dataset.Bound{Fields: f.fields, Statics: t.Statics, Groups: t.Groups}
	for _, field := range f.fields {
		i := slices.IndexFunc(t.Columns, func(c ColumnInfo) bool { return c.Name == field.Name })
		if i < 0 || field.Kind == dataset.Count {
			continue
		}
		c := Column{Name: field.Name, DType: tensor.ParseDType(t.Columns[i].DType), Shape: t.Columns[i].Shape, Groups: t.Groups[field.Name]}
		if i < len(t.Below) {
			c.Reach = t.Below[i]
		}
		if i < len(t.Done) {
			c.Transform = t.Done[i]
		}
		b.Columns = append(b.Columns, c)
	}
	m := f.bound(t.Name, tensor.ParseDType(t.Float), b)
	m.mixed, m.replaced, m.order = t.Mixed, t.Replaced, t.Order
	if t.Variant != nil {
		return m.Variant(*t.Variant)
	}
	if t.Before == nil {
		return m, nil
	}
	before := *t.Before
	before.Name, before.Float, before.Mixed = t.Name, t.Float, t.Mixed
	var err error
	m.before, err = f.outlined(before)
	return m, err
}

// traced sends a task to the model's tracer.
func (m *Model) traced(t Task) (*Traced, error) { return m.tracer.Trace(m.task(t)) }

// task fills in t with the description of the model.
func (m *Model) task(t Task) Task {
	t.Name, t.Float, t.Mixed, t.Order, t.Replaced = m.Name, m.Float.String(), m.mixed, m.order, m.replaced
	t.describe(m)
	t.Variant = m.variant
	if m.before != nil {
		t.Before = &Task{}
		t.Before.describe(m.before)
	}
	return t
}

// Signature returns a string that is equal for models of one Function that compile to the same programs. It encodes
// everything about the data except the elements of the columns. ok is false if the programs may depend on those too.
// For a variant, it identifies the results of WithValues.
func (m *Model) Signature() (text string, ok bool) {
	if m.variant == nil && (m.ofData || m.outline == nil) {
		return "", false
	}
	b, err := json.Marshal(m.task(Task{}))
	return string(b), err == nil
}

// describe copies the description of the model's data into the task.
func (t *Task) describe(m *Model) {
	t.Columns, t.Statics, t.Groups, t.Below, t.Done = bundle.ColumnInfos(m.Columns), m.Statics, m.data.Groups, nil, nil
	for _, c := range m.Columns {
		t.Below, t.Done = append(t.Below, c.Below()), append(t.Done, c.Transform)
	}
}

// tracedBundle is traced for a bundle.
func (m *Model) tracedBundle(t Task) (*Bundle, error) {
	out, err := m.traced(t)
	if err != nil {
		return nil, err
	}
	return &out.Bundle, nil
}

// DataStruct describes the data of a model function to another process.
type DataStruct struct {
	Fields []dataset.Field `json:"fields"`
	Wrong  string          `json:"wrong,omitempty"` // the text of a SchemaError
}

// Data describes the data that the function takes.
func (f Function) Data() DataStruct {
	if wrong := new(SchemaError); errors.As(f.wrong, &wrong) {
		return DataStruct{Wrong: wrong.msg}
	}
	return DataStruct{Fields: withDeclarations(f.fields, f.declared)}
}

// Elsewhere returns a proxy for a function in another process, given its Data. Handlers cannot be applied to its models
// in this process.
func Elsewhere(d DataStruct, t Tracer) Function {
	f := Function{tracer: t}
	f.fields, f.wrong = fromDeclarations(d.Fields)
	if d.Wrong != "" {
		f.wrong = schemaError("%s", d.Wrong)
	}
	return f
}
