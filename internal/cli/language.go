package cli

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// Language is a language other than Go in which models are written, each in a file of its own. A program has those that it is given.
type Language struct {
	Extension string // of the files: ".stan"
	// Read returns the model of a file.
	Read func(path string) (*Text, error)
	// ReadStored returns the model of the copy that a run keeps, with the meaning that the text had when the run was made; nil where that is Read's.
	ReadStored func(path string) (*Text, error)
	// Parse returns the model of a text that stands on the command line itself; nil for languages whose texts are too long for that. Written says whether a
	// word is one.
	Parse   func(text string) (*Text, error)
	Written func(word string) bool
	// Convert returns the source of a main package in Go with the model of a file; nil for languages that have no such way.
	Convert func(path string) ([]byte, error)
	// Command returns a command of drey that is the language's own; nil: it has none.
	Command func() *cobra.Command
}

// Arguments returns a check that such a command has exactly the arguments named.
func Arguments(names ...string) cobra.PositionalArgs { return arguments(names...) }

// Usage returns the error of such a command that was called wrongly.
func Usage(format string, args ...any) error { return usage(format, args...) }

// Text is a model that was read from a file.
type Text struct {
	Whole string   // the text that a run keeps: with what it includes
	Name  string   // of the model, "" for that of the file
	Flags []string // of a run's copy: what a new run needs beside the text to have the same model
	// Funnel is that of Model.
	Funnel bool
	Source Writer // writes it in Go; nil where nothing does
	New    func(p model.Precision, name string, data model.Data) (*model.Model, error)
}

// kind returns what the command does with files of the language.
func (l Language) kind() textKind {
	kept := store.ModelText + strings.TrimPrefix(l.Extension, ".")
	open := func(text *Text, source string) *Model {
		m := &Model{Name: cmp.Or(text.Name, strings.TrimSuffix(source, filepath.Ext(source))), New: text.New, Funnel: text.Funnel}
		m.from = written{function{m}, plan.File{Document: plan.Document{Text: []byte(text.Whole), Source: source}, Name: kept}}
		return m
	}
	opener := func(read func(path string) (*Text, error)) func(path, source string) (*Model, error) {
		return func(path, source string) (*Model, error) {
			text, err := read(path)
			if err != nil {
				return nil, usage("%s: %w", source, err)
			}
			return open(text, source), nil
		}
	}
	kind := textKind{
		named: func(word string) bool { return strings.EqualFold(filepath.Ext(word), l.Extension) },
		kept:  kept, open: opener(l.Read), reopen: opener(l.Read),
	}
	if l.ReadStored != nil {
		kind.reopen = opener(l.ReadStored)
		kind.flags = func(path string) []string {
			if text, err := l.ReadStored(path); err == nil {
				return text.Flags
			}
			return nil
		}
	}
	if l.Parse != nil {
		kind.written = l.Written
		kind.parse = func(word string) (*Model, error) {
			text, err := l.Parse(word)
			if err != nil {
				return nil, asUsage(err)
			}
			return open(text, strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(word), "+\n", "+ "), "\n", "; ")), nil
		}
	}
	return kind
}

// formulaKind is the ending of a formula's file.
const formulaKind = "formula"

// formulaFlags say more of a formula.
type formulaFlags struct {
	family         string
	priors, levels []string
}

// aboutFormula defines them.
func (p *Program) aboutFormula(f *pflag.FlagSet) {
	if len(p.Languages) > 0 {
		f.StringVar(&p.about.family, "family", "", "response `distribution` of a formula: gaussian, bernoulli, … (default: inferred from the data)")
		f.StringArrayVar(&p.about.priors, "prior", nil, "`prior` of a formula, as in 'price ~ Normal(0, 1)'; repeatable. bambi selects Bambi's default priors")
		f.StringArrayVar(&p.about.levels, "levels", nil, "`order` of a factor's levels in a formula, as in 'taste=bad|fair|good'; repeatable")
	}
}

// after returns a formula with the lines that the flags stand for.
func (f formulaFlags) after(formula string) string {
	if f.family != "" {
		formula += "\nfamily " + f.family
	}
	for _, prior := range f.priors {
		formula += "\nprior " + prior
	}
	for _, levels := range f.levels {
		formula += "\nlevels " + levels
	}
	return formula
}

// written is a model in another language.
type written struct {
	function
	file plan.File
}

var _ origin = written{}

func (w written) bind(in inputs) (plan.Model, error) {
	out, err := w.function.bind(in)
	out.File = w.file
	return out, err
}

func (w written) rebind(run *store.Run, dir string, precision model.Precision) (plan.Model, error) {
	out, err := w.function.rebind(run, dir, precision)
	out.File = w.file
	return out, err
}
