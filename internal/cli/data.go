package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/frontend/golang"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
)

// ReadData reads a data file that a user's program names. See datafile.Read for the formats.
func ReadData(path string) (model.Data, error) {
	return dataFile{path: golang.DataPath(path, os.Getenv(golang.PackageVariable))}.read()
}

// dataFile is a data file with the options for reading it.
type dataFile struct {
	path   string // "" for none
	how    datafile.Options
	memory int64 // limit for the rows in bytes; 0 means the free memory
}

// add defines --data and its flags.
func (d *dataFile) add(f *pflag.FlagSet, what string) {
	f.StringVar(&d.path, "data", "", what)
	f.StringVar(&d.how.Sheet, "sheet", "", "`name` of the worksheet or R data frame, if --data has several")
	f.Var(&choiceFlag{&d.how.Decimal, []string{datafile.Comma, datafile.Point}}, "decimal", "decimal separator in --data, if it is ambiguous")
	f.BoolVar(&d.how.AllowUnmarked, "allow-unmarked-stream", false, "accept an Arrow stream without its end marker")
}

func (d dataFile) read() (model.Data, error) { return source.ReadData(d.path, d.how) }

// receive spools all columns of an Arrow stream, if the path names one, so that they can be read more than once.
func (d *dataFile) receive() (err error) {
	if d.how, d.path, err = d.how.Receive(d.path); err != nil {
		return usage("--data: %w", err)
	}
	return nil
}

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
		"name your own model by its directory, which %s init DIR creates)", name, spelling.DidYouMean(name, names), known, dreyfile.Extension, p.Name)
}

// modelFlags are the flags that select a model's data and precision.
type modelFlags struct {
	data           dataFile // no path means the model's default data
	precision      model.Precision
	precisionGiven bool // the precision was given explicitly
	isRun          bool // a run directory will store the model
	onlyPrior      bool // the data need no outcome

	stream string       // as in source.Request
	run    *plan.Config // likewise
}

// bindModel is bind with a progress message.
func (c *command) bindModel(m *Model, in modelFlags, o outputFlags) (modeldata.Model, error) {
	unbound, err := m.source().unbound(in)
	if err != nil {
		return modeldata.Model{}, err
	}
	return c.bindShown(m, unbound, m.dataRequest(in), o)
}

// bindShown is Model.bindTo with a progress message.
func (c *command) bindShown(m *Model, unbound source.Model, r source.Request, o outputFlags) (modeldata.Model, error) {
	var passes pass.Progress
	r.Options.Context = c.reading
	r.Passes.Context = passes.Attach(cmp.Or(r.Passes.Context, c.reading, context.Background()))
	defer c.busyFunc(o, func() string { return passes.Below("reading the data and the model") })()
	out, err := m.bindTo(unbound, r)
	out.Program = c.identity()
	return out, err
}

// bind returns a model with the data of a file, or with its default data.
func (p *Program) bind(m *Model, in modelFlags) (modeldata.Model, error) {
	out, err := m.bind(in)
	out.Program = p.identity()
	return out, err
}

// reopen returns the model of a run with the run's copy of the data, for resuming or predicting.
func (c *command) reopen(command string, at runLocation) (modeldata.Model, error) {
	run, err := store.ReadRun(at.dir)
	if err != nil {
		return modeldata.Model{}, asUsage(err)
	}
	if run.Program.BuiltIn != c.BuiltIn {
		err := usage("%s is a run of %s, a model of %s: %s", at.run, run.Model, owner(run), ownerAdvice(run, command, at.run))
		if c.BuiltIn {
			err = &otherProgram{err, run, at.dir}
		}
		return modeldata.Model{}, err
	}
	if out, ok, err := c.reopenText(run, at.dir); ok || err != nil {
		return out, err
	}
	m := c.modelNamed(run.Model)
	if m == nil && c.BuiltIn {
		return modeldata.Model{}, usage("%s has no copy of the program file that %s was run from, which %s needs: "+
			"it comes from a cluster of an earlier version, or the copy was lost", at.run, run.Model, command)
	}
	if m == nil {
		return modeldata.Model{}, usage("%s is a run of %s, a model of %s, which this program does not have: %s", at.run, run.Model, owner(run), ownerAdvice(run, command, at.run))
	}
	if err := model.Precision(run.Settings.Precision).Validate(); err != nil {
		return modeldata.Model{}, fmt.Errorf("%s: %w", at.run, err)
	}
	out, err := m.rebind(c.reading, run, at.dir)
	out.Program = c.identity()
	return out, err
}

// modelOf is reopen for tasks that need only compiled programs. For those the run's copy of the model file is enough,
// whichever program made the run.
func (c *command) modelOf(command string, at runLocation, run *store.Run) (modeldata.Model, error) {
	if out, ok, err := c.reopenText(run, at.dir); ok || err != nil {
		return out, err
	}
	return c.reopen(command, at)
}

// reopenText returns the model of a run that keeps a copy of its model file; ok is false for other runs.
func (c *command) reopenText(run *store.Run, dir string) (out modeldata.Model, ok bool, err error) {
	kind, kept, ok := c.storedFormat(run)
	if !ok {
		return out, false, nil
	}
	m, err := kind.reopen(filepath.Join(dir, kept.Name), kept.Source)
	if err != nil {
		return out, true, err
	}
	out, err = m.rebind(c.reading, run, dir)
	out.Program = c.identity()
	return out, true, err
}

// outlineOf is reopen without the rows. It returns the zero Model if they are needed, or the run is another program's.
func (p *Program) outlineOf(run *store.Run, dir string) (out modeldata.Model, err error) {
	if run.Program.BuiltIn != p.BuiltIn || !fitted.Keeps(run, store.SurveyFile) {
		return out, nil
	}
	m := p.modelNamed(run.Model)
	if kind, kept, ok := p.storedFormat(run); ok {
		m, err = kind.reopen(filepath.Join(dir, kept.Name), kept.Source)
	}
	if m == nil || err != nil {
		return out, err
	}
	unbound, err := m.source().unbound(modelFlags{precision: model.Precision(run.Settings.Precision)})
	if err == nil {
		out, err = source.Outline(unbound, run, dir)
	}
	out.Program = p.identity()
	return out, err
}

// modelNamed returns the program's own model of that name, or nil.
func (p *Program) modelNamed(name string) *Model {
	for i := range p.Models {
		if p.Models[i].Name == name {
			return &p.Models[i]
		}
	}
	return nil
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

// ownerAdvice says which command to use for a run of another program.
func ownerAdvice(run *store.Run, command, name string) string {
	switch {
	case run.Program.BuiltIn:
		return fmt.Sprintf("use drey %s %s", command, name)
	case run.Program.ImportPath != "":
		return fmt.Sprintf("call drey %s %s in the module of that program", command, name)
	}
	return fmt.Sprintf("use that program: %s %s %s", run.Program.Name, command, name)
}
