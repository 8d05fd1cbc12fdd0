package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// Started is what Up had to start.
type Started struct {
	Coordinator bool
	Workers     int
}

// renewal is how long credentials must hold at least for a cluster that may then run on unattended.
const renewal = 60 * 24 * time.Hour

// Crew says which workers a machine is to have. What is not said is as it was.
type Crew struct {
	Workers int    `json:"workers,omitempty"` // 0: as many as there were, or one
	Engine  string `json:"engine,omitempty"`  // what they run models on; "": what they did, or what each finds best
}

// or returns what is wanted, and of the rest what there was.
func (c Crew) or(want Crew) Crew {
	return Crew{cmp.Or(want.Workers, c.Workers, 1), cmp.Or(want.Engine, c.Engine)}
}

// Up has the cluster run with a crew. What runs already is left as it is, unless another version of drey has started it. A daemon is the command of this
// version with these arguments.
func (c *Cluster) Up(ctx context.Context, want Crew, version string, daemon func(args ...string) *exec.Cmd) (s Started, err error) {
	want.Workers = cmp.Or(want.Workers, len(c.Workers), 1) // before some end
	if err := c.makeFolder(); err != nil {
		return s, err
	}
	unlock, err := c.alone()
	if err != nil {
		return s, err
	}
	defer unlock()
	if c.Version != version { // the coordinator gives runs of before to workers of its own version alone
		if err := c.end(); err != nil {
			return s, err
		}
	}
	c.Called, c.Version = time.Now(), version
	if err := c.certify(); err != nil {
		return s, err
	}
	if s.Coordinator, err = c.coordinate(ctx, daemon); err != nil {
		return s, err
	}
	if s.Workers, err = c.employ(ctx, want, daemon); err != nil {
		return s, err
	}
	return s, c.save()
}

func (c *Cluster) makeFolder() error {
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	return nil
}

// Down ends the cluster's processes and removes all that it has.
func (c *Cluster) Down() error {
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	err = errors.Join(c.end(), c.closeTunnels())
	if err == nil { // what takes long, before another process may begin
		err = os.RemoveAll(c.path(dataDir))
	}
	unlock()
	if err == nil {
		err = os.RemoveAll(c.dir)
	}
	return err
}

// alone keeps other processes from changing the cluster until the function that it returns is called.
func (c *Cluster) alone() (unlock func(), err error) {
	f, err := os.OpenFile(c.path(lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := lock(f); err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("another drey starts or ends the cluster %s just now: try again when it has finished (%w)", c.Name(), err)
	}
	return func() { _ = f.Close() }, nil
}

// end ends all processes: the coordinator last, since workers hand over to it what they have.
func (c *Cluster) end() error {
	if err := c.dismiss(0); err != nil {
		return err
	}
	return end(c.Coordinator)
}

// dismiss ends the workers from the n-th on.
func (c *Cluster) dismiss(n int) error {
	var all []Process
	for _, w := range c.Workers[n:] {
		all = append(all, w.Process)
	}
	c.Workers = c.Workers[:n]
	return end(all...)
}

// certify makes credentials where there are none that hold for long. Processes with others know nobody who has these.
func (c *Cluster) certify() error {
	if has, err := auth.Load(c.Credentials()); err == nil && time.Until(has.Until()) > renewal {
		return nil
	}
	if err := c.end(); err != nil {
		return err
	}
	made, names := c.path(certsDir+".tmp"), []string{"127.0.0.1"}
	if c.Address != "" {
		names = append(names, c.Address)
	}
	err := errors.Join(os.RemoveAll(made), auth.WriteCertificates(made, names, time.Now()), os.RemoveAll(c.path(certsDir)))
	if err == nil {
		err = os.Rename(made, c.path(certsDir))
	}
	return err
}

// coordinate has the coordinator run, and reports whether it had to start it: where it was, so that workers and commands find it again, unless another
// program listens there now.
func (c *Cluster) coordinate(ctx context.Context, daemon func(...string) *exec.Cmd) (started bool, err error) {
	const name = "coordinator"
	if !c.Coordinator.Alive() {
		host := "127.0.0.1"
		if c.Address != "" {
			host = "0.0.0.0"
		}
		listen := host + ":0"
		if i := strings.LastIndexByte(c.URL, ':'); i >= 0 {
			before := host + c.URL[i:]
			if l, err := net.Listen("tcp", before); err == nil {
				_ = l.Close()
				listen = before
			}
		}
		c.Coordinator, err = c.start(name, daemon(name, "--dir", c.path(dataDir), "--listen", listen, "--certs", c.credentials(auth.Coordinator)))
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
	return started, c.dismiss(0)
}

// employ has a crew run, which shares the machine's cores and GPUs, and returns how many workers it started.
func (c *Cluster) employ(ctx context.Context, want Crew, daemon func(...string) *exec.Cmd) (started int, err error) {
	n, cores, gpus := want.Workers, runtime.GOMAXPROCS(0), visibleGPUs()
	c.Engine = cmp.Or(want.Engine, c.Engine)
	share := func(i int) int { return max(1, cores*(i+1)/n-cores*i/n) }
	if err := c.dismiss(min(n, len(c.Workers))); err != nil {
		return 0, err
	}
	var others []Process // that have another part of the cores, or another engine
	for i, w := range c.Workers {
		if w.Cores != share(i) || w.Engine != c.Engine {
			others = append(others, w.Process)
		}
	}
	if err := end(others...); err != nil {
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

// start starts a process that goes on when this one ends. It writes to two files: NAME.url, once it is ready, and NAME.log.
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
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = c.dir, said, log, apart()
	if err := cmd.Start(); err != nil {
		return Process{}, fmt.Errorf("%s: %w", name, err)
	}
	p := Process{cmd.Process.Pid, began(cmd.Process.Pid)}
	return p, cmd.Process.Release()
}

func (c *Cluster) log(name string) string { return c.path(name + ".log") }

// ready waits until a process that was just started says where its cluster is.
func (c *Cluster) ready(ctx context.Context, name string, p Process) (url string, err error) {
	for {
		alive := p.Alive()
		text, err := os.ReadFile(c.path(name + ".url"))
		if err != nil {
			return "", err
		}
		if url, _, ok := strings.Cut(string(text), "\n"); ok {
			return url, nil
		}
		if !alive {
			return "", fmt.Errorf("the %s has ended: %s (%s has more)", name, c.last(name), c.log(name))
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("%w while the %s starts: %s says what it does", context.Cause(ctx), name, c.log(name))
		case <-time.After(look):
		}
	}
}

// last returns the last line that a process has logged.
func (c *Cluster) last(name string) string {
	text, err := os.ReadFile(c.log(name))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.TrimPrefix(lines[len(lines)-1], "drey: ")
}
