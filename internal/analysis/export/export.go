// Package export writes a run for other programs: its draws as a table (CSV, JSON, Parquet, NumPy or Excel), its data
// as JSON, or everything as ArviZ's InferenceData, in netCDF or Zarr.
//
// Groups maps a run to the InferenceData schema: posterior and sample_stats, their warmup counterparts, log_likelihood,
// the prior and predictive groups, observed_data and constant_data. Draws are streamed from the run as they are
// written.
package export

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/xlsx"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/store/parquetfile"
)

// The formats that have groups.
const (
	NetCDF = "netcdf"
	Zarr   = "zarr"
)

// Formats lists all formats.
func Formats() []string { return []string{"csv", "json", "parquet", "npz", "xlsx", NetCDF, Zarr} }

// FormatOf returns the format that the extension of a file stands for, which may be none of Formats.
func FormatOf(path string) string {
	format := strings.ToLower(strings.TrimPrefix(filepath.Ext(path), "."))
	if format == "nc" || format == "nc4" {
		return NetCDF
	}
	return format
}

// Options say what is exported. Formats with groups always have the statistics and any stored warmup.
type Options struct {
	Format string
	Sites  []string     // in this order; nil for all but auxiliary ones
	Stats  bool         // add the sampler's statistics of each draw
	Warmup bool         // the draws of warmup instead of those of sampling
	Names  store.Naming // of columns
}

// Grouped reports whether the format has ArviZ's groups rather than one table.
func (o Options) Grouped() bool { return o.Format == NetCDF || o.Format == Zarr }

// ToFile exports a run to a file, or for Zarr to a folder. Damaged draws are left out, and reported as an error.
func ToFile(ctx context.Context, run *fitted.Run, path string, o Options) error {
	if o.Grouped() {
		return errors.Join(writeGroups(ctx, run, path, o), run.Draws.Damage())
	}
	write, err := tableWriter(run, o)
	if err != nil {
		return err
	}
	_, end := run.Busy(ctx, "writing "+path)
	defer end()
	return errors.Join(WriteFile(path, write), run.Draws.Damage())
}

// WriteTable is ToFile for a table that goes to a stream.
func WriteTable(w io.Writer, run *fitted.Run, o Options) error {
	write, err := tableWriter(run, o)
	if err != nil {
		return err
	}
	return errors.Join(write(w), run.Draws.Damage())
}

// tableWriter checks the options against the run, and returns a function that writes the table.
func tableWriter(run *fitted.Run, o Options) (func(io.Writer) error, error) {
	sel := store.Selection{Sites: o.Sites, Stats: o.Stats, Names: o.Names}
	if o.Stats && !run.Info.Schema.SampleStats {
		return nil, fitted.Invalidf("--stats: %s has predictive draws, which have no sampler statistics", run.Name)
	}
	if o.Warmup {
		sel.Phase = store.Warmup
		if !run.Info.Settings.SaveWarmup {
			return nil, fitted.Invalidf("--phase warmup: %s has no warmup draws: they are only stored with --save-warmup", run.Name)
		}
	}
	r, err := run.Reader()
	if err != nil {
		return nil, err
	}
	if _, err := r.Selected(sel); err != nil {
		return nil, fitted.Invalidf("--save: %w", err)
	}
	if notice := r.Notice(sel.Phase); notice != "" {
		run.Notef("Note: %s.", notice)
	}
	return func(w io.Writer) error {
		switch o.Format {
		case "json":
			return r.WriteJSON(w, sel)
		case "parquet":
			return parquetfile.Write(w, r, sel)
		case "xlsx":
			return writeWorkbook(w, r, sel)
		case "npz":
			return r.WriteNPZ(w, sel)
		}
		return r.WriteCSV(w, sel)
	}, nil
}

// writeWorkbook writes the draws as an Excel workbook.
func writeWorkbook(w io.Writer, r *store.Reader, sel store.Selection) error {
	names, rows, err := r.Table(sel)
	if err != nil {
		return err
	}
	return xlsx.Write(w, []xlsx.Sheet{{Name: "draws", Header: names, Rows: rows}})
}
