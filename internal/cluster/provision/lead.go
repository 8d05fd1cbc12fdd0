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

// A cluster's coordinator may be on one of its hosts, so that runs go on when this machine is off. Then others reach it by that host's name, and commands here by ssh.

// leadThere has the coordinator run on its host.
func (c *Cluster) leadThere(ctx context.Context, want SSH) error {
	h, address := c.leader(), ""
	if len(c.Hosts) > 1 { // others have to reach it
		var err error
		if address, err = nameOf(ctx, h.Name); err != nil {
			return err
		}
	}
	if address != c.Address {
		if err := os.RemoveAll(c.path(certsDir)); err != nil {
			return err
		}
	}
	c.Called, c.Version, c.Address, c.URL = time.Now(), want.Version, address, "ssh://"+h.Name
	if err := c.certify(); err != nil {
		return err
	}
	if err := c.save(); err != nil {
		return err
	}
	l, err := c.pack(want.Program, want.Version, auth.Coordinator, auth.Worker)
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
	h.Release = l.mark
	h.To, err = ssh(ctx, h.Name, nil, fmt.Sprintf("%s crew lead %s --release %s%s", h.Program, h.Folder, l.mark, flag))
	return errors.Join(err, c.save())
}

// leader returns the host that has the coordinator, nil if this machine has it.
func (c *Cluster) leader() *Host {
	if i := slices.IndexFunc(c.Hosts, func(h *Host) bool { return h.Name == c.Leader }); i >= 0 && c.Leader != "" {
		return c.Hosts[i]
	}
	return nil
}

// nameOf returns the name of a host that is behind the one that ssh has for it.
func nameOf(ctx context.Context, host string) (string, error) {
	out, err := output(exec.CommandContext(ctx, "ssh", "-G", host))
	for line := range strings.Lines(out) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(line), "hostname "); ok {
			return name, nil
		}
	}
	return "", errors.Join(err, fmt.Errorf("ssh -G %s has no name of the machine", host))
}

// Lead has a coordinator run, on the machine where it is called, and returns its URL. Others reach it by an address, "" where none is to.
func (c *Cluster) Lead(ctx context.Context, address, version string, daemon func(...string) *exec.Cmd) (string, error) {
	unlock, err := c.alone()
	if err != nil {
		return "", err
	}
	defer unlock()
	if c.Version != version || c.Address != address {
		if err := c.end(); err != nil {
			return "", err
		}
	}
	c.Version, c.Address, c.Called = version, address, time.Now()
	if _, err := c.coordinate(ctx, daemon); err != nil {
		return "", err
	}
	return c.URL, c.save()
}

// Way makes connections to a cluster that is not to be reached from here by itself.
type Way interface {
	Dial() (net.Conn, error)
	Err() error // why the last Dial had no connection, nil if it had one
	Close() error
}

// Elsewhere reports whether the coordinators are not on this machine.
func (c *Cluster) Elsewhere() bool { return c.Kubernetes != nil || c.Leader != "" }

// Way returns the way to the coordinators of a cluster that is elsewhere.
func (c *Cluster) Way(ctx context.Context) Way {
	if c.Kubernetes != nil {
		return c.Forward(ctx)
	}
	return &sshWay{ctx: ctx, host: c.leader()}
}

// sshWay has a process of ssh for each connection.
type sshWay struct {
	ctx  context.Context
	host *Host

	mu  sync.Mutex // guards what follows
	err error
	all sync.WaitGroup
	end []func()
}

func (w *sshWay) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

func (w *sshWay) Close() error {
	w.mu.Lock()
	for _, end := range w.end {
		end()
	}
	w.mu.Unlock()
	w.all.Wait()
	return nil
}

func (w *sshWay) Dial() (net.Conn, error) {
	conn, err := w.dial()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = err
	return conn, err
}

func (w *sshWay) dial() (net.Conn, error) {
	if w.host == nil {
		return nil, errors.New("the machine of the coordinator is not among the cluster's")
	}
	to, err := url.Parse(w.host.To)
	if err != nil || to.Port() == "" {
		return nil, fmt.Errorf("%s has no coordinator yet", w.host.Name)
	}
	ctx, cancel := context.WithCancel(w.ctx)
	cmd := exec.CommandContext(ctx, "ssh", append(slices.Clone(sshOptions), "-W", "127.0.0.1:"+to.Port(), w.host.Name)...)
	cmd.SysProcAttr = apart()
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
	if _, err := io.ReadFull(out, first); err != nil { // NATS's servers speak first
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
