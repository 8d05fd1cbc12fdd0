package shell

// This file weighs the workers that share passes by their measured speeds (ADR 0111). All workers of a run serve the same
// passes, so their times can be compared. A weight belongs to the worker, and so outlasts the run.

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// tolerance is the factor by which a worker's time may differ from that of a balanced pass, and its speed from its weight.
	// Moving a range costs downloads, so smaller differences are left alone.
	tolerance = 1.2
	// A measurement lasts at least two reports, and a weight changes after lastingTrend of them in a row. That passes over the
	// loading in a first pass, and moves a slow worker's rows within about 20 s.
	measurementSeconds = 3.5
	lastingTrend       = 2
	// minGain is the share of a run's time that a balanced division must save for a worker to be found slow. It is derived: less
	// leaves the passes within tolerance. On a loaded machine, passes mostly wait for a CPU, and the short parts of healthy workers
	// differ by half for as long as a run lasts.
	minGain = 1 - 1/tolerance
	// A worker is left out if it has less than minSpeed of the others' speed, both per slot and in all.
	minSpeed = 0.25
	// returnSpeed is what it needs to be let back. The gap keeps one that is near minSpeed from coming and going.
	returnSpeed = tolerance * minSpeed
	// notedSpeed is the highest speed that is reported to the user. Healthy workers on one busy machine differ by less, as a rule.
	notedSpeed = 0.6
	// notedAfter is how many measurements must show such a speed first. It outlasts a burst of other work of about ten seconds.
	notedAfter = 4
	// speedMemory is how long a weight lasts without a measurement. While passes go on, the trials of a worker that is left out
	// renew it (worker/peers/trial.go).
	speedMemory = 5 * time.Minute
	// lateMemory is how long a peer that was overdue in a pool is reported: a little longer than workers skip it.
	lateMemory = 40 * time.Second
	// weightPerSlot is the weight of a slot at full speed.
	weightPerSlot = 16
)

// speed is what is known of a worker's speed. The zero value is full speed.
type speed struct {
	relative float64 // per slot, to the other workers; at most 1
	leftOut  bool
	at       time.Time // of the last measurement
	trend    int       // measurements in a row that call for a higher weight, or negatively for a lower one
	lagging  int       // measurements of at most notedSpeed since the last that was clearly higher

	late   time.Time       // when it was last overdue in a pool
	lateIn transport.RunID // of that
}

// factor returns the share of its slots with which a worker counts.
func (s speed) factor() float64 {
	switch {
	case time.Since(s.at) > speedMemory:
		return 1
	case s.leftOut:
		return 0
	}
	return s.relative
}

// weight returns a worker's entry of transport.SharerList.Weights.
func (i workerInfo) weight() uint32 {
	return uint32(math.Round(weightPerSlot * float64(max(1, i.slots)) * i.speed.factor()))
}

// note describes a speed that is well below the others', or returns "".
func (s speed) note() string {
	percent := max(1, math.Round(100*s.relative))
	switch factor := s.factor(); {
	case factor == 0 && s.relative == 0:
		return "left out: it was far too slow with a pass over the rows"
	case factor == 0:
		return fmt.Sprintf("left out: it has %.0f %% of the others' speed", percent)
	case time.Since(s.late) < lateMemory:
		return "left out: it was far too slow with its tasks"
	case factor <= notedSpeed && s.lagging >= notedAfter:
		return fmt.Sprintf("slow: it has %.0f %% of the others' speed, and gets fewer rows", percent)
	}
	return ""
}

// load is a worker's part in a run's passes since its last measurement: see transport.Sharers.
type load struct {
	seconds, busy, shards float64
}

// measurement is a worker's complete load.
type measurement struct {
	worker *workerInfo
	busy   float64 // the share of its time
	speed  float64 // shards for each second of that
}

// measure compares the workers of a run, once each has a complete load. The caller holds mu.
func (r *registry) measure(run transport.RunID) {
	var all, tried []measurement
	for _, i := range r.workers {
		x, ok := i.rows[run]
		if !ok || x.load.shards == 0 || !(x.load.busy > 0) || time.Since(x.lastSeen) > transport.SilentTime {
			continue
		}
		if !(x.load.seconds >= measurementSeconds) {
			return
		}
		m := measurement{worker: i, busy: x.load.busy / x.load.seconds, speed: x.load.shards / x.load.busy}
		if i.speed.factor() == 0 {
			tried = append(tried, m)
		} else {
			all = append(all, m)
		}
	}
	if len(all) == 0 || len(all)+len(tried) < 2 {
		return
	}
	for _, m := range slices.Concat(all, tried) {
		x := m.worker.rows[run]
		x.load = load{}
		m.worker.rows[run] = x
	}
	for _, m := range tried {
		reconsider(m, all)
	}
	if len(all) > 1 {
		reweigh(all)
	}
}

