package cli

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// origin is where a model comes from: it gives the model data, also those that a run keeps.
type origin interface {
	// bind returns the model with the data that a command names, or else with its own.
	bind(in inputs) (plan.Model, error)
	// rebind returns the model of a run, with the data that the run's directory keeps.
	rebind(run *store.Run, dir string, precision model.Precision) (plan.Model, error)
}

// textKind is a kind of file that a model is read from. Runs keep a copy, from which they go on wherever they are.
type textKind struct {
	named func(word string) bool // whether a word on the command line is such a file
	kept  string                 // name of the copy in a run's directory
	// open reads one; source is the base name of the file that the user had.
	open func(path, source string) (*Model, error)
	// reopen is open for a run's copy, and flags returns Text.Flags of one; it is nil where there are never any.
	reopen func(path, source string) (*Model, error)
	flags  func(path string) []string
	// written says whether a word is such a text itself, which parse reads; nil where none can be.
	written func(word string) bool
	parse   func(word string) (*Model, error)
}

// textKinds returns a row for each.
func (p *Program) textKinds() []textKind {
	kinds := []textKind{{named: dreyfile.Named, kept: store.ProgramFile, open: openProgram, reopen: openProgram}}
	for _, l := range p.Languages {
		kinds = append(kinds, l.kind())
	}
	return kinds
}

// isText reports whether a word on the command line is the text of a model, and so no name of a file.
func (p *Program) isText(word string) bool {
	return slices.ContainsFunc(p.textKinds(), func(t textKind) bool { return t.written != nil && t.written(word) })
}

// openText returns the model of a file that a word names; nil where it names none.
func (p *Program) openText(word string) (*Model, error) {
	for _, t := range p.textKinds() {
		if t.written != nil && t.written(word) {
			return t.parse(p.about.after(word))
		}
		if t.named(word) && t.parse != nil && p.about.after("") != "" {
			text, err := os.ReadFile(word)
			if err != nil {
				return nil, asUsage(err)
			}
			return t.parse(p.about.after(string(text)))
		}
	}
	if p.about.after("") != "" {
		return nil, usage("--family, --prior and --levels apply to a formula, such as 'y ~ x', and %s is not one", word)
	}
	for _, t := range p.textKinds() {
		if t.named(word) {
			return t.open(word, filepath.Base(word))
		}
	}
	return nil, nil
}

// textOf returns what a run keeps of the file that its model was read from; ok is false where it was read from none.
func (p *Program) textOf(run *store.Run) (kind textKind, kept store.Input, ok bool) {
	for _, t := range p.textKinds() {
		if i := slices.IndexFunc(run.Files, func(f store.Input) bool { return f.Name == t.kept }); i >= 0 {
			return t, run.Files[i], true
		}
	}
	return textKind{}, store.Input{}, false
}
