package cli

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/provision"
)

// linkTimeout bounds the wait for a link.
const linkTimeout = 15 * time.Second

func (c *command) page() *cobra.Command {
	f := c.cluster()
	only, look := false, false
	cmd := &cobra.Command{
		Use: "page [DIR] [flags]", Short: "Open the dashboard of a cluster, or of the runs in runs/ or DIR", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 || f.address() == "" {
				if only || look || f.url != "" {
					return usage("page: --link, --viewer and --cluster apply to a cluster's dashboard: leave them out, or leave DIR out")
				}
				return c.serveFolder(cmd.Context(), append(args, runsDir)[0])
			}
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				ctx, cancel := context.WithTimeout(cmd.Context(), linkTimeout)
				defer cancel()
				link, err := conn.Page(ctx, !look && conn.MayChange() == nil)
				if err != nil {
					return clusterError(err)
				}
				return c.openClusterDashboard(cmd.Context(), f.target().Provisioned(), link, !only)
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&only, "link", false, "print a link without opening a browser")
	cmd.Flags().BoolVar(&look, "viewer", false, "make the link read-only")
	return cmd
}

// openClusterDashboard prints the link to a cluster's dashboard, and optionally opens it. For a Kubernetes cluster
// without an ingress it forwards a port until the command ends.
func (c *command) openClusterDashboard(ctx context.Context, m *provision.Cluster, link string, browse bool) error {
	show := func(link string) error {
		if browse {
			c.browse(link)
		}
		return say(c.Out, link+"\n")
	}
	u, err := url.Parse(link)
	if err != nil || m == nil || m.Kubernetes == nil || u.Hostname() != "127.0.0.1" {
		return show(link)
	}
	return m.Forward(ctx).Page(func(address string) {
		u.Host = address
		_ = show(u.String())
		c.note("serving the dashboard until you press Ctrl+C")
	})
}

// serveFolder serves the dashboard of a folder of runs until the command is interrupted.
func (c *command) serveFolder(ctx context.Context, name string) error {
	dir, err := c.fetchRun(ctx, c.archived.Open, name, outputFlags{})
	if err != nil {
		return err
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return usage("page: %s is not a directory of runs: %s run creates one", dir, c.Name)
	}
	p, err := c.serveDashboard("", dir)
	if err != nil {
		return err
	}
	c.note("serving the dashboard until you press Ctrl+C")
	<-ctx.Done()
	return p.Close()
}

// browse opens a URL in the browser, if this machine has a desktop.
func (c *command) browse(url string) {
	var cmd *exec.Cmd
	switch {
	case os.Getenv("BROWSER") != "":
		cmd = exec.Command(os.Getenv("BROWSER"), url)
	case runtime.GOOS == "darwin":
		cmd = exec.Command("open", url)
	case runtime.GOOS == "windows":
		cmd = exec.Command("rundll32", "url.dll,FileProtocolHandler", url)
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		cmd = exec.Command("xdg-open", url)
	default:
		return
	}
	if err := cmd.Start(); err != nil {
		c.note(fmt.Sprintf("no browser was opened: %v", err))
		return
	}
	go func() { _ = cmd.Wait() }() // the browser's exit status is irrelevant
}
