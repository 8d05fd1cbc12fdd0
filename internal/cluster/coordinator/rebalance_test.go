package coordinator

import "testing"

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
