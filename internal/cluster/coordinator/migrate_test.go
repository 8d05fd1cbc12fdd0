package coordinator

import (
	"bytes"
	"reflect"
	"testing"
)

// TestMove checks that a run moves to another replay class only while it has no leases, once per command, and then
// belongs to that class alone. Snapshots keep its history, whether or not its program was compiled.
func TestMove(t *testing.T) {
	s := newScript(t, sampling(2, 20))
	s.ok(&Tick{1, 0})
	s.want(&Move{"q", 0, "old", "new", 0, 0}, "not found")
	s.want(&Move{"r", 0, "", "new", 0, 0}, "duplicate") // the first lease sets the run's class
	s.worker("a", "old", 1)
	move := &Move{"r", 0, "old", "new", 5, 10}
	s.want(move, "early")
	s.ok(s.commit(0, 1, ""))
	s.ok(&Release{"a", []Tenure{{"r", 0, 1}}})
	for _, bad := range []*Move{{"r", 0, "old", "", 0, 0}, {"r", 0, "old", "new", 2, 1}} {
		s.want(bad, "invalid")
	}
	s.ok(move)
	s.want(move, "duplicate")
	s.ok(&Register{"b", 1, "new", 0})
	if out := s.m.Apply(&Acquire{"a", 1, 2, 1, 0}); len(out.Grants) != 0 {
		t.Errorf("a worker of the former class has %v", out.Grants)
	}
	former := []PastClass{{"old", 5, 10}}
	for _, compiled := range []bool{false, true} {
		if compiled {
			s.ok(&Compiled{"r", 7})
		}
		text := s.m.Encode()
		again, err := Decode(text)
		if err != nil || !bytes.Equal(again.Encode(), text) {
			t.Fatalf("the snapshot is read as another: %v", err)
		}
		if state, _ := again.Run("r"); state.Class != "new" || !reflect.DeepEqual(again.PastClasses("r"), former) {
			t.Errorf("class %q, before that %v", state.Class, again.PastClasses("r"))
		}
	}
	s.ok(&Move{"r", 1, "new", "old", 20, 20}) // and back
	s.want(move, "duplicate")
	if out := s.m.Apply(&Acquire{"a", 1, 3, 1, 0}); len(out.Grants) != 1 {
		t.Errorf("the worker whose class it is again has %v", out.Grants)
	}
}
