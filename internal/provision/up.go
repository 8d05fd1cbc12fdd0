package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// Started lists what Up had to start.
type Started struct {
	Coordinator bool
	Workers     int
}

// minValidity is how long credentials must remain valid, since the cluster may keep running unattended.
const minValidity = 60 * 24 * time.Hour

// Crew specifies a machine's workers. Zero fields keep their previous values.
type Crew struct {
	Workers int    `json:"workers,omitempty"` // 0 means as many as before, or one
	Engine  string `json:"engine,omitempty"`  // "" means as before, or each worker's own choice
}

// or returns want, with its zero fields filled in from c.
func (c Crew) or(want Crew) Crew {
	return Crew{cmp.Or(want.Workers, c.Workers, 1), cmp.Or(want.Engine, c.Engine)}
}

// Up starts a local cluster with the given workers. Running processes are left alone unless another version of drey
// started them. daemon returns the command that runs this version with the given arguments.
func (c *Cluster) Up(ctx context.Context, want Crew, version string, daemon func(args ...string) *exec.Cmd) (s Started, err error) {
	want.Workers = cmp.Or(want.Workers, len(c.Workers), 1) // count them before any are stopped
	if err := errors.Join(c.RequireHere(), c.makeFolder()); err != nil {
		return s, err
	}
	unlock, err := c.lock()
	if err != nil {
		return s, err
	}
	defer unlock()
	if c.Version != version { // a coordinator migrates existing runs only to workers of its own version
		if err := c.stopAll(); err != nil {
			return s, err
		}
	}
	c.Called, c.Version = time.Now(), version
	if err := c.ensureCredentials(); err != nil {
		return s, err
	}
	if s.Coordinator, err = c.ensureCoordinator(ctx, daemon); err != nil {
		return s, err
	}
	if s.Workers, err = c.ensureWorkers(ctx, want, daemon); err != nil {
		return s, err
	}
	return s, c.save()
}

func (c *Cluster) makeFolder() error {
	return os.MkdirAll(c.dir, 0o700)
}

// Down stops the cluster's processes and deletes all of its files.
func (c *Cluster) Down() error {
	unlock, err := c.lock()
	if err != nil {
		return err
	}
	err = errors.Join(c.stopAll(), c.closeTunnels())
	if err == nil { // do the slow part while holding the lock
		err = os.RemoveAll(c.path(dataDir))
	}
	unlock()
	if err == nil {
		err = os.RemoveAll(c.dir)
	}
	return err
}

// lock keeps other processes from changing the cluster until unlock is called.
func (c *Cluster) lock() (unlock func(), err error) {
	busy := func(err error) error {
		return fmt.Errorf("another drey starts or ends the cluster %s just now: try again when it has finished (%w)", c.Name(), err)
	}
	held, err := dirlock.Acquire(c.dir)
	if _, inUse := errors.AsType[*dirlock.InUseError](err); inUse {
		return nil, busy(err)
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) { // drey down must work on a full disk
		held, err = &dirlock.Lock{Fence: dirlock.Unfenced, Borrowed: true}, nil
	}
	if err != nil {
		return nil, err
	}
	if held.Broken {
		_ = held.RemoveAll(c.path(lockFile)) // if this fails, so does lock
	}
	f, err := held.OpenFile(c.path(lockFile)) // the lock of earlier versions
	if err != nil {
		return nil, errors.Join(err, held.Release())
	}
	unlock = func() { _, _ = f.Close(), held.Release() }
	if err := lock(f); err != nil {
		unlock()
		return nil, busy(err)
	}
	return unlock, nil
}

// lockAndReload is lock for a Slurm cluster, whose coordinator may have recorded new jobs since it was opened.
func (c *Cluster) lockAndReload() (unlock func(), err error) {
	if unlock, err = c.lock(); err != nil {
		return nil, err
	}
	now, err := open(c.dir)
	if err != nil {
		unlock()
		return nil, err
	}
	if !now.Called.IsZero() {
		*c = *now
	}
	return unlock, nil
}

// stopAll stops all processes, the coordinator last, because the workers drain to it.
func (c *Cluster) stopAll() error {
	if err := c.stopWorkers(0); err != nil {
		return err
	}
	return terminate(c.Coordinator)
}

// stopWorkers stops the workers from index n on.
func (c *Cluster) stopWorkers(n int) error {
	var all []Process
	for _, w := range c.Workers[n:] {
		all = append(all, w.Process)
	}
	c.Workers = c.Workers[:n]
	return terminate(all...)
}

// ensureCredentials issues new credentials unless the current ones are valid for long enough. It first stops all
// processes, which would not trust the new ones.
func (c *Cluster) ensureCredentials() error {
	if has, err := auth.Load(c.Credentials()); err == nil && time.Until(has.Until()) > minValidity {
		return nil
	}
	if err := c.stopAll(); err != nil {
		return err
	}
	made, names := c.path(certsDir+".tmp"), []string{"127.0.0.1"}
	if c.Address != "" {
		names = append(names, c.Address)
	}
	err := errors.Join(os.RemoveAll(made), auth.WriteCertificates(made, names, time.Now()), os.RemoveAll(c.path(certsDir)))
	if err == nil {
		err = store.OS{}.Rename(made, c.path(certsDir))
	}
	return err
}

