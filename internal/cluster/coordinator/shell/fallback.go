package shell

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/transport"
)

// A run that names no engine goes to the first worker that asks. If that one's XLA cannot compile it, the worker gets
// no more of its packs. Once no other worker of the run's replay class is left to try, the run migrates to wasm
// (migrate.go). Each worker is asked for itself, since one may have more device memory than another of its class.

// fallbackEngine runs every program, on any CPU.
const fallbackEngine = engines.Wasm

// fallsBack reports whether the failed packs of a Release can continue on another engine, and if so keeps their run away
// from the worker. If they could but for the lack of such a worker, it adds that to the reason.
func (d *leaseService) fallsBack(m *transport.Release) bool {
	why, ok := strings.CutPrefix(m.Reason, transport.NotCompiled)
	if !ok {
		return false
	}
	m.Reason = why
	if d.version == "" { // nothing would migrate the run
		return false
	}
	run, worker, class := m.Leases[0].Run, coordinator.WorkerID(m.Command.Party), ""
	d.proposer.View(func(machine *coordinator.Machine) {
		if state, ok := machine.Run(coordinator.RunID(run)); ok {
			class = d.classFor(&state, fallbackEngine, d.workers.alive(machine.Workers(), d.proposer.began))
		}
	})
	if class == "" {
		m.Reason = "no wasm worker can take the run over (start one, and drey resume it): " + why
		return false
	}
	if d.placement.exclude(coordinator.RunID(run), worker, d.locate(why, m.Command.Party)) {
		d.out.event(run, "worker cannot compile the run", "worker", string(worker), "host", d.workers.info(worker).host, "reason", why)
	}
	return true
}

// exclude keeps a run away from a worker that cannot compile it, and reports whether that is news.
func (p *placement) exclude(run coordinator.RunID, worker coordinator.WorkerID, why string) (first bool) {
	p.change(run, func(h *history) {
		if first = !slices.Contains(h.excluded, worker); first {
			h.excluded, h.notCompiled = append(h.excluded, worker), why
		}
	})
	return first
}
