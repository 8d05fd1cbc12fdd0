package watchdog

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/engine"
)

// TestBusyMachine checks that a loop that gets a tenth of a CPU has ten times as long.
func TestBusyMachine(t *testing.T) {
	var elapsed time.Duration
	m := &monitor{
		Watchdog: &Watchdog{cfg: Config{Timeout: defaultTimeout}},
		cpuTime:  func() time.Duration { return time.Hour + elapsed/10 },
	}
	m.Hold()
	bound := cost.Bound{Finite: true, Limit: int64(cost.SourceLimit(0, 9))}
	for ; elapsed <= 10*defaultTimeout; elapsed += time.Second {
		e := ErrorIn(m.poll(&engine.Progress{Elapsed: elapsed, Loops: []engine.RunningLoop{{Bound: bound, Elapsed: elapsed}}}))
		if endless := e != nil && e.Endless; endless != (elapsed == 10*defaultTimeout) {
			t.Fatalf("after %v: %v", elapsed, e)
		}
	}
}
