package source

// This file builds the Model of each front end from what defines it, on a submitter and on a cluster's planner alike.

import (
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Kind names a front end. Requests store it.
type Kind string

// The kinds.
const (
	Formula     Kind = "formula"
	Stan        Kind = "stan"
	ProgramFile Kind = "program_file"
	Example     Kind = "example" // a Go function that drey itself has
	GoFunction  Kind = "go"
)

// Definition is what another machine needs to build a Model. A program file's content is in Model.File.
type Definition struct {
	Kind      Kind // "" if no other machine can
	Name      string
	Precision model.Precision
	Text      string            // of a formula with its files, or of a Stan program
	Includes  map[string]string // the texts that a Stan program includes, by the names that it gives
	Function  *model.Function   // of the kind GoFunction
}

// OfGo returns the Model of a Go function.
func OfGo(f model.Function, name string, precision model.Precision) Model {
	m := OfFunction(name, precision, f.New, f.NewOfParts)
	m.Definition = Definition{Kind: GoFunction, Name: name, Precision: precision, Function: &f}
	return m
}

// OfFormula returns the Model of a formula, whose runs keep the given text.
func OfFormula(f *formula.Formula, name string, precision model.Precision, text plan.Document) Model {
	m := OfFunction(name, precision, f.New, f.NewOfParts)
	m.File = modeldata.File{Document: text, Name: fitted.FormulaFile}
	m.Uses = f.Uses
	m.Definition = Definition{Kind: Formula, Name: name, Precision: precision, Text: f.SelfContained()}
	return m
}

// StanFile is the name of a run's copy of its Stan program.
const StanFile = store.ModelText + "stan"

// ReadStan parses a Stan program whose included files are relative to a directory. The Definition lacks a name and a
// precision.
func ReadStan(text, dir string) (*stan.Program, Definition, error) {
	d := Definition{Kind: Stan, Text: text, Includes: map[string]string{}}
	files := &stan.Includes{Dirs: []string{dir}}
	p, err := stan.Read(text, func(name string) (string, error) {
		included, err := files.Read(name)
		d.Includes[name] = included
		return included, err
	})
	return p, d, err
}

// OfStan returns the Model of a Stan program. file is the base name of its file.
func OfStan(p *stan.Program, d Definition, file string) Model {
	return Model{
		New: func(data model.Data) (modeldata.Model, error) {
			m, debugger, err := p.New(d.Precision, d.Name, data)
			return modeldata.Model{Model: m, Debugger: debugger}, err
		},
		NewOfParts:    func(parts model.Parts) (*model.Model, error) { return p.NewOfParts(d.Precision, d.Name, parts) },
		File:          modeldata.File{Document: plan.Document{Text: []byte(p.Stored()), Source: file}, Name: StanFile},
		PrefersMemory: p.HasGeneratedQuantities(),
		Definition:    d,
	}
}
