package provision

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// A cluster's coordinator can run on one of its hosts, so that runs continue while this machine is off. The other hosts
// then reach it by host name, and local commands reach it through ssh.

// startRemoteCoordinator starts the coordinator on its host.
func (c *Cluster) startRemoteCoordinator(ctx context.Context, want SSH) error {
	h, address := c.leader(), ""
	if len(c.Hosts) > 1 { // other hosts must be able to reach it
		var err error
		if address, err = resolveHost(ctx, h.Name); err != nil {
			return err
		}
	}
	if address != c.Address {
		if err := os.RemoveAll(c.path(certsDir)); err != nil {
			return err
		}
	}
	c.Called, c.Version, c.Address, c.URL = time.Now(), want.Version, address, "ssh://"+h.Name
	if err := c.ensureCredentials(); err != nil {
		return err
	}
	if err := c.save(); err != nil {
		return err
	}
	l, err := c.newPayload(want.Program, want.Version, auth.Coordinator, auth.Worker)
	if err != nil {
		return err
	}
	if h.Program, err = l.copyTo(ctx, h.Name, h.Folder); err != nil {
		return err
	}
	flag := ""
	if address != "" {
		flag = " --address " + address
	}
	h.Release = l.checksum
	h.To, err = ssh(ctx, h.Name, nil, fmt.Sprintf("%s crew lead %s --release %s%s", h.Program, h.Folder, l.checksum, flag))
	return errors.Join(err, c.save())
}

// leader returns the coordinator's host, or nil if it runs on this machine.
func (c *Cluster) leader() *Host {
	if i := slices.IndexFunc(c.Hosts, func(h *Host) bool { return h.Name == c.Leader }); i >= 0 && c.Leader != "" {
		return c.Hosts[i]
	}
	return nil
}

// resolveHost returns the real host name behind an ssh alias.
func resolveHost(ctx context.Context, host string) (string, error) {
	out, err := output(exec.CommandContext(ctx, "ssh", "-G", host))
	for line := range strings.Lines(out) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "hostname "); ok {
			return name, nil
		}
	}
	return "", errors.Join(err, fmt.Errorf("ssh -G %s has no name of the machine", host))
}

// Lead starts a coordinator on the machine it is called on and returns its URL. address is how other machines reach it,
// or "" if none needs to.
func (c *Cluster) Lead(ctx context.Context, address, version string, daemon func(...string) *exec.Cmd) (string, error) {
	unlock, err := c.lock()
	if err != nil {
		return "", err
	}
	defer unlock()
	if c.Version != version || c.Address != address {
		if err := c.stopAll(); err != nil {
			return "", err
		}
	}
	c.Version, c.Address, c.Called = version, address, time.Now()
	if _, err := c.ensureCoordinator(ctx, daemon); err != nil {
		return "", err
	}
	return c.URL, c.save()
}

// Way dials a cluster that is not directly reachable from this machine.
type Way interface {
	Dial() (net.Conn, error)
	Err() error // the error of the last Dial, or nil
	Close() error
}

// Elsewhere reports whether the coordinators run on other machines.
func (c *Cluster) Elsewhere() bool { return c.Kubernetes != nil || c.Leader != "" }

// Way returns a dialer for the coordinators of a remote cluster.
func (c *Cluster) Way(ctx context.Context) Way {
	if c.Kubernetes != nil {
		return c.Forward(ctx)
	}
	return &sshDialer{ctx: ctx, host: c.leader()}
}

// sshDialer starts one ssh process per connection.
type sshDialer struct {
	ctx  context.Context
	host *Host

	mu  sync.Mutex // guards the fields below
	err error
	all sync.WaitGroup
	end []func()
}

func (w *sshDialer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

func (w *sshDialer) Close() error {
	w.mu.Lock()
	for _, end := range w.end {
		end()
	}
	w.mu.Unlock()
	w.all.Wait()
	return nil
}

func (w *sshDialer) Dial() (net.Conn, error) {
	conn, err := w.dial()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = err
	return conn, err
}

func (w *sshDialer) dial() (net.Conn, error) {
	if w.host == nil {
		return nil, errors.New("the machine of the coordinator is not among the cluster's")
	}
	to, err := url.Parse(w.host.To)
	if err != nil || to.Port() == "" {
		return nil, fmt.Errorf("%s has no coordinator yet", w.host.Name)
	}
	ctx, cancel := context.WithCancel(w.ctx)
	cmd := exec.CommandContext(ctx, "ssh", append(slices.Clone(sshOptions), "-W", "127.0.0.1:"+to.Port(), w.host.Name)...)
	cmd.SysProcAttr = detached()
	here, there := net.Pipe()
	var said strings.Builder
	cmd.Stdin, cmd.Stderr = there, &said
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return nil, err
	}
	first := make([]byte, 1)
	if _, err := io.ReadFull(out, first); err != nil { // NATS servers speak first
		_ = there.Close()
		err = cmd.Wait()
		cancel()
		return nil, fmt.Errorf("%s: %w", w.host.Name, sshError(w.host.Name, said.String(), errors.Join(err, errors.New("no coordinator answers"))))
	}
	w.mu.Lock()
	w.end = append(w.end, cancel)
	w.mu.Unlock()
	w.all.Go(func() {
		if _, err := there.Write(first); err == nil {
			_, _ = io.Copy(there, out)
		}
		cancel()
		_ = there.Close()
		_ = cmd.Wait()
	})
	return here, nil
}
