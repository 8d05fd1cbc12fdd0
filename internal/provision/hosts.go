package provision

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// Host is a machine, reached by ssh, that runs workers of the cluster.
type Host struct {
	Name    string   `json:"name"`   // as given to ssh
	Folder  string   `json:"folder"` // holds all of the cluster's files, relative to the user's home on the host
	Program string   `json:"program"`
	Ports   []string `json:"ports"` // remote ports, one of which is forwarded to the coordinator
	To      string   `json:"to"`    // the tunnel's target; on the coordinator's host, its URL there
	Tunnel  Process  `json:"tunnel"`
	Release string   `json:"release,omitempty"` // on the coordinator's host, the checksum of the installed payload

	Crew
}

// newHost returns a host on which nothing is installed yet.
func newHost(cluster, name string) *Host {
	id := strings.ToLower(rand.Text())
	h := &Host{Name: name, Folder: ".drey/" + cluster + "-" + id[:8]}
	port := 20000 + int(id[8])<<6 + int(id[9]) // below the ephemeral range, which starts at 32768
	for i := range 3 {
		h.Ports = append(h.Ports, strconv.Itoa(port+i))
	}
	return h
}

// tunnelName returns the base name of the tunnel's files.
func (h *Host) tunnelName() string { return "tunnel-" + path.Base(h.Folder) }

// SSH is the desired state of a cluster on ssh hosts. Zero fields keep their previous values.
type SSH struct {
	Hosts       []string
	Coordinator string // the host to run the coordinator; "" means as before, or this machine
	Crew        Crew
	Program     string // path of drey on this machine
	Version     string // as printed by drey version
}

// UpSSH starts a cluster with workers on the hosts and its coordinator here or on one of them. Running processes are
// left alone. If a new host is unreachable, nothing is changed. Other hosts that fail are named in the error, and the
// rest of the cluster runs.
func (c *Cluster) UpSSH(ctx context.Context, want SSH, daemon func(args ...string) *exec.Cmd, told func(string)) error {
	if want.Coordinator != "" && want.Coordinator != c.Leader && !c.Called.IsZero() {
		return fmt.Errorf("the coordinator of %s is on %s, and stays there: choose another --name for another cluster", c.Name(), cmp.Or(c.Leader, "this machine"))
	}
	if err := c.RequireHere(); err != nil {
		return err
	}
	leader := cmp.Or(want.Coordinator, c.Leader)
	if leader != "" && (len(want.Hosts) > 0 || len(c.Hosts) == 0) && !slices.Contains(want.Hosts, leader) {
		want.Hosts = append([]string{leader}, want.Hosts...)
	}
	told("asking the machines")
	if err := each(want.Hosts, func(name string) error {
		if slices.Contains(c.hostNames(), name) {
			return nil
		}
		_, err := ssh(ctx, name, nil, "true")
		return err
	}); err != nil {
		return err
	}
	if err := c.makeFolder(); err != nil {
		return err
	}
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if err := c.reconcileHosts(ctx, want); err != nil {
		return err
	}
	if c.Leader = leader; leader == "" {
		err = c.startLocalCoordinator(ctx, want.Version, daemon)
	} else {
		told("starting the coordinator on " + leader)
		err = c.startRemoteCoordinator(ctx, want)
	}
	if err != nil {
		return err
	}
	l, err := c.newPayload(want.Program, want.Version, auth.Worker)
	if err != nil {
		return err
	}
	told("starting workers on " + strings.Join(c.hostNames(), ", "))
	err = each(c.Hosts, func(h *Host) error { return c.startHost(ctx, h, l, daemon) })
	return errors.Join(err, c.save())
}

// startLocalCoordinator starts the coordinator on this machine, along with any local workers.
func (c *Cluster) startLocalCoordinator(ctx context.Context, version string, daemon func(args ...string) *exec.Cmd) error {
	local := Crew{Workers: len(c.Workers)}
	if c.Version != version {
		if err := errors.Join(c.stopAll(), c.closeTunnels()); err != nil {
			return err
		}
	}
	c.Called, c.Version = time.Now(), version
	if err := c.ensureCredentials(); err != nil {
		return err
	}
	if _, err := c.ensureCoordinator(ctx, daemon); err != nil {
		return err
	}
	if local.Workers > 0 {
		_, err := c.ensureWorkers(ctx, local, daemon)
		return err
	}
	return nil
}

// reconcileHosts updates the list of hosts and their settings, and tears down those that are no longer wanted.
func (c *Cluster) reconcileHosts(ctx context.Context, want SSH) error {
	if len(want.Hosts) > 0 {
		gone := slices.DeleteFunc(slices.Clone(c.Hosts), func(h *Host) bool { return slices.Contains(want.Hosts, h.Name) })
		for _, h := range gone {
			if err := c.tearDownHost(ctx, h); err != nil {
				return err
			}
		}
		c.Hosts = slices.DeleteFunc(c.Hosts, func(h *Host) bool { return slices.Contains(gone, h) })
	}
	for _, name := range want.Hosts {
		if !slices.ContainsFunc(c.Hosts, func(h *Host) bool { return h.Name == name }) {
			c.Hosts = append(c.Hosts, newHost(c.Name(), name))
		}
	}
	for _, h := range c.Hosts {
		h.Crew = h.or(want.Crew)
	}
	return nil
}

