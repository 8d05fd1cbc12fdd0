package cli

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) upSSH() *cobra.Command {
	name, want := provision.SSHName, provision.SSH{}
	cmd := &cobra.Command{
		Use: "ssh [HOST…] [flags]", Short: "Start a cluster over ssh, or restart its processes",
		Long: "Start workers on other machines. The coordinator runs on one of them, or on this machine, " +
			"which must then stay on. drey copies itself to each host; ssh HOST must work without a password. " +
			"The hosts given replace the cluster's hosts; without any, processes that have died are restarted.",
		RunE: func(cmd *cobra.Command, hosts []string) error {
			if !transport.IsToken(name) {
				return usage("--name %q: want 1 to %d letters, digits, - and _", name, transport.MaxToken)
			}
			for i, h := range append(hosts, want.Coordinator) {
				if i == len(hosts) && (h == "" || slices.Contains(hosts, h)) {
					break
				}
				if strings.HasPrefix(h, "-") || strings.ContainsAny(h, " \t\n") || h == "" {
					return usage("%q is not a valid ssh host", h)
				}
				if slices.Contains(hosts[:i], h) {
					return usage("%s is named twice: --workers 2 starts two workers on each machine", h)
				}
			}
			if err := checkWorkerFlags(cmd, want.Crew); err != nil {
				return err
			}
			want.Hosts = hosts
			return c.startSSH(cmd.Context(), name, want)
		},
	}
	cmd.Flags().SortFlags = false
	addWorkerFlags(cmd.Flags(), &want.Crew, "worker processes per machine, which share its cores")
	cmd.Flags().StringVar(&want.Coordinator, "coordinator", "", "`HOST` that runs the coordinator and stores the draws, "+
		"so that runs continue without this machine (default: this machine)")
	cmd.Flags().StringVar(&name, "name", name, "name of the cluster, for --cluster and drey down")
	return cmd
}

// selfCommand returns the path of this executable, and a function that makes commands for daemons that outlive this
// process.
func selfCommand() (program string, daemon func(args ...string) *exec.Cmd, err error) {
	program, err = os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("finding drey's own executable: %w", err)
	}
	return program, func(args ...string) *exec.Cmd {
		cmd := exec.Command(program, args...)
		cmd.Env = append(os.Environ(), untilEOFVariable+"=") // otherwise the daemon would end with our parent
		return cmd
	}, nil
}

func (c *command) startSSH(ctx context.Context, name string, want provision.SSH) error {
	program, daemon, err := selfCommand()
	if err != nil {
		return err
	}
	m, err := provision.Open(name)
	if err != nil {
		return err
	}
	switch {
	case m.Kubernetes != nil:
		return usage("the cluster %s is on Kubernetes: choose another --name", name)
	case len(want.Hosts)+len(m.Hosts) == 0 && want.Coordinator == "":
		return usage("no hosts are named: drey up ssh HOST… takes the names that ssh takes")
	}
	var doing atomic.Value
	doing.Store("starting the cluster")
	end := c.busyFunc(outputFlags{}, func() string { return doing.Load().(string) })
	want.Program, want.Version = program, build.Drey()
	err = m.UpSSH(ctx, want, daemon, func(text string) { doing.Store(text) })
	end()
	if err != nil {
		return err
	}
	n := 0
	for _, h := range m.Hosts {
		n += h.Workers
	}
	return say(c.Out, fmt.Sprintf("%s runs at %s, with %s on %s\n", name, m.URL, summary.Count(n, "worker"), summary.Count(len(m.Hosts), "machine")))
}

// tunnel returns the hidden command that keeps a host's SSH tunnel open.
func (c *command) tunnel() *cobra.Command {
	return &cobra.Command{
		Use: "tunnel HOST ADDRESS PORT…", Short: "Forward ports of another machine to a local address", Hidden: true, Args: cobra.MinimumNArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			return provision.Tunnel(cmd.Context(), args[0], args[2:], args[1], slog.New(slog.NewTextHandler(c.Err, nil)), func() { _, _ = fmt.Fprintln(c.Out, args[1]) })
		},
	}
}

// crew returns the hidden commands that drey up ssh runs on other machines.
func (c *command) crew() *cobra.Command {
	cmd := &cobra.Command{Use: "crew", Short: "Manage this machine's workers of a remote cluster", Hidden: true, Args: c.unknownCommand}
	on := func(name string, do func(context.Context, *provision.Cluster) error) *cobra.Command {
		sub := &cobra.Command{Use: name + " FOLDER", Short: name + " the workers", Args: arguments("FOLDER"), RunE: func(cmd *cobra.Command, args []string) error {
			m, err := provision.At(args[0])
			if err != nil {
				return err
			}
			return do(cmd.Context(), m)
		}}
		cmd.AddCommand(sub)
		return sub
	}
	want, url, release, address := provision.Crew{}, "", "", ""
	lead := on("lead", func(ctx context.Context, m *provision.Cluster) error {
		_, daemon, err := selfCommand()
		if err != nil {
			return err
		}
		at, err := m.Lead(ctx, address, release, daemon)
		if err != nil {
			return err
		}
		return say(c.Out, at+"\n")
	})
	lead.Flags().StringVar(&address, "address", "", "host `name` at which others reach this machine")
	lead.Flags().StringVar(&release, "release", "", "`fingerprint` of the program and its credentials")
	start := on("up", func(ctx context.Context, m *provision.Cluster) error {
		_, daemon, err := selfCommand()
		if err != nil {
			return err
		}
		return m.Help(ctx, url, want, release, daemon)
	})
	addWorkerFlags(start.Flags(), &want, "processes")
	start.Flags().StringVar(&url, "cluster", "", "`URL` of the cluster")
	start.Flags().StringVar(&release, "release", "", "`fingerprint` of the program and its credentials")
	on("down", func(_ context.Context, m *provision.Cluster) error { return m.Leave() })
	on("count", func(_ context.Context, m *provision.Cluster) error {
		text := fmt.Sprint(m.Working())
		if m.Coordinator.Alive() {
			text += " and the coordinator"
		}
		return say(c.Out, text+"\n")
	})
	return cmd
}
