package cli

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

// modelSource is the source of a model.
type modelSource interface {
	// unbound returns the model as package source binds it to data.
	unbound(in modelFlags) (source.Model, error)
}

// goSource is the source of a model that is a Go function, in this process or in a user's program beside it.
type goSource struct{ *Model }

var _ modelSource = goSource{}

func (f goSource) unbound(in modelFlags) (source.Model, error) {
	if f.Function != nil {
		return source.OfGo(*f.Function, f.Name, in.precision), nil
	}
	return source.OfFunction(f.Name, in.precision, f.New, f.NewOfParts), nil
}

// bind returns the model with the data that a command names, or else with its default data.
func (m *Model) bind(in modelFlags) (modeldata.Model, error) {
	unbound, err := m.source().unbound(in)
	if err != nil {
		return modeldata.Model{}, err
	}
	return m.bindTo(unbound, m.dataRequest(in))
}

// dataRequest locates the data that a command names, or else the model's default data.
func (m *Model) dataRequest(in modelFlags) source.Request {
	r := source.Request{
		Path:       in.data.path,
		Options:    in.data.how,
		Load:       m.Data,
		Name:       m.DataSource,
		StreamRows: in.stream,
		Memory:     in.data.memory,
		Run:        in.run,
		Survey:     in.isRun,
	}
	if r.Options.Spool != nil { // it has been received, and the path is only its name
		r.Name = datafile.Stdin
	}
	if r.Path == "" && r.StreamRows == settings.Yes {
		r.Path = m.DataPath
	}
	return r
}

// bindTo is source.Bind with the errors of the command line.
func (m *Model) bindTo(unbound source.Model, r source.Request) (modeldata.Model, error) {
	out, err := source.Bind(unbound, r)
	hasNoData := r.Path == "" && r.Load == nil && r.StreamRows != settings.Yes
	if err != nil && hasNoData && !m.namesMissingData && !errors.As(err, new(*model.SchemaError)) {
		err = message.Errorf("%w\n%s has no default data: pass --data FILE", err, m.Name)
	}
	return out, source.AsInput(err)
}

// example implements request.Examples.
func (p *Program) example(name string, precision model.Precision) (source.Model, func() (model.Data, error), bool) {
	m := p.modelNamed(name)
	if m == nil {
		return source.Model{}, nil, false
	}
	return source.OfFunction(name, precision, m.New, m.NewOfParts), m.Data, true
}

// rebind returns the model of a run, with the data that the run's directory keeps.
func (m *Model) rebind(ctx context.Context, run *store.Run, dir string) (modeldata.Model, error) {
	unbound, err := m.source().unbound(modelFlags{precision: model.Precision(run.Settings.Precision)})
	if err != nil {
		return modeldata.Model{}, err
	}
	out, err := source.Reopen(ctx, unbound, run, dir)
	if unbound.File.Whole || errors.As(err, new(*source.DataError)) {
		err = asUsage(err)
	}
	return out, err
}

// modelFormat is a file format for models. Runs keep a copy of the file, so they can be resumed anywhere.
type modelFormat struct {
	named func(word string) bool // whether an argument names such a file
	kept  string                 // name of the copy in a run's directory
	// open reads a file. source is the base name of the user's original.
	open func(path, source string) (*Model, error)
	// reopen is open for a run's copy. flags, which may be nil, returns the copy's Text.Flags.
	reopen func(path, source string) (*Model, error)
	flags  func(path string) []string
	// written reports whether an argument is the model's text itself, which parse reads. Both may be nil.
	written func(word string) bool
	parse   func(word string) (*Model, error)
}

// modelFormats returns the formats that the program reads.
func (p *Program) modelFormats() []modelFormat {
	kinds := []modelFormat{{named: dreyfile.Named, kept: store.ProgramFile, open: openProgram, reopen: openProgram}}
	for _, l := range p.Languages {
		kinds = append(kinds, l.format())
	}
	return kinds
}

// isText reports whether an argument is the text of a model rather than a file name.
func (p *Program) isText(word string) bool {
	return slices.ContainsFunc(p.modelFormats(), func(t modelFormat) bool { return t.written != nil && t.written(word) })
}

// openText returns the model of a file or text that an argument gives, or nil if it gives neither.
func (p *Program) openText(word string) (*Model, error) {
	for _, t := range p.modelFormats() {
		if t.written != nil && t.written(word) {
			return t.parse(p.formula.appendTo(word))
		}
		if t.named(word) && t.parse != nil && p.formula.appendTo("") != "" {
			text, err := os.ReadFile(word)
			if err != nil {
				return nil, asUsage(err)
			}
			return t.parse(p.formula.appendTo(string(text)))
		}
	}
	if p.formula.appendTo("") != "" {
		return nil, usage("--family, --prior and --levels apply to a formula, such as 'y ~ x', and %s is not one", word)
	}
	for _, t := range p.modelFormats() {
		if t.named(word) {
			return t.open(word, filepath.Base(word))
		}
	}
	return nil, nil
}

// storedFormat returns the format of the model file that a run keeps, and its record; ok is false if there is none.
func (p *Program) storedFormat(run *store.Run) (kind modelFormat, kept store.Input, ok bool) {
	for _, t := range p.modelFormats() {
		if i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == t.kept }); i >= 0 {
			return t, run.Files[i], true
		}
	}
	return modelFormat{}, store.Input{}, false
}
