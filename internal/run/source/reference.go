package source

// This file records the files that a run was fitted to, and opens them again. See ADR 0115.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// dataReference is what a run directory records of its data files: instead of a copy of streamed data, and beside that of
// data in memory.
type dataReference struct {
	Path    string `json:"path"`
	Sheet   string `json:"sheet,omitempty"`
	Decimal string `json:"decimal,omitempty"`
	Order   string `json:"order,omitempty"` // the rule for the levels of groups; "" in the oldest runs, which sorted them bytewise
	// WholeColumns is false in earlier runs, which inferred the types of each part from its own rows.
	WholeColumns bool `json:"whole_columns,omitempty"`
	// Checked is false in earlier runs, which may have been fitted to replaced rows: see datafile.Options.Unchecked.
	Checked bool `json:"checked,omitempty"`
	// Typed is false in earlier runs, which read partition values by other rules: see datafile.Options.Untyped.
	Typed bool `json:"typed,omitempty"`
	// Spooled says that the data came as an Arrow stream, and that Path is the name of the run's own copy.
	Spooled bool `json:"spooled,omitempty"`
	// Versions are those of the Delta tables that Files were taken from. They hold the schemas, so the log is not read again.
	Versions []lakehouse.Version `json:"delta_versions,omitempty"`
	// Files are what later commands open. Earlier runs have none, and list Path again.
	Files []objectstore.Object `json:"files,omitempty"`
}

// The values of dataReference.Order.
const (
	declaredOrder = "declared"
	naturalOrder  = "natural" // of earlier runs: see shards.Undeclared
)

// referenceTo returns the reference of a new run.
func referenceTo(path string, how datafile.Options) dataReference {
	ref := dataReference{Path: path, Sheet: how.Sheet, Decimal: how.Decimal, Order: declaredOrder, WholeColumns: true, Checked: true, Typed: !how.Untyped}
	ref.Spooled = how.Spool != nil
	if how.Pinned != nil {
		ref.Files, ref.Versions = how.Pinned.Files, how.Pinned.Versions
	}
	return ref
}

// options returns the rules by which the run has read its files.
func (ref dataReference) options(ctx context.Context) datafile.Options {
	return datafile.Options{Sheet: ref.Sheet, Decimal: ref.Decimal, ByPart: !ref.WholeColumns, Unchecked: !ref.Checked, Untyped: !ref.Typed, Context: ctx}
}

// document returns the reference as a run stores it, with an absolute path.
func (ref dataReference) document() (_ plan.Document, err error) {
	name := filepath.Base(ref.Path)
	if ref.Spooled {
		ref.Path = modeldata.SpoolFile
	} else if !objectstore.IsURL(ref.Path) {
		if ref.Path, err = filepath.Abs(ref.Path); err != nil {
			return plan.Document{}, err
		}
	}
	text, err := json.MarshalIndent(ref, "", "  ")
	return plan.Document{Text: append(text, '\n'), Source: name}, err
}

// listed returns the pinned files, or nil if there are none.
func (ref dataReference) listed() *datafile.Objects {
	if len(ref.Files) == 0 {
		return nil
	}
	return &datafile.Objects{Files: ref.Files, Split: len(ref.Files) > 1 || ref.Files[0].URL != ref.Path, Typed: ref.Typed, Versions: ref.Versions}
}

// readReference returns what a run's file of that name records of its data.
func readReference(dir, name string) (ref dataReference, err error) {
	path := filepath.Join(dir, name)
	text, err := os.ReadFile(path)
	if err != nil {
		return ref, err
	}
	if err := json.Unmarshal(text, &ref); err != nil {
		return ref, fmt.Errorf("%s: %w", path, err)
	}
	return ref, nil
}

// referenceOf is readReference for a run of either kind. It is zero if the run has none.
func referenceOf(run *store.Run, dir string) (dataReference, error) {
	for _, name := range []string{store.DataFilesFile, modeldata.FileListFile} {
		if fitted.Keeps(run, name) {
			return readReference(dir, name)
		}
	}
	return dataReference{}, nil
}

// ListedFiles returns the files that the run in dir was fitted to, for datafile.Options.Listed. It returns nil if the run
// has no such list.
func ListedFiles(run *store.Run, dir string) (*datafile.Objects, error) {
	ref, err := referenceOf(run, dir)
	return ref.listed(), err
}

// ParseListedFiles is ListedFiles for the text of modeldata.Model.Origin.
func ParseListedFiles(text []byte) (*datafile.Objects, error) {
	var ref dataReference
	err := json.Unmarshal(text, &ref)
	return ref.listed(), err
}

// Files are the data files of a run. Options reads those at Path that it was fitted to, by its rules.
type Files struct {
	Path    string
	Options datafile.Options
	Changed string // names the files that were modified since; "" for none
}

// FittedFiles returns the data files of the run in dir, or nil if it records none. It is an error if one is missing.
// ctx is as datafile.Options.Context.
func FittedFiles(ctx context.Context, run *store.Run, dir string) (*Files, error) {
	ref, err := referenceOf(run, dir)
	if err != nil || ref.Path == "" {
		return nil, err
	}
	return ref.reopen(ctx, dir)
}

// damagedSpool adds the remedy to an error in reading a run's spool.
func damagedSpool(err error) error {
	return fmt.Errorf("the run's copy of its Arrow stream is missing or damaged: restore it, or fit the model again: %w", err)
}

// reopen finds the files of the run in dir.
func (ref dataReference) reopen(ctx context.Context, dir string) (f *Files, err error) {
	f = &Files{Path: ref.Path, Options: ref.options(ctx)}
	f.Options.AllowUnmarked = true // the fit has accepted these files, and the digest of its rows shows any loss
	if ref.Spooled {
		f.Path = filepath.Join(dir, modeldata.SpoolFile)
		if f.Options.Spool, err = datafile.OpenSpoolFile(f.Path); err != nil {
			return nil, damagedSpool(err)
		}
		return f, nil
	}
	if listed := ref.listed(); listed != nil {
		f.Options, f.Changed, err = f.Options.Repin(listed)
	} else {
		f.Path = strings.ReplaceAll(f.Path, "**", "*") // as the releases without a list read it
		f.Options, err = f.Options.Pin(f.Path)
	}
	if errors.As(err, new(*datafile.MissingFilesError)) {
		return nil, fmt.Errorf("the run needs the files that it was fitted to, and %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("the run's data must stay at their original path: %w", err)
	}
	return f, nil
}
