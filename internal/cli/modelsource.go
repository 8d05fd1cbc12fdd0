package cli

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// modelSource is the source of a model. It binds the model to data from the command line or from a run directory.
type modelSource interface {
	// bind returns the model with the data that a command names, or else with its default data.
	bind(in modelFlags) (prepared.Model, error)
	// rebind returns the model of a run, with the data that the run's directory keeps.
	rebind(run *store.Run, dir string, precision model.Precision) (prepared.Model, error)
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
