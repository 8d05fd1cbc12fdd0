package cli

import (
	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/summary"
)

func (c *command) sensitivity() *cobra.Command {
	var priors []string
	asJSON, cluster := false, c.cluster()
	cmd := &cobra.Command{
		Use: "sensitivity [DIR] [flags]", Short: "Measure prior and likelihood sensitivity by power-scaling", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cluster.withOpenRun(cmd, args, func(r *fitted.Run) error {
				list, err := r.Sensitivity(cmd.Context(), priors)
				if err != nil {
					return err
				}
				if asJSON {
					return jsonLine(c.Out, list)
				}
				return summary.Sensitivities(c.Out, list, lineLength(c.Out))
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringSliceVar(&priors, "prior", nil, "`sites` whose priors are power-scaled (default: all latent sites)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print a JSON list with one object per parameter")
	cluster.add(cmd.Flags())
	return cmd
}
