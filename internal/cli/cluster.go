package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/provision"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Variables that stand for flags of all commands that talk to a cluster. Where DREY_CLUSTER is empty they talk to none that is not named.
const (
	clusterVariable = "DREY_CLUSTER"
	certsVariable   = "DREY_CERTS"
)

// clusterFlags say which cluster a command talks to.
type clusterFlags struct {
	url, certs string
	out        io.Writer // for what people should know while they wait
	scratch    *scratch
	only       *transport.Excerpt // what the command reads of a run; nil: all
	shown      outputFlags        // of the command, where it has them
	busy       func(o outputFlags, text func() string) (end func())
	open       func(command string, at place, f func(*fitted.Run) error) error
}

// cluster returns flags that are not set.
func (c *command) cluster() *clusterFlags {
	return &clusterFlags{out: c.Err, scratch: &c.scratch, busy: c.busyOf, open: c.withRun}
}

// add defines the flags. Of a command that works on a run directory too, the cluster is only one of the places.
func (c *clusterFlags) add(f *pflag.FlagSet) {
	f.StringVar(&c.url, "cluster", "", "cluster name or `URL`, nats://HOST:PORT (default: $"+clusterVariable+" or the latest drey up)")
	c.addCerts(f)
}

func (c *clusterFlags) addCerts(f *pflag.FlagSet) {
	f.StringVar(&c.certs, "certs", "", "`directory` of credentials from drey certs (default: $"+certsVariable+")")
}

// credentials returns those of --certs, or else of a directory; nil where neither is given.
func (c *clusterFlags) credentials(otherwise string) (*auth.Credentials, error) {
	dir := cmp.Or(c.certs, otherwise)
	if dir == "" {
		return nil, nil
	}
	out, err := auth.Load(dir)
	if err != nil {
		return nil, usage("--certs %s: %s (drey certs creates credentials)", dir, err.Error())
	}
	return out, nil
}

// made returns the cluster of drey up that is meant: by its name or its URL, or where nothing is said the latest. Nil: another one is meant, or none.
func (c *clusterFlags) made() *provision.Cluster {
	word, said := os.LookupEnv(clusterVariable)
	if c.url != "" {
		word, said = c.url, true
	}
	if said && word == "" {
		return nil
	}
	for _, m := range provision.List() {
		if !said || word == m.Name() || word == m.URL {
			return m
		}
	}
	return nil
}

// scales reports whether the cluster that is meant starts workers by itself.
func (c *clusterFlags) scales() bool {
	m := c.made()
	return m != nil && m.Kubernetes != nil
}

// address returns the cluster's URL, "" if none is meant.
func (c *clusterFlags) address() string {
	if m := c.made(); m != nil {
		return m.URL
	}
	return cmp.Or(c.url, os.Getenv(clusterVariable))
}

// with calls f with a connection to the cluster.
func (c *clusterFlags) with(ctx context.Context, f func(*client.Client) error) error {
	url, certs := c.address(), os.Getenv(certsVariable)
	if url == "" {
		return usage("no cluster is named: start one on this machine with drey up local, "+
			"or name one with --cluster nats://HOST:PORT or $%s", clusterVariable)
	}
	if m := c.made(); m != nil {
		if m.Elsewhere() {
			return c.through(ctx, m, f)
		}
		if !m.Coordinator.Alive() {
			return fmt.Errorf("the cluster %[1]s has ended, perhaps in a reboot: %[2]s restarts it and resumes its runs; "+
				"drey down %[1]s removes it", m.Name(), upAgain(m))
		}
		certs = m.Credentials()
	} else if !strings.Contains(url, "://") {
		return usage("there is no cluster %q on this machine (drey up lists them); others are named by their URL, nats://HOST:PORT", url)
	}
	credentials, err := c.credentials(certs)
	if err != nil {
		return err
	}
	return c.call(func() (*client.Client, error) { return client.Dial(ctx, url, credentials) }, url, f)
}

// through calls f with a connection to a cluster that is elsewhere, which is open for the time of the call.
func (c *clusterFlags) through(ctx context.Context, m *provision.Cluster, f func(*client.Client) error) error {
	credentials, err := c.credentials(m.Credentials())
	if err != nil {
		return err
	}
	way := m.Way(ctx)
	defer way.Close()
	return c.call(func() (*client.Client, error) {
		conn, err := client.DialThrough(ctx, way.Dial, "nats://127.0.0.1:4222", credentials) // a name that coordinators' certificates have
		if why := way.Err(); why != nil {
			return nil, fmt.Errorf("the cluster %s is unreachable: %s (drey up shows its status; %s repairs it)", m.Name(), why.Error(), upAgain(m))
		}
		return conn, err
	}, m.URL, f)
}

