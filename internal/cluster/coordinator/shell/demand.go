package shell

// This file tells an autoscaler how many cores each run and job can use, and which workers it must not remove.

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Demand is the work that a run or a job has for workers.
type Demand struct {
	Engines []string // of the workers that may take it; nil for any
	Cores   int      // that it can use
	Workers int      // the most that it can spread those over
}

// Load is the demand of all active runs and jobs, in order of submission.
type Load struct {
	Demands []Demand
	Summing []string // the hosts of the workers that own rows of an active run or job
}

// sharedWork is what the workers of a run or a job divide among themselves, whoever holds its packs. The zero value is nothing.
type sharedWork struct {
	cores, workers int
	perPack        bool // each pack has as many cores
}

// sharedWorkOf returns the shared work of a submission with a description.
func sharedWorkOf(m *transport.Manifest, about *store.Run) sharedWork {
	if task.KindOf(m) != "" {
		if about.Table == nil {
			return sharedWork{}
		}
		return passesOver(about.Table.Rows)
	}
	if about.Plan == nil {
		return sharedWork{}
	}
	c, facts := &about.Settings, &about.Plan.Facts
	traits := settings.TraitsOf(m.Kernel.Name)
	makesPasses := c.ShareRows == settings.Yes || traits.Likelihood == settings.SurrogateLikelihood
	isStreamed := c.StreamRows == settings.Yes
	switch {
	case c.SpreadReplicas && traits.Has("spread-replicas"):
		hot := kernels.Tempering{Replicas: c.Replicas}.Hot(facts.Parameters)
		return sharedWork{cores: hot, workers: maxSharers, perPack: true}
	case isStreamed && (makesPasses || traits.Likelihood == settings.SubsampledLikelihood):
		return passesOver(facts.Rows)
	case makesPasses: // rows in memory are shared only while each worker's part takes longer than its messages
		x := passesOver(facts.Rows)
		x.cores = int(min(float64(x.cores), float64(facts.GradientSeconds)/pass.MinSharedSeconds))
		return x
	}
	return sharedWork{}
}

// passesOver returns the work of passes over some rows. A core sums whole shards, and a worker owns whole leaves.
func passesOver(rows int) sharedWork {
	count := (rows + shards.Size - 1) / shards.Size
	leaf := pass.LeafShards(count)
	return sharedWork{cores: count, workers: min(maxSharers, (count+leaf-1)/leaf)}
}

// demandOf returns what a run with some unfinished packs can use. held is the slots of the workers that hold them.
func (s *submission) demandOf(state *coordinator.RunState, packs, held int) Demand {
	if packs == 0 {
		return Demand{}
	}
	shared := s.shared.cores
	if s.shared.perPack {
		shared *= packs
	}
	// A pack sums the parts of its rows on the idle cores of its worker, but does not move to another for them.
	parts := packs * int(s.cores)
	inLockstep := settings.TraitsOf(s.manifest.Kernel.Name).Lockstep && state.Packs[0].Blocks == 0
	if !inLockstep || s.manifest.Width > 1 { // otherwise the tasks of its rounds go wherever there are cores
		parts = min(parts, held)
	}
	return Demand{Cores: max(packs, parts, shared), Workers: max(packs, s.shared.workers)}
}

