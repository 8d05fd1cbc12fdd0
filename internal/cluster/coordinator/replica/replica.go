// Package replica replicates the coordinator's state machine with the Raft consensus algorithm (Ongaro & Ousterhout
// 2014), using hashicorp/raft. A command is committed once a majority of coordinators has it on disk.
//
// The package adds what Raft leaves to the application: bootstrapping a new group (bootstrap.go), server IDs that are
// tied to a disk (identity.go, network.go), and replacing a member whose disk was lost (membership.go). Leader election
// and log compaction are configured in replica.go. transport.go corrects the library where it departs from Raft.
package replica

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// Peer is a coordinator's name and address.
type Peer struct{ Name, Addr string }

// Config configures a Replica.
type Config struct {
	Name string // at most MaxCoordinator letters, digits, - and _
	Dir  string // holds the log and snapshots; created if missing
	// Peers lists all coordinators in the group, including this one, and is the same for each. With fewer than two, the
	// coordinator is standalone and opens no port.
	Peers   []Peer
	Listen  string        // HOST:PORT to listen on; peers dial this coordinator's address in Peers
	TLS     *tls.Config   // should require certificates from both sides; nil for plain TCP
	Timeout time.Duration // election timeout, and how long a leader stays on without a majority; unused when standalone
	Env     Environment
	Log     *slog.Logger

	PlainLog bool // use an append-only file instead of bbolt, even where there are file locks
	// MakeRoom, if not nil, is called when the log finds the disk full. It reports whether it has freed some space.
	MakeRoom func() bool
}

// Replica is one copy of the state machine, replicated with Raft. It is safe for concurrent use.
type Replica struct {
	cfg       Config
	id        string
	store     Store
	snapshots raft.SnapshotStore
	fsm       *fsm
	network   *network // nil when standalone
	transport raft.Transport
	started   chan struct{} // closed once raft is set
	raft      *raft.Raft
	catchUp   catchUp

	mu    sync.Mutex         // guards the field below
	known raft.Configuration // the configuration on disk before Start
}

// The log is compacted into a snapshot every snapshotEvery commands, and trailingLogs of them are kept for followers
// that were briefly away. A commit from a busy sink is about 100 kB, so the log stays within a few hundred megabytes.
const (
	snapshotEvery = 2048
	trailingLogs  = 512
)

// logFile is the name of the Raft log in a coordinator's directory.
const logFile = "raft.db"

// LogPath returns the path of the Raft log for a Config.Dir.
func LogPath(dir string) string { return filepath.Join(dir, logFile) }

const (
	snapshotsKept     = 2
	standaloneTimeout = 50 * time.Millisecond
	commitTimeout     = 50 * time.Millisecond  // how soon followers learn of a commit when no entry follows; hashicorp/raft's default
	lockTimeout       = 300 * time.Millisecond // wait for the file lock of a coordinator that is shutting down
)

// standaloneAddress is the placeholder address of a coordinator without peers.
const standaloneAddress = "alone"

// Open locks and opens a coordinator's directory and starts answering status requests. The coordinator takes part in
// Raft only after Bootstrap and Start.
func Open(cfg Config) (*Replica, error) {
	if cfg.Name == "" || len(cfg.Name) > coordinator.MaxCoordinator {
		return nil, fmt.Errorf("a coordinator of a group needs a name of 1 to %d letters", coordinator.MaxCoordinator)
	}
	if err := os.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, err
	}
	var err error
	store := cfg.Env.Store
	if store == nil {
		store, err = openStorage(cfg)
	}
	if err != nil {
		return nil, err
	}
	r := &Replica{cfg: cfg, store: store, fsm: &fsm{machine: new(coordinator.Machine)}, started: make(chan struct{})}
	if err := r.open(); err != nil {
		return nil, errors.Join(err, store.Close())
	}
	return r, nil
}

func (r *Replica) standalone() bool { return len(r.cfg.Peers) < 2 }

