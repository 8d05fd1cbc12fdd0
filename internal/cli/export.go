package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/format/xlsx"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/store/parquetfile"
	"github.com/drey-sampler/drey/pkg/transport"
)

// formats are those of tables.
var formats = []string{"csv", "json", "parquet", "npz", "xlsx", netCDF, zarr}

// endings are those of formats that aren't called so.
var endings = map[string]string{"nc": netCDF, "nc4": netCDF}

// exportFlags are the flags of drey export.
type exportFlags struct {
	format, to, phase string
	names             string
	sites             []string
	stats             bool
	data              bool
}

func (c *command) export() *cobra.Command {
	f, cluster := exportFlags{phase: store.Sampling.String()}, c.cluster()
	cmd := &cobra.Command{
		Use: "export [DIR] [flags]", Short: "Write a run's draws for other programs: the latest, or that in DIR", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			cluster.only = f.reads()
			return cluster.fetched(cmd.Context(), args, func(at place) error {
				if f.data {
					return c.exportData(at, f.to)
				}
				if f.format == netCDF || f.format == zarr {
					return c.exportGroups(cmd.Context(), at, f)
				}
				return c.exportRun(at, f)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().Var(&choice{&f.format, formats}, "format", "of the file; the ending of --to says it, too")
	cmd.Flags().StringVar(&f.to, "to", "", "`file` to write (default: standard output, for csv and json)")
	cmd.Flags().Var(&choice{&f.phase, []string{store.Sampling.String(), store.Warmup.String()}}, "phase", "which draws")
	cmd.Flags().StringSliceVar(&f.sites, "save", nil, "`sites` to write, in this order (default: all but auxiliary ones)")
	cmd.Flags().Var(&choice{&f.names, []string{string(store.ByCoords), string(store.ByIndex)}}, "names",
		"what columns of groups are called: a[Linz], or a[3] as older runs have them")
	cmd.Flags().BoolVar(&f.stats, "stats", false, "write the sampler's statistics of each draw too: lp, diverging, …")
	cmd.Flags().BoolVar(&f.data, "data", false, "write the data of the run instead, as JSON: what each site observed, and the rest")
	cluster.add(cmd.Flags())
	return cmd
}

// check finds what is wrong with the flags alone.
func (f *exportFlags) check() error {
	if f.data {
		return f.checkData()
	}
	if f.format == "" {
		f.format = strings.ToLower(strings.TrimPrefix(filepath.Ext(f.to), "."))
		f.format = cmp.Or(endings[f.format], f.format)
	}
	switch {
	case !slices.Contains(formats, f.format):
		return usage("export: --format is missing: %s (or --to a file whose name ends in .csv, .json, .parquet, .npz, .xlsx, .nc or .zarr)", strings.Join(formats, ", "))
	case (f.format == netCDF || f.format == zarr) && (f.names != "" || f.phase != store.Sampling.String()):
		return usage("export: --format %s has all groups of the run's draws, whose dimensions have names: leave --names and --phase out", f.format)
	case !slices.Contains([]string{"csv", "json"}, f.format) && f.to == "":
		return usage("export: --format %s needs --to FILE: it can't be written to a terminal or a pipe", f.format)
	}
	return nil
}

// reads returns what of a run is exported.
func (f *exportFlags) reads() *transport.Excerpt {
	if f.data {
		return &transport.Excerpt{Inputs: true}
	}
	if f.format == netCDF || f.format == zarr {
		return nil // all
	}
	warmup := f.phase == store.Warmup.String()
	return &transport.Excerpt{Warmup: warmup, Sampling: !warmup, Stats: f.stats, Sites: f.sites}
}

func (c *command) exportRun(at place, f exportFlags) (err error) {
	r, err := store.OpenWhole(at.dir)
	if err != nil {
		return asUsage(err)
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	sel := store.Selection{Sites: f.sites, Stats: f.stats, Names: store.Naming(f.names)}
	if f.stats && !r.Run().Schema.SampleStats {
		return usage("--stats: %s has predictive draws, which no sampler made: leave it out", at.run)
	}
	if f.phase == store.Warmup.String() {
		sel.Phase = store.Warmup
		if !r.Run().Settings.SaveWarmup {
			return usage("--phase warmup: %s has no warmup draws: they are stored where the run has --save-warmup", at.run)
		}
	}
	if _, err := r.Selected(sel); err != nil {
		return usage("--save: %w", err)
	}
	write := func(w io.Writer) error { return r.WriteCSV(w, sel) }
	switch f.format {
	case "json":
		write = func(w io.Writer) error { return r.WriteJSON(w, sel) }
	case "parquet":
		write = func(w io.Writer) error { return parquetfile.Write(w, r, sel) }
	case "xlsx":
		write = func(w io.Writer) error { return writeDraws(w, r, sel) }
	case "npz":
		write = func(w io.Writer) error { return r.WriteNPZ(w, sel) }
	}
	if notice := r.Notice(sel.Phase); notice != "" {
		_, _ = fmt.Fprintf(c.Err, "Note: %s.\n", notice)
	}
	if f.to == "" {
		err = write(c.Out)
	} else {
		end := c.busy(outputFlags{}, "writing "+f.to)
		err = writeFile(f.to, write)
		end()
	}
	return errors.Join(err, r.Damage())
}

// writeDraws writes a workbook of draws.
func writeDraws(w io.Writer, r *store.Reader, sel store.Selection) error {
	names, rows, err := r.Table(sel)
	if err != nil {
		return err
	}
	return xlsx.Write(w, []xlsx.Sheet{{Name: "draws", Header: names, Rows: rows}})
}

// writeFile writes a file whole or not at all.
func writeFile(path string, write func(io.Writer) error) error {
	temp := path + ".tmp"
	out, err := os.Create(temp)
	if err != nil {
		return usage("--to: %w", err)
	}
	err = errors.Join(write(out), out.Close())
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return nil
}
