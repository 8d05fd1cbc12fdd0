package peers

// This file gives the peers that are left out for their speed a part of a pass now and then, for which nobody waits. They
// report their times as always, and the coordinator lets them back once those are good.

import (
	"context"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/team"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// trialPause lets a peer free the run between two trials, and is well within the five minutes for which a weight lasts.
	trialPause = servedIdleTime + servedIdleTime/2
	// A trial repeats a pass at least so often and for so long after the first time, which loads the shards. The coordinator
	// needs two measurements of about four seconds each.
	trialPasses = 2
	trialTime   = 12 * time.Second
)

// scheduleTrials starts the trials that are due.
func (s *Sharing) scheduleTrials(ctx context.Context, list *transport.SharerList) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, x := range list.Workers {
		due, isKnown := s.trials[x.Worker]
		switch {
		case isKnown && due.IsZero(): // it is under way
		case weightOf(list, i) > 0 || x.Worker == s.w.Name || !s.slow:
			delete(s.trials, x.Worker)
		case !isKnown:
			s.trials[x.Worker] = time.Now().Add(trialPause)
		case time.Now().After(due):
			s.trials[x.Worker] = time.Time{}
			s.background.Go(func() {
				err := concurrent.Guard(func() error { return s.try(ctx, x.Worker, s.trialRange(list, i)) })
				s.w.reportOverdue(ctx, s.run, x.Worker, err)
				s.mu.Lock()
				defer s.mu.Unlock()
				s.trials[x.Worker] = time.Now().Add(trialPause)
			})
		}
	}
}

// trialRange returns the range that a listed worker would own if all were at full speed.
func (s *Sharing) trialRange(list *transport.SharerList, i int) pass.Range {
	members := make([]team.Member, len(list.Workers))
	for k, x := range list.Workers {
		members[k].Weight = max(1, int(x.Slots))
	}
	return s.Team.Ranges(members)[i]
}

// try has a peer repeat the latest pass for a while.
func (s *Sharing) try(ctx context.Context, name transport.PartyID, part pass.Range) error {
	p := s.peer(name) // its first call opens the run
	if err := s.Team.Try(ctx, p, part); err != nil {
		return err
	}
	for n, began := 0, time.Now(); (n < trialPasses || time.Since(began) < trialTime) && s.isLeftOut(name); n++ {
		if err := s.Team.Try(ctx, p, part); err != nil {
			return err
		}
	}
	return nil
}

// isLeftOut reports whether this worker makes passes without a peer.
func (s *Sharing) isLeftOut(name transport.PartyID) bool {
	if !s.isLeased() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return !slices.ContainsFunc(s.members, func(m member) bool { return m.name == name })
}
