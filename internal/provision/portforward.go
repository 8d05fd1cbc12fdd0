package provision

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Forward connects to the coordinators of a Kubernetes cluster through kubectl port-forward. A port forward dies with
// its pod, and hangs if the pod's node is gone; the next connection then goes to another coordinator.
type Forward struct {
	ctx  context.Context // no forward is opened after it ends
	at   *Kubernetes
	name string
	// adjustTimeout, if set, replaces a timeout for a pod, so that tests on a busy machine don't take it for dead.
	adjustTimeout func(pod string, usual time.Duration) time.Duration

	mu   sync.Mutex      // guards the fields below
	next int             // index of the coordinator to try
	cmd  *kubectlProcess // the current forward, or nil
	port string          // its local port
	err  error           // the last Dial's error
}

// Forward returns a port forwarder to the cluster's coordinators. The caller must close it.
func (c *Cluster) Forward(ctx context.Context) *Forward {
	return &Forward{ctx: ctx, at: c.Kubernetes, name: c.Name()}
}

// Port-forwarding timeouts.
const (
	openTimeout  = 15 * time.Second // until kubectl listens
	loginTimeout = 5 * time.Minute  // further, once a credential plugin has asked the user to log in
	greetTimeout = 3 * time.Second  // until the coordinator's greeting; NATS servers speak first
)

// timeout returns how long to wait for the current coordinator.
func (f *Forward) timeout(usual time.Duration) time.Duration {
	if f.adjustTimeout == nil {
		return usual
	}
	return f.adjustTimeout(f.pod(), usual)
}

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
		f.cmd.kill()
		_ = f.cmd.wait()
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
	conn, err := net.DialTimeout("tcp", net.JoinHostPort("127.0.0.1", f.port), f.timeout(greetTimeout))
	if err != nil {
		return nil, err
	}
	greeted := &peekedConn{Conn: conn, in: bufio.NewReader(conn)}
	_ = conn.SetReadDeadline(time.Now().Add(f.timeout(greetTimeout)))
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
func (f *Forward) listen(ports string) (*kubectlProcess, string, error) {
	k, err := startKubectl(f.ctx, nil, "--context="+f.at.Context, "--namespace="+f.at.Namespace,
		"port-forward", "--address=127.0.0.1", "pod/"+f.pod(), ports)
	if err != nil {
		return nil, "", err
	}
	waiting, cancel := context.WithCancel(f.ctx)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		expired := concurrent.Sleep(waiting, f.timeout(openTimeout)) == nil && (!k.stderr.prompted() || concurrent.Sleep(waiting, loginTimeout) == nil)
		if expired || f.ctx.Err() != nil {
			k.kill()
		}
	}()
	line, _ := bufio.NewReader(k.stdout).ReadString('\n')
	cancel()
	<-watched
	if m := listening.FindStringSubmatch(line); m != nil && f.ctx.Err() == nil {
		k.stderr.finish()
		go func() { _, _ = io.Copy(io.Discard, k.stdout) }() // it prints a line per connection
		return k, m[1], nil
	}
	k.kill()
	return nil, "", fmt.Errorf("kubectl port-forward: %w", cmp.Or(k.wait(), io.ErrUnexpectedEOF))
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
			for f.responds("http://" + net.JoinHostPort("127.0.0.1", port)) {
				if concurrent.Sleep(f.ctx, greetTimeout) != nil {
					break
				}
			}
			cmd.kill()
			_ = cmd.wait()
		}
		concurrent.Sleep(f.ctx, time.Second)
	}
	return nil
}

// responds reports whether an HTTP server responds at url, with any status.
func (f *Forward) responds(url string) bool {
	asker := http.Client{Timeout: f.timeout(greetTimeout)}
	answer, err := asker.Get(url)
	if err != nil {
		return false
	}
	return answer.Body.Close() == nil
}