// open loads the coordinator's ID and last known configuration, and listens for peers.
func (r *Replica) open() (err error) {
	logs := logWriter{r.cfg.Log}
	if r.snapshots, err = raft.NewFileSnapshotStore(r.cfg.Dir, snapshotsKept, logs); err != nil {
		return err
	}
	if r.known, err = r.loadConfiguration(); err != nil {
		return err
	}
	if r.id, err = r.loadID(); err != nil {
		return err
	}
	if r.standalone() {
		_, r.transport = raft.NewInmemTransport(standaloneAddress)
		return nil
	}
	sockets := r.cfg.Env.Sockets
	if sockets == nil {
		sockets = tcpSockets{r.cfg.TLS}
	}
	r.network = &network{sockets: sockets, id: r.id, advertise: r.address(r.cfg.Name), status: r.status, log: r.cfg.Log}
	if err := listen(r.cfg.Listen, r.network); err != nil {
		return err
	}
	r.transport = newPeerTransport(r)
	return nil
}

// address returns a peer's address, or "" if there is no such peer.
func (r *Replica) address(name string) string {
	for _, p := range r.cfg.Peers {
		if p.Name == name {
			return p.Addr
		}
	}
	return ""
}

// ID returns this coordinator's Raft ID: its name, followed by its disk's incarnation unless it is standalone.
func (r *Replica) ID() string { return r.id }

// Start starts Raft, so that the coordinator votes and may be elected. In a group, call Bootstrap first.
func (r *Replica) Start() (err error) {
	conf := r.config()
	if r.standalone() {
		blank, err := r.blank()
		if err == nil && blank {
			err = r.createGroup(raft.Server{ID: raft.ServerID(r.id), Address: standaloneAddress})
		}
		if err != nil {
			return fmt.Errorf("start in %s: %w", r.cfg.Dir, err)
		}
	}
	if r.raft, err = raft.NewRaft(conf, r.fsm, r.store, r.store, r.snapshots, r.transport); err != nil {
		return fmt.Errorf("start in %s: %w", r.cfg.Dir, err)
	}
	close(r.started)
	if r.network != nil {
		r.network.serving.Store(true)
	}
	return nil
}

func (r *Replica) config() *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(r.id)
	conf.LogOutput, conf.LogLevel = logWriter{r.cfg.Log}, "INFO"
	conf.HeartbeatTimeout, conf.CommitTimeout = r.cfg.Timeout, commitTimeout
	if r.standalone() { // there is no peer to wait for
		conf.HeartbeatTimeout, conf.CommitTimeout = standaloneTimeout, standaloneTimeout/10
	}
	conf.ElectionTimeout, conf.LeaderLeaseTimeout = conf.HeartbeatTimeout, conf.HeartbeatTimeout
	conf.SnapshotThreshold, conf.TrailingLogs = snapshotEvery, trailingLogs
	conf.MaxAppendEntries = maxAppendEntries
	if r.cfg.Env.Tune != nil {
		r.cfg.Env.Tune(conf)
	}
	return conf
}

// createGroup writes the initial configuration of a new group to disk.
func (r *Replica) createGroup(servers ...raft.Server) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	group := raft.Configuration{Servers: servers}
	if err := raft.BootstrapCluster(r.config(), r.store, r.store, r.snapshots, r.transport, group); err != nil {
		return err
	}
	r.known = group
	return nil
}

// Propose replicates a command and returns its result once a majority has persisted it. The error wraps ErrNotLeader or
// ErrUnknown, or is ctx's error, in which case the outcome is also unknown.
func (r *Replica) Propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	done := make(chan raft.ApplyFuture, 1)
	go func() { // ends when the command completes or the replica closes
		future := r.raft.Apply(coordinator.EncodeCommand(cmd), 0)
		_ = future.Error()
		done <- future
	}()
	select {
	case <-ctx.Done():
		return coordinator.Result{}, ctx.Err()
	case future := <-done:
		if err := future.Error(); err != nil {
			return coordinator.Result{}, r.translateError(err)
		}
		return future.Response().(coordinator.Result), nil
	}
}

