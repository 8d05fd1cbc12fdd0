package shell

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/backup"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// peerState is how a coordinator treats the requests of the others.
type peerState int

const (
	peerUp peerState = iota
	peerDown
	peerPaused
)

// backupTrio is three coordinators' backups on one bus. The first leads.
type backupTrio struct {
	t      *testing.T
	shells []*Shell
	inputs transport.Objects
}

func newBackupTrio(t *testing.T, second, third peerState) *backupTrio {
	g := &backupTrio{t: t}
	server, err := memory.New(transport.DefaultLimits())
	g.must(err)
	bus := server.Connect()
	g.inputs = bus.Objects(transport.Inputs)
	names := []transport.PartyID{"a", "b", "c"}
	for i, state := range []peerState{peerUp, second, third} {
		disk, err := backup.Open(t.TempDir(), store.OS{})
		g.must(err)
		backups := &backupGroup{disk: disk, bus: bus, name: names[i], members: func() []transport.PartyID { return names }}
		s := &Shell{cfg: Config{Backups: disk}, backups: backups}
		g.shells = append(g.shells, s)
		if state != peerDown {
			sub, err := bus.Subscribe(t.Context(), transport.Filter{Channel: transport.Copies, Party: names[i]})
			g.must(err)
			go g.serve(t.Context(), sub, s, state)
		}
	}
	return g
}

func (g *backupTrio) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *backupTrio) serve(ctx context.Context, sub transport.Subscription, s *Shell, state peerState) {
	for q, err := sub.Next(ctx); err == nil; q, err = sub.Next(ctx) {
		if state == peerPaused {
			continue
		}
		m, failure := transport.Open(q.Envelope())
		if failure == nil {
			failure = s.ServeBackup(ctx, m)
		}
		_ = transport.Answer(ctx, q, &transport.Done{}, failure) // the leader may not have waited
	}
}

var programBytes = []byte("program")

func programObject() sizedObject {
	return sizedObject{transport.Inputs, transport.Object{Digest: transport.DigestOf(programBytes), Size: uint64(len(programBytes))}}
}

// holders returns the names of the coordinators that have the program on disk.
func (g *backupTrio) holders() (names string) {
	for _, s := range g.shells {
		if _, ok := s.backups.disk.Read(programObject().Digest); ok {
			names += string(s.backups.name)
		}
	}
	return names
}

// keep backs up the program on one coordinator, and leaves the bus without it.
func (g *backupTrio) keep(coordinator int) {
	name, err := g.shells[coordinator].backups.disk.Over(g.inputs).Put(g.t.Context(), programBytes)
	g.must(err)
	g.must(g.inputs.Delete(g.t.Context(), name))
}

// TestObjectsReachMajority checks that storing an object succeeds only with a majority, and waits for nobody else.
func TestObjectsReachMajority(t *testing.T) {
	for name, c := range map[string]struct {
		second, third peerState
		holders       string
		fails         bool
		takes         time.Duration
	}{
		"one down":   {second: peerDown, third: peerUp, holders: "ac"},
		"one paused": {second: peerUp, third: peerPaused, holders: "ab"},
		"both away":  {second: peerDown, third: peerPaused, holders: "a", fails: true, takes: peerTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, began := newBackupTrio(t, c.second, c.third), time.Now()
				_, err := g.shells[0].backups.objects(transport.Inputs).Put(t.Context(), programBytes)
				if c.fails != (err != nil) || (c.fails && transport.KindOf(err) != transport.Unavailable) {
					t.Errorf("error %v", err)
				}
				if g.holders() != c.holders || time.Since(began) != c.takes {
					t.Errorf("on %q after %v, want %q after %v", g.holders(), time.Since(began), c.holders, c.takes)
				}
			})
		})
	}
}

// TestReplicateAfterBusLoss checks that the leader's copy is enough to reach a majority.
func TestReplicateAfterBusLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newBackupTrio(t, peerUp, peerDown)
		g.keep(0)
		g.must(g.shells[0].backups.replicate(t.Context(), programObject()))
		if g.holders() != "ab" {
			t.Errorf("on %q", g.holders())
		}
	})
}

// TestUnreadableInputs checks when a run continues although a worker can't read its program. It must fail if waiting
// can't help.
func TestUnreadableInputs(t *testing.T) {
	for name, c := range map[string]struct {
		third            peerState
		holder           int // -1 for none
		continues, onBus bool
	}{
		"the leader has it":    {third: peerUp, holder: 0, continues: true},
		"a follower has it":    {third: peerPaused, holder: 1, continues: true, onBus: true},
		"one is down":          {third: peerDown, holder: -1, continues: true},
		"nobody has it at all": {third: peerUp, holder: -1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, x := newBackupTrio(t, peerUp, c.third), programObject()
				if c.holder >= 0 {
					g.keep(c.holder)
				}
				d := &leaseService{catalog: oneRunCatalog(), backups: g.shells[0].backups, unreadable: &unreadable{}, stalls: &stalls{}}
				release := &transport.Release{Leases: []transport.LeaseRef{{Run: "r"}}, Reason: "no object " + x.Digest.String()}
				continues := d.repairs(t.Context(), release)
				onBus := !transport.Lacks(t.Context(), g.inputs, x.Object)
				if continues != c.continues || onBus != c.onBus {
					t.Errorf("continues: %v; on the bus: %v", continues, onBus)
				}
			})
		})
	}
}

// oneRunCatalog returns a catalog with the run r of the program.
func oneRunCatalog() *catalog {
	m := new(coordinator.Machine)
	m.Apply(&coordinator.Submit{Run: "r", Spec: coordinator.Spec{Packs: 1, BlockDraws: 1, Draws: 1, LeaseMillis: 60_000, Manifest: []byte{1}}})
	run := &submission{submit: &transport.Submit{}, manifest: &transport.Manifest{Program: programObject().Object}}
	return &catalog{
		view:      func(f func(*coordinator.Machine)) { f(m) },
		manifests: map[transport.RunID]*submission{"r": run},
		decisions: map[transport.RunID][]*transport.Decision{},
	}
}

// TestReplacementGetsObjectsFromPeers checks that an empty disk gets an object that the bus has lost, and that it does not
// count as complete before.
func TestReplacementGetsObjectsFromPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newBackupTrio(t, peerUp, peerUp)
		g.keep(0)
		newcomer := g.shells[2]
		newcomer.catalog = oneRunCatalog()
		if newcomer.BackedUp(t.Context(), "r") {
			t.Error("an empty disk is complete")
		}
		r := &reconciler{catalog: newcomer.catalog, backups: newcomer.backups, unreadable: &unreadable{}, current: time.Now()}
		g.must(r.pass(t.Context()))
		if !newcomer.BackedUp(t.Context(), "r") || !strings.Contains(g.holders(), "c") {
			t.Errorf("after a pass the object is on %q", g.holders())
		}

		g.must(g.inputs.Delete(t.Context(), programObject().Digest))
		data, err := g.shells[1].backups.objects(transport.Inputs).Get(t.Context(), programObject().Digest, 100)
		if string(data) != string(programBytes) {
			t.Errorf("without a backup of its own, a coordinator reads %q, %v", data, err)
		}
	})
}
