package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// download is a run that the command has pulled. A worker of its cluster can make its checks.
type download struct {
	conn    *client.Client
	run     transport.RunID
	dir     string
	checked bool // the cluster has made its checks
}

// originOf returns the cluster from which a directory was pulled, or nil.
func (c *command) originOf(dir string) *fitted.Origin {
	d := c.download
	if d.conn == nil || d.dir != dir {
		return nil
	}
	return remote.Origin(d.conn, d.run, c.note)
}

func (c *command) pull() *cobra.Command {
	f, overwrite, resume := c.cluster(), false, false
	cmd := &cobra.Command{
		Use: "pull RUN DIR [flags]", Short: "Download a run from a cluster into a run directory", Args: arguments("RUN", "DIR"),
		Long: "Download a run from a cluster into a run directory.\n" +
			"Either may be in object storage, as s3://BUCKET/PATH or gs://BUCKET/PATH. If DIR is, RUN may also be a local run.",
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, from, to := c.retrying(cmd.Context()), args[0], args[1]
			switch {
			case overwrite && !objectstore.IsURL(to):
				return usage("pull: --overwrite is for object storage: choose a new or empty directory")
			case objectstore.IsURL(to) && f.url == "" && isDirectory(from):
				defer c.busy(outputFlags{}, "uploading the run")()
				return archive.Upload(ctx, from, to, overwrite)
			}
			out := clusterOut{name: to, hasKey: resume}
			if resume {
				if err := out.inspect(ctx); err != nil {
					return err
				}
			}
			dir, err := c.archived.Create(ctx, to, overwrite || out.occupied)
			if err != nil {
				return err
			}
			out.dir, out.at = dir, dir
			if !out.occupied {
				if err := out.requireEmpty("pull:"); err != nil {
					return err
				}
			}
			if objectstore.IsURL(from) {
				return c.pullArchived(ctx, from, dir)
			}
			return f.withRun(ctx, args, func(conn *client.Client, r transport.RunSummary) error {
				if out.earlier != "" && out.earlier != r.Run {
					return usage("pull: %s holds another run than %s: choose another directory", to, r.Run)
				}
				return c.pullFromCluster(ctx, f, conn, r.Run, out)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().BoolVar(&overwrite, "overwrite", false, "replace the run at DIR, if that is in object storage")
	cmd.Flags().BoolVar(&resume, resumeFlag, false, "replace an earlier download of the same run from its cluster")
	_ = cmd.Flags().MarkHidden(resumeFlag)
	f.add(cmd.Flags())
	return cmd
}

func (c *command) pullFromCluster(ctx context.Context, f *clusterFlags, conn *client.Client, run transport.RunID, out clusterOut) error {
	dir := out.dir
	if err := c.downloadInto(ctx, f, conn, run, out); err != nil {
		return clusterError(err)
	}
	if err := c.checkPulled(ctx, dir); err != nil {
		return err
	}
	place, err := c.saveRun(ctx, dir, outputFlags{})
	if err != nil {
		return err
	}
	f.target().RecordDownload(run, dir)
	if stored, err := store.ReadRun(dir); err == nil && stored.State == store.Running {
		c.note(fmt.Sprintf("%s is still running: %s has the draws so far", run, place))
	}
	return nil
}

// checkPulled records the checks of a finished run, if its model is available. A cluster may have stored none, and readers
// such as the dashboard show only those that are stored.
func (c *command) checkPulled(ctx context.Context, dir string) error {
	stored, err := store.ReadRun(dir)
	if err != nil || stored.State != store.Done {
		return err
	}
	return c.withRun("pull", localLocation(dir), func(r *fitted.Run) error {
		if !r.EnsureChecks(ctx) {
			return nil
		}
		return store.SaveChecks(dir, r.Draws.Run())
	})
}

func (c *command) pullArchived(ctx context.Context, url, dir string) error {
	end := c.busy(outputFlags{}, "fetching the run")
	r, err := archive.Open(ctx, url)
	if err == nil {
		err = r.Download(ctx, dir)
	}
	if end(); err == nil {
		_, err = c.saveRun(ctx, dir, outputFlags{})
	}
	return err
}
