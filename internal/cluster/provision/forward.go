package provision

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"
)

// Forward makes connections to the coordinators of a cluster on Kubernetes, through kubectl port-forward. A forward ends with its pod, and hangs when the
// pod's node is gone; the next connection then goes through one to another coordinator.
type Forward struct {
	ctx  context.Context // after whose end none is opened any more
	at   *Kubernetes
	name string

	mu   sync.Mutex // guards what follows
	next int        // coordinator to try
	cmd  *exec.Cmd  // of the forward that there is; nil for none
	port string     // where it listens
	err  error      // why there was no connection when one was last wanted
}

// Forward returns a way to the cluster's coordinators, which Close ends.
func (c *Cluster) Forward(ctx context.Context) *Forward {
	return &Forward{ctx: ctx, at: c.Kubernetes, name: c.Name()}
}

// Times of a forward.
const (
	openTime  = 15 * time.Second // until kubectl listens: it may have to ask for a password or a token first
	greetTime = 3 * time.Second  // until a coordinator says the first word, as NATS's servers do
)

// Err returns why the last Dial had no connection, nil if it had one.
func (f *Forward) Err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// Dial returns a connection to a coordinator.
func (f *Forward) Dial() (conn net.Conn, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer func() { f.err = err }()
	for range f.at.Coordinators + 1 { // the first may have been open, and dead
		if f.ctx.Err() != nil {
			return nil, context.Cause(f.ctx)
		}
		if conn, err = f.connect(); err == nil {
			return conn, nil
		}
		f.end()
		f.next++
	}
	return nil, err
}

// Close ends the forward.
func (f *Forward) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end()
	return nil
}

func (f *Forward) end() {
	if f.cmd != nil {
		_ = f.cmd.Process.Kill()
		_ = f.cmd.Wait()
		f.cmd = nil
	}
}

// connect returns a connection through the forward that there is, or a new one.
func (f *Forward) connect() (net.Conn, error) {
	if f.cmd == nil {
		if err := f.open(); err != nil {
			return nil, err
		}
	}
	conn, err := net.DialTimeout("tcp", net.JoinHostPort("127.0.0.1", f.port), greetTime)
	if err != nil {
		return nil, err
	}
	greeted := &greeted{Conn: conn, in: bufio.NewReader(conn)}
	_ = conn.SetReadDeadline(time.Now().Add(greetTime))
	if _, err := greeted.in.Peek(1); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%s does not answer: %w", f.pod(), err)
	}
	return greeted, conn.SetReadDeadline(time.Time{})
}

func (f *Forward) pod() string {
	return fmt.Sprintf("%s-coordinator-%d", f.name, f.next%max(1, f.at.Coordinators))
}

// listening is what kubectl prints once it listens.
var listening = regexp.MustCompile(`Forwarding from 127\.0\.0\.1:(\d+) `)

// open begins a forward to the next coordinator, at a port that is free.
func (f *Forward) open() (err error) {
	f.cmd, f.port, err = f.listen(":4222")
	return err
}

// listen starts kubectl, which forwards to ports of the next coordinator, and returns where it listens.
func (f *Forward) listen(ports string) (*exec.Cmd, string, error) {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return nil, "", errNoKubectl
	}
	cmd := exec.Command(path, "--context="+f.at.Context, "--namespace="+f.at.Namespace, "port-forward", "--address=127.0.0.1", "pod/"+f.pod(), ports)
	cmd.SysProcAttr = apart()
	var said strings.Builder
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, "", err
	}
	if err := cmd.Start(); err != nil {
		return nil, "", err
	}
	soon, cancel := context.WithTimeout(f.ctx, openTime)
	defer cancel()
	defer context.AfterFunc(soon, func() { _ = cmd.Process.Kill() })()
	line, err := bufio.NewReader(out).ReadString('\n')
	err = cmp.Or(soon.Err(), err)
	if m := listening.FindStringSubmatch(line); m != nil && err == nil {
		go func() { _, _ = io.Copy(io.Discard, out) }() // it prints a line for each connection
		return cmd, m[1], nil
	}
	_ = cmd.Process.Kill()
	return nil, "", fmt.Errorf("kubectl port-forward: %s", lastLine(said.String(), errors.Join(err, cmd.Wait())))
}

// greeted is a connection of which the first bytes have been read.
type greeted struct {
	net.Conn
	in *bufio.Reader
}

func (g *greeted) Read(p []byte) (int, error) { return g.in.Read(p) }

// pagePort is where coordinators serve their page, for their own machine alone.
const pagePort = "4280"

// Page has the page of the cluster's runs be reached at a port of this machine, and calls open with its address, once. It goes on until ctx ends, with another
// coordinator whenever one does not answer.
func (f *Forward) Page(open func(address string)) error {
	port := ""
	for opened := false; f.ctx.Err() == nil; f.next++ {
		cmd, at, err := f.listen(port + ":" + pagePort)
		if err != nil && !opened {
			return err
		}
		if err == nil {
			if port = at; !opened {
				open(net.JoinHostPort("127.0.0.1", port))
				opened = true
			}
			for answers("http://" + net.JoinHostPort("127.0.0.1", port)) {
				if !wait(f.ctx, greetTime) {
					break
				}
			}
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
		wait(f.ctx, time.Second)
	}
	return nil
}

// answers reports whether a page is served at an address, whatever it says.
func answers(url string) bool {
	asker := http.Client{Timeout: greetTime}
	answer, err := asker.Get(url)
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil
}

// wait waits, and reports whether ctx goes on.
func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
