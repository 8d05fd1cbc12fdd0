package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) watch() *cobra.Command {
	f := c.cluster()
	asJSON, requireConvergence := false, false
	cmd := &cobra.Command{
		Use: "watch [RUN] [flags]", Short: "Show the progress of the latest cluster run, or of RUN", Args: optional("RUN"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.withRun(cmd.Context(), args, func(conn *client.Client, r transport.RunSummary) error {
				v, err := c.followToVerdict(cmd.Context(), conn, r.Run, clusterDisplay(c.Out, asJSON))
				if err != nil || !requireConvergence {
					return err
				}
				if v.Final && v.State() != verdict.NotChecked {
					return checkConvergence(v)
				}
				f.output.json = asJSON
				return c.checkConvergenceOnCluster(cmd.Context(), f, conn, r.Run)
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	addRequireConvergence(cmd.Flags(), &requireConvergence)
	return cmd
}

// clusterDisplay returns the progress display of a cluster run: a live table on a terminal, and lines otherwise.
func clusterDisplay(w io.Writer, asJSON bool) func(progress.Run) {
	if asJSON {
		return func(p progress.Run) { _ = jsonLine(w, progress.NewStatusJSON(p)) }
	}
	if file, ok := w.(*os.File); ok && terminal(file) && screen.TakesEscapes(file) {
		return progress.NewLive(file, terminalSize(file)).Update
	}
	return progress.NewLines(w).Update
}

// follow shows a run's progress until it ends, and returns an error if it failed or has no draws.
func (c *command) follow(ctx context.Context, conn *client.Client, run transport.RunID, show func(progress.Run)) error {
	last, err := remote.Follow(ctx, conn, run, func(s remote.Snapshot) {
		show(progress.Run{Progress: local.Progress{Status: s.Status}, Workers: s.Workers, Rows: s.Rows})
	})
	if err != nil && ctx.Err() != nil { // the error may have lost its cause
		err = context.Cause(ctx)
	}
	var unplanned *remote.PlanError
	switch {
	case errors.As(err, &unplanned):
		return unplanned.With(c.vocabulary())
	case isBrokenPipe(err):
		return err
	case errors.Is(err, errInterrupted):
		return c.continues(run)
	case err != nil:
		return err
	case last.State == transport.Stopped && last.Committed == 0:
		return c.stoppedWithoutDraws(run)
	}
	return nil
}

func (c *command) stoppedWithoutDraws(run transport.RunID) error {
	return fmt.Errorf("run %s was stopped without draws; to continue: %s resume %s", run, c.Name, run)
}

// followToVerdict is follow, but then waits while the cluster checks the run, and returns the verdict that it shows last.
func (c *command) followToVerdict(ctx context.Context, conn *client.Client, run transport.RunID, show func(progress.Run)) (verdict.Verdict, error) {
	var last progress.Run
	err := c.follow(ctx, conn, run, func(r progress.Run) {
		hasEnded := r.Status.State.Ended() && r.Status.State != transport.Failed
		if hasEnded && progress.IsBeingChecked(verdict.OfStatus(r.Status)) {
			r.Checking = time.Nanosecond
		}
		last = r
		show(r)
	})
	if err != nil {
		return verdict.Verdict{}, err
	}
	if last.Checking > 0 {
		began := time.Now()
		waiting := func() {
			if waited := time.Since(began); waited-last.Checking >= time.Second {
				last.Checking = waited
				show(last)
			}
		}
		_, err := remote.AwaitReview(ctx, conn, run, func(string) { waiting() }, c.note)
		if err == nil {
			last.Status, err = conn.AwaitVerdict(ctx, run, func(*transport.RunStatus) { waiting() })
		}
		if err != nil {
			return verdict.Verdict{}, cmp.Or(context.Cause(ctx), err)
		}
		last.Checking = 0
		show(last)
	}
	return verdict.OfStatus(last.Status), nil
}

// continues returns the error of an interrupted command whose run stays on the cluster.
func (c *command) continues(run transport.RunID) error {
	return fmt.Errorf("%w: run %s continues; to follow it: %s watch %s", errInterrupted, run, c.Name, run)
}
