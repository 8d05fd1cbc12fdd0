package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/sampler/svi"
)

// guide returns the hidden command with which the Python package reads the parameters that a fit's draws don't repeat.
func (c *command) guide() *cobra.Command {
	cluster := c.cluster()
	cmd := &cobra.Command{
		Use: "guide DIR [flags]", Short: "Print the unconstrained parameters of a fit's custom guide", Args: arguments("DIR"), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.withRun("guide", localLocation(args[0]), func(r *fitted.Run) error {
				return c.printGuide(cmd.Context(), cluster, r)
			})
		},
	}
	cluster.add(cmd.Flags())
	return cmd
}

// printGuide prints one vector for each Stein particle, or a single one.
func (c *command) printGuide(ctx context.Context, cluster *clusterFlags, r *fitted.Run) error {
	fit := r.Info.Settings.Fit
	if fit.Guide != svi.GuideOwn {
		return fmt.Errorf("%s is not a fit of a custom guide: drey fit --guide own makes one", r.Dir)
	}
	last, err := cluster.checkpoints(ctx, r)
	if err != nil {
		return err
	}
	if len(last.Packs) == 0 {
		return fmt.Errorf("%s: the fit has no checkpoint: fit again", r.Dir)
	}
	params, err := prepared.GuideParams(r.Info, last.Packs[0])
	if err != nil {
		return err
	}
	p, err := samplerOf(r)
	if err != nil {
		return err
	}
	particles := 1
	if fit.Stein != "" {
		particles = fit.Particles
	}
	size := p.Run.Bundle.Guide.Size()
	frame := len(params) - particles*size // it comes first, and is the identity for a custom guide
	if frame < 0 {
		return fmt.Errorf("%s: the fit's checkpoint is not that of its guide: fit again", r.Dir)
	}
	return json.NewEncoder(c.Out).Encode(slices.Collect(slices.Chunk(params[frame:], size)))
}
