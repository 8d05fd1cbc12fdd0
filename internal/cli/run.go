package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
)

func (c *command) run() *cobra.Command {
	return c.runCommand("run", "Sample a model, store the draws and print a summary")
}

// runCommand returns a command that starts a run, follows it and prints its summary.
func (c *command) runCommand(name, short string) *cobra.Command {
	flags, cluster, terms, shown := &runFlags{command: name}, c.cluster(), dispatch.DefaultClusterOptions(), &dashboardFlag{}
	notify, attachment := &notifyFlag{}, remote.Attachment{}
	resume := false
	cmd := c.modelCommand(name, short, func(ctx context.Context, m *Model) error {
		report := func(ctx context.Context, run func() error) error { return notify.during(ctx, c, m.Name, run) }
		return c.asTask(ctx, m, flags, runTarget{cluster: cluster, terms: &terms, attachment: attachment, page: shown, resume: resume}, report)
	})
	flags.add(cmd.Flags(), c.Program)
	if flags.fits() {
		addMaxTime(cmd.Flags(), &flags.config.MaxTime)
	} else {
		flags.addStop(cmd.Flags())
		cmd.Flags().BoolVar(&flags.each, eachFlag, false, "fit the model to each file matching --data 'shops/*.csv', and write one table of summaries to --out")
	}
	addRequireConvergence(cmd.Flags(), &flags.output.requireConvergence)
	cmd.Flags().BoolVar(&resume, resumeFlag, false, "continue or open the run in --out, if the same command began it")
	_ = cmd.Flags().MarkHidden(resumeFlag)
	shown.add(cmd.Flags())
	notify.add(cmd.Flags())
	cmd.Flags().StringVar(&cluster.url, "cluster", "", "run on a cluster: its name or nats:// `URL`")
	cluster.addCerts(cmd.Flags())
	addDeadline(cmd.Flags(), &terms)
	addMaxWait(cmd.Flags(), &terms)
	addAttachment(cmd.Flags(), &attachment)
	return cmd
}

// runTarget holds the flags of drey run that say where to run and what to show.
type runTarget struct {
	cluster    *clusterFlags
	terms      *dispatch.ClusterOptions
	attachment remote.Attachment
	page       *dashboardFlag
	resume     bool              // see resumeFlag
	leader     *multinode.Leader // nil outside a job
	identity   *identity         // likewise
}

// sample implements drey run and drey fit.
func (c *command) sample(ctx context.Context, m *Model, flags *runFlags, o runTarget) (err error) {
	defer concurrent.Stage("planning")()
	cluster, terms := o.cluster, o.terms
	if o.identity == nil {
		err = flags.resolve()
	}
	if err := errors.Join(err, deadlineRange(flags, *terms), maxWaitRange(flags, *terms), attachmentRange(flags, o.attachment)); err != nil {
		return err
	}
	if cluster.url == "" { // on a cluster the workers provide the engine
		if terms.Deadline > 0 {
			return usage("run: --%s %v: on one machine a pack is only late where the posterior is hard, "+
				"which adaptation must see: leave it out, or name a --cluster", deadlineFlag, terms.Deadline)
		}
		if terms.MaxWait > 0 {
			return usage("%s: --%s limits the wait for a cluster's workers: leave it out, or name a --cluster", flags.command, maxWaitFlag)
		}
		if o.attachment != (remote.Attachment{}) {
			return usage("%s: --key and --pause-after apply to a run on a cluster: leave them out, or name a --cluster", flags.command)
		}
		if err := c.needEngine(ctx, flags.config.Engine); err != nil {
			return err
		}
	} else if o.page.wanted() {
		return usage("run: --page is for local runs: %s page --cluster %s opens a cluster's dashboard", c.Name, cluster.url)
	}
	if flags.each {
		return c.sampleEach(ctx, m, flags, cluster, terms.MaxWait)
	}
	if err := flags.data.downloadDataSet(ctx, cluster); err != nil {
		return err
	}
	if cluster.url != "" {
		return c.sampleOnCluster(ctx, m, flags, o)
	}
	out, err := c.archived.Create(c.retrying(ctx), flags.config.Dir, flags.config.Overwrite) // before the data, which may take long
	if err != nil {
		return err
	}
	if out != flags.config.Dir {
		flags.config.Dir, flags.config.Overwrite = out, false
	}
	if o.leader != nil && flags.config.StreamRows == "" {
		flags.config.StreamRows = o.leader.StreamRows()
	}
	model, err := c.bindIdentified(o.identity, m, flags)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, model.Rows.Close()) }()
	cfg, err := c.warmStart(ctx, flags, flags.configFor(m), model)
	if err != nil {
		return err
	}
	cfg.Began = c.began
	if cfg.Seed == nil {
		if cfg.Seed, err = prepared.DrawSeed(); err != nil {
			return err
		}
	}
	if cfg.Dir == "" {
		flags.output.latest = true
		cfg.Dir = c.defaultDir(m.Name, *cfg.Seed)
	} else if err := c.checkOutDir(cfg.Dir, cfg.Overwrite || o.leader != nil); err != nil {
		return err
	}
	model.Notice, cfg.OnPlan = c.notes(flags.output), flags.output.onPlan()
	if o.leader != nil {
		return c.sampleAsLeader(ctx, o.leader, multinode.Run{Config: cfg, Model: model, WithoutPaths: m.withoutPaths}, flags.output)
	}
	return c.sampleLocally(ctx, cfg, model, flags.output, o.page)
}

