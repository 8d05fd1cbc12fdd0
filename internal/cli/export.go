package cli

import (
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// exportFlags are the flags of drey export.
type exportFlags struct {
	format, to, phase string
	names             string
	sites, groups     []string
	stats             bool
	data              bool
}

func (c *command) export() *cobra.Command {
	f, cluster := exportFlags{phase: store.Sampling.String()}, c.cluster()
	cmd := &cobra.Command{
		Use: "export [DIR] [flags]", Short: "Export the draws of the latest run, or of the one in DIR", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			cluster.excerpt = f.reads()
			if f.data {
				return cluster.withDirectory(cmd.Context(), args, func(at runLocation) error { return c.exportData(at, f.to) })
			}
			return cluster.withOpenRun(cmd, args, func(r *fitted.Run) error {
				if f.groups != nil {
					return export.WriteRawGroups(c.Out, r, f.groups, f.to)
				}
				if f.to == "" {
					return export.WriteTable(c.Out, r, f.options())
				}
				return export.ToFile(cmd.Context(), r, f.to, f.options())
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().Var(&choiceFlag{&f.format, export.Formats()}, "format", "file format; the extension of --to also selects it")
	cmd.Flags().StringVar(&f.to, "to", "", "`file` to write (default: standard output, for csv and json)")
	cmd.Flags().Var(&choiceFlag{&f.phase, []string{store.Sampling.String(), store.Warmup.String()}}, "phase", "phase of the run to export")
	cmd.Flags().StringSliceVar(&f.sites, "save", nil, "`sites` to write, in this order (default: all except auxiliary sites)")
	cmd.Flags().Var(&choiceFlag{&f.names, []string{string(store.ByCoords), string(store.ByIndex)}}, "names",
		"label array elements by category, a[Linz], or by position, a[3]")
	cmd.Flags().BoolVar(&f.stats, "stats", false, "also write the sampler's statistics: lp, diverging, …")
	cmd.Flags().BoolVar(&f.data, "data", false, "write the run's data as JSON instead: observations and other columns")
	cmd.Flags().StringSliceVar(&f.groups, "groups", nil,
		"write these InferenceData `groups` as raw arrays and print their layout (for client libraries)")
	cluster.add(cmd.Flags())
	return cmd
}

func (f *exportFlags) options() export.Options {
	return export.Options{Format: f.format, Sites: f.sites, Stats: f.stats, Warmup: f.phase == store.Warmup.String(), Names: store.Naming(f.names)}
}

// check validates the flags without the run.
func (f *exportFlags) check() error {
	if f.groups != nil {
		return f.checkGroups()
	}
	if f.data {
		return f.checkData()
	}
	if f.format == "" {
		f.format = export.FormatOf(f.to)
	}
	switch {
	case !slices.Contains(export.Formats(), f.format):
		return usage("export: --format is missing: %s (or --to a file whose name ends in .csv, .json, .parquet, .npz, .xlsx, .nc or .zarr)", strings.Join(export.Formats(), ", "))
	case f.options().Grouped() && (f.names != "" || f.phase != store.Sampling.String()):
		return usage("export: --format %s writes all InferenceData groups, with named dimensions: leave --names and --phase out", f.format)
	case !slices.Contains([]string{"csv", "json"}, f.format) && f.to == "":
		return usage("export: --format %s needs --to FILE: it can't be written to a terminal or a pipe", f.format)
	}
	return nil
}

// reads returns the parts of a run that the export needs.
func (f *exportFlags) reads() *transport.Excerpt {
	if f.data {
		return &transport.Excerpt{Inputs: true}
	}
	if f.groups != nil || f.options().Grouped() {
		return nil // all
	}
	warmup := f.phase == store.Warmup.String()
	return &transport.Excerpt{Warmup: warmup, Sampling: !warmup, Stats: f.stats, Sites: f.sites}
}

func (f *exportFlags) checkGroups() error {
	if f.to == "" || f.data || f.format != "" || f.stats || f.names != "" || len(f.sites) > 0 || f.phase != store.Sampling.String() {
		return usage("export: --groups needs --to FILE, and takes no other flag that chooses what to write")
	}
	return nil
}

func (f *exportFlags) checkData() error {
	if (f.format != "" && f.format != "json") || f.stats || f.names != "" || len(f.sites) > 0 || f.phase != store.Sampling.String() {
		return usage("export: --data writes JSON, and can be combined only with --to")
	}
	return nil
}

// exportData writes the data of a run.
func (c *command) exportData(at runLocation, to string) error {
	in, err := c.host("export").Describe(at.dir, at.run)
	if err != nil {
		return err
	}
	if to == "" {
		return export.WriteData(c.Out, in)
	}
	return export.WriteFile(to, func(w io.Writer) error { return export.WriteData(w, in) })
}
