// Package config says what coordinators and workers are told, apart from package daemon: whoever reads flags does without what they need.
package config

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Common is what every daemon is told.
type Common struct {
	Credentials *auth.Credentials // nil: no TLS, everyone is let in, nothing needs a signature
	Observe     string            // HOST:PORT of metrics and health; "" for none
	Profiles    bool              // profiles too, there
	Version     string            // of drey
	Log         *slog.Logger
	// Ready is called once the daemon can do its work; url is where a coordinator is reached.
	Ready func(url string)
}

// DefaultListen is where a coordinator listens that is told nothing: for this computer alone.
const DefaultListen = "127.0.0.1:4222"

// DefaultPage is where a coordinator serves its page that is told nothing: for this computer alone.
const DefaultPage = "127.0.0.1:4280"

// DefaultPeerPort is where a coordinator listens for the others: Raft there, NATS's servers on the next port.
const DefaultPeerPort = 4223

// DefaultLeaderTimeout is how long the coordinator that leads may be silent: as long as a machine that is busy may keep it waiting for a core or its disk.
const DefaultLeaderTimeout = 2 * time.Second

// leastLeaderTimeout bounds it: below it coordinators on different machines elect without end.
const leastLeaderTimeout = 100 * time.Millisecond

// leastKeep bounds how long runs are kept: below it they would go before anybody has looked at them.
const leastKeep = time.Hour

// Peer is a coordinator of a group.
type Peer struct {
	ID, Host string
	Port     int // of Raft; that of NATS's servers is the next
}

// ParsePeers reads ID=HOST[:PORT], several with commas between.
func ParsePeers(text string) ([]Peer, error) {
	var out []Peer
	if text == "" {
		return nil, nil
	}
	for _, word := range strings.Split(text, ",") {
		id, host, ok := strings.Cut(word, "=")
		p := Peer{ID: id, Host: host, Port: DefaultPeerPort}
		if h, port, err := net.SplitHostPort(host); err == nil {
			n, err := strconv.ParseUint(port, 10, 16)
			if err != nil || n == 0 || n == 1<<16-1 {
				return nil, fmt.Errorf("peer %q: the port is not one from 1 to 65534", word)
			}
			p.Host, p.Port = h, int(n)
		}
		if !ok || !transport.IsToken(id) || len(id) > coordinator.MaxCoordinator || p.Host == "" {
			return nil, fmt.Errorf("peer %q: want ID=HOST or ID=HOST:PORT", word)
		}
		if slices.ContainsFunc(out, func(q Peer) bool { return q.ID == p.ID }) {
			return nil, fmt.Errorf("peer %s is there twice", p.ID)
		}
		out = append(out, p)
	}
	return out, nil
}

// Coordinator is what a coordinator is told.
type Coordinator struct {
	Common
	Dir    string // of all that it keeps, draws too; made if it is not there
	Listen string // HOST:PORT of its NATS server
	NATS   string // URL of a NATS server in the place of its own; Listen then is not used
	ID     string // among the coordinators
	Peers  []Peer // all coordinators of the group, this one among them; none: it is alone

	Limits  string // file of how many cores people may use at once, as coordinator.ParseLimits reads it; "": there are none
	Scale   string // labels of the Deployments whose workers this coordinator counts while it leads, where it is a pod of Kubernetes; "": nobody's
	Page    string // HOST:PORT of the page that shows runs; "" for none
	PageURL string // where people reach it, if a proxy stands before it; "": at Page

	Keep time.Duration // of runs that have ended, as in shell.Config; 0: until somebody removes them

	LeaderTimeout time.Duration // after which the others elect another than one that is silent; 0: DefaultLeaderTimeout
}

