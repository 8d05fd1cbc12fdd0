package coordinator

import (
	"strings"
	"testing"
)

// TestBarrier: the next block waits for the decision, the decision for the last pack; the first decision is final.
func TestBarrier(t *testing.T) {
	spec := sampling(2, 20)
	spec.Warmup = []Step{{Draws: 5}, {Draws: 7, Barrier: true}, {Draws: 9, Barrier: true}}
	s := newScript(t, spec)
	s.worker("a", "wasm", 2)
	for pack := range uint32(2) {
		s.want(s.commit(pack, 1, "report"), "ok; invalid")
		s.ok(s.commit(pack, 1, ""))
	}
	s.want(s.commit(0, 1, ""), "ok; invalid")
	s.want(s.commit(0, 1, "report 0"), "ok; ok; block 0/1")
	s.want(s.commit(0, 1, "report"), "ok; early")
	s.want(&Decide{Run: "r", K: 1}, "early")
	s.want(s.commit(1, 1, "report 1"), "ok; ok; block 1/1; due 1 warmup=true")
	if got := s.m.Reports("r"); string(got[0])+string(got[1]) != "report 0report 1" {
		t.Errorf("the reports are %q", got)
	}
	due := s.m.Due()[0].(DecisionDue)
	decide := Decide{Run: "r", K: 1, Inputs: due.Inputs, Payload: []byte("ε")}
	with := func(f func(*Decide)) *Decide {
		d := decide
		f(&d)
		return &d
	}
	s.want(with(func(d *Decide) { d.Inputs[0]++ }), "forked")
	s.want(with(func(d *Decide) { d.K = 2 }), "early")
	s.want(with(func(d *Decide) { d.Stop = true }), "invalid")
	s.want(with(func(d *Decide) { d.Rest = []Step{{Draws: 1, Barrier: true}} }), "invalid")
	s.want(with(func(d *Decide) { d.Replan, d.Rest = true, []Step{{Draws: 0, Barrier: true}} }), "invalid")
	s.want(with(func(d *Decide) { d.Replan, d.Rest = true, make([]Step, MaxWarmup) }), "invalid")
	s.want(&decide, "ok; decided 1")
	s.want(with(func(d *Decide) { d.Payload = []byte("another") }), "duplicate")
	if got := s.m.Decisions("r"); len(got) != 1 || string(got[0].Payload) != "ε" {
		t.Errorf("the decisions are %v", got)
	}
}

// TestWarmupEndsEarly: a decision may replace the rest of warmup, and sampling follows.
func TestWarmupEndsEarly(t *testing.T) {
	spec := sampling(1, 20)
	spec.Warmup = []Step{{Draws: 5, Barrier: true}, {Draws: 7, Barrier: true}, {Draws: 9, Barrier: true}}
	s := newScript(t, spec)
	s.worker("a", "wasm", 1)
	s.want(s.commit(0, 1, "report"), "ok; ok; block 0/0; due 0 warmup=true")
	s.want(&Decide{Run: "r", K: 0, Inputs: s.m.Due()[0].(DecisionDue).Inputs, Replan: true, Rest: []Step{{Draws: 3}}}, "ok; decided 0")
	for k, want := range []string{"block 0/1", "block 0/2", "block 0/3; a loses 0/1: run ended; done 20"} {
		s.want(s.commit(0, 1, ""), "ok; ok; "+want)
		if got := s.m.Blocks("r"); got != 4 {
			t.Fatalf("after block %d, %d blocks count", k+1, got)
		}
	}
}

// TestStopRule checks that a decision is due when all packs have block k, even if some are ahead. If it stops the run,
// later blocks do not count until the run is extended.
func TestStopRule(t *testing.T) {
	spec := sampling(2, 95)
	spec.CheckEvery = 2
	s := newScript(t, spec)
	s.worker("a", "wasm", 2)
	for range 5 {
		s.ok(s.commit(0, 1, ""))
	}
	s.ok(s.commit(1, 1, ""))
	s.want(s.commit(1, 1, ""), "ok; ok; block 1/1; due 1 warmup=false")
	inputs := func() Digest { return s.m.Due()[0].(DecisionDue).Inputs }
	s.want(&Decide{Run: "r", K: 1, Inputs: inputs(), Replan: true}, "invalid")
	s.want(&Decide{Run: "r", K: 1, Inputs: inputs(), Payload: []byte{1}}, "invalid")
	s.want(&Decide{Run: "r", K: 1, Inputs: inputs()}, "ok; decided 1")
	s.ok(s.commit(1, 1, ""))
	s.ok(s.commit(1, 1, ""))
	s.want(&Decide{Run: "r", K: 3, Inputs: inputs(), Stop: true}, "ok; decided 3; running 40; a loses 0/1: run ended; a loses 1/1: run ended; done 40")
	s.want(&Decide{Run: "r", K: 3, Stop: false}, "duplicate")
	if got := len(s.m.Ledger("r", 0)); got != 5 || s.m.Blocks("r") != 4 {
		t.Errorf("pack 0 has %d blocks, of which %d count; want 5 and 4", got, s.m.Blocks("r"))
	}
	s.want(&Resume{CommandID{1}, "r", 0}, "ended")
	s.want(&Extend{CommandID{2}, "r", 55, 0}, "ok; running 55")
	s.want(&Extend{CommandID{2}, "r", 55, 0}, "duplicate")
	s.worker("a", "wasm", 2)
	s.ok(s.commit(0, 2, ""))
	s.ok(s.commit(1, 2, ""))
	s.want(s.commit(1, 2, ""), "ok; ok; block 1/5; a loses 0/2: run ended; a loses 1/2: run ended; done 55")
}

