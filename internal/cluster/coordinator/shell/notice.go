package shell

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// candidates are the workers that are heard of, for a run that nobody works on.
type candidates struct {
	engine, class string // that the run wants; "" for any
	width         uint32 // chains of its packs
	narrow        int    // workers that would suit it, but for that
	there         map[string]int
	suit, busy    int
	silent        int // workers that are not heard of
}

// notice says what keeps a run from going on, in a sentence with what to do about it; "" where nothing does.
func (d *statusDesk) notice(ctx context.Context, run transport.RunID, p *coordinator.Progress) string {
	if p.Status != coordinator.Running {
		return ""
	}
	if err := d.sink.Fault(run); err != nil {
		return fmt.Sprintf("its draws wait, for coordinator %s can't store them: %v", d.name, err)
	}
	if p.Leases > 0 {
		return ""
	}
	refused := d.workers.inability(run)
	c := candidates{there: map[string]int{}}
	var workers []coordinator.WorkerState
	var suits []coordinator.WorkerID
	d.view(func(m *coordinator.Machine) {
		id := coordinator.RunID(run)
		state, _ := m.Run(id)
		c.engine, c.class, c.width = state.Spec.Engine, state.Class, state.Spec.Width
		workers, suits = m.Workers(), m.Suits(id)
	})
	d.workers.count(&c, workers, suits)
	if text := d.people.bound(ctx, coordinator.RunID(run)); text != "" && c.suit > 0 {
		return text
	}
	if p.Times.Idle < uint64(turnTime.Milliseconds()) { // its turn is about to come
		c.busy = 0
	}
	text := c.notice()
	if text != "" && d.coming != nil {
		text = cmp.Or(d.coming(), text)
	}
	return cmp.Or(text, refused)
}

// count tells those that are heard of for a run from the silent ones.
func (r *roster) count(c *candidates, workers []coordinator.WorkerState, suits []coordinator.WorkerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range workers {
		i := r.workers[transport.PartyID(w.Worker)]
		switch {
		case i != nil && i.left:
			continue
		case i == nil || time.Since(i.heard) > transport.SilentTime:
			c.silent++
			continue
		case w.Drained:
			continue
		}
		c.there[w.Class]++
		if w.Width > 0 && w.Width < c.width {
			c.narrow++
		}
		if slices.Contains(suits, w.Worker) {
			if c.suit++; i.room > 0 && len(w.Held) >= int(i.room) { // a new leader has not heard of it
				c.busy++
			}
		}
	}
}

// turnTime is how long a run waits at most for workers that suit it, unless they hold as many packs as they take.
const turnTime = 10 * time.Second

// howToStart is what has a worker be there.
const howToStart = "start one with drey worker"

func (c *candidates) notice() string {
	switch {
	case len(c.there) == 0 && c.silent == 0:
		return "no worker is registered: " + howToStart
	case len(c.there) == 0:
		return fmt.Sprintf("nothing is heard of any worker (registered: %d): %s", c.silent, howToStart)
	case c.suit == 0 && c.engine != "" && !c.hasEngine():
		return fmt.Sprintf("no worker has the engine %s, only %s: %s --engine %s", c.engine, c.classes(), howToStart, c.engine)
	case c.suit == 0 && c.narrow > 0:
		return fmt.Sprintf("the workers that are there take no packs of as many as %d chains (their --batch), or do not suit the run: %s, or submit it with a smaller --batch", c.width, howToStart)
	case c.suit == 0:
		return fmt.Sprintf("no worker is of the replay class of the one that began the run, %q, only %s: %s of that version and engine, or, where that version is gone, of the coordinator's", c.class, c.classes(), howToStart)
	case c.busy == 1 && c.suit == 1:
		return "the one worker that suits the run has as many packs as it takes: it waits for room, or for more workers"
	case c.busy == c.suit:
		return fmt.Sprintf("all %d workers that suit the run have as many packs as they take: it waits for room, or for more of them", c.suit)
	}
	return ""
}

// hasEngine reports whether a worker has the run's engine.
func (c *candidates) hasEngine() bool {
	for class := range c.there {
		if coordinator.HasEngine(class, c.engine) {
			return true
		}
	}
	return false
}

// classes lists the replay classes that are there, and of how many workers.
func (c *candidates) classes() string {
	var out []string
	for _, class := range slices.Sorted(maps.Keys(c.there)) {
		out = append(out, fmt.Sprintf("%d × %q", c.there[class], class))
	}
	return strings.Join(out, ", ")
}
