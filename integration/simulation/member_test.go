package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	groupSize       = 3
	electionTimeout = 2 * time.Second // the daemon's default
)

var peers = []replica.Peer{{Name: "c0", Addr: "host0"}, {Name: "c1", Addr: "host1"}, {Name: "c2", Addr: "host2"}}

// disk is what a coordinator keeps across crashes.
type disk struct {
	dir  string
	raft *raft.InmemStore

	term       atomic.Uint64 // of the entry that was last stored
	joined     atomic.Bool   // its coordinator has logged that it joined
	lacksDraws atomic.Bool   // it replaces another, and its coordinator has not logged that it has all draws
}

func (c *cluster) newDisk() *disk {
	dir, err := os.MkdirTemp(c.dir, "")
	must(err)
	return &disk{dir: dir, raft: raft.NewInmemStore()}
}

func (d *disk) path(run transport.RunID) string { return filepath.Join(d.dir, string(run)) }

// runMember runs a coordinator of a group until it crashes, in the order of package daemon. No schedule gives it a
// reason to exit with an error.
func (c *cluster) runMember(p *process) {
	self := peers[p.index]
	log := slog.New(logReader{c.log.With("coordinator", self.Name).Handler(), p})
	check := func(err error) {
		if err != nil && p.ctx.Err() == nil {
			c.fail(fmt.Errorf("coordinator %d exits: %w", p.index, err))
		}
	}
	r, err := replica.Open(replica.Config{
		Name: self.Name, Dir: p.disk.dir, Peers: peers, Timeout: electionTimeout, Log: log,
		Env: replica.Environment{Sockets: sockets{c, p}, Store: raftStore{p.disk.raft, c, p}, Tune: c.tune},
	})
	must(err)
	defer func() { must(r.Close()) }()
	if err := r.Bootstrap(p.ctx); err != nil {
		check(err)
		return
	}
	must(r.Start())
	p.replica.Store(r)
	id := transport.PartyID(r.ID())
	cfg := shell.Config{Name: id, Machine: audited{r, p.disk, &c.history}, Membership: r, OnLead: func() { c.elected(p) }, Log: log}
	sh := c.newShell(p, cfg, &sink.Group{Name: id, Transport: p.network, Members: shell.Parties(r), CaughtUp: r.CaughtUp})
	c.running.Go(func() { check(shell.Join(p.ctx, p.network, r, r.ID(), self.Addr, log)) })
	check(sh.Follow(p.ctx, r))
	p.replica.Store(nil)
	time.Sleep(time.Millisecond) // Raft never answers a command that is committed but not applied when it shuts down
}

// tune makes an idle group cheaper. For half of the seeds it compacts the log so often that coordinators catch up from
// snapshots.
func (c *cluster) tune(conf *raft.Config) {
	conf.CommitTimeout = 500 * time.Millisecond
	conf.NoLegacyTelemetry = true
	if !*verbose {
		conf.LogLevel = "OFF"
	}
	if c.seed&2 != 0 {
		conf.SnapshotInterval = 2 * time.Second
		conf.SnapshotThreshold = 32
		conf.TrailingLogs = 8
	}
}

// logReader watches a coordinator's log for the two lines that the manual tells operators to wait for.
type logReader struct {
	slog.Handler
	process *process
}

func (l logReader) Enabled(_ context.Context, level slog.Level) bool {
	return *verbose || level == slog.LevelInfo
}

func (l logReader) Handle(ctx context.Context, r slog.Record) error {
	if l.process.ctx.Err() != nil {
		return nil
	}
	switch r.Message {
	case "joined the group":
		l.process.disk.joined.Store(true)
	case "all draws replicated":
		l.process.disk.lacksDraws.Store(false)
	}
	return l.Handler.Handle(ctx, r)
}

// raftStore is a process's access to its Raft log. Faults strike before it stores a configuration.
type raftStore struct {
	*raft.InmemStore
	cluster *cluster
	process *process
}

func (s raftStore) StoreLogs(entries []*raft.Log) error {
	for _, e := range entries {
		if e.Type == raft.LogConfiguration && s.process.ctx.Err() == nil {
			s.cluster.step()
			s.cluster.beforeChange(s.process, e)
		}
	}
	if s.process.ctx.Err() != nil {
		return errDead
	}
	for _, e := range entries {
		s.process.disk.term.Store(e.Term)
		if err := s.cluster.history.check(e); err != nil {
			s.cluster.fail(err)
		}
	}
	return s.InmemStore.StoreLogs(entries)
}

func (s raftStore) Get(key []byte) ([]byte, error) {
	value, err := s.InmemStore.Get(key)
	if err != nil {
		return nil, raftboltdb.ErrKeyNotFound
	}
	return value, nil
}

func (raftStore) Close() error { return nil }

// history checks Raft's leader completeness: no later leader overwrites an acknowledged command.
type history struct {
	mu    sync.Mutex // guards the fields below
	index uint64     // entries up to this one are committed
	term  uint64     // none of them has a later term
}

func (h *history) check(e *raft.Log) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e.Index <= h.index && e.Term > h.term {
		return fmt.Errorf("committed entries are lost: term %d writes entry %d, but term %d committed %d", e.Term, e.Index, h.term, h.index)
	}
	return nil
}

// audited is a replica that adds its acknowledgements to a history.
type audited struct {
	*replica.Replica
	disk    *disk
	history *history
}

func (a audited) Propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	before, err := a.disk.raft.LastIndex()
	must(err)
	out, err := a.Replica.Propose(ctx, cmd)
	if err == nil {
		a.history.mu.Lock()
		defer a.history.mu.Unlock()
		a.history.index = max(a.history.index, before+1)
		a.history.term = max(a.history.term, a.disk.term.Load())
	}
	return out, err
}
