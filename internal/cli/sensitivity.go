package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
)

// matters is the sensitivity from which on a change of the posterior is worth a look (Kallioinen et al. (2024)).
const matters = 0.05

func (c *command) sensitivity() *cobra.Command {
	var priors []string
	asJSON, cluster := false, c.cluster()
	cmd := &cobra.Command{
		Use: "sensitivity [DIR] [flags]", Short: "Measure prior and likelihood sensitivity by power-scaling", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cluster.fetched(cmd.Context(), args, func(at place) error {
				list, err := c.sensitivities(cmd.Context(), at, priors)
				if err != nil {
					return err
				}
				if asJSON {
					return jsonLine(c.Out, list)
				}
				return writeSensitivities(c.Out, list)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringSliceVar(&priors, "prior", nil, "`sites` whose priors are power-scaled (default: all latent sites)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print a JSON list with one object per parameter")
	cluster.add(cmd.Flags())
	return cmd
}

func (c *command) sensitivities(ctx context.Context, at place, priors []string) (list []loo.Sensitivity, err error) {
	d, err := results.Open(at.dir)
	if err != nil {
		return nil, asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if err := errors.Join(sampled(d.Run(), at), c.drawn(d, at)); err != nil {
		return nil, err
	}
	if fitted.OutOfCore(d.Run()) {
		return nil, usage("sensitivity: %s is a run of more rows than fit in memory, all of which each of its draws would need", at.run)
	}
	m, err := c.modelOf("sensitivity", at, d.Run())
	if err != nil {
		return nil, err
	}
	ctx, end := c.busyWith(ctx, "weighing the draws of "+at.run)
	defer end()
	if list, err = loo.Sensitivities(ctx, m, d, priors); err != nil {
		return nil, fmt.Errorf("%s: %w", at.run, err)
	}
	return list, nil
}

// writeSensitivities writes a table, those that depend most on the prior first.
func writeSensitivities(w io.Writer, list []loo.Sensitivity) error {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b loo.Sensitivity) int { return cmp.Compare(b.Prior, a.Prior) })
	columns := []column{{name: "parameter"}, {name: "prior", right: true}, {name: "likelihood", right: true}, {spare: 1}}
	visible := false
	for _, s := range list {
		note := ""
		switch {
		case s.Prior >= matters && s.Likelihood >= matters:
			note = "prior and data may disagree"
		case s.Prior >= matters:
			note = "the prior decides"
		}
		visible = visible || note != ""
		for i, cell := range []string{s.Name, fmt.Sprintf("%.3f", s.Prior), fmt.Sprintf("%.3f", s.Likelihood), note} {
			columns[i].cells = append(columns[i].cells, cell)
		}
	}
	if err := printTable(w, columns, lineLength(w)); err != nil || !visible {
		return err
	}
	_, err := fmt.Fprintf(w, "\nFrom %v on the posterior changes visibly with the weight of the prior, or of\nthe data. Do the priors say what you know without the data?\n", matters)
	return err
}
