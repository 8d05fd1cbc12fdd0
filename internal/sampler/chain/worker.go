package chain

import (
	"errors"
	"math"
	"runtime"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// Worker holds what one thread needs to run packs of chains, one chain per lane. It is not safe for concurrent use.
//
// All lanes of a call are in the same warmup window, or all in sampling. A lane idles if it has reached the end of the
// window, its buffer is full, it has no chain, or its chain is ahead of the others after a restart.
type Worker struct {
	sessions
	p         *Program
	chains    []*Chain // the resident chains, one per lane
	members   []*Chain // those that the call advances; nil for one that is ahead
	lead      *Chain   // the first member
	lanes     interleaver
	ticks     tickBudget
	fillRate  fillRate
	control   control
	counters  laneCounters
	rows      drawBuffers
	responder responder
	fetches   fetcher
	sink      Sink
}

// NewWorker creates a thread's sessions and loads the data into them.
func (p *Program) NewWorker() (*Worker, error) { return p.NewWorkerOn(engine.AnyDevice) }

// NewWorkerOn is NewWorker on one of the engine's devices, as in engine.Placer.
func (p *Program) NewWorkerOn(device int) (*Worker, error) {
	w := &Worker{p: p, lanes: interleaver{width: p.lanes()}}
	if err := w.open(p, device); err != nil {
		return nil, err
	}
	w.ticks = newTickBudget(w.run)
	w.counters.init(p)
	w.rows.init(p, w.run)
	w.responder.init(p, p.lanes(), p.layout.runRequests())
	w.fetches.init(p)
	if err := w.run.Put(controlSeed, u64Bytes(p.cfg.Seed)); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

// Close frees the worker's resources.
func (w *Worker) Close() error {
	w.fetches.close()
	return w.sessions.Close()
}

// Advance runs a pack of up to max(1, Config.Batch) chains, initialising any that have not started, and sends their
// draws to the sink. It returns when they reach the goal, the slice ends or Goal.Stop says so. It also returns when the
// pack is Waiting at a barrier and, with Goal.Window, at the end of a window.
//
// Each chain's draws arrive in order, but different chains are interleaved arbitrarily. The sink may be called from
// another goroutine, which has finished when Advance returns. Afterwards the chains can be checkpointed, or continued
// by any worker. After an error they are unusable.
func (w *Worker) Advance(chains []*Chain, g Goal, sink Sink) (err error) {
	begin := time.Now()
	w.sink = sink
	defer func() { err = errors.Join(err, w.awaitDelivery()) }()
	if err := w.load(chains); err != nil {
		return err
	}
	now := begin
	for !w.done(g) {
		warm := w.lead.Warm()
		if err := w.call(g); err != nil {
			return err
		}
		last := now
		now = time.Now()
		w.addTime(warm, now.Sub(last))
		ended, err := w.afterCall(g)
		if err != nil {
			return err
		}
		if ended && g.Window && !warm || now.Sub(begin) >= g.Slice || g.Stop != nil && g.Stop() {
			break
		}
		runtime.Gosched()
	}
	if err := w.drain(); err != nil {
		return err
	}
	return w.save()
}

// add adds time to warmup or to sampling.
func (s *status) add(warm bool, d time.Duration) {
	if warm {
		s.sampleTime.Add(int64(d))
	} else {
		s.warmupTime.Add(int64(d))
	}
}

// addTime charges time to all members.
func (w *Worker) addTime(warm bool, d time.Duration) {
	for _, c := range w.members {
		if c != nil {
			c.status.add(warm, d)
		}
	}
}

// done reports whether all members have reached the goal.
func (w *Worker) done(g Goal) bool {
	until := w.p.until(w.lead, g)
	return g.reached(w.lead, until) && w.at(until)
}

// ended reports whether all members have reached their next stopping point.
func (w *Worker) ended(g Goal) bool { return w.at(w.p.until(w.lead, g)) }

// at reports whether all members have completed every transition before until.
func (w *Worker) at(until uint32) bool {
	for lane, c := range w.members {
		if c != nil && (w.counters.isRunning(lane) || w.counters.draw(lane) < until) {
			return false
		}
	}
	return true
}

// call runs the program for about tickBudget.longest, or until some lane's buffer is nearly full.
func (w *Worker) call(g Goal) error {
	phase, every := w.p.phase(w.lead)
	until := w.p.until(w.lead, g)
	before := w.counters.maxRows()
	ticks := w.ticks.ticks
	if !w.singleLane() {
		ticks = min(ticks, w.fillRate.tickLimit(w.p.capacity-before, every))
	}
	if err := w.control.put(w.run, ticks, until, every, phase); err != nil {
		return err
	}
	if err := errors.Join(w.responder.reply(w.run), w.fetches.reply(w.run)); err != nil {
		return err
	}
	start := time.Now()
	if err := w.run.Run(); err != nil {
		return err
	}
	took := time.Since(start)
	if err := w.counters.get(w.run, w.p.layout); err != nil {
		return err
	}
	rows := w.counters.maxRows()
	if !w.ended(g) {
		w.ticks.measure(took, ticks < w.ticks.ticks || w.singleLane() && rows == w.p.capacity)
		w.fillRate.measure(ticks, rows-before, rows == w.p.capacity)
	}
	for lane, c := range w.members {
		if c != nil {
			w.counters.publish(lane, c)
		}
	}
	return nil
}

// singleLane reports whether the program has one lane. Its call simply ends when the buffer is full, since no other
// lane waits.
func (w *Worker) singleLane() bool { return w.lanes.width == 1 }

// afterCall drains the buffers once one is half full (full, with a single lane), and adapts the members at the end of a
// window. It reports whether a window has ended.
func (w *Worker) afterCall(g Goal) (bool, error) {
	ended := !w.lead.Warm() && w.at(w.lead.windowEnd())
	enough := w.p.capacity
	if !w.singleLane() {
		enough = (enough + 1) / 2
	}
	if !ended && w.counters.maxRows() < enough {
		return false, nil
	}
	if err := w.drain(); err != nil || !ended {
		return false, err
	}
	if err := w.save(); err != nil || w.lead.Waiting() {
		return true, err
	}
	if err := w.p.endWindow(w.members); err != nil {
		return false, err
	}
	return true, w.restore()
}

// load makes chains resident in the session.
func (w *Worker) load(chains []*Chain) error {
	if len(chains) < 1 || len(chains) > w.lanes.width {
		panic("chain: a pack is empty or wider than the batch")
	}
	if err := w.p.startAll(chains); err != nil {
		return err
	}
	elsewhere := func(c *Chain) bool { return c.home != w }
	if slices.Equal(w.chains, chains) && !slices.ContainsFunc(chains, elsewhere) {
		return nil
	}
	w.chains = append(w.chains[:0], chains...)
	for _, c := range chains {
		c.home = w
	}
	return errors.Join(w.lanes.putIndices(w.run, controlChain, chains), w.restore())
}

// restore writes the chains' states to the session. The chains in the earliest window become the members.
func (w *Worker) restore() error {
	window := math.MaxInt
	for _, c := range w.chains {
		window = min(window, c.window)
	}
	w.members = append(w.members[:0], w.chains...)
	for lane, c := range w.chains {
		if c.window != window {
			w.members[lane] = nil
		}
	}
	w.lead, w.fillRate = first(w.members), fillRate{}
	l := w.p.layout
	for k, i := range l.state {
		if err := w.lanes.putPart(w.run, kernels.ControlInputs+i, l.dtype(k), w.members, k); err != nil {
			return err
		}
	}
	if err := w.fetches.restore(w.run, w.members); err != nil {
		return err
	}
	w.counters.set(w.members, w.lanes.width)
	return w.counters.idle(w.run, l, w.members)
}

// save reads the members' states from the session, whose buffers must be empty.
func (w *Worker) save() error {
	l := w.p.layout
	running := l.part(l.running) // which parts a chain has depends on this one
	if err := w.lanes.getPart(w.run, l.running, l.dtype(running), w.members, running); err != nil {
		return err
	}
	for _, c := range w.members {
		if c != nil {
			c.resize()
		}
	}
	for k, i := range l.state {
		if w.lead.Warm() && slices.Contains(l.adapt, i) { // constant after warmup
			continue
		}
		if err := w.lanes.getPart(w.run, i, l.dtype(k), w.members, k); err != nil {
			return err
		}
	}
	for _, c := range w.members {
		if c != nil {
			clear(c.part(l.row))
		}
	}
	return nil
}

// fillRate tracks how quickly the fastest lane fills its buffer.
type fillRate struct{ ticksPerRow float64 }

// fillMargin scales down the ticks expected to fill a buffer, because a lane with a full buffer waits for the others.
const fillMargin = 0.8

// tickLimit returns how many ticks a call may make, given the free rows and the thinning interval. A draw takes at
// least one tick.
func (f fillRate) tickLimit(free int, every int32) int32 {
	if every == 0 {
		return maxTicks
	}
	return int32(max(1, min(maxTicks, float64(free)*max(float64(every), fillMargin*f.ticksPerRow))))
}

// measure updates the rate from the rows that the fastest lane produced. If its buffer filled up, it may have been
// faster.
func (f *fillRate) measure(ticks int32, rows int, full bool) {
	speed := float64(ticks) / float64(max(rows, 1))
	if full {
		speed = min(speed, f.ticksPerRow) / 2
	}
	f.ticksPerRow = speed
}
