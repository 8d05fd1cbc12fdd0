package shell

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// reservations keeps the leader from choosing the same pack for workers that ask concurrently.
type reservations struct {
	mu      sync.Mutex                      // held while choosing packs; guards the fields below
	pending []coordinator.PackRef           // chosen but not yet leased
	backoff map[coordinator.RunID]time.Time // runs that are not scheduled until the given time, because a grant failed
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
	terms := coordinator.SchedulerInput{Slots: d.workers.slots, Claims: d.policy.claims(ctx)}
	d.placement.restrict(cmd.Worker, &terms)
	var held []coordinator.Grant
	var take []coordinator.PackRef
	var end map[coordinator.WorkerID][]coordinator.Tenure
	stale := false
	d.reserved.mu.Lock()
	terms.Pending = d.reserved.pending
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

// negotiateVersion polls until every coordinator can decode Assign. Until then the state machine chooses packs itself,
// as in earlier versions, because a replica that cannot decode a command must exit.
func (d *leaseService) negotiateVersion(ctx context.Context) error {
	for !d.useAssign.Load() {
		if d.peersUpgraded(ctx) {
			d.useAssign.Store(true)
		} else if concurrent.Sleep(ctx, retryInterval) != nil {
			break
		}
	}
	return nil
}

// peersUpgraded reports whether all other coordinators confirm that they can decode the latest command format.
func (d *leaseService) peersUpgraded(ctx context.Context) bool {
	ctx, stop := context.WithTimeout(ctx, negotiateTimeout)
	defer stop()
	for _, id := range d.members.Members() {
		if to := transport.PartyID(id); to != d.out.name {
			if _, err := transport.Ask[*transport.Done](ctx, d.bus, &transport.Reads{To: to, Form: transport.DecisionForm}); err != nil {
				return false
			}
		}
	}
	return true
}
