package requests

// This file does what a request needs of the leader when nobody asks: it has the run reviewed, and stops and removes the
// jobs that are no longer needed. Each step follows from the state machine alone, so any leader can take the next.

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// upkeepInterval is the time between two looks at the requests if no run changes. A pause is at most this late.
const upkeepInterval = time.Second

// Changed has the requests looked at soon.
func (r *Service) Changed() { concurrent.Signal(r.wake) }

// Run looks after all requests until ctx ends. It reports the steps that fail, and retries them.
func (r *Service) Run(ctx context.Context, failed func(transport.RunID, error)) error {
	ticker := time.NewTicker(upkeepInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-r.wake:
		}
		var ids []transport.RunID
		r.leader.View(func(m *coordinator.Machine) { ids = requestIDs(m) })
		r.forgetRemoved()
		for _, id := range ids {
			if err := r.keepUp(ctx, id); err != nil && ctx.Err() == nil {
				failed(id, err)
			}
		}
	}
}

// forgetRemoved drops the soft state of what no longer exists.
func (r *Service) forgetRemoved() {
	r.leader.View(func(m *coordinator.Machine) {
		r.mu.Lock()
		defer r.mu.Unlock()
		maps.DeleteFunc(r.reports, func(id transport.RunID, _ task.Report) bool { return !memberOf(m, id).IsRunning() })
		maps.DeleteFunc(r.attached, func(id transport.RunID, _ time.Time) bool { return !Of(m, id).Subject().IsRunning() })
	})
}

// keepUp takes the steps that are due for one request.
func (r *Service) keepUp(ctx context.Context, id transport.RunID) error {
	r.changes.Lock()
	defer r.changes.Unlock()
	q := In(r.leader.View, id)
	if !q.Exists() {
		return r.removeMembers(ctx, slices.Concat(q.superseded, []Member{q.Plan}, q.reviews, q.jobs))
	}
	request, err := r.leader.Submission(ctx, q.Plan.ID)
	if err != nil {
		return err
	}
	if err := r.pauseIfDetached(ctx, q, request.Link); err != nil {
		return err
	}
	review, isDue, err := q.Review(ctx, r.leader.Submission)
	if err != nil {
		return err
	}
	unneeded := slices.DeleteFunc(slices.Concat(q.superseded, q.reviews), func(x Member) bool { return x.ID == review.ID })
	if err := r.removeMembers(ctx, unneeded); err != nil {
		return err
	}
	switch {
	case q.Plan.IsRunning() || review.IsRunning():
		return nil
	case isDue && !review.Exists():
		return r.submitReview(ctx, q, request)
	case q.Run.Exists() && !request.Link.Checks: // otherwise reviews use their results, until those expire
		return r.removeMembers(ctx, q.jobs)
	}
	return r.stopMembers(ctx, q.jobs)
}

func (r *Service) removeMembers(ctx context.Context, members []Member) error {
	for _, x := range members {
		if !x.Exists() {
			continue
		}
		if err := r.removeMember(ctx, x); err != nil {
			return err
		}
	}
	return nil
}

func (r *Service) stopMembers(ctx context.Context, members []Member) error {
	for _, x := range members {
		if !x.IsRunning() {
			continue
		}
		if _, err := r.leader.Propose(ctx, OwnStop(r.leader.View, x.ID, orphanMark)); err != nil {
			return err
		}
	}
	return nil
}

// Review returns the review of a run's present draws, if it has one, and whether it should. A paused run gets none, since
// it is to leave the workers alone.
func (q Request) Review(ctx context.Context, lookUp Catalog) (review Member, isDue bool, err error) {
	hasEnded := q.Run.Status == coordinator.Done || (q.Run.Status == coordinator.Stopped && !q.Paused)
	if !q.Exists() || !q.Run.Exists() || !hasEnded || q.Run.Draws == 0 {
		return Member{}, false, nil
	}
	if request, err := lookUp(ctx, q.Plan.ID); err != nil || !request.Link.Checks {
		return Member{}, false, err
	}
	for _, x := range q.reviews {
		s, err := lookUp(ctx, x.ID)
		if transport.KindOf(err) == transport.NotFound { // it has just been removed
			continue
		}
		if err != nil {
			return Member{}, true, err
		}
		if s.Link.Draws == q.Run.Draws {
			return x, true, nil
		}
	}
	return Member{}, true, nil
}

// submitReview starts the review of a run. Its arguments are those of the plan, which keeps them from being deleted.
func (r *Service) submitReview(ctx context.Context, q Request, request *Submission) error {
	m := *request.Manifest
	m.Kernel = task.NewManifest(task.Review, []transport.Object{m.Program}, "").Kernel
	s, err := r.derived(ctx, q, &m, task.Link{Draws: q.Run.Draws})
	if err != nil {
		return err
	}
	var id transport.RunID
	r.leader.View(func(machine *coordinator.Machine) { id = derivedJobID(machine, q.ID, s) })
	return r.leader.Create(ctx, id, s)
}
