package shell

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Stats is a coordinator's view of its cluster, for monitoring.
type Stats struct {
	Leads   bool   // this coordinator is the leader and is serving requests
	Term    uint64 // increases with each new leader
	Runs    []RunStats
	Workers []transport.WorkerSummary // as far as this coordinator has heard from them; complete on the leader
}

// RunStats is the progress of one run.
type RunStats struct {
	Run    transport.RunID
	State  transport.RunState // Waiting if it has no leases
	Blocks uint64             // committed
	Stall  string             // the cause of its wait, if it has made no progress for a minute
}

// Stats returns the current state of the cluster.
func (s *Shell) Stats() Stats {
	out := Stats{Leads: s.leads.Load(), Workers: s.workers.list(false).Workers}
	s.cfg.Machine.View(func(m *coordinator.Machine) {
		out.Term = m.Term()
		for _, listed := range requests.List(m) {
			id := listed.ID
			p, _ := m.Progress(id)
			x := RunStats{transport.RunID(id), progressState(p), p.Blocks, s.stalls.waitOf(transport.RunID(id)).cause}
			if p.Leases == 0 && !x.State.Ended() {
				x.State = transport.Waiting
			}
			if q := listed.Request; q.LacksRun() {
				x.Run, x.State, x.Stall = q.ID, planState(q), s.stalls.waitOf(q.Current(q.Plan).ID).cause
			}
			out.Runs = append(out.Runs, x)
		}
	})
	return out
}