// translateError converts a Raft error to ErrNotLeader or ErrUnknown.
func (r *Replica) translateError(err error) error {
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		if addr := r.Leader(); addr != "" {
			return fmt.Errorf("%w: %s is", coordinator.ErrNotLeader, addr)
		}
		return fmt.Errorf("%w, and no leader is known: try again", coordinator.ErrNotLeader)
	}
	return fmt.Errorf("%w: %w", coordinator.ErrUnknown, err)
}

// View calls f with the local state machine, which f must not modify or retain. It is up to date on a leader once Lead
// has returned, and may be stale on a follower.
func (r *Replica) View(f func(*coordinator.Machine)) {
	r.fsm.mu.Lock()
	defer r.fsm.mu.Unlock()
	f(r.fsm.machine)
}

// Leadership returns a channel that receives true when this coordinator gains leadership and false when it loses it.
func (r *Replica) Leadership() <-chan bool { return r.raft.LeaderCh() }

// Lead waits until a new leader has applied all earlier entries, and returns its term for use in Tick.
func (r *Replica) Lead() (term uint64, err error) {
	if err := r.raft.Barrier(0).Error(); err != nil {
		return 0, r.translateError(err)
	}
	r.catchUp.finish()
	return r.raft.CurrentTerm(), nil
}

// Leader returns the leader's address, or "" if it is unknown.
func (r *Replica) Leader() string {
	addr, _ := r.raft.LeaderWithID()
	return string(addr)
}

// Close shuts the replica down and waits for it to stop. The coordinator remains a member and can be reopened.
func (r *Replica) Close() error {
	var errs []error
	select {
	case <-r.started:
		errs = append(errs, awaitFuture(r.raft.Shutdown(), shutdownTimeout))
	default:
	}
	if n, ok := r.transport.(io.Closer); ok {
		errs = append(errs, n.Close())
	}
	if err := errors.Join(append(errs, r.store.Close())...); err != nil {
		return fmt.Errorf("close: %w", err)
	}
	return nil
}

// shutdownTimeout bounds the wait for Raft to shut down. hashicorp/raft 1.7.3 receives a snapshot without a deadline, so a
// sender that stalls would block Close.
const shutdownTimeout = 5 * time.Second

// awaitFuture returns a future's error, or nil if it does not complete within the timeout.
func awaitFuture(f raft.Future, most time.Duration) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-time.After(most):
		return nil
	}
}

// fsm adapts the state machine to raft.FSM.
type fsm struct {
	lastCommand atomic.Uint64 // the index of the last command that Apply has finished

	mu      sync.Mutex // guards machine
	machine *coordinator.Machine
}

// Apply panics on a command that this version cannot decode: a replica that skipped it would diverge.
func (f *fsm) Apply(l *raft.Log) any {
	cmd, err := coordinator.DecodeCommand(l.Data)
	if err != nil {
		panic(fmt.Sprintf("%v (command %d of the log)", err, l.Index))
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	result := f.machine.Apply(cmd)
	f.lastCommand.Store(l.Index)
	return result
}

func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return fsmSnapshot(f.machine.Encode()), nil
}

func (f *fsm) Restore(from io.ReadCloser) error {
	defer from.Close()
	b, err := io.ReadAll(from)
	if err != nil {
		return fmt.Errorf("read a snapshot: %w", err)
	}
	m, err := coordinator.Decode(b)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.machine = m
	return nil
}

// fsmSnapshot is an encoded state machine.
type fsmSnapshot []byte

func (s fsmSnapshot) Persist(to raft.SnapshotSink) error {
	if _, err := to.Write(s); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (s fsmSnapshot) Release() {}

// logWriter forwards Raft's log lines to a logger at debug level.
type logWriter struct{ log *slog.Logger }

func (w logWriter) Write(line []byte) (int, error) {
	w.log.Debug("raft", "line", strings.TrimSpace(string(line)))
	return len(line), nil
}
