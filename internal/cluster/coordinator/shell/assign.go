package shell

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// choice is how a leader chooses packs for workers: those that ask at the same time get different ones.
type choice struct {
	mu     sync.Mutex                      // held while packs are chosen; guards the fields below
	coming []coordinator.Place             // packs that were chosen and are not leased yet
	rests  map[coordinator.RunID]time.Time // until when packs of runs are not given out, since one could not be leased
}

// restTime is how long nobody is given packs of a run of which one could not be leased.
const restTime = 5 * time.Second

// rest has no packs of a run be given out for a while.
func (c *choice) rest(run coordinator.RunID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rests == nil {
		c.rests = map[coordinator.RunID]time.Time{}
	}
	c.rests[run] = time.Now().Add(restTime)
}

// assign returns the leases that a worker holds, with new ones where there are packs for it.
func (d *leaseDesk) assign(ctx context.Context, cmd *coordinator.Acquire) ([]coordinator.Grant, error) {
	terms := coordinator.Terms{Slots: d.workers.slots, Claims: d.people.claims(ctx)}
	var held []coordinator.Grant
	var take []coordinator.Place
	var end map[coordinator.WorkerID][]coordinator.Tenure
	stale := false
	d.choice.mu.Lock()
	terms.Coming = d.choice.coming
	for run, until := range d.choice.rests {
		if time.Now().Before(until) {
			delete(terms.Claims, run)
		} else {
			delete(d.choice.rests, run)
		}
	}
	d.term.View(func(m *coordinator.Machine) {
		held, stale = m.Grants(cmd)
		take, end = m.Share(cmd, terms)
	})
	d.choice.coming = append(d.choice.coming, take...)
	d.choice.mu.Unlock()
	if len(take) == 0 && !stale {
		return held, nil
	}
	defer d.choice.leased(take)
	var ended []coordinator.Action
	defer func() { d.term.perform(ctx, ended) }() // who had the packs asks for others once it hears of it
	for _, from := range slices.Sorted(maps.Keys(end)) {
		out, err := d.term.apply(ctx, &coordinator.Release{Worker: from, Leases: end[from]})
		if err != nil {
			return nil, err
		}
		ended = append(ended, out.Actions...)
	}
	out, err := d.term.propose(ctx, &coordinator.Assign{Worker: cmd.Worker, Incarnation: cmd.Incarnation, Number: cmd.Number, Packs: take})
	if err == nil {
		err = refusal(out, transport.NoRun)
	}
	return out.Grants, err
}

// leased notes that packs that were chosen have a lease, or will get none.
func (c *choice) leased(packs []coordinator.Place) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.coming = slices.DeleteFunc(slices.Clone(c.coming), func(p coordinator.Place) bool { return slices.Contains(packs, p) })
}

// learn finds out whether all coordinators read what assign proposes. Until then the machine chooses packs, as it did for earlier versions: whoever can't
// read a decision has to end.
func (d *leaseDesk) learn(ctx context.Context) error {
	for !d.assigns.Load() {
		if d.understood(ctx) {
			d.assigns.Store(true)
		} else if !pause(ctx, dueTime) {
			break
		}
	}
	return nil
}

// understood reports whether all other coordinators say that they read the latest form of decisions.
func (d *leaseDesk) understood(ctx context.Context) bool {
	ctx, stop := context.WithTimeout(ctx, learnTime)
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
