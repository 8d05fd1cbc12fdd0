package shell

// This file has the groups of workers of a cluster with an autoscaler. A run uses one of them, so that only that one grows.
// Clients name its engine. For released clients, which don't, the coordinator applies the same default.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/transport"
)

// workerGroups lists the groups.
type workerGroups struct {
	scaled  func(context.Context) []feature.Group // Config.Groups
	workers *registry
}

// list returns a group for each engine of the autoscaler or of a live worker, beginning with the default. It returns nil
// without an autoscaler. It must not be called within View.
func (g *workerGroups) list(ctx context.Context) []feature.Group {
	if g.scaled == nil {
		return nil
	}
	var groups []feature.Group
	for _, x := range g.scaled(ctx) {
		groups = addSlots(groups, x)
	}
	if len(groups) == 0 {
		return nil
	}
	scaled := slices.Clone(groups)
	for _, w := range g.workers.list(false).Workers {
		if engine := engineOf(w.Class); !w.Draining && !w.Lost() && !anyServes(scaled, engine) {
			groups = addSlots(groups, feature.Group{Engine: engine, Slots: int(w.Slots)})
		}
	}
	rank := func(x feature.Group) uint { return uint(slices.Index(engines.ForCPUs(), x.Engine)) } // the others last
	slices.SortStableFunc(groups, func(a, b feature.Group) int { return cmp.Compare(rank(a), rank(b)) })
	return groups
}

// memory returns the features of feature.MemoryClass, with or without an autoscaler. It must not be called within View.
func (g *workerGroups) memory(ctx context.Context, workers []transport.WorkerSummary) (features []string) {
	least := map[string]int64{}
	add := func(engine string, bytes int64) {
		if bytes > 0 {
			least[engine] = min(bytes, cmp.Or(least[engine], bytes))
		}
	}
	if g.scaled != nil {
		for _, x := range g.scaled(ctx) {
			add(x.Engine, x.Memory)
		}
	}
	for _, w := range workers {
		if !w.Draining && !w.Lost() {
			add(engineOf(w.Class), int64(g.workers.info(coordinator.WorkerID(w.Worker)).memory))
		}
	}
	for _, engine := range slices.Sorted(maps.Keys(least)) {
		features = append(features, feature.Memory{Engine: engine, Bytes: least[engine]}.Feature())
	}
	return features
}

func addSlots(groups []feature.Group, x feature.Group) []feature.Group {
	i := slices.IndexFunc(groups, func(g feature.Group) bool { return g.Engine == x.Engine })
	if i < 0 {
		return append(groups, x)
	}
	groups[i].Slots += x.Slots
	return groups
}

func anyServes(groups []feature.Group, engine string) bool {
	return slices.ContainsFunc(groups, func(g feature.Group) bool { return g.Serves(engine) })
}

// engineOf returns the engine of a replay class.
func engineOf(class string) string {
	engine, _, _ := strings.Cut(class, " ")
	return engine
}

// ownEngines returns the engines to which a run is bound: one, unless it mixes them. It returns nil if any worker may begin it.
func ownEngines(r *coordinator.RunState) (engines []string) {
	switch {
	case r.Class != "":
		return []string{engineOf(r.Class)}
	case r.Spec.Engine != "":
		return []string{r.Spec.Engine}
	}
	for _, class := range r.Spec.Classes {
		if engine := engineOf(class); !slices.Contains(engines, engine) {
			engines = append(engines, engine)
		}
	}
	return engines
}

// engines is ownEngines, or else that of the default group.
func (g *workerGroups) engines(ctx context.Context, r *coordinator.RunState) []string {
	if own := ownEngines(r); own != nil {
		return own
	}
	if groups := g.list(ctx); len(groups) > 0 {
		return []string{groups[0].Engine}
	}
	return nil
}

// admits reports whether workers of a replay class are in a run's group.
func admits(engines []string, class string) bool {
	return engines == nil || slices.ContainsFunc(engines, func(engine string) bool { return coordinator.HasEngine(class, engine) })
}

// excludeOtherGroups keeps the runs that are bound to no engine away from a worker outside the default group.
func (d *leaseService) excludeOtherGroups(ctx context.Context, worker coordinator.WorkerID, claims map[coordinator.RunID]coordinator.Claim) {
	if d.groups.scaled == nil {
		return
	}
	var w coordinator.WorkerState
	var unbound []coordinator.RunID
	d.proposer.View(func(m *coordinator.Machine) {
		w, _ = m.Worker(worker)
		for run := range claims {
			if m.TakesAnyWorker(run) {
				unbound = append(unbound, run)
			}
		}
	})
	if len(unbound) == 0 || admits(d.groups.engines(ctx, &coordinator.RunState{}), w.Class) {
		return
	}
	for _, run := range unbound {
		claim := claims[run]
		claim.Fit = coordinator.Unfit
		claims[run] = claim
	}
}

// missingGroup says that the cluster can start no worker with an engine, or returns "".
func (g *workerGroups) missingGroup(ctx context.Context, engine string) string {
	groups := g.list(ctx)
	if engine == "" || len(groups) == 0 || anyServes(groups, engine) {
		return ""
	}
	var have []string
	for _, x := range groups {
		have = append(have, x.Engine)
	}
	return "no group of workers has the engine " + engine + ", only " + strings.Join(have, ", ") + ": add one, or submit the run with another --engine"
}
