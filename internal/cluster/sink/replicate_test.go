package sink_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// decided is a fake of a group's committed state: a ledger that accepts, from anyone, every block that follows its
// predecessor.
type decided struct {
	noRuns bool // the group has no run yet

	mu       sync.Mutex // guards the fields below
	manifest *transport.Manifest
	lineages [][]transport.Digest
	ending   sink.Ending
}

const run transport.RunID = "run"

func (d *decided) Runs() []transport.RunID {
	if d.noRuns {
		return nil
	}
	return []transport.RunID{run}
}

func (d *decided) Manifest(context.Context, transport.RunID) (*transport.Manifest, error) {
	return d.manifest, nil
}

func (d *decided) Ledger(transport.RunID) (store.Ledger, sink.Ending, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := store.Ledger{Draws: d.manifest.Draws, Heads: make([]store.Head, len(d.lineages))}
	for p, l := range d.lineages {
		if n := len(l); n > 0 {
			out.Heads[p] = store.Head{Blocks: uint64(n), Digest: l[n-1]}
		}
	}
	return out, d.ending, nil
}

func (d *decided) LastDecision(context.Context, transport.RunID) ([]byte, error) { return nil, nil }

func (d *decided) WarmupModes(context.Context, transport.RunID) []store.WarmupMode { return nil }

func (d *decided) Lineage(_ transport.RunID, pack transport.PackID, from uint64) []transport.Digest {
	d.mu.Lock()
	defer d.mu.Unlock()
	l := d.lineages[pack]
	return slices.Clone(l[min(from, uint64(len(l))):])
}

func (d *decided) Commit(_ context.Context, entries []transport.LedgerEntry) ([]transport.Verdict, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []transport.Verdict
	for i := range entries {
		e := &entries[i]
		switch l := d.lineages[e.Lease.Pack]; {
		case e.Index < uint64(len(l)) && l[e.Index] == e.Digest:
			out = append(out, transport.Entered)
		case e.Index < uint64(len(l)):
			out = append(out, transport.Forked)
		case e.Index > uint64(len(l)):
			out = append(out, transport.Wait)
		default:
			d.lineages[e.Lease.Pack] = append(l, e.Digest)
			out = append(out, transport.Entered)
		}
	}
	return out, nil
}

func (d *decided) committed() (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, l := range d.lineages {
		n += len(l)
	}
	return n
}

func (d *decided) end() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ending.State = store.Done
}

// trio is three coordinators in virtual time.
type trio struct {
	backups backups
	t       *testing.T
	*decided
	dir    string
	bus    *memory.Bus
	log    bytes.Buffer
	logger *slog.Logger // to log, of all three: one handler keeps their lines apart
	blocks []*transport.Block
	voters func() []transport.PartyID
	behind atomic.Bool                                   // the coordinators have not heard from a leader yet
	link   func(transport.Transport) transport.Transport // wraps a coordinator's connection; nil leaves it unchanged
}

// newTrio returns a trio with a run of the given number of draws and block size.
func newTrio(t *testing.T, block uint32, draws uint64) *trio {
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	m := shelltest.NewManifest(4, 2)
	m.Warmup = []transport.Step{{Draws: 3}}
	m.Block, m.Draws = block, draws
	m = shelltest.About(m)
	g := &trio{t: t, bus: bus, dir: t.TempDir(), decided: &decided{manifest: m, lineages: make([][]transport.Digest, m.Packs())}}
	g.voters = func() []transport.PartyID { return []transport.PartyID{"a", "b", "c"} }
	g.logger = slog.New(slog.NewTextHandler(&g.log, nil))
	link := bus.Connect()
	for p := range m.Packs() {
		g.blocks = append(g.blocks, lineage(t, m, transport.PackID(p), link.Objects(transport.Results))...)
	}
	return g
}

