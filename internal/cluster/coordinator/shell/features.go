package shell

import (
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Workers announce their features when they register. That is soft state, so a leader that has not seen a worker
// register asks it to do so again before it leases it a pack.

// announce records the features with which a worker registers. Its memory is kept apart, since it is not that of its class.
func (i *workerInfo) announce(features []string) {
	i.features = nil
	for _, f := range features {
		if m, ok := feature.ParseMemory(f); ok {
			i.memory = uint64(m.Bytes)
		} else {
			i.features = append(i.features, f)
		}
	}
}

// lacks returns the features that a run needs and a registered worker of a replay class does not have.
func (i *workerInfo) lacks(s *submission, class string) []string {
	if s.isPlanner() { // a request has a format, so any version that reads it will do
		return feature.Missing([]string{feature.Requests(s.format)}, i.features)
	}
	if s.isJob() && !feature.HasVersion(class, s.version) {
		return []string{"the jobs of drey " + s.version}
	}
	return feature.Missing(s.needs, i.features)
}

// classFeatures returns the features of the replay classes of the listed workers.
func (r *registry) classFeatures(workers []transport.WorkerSummary) (out []transport.ClassFeatures) {
	for _, w := range workers {
		info := r.info(coordinator.WorkerID(w.Worker))
		if info.registered && !slices.ContainsFunc(out, func(c transport.ClassFeatures) bool { return c.Class == w.Class }) {
			out = append(out, transport.ClassFeatures{Class: w.Class, Features: info.features})
		}
	}
	return out
}

// excludeUnsupported keeps the runs that a worker does not support away from it.
func (d *leaseService) excludeUnsupported(ctx context.Context, worker coordinator.WorkerID, claims map[coordinator.RunID]coordinator.Claim) {
	if len(claims) == 0 {
		return
	}
	var w coordinator.WorkerState
	d.proposer.View(func(m *coordinator.Machine) { w, _ = m.Worker(worker) })
	info := d.workers.info(worker)
	for run, claim := range claims {
		if s, err := d.catalog.submission(ctx, transport.RunID(run)); err == nil && len(info.lacks(s, w.Class)) > 0 {
			claim.Fit = coordinator.Unfit
			claims[run] = claim
		}
	}
}

// unsupported says what the live workers that otherwise suit a run lack, or returns "" if one of them supports it.
func (d *statusService) unsupported(ctx context.Context, run transport.RunID, workers []coordinator.WorkerState, suits []coordinator.WorkerID) (text string) {
	s, err := d.catalog.submission(ctx, run)
	if err != nil {
		return ""
	}
	for _, w := range d.workers.alive(workers, d.placement.began) {
		if !slices.Contains(suits, w.Worker) {
			continue
		}
		info := d.workers.info(w.Worker)
		missing := info.lacks(s, w.Class)
		if !info.registered || len(missing) == 0 {
			return ""
		}
		text = fmt.Sprintf("no worker supports the run: %s (%s) lacks %s. Upgrade the workers to the version of drey that submitted it",
			info.describe(transport.PartyID(w.Worker)), w.Class, phrase.List(missing))
	}
	return text
}
