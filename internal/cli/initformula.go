package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/pkg/model"
)

// formulaFiles returns the files of a Go module for a formula's model, and the name of the data file among them.
func (c *command) formulaFiles(dir, formula string, file dataFile) (files map[string][]byte, table string, err error) {
	i := slices.IndexFunc(c.Languages, func(l Language) bool { return l.Extension == "."+formulaKind })
	if i < 0 || file.path == "" {
		return nil, "", usage("init: --formula needs data: --data FILE")
	}
	if strings.EqualFold(filepath.Ext(formula), c.Languages[i].Extension) && !strings.Contains(formula, "~") {
		text, err := os.ReadFile(formula)
		if err != nil {
			return nil, "", usage("--formula: %w", err)
		}
		formula = string(text)
	}
	text, err := c.Languages[i].Parse(c.formula.appendTo(formula))
	if err != nil {
		return nil, "", asUsage(err)
	}
	data, err := file.read()
	if err != nil {
		return nil, "", usage("--data: %w", err)
	}
	var own []byte
	table = filepath.Base(file.path)
	needsOptions := file.how.Sheet != "" || file.how.Decimal != "" || file.how.AllowUnmarked
	whole := !datafile.IsPipe(file.path) && !needsOptions // a single file that can be copied
	if whole {
		own, err = os.ReadFile(file.path)
		whole = err == nil
	}
	source, err := text.Source(data, table, !whole)
	if err != nil {
		return nil, "", asUsage(err)
	}
	if source.Table != nil {
		own, table = source.Table, source.File
		c.note(fmt.Sprintf("%s has the formula's columns of %s%s.", table, filepath.Base(file.path), source.Why))
	}
	files = map[string][]byte{"main.go": source.Main}
	if there, err := os.ReadFile(filepath.Join(dir, table)); err != nil {
		files[table] = own
	} else if !slices.Equal(there, own) {
		return nil, "", usage("init: %s already has a different %s: choose a new directory", dir, table)
	}
	return files, table, nil
}

// Source is a model as a Go program.
type Source struct {
	Main []byte
	// Table is the CSV file named File that the program reads, or nil if it reads the original data file. Why says how
	// the two differ; it starts with a colon.
	Table     []byte
	File, Why string
}

// Writer prints a model for the given data, which come from the named file. With table, the program always gets a
// CSV file of its own.
type Writer func(data model.Data, file string, table bool) (Source, error)