// TestExtensionMakesDraws checks that the stop rule is not evaluated on the draws that existed when a run was extended.
func TestExtensionMakesDraws(t *testing.T) {
	spec := sampling(1, 20)
	spec.CheckEvery = 2
	s := newScript(t, spec)
	s.worker("a", "wasm", 1)
	s.ok(s.commit(0, 1, ""))
	s.want(s.commit(0, 1, ""), "ok; ok; block 0/1; a loses 0/1: run ended; done 20")
	s.want(&Extend{CommandID{1}, "r", 60, 0}, "ok; running 60")
	s.worker("a", "wasm", 1)
	s.want(s.commit(0, 2, ""), "ok; ok; block 0/2")
	s.want(s.commit(0, 2, ""), "ok; ok; block 0/3; due 3 warmup=false")
}

// TestStopWaitsForNoRule checks that a stopped run's rule is not evaluated, even if that is due, until the run is
// resumed.
func TestStopWaitsForNoRule(t *testing.T) {
	spec := sampling(2, 95)
	spec.CheckEvery = 2
	s := newScript(t, spec)
	s.worker("a", "wasm", 2)
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(1, 1, ""))
	s.want(s.commit(1, 1, ""), "ok; ok; block 1/1; due 1 warmup=false")
	inputs := s.m.Due()[0].(DecisionDue).Inputs
	s.want(&Stop{CommandID{1}, "r", Following}, "ok; running 30")
	s.want(&Decide{Run: "r", K: 1, Inputs: inputs, Stop: true}, "early")
	if due := s.m.Due(); len(due) > 0 {
		t.Errorf("of a run that is stopped are due %v", due)
	}
	s.want(s.commit(1, 1, ""), "ok; ok; block 1/2; a loses 0/1: run ended; a loses 1/1: run ended; stopped 30")
	s.want(&Resume{CommandID{2}, "r", 0}, "ok; running 95; due 1 warmup=false")
	s.want(&Decide{Run: "r", K: 1, Inputs: inputs, Stop: true}, "ok; decided 1; running 20; done 20")
}

// TestStop checks that a run stops at once with the draws that all chains have, even if one chain is complete, and that
// resuming keeps the surplus draws and makes the rest.
func TestStop(t *testing.T) {
	for _, ahead := range []int{1, 3, 4} { // blocks of the first pack, of four
		s := newScript(t, sampling(2, 40))
		s.worker("a", "wasm", 2)
		for range ahead {
			s.ok(s.commit(0, 1, ""))
		}
		s.ok(s.commit(1, 1, ""))
		s.want(&Stop{CommandID{1}, "r", AtOnce}, "ok; running 10; a loses 0/1: run ended; a loses 1/1: run ended; stopped 10")
		s.want(s.commit(1, 1, ""), "ok; ended")
		if got := s.m.Blocks("r"); got != 1 {
			t.Errorf("%d blocks count, want 1", got)
		}
		s.want(&Resume{CommandID{2}, "r", 0}, "ok; running 40")
		s.worker("a", "wasm", 2)
		for range 4 - ahead {
			s.ok(s.commit(0, 2, ""))
		}
		epoch := s.m.runs[0].packs[1].epoch
		s.ok(s.commit(1, epoch, ""))
		s.ok(s.commit(1, epoch, ""))
		if s.ok(s.commit(1, epoch, "")); s.m.runs[0].status != Done {
			t.Errorf("the run is %s once all packs have four blocks", s.m.runs[0].status)
		}
	}
}

// TestStopWithAllDraws checks that stopping a run that has all its draws and is waiting for its rule ends it.
func TestStopWithAllDraws(t *testing.T) {
	spec := sampling(1, 30)
	spec.CheckEvery = 1
	s := newScript(t, spec)
	s.worker("a", "wasm", 1)
	for range 3 {
		s.ok(s.commit(0, 1, ""))
	}
	s.want(&Stop{CommandID{1}, "r", AtOnce}, "ok; running 30; a loses 0/1: run ended; stopped 30")
	s.want(&Resume{CommandID{2}, "r", 0}, "ok; running 30; due 0 warmup=false")
}

