package coordinator

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
)

// sharing is a script whose workers ask for packs as those of a cluster do.
type sharing struct {
	*script
	slots map[WorkerID]uint64
	want  map[WorkerID]uint32
	terms SchedulerInput
	asked map[WorkerID]uint64 // the order of the latest run when each last asked
}

func newSharing(t *testing.T, spec Spec) *sharing {
	s := &sharing{newScript(t, spec), map[WorkerID]uint64{}, map[WorkerID]uint32{}, SchedulerInput{Claims: map[RunID]Claim{"r": {Weight: 1}}}, map[WorkerID]uint64{}}
	s.terms.Awaited = func(run RunID, w WorkerID) bool { return s.asked[w] < s.m.findRun(run).order }
	s.terms.Slots = func(w WorkerID) uint64 { return s.slots[w] }
	return s
}

func (s *sharing) submit(run RunID, spec Spec, c Claim) {
	s.t.Helper()
	s.ok(&Submit{run, spec, 0})
	s.terms.Claims[run] = c
}

// join registers a worker, which asks for packs.
func (s *sharing) join(w WorkerID, slots uint64, want uint32) {
	s.t.Helper()
	s.slots[w], s.want[w] = slots, want
	s.ok(&Register{w, 1, "wasm", 0})
	s.ask(w)
}

// ask has a worker ask for packs once.
func (s *sharing) ask(w WorkerID) {
	s.t.Helper()
	s.n++
	s.asked[w] = s.m.order
	take, end := s.m.Schedule(&Acquire{w, 1, s.n, s.want[w], 0}, s.terms)
	for from, leases := range end {
		s.ok(&Release{from, leases})
	}
	before := s.held(w)
	if s.ok(&Assign{w, 1, s.n, take}); s.held(w) != before+len(take) {
		s.t.Errorf("%s gets %d of the packs %v", w, s.held(w)-before, take)
	}
}

func (s *sharing) held(w WorkerID) int {
	state, _ := s.m.Worker(w)
	return len(state.Held)
}

// of returns how many packs of a run a worker holds.
func (s *sharing) of(w WorkerID, run RunID) (n int) {
	state, _ := s.m.Worker(w)
	for _, t := range state.Held {
		if t.Run == run {
			n++
		}
	}
	return n
}

// leased returns the number of leases of a run.
func (s *sharing) leased(run RunID) int {
	p, _ := s.m.Progress(run)
	return p.Leases
}

// TestTurns checks that a later run gets its share of every worker at once, and that the earlier run loses no lease.
func TestTurns(t *testing.T) {
	s := newSharing(t, sampling(16, 1000))
	for _, w := range []WorkerID{"a", "b", "c", "d"} {
		s.join(w, 1, 64)
	}
	for range 4 {
		for _, w := range []WorkerID{"a", "b", "c", "d"} {
			s.ask(w)
		}
	}
	s.submit("short", sampling(4, 100), Claim{Weight: 1})
	for _, w := range []WorkerID{"a", "b", "c", "d"} {
		if s.ask(w); s.of(w, "short") != 1 || s.of(w, "r") != 4 {
			t.Errorf("%s has %d packs of the short run and %d of the long one", w, s.of(w, "short"), s.of(w, "r"))
		}
	}
	for run, want := range map[RunID]int{"r": 16, "short": 4} {
		if got := s.leased(run); got != want {
			t.Errorf("run %s has %d leases, want %d", run, got, want)
		}
	}
}

// TestSpareSlots checks that a spare slot goes to the run with the fewest leased packs relative to its share.
func TestSpareSlots(t *testing.T) {
	s := newSharing(t, sampling(20, 1000))
	s.submit("important", sampling(20, 1000), Claim{Weight: 3})
	s.join("a", 8, 8)
	if s.of("a", "r") != 2 || s.of("a", "important") != 6 {
		t.Errorf("of 8 slots runs with shares of 1 and 3 have %d and %d", s.of("a", "r"), s.of("a", "important"))
	}
}

// TestAccelerators checks that a worker with an accelerator holds one pack per run, since each needs device memory.
func TestAccelerators(t *testing.T) {
	s := newSharing(t, sampling(5, 1000))
	s.submit("later", sampling(5, 1000), Claim{Weight: 1})
	s.slots["gpu"], s.want["gpu"] = 1, 8
	s.ok(&Register{"gpu", 1, "xla:cuda 12 v1", 0})
	for range 3 {
		s.ask("gpu")
	}
	if s.of("gpu", "r") != 1 || s.of("gpu", "later") != 1 {
		t.Errorf("it has %d and %d packs", s.of("gpu", "r"), s.of("gpu", "later"))
	}
}

