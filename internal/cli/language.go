package cli

import (
	"cmp"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Language is a modelling language other than Go, with one file per model.
type Language struct {
	Extension string // of the files: ".stan"
	// Read returns the model of a file.
	Read func(path string) (*Text, error)
	// ReadStored reads a run's copy of the file, with the meaning that the text had when the run was made. If nil, Read
	// is used.
	ReadStored func(path string) (*Text, error)
	// Parse reads a model that is written on the command line itself, and Written reports whether an argument is one.
	// Both are nil for languages that need a file.
	Parse   func(text string) (*Text, error)
	Written func(word string) bool
	// Convert translates a file into a Go main package. It may be nil.
	Convert func(path string) ([]byte, error)
	// Command returns a drey command specific to the language. It may be nil.
	Command func() *cobra.Command
}

// Arguments returns a check that a language's command has exactly the named arguments.
func Arguments(names ...string) cobra.PositionalArgs { return arguments(names...) }

// Usage returns a usage error for a language's command.
func Usage(format string, args ...any) error { return usage(format, args...) }

// Text is a model that was read from a file.
type Text struct {
	Whole string   // the text that a run stores, with includes expanded
	Name  string   // of the model; "" means the file's name
	Flags []string // for a stored copy: the flags that reproduce its meaning in a new run
	// Definition lets a cluster plan its runs. It has no name and no precision.
	Definition source.Definition
	// Funnel is as in Model.
	Funnel bool
	Source Writer // translates it into Go; may be nil
	New    func(p model.Precision, name string, data model.Data) (*model.Model, error)
	// NewOfParts is as in Model.
	NewOfParts func(p model.Precision, name string, parts model.Parts) (*model.Model, error)
	// NewWithoutOutcome is New with placeholders for an absent outcome, or returns nil if it is present. It may be nil.
	NewWithoutOutcome func(p model.Precision, name string, data model.Data) (*model.Model, error)
	// PrefersMemory says that streaming may lose results, so only rows that exceed the memory are streamed.
	PrefersMemory bool
	// Uses reports whether the model may need a column of the data. If it is nil, all are read.
	Uses func(column string) bool
	// Debug is New for a language that has a debugger; otherwise nil.
	Debug func(p model.Precision, name string, data model.Data) (*model.Model, modeldata.Debugger, error)
	// NamesMissingData says that the errors of New ask for --data where it is needed, so other errors get no such hint.
	NamesMissingData bool
	// Pedantic returns warnings about likely mistakes in the text. It may be nil.
	Pedantic func() []string
	// WithoutPaths removes the paths of other files from a text like Whole. It is nil if that has none.
	WithoutPaths func(whole string) string
}

// format returns the file format of the language.
func (l Language) format() modelFormat {
	kept := store.ModelText + strings.TrimPrefix(l.Extension, ".")
	open := func(text *Text, source string) *Model {
		m := &Model{Name: cmp.Or(text.Name, strings.TrimSuffix(source, filepath.Ext(source))), Funnel: text.Funnel, namesMissingData: text.NamesMissingData}
		m.from = languageSource{m.Name, modeldata.File{Document: plan.Document{Text: []byte(text.Whole), Source: source}, Name: kept}, text}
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
	kind := modelFormat{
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

// formulaKind is the extension of a formula file.
const formulaKind = "formula"

// formulaFlags are the flags that add to a formula.
type formulaFlags struct {
	family         string
	priors, levels []string
}

// addFormulaFlags defines the formula flags.
func (p *Program) addFormulaFlags(f *pflag.FlagSet) {
	if len(p.Languages) > 0 {
		f.StringVar(&p.formula.family, "family", "", "response `distribution` of a formula: gaussian, bernoulli, … (default: inferred from the data)")
		f.StringArrayVar(&p.formula.priors, "prior", nil, "`prior` of a formula, as in 'price ~ Normal(0, 1)'; repeatable. bambi selects Bambi's default priors")
		f.StringArrayVar(&p.formula.levels, "levels", nil, "`order` of a factor's levels in a formula, as in 'taste=bad|fair|good'; repeatable")
	}
}

// appendTo returns a formula with the flags appended as lines.
func (f formulaFlags) appendTo(formula string) string {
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

// languageSource is the source of a model in a Language.
type languageSource struct {
	name string
	file modeldata.File
	text *Text
}

var _ modelSource = languageSource{}

func (w languageSource) unbound(in modelFlags) (source.Model, error) {
	build := w.text.New
	if in.onlyPrior && w.text.NewWithoutOutcome != nil {
		build = w.text.newForPrior
	}
	m := source.OfFunction(w.name, in.precision, build, w.text.NewOfParts)
	m.File, m.Uses, m.PrefersMemory = w.file, w.text.Uses, w.text.PrefersMemory
	m.Definition = w.text.Definition
	m.Definition.Name, m.Definition.Precision = w.name, in.precision
	if w.text.Debug != nil {
		m.New = func(data model.Data) (modeldata.Model, error) {
			bound, debugger, err := w.text.Debug(in.precision, w.name, data)
			return modeldata.Model{Model: bound, Debugger: debugger}, err
		}
	}
	return m, nil
}

// newForPrior is New for data that may lack the outcome.
func (t *Text) newForPrior(p model.Precision, name string, data model.Data) (*model.Model, error) {
	filled, err := t.NewWithoutOutcome(p, name, data)
	if err != nil {
		return nil, err
	} else if filled == nil {
		return t.New(p, name, data)
	}
	rows, _, err := predict.CompleteCases(filled, data)
	if err != nil {
		return nil, err
	}
	m, err := filled.WithRows(rows, false)
	if err != nil {
		return nil, err
	}
	m.Terms = filled.Terms
	m.Notes = []string{"the data have no outcome, so any default priors may differ from those of a fit"}
	if filled.Dropped != nil {
		m.Notes = append(m.Notes, filled.Dropped.Note())
	}
	return m, nil
}
