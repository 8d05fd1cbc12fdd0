package cli

import (
	"context"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) upSlurm() *cobra.Command {
	name, want := provision.SlurmName, provision.Tasks{}
	cmd := &cobra.Command{
		Use: "slurm [flags] [-- FLAGS of sbatch]", Short: "Start a cluster whose workers are Slurm tasks, or add workers",
		Long: "Start a coordinator on this machine, and submit workers to Slurm. " +
			"Flags for sbatch follow --, for example -- --partition=gpu --gres=gpu:1 --time=4:00:00. " +
			"Workers that reach their time limit are resubmitted while runs are active. " +
			"Idle ones release their nodes after 15 minutes; run this command again for new ones.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if dash := cmd.ArgsLenAtDash(); dash > 0 || dash < 0 && len(args) > 0 {
				return usage("unexpected argument %q: flags of sbatch follow --", args[0])
			}
			if !transport.IsToken(name) {
				return usage("--name %q: want 1 to %d letters, digits, - and _", name, transport.MaxToken)
			}
			if cmd.Flags().Changed("workers") && (want.Crew.Workers < 1 || want.Crew.Workers > maxPods) {
				return usage("--workers %d: want 1 to %d", want.Crew.Workers, maxPods)
			}
			if cmd.Flags().Changed("port") && (want.Port < 1 || want.Port > math.MaxUint16) {
				return usage("--port %d: want 1 to %d", want.Port, math.MaxUint16)
			}
			if len(args) > 0 {
				want.Flags = args
			}
			return c.startSlurm(cmd.Context(), name, want)
		},
	}
	cmd.Flags().SortFlags = false
	addWorkerFlags(cmd.Flags(), &want.Crew, "number of tasks, with 4 cores each unless sbatch's --cpus-per-task is given")
	cmd.Flags().StringVar(&want.Address, "address", "", "host `name` at which the nodes reach this machine (default: its host name)")
	cmd.Flags().IntVar(&want.Port, "port", 0, "TCP `port` at which the nodes reach this machine (default: as before, or a free one)")
	cmd.Flags().StringVar(&name, "name", name, "name of the cluster, for --cluster and drey down")
	return cmd
}

func (c *command) startSlurm(ctx context.Context, name string, want provision.Tasks) error {
	if err := c.needWorkerEngine(ctx, want.Crew.Engine); err != nil { // the nodes share this machine's files
		return err
	}
	program, daemon, err := selfCommand()
	if err != nil {
		return err
	}
	m, err := provision.Open(name)
	if err != nil {
		return err
	}
	if m.Elsewhere() {
		return usage("the coordinator of %s is not on this machine: choose another --name", name)
	}
	want.Program, want.Version = program, build.Drey()
	end := c.busy(outputFlags{}, "starting the cluster")
	err = m.UpSlurm(ctx, want, daemon)
	end()
	if err != nil {
		return err
	}
	tasks, err := m.CountTasks(ctx)
	if err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s runs at %s, with %v\n", name, m.URL, tasks))
}
