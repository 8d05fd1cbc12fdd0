package shell

import (
	"cmp"
	"context"
	"math"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file says what an active run is doing, how far it has come, and when it will end.

// answer replies to a request for a run's status. Early versions cannot decode fields that they have not asked for.
// They skip the broadcasts that have such fields, and ask instead.
func (d *statusService) answer(ctx context.Context, request *transport.Status) (transport.Message, error) {
	var reply transport.Message
	var err error
	if request.Request {
		reply, err = d.requestStatus(ctx, request)
	} else {
		reply, err = d.statusOf(ctx, requests.In(d.view, request.Run))
	}
	s, ok := reply.(*transport.RunStatus)
	if !ok || err != nil {
		return reply, err
	}
	if !request.Verdict {
		s.Verdict = nil
	}
	if !request.Phase && !request.Request {
		s.Phase, s.Expected = "", 0
	}
	return s, nil
}

// forecast sets the phase, the expected draws and the remaining time of a status that has its diagnostics. leased says
// whether any worker has a pack of the run.
func (d *statusService) forecast(s *transport.RunStatus, m *transport.Manifest, state *coordinator.RunState, leased bool) {
	perTransition := d.live.observe(s, state)
	s.Expected = d.sink.ExpectedDraws(m, s)
	d.view(func(machine *coordinator.Machine) {
		if extended, _ := machine.Extended(state.Run); extended && s.Expected > 0 { // it ignores its rule
			s.Expected = s.Target
		}
	})
	switch {
	case s.State == transport.Warming && task.KindOf(m) != "":
		s.Phase = task.KindOf(m).Phase()
	case (s.State == transport.Warming || s.State == transport.Sampling) && d.workers.allCompiling(state):
		s.Phase = compilingPhase
	case s.State == transport.Warming && inLockstepWarmup(m, state):
		s.Window, s.Windows = d.workers.rounds(s.Run, state), 0
		s.Phase = pace.LockstepPhase(s.Window, d.workers.agreement(s.Run, state))
	case !leased:
	case s.State == transport.Warming:
		s.SecondsLeft = secondsLeftInWarmup(s, state, m, perTransition)
	default:
		s.SecondsLeft = secondsLeft(s, m)
	}
	d.live.setForecast(s)
}

// inLockstepWarmup reports whether a run has yet to finish a lockstep warmup. All of that is the first block of the first
// pack, so the blocks of the other packs say nothing about its progress.
func inLockstepWarmup(m *transport.Manifest, state *coordinator.RunState) bool {
	return settings.TraitsOf(m.Kernel.Name).Lockstep && len(state.Packs) > 0 && state.Packs[0].Blocks == 0
}

// progress returns a run's transport.RunDetails.Progress.
func (d *statusService) progress(r *transport.RunSummary, m *transport.Manifest, state *coordinator.RunState) float64 {
	if inLockstepWarmup(m, state) {
		return 0
	}
	if expected := d.live.expected(r.Run); r.State == transport.Sampling && expected > 0 {
		return pace.Drawn(r.Committed, expected, r.Target)
	}
	return fractionDone(state)
}

// secondsLeft extrapolates from the sampling rate so far to when a run will have all its draws, or those that its stop
// rule is expected to need.
func secondsLeft(s *transport.RunStatus, m *transport.Manifest) float64 {
	if s.State.Ended() || s.Committed == 0 || s.Sampling == 0 {
		return math.NaN()
	}
	goal := cmp.Or(s.Expected, s.Target)
	if s.Committed < min(uint64(m.Chains)*uint64(m.Block)/2, goal/10) { // most of the work so far is in uncommitted blocks
		return math.NaN()
	}
	return s.Sampling / float64(s.Committed) * float64(goal-min(s.Committed, goal))
}

// secondsLeftInWarmup estimates when a run that is still in warmup will finish. recent is the time in which all packs
// have lately made a transition, or NaN. Without it, the mean since the start is used once a pack has draws, since packs
// that wait for a worker keep the run in warmup.
func secondsLeftInWarmup(status *transport.RunStatus, s *coordinator.RunState, m *transport.Manifest, recent float64) float64 {
	warmed, warmup, drawn := countTransitions(s)
	drawn *= uint64(m.Thin)
	perChain := cmp.Or(status.Expected, status.Target) / uint64(m.Chains)
	draws := max(drawn, uint64(len(s.Packs))*perChain*uint64(m.Thin))
	left := float64(warmup - warmed + draws - drawn)
	if took := status.Warmup - status.Compile; math.IsNaN(recent) && drawn > 0 && took > 0 {
		return took / float64(warmed+drawn) * left
	}
	return recent / float64(len(s.Packs)) * left
}
