package cli

// This file implements drey run --cluster.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// sampleOnCluster runs a model on a cluster, and downloads the run when it ends.
func (c *command) sampleOnCluster(ctx context.Context, m *Model, flags *runFlags, t runTarget) (err error) {
	cluster, o := t.cluster, flags.output
	order := clusterOrder{name: m.Name, terms: *t.terms, attachment: t.attachment, notice: c.notes(o), stage: c.display(o).stage}
	if order.stage == nil && !o.quiet { // --json, which also shows the progress of the run
		order.stage = progress.NewLines(c.Err).Stage
	}
	if order.seed, err = seedOf(flags); err != nil {
		return err
	}
	o.latest = flags.config.Dir == ""
	order.resume = t.resume
	if dir := flags.config.Dir; t.resume && t.attachment.Key == "" && dir != "" && !objectstore.IsURL(dir) {
		if order.defaultKey, order.defaultOwner, err = multinode.ClusterKey(dir, m.Name, remote.Submitter()); err != nil {
			return usage("--out %s can't be written: %w", dir, err)
		}
	}
	asEvents, announced := o.progress == progressJSON && !o.quiet, false
	if asEvents {
		order.stored = func(id transport.RunID, existed bool) {
			announced = true
			c.events().Submitted(id, existed)
		}
	}
	out, err := c.clusterOut(ctx, m.Name, flags, order)
	if err != nil {
		return err
	}
	return cluster.connect(ctx, func(conn *client.Client) (err error) {
		if err := out.requireComparable(ctx, conn); err != nil {
			return err
		}
		placed, err := c.place(ctx, conn, m, flags, order)
		defer func() { err = errors.Join(err, placed.Close()) }()
		if err == nil {
			err = out.admit(ctx, conn, placed)
		} else if out.ownKey && placed.Existed && !announced && statusOf(err) == ExitUsage {
			err = usage("%w\n--out %s remembers that key, so another --out would do too", err, out.name)
		}
		if err != nil {
			return err
		}
		if o.latest && out.at == out.dir && placed.Seed != order.seed { // its name has the seed
			out.dir = c.defaultDir(m.Name, placed.Seed)
			out.at = out.dir
		}
		show := func(progress.Run) {}
		if asEvents {
			if !announced { // this machine has planned the run
				order.stored(placed.Run, false)
			}
			show = c.events().Update
		} else if !o.quiet {
			_, _ = fmt.Fprintf(c.Err, "run %s at %s\n", placed.Run, natsclient.Redacted(cluster.address()))
			show = clusterDisplay(c.Err, false)
		}
		if err := c.follow(ctx, conn, placed.Run, show); err != nil {
			return err
		}
		cluster.output = o
		return c.reportFromCluster(ctx, cluster, conn, placed, out)
	})
}

// reportFromCluster downloads a run that has ended, with its checks, and prints its summary.
func (c *command) reportFromCluster(ctx context.Context, cluster *clusterFlags, conn *client.Client, placed *remote.Placed, out clusterOut) error {
	id, o := placed.Run, cluster.output
	if err := c.downloadInto(ctx, cluster, conn, id, out); err != nil {
		return err
	}
	planned := placed.Planned
	if c.download.checked {
		planned = nil
	}
	how, place := summaryOptions{prob: o.intervals, outputFlags: o, endsRun: true}, out.at
	if out.at != out.dir {
		how.run, how.latest, place = string(id), false, fmt.Sprintf("%s at %s", id, natsclient.Redacted(cluster.address()))
		c.note(fmt.Sprintf("the draws stay on the cluster, because %s can't be written here: %s pull %s DIR downloads them", runsDir, c.Name, id))
	}
	return c.withCheckedRun(ctx, out.at, planned, func(r *fitted.Run) (err error) {
		if out.at == out.dir {
			if place, err = c.saveRun(ctx, out.at, o); err != nil {
				return err
			}
			cluster.target().RecordDownload(id, out.at)
		}
		return c.reportSaved(ctx, r.Draws, out.at, place, how)
	})
}

// clusterOut is where a cluster run is downloaded.
type clusterOut struct {
	name string // as the user gave it
	dir  string
	at   string // dir, or a temporary directory if the default one can't be written

	// A command with a key may find what an earlier attempt has left: a run, or the beginning of one.
	hasKey   bool
	occupied bool
	earlier  transport.RunID // of that run; "" if it is unknown

	resume bool // see resumeFlag
	ownKey bool // the key is the directory's own, which no other run has ever had
}

// stagingFolder is where a command with a key downloads its run, within --out. It marks what a killed attempt has left.
const stagingFolder = ".drey-download"

// clusterOut checks --out before the data are read, which may take long.
func (c *command) clusterOut(ctx context.Context, model string, flags *runFlags, order clusterOrder) (out clusterOut, err error) {
	out = clusterOut{name: flags.config.Dir, resume: order.resume, ownKey: order.defaultKey != ""}
	out.hasKey = out.ownKey || order.attachment.Key != ""
	overwrite := flags.config.Overwrite
	if overwrite && !objectstore.IsURL(out.name) {
		return out, usage("run: --overwrite: a cluster run is downloaded into a new or empty directory")
	}
	if out.hasKey && !overwrite && out.name != "" {
		if err := out.inspect(c.retrying(ctx)); err != nil {
			return out, err
		}
	}
	if out.dir, err = c.archived.Create(c.retrying(ctx), out.name, overwrite || out.occupied); err != nil {
		return out, err
	}
	if out.name == "" {
		out.dir = c.defaultDir(model, order.seed)
	} else if !out.occupied {
		if err := c.checkOutDir(out.dir, false); err != nil {
			return out, err
		}
		if err := out.requireEmpty("--out"); err != nil {
			return out, err
		}
	}
	out.at, err = c.downloadDir(out.dir, out.name == "")
	return out, err
}

