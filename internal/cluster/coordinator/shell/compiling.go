package shell

import (
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file infers from heartbeats which workers are still loading or compiling a run's program.

// compilingPhase is the transport.RunStatus.Phase of a run that no worker can sample yet.
const compilingPhase = "compiling"

// hasCompiled reports whether the worker had a run's program at its last heartbeat. It sends one as soon as it does.
func (i workerInfo) hasCompiled(run transport.RunID) bool {
	return slices.ContainsFunc(i.compiled, func(c transport.Compilation) bool { return c.Run == run })
}

// compiling reports whether a worker's recent heartbeat listed a pack of a run, but not its program.
func (r *registry) compiling(run coordinator.RunID, worker coordinator.WorkerID) bool {
	i, id := r.info(worker), transport.RunID(run)
	holds := slices.ContainsFunc(i.packs, func(p transport.PackProgress) bool { return p.Lease.Run == id })
	return holds && !i.hasCompiled(id) && time.Since(i.lastSeen) <= transport.SilentTime
}

// allCompiling reports whether a run has leases, and all their holders are compiling.
func (r *registry) allCompiling(state *coordinator.RunState) bool {
	leased := false
	for _, pack := range state.Packs {
		for _, l := range pack.Leases {
			// A new run need not wait for a heartbeat that lists its packs.
			starting := pack.Blocks == 0 && !r.info(l.Worker).hasCompiled(transport.RunID(state.Run))
			if !starting && !r.compiling(state.Run, l.Worker) {
				return false
			}
			leased = true
		}
	}
	return leased
}
