package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxWorkers is more than any machine can use, since each worker runs one chain per core.
const maxWorkers = 256

func (c *command) up() *cobra.Command {
	cmd := &cobra.Command{
		Use: "up", Short: "Start a cluster (local, ssh, Slurm, Kubernetes), or list clusters", Args: c.unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return c.listClusters(cmd.Context(), provision.List()) },
	}
	name, want := provision.LocalName, provision.Crew{}
	local := &cobra.Command{
		Use: "local [flags]", Short: "Start a cluster on this machine, or restart its processes", Args: arguments(),
		Long: "Start a coordinator and workers in the background on this machine, or restart those that have died. " +
			"After a reboot, drey up local resumes their runs. " +
			"Later commands use this cluster; drey down stops and removes it.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !transport.IsToken(name) {
				return usage("--name %q: want 1 to %d letters, digits, - and _", name, transport.MaxToken)
			}
			if err := checkWorkerFlags(cmd, want); err != nil {
				return err
			}
			return c.upLocal(cmd.Context(), name, want)
		},
	}
	local.Flags().SortFlags = false
	addWorkerFlags(local.Flags(), &want, "worker processes, which share this machine's cores")
	local.Flags().StringVar(&name, "name", name, "name of the cluster, for --cluster and drey down")
	cmd.AddCommand(grouped("", local, c.upSSH(), c.upSlurm(), c.upKubernetes())...)
	return cmd
}

// addWorkerFlags defines the flags for a machine's workers.
func addWorkerFlags(f *pflag.FlagSet, want *provision.Crew, workers string) {
	f.IntVar(&want.Workers, "workers", 0, workers+" (default: as before, or 1)")
	f.Var(&choiceFlag{&want.Engine, engines.Names()}, "engine", "compute backend (default: as before, or auto)")
}

func checkWorkerFlags(cmd *cobra.Command, want provision.Crew) error {
	if cmd.Flags().Changed("workers") && (want.Workers < 1 || want.Workers > maxWorkers) {
		return usage("--workers %d: want 1 to %d", want.Workers, maxWorkers)
	}
	return nil
}

func (c *command) upLocal(ctx context.Context, name string, want provision.Crew) error {
	if err := c.needWorkerEngine(ctx, want.Engine); err != nil {
		return err
	}
	_, daemon, err := selfCommand()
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
	before := len(m.Workers)
	end := c.busy(outputFlags{}, "starting the cluster")
	started, err := m.Up(ctx, want, build.Drey(), daemon)
	end()
	if err != nil {
		return err
	}
	how := "runs"
	switch {
	case before > 0 && started.Coordinator:
		how = "was restarted"
	case before == len(m.Workers) && started.Workers == 0:
		how = "is already running"
	}
	return say(c.Out, fmt.Sprintf("%s %s at %s, with %s\n", name, how, m.URL, summary.Count(len(m.Workers), "worker")))
}

// listClusters writes one line for each cluster that drey up started from this machine.
func (c *command) listClusters(ctx context.Context, all []*provision.Cluster) error {
	if len(all) == 0 {
		return say(c.Out, "there is no cluster on this machine: drey up local starts one, drey up local --help says more\n")
	}
	columns := []column{{name: "cluster"}, {name: "status"}, {name: "workers", right: true}, {name: "address"}, {name: "folder", spare: 1}}
	var problems error
	for _, m := range all {
		state, workers, err := m.Status(ctx)
		problems = errors.Join(problems, err)
		for k, cell := range []string{m.Name(), state, workers, m.URL, m.Dir()} {
			columns[k].cells = append(columns[k].cells, cell)
		}
	}
	return errors.Join(printTable(c.Out, columns, lineLength(c.Out)), problems)
}
