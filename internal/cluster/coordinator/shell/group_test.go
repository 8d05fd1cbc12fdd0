package shell_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/replica"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// patience is the timeout for events that must happen. It is not a timing assertion.
const patience = 120 * time.Second

// group is coordinators in one process, each with a directory of its own.
type group struct {
	t     *testing.T
	dir   string
	bus   *memory.Bus
	peers []replica.Peer
	log   *lines
	leads chan string // receives each new leader

	ends     map[string]func()
	replicas map[string]*replica.Replica
	client   transport.Transport
	command  uint64
}

func newGroup(t *testing.T) *group {
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	g := &group{
		t: t, dir: t.TempDir(), bus: bus, log: &lines{}, leads: make(chan string, 64), client: bus.Connect(),
		ends: map[string]func(){}, replicas: map[string]*replica.Replica{},
	}
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close() // close all at the end, so that no address is used twice
		g.peers = append(g.peers, replica.Peer{Name: fmt.Sprintf("c%d", i+1), Addr: l.Addr().String()})
	}
	t.Cleanup(func() {
		for _, end := range g.ends {
			end()
		}
		_ = g.client.Close()
	})
	return g
}

// path returns the directory of a run at a coordinator.
func (g *group) path(id string, run transport.RunID) string {
	return filepath.Join(g.dir, id, "runs", string(run))
}

// start starts coordinators, each from its disk if it has one. Those without one wait for each other.
func (g *group) start(names ...string) {
	g.t.Helper()
	var starting sync.WaitGroup
	for _, name := range names {
		r, err := replica.Open(replica.Config{
			Name: name, Dir: filepath.Join(g.dir, name, "raft"), Peers: g.peers, Listen: g.address(name), Timeout: 500 * time.Millisecond, Log: g.logger(name),
		})
		if err != nil {
			g.t.Fatal(err)
		}
		g.replicas[name] = r
		starting.Go(func() {
			if err := errors.Join(r.Bootstrap(g.t.Context()), r.Start()); err != nil {
				g.t.Error(err)
			}
		})
	}
	starting.Wait()
	for _, name := range names {
		g.follow(name, g.replicas[name])
	}
}

func (g *group) logger(name string) *slog.Logger {
	return slog.New(slog.NewTextHandler(g.log, nil)).With("coordinator", name)
}

// follow runs a coordinator until it is stopped.
func (g *group) follow(name string, r *replica.Replica) {
	g.t.Helper()
	id, log := transport.PartyID(r.ID()), g.logger(name)
	link := g.bus.Connect()
	s, err := sink.New(sink.Config{
		Path: func(run transport.RunID) string { return g.path(name, run) }, Files: store.Options{FS: shelltest.Unsynced{}}, Figures: true, Log: log,
		Group: &sink.Group{Name: id, Transport: link, Members: shell.Parties(r), CaughtUp: r.CaughtUp},
	})
	if err != nil {
		g.t.Fatal(err)
	}
	sh, err := shell.New(shell.Config{
		Name: id, Machine: r, Transport: link, Sink: s, Decide: shelltest.Decider{}.Decide, Membership: r,
		OnLead: func() { g.leads <- name }, Log: log,
	})
	if err != nil {
		g.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var follows sync.WaitGroup
	follows.Go(func() {
		if err := sh.Follow(ctx, r); err != nil {
			g.t.Error(err)
		}
	})
	g.ends[name] = func() {
		cancel()
		follows.Wait()
		if err := r.Close(); err != nil {
			g.t.Error(err)
		}
		_ = link.Close()
		delete(g.ends, name)
	}
}

// leader waits until a live coordinator leads.
func (g *group) leader() string {
	g.t.Helper()
	for {
		select {
		case id := <-g.leads:
			if g.ends[id] != nil {
				return id
			}
		case <-time.After(patience):
			g.t.Fatal("nobody leads")
		}
	}
}

func (g *group) next() transport.Command {
	g.command++
	return transport.Command{Party: "client", Incarnation: 1, Sequence: g.command}
}

// until waits until a run has reached the given point.
func (g *group) until(run transport.RunID, is func(*transport.RunStatus) bool) {
	g.t.Helper()
	for begin := time.Now(); time.Since(begin) < patience; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(g.t.Context(), 5*time.Second)
		s, err := transport.Ask[*transport.RunStatus](ctx, g.client, &transport.Status{Command: g.next(), Run: run})
		cancel()
		if err == nil && is(s) {
			return
		}
	}
	g.t.Fatalf("the run does not go on:\n%s", g.log.b.String())
}