// lineage returns the blocks of a pack.
func lineage(t *testing.T, m *transport.Manifest, pack transport.PackID, objects transport.Objects) []*transport.Block {
	t.Helper()
	var out []*transport.Block
	var previous transport.Digest
	for k := uint64(0); k == 0 || (k-1)*uint64(m.Block) < m.Draws; k++ {
		c := shelltest.Forged(m, pack, k)
		text, err := transport.Encode(c)
		if err != nil {
			t.Fatal(err)
		}
		b := &transport.Block{Lease: transport.LeaseRef{Run: run, Pack: pack, Epoch: 1}, Worker: "w", Index: k, Previous: previous, Leapfrogs: 7, Divergences: 1}
		if b.Content, err = transport.Pack(t.Context(), objects, text); err != nil {
			t.Fatal(err)
		}
		b.Digest = transport.BlockDigest(run, pack, k, previous, b.Content.Digest)
		previous = b.Digest
		out = append(out, b)
	}
	return out
}

// open returns the sink of a coordinator, from its disk where it has one.
func (g *trio) open(name transport.PartyID) *sink.Sink {
	g.t.Helper()
	link := g.bus.Connect()
	if g.link != nil {
		link = g.link(link)
	}
	s, err := sink.New(sink.Config{
		Figures: true,
		Path:    func(transport.RunID) string { return g.path(name) }, Log: g.logger.With("coordinator", string(name)),
		Inputs: g.bus.Connect().Objects(transport.Inputs),
		Group:  &sink.Group{Name: name, Transport: link, Members: g.voters, CaughtUp: func() bool { return !g.behind.Load() }},
	})
	if err != nil {
		g.t.Fatal(err)
	}
	return s
}

func (g *trio) path(name transport.PartyID) string { return filepath.Join(g.dir, string(name)) }

// run runs a part of a sink; the returned function stops it.
func (g *trio) run(part func(ctx context.Context) error) func() {
	ctx, cancel := context.WithCancel(g.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- part(ctx) }()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			g.t.Error(err)
		}
	}
}

// keep has a coordinator replicate the group's blocks; the returned function stops it.
func (g *trio) keep(s *sink.Sink) func() {
	end := g.run(func(ctx context.Context) error { return s.Replicate(ctx, g, &g.backups) })
	return func() {
		end()
		if err := s.Close(); err != nil {
			g.t.Error(err)
		}
	}
}

// publish publishes some blocks as their worker does.
func (g *trio) publish(blocks []*transport.Block) {
	g.t.Helper()
	link := g.bus.Connect()
	defer link.Close()
	for _, b := range blocks {
		if err := transport.Send(g.t.Context(), link, b); err != nil {
			g.t.Fatal(err)
		}
	}
}

// check compares what coordinators have on their disks with what was published.
func (g *trio) check(names ...transport.PartyID) {
	g.t.Helper()
	for _, name := range names {
		r, err := store.Open(g.path(name))
		if err != nil {
			g.t.Errorf("%s: %v\n%s", name, err, g.log.String())
			continue
		}
		if state := r.Run().State; state != store.Done {
			g.t.Errorf("%s: the run is %s", name, state)
		}
		for _, b := range g.blocks {
			got, err := r.Block(int(b.Lease.Pack), int(b.Index))
			want := shelltest.Forged(g.manifest, b.Lease.Pack, b.Index)
			if err != nil || got.Digest != b.Digest || got.Leapfrogs != b.Leapfrogs || got.Divergences != b.Divergences || len(got.Columns) != len(want.Columns) {
				g.t.Fatalf("%s: block %d of pack %d: %+v, %v", name, b.Index, b.Lease.Pack, got, err)
			}
			for i := range want.Columns {
				if !bytes.Equal(got.Columns[i], want.Columns[i].Data) {
					g.t.Errorf("%s: block %d of pack %d has other draws in column %d", name, b.Index, b.Lease.Pack, i)
				}
			}
		}
		if err := r.Close(); err != nil {
			g.t.Error(err)
		}
	}
}

