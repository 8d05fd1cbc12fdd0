package cli

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/view/modelgraph"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/pkg/model"
)

// model returns the commands that inspect a model.
func (c *command) model() *cobra.Command {
	cmd := &cobra.Command{
		Use: "model", Short: "Inspect a model's structure", Args: c.unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(c.graph(), c.density(), c.tuning(), c.guide())
	return cmd
}

func (c *command) graph() *cobra.Command {
	in, format, file := modelFlags{precision: model.F64}, "svg", plotFile{}
	cmd := c.modelCommand("graph", "Draw the model's graph of sites and dependencies", func(_ context.Context, m *Model) error {
		return c.drawModel(m, in, format, file)
	})
	in.data.add(cmd.Flags(), "data `file`: csv, xlsx, json, parquet, npy, …")
	cmd.Flags().Var(&choiceFlag{&format, []string{"svg", "dot"}}, "format", "output format; dot is for Graphviz")
	file.add(cmd.Flags())
	c.addFormulaFlags(cmd.Flags())
	return cmd
}

// drawModel writes a model's graph to a file, or prints it.
func (c *command) drawModel(m *Model, in modelFlags, format string, file plotFile) error {
	if err := runplot.CheckPath(file.to); err != nil {
		return err
	}
	bound, err := c.bindModel(m, in, outputFlags{})
	if err != nil {
		return err
	}
	s, err := model.StructureOf(bound.Model)
	if err != nil {
		return asUsage(err)
	}
	if format == "dot" {
		return c.writeText(file.to, s.DOT(bound.Name))
	}
	return c.writePlot(modelgraph.Draw(s), file)
}

// writeText writes a text to a file, or prints it where none is named.
func (c *command) writeText(to, text string) error {
	write := func(w io.Writer) error { _, err := io.WriteString(w, text); return err }
	if to == "" {
		return write(c.Out)
	}
	return export.WriteFile(to, write)
}
