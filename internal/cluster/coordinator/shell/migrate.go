package shell

import (
	"context"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// migrateRuns moves runs to workers of this coordinator's version when, after an upgrade, no worker of their original
// version remains. A run whose workers are still present stays with them.
func (d *leaseService) migrateRuns(ctx context.Context) {
	if d.version == "" {
		return
	}
	var moves []*coordinator.Move
	d.proposer.View(func(m *coordinator.Machine) {
		workers := d.workers.alive(m.Workers(), d.proposer.began)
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
		if _, err := d.proposer.propose(ctx, x); err != nil { // retried on a later tick
			return
		}
	}
}

// successor returns the replay class to migrate a run to: that of workers of this version that have the run's engine
// and accept its packs. It returns "" if there are none, or if a worker of the run's own class is present.
func (d *leaseService) successor(run *coordinator.RunState, workers []coordinator.WorkerState) (class string) {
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
