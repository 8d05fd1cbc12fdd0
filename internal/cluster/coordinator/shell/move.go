package shell

import (
	"context"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// move has runs go over to workers of this coordinator's version where none is there any more of the version that made them: they were
// upgraded. A run whose workers are there stays theirs.
func (d *leaseDesk) move(ctx context.Context) {
	if d.version == "" {
		return
	}
	var moves []*coordinator.Move
	d.term.View(func(m *coordinator.Machine) {
		workers := d.workers.present(m.Workers(), d.term.began)
		for _, id := range m.Runs() {
			p, _ := m.Progress(id)
			if p.Status != coordinator.Running || p.Leases > 0 {
				continue
			}
			state, _ := m.Run(id)
			if to := d.successor(&state, workers); to != "" {
				moves = append(moves, m.MoveTo(id, to, nil))
			}
		}
	})
	for _, x := range moves {
		if _, err := d.term.propose(ctx, x); err != nil { // it is due again soon
			return
		}
	}
}

// successor returns the replay class that a run goes over to now: that of workers of this version which have the engine that made it and
// take its packs, "" where none is there, or one of the run's own is.
func (d *leaseDesk) successor(run *coordinator.RunState, workers []coordinator.WorkerState) (class string) {
	if run.Class == "" || len(run.Spec.Classes) > 0 {
		return ""
	}
	engine, _, _ := strings.Cut(run.Class, " ")
	for _, w := range workers {
		name, _, _ := strings.Cut(w.Class, " ")
		switch {
		case w.Class == run.Class:
			return ""
		case name == engine && strings.HasSuffix(w.Class, " "+d.version) && (w.Width == 0 || run.Spec.Width <= w.Width):
			class = w.Class
		}
	}
	return class
}
