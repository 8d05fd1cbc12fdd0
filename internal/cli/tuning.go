package cli

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/sampler/tuning"
	"github.com/drey-sampler/drey/pkg/transport"
)

// tuning returns the hidden command with which the Python package saves the state of a run.
func (c *command) tuning() *cobra.Command {
	cluster := c.cluster()
	cmd := &cobra.Command{
		Use: "tuning DIR [flags]", Short: "Print a run's step sizes, mass matrix and transport map", Args: arguments("DIR"), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.withRun("tuning", localLocation(args[0]), func(r *fitted.Run) error {
				return c.printTuning(cmd.Context(), cluster, r)
			})
		},
	}
	cluster.add(cmd.Flags())
	return cmd
}

func (c *command) printTuning(ctx context.Context, cluster *clusterFlags, r *fitted.Run) error {
	last, err := cluster.checkpoints(ctx, r)
	if err != nil {
		return err
	}
	p, err := samplerOf(r)
	if err != nil {
		return err
	}
	tuned, err := tuning.Of(p, last.Packs, last.Decision)
	if err != nil {
		return err
	}
	return json.NewEncoder(c.Out).Encode(tuned)
}

// samplerOf returns the sampler that wrote a run's checkpoints.
func samplerOf(r *fitted.Run) (*prepared.Sampler, error) {
	m, err := r.Model()
	if err != nil {
		return nil, err
	}
	m.Notice = nil
	run := *r.Info
	run.Settings.Engine = engines.Wasm // this machine may lack the workers' devices
	return local.Replan(r.Dir, &run, local.ContinueOptions{}, m)
}

// checkpoints returns the last checkpoints of a run. Those of a fetched run are still on its cluster.
func (c *clusterFlags) checkpoints(ctx context.Context, r *fitted.Run) (last sink.Checkpoints, err error) {
	if r.Info.Cluster == "" {
		return sink.ReadCheckpoints(r.Dir)
	}
	read := func(at runLocation) error {
		text, err := os.ReadFile(filepath.Join(at.dir, sink.CheckpointsFile))
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &last)
	}
	c.excerpt = &transport.Excerpt{Checkpoints: true}
	err = c.connect(ctx, func(conn *client.Client) error {
		return c.withDownload(ctx, conn, transport.RunID(r.Info.Cluster), read)
	})
	return last, err
}