// make has every worker make a block of each pack it holds, then takes the decisions that are due.
func (s *sharing) make() { s.makeOn("") }

// makeOn is make for one worker, or for all if only is empty.
func (s *sharing) makeOn(only WorkerID) {
	s.t.Helper()
	for _, w := range s.m.Workers() {
		if only != "" && w.Worker != only {
			continue
		}
		for _, t := range w.Held {
			r := s.m.findRun(t.Run)
			if k := r.packs[t.Pack].head(); r.status == Running && k < r.limit() {
				b := Entry{t, k, r.prev(t.Pack, k), Digest{byte(t.Pack), byte(k), 1}, r.decisionsBefore(k), nil}
				if k < uint32(len(r.steps)) && r.steps[k].Barrier {
					b.Report = []byte{1}
				}
				if out := s.ok(&Commit{[]Entry{b}}); out.Blocks[0] != OK {
					s.t.Fatalf("block %d of pack %d of run %s: %s", k, t.Pack, t.Run, out.Blocks[0])
				}
			}
		}
	}
	for _, a := range s.m.Due() {
		due := a.(DecisionDue)
		d := &Decide{Run: due.Run, K: due.K, Inputs: due.Inputs}
		if due.Warmup {
			d.Payload = []byte{1}
		}
		s.ok(d)
	}
}

// bounded fails if runs hold more leases than their bound allows.
func (s *sharing) bounded() {
	s.t.Helper()
	leases := map[*Quota]uint64{}
	for run, c := range s.terms.Claims {
		for _, b := range c.Quotas {
			if leases[b] += uint64(s.leased(run)); leases[b] > b.Max {
				s.t.Fatalf("%s has %d leases, and may have %d", b.Name, leases[b], b.Max)
			}
		}
	}
}

// ended reports whether all runs are done.
func (s *sharing) ended() bool {
	return !slices.ContainsFunc(s.m.runs, func(r *run) bool { return r.status != Done })
}

// TestBounds checks that a user's runs never exceed their bound on leases, still pass barriers and finish, and leave
// room for others.
func TestBounds(t *testing.T) {
	spec := sampling(5, 30)
	spec.Warmup = []Step{{Draws: 5, Barrier: true}, {Draws: 5, Barrier: true}}
	s := newSharing(t, spec)
	ann, all := &Quota{"ann", 3}, &Quota{"all", 4}
	s.terms.Claims["r"] = Claim{Weight: 1, Quotas: []*Quota{ann, all}}
	s.submit("hers", spec, Claim{Weight: 1, Quotas: []*Quota{all, ann}})
	s.submit("his", spec, Claim{Weight: 1, Quotas: []*Quota{all}})
	for _, w := range []WorkerID{"a", "b", "c"} {
		s.join(w, 2, 64)
		s.bounded()
	}
	if s.leased("his") < 1 || s.leased("r")+s.leased("hers")+s.leased("his") != 4 {
		t.Errorf("the runs have %d, %d and %d leases", s.leased("r"), s.leased("hers"), s.leased("his"))
	}
	for round := 0; !s.ended(); round++ {
		if round == 200 {
			t.Fatal("the runs don't end")
		}
		s.make()
		for _, w := range []WorkerID{"c", "a", "b"} {
			s.ask(w)
			s.bounded()
		}
	}
}

// TestBoundIsShared checks that a second run gets its share of a user's exhausted bound at once, after which the
// assignment is stable.
func TestBoundIsShared(t *testing.T) {
	s := newSharing(t, sampling(8, 1000))
	ann := &Quota{"ann", 4}
	s.terms.Claims["r"] = Claim{Weight: 1, Quotas: []*Quota{ann}}
	s.join("a", 2, 64)
	s.join("b", 2, 64)
	s.submit("short", sampling(4, 100), Claim{Weight: 1, Quotas: []*Quota{ann}})
	for range 3 {
		s.ask("a")
		s.ask("b")
		s.bounded()
	}
	if s.leased("r") != 2 || s.leased("short") != 2 {
		t.Errorf("her runs have %d and %d leases", s.leased("r"), s.leased("short"))
	}
	s.submit("third", sampling(4, 100), Claim{Weight: 1, Quotas: []*Quota{ann}})
	ann.Max = 1 // no chain is stopped, and none begins
	for _, w := range []WorkerID{"a", "b"} {
		if s.ask(w); s.leased("r") != 2 || s.leased("short") != 2 || s.leased("third") != 0 {
			t.Errorf("her runs have %d, %d and %d leases", s.leased("r"), s.leased("short"), s.leased("third"))
		}
	}
}