// TestStopWaitsForSlowPacks checks that a graceful stop waits until all chains have as many draws as the furthest one,
// and at least one block.
func TestStopWaitsForSlowPacks(t *testing.T) {
	s := newScript(t, sampling(2, 40))
	s.worker("a", "wasm", 2)
	s.want(&Stop{CommandID{7}, "r", Following}, "ok; running 10")
	s.want(&Resume{CommandID{8}, "r", 0}, "ok; running 40")
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(0, 1, ""))
	s.want(&Stop{CommandID{1}, "r", Following}, "ok; running 20")
	if p, _ := s.m.Progress("r"); !p.Stopping {
		t.Error("nobody is told that the run is stopping")
	}
	s.want(s.commit(0, 1, ""), "ok; ended")
	s.ok(s.commit(1, 1, ""))
	s.want(s.commit(1, 1, ""), "ok; ok; block 1/1; a loses 0/1: run ended; a loses 1/1: run ended; stopped 20")
	s.want(&Stop{CommandID{2}, "r", AtOnce}, "ended")
	s.want(&Resume{CommandID{3}, "r", 0}, "ok; running 40")
	s.want(&Stop{CommandID{1}, "r", AtOnce}, "duplicate")
	s.want(&Stop{CommandID{9}, "other", AtOnce}, "not found")
}

func TestStopInWarmup(t *testing.T) {
	for _, at := range []StopAt{Foremost, AtOnce} {
		spec := sampling(1, 20)
		spec.Warmup = []Step{{Draws: 5, Barrier: true}}
		s := newScript(t, spec)
		s.worker("a", "wasm", 1)
		s.want(&Stop{CommandID{1}, "r", at}, "ok; stopped 0; a loses 0/1: run ended")
		s.want(s.commit(0, 1, "report"), "ok; ended")
		s.want(&Resume{CommandID{2}, "r", 0}, "ok; running 20")
		s.worker("a", "wasm", 1)
		s.want(s.commit(0, 2, "report"), "ok; ok; block 0/0; due 0 warmup=true")
	}
}

// TestAllowance checks that a run stops, as if by its user, exactly when its time limit is used up, and that resuming
// grants a new one. Time spent waiting for workers does not count.
func TestAllowance(t *testing.T) {
	spec := sampling(2, 40)
	spec.LeaseMillis = 60_000
	s := &script{t, new(Machine), 0}
	s.ok(&Tick{1, 0})
	s.ok(&Submit{"r", spec, 1500})
	total := uint64(0)
	later := func(millis uint64) Command {
		total += millis
		return &Tick{1, total}
	}
	s.want(later(900), "ok")
	s.want(later(900), "ok")
	s.worker("a", "wasm", 2)
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(0, 1, ""))
	s.ok(s.commit(1, 1, ""))
	s.want(later(900), "ok")
	again, err := Decode(s.m.Encode())
	if err != nil {
		t.Fatal(err)
	}
	s.m = again
	s.want(later(599), "ok")
	s.want(later(1), "ok; running 10; a loses 0/1: run ended; a loses 1/1: run ended; stopped 10")
	s.want(later(900), "ok")
	over := func(want uint64) {
		t.Helper()
		if p, _ := s.m.Progress("r"); p.Over != want {
			t.Errorf("the run has had %d ms that it was allowed, want %d", p.Over, want)
		}
	}
	over(1500)
	s.want(&Extend{CommandID{1}, "r", 60, 800}, "ok; running 60")
	over(0)
	s.worker("a", "wasm", 2)
	s.want(&Extend{CommandID{2}, "r", 70, 0}, "ok; running 70")
	s.want(later(800), "ok; running 10; a loses 0/2: run ended; a loses 1/2: run ended; stopped 10")
	over(800)
	s.want(&Resume{CommandID{3}, "r", 0}, "ok; running 70")
	s.worker("a", "wasm", 2)
	s.want(later(1000), "ok")
	s.want(&Resume{CommandID{5}, "r", 10}, "ended")
	s.want(&Stop{CommandID{4}, "r", AtOnce}, "ok; running 10; a loses 0/3: run ended; a loses 1/3: run ended; stopped 10")
	over(0)
}

