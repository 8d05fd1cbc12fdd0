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

// Host is a machine with workers of the cluster, which is reached by ssh.
type Host struct {
	Name    string   `json:"name"`   // as ssh has it
	Folder  string   `json:"folder"` // there, in the user's home: all that the cluster has there
	Program string   `json:"program"`
	Ports   []string `json:"ports"` // there, one of which leads to the coordinator
	To      string   `json:"to"`    // where the tunnel leads; of the host that has the coordinator, its URL there
	Tunnel  Process  `json:"tunnel"`
	Release string   `json:"release,omitempty"` // of the host that has the coordinator: the mark of what was copied there

	Crew
}

// newHost returns a host that has nothing yet.
func newHost(cluster, name string) *Host {
	id := strings.ToLower(rand.Text())
	h := &Host{Name: name, Folder: ".drey/" + cluster + "-" + id[:8]}
	port := 20000 + int(id[8])<<6 + int(id[9]) // below those that systems give out by themselves, from 32768 on
	for i := range 3 {
		h.Ports = append(h.Ports, strconv.Itoa(port+i))
	}
	return h
}

// tunnelName is that of the tunnel's files.
func (h *Host) tunnelName() string { return "tunnel-" + path.Base(h.Folder) }

// SSH says which machines a cluster has, and what each is to have. What is not said is as it was.
type SSH struct {
	Hosts       []string
	Coordinator string // the host that has the coordinator; "": as before, or this machine
	Crew        Crew
	Program     string // drey on this machine
	Version     string // as drey version says it
}

// UpSSH has the cluster run: workers on the hosts, and its coordinator here or on one of them. What runs already is left as it is. Nothing is changed where a host can't
// be reached that the cluster did not have; others that can't be had are named in the error, and the rest works.
func (c *Cluster) UpSSH(ctx context.Context, want SSH, daemon func(args ...string) *exec.Cmd, told func(string)) error {
	if want.Coordinator != "" && want.Coordinator != c.Leader && !c.Called.IsZero() {
		return fmt.Errorf("the coordinator of %s is on %s, and stays there: choose another --name for another cluster", c.Name(), cmp.Or(c.Leader, "this machine"))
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
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	defer unlock()
	if err := c.choose(ctx, want); err != nil {
		return err
	}
	if c.Leader = leader; leader == "" {
		err = c.leadHere(ctx, want.Version, daemon)
	} else {
		told("starting the coordinator on " + leader)
		err = c.leadThere(ctx, want)
	}
	if err != nil {
		return err
	}
	l, err := c.pack(want.Program, want.Version, auth.Worker)
	if err != nil {
		return err
	}
	told("starting workers on " + strings.Join(c.hostNames(), ", "))
	err = each(c.Hosts, func(h *Host) error { return c.engage(ctx, h, l, daemon) })
	return errors.Join(err, c.save())
}

// leadHere has the coordinator run on this machine, and the workers that it has itself.
func (c *Cluster) leadHere(ctx context.Context, version string, daemon func(args ...string) *exec.Cmd) error {
	local := Crew{Workers: len(c.Workers)}
	if c.Version != version {
		if err := errors.Join(c.end(), c.closeTunnels()); err != nil {
			return err
		}
	}
	c.Called, c.Version = time.Now(), version
	if err := c.certify(); err != nil {
		return err
	}
	if _, err := c.coordinate(ctx, daemon); err != nil {
		return err
	}
	if local.Workers > 0 {
		_, err := c.employ(ctx, local, daemon)
		return err
	}
	return nil
}

// choose has the cluster have the hosts that are wanted, and what each is to have. Those that it had and is not to have any more are left.
func (c *Cluster) choose(ctx context.Context, want SSH) error {
	if len(want.Hosts) > 0 {
		gone := slices.DeleteFunc(slices.Clone(c.Hosts), func(h *Host) bool { return slices.Contains(want.Hosts, h.Name) })
		for _, h := range gone {
			if err := c.part(ctx, h); err != nil {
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

// each does something with all of several at the same time.
func each[T any](hosts []T, do func(T) error) error {
	errs := make([]error, len(hosts))
	var all sync.WaitGroup
	for i, h := range hosts {
		all.Go(func() { errs[i] = do(h) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// engage has a host's workers run.
func (c *Cluster) engage(ctx context.Context, h *Host, l *luggage, daemon func(...string) *exec.Cmd) (err error) {
	at := ""
	switch leader := c.leader(); leader {
	case nil:
		if h.Program, err = l.copyTo(ctx, h.Name, h.Folder); err == nil {
			at, err = c.reachedBy(ctx, h, daemon)
		}
	case h: // it has all already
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
	_, err = ssh(ctx, h.Name, nil, fmt.Sprintf("%s crew up %s --cluster %s --release %s --workers %d%s", h.Program, h.Folder, at, cmp.Or(h.Release, l.mark), h.Workers, flags))
	if err != nil { // it may advise to call drey, which is there
		err = errors.New(strings.ReplaceAll(err.Error(), ": drey ", fmt.Sprintf(": ssh -t %s %s ", h.Name, h.Program)))
	}
	return err
}

// reachedBy has a tunnel by which a host reaches the coordinator here, and returns the URLs that it may have there.
func (c *Cluster) reachedBy(ctx context.Context, h *Host, daemon func(...string) *exec.Cmd) (string, error) {
	at, err := url.Parse(c.URL)
	if err != nil {
		return "", err
	}
	if h.To != at.Host {
		if err := end(h.Tunnel); err != nil {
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

// part ends a host's workers, and removes what the cluster has there.
func (c *Cluster) part(ctx context.Context, h *Host) error {
	if h.Program == "" { // it has never had anything
		return nil
	}
	if _, err := ssh(ctx, h.Name, nil, fmt.Sprintf("test ! -e %s || %s crew down %[1]s", h.Folder, h.Program)); err != nil {
		return err
	}
	return end(h.Tunnel)
}

func (c *Cluster) closeTunnels() error {
	var all []Process
	for _, h := range c.Hosts {
		all = append(all, h.Tunnel)
	}
	return end(all...)
}

// hostTime bounds how long a host may take to say what it has.
const hostTime = 15 * time.Second

// Crews returns how many workers run on each host, and whether the coordinator does. The error says where that can't be told, or what else is wrong.
func (c *Cluster) Crews(ctx context.Context) (working []int, led bool, problems error) {
	ctx, cancel := context.WithTimeout(ctx, hostTime)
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

// Dissolve ends the workers on all hosts, and removes what the cluster has there. Where a host can't be reached nothing is done, unless the others are to go all the
// same; the error then has the command that does it there later.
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
		err := c.part(ctx, h)
		if err != nil {
			err = fmt.Errorf("%w\nits workers are still there: once it answers, call ssh %s %s crew down %s", err, h.Name, h.Program, h.Folder)
		}
		return err
	})
}
