package chain

import (
	"encoding/binary"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
)

// tickBudget adapts the number of ticks per call, up to most, so that a call takes about the time longest.
type tickBudget struct {
	ticks, most int32
	longest     time.Duration
}

const (
	maxTicks   = 1 << 20
	tickGrowth = 8 // maximum factor between consecutive calls

	// maxCallTime bounds a WebAssembly call. It cannot be preempted, so a longer one would stall every goroutine that
	// waits for the garbage collector.
	maxCallTime = time.Millisecond

	// maxAsyncCallTime bounds a call of an engine that runs on its own threads. It is long compared with the few thread
	// switches that a progress check costs, and short for someone waiting for the run to stop.
	maxAsyncCallTime = 20 * time.Millisecond
)

// newTickBudget returns the budget for a session's first call.
func newTickBudget(s engine.Session) tickBudget {
	p := tickBudget{1, maxTicks, maxCallTime}
	if _, beside := s.(engine.Keeper); beside {
		p.longest = maxAsyncCallTime
	}
	return p
}

// measure updates the budget from a call's duration. early says that the call returned before spending its ticks.
func (p *tickBudget) measure(d time.Duration, early bool) {
	if early && d < p.longest {
		return
	}
	next := float64(p.ticks) * float64(p.longest) / float64(max(d, 1))
	p.ticks = int32(max(1, min(next, float64(p.ticks)*tickGrowth, float64(p.most))))
}

// Indices of control parameters of the run program.
const (
	controlSeed  = 4
	controlChain = 5 // index of the chain
)

// control writes the kernels.Control inputs of the run program.
type control struct {
	words [4][4]byte
	last  [4]uint32 // the values last written
	valid bool
}

// put writes those of ticks, until, every and phase that have changed.
func (k *control) put(s engine.Session, ticks int32, until uint32, every, phase int32) error {
	for i, x := range [4]uint32{uint32(ticks), until, uint32(every), uint32(phase)} {
		if k.valid && k.last[i] == x {
			continue
		}
		binary.LittleEndian.PutUint32(k.words[i][:], x)
		if err := s.Put(i, k.words[i][:]); err != nil {
			return err
		}
		k.last[i] = x
	}
	k.valid = true
	return nil
}
