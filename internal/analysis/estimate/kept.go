package estimate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// The tables that were computed from a run are kept in its directory, so that its report can show them.

// Kept is a table as it was printed.
type Kept struct {
	Title  string     `json:"title"`
	Draws  int        `json:"draws"` // of each chain at the time; the table is out of date once the run is extended
	Header []string   `json:"header"`
	Rows   [][]string `json:"rows"`
	Notes  []string   `json:"notes"`
}

type keptFile struct {
	Format int    `json:"format"`
	Tables []Kept `json:"tables"`
}

const (
	keptFormat = 1
	maxKept    = 30 // tables; older ones are dropped
)

// readFile returns the contents of a run's store.EstimatesFile.
func readFile(run *fitted.Run) ([]byte, error) {
	if run.Dir != "" {
		return os.ReadFile(filepath.Join(run.Dir, store.EstimatesFile))
	} else if run.Estimates == nil || run.Estimates.Load() == nil {
		return nil, fs.ErrNotExist
	}
	return *run.Estimates.Load(), nil
}

// ReadKept returns the tables that were computed from a run's present draws, oldest first.
func ReadKept(run *fitted.Run) ([]Kept, error) {
	var file keptFile
	text, err := readFile(run)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err == nil && file.Format != keptFormat {
		err = fmt.Errorf("it has format %d, and this drey reads format %d", file.Format, keptFormat)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: remove it, and compute the tables again", filepath.Join(run.Name, store.EstimatesFile), err)
	}
	return slices.DeleteFunc(file.Tables, func(k Kept) bool { return k.Draws != run.Draws.Len(store.Sampling) }), nil
}

// Keep adds a table to those of a run. It does nothing if the directory is a temporary copy or may not be written: the
// analysis itself has succeeded.
func Keep(run *fitted.Run, title string, columns []screen.Column, notes []string) {
	all, err := ReadKept(run)
	if err != nil || run.Dir != "" && run.Name != run.Dir {
		return
	}
	k := Kept{Title: title, Draws: run.Draws.Len(store.Sampling), Rows: make([][]string, len(columns[0].Cells)), Notes: notes}
	for _, c := range columns {
		k.Header = append(k.Header, strings.TrimSpace(c.Name))
		for i, cell := range c.Cells {
			k.Rows[i] = append(k.Rows[i], cell)
		}
	}
	if slices.ContainsFunc(all, func(old Kept) bool { return old.Title == title && reflect.DeepEqual(old.Rows, k.Rows) }) {
		return
	}
	text, _ := json.Marshal(keptFile{keptFormat, append(all[max(0, len(all)+1-maxKept):], k)}) // of strings and integers
	if run.Dir != "" {
		_ = export.WriteFile(filepath.Join(run.Dir, store.EstimatesFile), func(w io.Writer) error { _, err := w.Write(text); return err })
	} else if run.Estimates != nil {
		run.Estimates.Store(&text)
	}
}
