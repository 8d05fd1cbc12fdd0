package cores_test

import (
	"bytes"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/cores"
)

// counter is a part that increments its own byte.
type counter int

func (c counter) Run(mem []byte) { mem[c]++ }

// TestHelpersOnlyForIdleCores checks that each part runs once, and that busy sessions leave fewer helpers.
func TestHelpersOnlyForIdleCores(t *testing.T) {
	parts := []cores.Part{counter(0), counter(1), counter(2), counter(3)}
	for _, c := range []struct{ sessions, limit, helpers int }{{1, 1, 0}, {1, 2, 1}, {2, 2, 0}, {3, 2, 0}, {2, 4, 2}, {1, 16, 3}} {
		for range c.sessions {
			cores.Enter()
		}
		mem := make([]byte, len(parts))
		for range 2 { // the helpers of the first call are free again
			if got := cores.Run(parts, mem, c.limit); got != c.helpers {
				t.Errorf("%d sessions on %d threads: %d helpers, want %d", c.sessions, c.limit, got, c.helpers)
			}
		}
		if !bytes.Equal(mem, []byte{2, 2, 2, 2}) {
			t.Errorf("%d sessions on %d threads: the parts ran %v times, want twice each", c.sessions, c.limit, mem)
		}
		if c.helpers == 0 && testing.AllocsPerRun(3, func() { cores.Run(parts, mem, c.limit) }) > 0 {
			t.Errorf("%d sessions on %d threads: Run allocates without helpers", c.sessions, c.limit)
		}
		for range c.sessions {
			cores.Leave()
		}
	}
}
