package shell

// This file does what a request needs of the leader when nobody asks: it has the run reviewed, and stops and removes the
// jobs that are no longer needed. Each step follows from the state machine alone, so any leader can take the next.

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// upkeepInterval is the time between two looks at the requests if no run changes. A pause is at most this late.
const upkeepInterval = time.Second

// changed has the requests looked at soon.
func (s *requestService) changed() {
	concurrent.Signal(s.wake)
}

// keepUpRequests looks after all requests until ctx ends.
func (r *leaderTerm) keepUpRequests(ctx context.Context) error {
	ticker := time.NewTicker(upkeepInterval)
	defer ticker.Stop()
	var reasons LogThrottle
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-r.requests.wake:
		}
		var ids []transport.RunID
		r.view(func(m *coordinator.Machine) { ids = requestIDs(m) })
		r.forgetRemoved()
		for _, id := range ids {
			if err := r.keepUp(ctx, id); err != nil && ctx.Err() == nil && reasons.Allow(err.Error()) {
				r.cfg.Log.Warn("failed to advance a request; will retry", "run", string(id), "reason", err.Error())
			}
		}
	}
}

// forgetRemoved drops the soft state of what no longer exists.
func (r *leaderTerm) forgetRemoved() {
	s := r.requests
	r.view(func(m *coordinator.Machine) {
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.DeleteFunc(s.reports, func(id transport.RunID, _ task.Report) bool { return !memberOf(m, id).isRunning() })
		maps.DeleteFunc(s.outcomes, func(id transport.RunID, _ *task.Outcome) bool { return !memberOf(m, id).exists() })
		maps.DeleteFunc(s.attached, func(id transport.RunID, _ time.Time) bool { return !requestOf(m, id).subject().isRunning() })
	})
}

// keepUp takes the steps that are due for one request.
func (r *leaderTerm) keepUp(ctx context.Context, id transport.RunID) error {
	r.requests.changes.Lock()
	defer r.requests.changes.Unlock()
	q := requestIn(r.view, id)
	if !q.exists() {
		return r.removeMembers(ctx, slices.Concat(q.superseded, []member{q.plan}, q.reviews, q.jobs))
	}
	request, err := r.catalog.submission(ctx, q.plan.id)
	if err != nil {
		return err
	}
	if err := r.pauseIfDetached(ctx, q, request.link); err != nil {
		return err
	}
	review, isDue, err := r.reviewOf(ctx, q, request.link)
	if err != nil {
		return err
	}
	unneeded := slices.DeleteFunc(slices.Concat(q.superseded, q.reviews), func(x member) bool { return x.id == review.id })
	if err := r.removeMembers(ctx, unneeded); err != nil {
		return err
	}
	switch {
	case q.plan.isRunning() || review.isRunning():
		return nil
	case isDue && !review.exists():
		return r.submitReview(ctx, q, request)
	case q.run.exists() && !request.link.Checks: // otherwise reviews use their results, for jobRetention
		return r.removeMembers(ctx, q.jobs)
	}
	return r.stopMembers(ctx, q.jobs)
}

func (r *leaderTerm) removeMembers(ctx context.Context, members []member) error {
	for _, x := range members {
		if !x.exists() {
			continue
		}
		if err := r.removeMember(ctx, x); err != nil {
			return err
		}
	}
	return nil
}

func (r *leaderTerm) stopMembers(ctx context.Context, members []member) error {
	for _, x := range members {
		if !x.isRunning() {
			continue
		}
		if _, err := r.proposer.propose(ctx, r.ownStop(x.id, orphanMark)); err != nil {
			return err
		}
	}
	return nil
}

// reviewOf returns the review of a run's present draws, if it has one, and whether it should. A paused run gets none, since
// it is to leave the workers alone.
func (b *catalog) reviewOf(ctx context.Context, q userRequest, terms task.Link) (review member, isDue bool, err error) {
	hasEnded := q.run.Status == coordinator.Done || (q.run.Status == coordinator.Stopped && !q.paused)
	if !terms.Checks || !q.run.exists() || !hasEnded || q.run.Draws == 0 {
		return member{}, false, nil
	}
	for _, x := range q.reviews {
		s, err := b.submission(ctx, x.id)
		if transport.KindOf(err) == transport.NotFound { // it has just been removed
			continue
		}
		if err != nil {
			return member{}, true, err
		}
		if s.link.Draws == q.run.Draws {
			return x, true, nil
		}
	}
	return member{}, true, nil
}

// submitReview starts the review of a run. Its arguments are those of the plan, which keeps them from being deleted.
func (r *leaderTerm) submitReview(ctx context.Context, q userRequest, request *submission) error {
	m := *request.manifest
	m.Kernel = task.NewManifest(task.Review, []transport.Object{m.Program}, "").Kernel
	s, err := r.derived(ctx, q, &m, task.Link{Draws: q.run.Draws})
	if err != nil {
		return err
	}
	var id transport.RunID
	r.view(func(machine *coordinator.Machine) { id = derivedJobID(machine, q.id, s) })
	return r.create(ctx, id, s)
}

// Checks implements sink.Reviewed.
func (s *Shell) Checks(ctx context.Context, run transport.RunID) (*store.Run, error) {
	checks, _, err := s.Review(ctx, run)
	return checks, err
}

// Review implements sink.Reviews. The checks stay in the review's block, which is replicated as the draws are.
func (s *Shell) Review(ctx context.Context, run transport.RunID) (checks *store.Run, pending bool, err error) {
	q := requestIn(s.cfg.Machine.View, run)
	if !q.exists() {
		return nil, false, nil
	}
	request, err := s.submission(ctx, q.plan.id)
	if err != nil {
		return nil, false, err
	}
	review, isDue, err := s.reviewOf(ctx, q, request.link)
	if err != nil || !isDue || review.Status != coordinator.Done {
		return nil, isDue && (!review.exists() || review.isRunning()), err
	}
	outcome, _, err := s.readOutcome(ctx, s.cfg.Sink, review.id)
	if err != nil {
		return nil, false, err
	}
	return outcome.Checks, false, nil
}