// reconsider updates the speed of a worker that is left out, and lets it back if it has kept up with those of a run.
func reconsider(m measurement, all []measurement) {
	s := &m.worker.speed
	s.relative, s.at = min(1, relativeSpeed(m, all)), time.Now()
	if isTooSlow(m, all, returnSpeed) {
		s.trend = 0
		return
	}
	if s.trend++; s.trend >= lastingTrend {
		*s = speed{relative: max(s.relative, minSpeed), at: s.at}
	}
}

// isTooSlow reports whether a worker has less than a share of the others' speed, both per slot and in all.
func isTooSlow(own measurement, all []measurement, share float64) bool {
	var others float64
	for _, m := range all {
		if m.worker != own.worker {
			others += m.speed
		}
	}
	return relativeSpeed(own, all) < share && own.speed < share*others
}

// reweigh updates the speeds of the workers of one run.
func reweigh(all []measurement) {
	var rate, speeds float64
	for _, m := range all {
		rate += float64(m.busy * m.speed)
		speeds += m.speed
	}
	balanced := rate / speeds // the share of their time for which all would be busy
	// Higher weights come first, since the lower ones are relative to them.
	slices.SortFunc(all, func(a, b measurement) int { return cmp.Compare(a.busy, b.busy) })
	for _, m := range all {
		s := &m.worker.speed
		now := max(minSpeed, s.factor())
		wanted := min(1, relativeSpeed(m, all))
		switch {
		case m.busy-balanced >= minGain && wanted < now/tolerance:
			s.trend = min(0, s.trend) - 1
		case m.busy < balanced/tolerance && (wanted > now*tolerance || (wanted == 1 && now < 1)):
			s.trend = max(0, s.trend) + 1
		default:
			s.trend = 0
		}
		if time.Since(s.at) > speedMemory {
			s.relative, s.leftOut, s.lagging = 1, false, 0
		}
		if wanted <= notedSpeed {
			s.lagging++
		} else if wanted > tolerance*notedSpeed {
			s.lagging = 0
		}
		s.at = time.Now()
		if max(s.trend, -s.trend) < lastingTrend {
			continue
		}
		s.leftOut = isTooSlow(m, all, minSpeed)
		s.relative, s.trend = max(wanted, minSpeed), 0
		if s.leftOut {
			s.relative = wanted
		}
	}
}

// relativeSpeed returns the factor with which a worker's weight would be in proportion to those of the others.
func relativeSpeed(own measurement, all []measurement) float64 {
	var speeds, slots float64
	for _, m := range all {
		if m.worker != own.worker {
			speeds += m.speed
			slots += float64(float64(max(1, m.worker.slots)) * max(minSpeed, m.worker.speed.factor()))
		}
	}
	return own.speed / float64(max(1, own.worker.slots)) / (speeds / slots)
}

// overdue records that a worker took so long with a peer's call that the peer gave up. In a pool that may only mean that its
// slots are taken, so its weight stays.
func (r *registry) overdue(run transport.RunID, worker transport.PartyID) {
	sharesRows := r.sharesRows(run)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch i := r.workers[worker]; {
	case i == nil:
	case sharesRows:
		i.speed = speed{leftOut: true, at: time.Now()}
	default:
		i.speed.late, i.speed.lateIn = time.Now(), run
	}
}

// sharesRows reports whether workers have lately made passes over a run's rows.
func (r *registry) sharesRows(run transport.RunID) bool {
	return slices.ContainsFunc(r.holdings(run).Workers, func(h transport.HeldRows) bool { return h.Of > 0 })
}

// isOutpaced reports whether a worker is left out for its speed, and another has room for the run. The worker that makes a run's
// passes sets their pace, even if it owns no rows.
func (p *placement) isOutpaced(run coordinator.RunID, worker coordinator.WorkerID) bool {
	if p.workers.info(worker).speed.factor() > 0 {
		return false
	}
	return slices.ContainsFunc(p.able(run), func(w coordinator.WorkerState) bool {
		i := p.workers.info(w.Worker)
		return i.speed.factor() > 0 && i.troubleWith(run) == "" && len(w.Held) < int(i.capacity)
	})
}

// relieve takes a run's leases from a worker that reports its passes, if that is outpaced.
func (d *leaseService) relieve(ctx context.Context, m *transport.Sharers) {
	run, worker := coordinator.RunID(m.Run), coordinator.WorkerID(m.Command.Party)
	if m.Of == 0 || !d.placement.isOutpaced(run, worker) {
		return
	}
	var state coordinator.WorkerState
	d.proposer.View(func(machine *coordinator.Machine) { state, _ = machine.Worker(worker) })
	leases := slices.DeleteFunc(slices.Clone(state.Held), func(t coordinator.Tenure) bool { return t.Run != run })
	if len(leases) == 0 {
		return
	}
	if _, err := d.proposer.propose(ctx, &coordinator.Release{Worker: worker, Leases: leases}); err == nil { // otherwise the next report does
		d.out.event(m.Run, "packs leave a slow worker", "worker", string(worker), "host", d.workers.info(worker).host)
	}
}
