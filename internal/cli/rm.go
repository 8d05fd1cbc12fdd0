package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// rmFlags are the flags of drey rm.
type rmFlags struct {
	cluster *clusterFlags
	yes     bool
	force   bool
}

// errNotRemoved reports that the user declined a removal.
var errNotRemoved = errors.New("nothing was removed")

func (c *command) rm() *cobra.Command {
	f := &rmFlags{cluster: c.cluster()}
	cmd := &cobra.Command{
		Use: "rm RUN... [flags]", Short: "Remove runs and their draws, after confirmation",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage("%s: RUN is missing: usage: %s", cmd.Name(), cmd.UseLine())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return c.remove(cmd.Context(), f, args) },
	}
	cmd.Flags().SortFlags = false
	f.cluster.add(cmd.Flags())
	cmd.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&f.force, "force", false, "also remove cluster runs that are still running")
	return cmd
}

// remove removes the named runs. It finds all of them before it removes any.
func (c *command) remove(ctx context.Context, f *rmFlags, words []string) error {
	var here, there []string
	var archived []*archive.Run
	for _, word := range words {
		if objectstore.IsURL(word) {
			r, err := archive.Find(ctx, word)
			if err != nil {
				return err
			}
			archived = append(archived, r)
			continue
		}
		dir := ""
		if f.cluster.url == "" {
			dir = runDir(word, f.cluster.address() == "")
		}
		switch {
		case dir == "":
			there = append(there, word)
		case !slices.Contains(here, dir):
			here = append(here, dir)
		}
	}
	if len(there) > 0 && f.cluster.address() == "" {
		return usage("rm: %s", notARun(there[0]))
	}
	lines, err := removable(here)
	if err != nil {
		return err
	}
	for _, r := range archived {
		lines = append(lines, fmt.Sprintf("%s: %s", r.URL(), phrase.Bytes(r.Size())))
	}
	if len(there) == 0 {
		if err := c.confirmRemoval(lines, f.yes); err != nil {
			return err
		}
		return removeStored(ctx, here, archived)
	}
	return f.cluster.connect(ctx, func(conn *client.Client) error {
		var runs []transport.RunID
		for _, word := range there {
			r, err := conn.Find(ctx, word)
			if err != nil {
				return clusterError(err)
			}
			if r.State < transport.Stopped && !f.force {
				return usage("rm: run %s is still running (%s): stop it first (%s stop %s), or remove it anyway with --force", r.Run, r.State, c.Name, r.Run)
			}
			if slices.Contains(runs, r.Run) {
				continue
			}
			runs = append(runs, r.Run)
			lines = append(lines, fmt.Sprintf("%s on the cluster: %s, %d draws", r.Run, r.State, r.Committed))
		}
		if err := conn.MayChange(); err != nil {
			return clusterError(err)
		}
		if err := c.confirmRemoval(lines, f.yes); err != nil {
			return err
		}
		for _, run := range runs {
			if err := conn.Remove(ctx, run, f.force); err != nil {
				return clusterError(err)
			}
		}
		return removeStored(ctx, here, archived)
	})
}

// runDir returns the run directory that an argument names, or "". Without a cluster, a name in runs/ is accepted too.
func runDir(word string, alone bool) string {
	for _, dir := range []string{word, filepath.Join(runsDir, word)} {
		if (dir == word || alone) && (store.Exists(dir) || store.Remnant(dir) || multinode.Exists(dir)) {
			return filepath.Clean(dir)
		}
	}
	return ""
}

// notARun explains why an argument is not a local run.
func notARun(word string) string {
	if _, err := os.Stat(word); err == nil {
		return word + " is not a run directory: nothing was removed"
	}
	return fmt.Sprintf("there is no run %s here, nor in %s/ (drey ls lists them; --cluster nats://HOST:PORT names a cluster)", word, runsDir)
}

// removable describes run directories, and fails if one is in use.
func removable(dirs []string) (lines []string, err error) {
	for _, dir := range dirs {
		if store.InUse(dir) {
			return nil, usage("rm: %s is in use by a running process: stop that first (Ctrl-C, or kill)", dir)
		}
		r := localRun(dir)
		if !store.Exists(dir) {
			r.State = "incomplete run directory"
		}
		lines = append(lines, fmt.Sprintf("%s: %s, %s", dir, r.State, phrase.Bytes(r.Bytes)))
	}
	return lines, nil
}

func removeStored(ctx context.Context, dirs []string, archived []*archive.Run) error {
	for _, r := range archived {
		if err := r.Remove(ctx); err != nil {
			return err
		}
	}
	for _, dir := range dirs {
		if err := multinode.Remove(dir); err != nil {
			return asUsage(err)
		}
	}
	return nil
}

// confirmRemoval lists what would be removed, and asks for confirmation. Without a terminal the error suggests --yes.
func (c *command) confirmRemoval(lines []string, yes bool) error {
	if yes {
		return nil
	}
	if !terminal(os.Stdin) {
		return usage("rm: cannot ask for confirmation without a terminal: --yes removes without asking")
	}
	for _, line := range lines {
		c.note("  " + line)
	}
	question := "Permanently remove this run and its draws?"
	if len(lines) > 1 {
		question = fmt.Sprintf("Permanently remove these %d runs and their draws?", len(lines))
	}
	return ask(os.Stdin, c.Err, question, errNotRemoved)
}
