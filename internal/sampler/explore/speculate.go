package explore

// This file fits a block map beside the audit. It is discarded if there are several optima, or if a multilevel map comes
// first. The result is therefore that of the sequential order.

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// MinSpeculativeThreads is the number from which a fit that may be discarded does not hold up the audit. A resource bound.
const MinSpeculativeThreads = 4

// A speculation is the first attempt, under way on other threads or on another worker.
type speculation struct {
	wait    func() *attempt // returns nil if it failed
	discard func()          // ends it, and waits for its threads
}

// assumingOneOptimum returns an explorer whose audit has found one optimum, if its plan then asks for a block map. Otherwise
// it returns nil.
func (e *Explorer) assumingOneOptimum() *Explorer {
	ahead := *e
	ahead.facts = new(*e.facts)
	ahead.facts.Audit = &plan.Audit{Modes: plan.OneOptimum}
	decided, err := plan.Decide(ahead.Given, *ahead.facts)
	ahead.Plan = &decided
	if err != nil || ahead.Next != plan.FitMap || !ahead.Attempt.IsBlockMap() {
		return nil
	}
	if e.facts.Structure.Tall { // the fit needs the audit's correction
		return nil
	}
	return &ahead
}

// MaySpeculate reports whether the first attempt could be made beside the audit.
func (e *Explorer) MaySpeculate() bool { return e.assumingOneOptimum() != nil }

// voidsSpeculation reports whether the audit has contradicted what assumingOneOptimum assumes.
func (e *Explorer) voidsSpeculation() bool {
	return e.facts.Audit.Modes != plan.OneOptimum || e.facts.Audit.FoundByPasses
}

// speculate starts the attempt in this process, if it has threads to spare.
func (e *Explorer) speculate() {
	if e.speculation != nil || e.Threads < MinSpeculativeThreads || concurrent.Recording() {
		return
	}
	ahead := e.assumingOneOptimum()
	if ahead == nil {
		return
	}
	ctx, cancel := context.WithCancel(e.Given.Context)
	ahead.Given.Context = ctx
	var made *attempt
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = chain.Guard(func() (err error) { // FitMap repeats a failed attempt, and reports its error
			made, err = ahead.attemptMap(ahead.firstStarts, 0)
			return err
		})
	}()
	e.speculation = &speculation{
		wait: func() *attempt {
			<-done
			return made
		},
		discard: func() {
			cancel()
			<-done
		},
	}
}

// recordBeside tells a recorder of the task graph that the audit, which lasts until end, has the attempt beside it.
func (e *Explorer) recordBeside() (end func()) {
	if !concurrent.Recording() || !e.MaySpeculate() {
		return func() {}
	}
	endAside := concurrent.StageAside("audit")
	return func() {
		endAside()
		if e.voidsSpeculation() { // an empty stage takes the place of the discarded attempt
			concurrent.Stage("audit")()
		}
	}
}

// endSpeculation discards the speculation, if there is one.
func (e *Explorer) endSpeculation() {
	if e.speculation != nil {
		e.speculation.discard()
		e.speculation = nil
	}
}

// companionResult is an attempt in transit.
type companionResult struct {
	Attempt attempt // without its map
	Map     []byte  // encoded; nil for none
}

// FitForCompanion makes the attempt as a job of its own.
func (e *Explorer) FitForCompanion() (any, error) {
	ahead := e.assumingOneOptimum()
	if ahead == nil {
		return nil, errors.New("the plan does not begin with a block map")
	}
	made, err := ahead.attemptMap(ahead.firstStarts, 0)
	if err != nil {
		return nil, err
	}
	result := &companionResult{Attempt: *made}
	if made.fitted != nil {
		result.Attempt.fitted = nil
		result.Map, err = made.fitted.Encode()
	}
	return result, err
}

// AwaitCompanion makes such a job the speculation. Its submitter ends it.
func (e *Explorer) AwaitCompanion(ctx context.Context, call task.Call) {
	wait := func() *attempt {
		var result companionResult
		err := call.Companion(ctx, &result)
		if err == nil && result.Map != nil {
			result.Attempt.fitted, err = transportmap.Decode(result.Map)
		}
		if err != nil {
			return nil
		}
		return &result.Attempt
	}
	e.speculation = &speculation{wait: wait, discard: func() {}}
}