// requireEmpty rejects a directory that is not empty. If it can take the download of a key, it may have a job's folder.
func (out *clusterOut) requireEmpty(what string) error {
	if out.hasKey && store.Vacant(out.dir) {
		return asUsage(multinode.Disown(out.dir))
	}
	return requireEmpty(what, out.dir)
}

// requireComparable returns an error if a command is to continue the run in --out, and the cluster no longer has its request.
func (out *clusterOut) requireComparable(ctx context.Context, conn *client.Client) error {
	if !out.resume || out.earlier == "" {
		return nil
	}
	_, err := conn.Status(ctx, out.earlier)
	if err != nil && transport.KindOf(err) == transport.NotFound {
		return usage("--out %s holds run %s, which the cluster no longer has, so the two requests can't be compared: "+
			"open that run as it is, or choose another --out", out.name, out.earlier)
	}
	return clusterError(err)
}

// isCurrent reports whether the directory has all of a complete run already.
func (out *clusterOut) isCurrent(ctx context.Context, conn *client.Client, id transport.RunID) bool {
	if _, err := os.Stat(filepath.Join(out.at, stagingFolder)); err == nil || !out.ownKey || out.earlier != id {
		return false
	}
	run, err := store.ReadRun(out.at)
	if err != nil || run.State != store.Done {
		return false
	}
	status, err := conn.Status(ctx, id)
	draws := uint64(run.Settings.Chains) * uint64(run.Settings.Draws)
	return err == nil && status.State == transport.Complete && status.Committed == draws
}

// inspect sets occupied and earlier.
func (out *clusterOut) inspect(ctx context.Context) error {
	read := func(dir string) {
		_, missing := os.Stat(filepath.Join(dir, stagingFolder))
		run, err := store.ReadRun(dir)
		if err == nil {
			out.earlier = transport.RunID(run.Cluster)
		}
		out.occupied = out.earlier != "" || (err != nil && missing == nil)
	}
	if !objectstore.IsURL(out.name) {
		read(out.name)
		return nil
	}
	stored, err := archive.Open(ctx, out.name)
	if err != nil {
		return err
	}
	if !stored.Whole() {
		out.occupied = stored.Exists()
		return nil
	}
	return stored.Inspect(ctx, read)
}

// admit returns an error if --out holds another run than the one that was placed. A new one is then removed.
func (out *clusterOut) admit(ctx context.Context, conn *client.Client, placed *remote.Placed) error {
	if !out.occupied || (placed.Existed && (out.earlier == "" || out.earlier == placed.Run)) {
		return nil
	}
	err := usage("--out %s holds another run than the one with this key: choose another --out", out.name)
	if !placed.Existed {
		err = errors.Join(err, conn.Remove(ctx, placed.Run, true))
	}
	return err
}

// downloadInto downloads a run. With a key, it replaces the files that an earlier attempt has left.
func (c *command) downloadInto(ctx context.Context, cluster *clusterFlags, conn *client.Client, id transport.RunID, out clusterOut) error {
	if !out.hasKey {
		return cluster.pull(ctx, conn, id, out.at)
	}
	if out.isCurrent(ctx, conn, id) {
		return nil
	}
	staging := filepath.Join(out.at, stagingFolder)
	files := filepath.Join(staging, "run") // so that the mark stays while they are removed
	if err := errors.Join(os.RemoveAll(files), os.MkdirAll(staging, 0o755)); err != nil {
		return err
	}
	if err := cluster.pull(ctx, conn, id, files); err != nil {
		return err
	}
	if areOtherRuns(out.at, files) { // as when another cluster has given the key the same ID
		return errors.Join(usage("%s holds another run than %s: choose another directory", out.name, id), os.RemoveAll(staging))
	}
	if err := removeSegments(out.at); err != nil { // the new ones may have other numbers
		return err
	}
	entries, err := desktop.ReadDir(files)
	for i := 0; i < len(entries) && err == nil; i++ {
		name := entries[i].Name()
		err = store.OS{}.Rename(filepath.Join(files, name), filepath.Join(out.at, name))
	}
	if err != nil {
		return err
	}
	c.download.dir = out.at
	return os.RemoveAll(staging)
}

// removeSegments deletes the draws of a downloaded run.
func removeSegments(dir string) error {
	entries, err := desktop.ReadDir(dir)
	for _, e := range entries {
		if store.IsRunFile(e.Name()) && strings.HasPrefix(e.Name(), "segment-") {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// areOtherRuns reports whether two directories each hold a run, and not the same.
func areOtherRuns(a, b string) bool {
	first, err := store.ReadRun(a)
	if err != nil {
		return false
	}
	second, err := store.ReadRun(b)
	return err == nil && first.ID != second.ID
}