// call calls f with a connection to the cluster at a URL.
func (c *clusterFlags) call(dial func() (*client.Client, error), url string, f func(*client.Client) error) (err error) {
	conn, err := dial()
	if err != nil {
		return clusterError(err)
	}
	conn.Waiting = func(reason error) {
		_, _ = fmt.Fprintf(c.out, "waiting for the cluster at %s: %s\n", natsclient.Redacted(url), silence(reason))
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	return f(conn)
}

// keeps notes that a directory here has the draws of a run, so that drey down need not ask. Where that can't be written it asks in vain, no more.
func (c *clusterFlags) keeps(run transport.RunID, dir string) {
	if m := c.made(); m != nil {
		_ = m.Keep(string(run), localRun(dir).Committed)
	}
}

// pull fetches what the command reads of a run into a directory, and shows how far that is where it takes long.
func (c *clusterFlags) pull(ctx context.Context, conn *client.Client, run transport.RunID, dir string) error {
	var far atomic.Pointer[client.Fetching]
	far.Store(&client.Fetching{})
	conn.Fetching = func(f client.Fetching) { far.Store(&f) }
	defer c.busy(c.shown, func() string {
		text := "fetching the run"
		switch f := far.Load(); {
		case f.Of > 0:
			text += "\n" + progress.Transfer(f.Come, f.Of)
		case f.Prepared != "":
			text += "\n" + f.Prepared
		}
		return text
	})()
	return conn.Pull(ctx, run, c.only, dir)
}

// silence says why a cluster doesn't answer yet.
func silence(reason error) string {
	if errors.Is(reason, natsclient.ErrLost) {
		return "the connection is lost, and the address does not answer: " +
			"check the coordinator and any kubectl port-forward or SSH tunnel"
	}
	if errors.Is(reason, context.DeadlineExceeded) || strings.Contains(reason.Error(), context.DeadlineExceeded.Error()) {
		return "no coordinator answers"
	}
	return fmt.Sprintf("no coordinator leads it yet (%s); if this persists, see their logs (a full disk, for example)", reason.Error())
}

// withRun calls f with a connection and the run that a command was given, or else the latest.
func (c *clusterFlags) withRun(ctx context.Context, args []string, f func(*client.Client, transport.RunSummary) error) error {
	return c.with(ctx, func(conn *client.Client) error {
		r, err := find(ctx, conn, args)
		if err != nil {
			return err
		}
		return f(conn, r)
	})
}

func find(ctx context.Context, conn *client.Client, args []string) (r transport.RunSummary, err error) {
	if len(args) == 0 {
		r, err = conn.Latest(ctx)
	} else {
		r, err = conn.Find(ctx, args[0])
	}
	return r, clusterError(err)
}

// elsewhere reports whether a word means a run of the cluster, and not a directory here: --cluster says so, or there
// is a cluster and no such directory.
func (c *clusterFlags) elsewhere(word string) bool {
	if c.url != "" || c.address() == "" {
		return c.url != ""
	}
	_, err := os.Stat(word)
	return err != nil
}

// clusterError makes what a cluster says is wrong with a request an error in how a command was called.
func clusterError(err error) error {
	if kind := transport.KindOf(err); kind != transport.NotFound && kind != transport.Invalid {
		return err
	}
	if e, ok := err.(*transport.Error); ok { // its kind and operation say nothing to people
		return asUsage(e.Err)
	}
	return asUsage(err)
}

// place is where the files of a run are that a command reads.
type place struct {
	dir   string // of the files, which may be there for the time of the command
	run   string // what commands call the run
	where string // what people are told about the place
}

// here is a run's directory on this computer.
func here(dir string) place { return place{dir, dir, dir} }

// fetched calls f with the run that a command was given, or else the latest. One of the cluster is fetched for the time of the call. The latest is
// the cluster's where --cluster says so, or where none is here.
func (c *clusterFlags) fetched(ctx context.Context, args []string, f func(place) error) error {
	if len(args) == 0 && c.url == "" {
		dir, err := latest()
		if err == nil {
			return f(here(dir))
		}
		if c.address() == "" {
			return err
		}
	}
	if len(args) > 0 && !c.elsewhere(args[0]) {
		return f(here(args[0]))
	}
	return c.with(ctx, func(conn *client.Client) (err error) {
		r, err := find(ctx, conn, args)
		if err != nil {
			return err
		}
		dir, remove, err := c.scratch.directory("drey-pull-")
		if err != nil {
			return fmt.Errorf("temporary directory for the run: %w", err)
		}
		defer func() { err = errors.Join(err, remove()) }()
		if err := c.pull(ctx, conn, r.Run, dir); err != nil {
			return clusterError(err)
		}
		return f(place{dir, string(r.Run), fmt.Sprintf("%s at %s", r.Run, natsclient.Redacted(c.address()))})
	})
}

// onCluster returns a command that does something with a run of the cluster.
func (c *command) onCluster(name, short string, do func(context.Context, *client.Client, transport.RunSummary) error) *cobra.Command {
	f := c.cluster()
	cmd := &cobra.Command{
		Use: name + " RUN [flags]", Short: short, Args: arguments("RUN"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.withRun(cmd.Context(), args, func(conn *client.Client, r transport.RunSummary) error {
				return clusterError(do(cmd.Context(), conn, r))
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	return cmd
}