// Validate returns an error that joins all problems.
func (c *Coordinator) Validate() error {
	var problems []error
	if c.Dir == "" {
		problems = append(problems, errors.New("--dir is missing: a directory for what the coordinator keeps"))
	}
	if !transport.IsToken(c.ID) || len(c.ID) > coordinator.MaxCoordinator {
		problems = append(problems, fmt.Errorf("--id %q: want 1 to %d letters, digits, - and _", c.ID, coordinator.MaxCoordinator))
	}
	if len(c.Peers) > 0 && !slices.ContainsFunc(c.Peers, func(p Peer) bool { return p.ID == c.ID }) {
		problems = append(problems, fmt.Errorf("--peers has no %q, which is this one's --id", c.ID))
	}
	if c.LeaderTimeout != 0 && c.LeaderTimeout < leastLeaderTimeout {
		problems = append(problems, fmt.Errorf("--leader-timeout %v: want at least %v", c.LeaderTimeout, leastLeaderTimeout))
	}
	if c.Keep != 0 && c.Keep < leastKeep {
		problems = append(problems, fmt.Errorf("--keep %v: want at least %v", c.Keep, leastKeep))
	}
	if c.NATS == "" && !isAddress(c.Listen) {
		problems = append(problems, fmt.Errorf("--listen %q: want HOST:PORT", c.Listen))
	}
	if c.NATS != "" {
		problems = append(problems, checkURL("nats", c.NATS))
	}
	if c.Page != "" && !isAddress(c.Page) {
		problems = append(problems, fmt.Errorf("--page %q: want HOST:PORT, or none", c.Page))
	}
	if u, err := url.Parse(c.PageURL); c.PageURL != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		problems = append(problems, fmt.Errorf("--page-url %q: want https://HOST", c.PageURL))
	}
	if c.Credentials != nil && c.Credentials.Identity.Role != auth.Coordinator {
		problems = append(problems, fmt.Errorf("the credentials are those of a %s, not of a coordinator", c.Credentials.Identity.Role))
	}
	return errors.Join(problems...)
}

// checkURL returns an error unless the text of a flag is URLs of NATS servers.
func checkURL(flag, list string) error {
	if err := natsclient.CheckURL(list); err != nil {
		return fmt.Errorf("--%s: %w", flag, errors.Unwrap(err))
	}
	return nil
}

// isAddress reports whether a text is HOST:PORT.
func isAddress(text string) bool {
	_, port, err := net.SplitHostPort(text)
	if err != nil {
		return false
	}
	_, err = strconv.ParseUint(port, 10, 16)
	return err == nil
}

// Worker is what a worker is told.
type Worker struct {
	Common
	NATS   string // URL of the cluster, or several with commas between
	Engine string // one of engines.Names
	Slots  int    // packs at once; 0: a core each, or one on an accelerator
	Batch  int    // chains of the largest pack that it takes; 0: any
	Memory int64  // bytes that rows of data may take which are read part by part; 0: what is free

	GPUMemory float64 // as in plan.Config

	Idle time.Duration // without anything to do, after which it ends; 0: never
}

// Validate returns an error that joins all problems.
func (c *Worker) Validate() error {
	var problems []error
	if c.NATS == "" {
		problems = append(problems, errors.New("--cluster is missing: the URL of the cluster, nats://HOST:PORT"))
	} else {
		problems = append(problems, checkURL("cluster", c.NATS))
	}
	if c.Idle < 0 {
		problems = append(problems, fmt.Errorf("--idle %v: want a time, such as 15m", c.Idle))
	}
	if c.Slots < 0 || c.Slots > worker.MaxSlots {
		problems = append(problems, fmt.Errorf("--slots %d: want 1 to %d", c.Slots, worker.MaxSlots))
	}
	if c.Batch < 0 || c.Batch > math.MaxInt32 {
		problems = append(problems, fmt.Errorf("--batch %d: want 1 or more", c.Batch))
	}
	if c.Credentials != nil && c.Credentials.Identity.Role != auth.Worker {
		problems = append(problems, fmt.Errorf("the credentials are those of a %s, not of a worker", c.Credentials.Identity.Role))
	}
	return errors.Join(problems...)
}
