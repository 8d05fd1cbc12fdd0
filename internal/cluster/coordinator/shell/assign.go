package shell

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// reservations keeps the leader from choosing the same pack for workers that ask concurrently.
type reservations struct {
	mu      sync.Mutex                      // held while choosing packs; guards the fields below
	pending []coordinator.PackRef           // chosen but not yet leased
	backoff map[coordinator.RunID]time.Time // runs that are not scheduled until the given time, because a grant failed

	requests uint64                           // for packs, so far
	latest   map[coordinator.WorkerID]request // of the workers that have asked recently
	first    map[coordinator.RunID]uint64     // for each active run, the first request that could be given its packs
}

// request is a worker's request for packs.
type request struct {
	number uint64
	at     time.Time
}

// askingGrace is how late a worker's next request may be before other workers take its share of a new run.
const askingGrace = 2 * time.Second

// asked records a worker's request, and returns coordinator.SchedulerInput.Awaited for it. interval is how often
// workers ask. The caller holds mu, also while it uses the result.
func (c *reservations) asked(worker coordinator.WorkerID, runs map[coordinator.RunID]coordinator.Claim, interval time.Duration) func(coordinator.RunID, coordinator.WorkerID) bool {
	if c.requests++; c.latest == nil {
		c.latest, c.first = map[coordinator.WorkerID]request{}, map[coordinator.RunID]uint64{}
	}
	now := time.Now()
	c.latest[worker] = request{c.requests, now}
	maps.DeleteFunc(c.latest, func(_ coordinator.WorkerID, r request) bool { return now.Sub(r.at) > interval+askingGrace })
	maps.DeleteFunc(c.first, func(run coordinator.RunID, _ uint64) bool { _, active := runs[run]; return !active })
	for run := range runs {
		c.first[run] = cmp.Or(c.first[run], c.requests)
	}
	return func(run coordinator.RunID, other coordinator.WorkerID) bool {
		r, recent := c.latest[other]
		return recent && r.number < c.first[run]
	}
}

// announce makes the workers ask for packs now instead of at their next interval, at most once per interval. It sends
// a decision of version 0, which no run has.
func (d *leaseService) announce(run transport.RunID) {
	now, last := time.Now().UnixNano(), d.announced.Load()
	if now-last >= int64(d.workers.retry()) && d.announced.CompareAndSwap(last, now) {
		d.out.put(&transport.Decision{Run: run})
	}
}

// restingRetry is the interval between a worker's requests while the cluster has no work. The next run is announced, so it
// matters only if that message is lost. It must be less than askingGrace.
const restingRetry = time.Second

// nextRequest returns when a worker should ask for packs again.
func (d *leaseService) nextRequest() time.Duration {
	retry := d.workers.retry()
	mayAnnounce := time.Since(time.Unix(0, d.announced.Load())) > retry
	isResting := mayAnnounce && time.Since(d.proposer.began) > restingRetry // at first, workers may not be listening yet
	d.proposer.View(func(m *coordinator.Machine) { isResting = isResting && len(m.Running()) == 0 })
	if isResting {
		return max(retry, restingRetry)
	}
	return retry
}

// grantBackoff is how long a run is not scheduled after one of its packs could not be leased.
const grantBackoff = 5 * time.Second

// backOff suspends the scheduling of a run for grantBackoff.
func (c *reservations) backOff(run coordinator.RunID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.backoff == nil {
		c.backoff = map[coordinator.RunID]time.Time{}
	}
	c.backoff[run] = time.Now().Add(grantBackoff)
}

// assign runs the scheduler for a worker and returns all of its leases, including any new ones.
func (d *leaseService) assign(ctx context.Context, cmd *coordinator.Acquire) ([]coordinator.Grant, error) {
	terms := coordinator.SchedulerInput{Slots: d.workers.slots, Claims: d.policy.claims(ctx), Compiling: d.workers.compiling}
	d.placement.restrict(cmd.Worker, &terms)
	d.excludeUnsupported(ctx, cmd.Worker, terms.Claims)
	d.excludeOtherGroups(ctx, cmd.Worker, terms.Claims)
	var held []coordinator.Grant
	var take []coordinator.PackRef
	var end map[coordinator.WorkerID][]coordinator.Tenure
	stale := false
	d.reserved.mu.Lock()
	terms.Pending, terms.Awaited = d.reserved.pending, d.reserved.asked(cmd.Worker, terms.Claims, d.workers.retry())
	for run, until := range d.reserved.backoff {
		if time.Now().Before(until) {
			delete(terms.Claims, run)
		} else {
			delete(d.reserved.backoff, run)
		}
	}
	d.proposer.View(func(m *coordinator.Machine) {
		held, stale = m.Grants(cmd)
		take, end = m.Schedule(cmd, terms)
	})
	d.reserved.pending = append(d.reserved.pending, take...)
	d.reserved.mu.Unlock()
	if len(take) == 0 && !stale {
		return held, nil
	}
	defer d.reserved.unreserve(take)
	var ended []coordinator.Action
	defer func() { d.proposer.perform(ctx, ended) }() // last, because the previous holders ask for new packs as soon as they are told
	for _, from := range slices.Sorted(maps.Keys(end)) {
		out, err := d.proposer.apply(ctx, &coordinator.Release{Worker: from, Leases: end[from]})
		if err != nil {
			return nil, err
		}
		ended = append(ended, out.Actions...)
	}
	out, err := d.proposer.propose(ctx, &coordinator.Assign{Worker: cmd.Worker, Incarnation: cmd.Incarnation, Number: cmd.Number, Packs: take})
	if err == nil {
		err = resultError(out, transport.NoRun)
	}
	return out.Grants, err
}

// unreserve drops the reservation on packs that have been leased or will not be.
func (c *reservations) unreserve(packs []coordinator.PackRef) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending = slices.DeleteFunc(slices.Clone(c.pending), func(p coordinator.PackRef) bool { return slices.Contains(packs, p) })
}