// TestCopies checks that a block counts once two of three coordinators have it. One that joins later, with half of the
// run or nothing, fetches the rest, and each ends up with a full copy, also after restarts. In the second round the
// contents are stored as objects.
func TestCopies(t *testing.T) {
	for _, block := range []uint32{5, 8000} { // those of the second are longer than a message
		t.Run(fmt.Sprintf("block=%d", block), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newTrio(t, block, map[uint32]uint64{5: 40, 8000: 24000}[block])
				a, b, c := g.open("a"), g.open("b"), g.open("c")
				defer g.keep(a)()
				defer g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })()
				half := len(g.blocks) / 2
				g.publish(g.blocks[:half])
				time.Sleep(time.Minute)
				if n := g.committed(); n > 0 {
					t.Fatalf("%d blocks count that one coordinator of three has", n)
				}
				end := g.keep(b)
				time.Sleep(10 * time.Second)
				if n := g.committed(); n != half {
					t.Fatalf("%d blocks count, of %d that two of three coordinators have\n%s", n, half, g.log.String())
				}
				end()
				g.publish(g.blocks[half:])
				time.Sleep(10 * time.Second)
				if n := g.committed(); n != half {
					t.Fatalf("%d blocks count, %d of them at one coordinator alone", n, n-half)
				}
				defer g.keep(c)()
				time.Sleep(10 * time.Second)
				if n := g.committed(); n != len(g.blocks) {
					t.Fatalf("%d blocks count, of %d that two of three coordinators have\n%s", n, len(g.blocks), g.log.String())
				}
				g.end()
				defer g.keep(g.open("b"))()
				time.Sleep(2 * time.Minute)
				g.check("a", "b", "c")
			})
		})
	}
}

// TestForgedCopy checks that a copy that does not match the ledger is rejected, and that another coordinator is asked.
func TestForgedCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		forger := g.bus.Connect()
		requests, err := forger.Subscribe(t.Context(), transport.Filter{Channel: transport.Copies, Party: "b"})
		if err != nil {
			t.Fatal(err)
		}
		var asked atomic.Int64
		defer g.run(func(ctx context.Context) error {
			for {
				r, err := requests.Next(ctx)
				if err != nil {
					return nil
				}
				m, err := transport.Open(r.Envelope())
				if err != nil {
					return err
				}
				fetch, ok := m.(*transport.Fetch)
				if !ok {
					continue
				}
				asked.Add(1)
				b := *g.blocks[0]
				b.Lease.Pack, b.Index, b.Previous = fetch.Wants[0].Pack, fetch.Wants[0].From, transport.Digest{1}
				b.Digest = transport.BlockDigest(run, b.Lease.Pack, b.Index, b.Previous, b.Content.Digest)
				if err := transport.Answer(ctx, r, &transport.Fetched{Blocks: []transport.Block{b}}, nil); err != nil {
					return err
				}
			}
		})()
		a, c := g.open("a"), g.open("c")
		end := g.keep(c)
		serve := g.run(func(ctx context.Context) error { return c.Serve(ctx, g.bus.Connect(), g) })
		endA := g.keep(a)
		g.publish(g.blocks)
		time.Sleep(10 * time.Second)
		endA()
		serve()
		if err := os.RemoveAll(g.path("a")); err != nil {
			t.Fatal(err)
		}
		g.end()
		defer end()
		defer g.keep(g.open("a"))()
		time.Sleep(time.Minute)
		if asked.Load() == 0 || g.committed() != len(g.blocks) {
			t.Fatalf("the forger was asked %d times; %d blocks count", asked.Load(), g.committed())
		}
		g.check("a", "c")
	})
}

// TestAllIsHere checks that a coordinator that lost its disk reports having all draws only once it has them and
// their runs' objects.
func TestAllIsHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		a, c := g.open("a"), g.open("c")
		endA, endC := g.keep(a), g.keep(c)
		serve := g.run(func(ctx context.Context) error { return c.Serve(ctx, g.bus.Connect(), g) })
		g.publish(g.blocks)
		time.Sleep(10 * time.Second)
		g.end()
		time.Sleep(10 * time.Second)
		serve()
		endA()
		endC()
		if err := os.RemoveAll(g.path("a")); err != nil {
			t.Fatal(err)
		}
		g.log.Reset()
		defer g.keep(g.open("a"))()
		time.Sleep(10 * time.Second)
		said := func() bool {
			synctest.Wait() // the coordinators may be writing to the log
			return strings.Contains(g.log.String(), `msg="all draws replicated" coordinator=a runs=1`)
		}
		if said() {
			t.Fatalf("nobody is there to have given it the draws:\n%s", g.log.String())
		}
		g.backups.incomplete.Store(true)
		defer g.keep(g.open("c"))()
		time.Sleep(time.Minute)
		if said() {
			t.Fatalf("it still lacks the run's objects:\n%s", g.log.String())
		}
		g.backups.incomplete.Store(false)
		time.Sleep(10 * time.Second)
		if !said() {
			t.Errorf("it does not say that it has all draws:\n%s", g.log.String())
		}
		g.check("a")
	})
}

