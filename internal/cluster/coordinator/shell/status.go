package shell

import (
	"context"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Limits on the length of the lists in a status.
const (
	listedLeases  = 2048
	listedRuns    = 4096
	detailedRuns  = 2048
	listedWorkers = 2048

	listedSuspects = 2048
)

// statusService reports on runs. It is read-only.
type statusService struct {
	name      transport.PartyID // of the coordinator
	view      func(func(*coordinator.Machine))
	catalog   *catalog
	workers   *registry
	policy    *quotaPolicy
	placement *placement
	groups    *workerGroups
	waits     *waitClocks
	sink      *sink.Sink // for diagnostics and sizes
	runs      sink.View  // the Shell, which outlives the term as the checks of runs do
	out       *outbox
	live      liveRuns
	stalls    *stalls
	requests  *requests.Service
	outcomes  sync.Map // of plans and reviews that are done: a *task.Outcome by transport.RunID

	coming func(engine string) (text string, stuck bool) // Config.Coming
}

// publish periodically broadcasts the status of active runs.
func (d *statusService) publish(ctx context.Context) error {
	ticker := time.NewTicker(publishInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		var running []coordinator.RunID
		d.view(func(m *coordinator.Machine) {
			d.live.keep(m.Runs())
			for job := range d.outcomes.Range {
				if m.Manifest(coordinator.RunID(job.(transport.RunID))) == nil {
					d.outcomes.Delete(job)
				}
			}
			running = m.Running()
		})
		d.stalls.keep(running)
		for _, id := range running {
			d.broadcast(ctx, transport.RunID(id))
		}
		d.workers.prune()
	}
}

// runStatus returns a run's status.
func (d *statusService) runStatus(ctx context.Context, run transport.RunID) (transport.Message, error) {
	s, err := d.catalog.submission(ctx, run)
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
	decisions, err := d.catalog.warmupDecisions(run)
	if err != nil {
		return nil, err
	}
	notice, rounds := "", d.workers.rounds(run, &state)
	switch p.Status {
	case coordinator.Running:
		blocked := d.notice(ctx, run, &p)
		if s.isJob() && blocked.text == "" {
			notice = d.workers.pass(run)
		}
		if notice == "" {
			notice = d.explain(&state, headway{p.Blocks, len(decisions), rounds}, blocked)
		}
		if notes := d.placement.workerNotes(run); notes != "" {
			notice = strings.TrimPrefix(notice+"; "+notes, "; ")
		}
		notice = d.quoteScaler(ctx, &state, blocked, notice)
	case coordinator.Stopped:
		notice, state.Reason = stoppedNotice(s.manifest, &state, &p), d.waitedTooLong(ctx, run)
	}
	if s.isJob() && p.Status != coordinator.Running {
		notice = jobNotice
	}
	took := seconds(p.Times)
	out := &transport.RunStatus{
		Run: run, Name: s.submit.Name, State: progressState(p), Error: state.Reason, Notice: notice, Window: min(p.Least, p.Warmup), Windows: p.Warmup,
		Transitions: p.Transitions, Committed: committedDraws(s.manifest, &state), Target: uint64(s.manifest.Chains) * state.Draws,
		Seconds: float64(took.Total), Warmup: float64(took.Warmup), Sampling: float64(took.Sampling), Compile: float64(took.Compile),
		ESSRate: math.NaN(), SecondsLeft: math.NaN(), NestedRHat: math.NaN(), Leases: leaseStatuses(run, &state, p.Most),
	}
	if p.Warm {
		list := suspects(decisions)
		out.Suspects = list[:min(len(list), listedSuspects)]
	}
	if out.TimingDependent = s.manifest.Deadline > 0 || len(s.manifest.Classes) > 1; s.manifest.Deadline > 0 {
		out.Late = lateStatuses(decisions)
	}
	if !s.isJob() {
		if err := d.sink.Describe(ctx, d.runs, run, p.Most > 0, out); err != nil && ctx.Err() == nil {
			d.out.log.Warn("failed to compute a run's diagnostics", "run", string(run), "reason", err.Error())
		}
	}
	d.forecast(out, s.manifest, &state, p.Leases > 0)
	return out, nil
}

// leaseStatuses returns the holder and progress of each pack of a run.
func leaseStatuses(run transport.RunID, state *coordinator.RunState, most uint32) (out []transport.LeaseStatus) {
	for i, pack := range state.Packs[:min(len(state.Packs), listedLeases)] {
		l := transport.LeaseStatus{Lease: transport.LeaseRef{Run: run, Pack: transport.PackID(i)}, Committed: uint64(pack.Blocks), Behind: uint64(most - pack.Blocks)}
		if n := len(pack.Leases); n > 0 { // for a straggler, show the newer lease
			l.Lease.Epoch, l.Worker = transport.Epoch(pack.Leases[n-1].Epoch), string(pack.Leases[n-1].Worker)
		}
		out = append(out, l)
	}
	return out
}

// progressState returns a run's state as clients see it.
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

// committedDraws returns the number of committed draws that count, over all chains.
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

// about returns the submitter's description of a run, or the zero value if it cannot be parsed.
func about(m *transport.Manifest) store.Run {
	out, err := store.ParseDescription(m.About)
	if err != nil {
		return store.Run{}
	}
	return out
}

// submitted returns a run's submission time by the submitter's clock, in Unix nanoseconds, or 0 if unknown.
func submitted(about *store.Run) int64 {
	at, err := time.Parse(time.RFC3339, about.Created)
	if err != nil {
		return 0
	}
	return at.UnixNano()
}

// list returns the runs, oldest first. If there are too many, only the most recent are listed.
func (d *statusService) list(ctx context.Context, request *transport.Runs) (transport.Message, error) {
	details, people := request.Details, request.Details && request.People
	most := listedRuns
	if details {
		most = detailedRuns
	}
	var entries []requests.Entry
	states := map[coordinator.RunID]coordinator.RunState{}
	progress := map[coordinator.RunID]coordinator.Progress{}
	d.view(func(m *coordinator.Machine) {
		entries = requests.List(m)
		entries = entries[max(0, len(entries)-most):]
		for _, entry := range entries {
			states[entry.ID], _ = m.Run(entry.ID)
			progress[entry.ID], _ = m.Progress(entry.ID)
		}
	})
	out, waiting := &transport.RunList{}, uint32(0)
	for _, entry := range entries {
		id, isPlan := entry.ID, entry.Request.LacksRun()
		s, err := d.catalog.submission(ctx, transport.RunID(id))
		if transport.KindOf(err) == transport.NotFound && isPlan { // another attempt has just replaced it
			continue
		}
		if err != nil {
			return nil, err
		}
		if s.isJob() && !isPlan && progress[id].Status != coordinator.Running {
			continue
		}
		state, about := states[id], about(s.manifest)
		line := transport.RunSummary{
			Run: transport.RunID(id), Name: s.submit.Name, State: progressState(progress[id]), Chains: s.manifest.Chains,
			Committed: committedDraws(s.manifest, &state), Target: uint64(s.manifest.Chains) * state.Draws, Submitted: submitted(&about),
		}
		if isPlan {
			line.Run, line.State = entry.Request.ID, planState(entry.Request)
		}
		out.Runs = append(out.Runs, line)
		if p := progress[id]; people {
			x := transport.RunPeople{By: s.by}
			if p.Status == coordinator.Running && p.Leases == 0 {
				waiting++
				x.Place = waiting
			}
			out.People = append(out.People, x)
		}
		if details {
			done := d.progress(&line, s.manifest, &state)
			if isPlan && line.State == transport.Failed { // its job has ended, but nothing was sampled
				done = 0
			}
			out.Details = append(out.Details, transport.RunDetails{
				Model:    strings.ToValidUTF8(about.Model[:min(len(about.Model), transport.MaxName)], ""),
				Progress: done, Workers: holders(&state), Bytes: d.sink.Size(line.Run) + inputBytes(s),
			})
		}
	}
	if people && request.Convergence {
		if request.Phases {
			out.Phases = d.live.phases(out.Runs)
		}
		if d.addVerdicts(ctx, out, request.Verdicts); request.Stalls {
			out.Stalls = d.listNotices(ctx, out.Runs)
		}
		d.addRequests(ctx, out, entries, request)
	}
	return out, nil
}

// broadcastVerdict publishes the status of a run that has ended again when its verdict has changed, until that is complete.
func (d *statusService) broadcastVerdict(ctx context.Context, run transport.RunID) {
	pending := func() string { return d.sink.Verdicts(ctx, d.runs, []transport.RunID{run})[0].Pending }
	for last := pending(); last == verdict.BeingChecked || last == verdict.BeingReviewed; {
		if concurrent.Sleep(ctx, publishInterval) != nil {
			return
		}
		if now := pending(); now != last {
			d.broadcast(ctx, run)
			last = now
		}
	}
}

// addVerdicts sets a list's Convergence, and its Verdicts if they are wanted.
func (d *statusService) addVerdicts(ctx context.Context, out *transport.RunList, wanted bool) {
	ids := make([]transport.RunID, len(out.Runs))
	for i, r := range out.Runs {
		ids[i] = r.Run
	}
	if verdict.SetList(out, d.sink.Verdicts(ctx, d.runs, ids)); !wanted {
		out.Verdicts = nil
	}
}

// inputBytes returns the size of a run's program and data, which are stored outside its directory.
func inputBytes(s *submission) (bytes uint64) {
	for _, c := range s.manifest.Columns {
		bytes += c.Size
	}
	for _, f := range s.manifest.Files {
		bytes += f.Object.Size
	}
	return bytes + s.manifest.Program.Size
}

// fractionDone returns the completed fraction of a run's warmup or, after warmup, of its draws, averaged over packs.
func fractionDone(s *coordinator.RunState) float64 {
	warmed, warmup, drawn := countTransitions(s)
	if warmed < warmup {
		return float64(warmed) / float64(warmup)
	}
	if s.Draws == 0 {
		return 1
	}
	return float64(drawn) / float64(uint64(len(s.Packs))*s.Draws)
}

// countTransitions returns a run's completed and planned warmup transitions and its draws, counting one chain per pack.
func countTransitions(s *coordinator.RunState) (warmed, warmup, drawn uint64) {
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

// holders returns the number of workers that hold packs of a run.
func holders(s *coordinator.RunState) uint32 {
	workers := map[coordinator.WorkerID]bool{}
	for _, pack := range s.Packs {
		for _, l := range pack.Leases {
			workers[l.Worker] = true
		}
	}
	return uint32(len(workers))
}
