package chain

import (
	"encoding/binary"
	"math"

	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parameters of the transform program.
const (
	transformPositions = iota
	transformRows
	transformValues
)

// Batch is draws of a chain, one after another. Its slices have Len elements or more.
type Batch struct {
	Chain  int
	Warmup bool
	First  int64 // number of the first one, counted from 0 in each phase, kept draws only
	Len    int

	Stats  [][]byte // of Program.Statistics: elements of their types, little-endian; NaN or 0 for what the kernel does not have
	Values [][]byte // a site of Program.Sites each: its elements, row-major, a draw after another
}

// rows is a worker's memory for draws: those of all lanes as the session has them, and of one lane. Where the engine can set results
// aside, a goroutine hands them over while the session makes the next ones.
type rows struct {
	positions []byte
	count     [4]byte
	stats     [][]byte // as the program has them
	values    [][]byte // of each site
	sizes     []int    // of their elements
	batch     Batch    // of a lane

	look    func(result int, buffer []byte) ([]byte, error) // at what the session has
	results []int                                           // of the run program, which hold draws
	keeper  engine.Keeper
	handed  []handed   // what is being handed over
	busy    chan error // its end; nil: nothing is on its way
}

// handed is the draws of a lane in the session's buffers.
type handed struct {
	lane, chain, rows int
	warmup            bool
	first             int64
}

func (r *rows) init(p *Program, run engine.Session) {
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
	for i, s := range p.sites {
		size := tensor.ParseDType(s.DType).Size()
		all := make([]byte, lanes*n*size*tensor.NumElements(s.Shape))
		r.values, r.sizes, b.Values = append(r.values, all), append(r.sizes, size), append(b.Values, all)
		if lanes > 1 {
			b.Values[i] = make([]byte, len(all)/lanes)
		}
	}
	if len(r.values) > 0 {
		r.positions, r.results = make([]byte, lanes*l.size(l.positions)), append(r.results, l.positions)
	}
	r.look = func(result int, buffer []byte) ([]byte, error) { return engine.Look(run, result, buffer) }
	r.keeper, _ = run.(engine.Keeper)
}

// drain hands the draws in the session's buffers to the sink, a lane after another, and empties the buffers. It may return
// before they are handed over; handOver waits for that.
func (w *Worker) drain() error {
	if w.counters.mostRows() == 0 {
		return nil
	}
	if err := w.handOver(); err != nil {
		return err
	}
	r, most := &w.rows, w.counters.mostRows()
	w.take()
	if r.keeper == nil {
		if err := w.read(r.look, most); err != nil {
			return err
		}
		return w.counters.empty(w.run, w.p.layout)
	}
	if err := r.keeper.Keep(r.results); err != nil {
		return err
	}
	busy := make(chan error, 1)
	r.busy = busy
	kept := func(result int, buffer []byte) ([]byte, error) { return buffer, r.keeper.Kept(result, buffer) }
	go func() { busy <- Guard(func() error { return w.read(kept, most) }) }()
	return w.counters.empty(w.run, w.p.layout)
}

// handOver waits until all draws that were drained are handed over.
func (w *Worker) handOver() error {
	if w.rows.busy == nil {
		return nil
	}
	err := <-w.rows.busy
	w.rows.busy = nil
	return err
}

// take notes what the buffers hold, and counts it.
func (w *Worker) take() {
	r := &w.rows
	r.handed = r.handed[:0]
	for lane, c := range w.members {
		if c == nil || w.counters.row(lane) == 0 {
			continue
		}
		h := handed{lane: lane, chain: c.index, rows: w.counters.row(lane), warmup: !c.Warm()}
		kept := &c.kept
		if h.warmup {
			kept = &c.keptWarmup
		}
		h.first = *kept
		*kept += int64(h.rows)
		r.handed = append(r.handed, h)
	}
}

// read reads the first rows of all lanes and hands to the sink what take has noted.
func (w *Worker) read(look func(result int, buffer []byte) ([]byte, error), count int) error {
	if err := w.readAll(look, count); err != nil {
		return err
	}
	b := &w.rows.batch
	for _, h := range w.rows.handed {
		b.Chain, b.Warmup, b.Len, b.First = h.chain, h.warmup, h.rows, h.first
		w.readLane(b, h.lane)
		if err := w.sink.Append(b); err != nil {
			return err
		}
	}
	return nil
}

// readAll reads the statistics and transforms the positions of the first rows of all lanes.
func (w *Worker) readAll(look func(result int, buffer []byte) ([]byte, error), count int) error {
	l, r := w.p.layout, &w.rows
	var err error
	for i, at := range l.stats {
		if at < 0 {
			continue
		}
		if r.stats[i], err = look(at, r.stats[i]); err != nil {
			return err
		}
	}
	if len(r.values) == 0 {
		return nil
	}
	if r.positions, err = look(l.positions, r.positions); err != nil {
		return err
	}
	return r.transform(w.transform, count)
}

// readLane takes the draws of a lane out of what readAll has read.
func (w *Worker) readLane(b *Batch, lane int) {
	l, r, n := w.p.layout, &w.rows, w.lanes.width
	for i, at := range l.stats {
		if at < 0 {
			continue
		}
		switch has, wants := l.params[at].DType, w.p.statistics[i].Type; {
		case has != wants:
			widen(b.Stats[i][:b.Len*wants.Size()], r.stats[i][lane*has.Size():], n)
		case n == 1: // its draws are all there are
			b.Stats[i] = r.stats[i]
		default:
			collect(b.Stats[i][:b.Len*has.Size()], r.stats[i], lane, n, has.Size())
		}
	}
	if n == 1 {
		copy(b.Values, r.values)
		return
	}
	for i, v := range b.Values {
		collect(v[:len(v)/w.p.capacity*b.Len], r.values[i], lane, n, r.sizes[i])
	}
}

// widen fills dst, of type f64, with every step-th element of others of type f32.
func widen(dst, raw []byte, step int) {
	for at := 0; at < len(dst); at += 8 {
		binary.LittleEndian.PutUint64(dst[at:], math.Float64bits(scalar.F32.Float(raw[at/2*step:])))
	}
}

// transform maps the first count of the positions to values of sites.
func (r *rows) transform(s engine.Session, count int) error {
	if err := s.Put(transformPositions, r.positions); err != nil {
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