func TestFail(t *testing.T) {
	s := newScript(t, sampling(2, 20))
	s.worker("a", "wasm", 2)
	s.want(&Fail{Tenure{"r", 0, 9}, "NaN"}, "stale epoch")
	s.want(&Fail{Tenure{"r", 1, 1}, "density is NaN"}, "ok; a loses 0/1: run ended; a loses 1/1: run ended; failed 20")
	s.want(&Fail{Tenure{"r", 1, 1}, "density is NaN"}, "ended")
	if state, _ := s.m.Run("r"); state.Reason != "density is NaN" {
		t.Errorf("the run's reason is %q", state.Reason)
	}
	s.want(&Extend{CommandID{1}, "r", 10, 0}, "ended")
	s.want(&Resume{CommandID{2}, "r", 0}, "ok; running 20")
}

func TestSubmit(t *testing.T) {
	s := newScript(t, sampling(2, 20))
	s.want(&Submit{"r", sampling(2, 20), 0}, "duplicate")
	s.want(&Submit{"r", sampling(2, 21), 0}, "invalid")
	s.want(&Submit{"a.b", sampling(2, 20), 0}, "invalid")
	s.want(&Submit{"none", Spec{Packs: 1, BlockDraws: 1, LeaseMillis: 1}, 0}, "ok; running 0; done 0")
	for what, bad := range map[string]Spec{
		"number of packs":            {BlockDraws: 1, LeaseMillis: 1},
		"block's number of draws":    {Packs: 1, LeaseMillis: 1},
		"the lease duration in ms":   {Packs: 1, BlockDraws: 1},
		"number of sampling blocks":  {Packs: 1, BlockDraws: 1, LeaseMillis: 1, Draws: MaxDraws},
		"block 0 of warmup":          {Packs: 1, BlockDraws: 1, LeaseMillis: 1, Warmup: []Step{{}}},
		"length of the manifest":     {Packs: 1, BlockDraws: 1, LeaseMillis: 1, Manifest: make([]byte, MaxManifest+1)},
		"the number of replay class": {Packs: 1, BlockDraws: 1, LeaseMillis: 1, Classes: make([]string, MaxClasses+1)},
	} {
		if out := s.m.Apply(&Submit{"bad", bad, 0}); out.Code != Invalid || !strings.Contains(out.Reason, what) {
			t.Errorf("%s: %s %s", what, out.Code, out.Reason)
		}
	}
}

// TestGenesis: the chain of digests begins with the run, its spec and the pack.
func TestGenesis(t *testing.T) {
	spec, other := sampling(2, 20), sampling(2, 21)
	seen := []Digest{Genesis("r", &spec, 0), Genesis("r", &spec, 1), Genesis("s", &spec, 0), Genesis("r", &other, 0)}
	for i, a := range seen {
		for _, b := range seen[:i] {
			if a == b {
				t.Errorf("two of %v are equal", seen)
			}
		}
	}
}

// TestRuleKeepsPacksTogether checks that while a stop rule is pending no pack is leased or committed far past the block
// at which it is evaluated, so all packs reach that block even with fewer workers than packs. Each evaluation moves the
// limit on, finally to the last draw.
func TestRuleKeepsPacksTogether(t *testing.T) {
	spec := sampling(2, 1000) // blocks of ten draws
	spec.CheckEvery = 3
	s := newScript(t, spec)
	s.worker("a", "wasm", 1)
	wanted := func() uint64 {
		x, _ := s.m.Standing(Tenure{"r", 0, 1})
		return x.Draws
	}
	const first = 3 + aheadBlocks
	if got := wanted(); got != first*10 {
		t.Fatalf("%d draws are wanted at first, want %d", got, first*10)
	}
	for range first {
		s.ok(s.commit(0, 1, ""))
	}
	s.want(s.commit(0, 1, ""), "ok; early")
	s.ok(&Release{"a", []Tenure{{"r", 0, 1}}})
	if got := s.worker("a", "wasm", 1); len(got) != 1 || got[0].Pack != 1 {
		t.Fatalf("a worker that comes leases %v, want pack 1", got)
	}
	for range 2 {
		s.ok(s.commit(1, 1, ""))
	}
	s.want(s.commit(1, 1, ""), "ok; ok; block 1/2; due 2 warmup=false")
	s.ok(&Decide{Run: "r", K: 2, Inputs: s.m.Due()[0].(DecisionDue).Inputs})
	if got := wanted(); got != (first+3)*10 {
		t.Errorf("%d draws are wanted after the first evaluation, want %d", got, (first+3)*10)
	}
	s.ok(&Extend{CommandID{3}, "r", 2000, 0})
	s.m.findRun("r").decided = 198 // of 200 blocks
	if got := wanted(); got != 2000 {
		t.Errorf("%d draws are wanted at the end, want 2000", got)
	}
	s = newScript(t, sampling(2, 1000))
	s.worker("a", "wasm", 1)
	if got := wanted(); got != 1000 {
		t.Errorf("%d draws are wanted where there is no rule", got)
	}
}