// Load returns the cluster's load, and whether this coordinator is the leader.
func (s *Shell) Load(ctx context.Context) (load Load, leads bool) {
	if !s.leads.Load() {
		return load, false
	}
	var runs []coordinator.RunState
	var blocks []uint32
	var workers []coordinator.WorkerState
	s.cfg.Machine.View(func(m *coordinator.Machine) {
		workers = m.Workers()
		for _, id := range m.Runs() {
			if p, _ := m.Progress(id); p.Status == coordinator.Running {
				r, _ := m.Run(id)
				runs, blocks = append(runs, r), append(blocks, m.Blocks(id))
			}
		}
	})
	held := map[coordinator.RunID]int{}
	for _, w := range workers {
		info := s.workers.info(w.Worker)
		for i, t := range w.Held {
			if !slices.ContainsFunc(w.Held[:i], func(u coordinator.Tenure) bool { return u.Run == t.Run }) {
				held[t.Run] += int(info.slots)
			}
		}
	}
	quotas := (&quotaPolicy{limits: s.cfg.Limits}).quotas()
	used := quotaCores{}
	for i := range runs {
		r := &runs[i]
		packs := 0
		for _, p := range r.Packs {
			if p.Blocks < blocks[i] {
				packs++
			}
		}
		d := Demand{Cores: packs, Workers: packs}
		var bounds []*coordinator.Quota
		if x, err := s.submission(ctx, transport.RunID(r.Run)); err == nil { // otherwise the error surfaces when a lease is granted
			d, bounds = x.demandOf(r, packs, held[r.Run]), quotas(x.by)
			s.stages.record(r.Run, x.shared)
		}
		if task.HoldsNoSlot(transport.RunID(r.Run)) {
			d = s.stages.between(r.Run, runs)
		}
		d.Engines = s.groups.engines(ctx, r)
		load.Demands = append(load.Demands, s.placement.Load().withReplacements(r.Run, used.limit(d, bounds), workers))
		for _, h := range s.workers.holdings(transport.RunID(r.Run)).Workers {
			if h.Held > 0 {
				load.Summing = append(load.Summing, s.workers.info(coordinator.WorkerID(h.Worker)).host)
			}
		}
	}
	return load, true
}

// lastStages remembers the passes over the rows of each request, so that their workers stay while its planner prepares the next stage.
type lastStages struct {
	mu     sync.Mutex // guards the field below
	passes map[transport.RunID]lastStage
}

type lastStage struct {
	work sharedWork
	seen time.Time
}

// stageMemory is how long an inactive request is remembered. It spans the moment between the end of its run and its checks.
const stageMemory = time.Minute

// record notes that a job or a run is active.
func (l *lastStages) record(id coordinator.RunID, work sharedWork) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.passes == nil {
		l.passes = map[transport.RunID]lastStage{}
	}
	run := task.RunOf(transport.RunID(id))
	last, known := l.passes[run]
	if !known {
		maps.DeleteFunc(l.passes, func(_ transport.RunID, x lastStage) bool { return time.Since(x.seen) > stageMemory })
	}
	switch {
	case task.HoldsNoSlot(transport.RunID(id)):
		work = last.work
	case work.perPack: // replicas leave nothing on their workers
		work = sharedWork{}
	}
	l.passes[run] = lastStage{work: work, seen: time.Now()}
}

// between returns the demand of a request's plan or review. That is none while it waits for a job or has submitted the run, and
// otherwise a core, or those of its last passes.
func (l *lastStages) between(id coordinator.RunID, active []coordinator.RunState) Demand {
	run := task.RunOf(transport.RunID(id))
	for i := range active {
		if other := transport.RunID(active[i].Run); task.RunOf(other) == run && !task.HoldsNoSlot(other) {
			return Demand{}
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	work := l.passes[run].work
	return Demand{Cores: max(1, work.cores), Workers: max(1, work.workers)}
}

// quotaCores counts the cores that are demanded under each quota. Groups count apart, since the scheduler decides how they share one.
type quotaCores map[quotaInGroup]int

type quotaInGroup struct {
	quota   *coordinator.Quota
	engines string
}

// limit returns a demand within what is left of some quotas, and counts it.
func (used quotaCores) limit(d Demand, bounds []*coordinator.Quota) Demand {
	engines := strings.Join(d.Engines, " ")
	for _, q := range bounds {
		d.Cores = min(d.Cores, int(q.Max)-used[quotaInGroup{q, engines}])
	}
	for _, q := range bounds {
		used[quotaInGroup{q, engines}] += d.Cores
	}
	return d
}
