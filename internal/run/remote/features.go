package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// fleet is what a cluster says about its workers.
type fleet struct {
	*transport.WorkerList
	own string // this program's version
}

// live returns the workers that may take a run with an engine, or with any if it is "".
func (f fleet) live(engine string) []transport.WorkerSummary {
	return slices.DeleteFunc(slices.Clone(f.Workers), func(w transport.WorkerSummary) bool {
		return w.Draining || w.Lost() || !coordinator.HasEngine(w.Class, engine)
	})
}

// starts reports whether the cluster starts workers of an engine on demand, or any if it is "".
func (f fleet) starts(engine string) bool {
	groups := groupsOf(f.WorkerList)
	serves := func(g feature.Group) bool { return g.Serves(engine) }
	return f.Autoscales && (engine == "" || len(groups) == 0 || slices.ContainsFunc(groups, serves))
}

// memory returns what the smallest worker of a group has for runs, also one that is still to start. engine is as from
// ChooseGroup. If the cluster can't tell, this machine's free memory is the only estimate.
func (f fleet) memory(engine string) int64 {
	return cmp.Or(feature.LeastMemory(classFeatures(f.WorkerList, feature.MemoryClass), engine), freemem.Bytes())
}

// otherVersion says which of the coordinator and the workers of an engine has another version than this program, or returns "".
// Its plan might give other draws.
func (f fleet) otherVersion(engine string) string {
	if f.Version != f.own {
		return "the coordinator has another version of drey"
	}
	for _, w := range f.live(engine) {
		if !feature.HasVersion(w.Class, f.own) {
			return fmt.Sprintf("the worker %s has another version of drey", w.Worker)
		}
	}
	return ""
}

// check refuses a job that the cluster's workers do not support.
func (f fleet) check(j *job.Job, m *transport.Manifest) error {
	about, err := store.ParseDescription(m.About)
	if err != nil {
		return err
	}
	return f.supports(feature.Needs(string(j.Config.Kernel), &about), m.Engine)
}

// supports returns an error if a run could go only to workers that lack a feature. The coordinator keeps it away from those.
func (f fleet) supports(needs []string, engine string) (err error) {
	for _, w := range f.live(engine) {
		has := classFeatures(f.WorkerList, w.Class)
		isUnknown := has == nil // it has yet to register with a new leader
		missing := feature.Missing(needs, has)
		if isUnknown || len(missing) == 0 || f.Autoscales {
			return nil
		}
		err = message.Errorf("the worker %s (%s) is too old for this run: it lacks %s. Upgrade the workers, or submit with their version of drey",
			w.Worker, w.Class, phrase.List(missing))
	}
	return err
}

// checkReleases refuses a cluster with a worker that is too old, which a coordinator of the last release admits.
func (f fleet) checkReleases() error {
	for _, w := range f.live("") {
		if has := classFeatures(f.WorkerList, w.Class); has != nil {
			if err := feature.CheckFeatures("the worker "+string(w.Worker), has); err != nil {
				return err
			}
		}
	}
	return nil
}

// explainFailure adds to the error of a failed run that a worker has another version of drey, if one has. Features cover
// only the differences that are known, and an old worker cannot tell a newer program from a damaged one.
func explainFailure(ctx context.Context, conn *client.Client, failure error) error {
	workers, err := conn.Workers(ctx)
	if err != nil {
		return failure
	}
	for _, w := range workers {
		if !w.Lost() && !feature.HasVersion(w.Class, build.Drey()) {
			return fmt.Errorf("%w\nthe worker %s (%s) has another version of drey than this one, %s: "+
				"if the model runs locally, use one version everywhere", failure, w.Worker, w.Class, build.Drey())
		}
	}
	return failure
}
