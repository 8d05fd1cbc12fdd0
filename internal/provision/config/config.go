// Package config defines the configuration of coordinators and workers. It is separate from package daemon so that code
// that parses flags does not link the daemons' dependencies.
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
	"unicode"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Common is the configuration shared by all daemons.
type Common struct {
	Credentials *auth.Credentials // nil disables TLS, authentication and signatures
	Observe     string            // HOST:PORT for metrics and health checks; "" disables them
	Profiles    bool              // also serve profiles there
	Version     string            // of drey
	Log         *slog.Logger
	// Ready is called once the daemon is ready, with the URL of a coordinator.
	Ready func(url string)
}

// DefaultListen is a coordinator's default address, reachable only from this machine.
const DefaultListen = "127.0.0.1:4222"

// DefaultPage is the dashboard's default address, reachable only from this machine.
const DefaultPage = "127.0.0.1:4280"

// DefaultPeerPort is the default Raft port. NATS clustering uses the next port.
const DefaultPeerPort = 4223

// DefaultLeaderTimeout is the default election timeout. It allows for a busy machine keeping the leader waiting for a
// core or its disk.
const DefaultLeaderTimeout = 2 * time.Second

// minLeaderTimeout is the shortest election timeout. Below it, coordinators on different machines hold elections
// endlessly.
const minLeaderTimeout = 100 * time.Millisecond

// minKeep is the shortest retention period. Below it, runs would be deleted before anyone has looked at them.
const minKeep = time.Hour

// Peer is a coordinator in a group.
type Peer struct {
	ID, Host string
	Port     int // the Raft port; NATS clustering uses the next
}

// ParsePeers parses a comma-separated list of ID=HOST[:PORT].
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

// Coordinator configures a coordinator.
type Coordinator struct {
	Common
	Dir    string // holds all its data, including draws; created if missing
	Listen string // HOST:PORT of the embedded NATS server
	NATS   string // URL of an external NATS server to use instead; Listen is then ignored
	ID     string // its name within the group
	Peers  []Peer // all coordinators in the group, including this one; empty if standalone

	Limits  string // quota file in the format of coordinator.ParseLimits; "" for none
	Scale   string // label selector of the Kubernetes Deployments to autoscale while leading; "" for none
	Slurm   string // folder of the cluster of drey up slurm whose workers to resubmit; "" for none
	Page    string // HOST:PORT of the dashboard; "" disables it
	PageURL string // its public URL if it is behind a proxy; "" means Page

	Keep    time.Duration // retention of finished runs, as in shell.Config; 0 means forever
	Archive string        // URL in object storage to which ended runs are copied; "" for none

	LeaderTimeout time.Duration // election timeout; 0 means DefaultLeaderTimeout
	PlainLog      bool          // as in replica.Config
}

// Validate returns an error that joins all problems.
func (c *Coordinator) Validate() error {
	var problems []error
	if c.Dir == "" {
		problems = append(problems, errors.New("--dir is missing: the coordinator's data directory"))
	}
	if !transport.IsToken(c.ID) || len(c.ID) > coordinator.MaxCoordinator {
		problems = append(problems, fmt.Errorf("--id %q: want 1 to %d letters, digits, - and _", c.ID, coordinator.MaxCoordinator))
	}
	if len(c.Peers) > 0 && !slices.ContainsFunc(c.Peers, func(p Peer) bool { return p.ID == c.ID }) {
		problems = append(problems, fmt.Errorf("--peers has no %q, which is this coordinator's --id", c.ID))
	}
	if c.LeaderTimeout != 0 && c.LeaderTimeout < minLeaderTimeout {
		problems = append(problems, fmt.Errorf("--leader-timeout %v: want at least %v", c.LeaderTimeout, minLeaderTimeout))
	}
	if c.Keep != 0 && c.Keep < minKeep {
		problems = append(problems, fmt.Errorf("--keep %v: want at least %v", c.Keep, minKeep))
	}
	if _, err := objectstore.Parse(c.Archive); c.Archive != "" && err != nil {
		problems = append(problems, fmt.Errorf("--archive %w", err))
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
		problems = append(problems, fmt.Errorf("the credentials are for a %s, not a coordinator", c.Credentials.Identity.Role))
	}
	return errors.Join(problems...)
}

// checkURL returns an error unless a flag's value is a list of NATS URLs.
func checkURL(flag, list string) error {
	if err := natsclient.CheckURL(list); err != nil {
		return fmt.Errorf("--%s: %w", flag, errors.Unwrap(err))
	}
	return nil
}

// isAddress reports whether text has the form HOST:PORT.
func isAddress(text string) bool {
	_, port, err := net.SplitHostPort(text)
	if err != nil {
		return false
	}
	_, err = strconv.ParseUint(port, 10, 16)
	return err == nil
}

// Worker configures a worker.
type Worker struct {
	Common
	NATS   string // the cluster's URL, or a comma-separated list
	Engine string // one of engines.Names
	Slots  int    // concurrent packs; 0 means one per core, or on XLA one per device
	Batch  int    // largest pack it accepts, in chains; 0 means any
	Memory int64  // budget in bytes for data read in shards; 0 means all free memory

	MaxMemory int64   // bytes that the process may use; 0 means the limit of its container or machine
	GPUMemory float64 // as in plan.Config

	Node string // the machine, if the worker runs in a container: the value of NodeVariable

	Idle time.Duration // exit after being idle this long; 0 means never

	// WithCoordinator says that the process also runs the coordinator, which counts the devices that a run ruins. The worker
	// then returns the engine.DeviceLostError instead of restarting the process.
	WithCoordinator bool

	GradientTime time.Duration // as in worker.Config; no flag sets it
}

// NodeVariable is the environment variable that names a worker's node. On Kubernetes the downward API sets it.
const NodeVariable = "DREY_NODE"

// maxNodeName is the length of the longest DNS name, and so of a Kubernetes node's.
const maxNodeName = 253

// Validate returns an error that joins all problems.
func (c *Worker) Validate() error {
	var problems []error
	if len(c.Node) > maxNodeName || !utf8.ValidString(c.Node) || strings.ContainsFunc(c.Node, func(r rune) bool { return !unicode.IsPrint(r) }) {
		problems = append(problems, fmt.Errorf("%s=%.80q: want the name of a machine, in at most %d bytes of printable characters", NodeVariable, c.Node, maxNodeName))
	}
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
		problems = append(problems, fmt.Errorf("the credentials are for a %s, not a worker", c.Credentials.Identity.Role))
	}
	return errors.Join(problems...)
}
