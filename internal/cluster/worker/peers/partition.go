package peers

// This file chooses the workers that share the passes of a run, and their ranges. A new division takes effect only once all of
// its members have loaded their ranges. The exceptions are the first, and those during a job's first pass, which loads them anyway.

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/team"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// openGrace is how long the first pass waits for peers, besides twice the time that this worker took to open the run.
	openGrace = 3 * time.Second
	// joinGrace is how long a division waits for a newcomer to load its range. It may then go on loading during its
	// peerBackoff, in which the others can be divided without it.
	joinGrace        = 10 * time.Second
	peerBackoff      = 30 * time.Second   // how long a peer that has failed is skipped
	reminderInterval = servedIdleTime / 3 // between reminders to peers that their parts are still needed
)

// member is a worker of a division.
type member struct {
	name   transport.PartyID
	slots  int
	weight int // 0 only for this worker, if it is left out
}

// partition is the state of a Sharing's division. Only its poll uses it.
type partition struct {
	proposed []member  // the division that is being prepared
	since    time.Time // when that was first proposed
	waiting  time.Time // since when the first pass has waited for peers
	reminded time.Time // when peers were last asked to keep their parts
}

// repartition takes a step towards the division that the coordinator's list calls for.
func (s *Sharing) repartition(ctx context.Context, list *transport.SharerList) error {
	wanted := s.candidates(list)
	s.mu.Lock()
	current := s.members
	s.mu.Unlock()
	x := &s.partition
	if slices.Equal(wanted, current) {
		if time.Since(x.reminded) >= reminderInterval {
			x.reminded = time.Now()
			s.hold(ctx, current, s.ranges(current))
		}
		return nil
	}
	open := s.hold(ctx, wanted, make([]pass.Range, len(wanted)))
	if !s.begun.Load() {
		if x.waiting.IsZero() {
			x.waiting = time.Now()
		}
		opening := len(open) < len(s.candidates(list)) // without those that have just failed
		if opening && time.Since(x.waiting) < openGrace+2*s.OpenTime {
			return nil
		}
		return s.use(open)
	}
	if passes, _ := s.Team.Made(); passes == 0 && s.isJob() { // a survey or a validation has no other pass to join
		if slices.Equal(open, current) {
			return nil
		}
		return s.use(open)
	}
	if !slices.Equal(open, x.proposed) {
		x.proposed, x.since = open, time.Now()
	}
	ready := s.hold(ctx, open, s.ranges(open))
	x.reminded = time.Now()
	if len(ready) == len(open) {
		x.proposed = nil
		if slices.Equal(open, current) {
			return nil
		}
		return s.use(open)
	}
	for _, m := range open {
		isNew := m.name != s.w.Name && !slices.ContainsFunc(current, func(c member) bool { return c.name == m.name })
		if isNew && !slices.Contains(ready, m) && time.Since(x.since) > joinGrace {
			s.skipPeer(m.name, errStillLoading)
		}
	}
	return nil
}

var errStillLoading = errors.New("it is still loading its rows")

// candidates returns this worker and the listed ones that are neither left out nor have failed recently, in the order of the
// list. It returns only this one if sharing is not worthwhile.
func (s *Sharing) candidates(list *transport.SharerList) (out []member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, x := range list.Workers {
		m := member{name: x.Worker, slots: max(1, int(x.Slots)), weight: weightOf(list, i)}
		isUsable := s.slow && m.weight > 0 && time.Now().After(s.skipped[m.name])
		if m.name == s.w.Name || isUsable {
			out = append(out, m)
		}
	}
	if !slices.ContainsFunc(out, func(m member) bool { return m.name == s.w.Name }) { // the coordinator has not heard from it yet
		return []member{{name: s.w.Name, slots: s.w.Slots, weight: 1}}
	}
	return out
}

// weightOf returns the weight of a listed worker.
func weightOf(list *transport.SharerList, i int) int {
	if len(list.Weights) == len(list.Workers) {
		return int(list.Weights[i])
	}
	return max(1, int(list.Workers[i].Slots))
}

// team returns a division as package team takes it.
func (s *Sharing) team(members []member) []team.Member {
	out := make([]team.Member, len(members))
	for i, m := range members {
		out[i] = team.Member{Weight: m.weight, Threads: m.slots}
		if m.name != s.w.Name {
			out[i].Peer = s.peer(m.name)
		}
	}
	return out
}

func (s *Sharing) peer(name transport.PartyID) peer {
	return peer{w: s.w, grant: s.grant, name: name}
}

func (s *Sharing) ranges(members []member) []pass.Range { return s.Team.Ranges(s.team(members)) }

// hold asks each member to open the run and to load its range, and returns those that have. Peers that fail are skipped.
func (s *Sharing) hold(ctx context.Context, members []member, ranges []pass.Range) (ready []member) {
	isReady := make([]bool, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		if m.name == s.w.Name {
			isReady[i], _ = s.load(ranges[i].List()) // an error in the data recurs in a pass
			continue
		}
		all.Go(func() {
			var err error
			if isReady[i], err = s.peer(m.name).hold(ctx, ranges[i].List()); err != nil && ctx.Err() == nil {
				s.skipPeer(m.name, err)
			}
		})
	}
	all.Wait()
	for i, m := range members {
		if isReady[i] {
			ready = append(ready, m)
		}
	}
	return ready
}

// use switches to a division.
func (s *Sharing) use(members []member) error {
	self := slices.IndexFunc(members, func(m member) bool { return m.name == s.w.Name })
	own := s.ranges(members)[self].List()
	if s.Sums != nil && s.begun.Load() {
		if err := s.Sums.Keep(own); err != nil {
			return err
		}
	}
	s.owned.Store(int64(len(own)))
	s.mu.Lock()
	s.members = members
	s.mu.Unlock()
	s.Team.Use(s.team(members))
	s.begun.Store(true)
	s.partition.reminded = time.Time{}
	s.w.Log.Info("passes over the rows are shared", "run", s.run, "workers", len(members), "own", len(own))
	return nil
}

// skipPeer excludes a peer for peerBackoff.
func (s *Sharing) skipPeer(name transport.PartyID, err error) {
	s.w.Log.Info("peer excluded from passes over the rows", "run", s.run, "other", name, "reason", err)
	s.w.reportOverdue(s.ctx, s.run, name, err)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.skipped[name] = time.Now().Add(peerBackoff)
	if i := slices.IndexFunc(s.members, func(m member) bool { return m.name == name }); i >= 0 {
		s.members = slices.Clone(s.members)
		s.members[i].weight = -1 // no wanted division is equal to this one any more
	}
}
