package chain

import (
	"encoding/binary"
	"time"

	"github.com/drey-sampler/drey/pkg/engine"
)

// pace is the number of ticks a call makes, at most most, so that it takes about the given time.
type pace struct {
	ticks, most int32
	longest     time.Duration
}

const (
	mostTicks  = 1 << 20
	tickGrowth = 8 // at most, from one call to the next

	// longestCall bounds a call of WebAssembly: it cannot be preempted, so that a longer one would hold up every goroutine that waits
	// for the garbage collector.
	longestCall = time.Millisecond

	// longestKeeperCall bounds a call of an engine that runs beside Go: long beside what it costs to ask how far the chains are, some
	// thread switches, and short to whoever waits for the run to stop.
	longestKeeperCall = 20 * time.Millisecond
)

// newPace returns the pace of a session's first call.
func newPace(s engine.Session) pace {
	p := pace{1, mostTicks, longestCall}
	if _, beside := s.(engine.Keeper); beside {
		p.longest = longestKeeperCall
	}
	return p
}

// measure sets the number of ticks from the time of a call; early says that it returned before they were spent.
func (p *pace) measure(d time.Duration, early bool) {
	if early && d < p.longest {
		return
	}
	next := float64(p.ticks) * float64(p.longest) / float64(max(d, 1))
	p.ticks = int32(max(1, min(next, float64(p.ticks)*tickGrowth, float64(p.most))))
}

// Parameters of the run program: what the host tells it.
const (
	controlSeed  = 4
	controlChain = 5 // index of the chain
)

// control is what the host tells the run program.
type control struct {
	words [4][4]byte
	last  [4]uint32 // that were put
	valid bool
}

// put sets ticks, until, every and phase, those that have changed.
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
