package replica

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// TestCaughtUp: only entries that a follower accepts, and that end the leader's log, show that it is up to date.
func TestCaughtUp(t *testing.T) {
	leader := newScriptedLeader(t)
	if err := leader.follower.Start(); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		what               string
		previous, last     uint64
		ahead              int64
		accepted, caughtUp bool
	}{
		{"a heartbeat", 0, 0, 0, true, false},
		{"entries after a gap", maxAppendEntries, maxAppendEntries + 1, 0, false, false},
		{"a full request", 0, maxAppendEntries, 0, true, false},
		{"a short request before the end", maxAppendEntries, maxAppendEntries, 1, true, false},
		{"an empty request at the end", maxAppendEntries, maxAppendEntries, 0, true, true},
	} {
		leader.ahead = step.ahead
		accepted := leader.appends(step.previous, step.last, 2)
		if caughtUp := leader.follower.CaughtUp(); accepted != step.accepted || caughtUp != step.caughtUp {
			t.Errorf("%s: accepted %v, caught up %v", step.what, accepted, caughtUp)
		}
	}
}

// awaitCaughtUp fails unless the follower catches up.
func (l scriptedLeader) awaitCaughtUp() {
	l.t.Helper()
	for start := time.Now(); !l.follower.CaughtUp(); time.Sleep(time.Millisecond) {
		if time.Since(start) > patience {
			l.t.Fatal("the follower does not catch up")
		}
	}
}

// TestCaughtUpWaitsForStateMachine: a follower that has received a command is outdated until it has applied it.
func TestCaughtUpWaitsForStateMachine(t *testing.T) {
	leader := newScriptedLeader(t)
	leader.command = 3
	if err := leader.follower.Start(); err != nil {
		t.Fatal(err)
	}
	leader.follower.View(func(*coordinator.Machine) { // blocks the state machine
		if !leader.appends(0, 5, 2) {
			t.Fatal("the entries are refused")
		}
		if leader.follower.CaughtUp() {
			t.Error("caught up before the command is applied")
		}
	})
	leader.awaitCaughtUp()
}

// TestCaughtUpWaitsForCommit: a new leader's commit index may be behind its predecessor's, so the rest of its log may
// hold committed commands.
func TestCaughtUpWaitsForCommit(t *testing.T) {
	leader := newScriptedLeader(t)
	if err := leader.follower.Start(); err != nil {
		t.Fatal(err)
	}
	leader.ahead = -2
	if accepted := leader.appends(0, 5, 2); !accepted || leader.follower.CaughtUp() {
		t.Fatalf("accepted %v, caught up %v", accepted, leader.follower.CaughtUp())
	}
	if !leader.appends(5, 7, 2) {
		t.Fatal("the entries are refused")
	}
	leader.awaitCaughtUp() // although the newest entries are again uncommitted
}

// TestCaughtUpBySnapshot: a follower that a snapshot brings up to date has no command to apply.
func TestCaughtUpBySnapshot(t *testing.T) {
	leader := newScriptedLeader(t)
	if err := leader.follower.Start(); err != nil {
		t.Fatal(err)
	}
	leader.install(10)
	if !leader.appends(10, 10, 2) {
		t.Fatal("the empty request is refused")
	}
	leader.awaitCaughtUp()
}