// TestFair checks that as runs and workers come and go, no runnable pack waits while a worker has room, no run starves,
// bounds hold and all runs end.
func TestFair(t *testing.T) {
	for seed := range int64(300) {
		rng := rand.New(rand.NewSource(seed))
		t.Logf("seed %d", seed)
		s := newSharing(t, randomSpec(rng))
		ann := &Quota{"ann", 1 + uint64(rng.Intn(5))}
		for step := range 60 {
			switch n := rng.Intn(10); {
			case n == 0 && len(s.m.runs) < 5:
				c := Claim{Weight: 1 + uint64(rng.Intn(4))}
				if rng.Intn(2) == 0 {
					c.Quotas = []*Quota{ann}
				}
				s.submit(RunID(fmt.Sprint("run", step)), randomSpec(rng), c)
			case n == 1 && len(s.m.workers) < 5:
				s.join(WorkerID(fmt.Sprint("w", step)), 1+uint64(rng.Intn(3)), 40)
			case n == 2 && len(s.m.workers) > 1:
				w := s.m.workers[rng.Intn(len(s.m.workers))]
				s.m.Apply(&Release{w.id, slices.Clone(w.held)})
				s.m.Apply(&Drain{w.id})
			case n < 6:
				s.make()
			case len(s.m.workers) > 0:
				s.ask(s.m.workers[rng.Intn(len(s.m.workers))].id)
			}
			s.bounded()
		}
		s.join("last", 2, 40)
		for round := 0; !s.ended(); round++ {
			for range 3 {
				for _, w := range s.m.workers {
					s.ask(w.id)
				}
			}
			s.bounded()
			s.nobodyWaits(ann)
			if s.make(); round == 500 {
				t.Fatal("the runs don't end")
			}
		}
		if t.Failed() {
			return
		}
	}
}

// nobodyWaits fails if a runnable pack has no lease, given that the workers have room for all packs.
func (s *sharing) nobodyWaits(ann *Quota) {
	s.t.Helper()
	hers := 0
	for run, c := range s.terms.Claims {
		if len(c.Quotas) > 0 {
			hers += s.leased(run)
		}
	}
	for _, r := range s.m.runs {
		free := len(s.terms.Claims[r.id].Quotas) == 0 || uint64(hers) < ann.Max
		for i := range r.packs {
			if p := &r.packs[i]; free && r.status == Running && p.head() < r.limit() && len(p.leases) == 0 {
				s.t.Errorf("pack %d of run %s waits", i, r.id)
			}
		}
	}
}

func randomSpec(rng *rand.Rand) Spec {
	spec := sampling(1+uint32(rng.Intn(8)), uint64(10*rng.Intn(6)))
	for range rng.Intn(3) {
		spec.Warmup = append(spec.Warmup, Step{Draws: 1, Barrier: rng.Intn(2) == 0})
	}
	spec.CheckEvery = uint32(rng.Intn(2) * 3)
	return spec
}

// TestOneExchangeAtATime checks that a lease under a quota does not both move to another worker and give way to another
// pack, which would make two leases of one.
func TestOneExchangeAtATime(t *testing.T) {
	s := newSharing(t, sampling(2, 1000))
	s.terms.Claims["r"] = Claim{Weight: 1, Quotas: []*Quota{{"ann", 1}}}
	s.terms.Age = func(PackRef) uint64 { return 1e6 }
	s.join("a", 1, 64)
	s.make()
	ask := func(w WorkerID, pending ...PackRef) []PackRef {
		s.terms.Pending = pending
		take, _ := s.m.Schedule(&Acquire{w, 1, s.n + 1, 64, 0}, s.terms)
		return take
	}
	if free, moving := ask("a"), ask("a", PackRef{"r", 0}); len(free) != 1 || len(moving) != 0 {
		t.Errorf("the holder of pack 0 takes %v, and %v while that pack moves", free, moving)
	}
}
