package chain

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// laneCounters mirrors the session's counters of all lanes after a call.
type laneCounters struct {
	l                                                             *layout
	draws, rows, running, leapfrogs, divergences, stepSizes, zero []byte
	losses, steps                                                 []byte // for a fit
	all                                                           []counter
}

func (n *laneCounters) init(p *Program) {
	n.l = p.layout
	l := n.l
	n.all = []counter{{l.draw, &n.draws}, {l.row, &n.rows}, {l.running, &n.running}, {l.leapfrogs, &n.leapfrogs}, {l.divergences, &n.divergences}}
	if l.stepSize >= 0 {
		n.all = append(n.all, counter{l.stepSize, &n.stepSizes})
	}
	if l.loss >= 0 {
		n.all = append(n.all, counter{l.loss, &n.losses}, counter{l.steps, &n.steps})
	}
	for _, b := range n.all {
		*b.bytes = make([]byte, p.lanes()*n.l.size(b.param))
	}
	n.zero = make([]byte, len(n.rows))
}

// counter is one counter of all lanes.
type counter struct {
	param int
	bytes *[]byte
}

func (n *laneCounters) get(s engine.Session, l *layout) error {
	for _, c := range n.all {
		if err := s.Get(c.param, *c.bytes); err != nil {
			return err
		}
	}
	return nil
}

// set copies the counters from the chains' saved states.
func (n *laneCounters) set(chains []*Chain, width int) {
	for _, k := range n.all {
		for lane := range width {
			from := first(chains)
			if lane < len(chains) && chains[lane] != nil {
				from = chains[lane]
			}
			scatterLane(*k.bytes, from.part(k.param), lane, width, n.l.params[k.param].DType.Size())
		}
	}
}

// idle stops empty lanes from drawing, by setting their draw index to the maximum.
func (n *laneCounters) idle(s engine.Session, l *layout, chains []*Chain) error {
	for lane := range len(n.running) {
		if lane >= len(chains) || chains[lane] == nil {
			binary.LittleEndian.PutUint32(n.draws[4*lane:], math.MaxUint32)
			n.running[lane] = 0
		}
	}
	return errors.Join(s.Put(kernels.ControlInputs+l.draw, n.draws), s.Put(kernels.ControlInputs+l.running, n.running))
}

// resetRows marks the buffers of all lanes as empty.
func (n *laneCounters) resetRows(s engine.Session, l *layout) error {
	clear(n.rows)
	return s.Put(kernels.ControlInputs+l.row, n.zero)
}

func (n *laneCounters) draw(lane int) uint32    { return binary.LittleEndian.Uint32(n.draws[4*lane:]) }
func (n *laneCounters) row(lane int) int        { return int(binary.LittleEndian.Uint32(n.rows[4*lane:])) }
func (n *laneCounters) isRunning(lane int) bool { return n.running[lane] != 0 }
func (n *laneCounters) count(b []byte, i int) int64 {
	return int64(binary.LittleEndian.Uint64(b[8*i:]))
}

// maxRows returns the largest number of buffered draws in any lane.
func (n *laneCounters) maxRows() int {
	most := 0
	for lane := range len(n.running) {
		most = max(most, n.row(lane))
	}
	return most
}

// publish updates the status of a lane's chain.
func (n *laneCounters) publish(lane int, c *Chain) {
	c.status.transitions.Store(int64(n.draw(lane)))
	c.status.leapfrogs.Store(n.count(n.leapfrogs, lane) - c.warmupLeapfrogs)
	c.setDivergences(n.count(n.divergences, lane))
	if n.losses != nil {
		d := n.l.params[n.l.loss].DType
		c.status.loss.Store(math.Float64bits(d.Float(n.losses[d.Size()*lane:])))
		c.status.steps.Store(integer(tensor.I32, n.steps[4*lane:]))
	}
	if n.stepSizes != nil {
		d := n.l.params[n.l.stepSize].DType
		c.status.setStepSize(d.Float(n.stepSizes[d.Size()*lane:]))
	}
}
