package shell

import (
	"context"
	"math"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Bounds of what a status lists.
const (
	listedLeases = 2048
	listedRuns   = 4096
	detailedRuns = 2048
	listedFleet  = 2048

	listedSuspects = 2048
)

// statusDesk says how runs are. It changes nothing.
type statusDesk struct {
	name    transport.PartyID // of the coordinator
	view    func(func(*coordinator.Machine))
	book    *book
	workers *roster
	people  *people
	coming  func() string // what workers are on their way; nil: nobody knows of any
	sink    *sink.Sink    // for diagnostics and sizes
	out     *outbox
}

// publish broadcasts how runs are that go on.
func (d *statusDesk) publish(ctx context.Context) error {
	ticker := time.NewTicker(publishTime)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		var running []coordinator.RunID
		d.view(func(m *coordinator.Machine) {
			for _, id := range m.Runs() {
				if p, ok := m.Progress(id); ok && p.Status == coordinator.Running {
					running = append(running, id)
				}
			}
		})
		for _, id := range running {
			if status, err := d.of(ctx, transport.RunID(id)); err == nil {
				d.out.put(status.(*transport.RunStatus))
			}
		}
		d.workers.forget()
	}
}

// of returns how a run is.
func (d *statusDesk) of(ctx context.Context, run transport.RunID) (transport.Message, error) {
	s, err := d.book.submission(ctx, run)
	if err != nil {
		return nil, err
	}
	var state coordinator.RunState
	var p coordinator.Progress
	d.view(func(m *coordinator.Machine) {
		id := coordinator.RunID(run)
		state, _ = m.Run(id)
		p, _ = m.Progress(id)
	})
	decisions, err := d.book.taken(run)
	if err != nil {
		return nil, err
	}
	notice := d.notice(ctx, run, &p)
	if p.Status == coordinator.Stopped {
		notice = stopped(s.manifest, &state, &p)
	}
	took := seconds(p.Times)
	out := &transport.RunStatus{
		Run: run, Name: s.submit.Name, State: progressState(p), Error: state.Reason, Notice: notice, Window: min(p.Least, p.Warmup), Windows: p.Warmup,
		Transitions: p.Transitions, Committed: committedDraws(s.manifest, &state), Target: uint64(s.manifest.Chains) * state.Draws,
		Seconds: float64(took.Total), Warmup: float64(took.Warmup), Sampling: float64(took.Sampling), Compile: float64(took.Compile),
		ESSRate: math.NaN(), SecondsLeft: math.NaN(), NestedRHat: math.NaN(), Leases: leases(run, &state, p.Most),
	}
	if p.Warm {
		list := suspects(decisions)
		out.Suspects = list[:min(len(list), listedSuspects)]
	}
	if out.TimingDependent = s.manifest.Deadline > 0; out.TimingDependent {
		out.Late = lateOf(decisions)
	}
	if p.Most > 0 {
		if err := d.sink.Describe(ctx, d.book, run, out); err != nil && ctx.Err() == nil {
			d.out.log.Warn("a run has no diagnostics", "run", string(run), "reason", err.Error())
		}
	}
	if out.SecondsLeft = secondsLeft(out, s.manifest); out.State == transport.Warming {
		out.SecondsLeft = warmingLeft(out.Warmup, &state, s.manifest.Thin)
	}
	return out, nil
}

// leases returns who has which pack of a run, and how far it is.
func leases(run transport.RunID, state *coordinator.RunState, most uint32) (out []transport.LeaseStatus) {
	for i, pack := range state.Packs[:min(len(state.Packs), listedLeases)] {
		l := transport.LeaseStatus{Lease: transport.LeaseRef{Run: run, Pack: transport.PackID(i)}, Committed: uint64(pack.Blocks), Behind: uint64(most - pack.Blocks)}
		if n := len(pack.Leases); n > 0 { // of a late pack the later one
			l.Lease.Epoch, l.Worker = transport.Epoch(pack.Leases[n-1].Epoch), string(pack.Leases[n-1].Worker)
		}
		out = append(out, l)
	}
	return out
}

// secondsLeft estimates when a run will have what it is for, from how it sampled so far: its draws, or the effective sample size of
// its stop rule where R-hat holds already.
func secondsLeft(s *transport.RunStatus, m *transport.Manifest) float64 {
	if s.State.Ended() || s.Committed == 0 || s.Sampling == 0 {
		return math.NaN()
	}
	left := s.Sampling / float64(s.Committed) * float64(s.Target-min(s.Committed, s.Target))
	if m.Stop.Every == 0 || m.Stop.ESS == 0 || !(s.ESSRate > 0) {
		return left
	}
	for _, p := range s.Parameters {
		if m.Stop.RHat > 0 && p.RHat > m.Stop.RHat { // NaN where the parameter is constant, or NaN itself: it holds up no rule
			return left
		}
	}
	return min(left, max(0, m.Stop.ESS/s.ESSRate-s.Sampling))
}

// warmingLeft estimates when a run will have all draws that is still in warmup, from how long its transitions took so far.
func warmingLeft(took float64, s *coordinator.RunState, thin uint32) float64 {
	warmed, warmup, drawn := made(s)
	if warmed == 0 {
		return math.NaN()
	}
	drawn, draws := drawn*uint64(thin), uint64(len(s.Packs))*s.Draws*uint64(thin)
	return took / float64(warmed+drawn) * float64(warmup-warmed+draws-drawn)
}

