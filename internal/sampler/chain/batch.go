package chain

import (
	"encoding/binary"
	"math"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parameters of the transform program.
const (
	transformPositions = iota
	transformRows
	transformValues
)

// Batch holds consecutive draws of one chain. Its slices have room for at least Len draws.
type Batch struct {
	Chain  int
	Warmup bool
	First  int64 // index of the first draw among the kept draws of its phase
	Len    int

	Stats  [][]byte // per Program.Statistics, little-endian; NaN or 0 if the kernel lacks the statistic
	Values [][]byte // per Program.Sites, draw by draw, each row-major
}

// drawBuffers is a worker's memory for draws, both interleaved by lane as in the session and for a single lane. If the
// engine can snapshot results, a goroutine delivers them while the session computes the next ones.
type drawBuffers struct {
	positions []byte
	count     [4]byte
	stats     [][]byte // in the program's layout
	values    [][]byte // per site, and then the log Jacobians after deferJacobian
	sizes     []int    // element size per site
	batch     Batch    // one lane's draws
	chunkBuffers

	look       func(result int, buffer []byte) ([]byte, error) // reads a result of the session
	results    []int                                           // results of the run program that hold draws
	keeper     engine.Keeper
	deliveries []delivery // the delivery in progress
	busy       chan error // its outcome; nil if none is in progress
}

// delivery describes one lane's draws in the session's buffers.
type delivery struct {
	lane, chain, rows int
	warmup            bool
	first             int64
}

func (r *drawBuffers) init(p *Program, run engine.Session) {
	n, lanes, l := p.capacity, p.lanes(), p.layout
	b := &r.batch
	r.stats = make([][]byte, len(l.stats))
	for i, at := range l.stats {
		stat := make([]byte, n*p.statistics[i].Type.Size())
		if at >= 0 {
			r.stats[i], r.results = make([]byte, lanes*l.size(at)), append(r.results, at)
		} else if p.statistics[i].Type == scalar.F64 {
			for k := range n {
				binary.LittleEndian.PutUint64(stat[8*k:], math.Float64bits(math.NaN()))
			}
		}
		b.Stats = append(b.Stats, stat)
	}
	rows := p.transformRows()
	for i, s := range p.sites {
		size := tensor.ParseDType(s.DType).Size()
		all := make([]byte, lanes*rows*size*tensor.NumElements(s.Shape))
		r.values, r.sizes, b.Values = append(r.values, all), append(r.sizes, size), append(b.Values, all)
		if lanes > 1 && p.chunk == 0 {
			b.Values[i] = make([]byte, len(all)/lanes)
		}
	}
	if p.defersJacobian() {
		r.values = append(r.values, make([]byte, lanes*rows*tensor.F64.Size()))
	}
	r.look = func(result int, buffer []byte) ([]byte, error) { return engine.Look(run, result, buffer) }
	r.keeper, _ = run.(engine.Keeper)
	if len(r.values) == 0 {
		return
	}
	r.results = append(r.results, l.positions)
	if p.chunk == 0 || r.keeper == nil {
		r.positions = make([]byte, lanes*l.size(l.positions))
	}
}

// drain delivers the buffered draws to the sink, lane by lane, and empties the buffers. Delivery may still be in
// progress when it returns: see awaitDelivery.
func (w *Worker) drain() error {
	if w.counters.maxRows() == 0 {
		return nil
	}
	if err := w.awaitDelivery(); err != nil {
		return err
	}
	r, most := &w.rows, w.counters.maxRows()
	w.planDelivery()
	if r.keeper == nil {
		if err := w.deliver(r.look, most); err != nil {
			return err
		}
		return w.counters.resetRows(w.run, w.p.layout)
	}
	if err := r.keeper.Keep(r.results); err != nil {
		return err
	}
	busy := make(chan error, 1)
	r.busy = busy
	kept := func(result int, buffer []byte) ([]byte, error) { return buffer, r.keeper.Kept(result, buffer) }
	go func() { busy <- Guard(func() error { return w.deliver(kept, most) }) }()
	return w.counters.resetRows(w.run, w.p.layout)
}

// awaitDelivery waits until all drained draws have reached the sink.
func (w *Worker) awaitDelivery() error {
	if w.rows.busy == nil {
		return nil
	}
	err := <-w.rows.busy
	w.rows.busy = nil
	return err
}

// planDelivery records what the buffers hold and advances the chains' draw counts.
func (w *Worker) planDelivery() {
	r := &w.rows
	r.deliveries = r.deliveries[:0]
	for lane, c := range w.members {
		if c == nil || w.counters.row(lane) == 0 {
			continue
		}
		h := delivery{lane: lane, chain: c.index, rows: w.counters.row(lane), warmup: !c.Warm()}
		kept := &c.kept
		if h.warmup {
			kept = &c.keptWarmup
		}
		h.first = *kept
		*kept += int64(h.rows)
		r.deliveries = append(r.deliveries, h)
	}
}

// deliver reads the first count rows of all lanes, and sends the planned deliveries to the sink.
func (w *Worker) deliver(look func(result int, buffer []byte) ([]byte, error), count int) error {
	if err := w.readStats(look); err != nil {
		return err
	}
	if w.p.chunk > 0 && len(w.rows.values) > 0 {
		return w.deliverChunks(look)
	}
	if err := w.readValues(look, count); err != nil {
		return err
	}
	b := &w.rows.batch
	for _, h := range w.rows.deliveries {
		b.Chain, b.Warmup, b.Len, b.First = h.chain, h.warmup, h.rows, h.first
		w.readLaneStats(b, h.lane)
		w.readLaneValues(b, h.lane)
		if err := w.sink.Append(b); err != nil {
			return err
		}
	}
	return nil
}

// readStats reads the statistics of all lanes.
func (w *Worker) readStats(look func(result int, buffer []byte) ([]byte, error)) (err error) {
	r := &w.rows
	for i, at := range w.p.layout.stats {
		if at < 0 {
			continue
		}
		if r.stats[i], err = look(at, r.stats[i]); err != nil {
			return err
		}
	}
	return nil
}

// readValues constrains the positions of the first count rows of all lanes.
func (w *Worker) readValues(look func(result int, buffer []byte) ([]byte, error), count int) (err error) {
	l, r := w.p.layout, &w.rows
	if len(r.values) == 0 {
		return nil
	}
	if r.positions, err = look(l.positions, r.positions); err != nil {
		return err
	}
	if err := r.transform(w.transform, transformPositions, r.positions, count); err != nil {
		return err
	}
	if w.p.defersJacobian() {
		subtractJacobians(r.stats[scalar.LogDensity], r.values[len(r.values)-1], count*w.lanes.width)
	}
	return nil
}

// readLaneStats extracts one lane's statistics from what readStats has read.
func (w *Worker) readLaneStats(b *Batch, lane int) {
	l, r, n := w.p.layout, &w.rows, w.lanes.width
	for i, at := range l.stats {
		if at < 0 {
			continue
		}
		switch has, wants := l.params[at].DType, w.p.statistics[i].Type; {
		case has != wants:
			widen(b.Stats[i][:b.Len*wants.Size()], r.stats[i][lane*has.Size():], n)
		case n == 1: // a single lane needs no copy
			b.Stats[i] = r.stats[i]
		default:
			gatherLane(b.Stats[i][:b.Len*has.Size()], r.stats[i], lane, n, has.Size())
		}
	}
}

// readLaneValues extracts one lane's values from what readValues has computed.
func (w *Worker) readLaneValues(b *Batch, lane int) {
	r, n := &w.rows, w.lanes.width
	if n == 1 {
		copy(b.Values, r.values)
		return
	}
	for i, v := range b.Values {
		gatherLane(v[:len(v)/w.p.capacity*b.Len], r.values[i], lane, n, r.sizes[i])
	}
}

// widen converts every step-th f32 element of raw to an f64 element of dst.
func widen(dst, raw []byte, step int) {
	for at := 0; at < len(dst); at += 8 {
		binary.LittleEndian.PutUint64(dst[at:], math.Float64bits(scalar.F32.Float(raw[at/2*step:])))
	}
}

// transform sets one parameter of the transform program, and maps count rows of unconstrained positions to site values.
func (r *drawBuffers) transform(s engine.Session, param int, data []byte, count int) error {
	if err := s.Put(param, data); err != nil {
		return err
	}
	binary.LittleEndian.PutUint32(r.count[:], uint32(count))
	if err := s.Put(transformRows, r.count[:]); err != nil {
		return err
	}
	if err := s.Run(); err != nil {
		return err
	}
	for i := range r.values {
		var err error
		if r.values[i], err = engine.Look(s, i, r.values[i]); err != nil {
			return err
		}
	}
	return nil
}
