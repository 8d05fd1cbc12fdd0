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

// Forward connects to the coordinators of a Kubernetes cluster through kubectl port-forward. A port forward dies with
// its pod, and hangs if the pod's node is gone; the next connection then goes to another coordinator.
type Forward struct {
	ctx  context.Context // no forward is opened after it ends
	at   *Kubernetes
	name string

	mu   sync.Mutex // guards the fields below
	next int        // index of the coordinator to try
	cmd  *exec.Cmd  // the current forward, or nil
	port string     // its local port
	err  error      // the last Dial's error
}

// Forward returns a port forwarder to the cluster's coordinators. The caller must close it.
func (c *Cluster) Forward(ctx context.Context) *Forward {
	return &Forward{ctx: ctx, at: c.Kubernetes, name: c.Name()}
}

// Port-forwarding timeouts.
const (
	openTimeout  = 15 * time.Second // until kubectl listens; it may first have to ask for a password or a token
	greetTimeout = 3 * time.Second  // until the coordinator's greeting; NATS servers speak first
)

// Err returns the error of the last Dial, or nil.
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
	for range f.at.Coordinators + 1 { // one extra attempt, because the current forward may be dead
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

// Close stops the forward.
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

// connect dials through the current forward, opening one if necessary.
func (f *Forward) connect() (net.Conn, error) {
	if f.cmd == nil {
		if err := f.open(); err != nil {
			return nil, err
		}
	}
	conn, err := net.DialTimeout("tcp", net.JoinHostPort("127.0.0.1", f.port), greetTimeout)
	if err != nil {
		return nil, err
	}
	greeted := &peekedConn{Conn: conn, in: bufio.NewReader(conn)}
	_ = conn.SetReadDeadline(time.Now().Add(greetTimeout))
	if _, err := greeted.in.Peek(1); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%s does not answer: %w", f.pod(), err)
	}
	return greeted, conn.SetReadDeadline(time.Time{})
}

func (f *Forward) pod() string {
	return fmt.Sprintf("%s-coordinator-%d", f.name, f.next%max(1, f.at.Coordinators))
}

// listening matches what kubectl prints once it is listening.
var listening = regexp.MustCompile(`Forwarding from 127\.0\.0\.1:(\d+) `)

// open starts a forward to the next coordinator on a free port.
func (f *Forward) open() (err error) {
	f.cmd, f.port, err = f.listen(":4222")
	return err
}

// listen starts kubectl to forward ports to the next coordinator, and returns the local port.
func (f *Forward) listen(ports string) (*exec.Cmd, string, error) {
	path, err := exec.LookPath("kubectl")
	if err != nil {
		return nil, "", errNoKubectl
	}
	cmd := exec.Command(path, "--context="+f.at.Context, "--namespace="+f.at.Namespace, "port-forward", "--address=127.0.0.1", "pod/"+f.pod(), ports)
	cmd.SysProcAttr = detached()
	var said strings.Builder
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, "", err
	}
	if err := cmd.Start(); err != nil {
		return nil, "", err
	}
	soon, cancel := context.WithTimeout(f.ctx, openTimeout)
	defer cancel()
	defer context.AfterFunc(soon, func() { _ = cmd.Process.Kill() })()
	line, err := bufio.NewReader(out).ReadString('\n')
	err = cmp.Or(soon.Err(), err)
	if m := listening.FindStringSubmatch(line); m != nil && err == nil {
		go func() { _, _ = io.Copy(io.Discard, out) }() // it prints a line per connection
		return cmd, m[1], nil
	}
	_ = cmd.Process.Kill()
	return nil, "", fmt.Errorf("kubectl port-forward: %s", lastLine(said.String(), errors.Join(err, cmd.Wait())))
}

// peekedConn is a connection whose first bytes have been buffered.
type peekedConn struct {
	net.Conn
	in *bufio.Reader
}

func (g *peekedConn) Read(p []byte) (int, error) { return g.in.Read(p) }

// pagePort is the port on which coordinators serve the dashboard, on loopback only.
const pagePort = "4280"

// Page forwards a local port to the cluster's dashboard and calls open once with its address. It runs until ctx ends,
// switching coordinators whenever one stops responding.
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
			for responds("http://" + net.JoinHostPort("127.0.0.1", port)) {
				if !sleep(f.ctx, greetTimeout) {
					break
				}
			}
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
		sleep(f.ctx, time.Second)
	}
	return nil
}

// responds reports whether an HTTP server responds at url, with any status.
func responds(url string) bool {
	asker := http.Client{Timeout: greetTimeout}
	answer, err := asker.Get(url)
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil
}

// sleep waits for d and reports whether ctx is still live.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