func (d *decided) Refused(context.Context, *transport.Block, error) {}

// commitUnstoredBlock adds a block to the ledger that no coordinator has.
func (g *trio) commitUnstoredBlock() {
	g.t.Helper()
	b := g.blocks[0]
	if _, err := g.Commit(g.t.Context(), []transport.LedgerEntry{{Lease: b.Lease, Digest: b.Digest}}); err != nil {
		g.t.Error(err)
	}
}

// checkNotReplicated fails if a coordinator has reported all draws replicated. They must have stopped.
func (g *trio) checkNotReplicated() {
	g.t.Helper()
	if strings.Contains(g.log.String(), "all draws replicated") {
		g.t.Errorf("the block is missing, but the log says:\n%s", &g.log)
	}
}

// TestNewVoterLacksBlock checks that a coordinator that learns of a block just before its promotion does not report all
// draws replicated without it. An operator would then discard what may be the only copy.
func TestNewVoterLacksBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 10)
		all := g.voters()
		g.voters = func() []transport.PartyID {
			if g.committed() == 0 {
				return all[1:]
			}
			return all
		}
		stop := g.keep(g.open("a"))
		time.Sleep(1500 * time.Millisecond)
		g.commitUnstoredBlock()
		time.Sleep(time.Minute)
		stop()
		g.checkNotReplicated()
	})
}

// TestOldDiskLacksBlock checks the same for a coordinator that returns with an old disk, which lists it as a voter and
// has all draws of its outdated ledger.
func TestOldDiskLacksBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 10)
		g.behind.Store(true)
		stop := g.keep(g.open("a"))
		time.Sleep(10 * time.Second)
		g.commitUnstoredBlock()
		g.behind.Store(false)
		time.Sleep(time.Minute)
		stop()
		g.checkNotReplicated()
	})
}

// TestOldDiskLacksExtension: the old disk's ledger shows a run as finished, which has been extended since. The coordinator
// may be unable to open the run when it first checks it again.
func TestOldDiskLacksExtension(t *testing.T) {
	for name, locked := range map[string]time.Duration{"unlocked": 0, "locked": 5 * time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := newTrio(t, 5, 10)
				g.behind.Store(true)
				g.end()
				stop := g.keep(g.open("a"))
				time.Sleep(10500 * time.Millisecond)
				lock, err := store.OpenBlocks(g.path("a"), int(g.manifest.Packs()), store.Options{})
				if err != nil {
					t.Fatal(err)
				}
				g.mu.Lock()
				g.ending = sink.Ending{}
				g.mu.Unlock()
				g.commitUnstoredBlock()
				g.behind.Store(false)
				time.Sleep(locked)
				if err := lock.Close(); err != nil {
					t.Error(err)
				}
				time.Sleep(2 * time.Minute)
				stop()
				g.checkNotReplicated()
			})
		})
	}
}

// TestNoRunsAreReplicated: an operator who replaces a disk waits for the message, also in a group without runs.
func TestNoRunsAreReplicated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 10)
		g.noRuns = true
		stop := g.keep(g.open("a"))
		time.Sleep(10 * time.Second)
		stop()
		if !strings.Contains(g.log.String(), `msg="all draws replicated" coordinator=a runs=0`) {
			t.Errorf("it does not report all draws replicated:\n%s", &g.log)
		}
	})
}

// backups stands for a coordinator's objects, which the sink only asks about.
type backups struct {
	sink.Backups
	incomplete atomic.Bool
}

func (b *backups) BackedUp(context.Context, transport.RunID) bool { return !b.incomplete.Load() }
