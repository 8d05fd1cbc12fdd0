package worker

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestBacklogInOrder checks that a freed slot goes to the longest waiter, not to the next caller, and that a waiter
// that leaves passes its turn on.
func TestBacklogInOrder(t *testing.T) {
	b := &backlog{free: 1}
	var poked [3]int
	var l [3]*lease
	for i := range l {
		l[i] = newLease(t.Context(), &transport.Grant{}, time.Now(), time.Hour, func() { poked[i]++ })
		defer l[i].expiry.Stop()
	}
	if !b.take(l[0]) || b.take(l[1]) || b.take(l[2]) || b.take(l[1]) {
		t.Fatal("the one place is not the first one's alone")
	}
	b.release(1)
	if b.take(l[0]) || b.take(l[2]) || poked != [3]int{0, 1, 0} {
		t.Fatalf("the second one is passed over: poked %v", poked)
	}
	b.leave(l[1])
	if b.take(l[0]) || poked[2] != 1 || !b.take(l[2]) {
		t.Fatalf("the third one is passed over: poked %v", poked)
	}
	if b.release(1); !b.take(l[0]) || len(b.queue) > 0 || b.free != 0 {
		t.Errorf("%d wait, %d places are free", len(b.queue), b.free)
	}
}
