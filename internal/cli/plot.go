package cli

import (
	"cmp"
	"io"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) plot() *cobra.Command {
	o, file, cluster := runplot.Options{Kind: runplot.Interval, Sort: summary.Model, Prob: defaultProb}, plotFile{}, c.cluster()
	cmd := &cobra.Command{
		Use: "plot [DIR] [flags]", Short: "Plot a run's parameters, chains or predictions", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(probability(o.Prob), o.Validate(), runplot.CheckPath(file.to)); err != nil {
				return err
			}
			if o.Sites = joinBracketed(o.Sites); len(o.Sites) > 0 && o.X == "" {
				cluster.excerpt = &transport.Excerpt{Sampling: true, Stats: true, Sites: o.Sites}
			}
			return cluster.withOpenRun(cmd, args, func(run *fitted.Run) error {
				p, err := runplot.Draw(cmd.Context(), run, o)
				if err != nil {
					return err
				}
				return c.writePlot(p, file)
			})
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.Var(&choiceFlag{&o.Kind, runplot.Kinds()}, "kind", "kind of plot")
	flags.StringSliceVar(&o.Sites, "sites", nil, "`sites` or elements to plot (default: all)")
	flags.StringVar(&o.X, "x", "",
		"`name` of the x axis: a data column or row, for predictions; a parameter, for a scatter plot against the one in --sites")
	flags.Var(&choiceFlag{&o.Sort, summary.Orders()}, "sort", "order of the intervals; mean and sd put the largest first")
	flags.Float64Var(&o.Prob, "prob", o.Prob, "probability of the intervals")
	addHPDI(flags, &o.HPDI)
	file.add(flags)
	cluster.add(flags)
	return cmd
}

// plotFile has the flags that say where a plot goes and how it looks.
type plotFile struct {
	to    string // "" for standard output
	theme string
}

func (f *plotFile) add(flags *pflag.FlagSet) {
	f.theme = "light"
	flags.Var(&choiceFlag{&f.theme, []string{"light", "dark"}}, "look", "colour theme")
	flags.StringVar(&f.to, "to", "", "`file` to write, .svg or .png (default: text on a terminal, SVG if the output is redirected)")
}

// The range of widths of a plot on a terminal, in columns.
const minPlotColumns, maxPlotColumns = 40, 120

// writePlot writes a plot to the named file, or else as text on a terminal, or else as SVG.
func (c *command) writePlot(p canvas.Figure, f plotFile) error {
	theme := canvas.Light
	if f.theme == "dark" {
		theme = canvas.Dark
	}
	if f.to != "" {
		return runplot.Save(f.to, p, theme)
	}
	file, ok := c.Out.(*os.File)
	if !ok || !terminal(file) {
		return runplot.WriteSVG(c.Out, p, theme)
	}
	columns := lineLength(c.Out)
	if columns < minPlotColumns {
		columns = screen.Columns
	}
	colour := os.Getenv("NO_COLOR") == "" && screen.TakesEscapes(file)
	_, err := io.WriteString(c.Out, p.Terminal(min(columns, maxPlotColumns), colour))
	return err
}
