package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) resume() *cobra.Command {
	cmd := &cobra.Command{Use: "resume DIR [flags]", Short: "Resume an interrupted run"}
	return c.continuing(cmd, &local.ContinueOptions{})
}

func (c *command) extend() *cobra.Command {
	more := &local.ContinueOptions{}
	cmd := &cobra.Command{Use: "extend DIR --draws N [flags]", Short: "Add draws to a run, exactly as if it had been longer"}
	cmd.Flags().IntVar(&more.Draws, "draws", 0, "number of draws to add to each chain")
	return c.continuing(cmd, more)
}

// continuing gives resume or extend the action and the flags that they share.
func (c *command) continuing(cmd *cobra.Command, more *local.ContinueOptions) *cobra.Command {
	o, cluster, verb := &outputFlags{}, c.cluster(), cmd.Name()
	cmd.Args = arguments("DIR")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if verb == "extend" && more.Draws < 1 {
			return usage("extend: --draws %d: want at least 1, the number of draws to add to each chain", more.Draws)
		}
		if err := maxTimeRange(verb, cmd.Flags(), more.MaxTime); err != nil {
			return err
		}
		if cluster.isClusterRun(args[0]) {
			return cluster.withRun(cmd.Context(), args, func(conn *client.Client, r transport.RunSummary) error {
				if more.Draws == 0 {
					return c.noteResumed(conn.Resume(cmd.Context(), r.Run, plan.Millis(more.MaxTime)), r.Run, *o)
				}
				target := r.Target/uint64(max(r.Chains, 1)) + uint64(more.Draws)
				return c.noteResumed(conn.Extend(cmd.Context(), r.Run, target, plan.Millis(more.MaxTime)), r.Run, *o)
			})
		}
		show := c.display(*o)
		more.Stage, more.LiveDiagnostics = show.stage, show.figures
		return c.continueRun(cmd.Context(), args[0], verb, *o, *more)
	}
	cmd.Flags().SortFlags = false
	addMaxTime(cmd.Flags(), &more.MaxTime)
	o.add(cmd.Flags())
	cluster.add(cmd.Flags())
	return cmd
}

// noteResumed says how to follow a cluster run that was just resumed or extended.
func (c *command) noteResumed(err error, run transport.RunID, o outputFlags) error {
	if err == nil && !o.quiet && !o.json {
		c.note(fmt.Sprintf("%s is running; to follow it: %s watch %s", run, c.Name, run))
	}
	return clusterError(err)
}

// continueRun opens a run's model, continues the run and prints its summary.
func (c *command) continueRun(ctx context.Context, name, verb string, o outputFlags, more local.ContinueOptions) (err error) {
	if err := errors.Join(probability(o.intervals), asUsage(multinode.RequireLocal(name))); err != nil {
		return err
	}
	dir, err := c.fetchRun(ctx, c.archived.Edit, name, o)
	if err != nil {
		return err
	}
	end := c.busy(o, "reading the run")
	m, err := c.reopen(verb, runLocation{dir, name, name})
	if err == nil {
		err = c.requireLocalStates(dir, name)
	}
	end()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.Rows.Close()) }()
	return c.continueModel(ctx, runLocation{dir, name, name}, verb, m, o, more)
}

// continueModel is continueRun once the model is open.
func (c *command) continueModel(ctx context.Context, at runLocation, verb string, m modeldata.Model, o outputFlags, more local.ContinueOptions) error {
	show, dir := c.display(o), at.dir
	more.Began = c.began
	show.begin(fmt.Sprintf("%s: %s %s", m.Name, verb, at.run))
	if stored, err := store.ReadRun(dir); err == nil {
		if notice := modeldata.VersionNotice(stored, verb == "extend"); notice != "" {
			c.note(notice)
		}
	}
	r, err := c.runChains(show.update, func(update func(local.Progress)) (*local.Result, error) {
		defer c.checkpoint(ctx, dir)()
		return local.Continue(ctx, dir, more, m, update)
	})
	return c.finish(ctx, r, err, dir, o)
}

// requireLocalStates rejects predictive draws, which have no chain states, and a downloaded cluster run, whose states
// are held by the coordinators.
func (c *command) requireLocalStates(dir, name string) error {
	run, err := store.ReadRun(dir)
	if err == nil && slices.Contains([]fitted.Kind{fitted.FromPrior, fitted.Predictions}, fitted.KindOf(run)) {
		return usage("%s holds predictive draws, which can't be continued: make new ones with %s predict", name, c.call())
	}
	if err != nil || run.Cluster == "" {
		return asUsage(err)
	}
	return usage("%s is run %s of a cluster, which holds the states of its chains: "+
		"continue it there with %s resume %s --cluster URL or %s extend %s --draws N --cluster URL, "+
		"then download it again with %s pull",
		name, run.Cluster, c.Name, run.Cluster, c.Name, run.Cluster, c.Name)
}
