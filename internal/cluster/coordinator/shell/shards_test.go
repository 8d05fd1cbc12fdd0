package shell_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestSharers checks that live workers of one replay class share the passes over the rows, and that each one's holdings
// are shown for as long as it reports them.
func TestSharers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		synctest.Wait() // until the coordinator is serving
		for name, class := range map[transport.PartyID]string{"w1": "a", "w2": "b", "w3": "a"} {
			register := &transport.Register{Command: transport.Command{Party: name, Incarnation: 1}, Class: class, Slots: 3, Features: strings.Join(feature.Own(), ",")}
			if _, err := ask[*transport.Done](c, register); err != nil {
				t.Fatal(err)
			}
		}
		says := func(name transport.PartyID, held uint32) []transport.PartyID {
			t.Helper()
			reply, err := ask[*transport.SharerList](c, &transport.Sharers{Command: transport.Command{Party: name, Incarnation: 1, Sequence: 1}, Run: "r", Held: held, Of: 9, Rate: 2})
			if err != nil {
				t.Fatal(err)
			}
			var out []transport.PartyID
			for _, w := range reply.Workers {
				if w.Slots != 3 {
					t.Errorf("%s has %d slots, want 3", w.Worker, w.Slots)
				}
				out = append(out, w.Worker)
			}
			return out
		}
		holdings := func() []transport.HeldRows {
			t.Helper()
			reply, err := ask[*transport.HoldingList](c, &transport.Holdings{Command: c.next(), Run: "r"})
			if err != nil {
				t.Fatal(err)
			}
			return reply.Workers
		}
		if got := says("w1", 4); !slices.Equal(got, []transport.PartyID{"w1", "w3"}) {
			t.Errorf("%v share with w1, want w1 and w3", got)
		}
		if got := says("w2", 9); !slices.Equal(got, []transport.PartyID{"w2"}) {
			t.Errorf("%v share with w2, want it alone", got)
		}
		if got := holdings(); !slices.Equal(got, []transport.HeldRows{{Worker: "w1", Held: 4, Of: 9, Rate: 2}, {Worker: "w2", Held: 9, Of: 9, Rate: 2}}) {
			t.Errorf("workers have %v", got)
		}
		time.Sleep(transport.SilentTime + time.Second)
		if got := says("w3", 5); !slices.Equal(got, []transport.PartyID{"w3"}) {
			t.Errorf("%v share with w3 after a while in which it alone was heard", got)
		}
		if got := holdings(); len(got) != 1 {
			t.Errorf("workers have %v after a while in which one was heard", got)
		}
	})
}
