// Package languages connects the Stan and formula front ends to the command line.
package languages

import (
	"go/format"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// All returns the languages.
func All() []cli.Language {
	return []cli.Language{
		{Extension: ".stan", Read: readStan, ReadStored: readStoredStan, Convert: convertStan, Command: stanCommand},
		{Extension: ".formula", Read: readFormula, ReadStored: readStoredFormula, Parse: parseFormula, Written: isFormula},
	}
}

// isFormula reports whether an argument is a formula: it has a ~ that does not stand for the home directory.
func isFormula(word string) bool {
	left, _, ok := strings.Cut(word, "~")
	_, missing := os.Stat(word) // Windows has a ~ in the short names of folders
	return ok && strings.TrimSpace(left) != "" && missing != nil
}

func readFormula(path string) (*cli.Text, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parseFormula(string(text))
}

func readStoredFormula(path string) (*cli.Text, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	f, err := formula.ReadStored(string(text))
	if err != nil {
		return nil, err
	}
	return textOf(f), nil
}

func parseFormula(text string) (*cli.Text, error) {
	f, err := formula.Read(text)
	if err != nil {
		return nil, err
	}
	return textOf(f), nil
}

func textOf(f *formula.Formula) *cli.Text {
	out := &cli.Text{Whole: f.Stored(), Name: f.Name(), New: f.New, Funnel: f.TargetAccept() != 0, Source: func(data model.Data, file string, table bool) (cli.Source, error) {
		code, err := f.Source(data, file, table)
		if err == nil {
			code.Main, err = format.Source(code.Main)
		}
		return cli.Source(code), err
	}}
	out.NewOfParts, out.Uses = f.NewOfParts, f.Uses
	out.Definition = source.Definition{Kind: source.Formula, Text: f.SelfContained()}
	out.WithoutPaths = formula.WithoutPaths
	out.NewWithoutOutcome = f.NewWithoutOutcome
	if f.Unversioned() {
		out.Flags = []string{"--prior", "bambi"}
	}
	return out
}

// stanProgram reads a Stan program. Included files are relative to its directory.
func stanProgram(path string) (*stan.Program, source.Definition, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, source.Definition{}, err
	}
	return source.ReadStan(string(text), filepath.Dir(path))
}

func readStan(path string) (*cli.Text, error) {
	p, definition, err := stanProgram(path)
	if err != nil {
		return nil, err
	}
	text := stanText(p)
	text.Definition = definition
	return text, nil
}

func readStoredStan(path string) (*cli.Text, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p, err := stan.ReadStored(string(text))
	if err != nil {
		return nil, err
	}
	return stanText(p), nil
}

func stanText(p *stan.Program) *cli.Text {
	debug := func(precision model.Precision, name string, data model.Data) (*model.Model, modeldata.Debugger, error) {
		return p.New(precision, name, data)
	}
	return &cli.Text{
		Whole: p.Stored(), New: p.Function().New, NewOfParts: p.NewOfParts, PrefersMemory: p.HasGeneratedQuantities(),
		Debug: debug, Pedantic: p.Pedantic, NamesMissingData: true,
	}
}

func convertStan(path string) ([]byte, error) {
	p, _, err := stanProgram(path)
	if err != nil {
		return nil, err
	}
	return p.Go(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
}