// onPlan returns plan.Config.OnPlan.
func (o outputFlags) onPlan() func(*store.Plan) {
	if o.json && o.progress != progressJSON {
		return func(*store.Plan) {} // the JSON has it, and scripts expect nothing on standard error
	}
	return nil
}

// sampleLocally runs a model on this machine.
func (c *command) sampleLocally(ctx context.Context, cfg plan.Config, model modeldata.Model, o outputFlags, page *dashboardFlag) (err error) {
	show := c.display(o)
	show.begin(runTitle(model.Name, &cfg))
	cfg.Notice, cfg.Stage, cfg.LiveDiagnostics = show.note, show.stage, show.figures
	shown, err := c.startDashboard(ctx, page, &cfg, &show)
	if err != nil {
		return err
	}
	defer func() { err = shown.end(err) }()
	r, err := c.runChains(show.update, func(update func(local.Progress)) (*local.Result, error) {
		defer c.checkpoint(ctx, cfg.Dir)()
		return local.Run(shown.ctx, cfg, model, update)
	})
	return c.finish(ctx, r, err, cfg.Dir, o)
}

// withCheckedRun records the checks of a downloaded run, and calls f with it. planned is as for
// remote.CompleteChecks.
func (c *command) withCheckedRun(ctx context.Context, dir string, planned *prepared.Sampler, f func(*fitted.Run) error) error {
	return c.withRun("summary", localLocation(dir), func(r *fitted.Run) error {
		if err := remote.CompleteChecks(ctx, r, planned); err != nil {
			return err
		}
		evidence.Ensure(r)
		return f(r)
	})
}

// downloadDir checks before a cluster run starts that its directory is writable, and returns it. If a default directory
// is not, as in a container with a read-only file system, it returns a temporary one.
func (c *command) downloadDir(dir string, unnamed bool) (string, error) {
	_, err := os.Stat(dir)
	existed := err == nil
	if err = os.MkdirAll(dir, 0o755); err == nil {
		var f *os.File
		if f, err = os.CreateTemp(dir, "writable-*"); err == nil {
			err = errors.Join(f.Close(), os.Remove(f.Name()))
		}
		if !existed {
			err = errors.Join(err, os.Remove(dir))
		}
	}
	switch {
	case err == nil:
		return dir, nil
	case !unnamed:
		return "", usage("--out %s can't be written: %w", dir, err)
	}
	dir, _, err = c.tempDirs.directory("drey-pull-")
	if err != nil {
		return "", usage("neither %s nor a temporary directory can be written: name one with --out (%w)", runsDir, err)
	}
	return dir, nil
}

// requireEmpty rejects a directory that is not empty. what names the flag or command in the error.
func requireEmpty(what, dir string) error {
	if entries, err := desktop.ReadDir(dir); err == nil && len(entries) > 0 {
		return usage("%s %s is not empty: choose another directory", what, dir)
	}
	return nil
}

// checkOutDir rejects an occupied --out early, before the model is traced.
func (c *command) checkOutDir(dir string, overwrite bool) error {
	if overwrite || store.Vacant(dir) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "run.json")); err == nil {
		return usage("--out %s already holds a run: continue it with %s resume %s, replace it with --overwrite, or choose another --out", dir, c.call(), dir)
	}
	return usage("--out %s is not empty: choose another (%s resume continues a run, --overwrite replaces one)", dir, c.call())
}

// chainsWithoutDraws names the chains without draws, if they leave the run without any; otherwise it returns "".
func chainsWithoutDraws(d results.Draws) string {
	x, ok := d.(interface{ Lengths(store.Phase) []int })
	if !ok || d.Len(store.Sampling) > 0 {
		return ""
	}
	var none []int
	lengths := x.Lengths(store.Sampling)
	for i, n := range lengths {
		if n == 0 {
			none = append(none, i)
		}
	}
	if len(none) == len(lengths) {
		return " (no chain has any yet)"
	}
	return fmt.Sprintf(" (no draws yet: chains %s)", phrase.Some(none, 8))
}

// finish saves and reports a run that has ended, successfully or not.
func (c *command) finish(ctx context.Context, r *local.Result, cause error, dir string, o outputFlags) (err error) {
	if r != nil {
		defer func() { err = errors.Join(err, r.Draws.Close()) }()
	}
	place, err := c.saveRun(ctx, dir, o)
	if err != nil {
		return err
	}
	if r == nil {
		return cause
	}
	if cause != nil {
		if errors.Is(cause, errInterrupted) {
			return fmt.Errorf("%w: %s of each chain kept in %s%s; to continue: %s resume %s", errInterrupted, summary.Count(r.Draws.Len(store.Sampling), "draw"), place, chainsWithoutDraws(r.Draws), c.call(), place)
		}
		return cause
	}
	if run := r.Draws.Run(); r.Draws.Len(store.Sampling) == 0 && run.StoppedAfter != "" {
		return fmt.Errorf("the run was stopped after %s without draws%s; to continue: %s resume %s",
			run.StoppedAfter, chainsWithoutDraws(r.Draws), c.call(), place)
	}
	return c.reportSaved(ctx, r.Draws, dir, place, summaryOptions{prob: o.intervals, outputFlags: o, endsRun: true})
}
