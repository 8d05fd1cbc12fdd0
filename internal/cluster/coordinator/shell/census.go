package shell

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Census is what a coordinator knows of its cluster, for who watches from outside.
type Census struct {
	Leads   bool   // this coordinator does, and answers requests
	Term    uint64 // rises with each coordinator that comes to lead
	Runs    []RunCount
	Workers []transport.WorkerSummary // as of those that this coordinator has heard: all of them if it leads
}

// RunCount is how far a run is.
type RunCount struct {
	Run    transport.RunID
	State  transport.RunState // Waiting where nobody works on it
	Blocks uint64             // committed
}

// Census returns how the cluster is now.
func (s *Shell) Census() Census {
	out := Census{Leads: s.leads.Load(), Workers: s.workers.fleet(false).Workers}
	s.cfg.Machine.View(func(m *coordinator.Machine) {
		out.Term = m.Term()
		for _, id := range m.Runs() {
			p, _ := m.Progress(id)
			x := RunCount{transport.RunID(id), progressState(p), p.Blocks}
			if p.Leases == 0 && !x.State.Ended() {
				x.State = transport.Waiting
			}
			out.Runs = append(out.Runs, x)
		}
	})
	return out
}
