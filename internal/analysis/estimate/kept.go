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
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/pkg/store"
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

// ReadKept returns the tables that were computed from a run's present draws, oldest first.
func ReadKept(run *fitted.Run) ([]Kept, error) {
	if run.Dir == "" {
		return nil, nil
	}
	path, file := filepath.Join(run.Dir, store.EstimatesFile), keptFile{}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err == nil {
		err = json.Unmarshal(text, &file)
	}
	if err == nil && file.Format != keptFormat {
		err = fmt.Errorf("it has format %d, and this drey reads format %d", file.Format, keptFormat)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: remove it, and compute the tables again", path, err)
	}
	return slices.DeleteFunc(file.Tables, func(k Kept) bool { return k.Draws != run.Draws.Len(store.Sampling) }), nil
}

// Keep adds a table to those of a run. It does nothing if the run has no directory that it may write: the analysis
// itself has succeeded.
func Keep(run *fitted.Run, title string, columns []screen.Column, notes []string) {
	all, err := ReadKept(run)
	if err != nil || run.Dir == "" || run.Name != run.Dir {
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
	all = append(all[max(0, len(all)+1-maxKept):], k)
	_ = export.WriteFile(filepath.Join(run.Dir, store.EstimatesFile), func(w io.Writer) error {
		return json.NewEncoder(w).Encode(keptFile{keptFormat, all})
	})
}
