package results

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// This file has the table of the checks that examine the posterior beyond its draws. The JSON, the report and the
// CmdStan console all read it.

// Status is the outcome of a check.
type Status string

// The values of Status. Only Passed is evidence that the draws are right.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	NotMade Status = "not_made"
)

// Outcome is the result of a check.
type Outcome struct {
	Status Status `json:"status"`
	Reason string `json:"reason,omitempty"` // a clause: what it found, why it was not made, or why a pass is coarse
	Coarse bool   `json:"coarse"`
}

// Check is a check with its outcome.
type Check struct {
	Key   string // in the JSON
	Title string // what it looks for
	Outcome
}

// Reasons that several checks share.
const (
	IsApproximation = "the draws are those of a variational approximation"
	notStored       = "no check is stored for these draws"
)

// Checks returns the outcomes of all checks. It is nil for draws that no sampler or fit made.
func (s *Summary) Checks() []Check {
	if !s.Run.Schema.SampleStats {
		return nil
	}
	return []Check{
		{Key: "modes", Title: "other modes", Outcome: s.ModesOutcome()},
		{Key: "tails", Title: "unexplored tails", Outcome: s.TailsOutcome()},
		{Key: "solvers", Title: "solver tolerances", Outcome: s.solversOutcome()},
		{Key: "priors", Title: "prior-data conflict", Outcome: s.priorsOutcome()},
	}
}

// checksObject returns the value of "checks" in the JSON, or nil.
func (s *Summary) checksObject() any {
	object := map[string]Outcome{}
	for _, c := range s.Checks() {
		object[c.Key] = c.Outcome
	}
	if len(object) == 0 {
		return nil
	}
	return object
}

// NotMadeFor returns the reasons that a run records for the given number of draws per chain.
func NotMadeFor(run *store.Run, draws int) store.ChecksNotMade {
	if reasons := run.ChecksNotMade; reasons != nil && reasons.Draws == draws {
		return *reasons
	}
	return store.ChecksNotMade{Draws: draws}
}

func notMade(reason string) Outcome { return Outcome{Status: NotMade, Reason: reason} }

func coarsePass(reason string) Outcome { return Outcome{Status: Passed, Reason: reason, Coarse: true} }

// ModesOutcome returns the outcome of the search for modes. A missed mode fails it, whoever found that.
func (s *Summary) ModesOutcome() Outcome {
	search := s.Run.ModeSearch
	if finding := s.modesFinding(); finding != "" {
		return Outcome{Status: Failed, Reason: finding, Coarse: search != nil && search.Coarse}
	}
	switch {
	case s.Fit != nil:
		return notMade(IsApproximation)
	case search == nil:
		return notMade("the run records no search")
	case search.NotMade != "":
		return notMade(search.NotMade)
	case search.Searches == 0 || (search.Failed > search.Searches && search.Searches < audit.MinStarts): // earlier versions recorded no reason
		return notMade("too few searches converged")
	case len(s.Modes) < len(search.Others):
		return notMade("the run has no draws of the parameters in which the modes differ")
	case search.Incomplete:
		return coarsePass("there are more modes than the search could list")
	case search.Coarse:
		return coarsePass("the search was short, or made on only some of the rows")
	}
	return Outcome{Status: Passed}
}

// modesFinding says how the draws misrepresent the posterior's modes, or may; "" if nothing suggests that.
func (s *Summary) modesFinding() string {
	return cmp.Or(s.evidenceOfChains().ModesFinding(), verdict.ModeWeightFinding(s.Run, s.Draws))
}

// TailsOutcome returns the outcome of the check for mass beyond the draws.
func (s *Summary) TailsOutcome() Outcome {
	switch check, finding := s.TailCheck(), verdict.TailFinding(s.Run, s.Draws); {
	case check == nil:
		return notMade(cmp.Or(NotMadeFor(s.Run, s.Draws).Tails, notStored))
	case finding != "":
		return Outcome{Status: Failed, Reason: finding, Coarse: check.Coarse}
	case check.Coarse:
		return coarsePass("the run is too short, or the model too large, to examine every direction closely")
	}
	return Outcome{Status: Passed}
}

func (s *Summary) solversOutcome() Outcome {
	switch check, finding := s.SolverCheck(), verdict.SolverFinding(s.Run, s.Draws); {
	case check == nil:
		return notMade(cmp.Or(NotMadeFor(s.Run, s.Draws).Solvers, notStored))
	case !check.Checked:
		return notMade(check.Reason)
	case finding != "":
		return Outcome{Status: Failed, Reason: finding}
	}
	return Outcome{Status: Passed}
}

func (s *Summary) priorsOutcome() Outcome {
	check, finding := s.PriorCheck(), verdict.PriorFinding(s.Run, s.Draws)
	switch untested := MayHideConflict(check); {
	case finding != "":
		return Outcome{Status: Failed, Reason: finding}
	case !check.Checked:
		return notMade(check.Reason)
	case len(untested) > 0:
		return notMade(fmt.Sprintf("the prior of %s is %s", untested[0].Site, untested[0].Reason))
	case s.Fit != nil:
		return coarsePass(IsApproximation)
	}
	return Outcome{Status: Passed}
}

// modeSearchObject returns the value of "mode_search" in the JSON, or nil.
func (s *Summary) modeSearchObject() any {
	if s.Run.ModeSearch == nil || !s.Run.Schema.SampleStats {
		return nil
	}
	return struct {
		*store.ModeSearch
		Others []OtherMode `json:"other_modes"`
	}{s.Run.ModeSearch, append([]OtherMode{}, s.Modes...)}
}