// ensureCoordinator starts the coordinator if it is not running, and reports whether it did.
func (c *Cluster) ensureCoordinator(ctx context.Context, daemon func(...string) *exec.Cmd) (started bool, err error) {
	const name = "coordinator"
	if !c.Coordinator.Alive() {
		args := []string{name, "--dir", c.path(dataDir), "--listen", c.listenAddress(), "--certs", c.credentials(auth.Coordinator)}
		if c.Slurm != nil {
			args = append(args, "--slurm", c.dir)
		}
		c.Machine = hostName()
		c.Coordinator, err = c.start(name, daemon(args...))
		if err := errors.Join(err, c.save()); err != nil {
			return false, err
		}
		started = true
	}
	url, err := c.ready(ctx, name, c.Coordinator)
	if err == nil && c.Address != "" {
		url = url[:strings.Index(url, "://")+3] + net.JoinHostPort(c.Address, url[strings.LastIndexByte(url, ':')+1:])
	}
	if err != nil || url == c.URL {
		return started, err
	}
	c.URL = url
	return started, c.stopWorkers(0)
}

// listenAddress returns the address for a new coordinator. Unless the user chose a port, it has the previous one if that
// is free, so that workers and commands find it again.
func (c *Cluster) listenAddress() string {
	host := "127.0.0.1"
	if c.Address != "" {
		host = "0.0.0.0"
	}
	if i := strings.LastIndexByte(c.URL, ':'); i >= 0 && c.Port == 0 {
		if l, err := net.Listen("tcp", host+c.URL[i:]); err == nil {
			_ = l.Close()
			return host + c.URL[i:]
		}
	}
	return net.JoinHostPort(host, strconv.Itoa(c.Port))
}

// ensureWorkers runs the wanted workers, which share the machine's cores and GPUs, and returns how many it started.
func (c *Cluster) ensureWorkers(ctx context.Context, want Crew, daemon func(...string) *exec.Cmd) (started int, err error) {
	n, cores, gpus := want.Workers, runtime.GOMAXPROCS(0), visibleGPUs()
	c.Engine = cmp.Or(want.Engine, c.Engine)
	share := func(i int) int { return max(1, cores*(i+1)/n-cores*i/n) }
	if err := c.stopWorkers(min(n, len(c.Workers))); err != nil {
		return 0, err
	}
	var others []Process // those with the wrong share of cores or the wrong engine
	for i, w := range c.Workers {
		if w.Cores != share(i) || w.Engine != c.Engine {
			others = append(others, w.Process)
		}
	}
	if err := terminate(others...); err != nil {
		return 0, err
	}
	c.Workers = append(c.Workers, make([]Worker, n-len(c.Workers))...)
	for i := range c.Workers {
		if c.Workers[i].Alive() {
			continue
		}
		flags, env := gpuShare(c.Engine, i, n, gpus)
		if c.Engine != "" {
			flags = append(flags, "--engine", c.Engine)
		}
		cmd := daemon(append([]string{"worker", "--cluster", c.URL, "--certs", c.credentials(auth.Worker)}, flags...)...)
		cmd.Env = append(append(cmd.Environ(), "GOMAXPROCS="+strconv.Itoa(share(i))), env...)
		p, err := c.start(workerName(i), cmd)
		c.Workers[i] = Worker{p, share(i), c.Engine}
		if err := errors.Join(err, c.save()); err != nil {
			return started, err
		}
		started++
	}
	for i, w := range c.Workers {
		if _, err := c.ready(ctx, workerName(i), w.Process); err != nil {
			return started, err
		}
	}
	return started, nil
}

func workerName(i int) string { return "worker-" + strconv.Itoa(i+1) }

// start starts a detached process, which writes NAME.log and, once it is ready, NAME.url.
func (c *Cluster) start(name string, cmd *exec.Cmd) (Process, error) {
	said, err := os.OpenFile(c.path(name+".url"), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return Process{}, err
	}
	defer said.Close()
	log, err := os.OpenFile(c.log(name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return Process{}, err
	}
	defer log.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = c.dir, said, log, detached()
	if err := cmd.Start(); err != nil {
		return Process{}, fmt.Errorf("%s: %w", name, err)
	}
	p := Process{cmd.Process.Pid, startTime(cmd.Process.Pid)}
	return p, cmd.Process.Release()
}

func (c *Cluster) log(name string) string { return c.path(name + ".log") }

// ready waits until a newly started process reports its cluster's URL.
func (c *Cluster) ready(ctx context.Context, name string, p Process) (url string, err error) {
	for {
		alive := p.Alive()
		text, err := os.ReadFile(c.path(name + ".url"))
		if err != nil {
			return "", err
		}
		if line, _, ok := strings.Cut(string(text), "\n"); ok {
			record := struct{ URL string }{line}
			_ = json.Unmarshal([]byte(line), &record) // with JSON logs, this line is JSON too
			return record.URL, nil
		}
		if !alive {
			return "", fmt.Errorf("the %s has ended: %s (%s has more)", name, c.lastLogLine(name), c.log(name))
		}
		if concurrent.Sleep(ctx, pollInterval) != nil {
			return "", fmt.Errorf("%w while the %s starts: %s says what it does", context.Cause(ctx), name, c.log(name))
		}
	}
}

// lastLogLine returns the last line that a process logged.
func (c *Cluster) lastLogLine(name string) string {
	text, err := os.ReadFile(c.log(name))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.TrimPrefix(lines[len(lines)-1], "drey: ")
}
