package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/summary"
)

func (c *command) summary() *cobra.Command {
	how, cluster := summaryOptions{prob: defaultProb, hpdi: true}, c.cluster()
	cmd := &cobra.Command{
		Use: "summary [DIR] [flags]", Short: "Summarise the latest run, or the one in DIR", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := probability(how.prob); err != nil {
				return err
			}
			if given := cmd.Flags().Changed; how.json && (given("sites") || given("sort")) {
				return usage("summary: --json always lists all parameters by name: leave out --sites and --sort")
			}
			if err := how.checkFile(); err != nil {
				return err
			}
			how.view.Sites = joinBracketed(how.view.Sites)
			return cluster.withDirectory(cmd.Context(), args, func(at runLocation) error {
				return c.withRun("summary", at, func(r *fitted.Run) error {
					how.run = at.run
					if r.EnsureChecks(cmd.Context()) {
						results.StoreChecks(r.Draws)
					}
					evidence.Ensure(r)
					return errors.Join(c.report(r.Draws, at.where, how), r.Draws.Damage())
				})
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVar(&how.json, "json", false, "print one JSON object")
	cmd.Flags().Float64Var(&how.prob, "prob", how.prob, "probability of the credible intervals")
	addHPDI(cmd.Flags(), &how.showHPDI)
	cmd.Flags().StringSliceVar(&how.view.Sites, "sites", nil, "`sites` or elements to show (default: all)")
	how.view.Sort = summary.Worst
	cmd.Flags().Var(&choiceFlag{&how.view.Sort, summary.Orders()}, "sort", "order of the rows")
	cmd.Flags().BoolVar(&how.view.All, "all", false, "show all rows instead of one screenful")
	cmd.Flags().StringVar(&how.to, "to", "", "write the table at full precision to an .xlsx or .csv `file`")
	addRequireConvergence(cmd.Flags(), &how.requireConvergence)
	cluster.add(cmd.Flags())
	return cmd
}

func addHPDI(f *pflag.FlagSet, hpdi *bool) {
	f.BoolVar(hpdi, "hpdi", false, "show highest posterior density intervals instead of central ones")
}

// checkFile validates --to.
func (how *summaryOptions) checkFile() error {
	switch {
	case how.to == "":
		return nil
	case how.json:
		return usage("summary: --json prints an object, --to writes a table: leave one out")
	case !slices.Contains(summary.FileFormats, how.fileFormat()):
		return usage("summary: --to %s: the name must end in .xlsx or .csv", how.to)
	}
	return nil
}

// fileFormat returns the extension of --to.
func (how *summaryOptions) fileFormat() string {
	return strings.ToLower(strings.TrimPrefix(filepath.Ext(how.to), "."))
}

// latestRun returns the directory of the most recently started run in runs/. Predictive draws do not count.
func latestRun() (string, error) {
	entries, err := os.ReadDir(runsDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", asUsage(err)
	}
	dir, began := "", ""
	for _, e := range entries {
		path := filepath.Join(runsDir, e.Name())
		run, err := store.ReadRun(path)
		if err != nil || !run.Schema.SampleStats {
			continue
		}
		at := run.Created
		if info, err := e.Info(); err == nil { // breaks ties within a second
			at += info.ModTime().UTC().Format(" " + time.RFC3339Nano)
		}
		if at >= began {
			dir, began = path, at
		}
	}
	if dir == "" {
		return "", usage("there is no run in %s/: name the directory of one", runsDir)
	}
	return dir, nil
}

// joinBracketed rejoins names that the flag parser split at a comma inside brackets, as in a[0,1].
func joinBracketed(names []string) (out []string) {
	open := false
	for _, name := range names {
		if open {
			out[len(out)-1] += "," + name
		} else {
			out = append(out, name)
		}
		last := out[len(out)-1]
		open = strings.Count(last, "[")+strings.Count(last, "(") > strings.Count(last, "]")+strings.Count(last, ")")
	}
	return out
}
