package coordinator

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
)

// TestRemove checks that an active run is removed only by force, which ends its leases. Its clean-up stays pending
// until confirmed, its blocks have no owner, and its name is not reused. Snapshots keep this, with or without other
// runs.
func TestRemove(t *testing.T) {
	s := newScript(t, sampling(2, 20))
	s.ok(&Submit{"other", sampling(1, 10), 0})
	s.ok(&Tick{1, 0})
	s.worker("a", "wasm", 2)
	first := s.commit(0, 1, "")
	s.ok(first)
	s.want(&Remove{"q", true}, "not found")
	s.want(&Remove{"r", false}, "ended")
	s.want(&Remove{"r", true}, "ok; a loses 0/1: run ended; a loses 1/1: run ended; remove r")
	s.want(&Remove{"r", true}, "duplicate")
	s.want(&Submit{"r", sampling(2, 20), 0}, "ended")
	s.want(first, "ok; not found")
	s.ok(&Fail{Tenure{"other", 0, s.ok(&Acquire{Worker: "a", Incarnation: 1, Number: 9, Want: 1}).Grants[0].Epoch}, "NaN"})
	same := func() {
		t.Helper()
		text := s.m.Encode()
		again, err := Decode(text)
		if err != nil || !bytes.Equal(again.Encode(), text) || !reflect.DeepEqual(again.Removed(), s.m.Removed()) || !reflect.DeepEqual(again.Due(), s.m.Due()) {
			t.Fatalf("the snapshot is read as another: %v", err)
		}
	}
	same()
	if left := s.m.Leftovers("r"); len(left) != 1 || !slices.Contains(s.m.Due(), Action(RunRemoved{"r"})) {
		t.Errorf("left of the run is %q, due %v", left, s.m.Due())
	}
	s.ok(&Remove{"other", false})
	same()
	for _, id := range []RunID{"r", "other"} {
		s.ok(&Cleared{id})
		s.want(&Cleared{id}, "duplicate")
		same()
	}
	if got := s.m.Removed(); !slices.Equal(got, []RunID{"r", "other"}) || s.m.Leftovers("r") != nil || len(s.m.Due()) > 0 || len(s.m.Runs()) > 0 {
		t.Errorf("removed are %v, runs %v, due %v", got, s.m.Runs(), s.m.Due())
	}
}
