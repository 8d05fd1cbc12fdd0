package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// ReadData reads a file of data columns that a program names; datafile.Read says which kinds there are.
func ReadData(path string) (model.Data, error) {
	return dataFile{path: golang.DataPath(path, os.Getenv(golang.PackageVariable))}.read()
}

// dataFile is a file of data, and what decides how it is read.
type dataFile struct {
	path   string // "" for none
	how    datafile.Options
	memory int64 // bytes that the rows may take, 0: what is free
}

// add defines --data and its flags.
func (d *dataFile) add(f *pflag.FlagSet, what string) {
	f.StringVar(&d.path, "data", "", what)
	f.StringVar(&d.how.Sheet, "sheet", "", "`name` of the worksheet, if --data is an Excel file")
	f.Var(&choice{&d.how.Decimal, []string{datafile.Comma, datafile.Point}}, "decimal", "decimal separator in --data, if it is ambiguous")
}

func (d dataFile) read() (model.Data, error) { return fitted.ReadData(d.path, d.how) }

// find returns the model of that name.
func (p *Program) find(name string) (*Model, error) {
	if m, err := p.openText(name); m != nil || err != nil {
		return m, err
	}
	var names []string
	for i := range p.Models {
		if p.Models[i].Name == name {
			return &p.Models[i], nil
		}
		names = append(names, p.Models[i].Name)
	}
	known := "models: " + strings.Join(names, ", ")
	if len(names) > 10 {
		known = p.Name + " models lists those that are built in"
	}
	return nil, usage("unknown model %q%s (%s; a program file ends in %s; "+
		"name your own model by its directory, which %s init DIR creates)", name, suggestion(name, names), known, dreyfile.Extension, p.Name)
}

// inputs are what a command was told of a model besides its name.
type inputs struct {
	data      dataFile // none for the model's own data
	precision model.Precision
	asked     bool // the precision was asked for and is not a default
}

// bound is bind, which is shown where it takes long.
func (c *command) bound(m *Model, in inputs, o outputFlags) (plan.Model, error) {
	defer c.busy(o, "reading the data and the model")()
	return c.bind(m, in)
}

// bind returns a model with the data of a file, or with its own.
func (p *Program) bind(m *Model, in inputs) (plan.Model, error) {
	out, err := m.origin().bind(in)
	out.Program = p.identity()
	return out, err
}

// reopen returns the model of a run with the copy of its data, to go on with the run or to predict from it.
func (p *Program) reopen(command string, at place) (plan.Model, error) {
	run, err := store.ReadRun(at.dir)
	if err != nil {
		return plan.Model{}, asUsage(err)
	}
	if run.Program.BuiltIn != p.BuiltIn {
		err := usage("%s is a run of %s, a model of %s: %s", at.run, run.Model, owner(run), wayBack(run, command, at.run))
		if p.BuiltIn {
			err = &otherProgram{err, run, at.dir}
		}
		return plan.Model{}, err
	}
	if out, ok, err := p.reopenText(run, at.dir); ok || err != nil {
		return out, err
	}
	var m *Model
	for i := range p.Models {
		if p.Models[i].Name == run.Model {
			m = &p.Models[i]
		}
	}
	if m == nil && p.BuiltIn {
		return plan.Model{}, usage("%s has no copy of the program file that %s was run from, which %s needs: "+
			"it comes from a cluster of an earlier version, or the copy was lost", at.run, run.Model, command)
	}
	if m == nil {
		return plan.Model{}, usage("%s is a run of %s, a model of %s, which this program does not have: %s", at.run, run.Model, owner(run), wayBack(run, command, at.run))
	}
	precision := model.Precision(run.Settings.Precision)
	if err := precision.Validate(); err != nil {
		return plan.Model{}, fmt.Errorf("%s: %w", at.run, err)
	}
	out, err := m.origin().rebind(run, at.dir, precision)
	out.Program = p.identity()
	return out, err
}

// modelOf returns the model of a run for what needs no function of its program: the copy of the program file does, whoever made it.
func (p *Program) modelOf(command string, at place, run *store.Run) (plan.Model, error) {
	if out, ok, err := p.reopenText(run, at.dir); ok || err != nil {
		return out, err
	}
	return p.reopen(command, at)
}

// reopenText returns the model of a run that was read from a text, of which the run keeps a copy; ok is false for other runs.
func (p *Program) reopenText(run *store.Run, dir string) (out plan.Model, ok bool, err error) {
	kind, kept, ok := p.textOf(run)
	if !ok {
		return out, false, nil
	}
	m, err := kind.reopen(filepath.Join(dir, kept.Name), kept.Source)
	if err != nil {
		return out, true, err
	}
	out, err = m.origin().rebind(run, dir, model.Precision(run.Settings.Precision))
	out.Program = p.identity()
	return out, true, err
}

// owner names the program that made a run.
func owner(run *store.Run) string {
	if run.Program.BuiltIn {
		return "drey itself"
	}
	if run.Program.ImportPath != "" {
		return "the program " + run.Program.ImportPath
	}
	return "the program " + run.Program.Name
}

// wayBack says what to run to go on with a run.
func wayBack(run *store.Run, command, name string) string {
	switch {
	case run.Program.BuiltIn:
		return fmt.Sprintf("use drey %s %s", command, name)
	case run.Program.ImportPath != "":
		return fmt.Sprintf("call drey %s %s in the module of that program", command, name)
	}
	return fmt.Sprintf("use that program: %s %s %s", run.Program.Name, command, name)
}