// begin submits a run and starts two workers, which the returned function stops.
func (g *group) begin(m *transport.Manifest) (transport.RunID, func()) {
	g.t.Helper()
	text, err := transport.Encode(shelltest.About(m))
	if err != nil {
		g.t.Fatal(err)
	}
	p, err := transport.Pack(g.t.Context(), g.client.Objects(transport.Inputs), text)
	if err != nil {
		g.t.Fatal(err)
	}
	submitted, err := transport.Ask[*transport.Submitted](g.t.Context(), g.client, &transport.Submit{Command: g.next(), Manifest: p})
	if err != nil {
		g.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(g.t.Context())
	var workers sync.WaitGroup
	for i := range 2 {
		w := shelltest.NewWorker(g.bus.Connect(), shelltest.WorkerConfig{
			Name: transport.PartyID(fmt.Sprintf("w%d", i)), Incarnation: 1, Slots: 2, Block: 30 * time.Millisecond, Renew: 500 * time.Millisecond,
		})
		workers.Go(func() { w.Run(ctx) })
	}
	return submitted.Run, func() {
		cancel()
		workers.Wait()
	}
}

// address returns where a coordinator's Raft listens.
func (g *group) address(name string) string {
	for _, p := range g.peers {
		if p.Name == name {
			return p.Addr
		}
	}
	g.t.Fatalf("no coordinator %s", name)
	return ""
}

// check waits until every live coordinator has the whole run, and compares it with a fault-free run.
func (g *group) check(run transport.RunID, m *transport.Manifest) {
	g.t.Helper()
	g.until(run, func(s *transport.RunStatus) bool { return s.State == transport.Complete })
	e, err := shelltest.NewExpect(run, m, shelltest.Decider{}, m.Draws)
	if err != nil {
		g.t.Fatal(err)
	}
	for id := range g.ends {
		for begin := time.Now(); ; time.Sleep(20 * time.Millisecond) {
			if r, err := store.ReadRun(g.path(id, run)); err == nil && r.State == store.Done {
				break
			}
			if time.Since(begin) > patience {
				g.t.Fatalf("the run's directory of %s does not say that it is done\n%s", id, g.log.b.String())
			}
		}
		ledger := make([][]transport.Digest, m.Packs())
		g.replicas[id].View(func(machine *coordinator.Machine) {
			for p := range ledger {
				for _, d := range machine.Ledger(coordinator.RunID(run), uint32(p)) {
					ledger[p] = append(ledger[p], transport.Digest(d))
				}
			}
		})
		if err := e.Check(g.path(id, run), ledger, m.Draws); err != nil {
			g.t.Errorf("%s: %v", id, err)
		}
	}
}

// TestGroup kills the leader of three coordinators in warmup, restarts it, and kills the next leader in sampling. Each
// successor continues from the committed state, and in the end each of the three has all draws. Elections take real
// time.
func TestGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: elections take seconds")
	}
	g := newGroup(t)
	g.start("c1", "c2", "c3")
	leader := g.leader()
	m := smallRun()
	m.Draws, m.Lease = 400, 4000
	run, end := g.begin(m)
	defer end()
	for _, blocks := range []uint64{1, 10} {
		g.until(run, func(s *transport.RunStatus) bool { return s.Leases[0].Committed >= blocks })
		g.ends[leader]()
		dead := leader
		leader = g.leader()
		g.start(dead)
	}
	g.check(run, m)
}

// TestLostCoordinator loses the leader and its disk in mid-run, and another takes over. The lost one restarts, replaces
// its former self and fetches the earlier draws. Then another member is lost permanently. In the end all survivors have
// all draws.
func TestLostCoordinator(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: elections take seconds")
	}
	g := newGroup(t)
	g.start("c1", "c2", "c3")
	lost := g.leader()
	m := smallRun()
	m.Draws, m.Lease = 600, 4000
	run, end := g.begin(m)
	defer end()
	g.until(run, func(s *transport.RunStatus) bool { return s.Leases[0].Committed >= 8 })
	old := g.replicas[lost].ID()
	g.ends[lost]()
	if err := os.RemoveAll(filepath.Join(g.dir, lost)); err != nil {
		t.Fatal(err)
	}
	leader := g.leader()
	g.start(lost)
	back := g.replicas[lost].ID()
	for begin := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		_, err := transport.Ask[*transport.Done](ctx, g.client, &transport.Join{Command: transport.Command{Party: transport.PartyID(back)}, Address: g.address(lost)})
		cancel()
		if err == nil {
			break
		}
		if time.Since(begin) > patience {
			t.Fatal(err)
		}
	}
	if members := g.replicas[leader].Members(); len(members) != 3 || slices.Contains(members, old) || !slices.Contains(members, back) {
		t.Errorf("members: %v", members)
	}
	g.until(run, func(s *transport.RunStatus) bool { return s.State != transport.Complete })
	for _, p := range g.peers {
		if p.Name != lost && p.Name != leader {
			g.ends[p.Name]()
		}
	}
	g.check(run, m)
}
