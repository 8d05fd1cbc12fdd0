package chain

import (
	"errors"
	"math"
	"sync/atomic"
	"time"
)

// A sampler is timed for stepTime, after stepRamp in which its calls grow to their usual length. One that asks the host
// for sums or rows is timed until a transition ends, but no longer than maxStepTime.
const (
	stepRamp    = 50 * time.Millisecond
	stepTime    = 150 * time.Millisecond
	maxStepTime = 5 * time.Second
)

// StepSeconds measures the time per chain of a leapfrog step of the whole sampler, with its bookkeeping and its calls
// to the engine. Each of the given number of Workers advances a full batch of chains from their initial points, and
// the time of a step is divided by the number of all chains. No draws are kept.
func (p *Program) StepSeconds(starts []Start, workers int) (float64, error) {
	var rate atomic.Int64 // steps per 1,000 s
	jobs := make([]func() error, workers)
	for i := range jobs {
		jobs[i] = func() (err error) {
			w, err := p.NewWorkerOn(i)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, w.Close()) }()
			chains := make([]*Chain, p.lanes())
			for lane := range chains {
				index := i*p.lanes() + lane
				chains[lane] = p.NewChain(index, starts[index%len(starts)])
			}
			if err := w.load(chains); err != nil {
				return err
			}
			if _, err := w.stepRate(stepRamp); err != nil {
				return err
			}
			r, err := w.stepRate(stepTime)
			rate.Add(int64(1e3 * r))
			return err
		}
	}
	err := concurrently(jobs)
	return 1e3 / float64(rate.Load()), err
}

// stepRate runs the resident chains for some time, without an end to their window, and returns their steps per second.
func (w *Worker) stepRate(least time.Duration) (float64, error) {
	l := w.p.layout
	phase, _ := w.p.phase(w.lead)
	asks := l.open >= 0 || l.fetch.open >= 0 // then calls end before their ticks are spent
	steps, before, begin := int64(0), w.leapfrogs(), time.Now()
	for time.Since(begin) < least || steps == 0 && time.Since(begin) < maxStepTime {
		ticks := w.ticks.ticks
		if err := errors.Join(w.control.put(w.run, ticks, math.MaxInt32, 0, phase), w.responder.reply(w.run), w.fetches.reply(w.run)); err != nil {
			return 0, err
		}
		start := time.Now()
		if err := w.run.Run(); err != nil {
			return 0, err
		}
		w.ticks.measure(time.Since(start), false)
		if err := w.counters.get(w.run, l); err != nil {
			return 0, err
		}
		if steps += int64(ticks) * int64(len(w.members)); asks {
			steps = w.leapfrogs() - before
		}
	}
	return float64(steps) / time.Since(begin).Seconds(), nil
}

// leapfrogs returns the steps of the members' completed transitions.
func (w *Worker) leapfrogs() (n int64) {
	for lane := range w.members {
		n += w.counters.count(w.counters.leapfrogs, lane)
	}
	return n
}