// progressState returns what a run is doing.
func progressState(p coordinator.Progress) transport.RunState {
	switch {
	case p.Status != coordinator.Running:
		return stateOf(p.Status)
	case p.Stopping:
		return transport.Stopping
	case p.Leases == 0 && p.Most == 0:
		return transport.Waiting
	case p.Least < p.Warmup:
		return transport.Warming
	}
	return transport.Sampling
}

// committedDraws returns the draws of all chains in the ledger that count.
func committedDraws(m *transport.Manifest, s *coordinator.RunState) uint64 {
	var n uint64
	for i, pack := range s.Packs {
		_, chains := m.Pack(transport.PackID(i))
		if warmup := uint32(len(s.Warmup)); pack.Blocks > warmup {
			n += uint64(chains) * min(uint64(pack.Blocks-warmup)*uint64(m.Block), s.Draws)
		}
	}
	return n
}

// about returns what a run's submitter said of it; of what can't be read nothing.
func about(m *transport.Manifest) store.Run {
	out, err := store.ParseDescription(m.About)
	if err != nil {
		return store.Run{}
	}
	return out
}

// submitted returns when a run was submitted, by the submitter's clock, in ns since 1970; 0 if it does not say.
func submitted(about *store.Run) int64 {
	at, err := time.Parse(time.RFC3339, about.Created)
	if err != nil {
		return 0
	}
	return at.UnixNano()
}

// list returns all runs, the latest last; with details the latest of very many.
func (d *statusDesk) list(ctx context.Context, details, people bool) (transport.Message, error) {
	most := listedRuns
	if details {
		most = detailedRuns
	}
	var ids []coordinator.RunID
	states := map[coordinator.RunID]coordinator.RunState{}
	progress := map[coordinator.RunID]coordinator.Progress{}
	d.view(func(m *coordinator.Machine) {
		ids = m.Runs()
		ids = ids[max(0, len(ids)-most):]
		for _, id := range ids {
			states[id], _ = m.Run(id)
			progress[id], _ = m.Progress(id)
		}
	})
	out, waiting := &transport.RunList{}, uint32(0)
	for _, id := range ids {
		s, err := d.book.submission(ctx, transport.RunID(id))
		if err != nil {
			return nil, err
		}
		state, about := states[id], about(s.manifest)
		line := transport.RunSummary{
			Run: transport.RunID(id), Name: s.submit.Name, State: progressState(progress[id]), Chains: s.manifest.Chains,
			Committed: committedDraws(s.manifest, &state), Target: uint64(s.manifest.Chains) * state.Draws, Submitted: submitted(&about),
		}
		out.Runs = append(out.Runs, line)
		if p := progress[id]; people && details {
			x := transport.RunPeople{By: s.by}
			if p.Status == coordinator.Running && p.Leases == 0 {
				waiting++
				x.Place = waiting
			}
			out.People = append(out.People, x)
		}
		if details {
			out.Details = append(out.Details, transport.RunDetails{
				Model: strings.ToValidUTF8(about.Model[:min(len(about.Model), transport.MaxName)], ""), Progress: part(&state), Workers: holders(&state), Bytes: d.sink.Size(line.Run) + inputs(s),
			})
		}
	}
	return out, nil
}

// inputs returns the bytes of the program and the data of a run, which the cluster stores beside its directory.
func inputs(s *submission) (bytes uint64) {
	for _, c := range s.manifest.Columns {
		bytes += c.Size
	}
	for _, f := range s.manifest.Files {
		bytes += f.Object.Size
	}
	return bytes + s.manifest.Program.Size
}

// part returns which part of its warmup a run has made, or once that has ended of its draws: 0 to 1, by the packs' average.
func part(s *coordinator.RunState) float64 {
	warmed, warmup, drawn := made(s)
	if warmed < warmup {
		return float64(warmed) / float64(warmup)
	}
	if s.Draws == 0 {
		return 1
	}
	return float64(drawn) / float64(uint64(len(s.Packs))*s.Draws)
}

// made returns how many transitions of warmup a run has made, how many it is to make, and how many draws it has: of a chain of each pack.
func made(s *coordinator.RunState) (warmed, warmup, drawn uint64) {
	for _, step := range s.Warmup {
		warmup += uint64(step.Draws) * uint64(len(s.Packs))
	}
	for _, pack := range s.Packs {
		for _, step := range s.Warmup[:min(int(pack.Blocks), len(s.Warmup))] {
			warmed += uint64(step.Draws)
		}
		if w := uint32(len(s.Warmup)); pack.Blocks > w {
			drawn += min(uint64(pack.Blocks-w)*uint64(s.Spec.BlockDraws), s.Draws)
		}
	}
	return warmed, warmup, drawn
}

// holders returns how many workers hold packs of a run.
func holders(s *coordinator.RunState) uint32 {
	workers := map[coordinator.WorkerID]bool{}
	for _, pack := range s.Packs {
		for _, l := range pack.Leases {
			workers[l.Worker] = true
		}
	}
	return uint32(len(workers))
}