func (c *Cluster) hostNames() (out []string) {
	for _, h := range c.Hosts {
		out = append(out, h.Name)
	}
	return out
}

// each calls do for all hosts concurrently.
func each[T any](hosts []T, do func(T) error) error {
	errs := make([]error, len(hosts))
	var all sync.WaitGroup
	for i, h := range hosts {
		all.Go(func() { errs[i] = do(h) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// startHost starts a host's workers.
func (c *Cluster) startHost(ctx context.Context, h *Host, l *payload, daemon func(...string) *exec.Cmd) (err error) {
	at := ""
	switch leader := c.leader(); leader {
	case nil:
		if h.Program, err = l.copyTo(ctx, h.Name, h.Folder); err == nil {
			at, err = c.openTunnel(ctx, h, daemon)
		}
	case h: // already installed
		at = h.To
	default:
		at = leader.To
		h.Program, err = l.copyTo(ctx, h.Name, h.Folder)
	}
	if err != nil {
		return err
	}
	flags := ""
	if h.Engine != "" {
		flags = " --engine " + h.Engine
	}
	_, err = ssh(ctx, h.Name, nil, fmt.Sprintf("%s crew up %s --cluster %s --release %s --workers %d%s", h.Program, h.Folder, at, cmp.Or(h.Release, l.checksum), h.Workers, flags))
	if err != nil { // the advice may be to run drey, which must happen on the host
		err = errors.New(strings.ReplaceAll(err.Error(), ": drey ", fmt.Sprintf(": ssh -t %s %s ", h.Name, h.Program)))
	}
	return err
}

// openTunnel ensures that a reverse tunnel leads from a host to the local coordinator, and returns its candidate URLs
// on the host.
func (c *Cluster) openTunnel(ctx context.Context, h *Host, daemon func(...string) *exec.Cmd) (string, error) {
	at, err := url.Parse(c.URL)
	if err != nil {
		return "", err
	}
	if h.To != at.Host {
		if err := terminate(h.Tunnel); err != nil {
			return "", err
		}
		h.To = at.Host
	}
	if !h.Tunnel.Alive() {
		if h.Tunnel, err = c.start(h.tunnelName(), daemon(append([]string{"tunnel", h.Name, at.Host}, h.Ports...)...)); err != nil {
			return "", err
		}
	}
	var urls []string
	for _, port := range h.Ports {
		urls = append(urls, at.Scheme+"://127.0.0.1:"+port)
	}
	_, err = c.ready(ctx, h.tunnelName(), h.Tunnel)
	return strings.Join(urls, ","), err
}

// tearDownHost stops a host's workers and removes the cluster's files there.
func (c *Cluster) tearDownHost(ctx context.Context, h *Host) error {
	if h.Program == "" { // nothing was ever installed
		return nil
	}
	if _, err := ssh(ctx, h.Name, nil, fmt.Sprintf("test ! -e %s || %s crew down %[1]s", h.Folder, h.Program)); err != nil {
		return err
	}
	return terminate(h.Tunnel)
}

func (c *Cluster) closeTunnels() error {
	var all []Process
	for _, h := range c.Hosts {
		all = append(all, h.Tunnel)
	}
	return terminate(all...)
}

// hostTimeout bounds the time for a host to report its status.
const hostTimeout = 15 * time.Second

// Crews returns the number of workers running on each host, and whether the coordinator is running. The error names the
// hosts that could not be queried, and any other problems.
func (c *Cluster) Crews(ctx context.Context) (working []int, led bool, problems error) {
	ctx, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	working, led = make([]int, len(c.Hosts)), c.Coordinator.Alive()
	leader := c.leader()
	problems = each(c.Hosts, func(h *Host) error {
		out, err := ssh(ctx, h.Name, nil, fmt.Sprintf("if test -e %s; then %s crew count %[1]s; else echo 0; fi", h.Folder, h.Program))
		if err != nil {
			return err
		}
		n, leads, _ := strings.Cut(out, " ")
		if working[slices.Index(c.Hosts, h)], err = strconv.Atoi(n); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
		if h == leader {
			led = leads != ""
		}
		if leader == nil && !h.Tunnel.Alive() {
			return fmt.Errorf("%s: its tunnel has ended", h.Name)
		}
		return nil
	})
	return working, led, problems
}

// Dissolve stops the workers on all hosts and removes the cluster's files there. If a host is unreachable it does
// nothing, unless allTheSame is set; the error then includes the command to clean up that host later.
func (c *Cluster) Dissolve(ctx context.Context, allTheSame bool) error {
	if !allTheSame {
		if err := each(c.Hosts, func(h *Host) error {
			if h.Program == "" {
				return nil
			}
			_, err := ssh(ctx, h.Name, nil, "true")
			return err
		}); err != nil {
			return err
		}
	}
	return each(c.Hosts, func(h *Host) error {
		err := c.tearDownHost(ctx, h)
		if err != nil {
			err = fmt.Errorf("%w\nits workers are still there: once it answers, call ssh %s %s crew down %s", err, h.Name, h.Program, h.Folder)
		}
		return err
	})
}
