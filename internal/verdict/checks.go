package verdict

// This file reads the findings of the checks that follow sampling from a run's description. Each holds for the number of
// draws per chain that it records, and is a clause, or "" if the check has passed or was not made.

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// AddChecks adds the findings that hold for v's draws.
func (v *Verdict) AddChecks(run *store.Run) {
	v.Add(
		Reason{ModeWeights, ModeWeightFinding(run, v.Draws)},
		Reason{Tails, TailFinding(run, v.Draws)},
		Reason{Solver, SolverFinding(run, v.Draws)},
		Reason{PriorConflict, PriorFinding(run, v.Draws)},
	)
}

// NoteMissingChecks sets what is Pending in a final verdict: the checks that the run does not record, and that could fail it.
func (v *Verdict) NoteMissingChecks(run *store.Run) {
	if !v.Final {
		return
	}
	switch v.Pending = ""; {
	case v.Approximate:
	case !HasChecks(run, v.Draws):
		v.Pending = Unreviewed
	case LacksEvidence(run, v.Draws):
		v.Pending = Unweighed
	}
}

// HasChecks reports whether a run records the checks that follow sampling, or why they were not made, for so many draws per
// chain. Earlier versions recorded no reasons.
func HasChecks(run *store.Run, draws int) bool {
	return (run.ChecksNotMade != nil && run.ChecksNotMade.Draws == draws) || (run.TailCheck != nil && run.TailCheck.Draws == draws)
}

// LacksEvidence reports whether bridge sampling applies to a run, and is not recorded for so many draws per chain.
func LacksEvidence(run *store.Run, draws int) bool {
	return run.Schema.SampleStats && weighsModes(run) && (run.Evidence == nil || run.Evidence.Draws != draws)
}

// A mode has the wrong weight if its share of the draws is off by minModeGap, and by modeGapErrors standard errors:
// there may be 32 modes to compare.
const minModeGap, modeGapErrors = 0.01, 4

// Misweighted returns the modes whose share of the draws disagrees with their mass.
func Misweighted(modes []store.ModeMass) []store.ModeMass {
	return slices.DeleteFunc(slices.Clone(modes), func(m store.ModeMass) bool {
		return !(math.Abs(float64(m.Mass-m.Draws)) > max(minModeGap, modeGapErrors*float64(m.Error)))
	})
}

// ModeWeightFinding is that of bridge sampling, after tempering or SMC.
func ModeWeightFinding(run *store.Run, draws int) string {
	e := run.Evidence
	if e == nil || e.Draws != draws || e.Unavailable != "" || len(Misweighted(e.Modes)) == 0 {
		return ""
	}
	return "a mode has the wrong share of the draws"
}

// TailFinding is that of the check for mass beyond the draws.
func TailFinding(run *store.Run, draws int) string {
	check := run.TailCheck
	if check == nil || check.Draws != draws || !(check.MissedMass > 0) {
		return ""
	}
	return "about " + MissedTail(run)
}

// MissedTail says how much mass a failed store.Run.TailCheck found and where, as a clause that can follow "about".
func MissedTail(run *store.Run) string {
	check := run.TailCheck
	if check.Peak {
		where := "its mode"
		if check.Parameter != "" {
			where = "the mode of " + check.Parameter
		}
		return fmt.Sprintf("%.0f %% of the posterior lies in a narrow peak at %s, which has almost none of the draws", 100*float64(check.MissedMass), where)
	}
	where := "far out in several parameters at once"
	if check.Parameter != "" {
		where = "in the tails of " + check.Parameter
	}
	draws := "all"
	if settings.TraitsOf(run.Settings.Kernel).Tempers() { // see tails.Posterior.Strays
		draws = "nearly all"
	}
	return fmt.Sprintf("%.0f %% of the posterior lies beyond %s draws, %s", 100*float64(check.MissedMass), draws, where)
}

// NegligibleShift is the bias, in posterior standard deviations, that a solver may cause. It is the Monte Carlo error of a
// mean at an ESS of 400, where a run counts as converged.
const NegligibleShift = 0.05

// SolverFinding is that of the check of the solvers' tolerances.
func SolverFinding(run *store.Run, draws int) string {
	check := run.SolverCheck
	if check == nil || check.Draws != draws || !check.Checked || check.Shift <= NegligibleShift {
		return ""
	}
	return "tighter tolerances move " + check.Parameter
}

// PriorFinding is that of the check for prior-data conflict.
func PriorFinding(run *store.Run, draws int) string {
	check := run.CurrentPriorCheck(draws)
	if check == nil || len(check.Conflicts) == 0 {
		return ""
	}
	return "the data contradict the prior of " + check.Conflicts[0].Site
}
