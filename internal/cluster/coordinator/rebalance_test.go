package coordinator

import (
	"fmt"
	"math/rand"
	"slices"
	"testing"
)

// TestBalance checks that when one worker time-slices all packs of a run, later workers get an equal number per slot,
// after which the assignment is stable.
func TestBalance(t *testing.T) {
	spec := sampling(6, 1000)
	spec.LateMillis = 60_000
	s := newSharing(t, spec)
	if s.join("a", 2, 64); s.held("a") != 6 {
		t.Errorf("a worker of two slots holds %d packs, want the 6 of the run that it began", s.held("a"))
	}
	for _, step := range []struct {
		comes      WorkerID
		slots      uint64
		a, b, c, d int
	}{{"b", 2, 3, 3, 0, 0}, {"c", 1, 2, 3, 1, 0}, {"d", 4, 2, 2, 1, 1}} {
		s.join(step.comes, step.slots, 64)
		for range 3 {
			for _, w := range []WorkerID{step.comes, "a", "b"} {
				s.ask(w)
			}
			if s.held("a") != step.a || s.held("b") != step.b || s.held("c") != step.c || s.held("d") != step.d {
				t.Fatalf("once %s has come the workers hold %d, %d, %d and %d packs, want %+v", step.comes, s.held("a"), s.held("b"), s.held("c"), s.held("d"), step)
			}
		}
	}
}

// TestPlacedOnce checks that each pack of a new run is leased once, in proportion to the slots, however often and in
// whatever order the workers ask and reach the barriers.
func TestPlacedOnce(t *testing.T) {
	for seed := range int64(200) {
		rng := rand.New(rand.NewSource(seed))
		s := newSharing(t, sampling(1, 10))
		s.ok(&Stop{Run: "r"})
		all := uint64(0)
		for i := range 1 + rng.Intn(16) {
			slots := 1 + uint64(rng.Intn(4))
			s.join(WorkerID(fmt.Sprint("w", i)), slots, 256)
			all += slots
		}
		spec := sampling(1+uint32(rng.Intn(130)), 30)
		spec.Warmup = []Step{{Draws: 5, Barrier: true}, {Draws: 5, Barrier: true}}
		s.submit("new", spec, Claim{Weight: 1})
		r := s.m.findRun("new")
		for r.status == Running {
			w := s.m.workers[rng.Intn(len(s.m.workers))]
			s.ask(w.id)
			if most := max(s.slots[w.id], (uint64(spec.Packs)*s.slots[w.id]+all-1)/all); uint64(len(w.held)) > most {
				t.Fatalf("seed %d: %d of %d slots have %d of %d packs", seed, s.slots[w.id], all, len(w.held), spec.Packs)
			}
			s.makeOn(w.id)
		}
		for i := range r.packs {
			if r.packs[i].epoch != 1 {
				t.Fatalf("seed %d: pack %d was leased %d times", seed, i, r.packs[i].epoch)
			}
		}
	}
}

// TestPacksGetIdleCores checks that packs which can use several cores are spread over the workers, but over no more than
// they can use.
func TestPacksGetIdleCores(t *testing.T) {
	for cores, want := range map[uint64][]int{1: {8, 0, 0, 0}, 2: {4, 4, 0, 0}, 8: {2, 2, 2, 2}} {
		s := newSharing(t, sampling(1, 10))
		s.ok(&Stop{Run: "r"})
		workers := []WorkerID{"a", "b", "c", "d"}
		for _, w := range workers {
			s.join(w, 8, 256)
		}
		s.submit("new", sampling(8, 1000), Claim{Weight: 1, Cores: cores})
		for i, w := range slices.Concat(workers, workers) {
			if s.ask(w); s.held(w) != want[i%4] {
				t.Errorf("packs of %d cores: %s holds %d, want %v", cores, w, s.held(w), want)
			}
		}
	}
}

// TestSlowWorkerRelieved checks that a worker that has waited long at a barrier takes packs from a slower one.
func TestSlowWorkerRelieved(t *testing.T) {
	spec := sampling(8, 1000)
	spec.Warmup, spec.LeaseMillis, spec.LateMillis = []Step{{Draws: 5, Barrier: true}}, 60_000, 60_000
	s := newSharing(t, spec)
	s.join("slow", 1, 64)
	s.join("fast", 1, 64)
	s.makeOn("fast")
	for now := uint64(0); now <= minIdleMillis; now += maxTickMillis {
		s.ok(&Tick{Term: 1, Total: now})
		if s.ask("fast"); s.held("fast") > 4 != (now == minIdleMillis) {
			t.Errorf("after %d ms it holds %d packs", now, s.held("fast"))
		}
	}
}

// TestLockstepDriverStays checks that rebalancing moves other packs than the one that drives a lockstep warmup, even if
// that was leased last.
func TestLockstepDriverStays(t *testing.T) {
	spec := sampling(2, 1000)
	spec.Warmup, spec.LateMillis = []Step{{Draws: 1, Barrier: true}}, 0
	s := newSharing(t, spec)
	s.join("a", 1, 64)
	held := s.m.findWorker("a").held
	held[0], held[1] = held[1], held[0]
	s.join("b", 8, 64)
	if leases := s.m.findRun("r").packs[0].leases; len(leases) != 1 || leases[0].worker != "a" || s.held("b") == 0 {
		t.Errorf("pack 0 has the leases %v, and the new worker holds %d packs", leases, s.held("b"))
	}
}
