package verdict

// This file is the definition of convergence.

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Evidence is what the draws of a run show. A summary has it already, and Gather reads it from the draws.
type Evidence struct {
	Run         *store.Run
	Draws       int // per chain
	Columns     []Column
	Partial     bool // Columns has only some of the run's
	Superchains int  // see Superchains
	Divergences int64
	Stuck       *Stuck // nil if there are none
	Modes       []OtherMode
	WarmupMode  bool // see LacksWarmupMode
	Fit         *Fit // nil unless the run is a variational fit
}

// Verdict judges the evidence as that of a run that has ended. Draws that no sampler or fit has made are NotChecked.
func (e *Evidence) Verdict() Verdict {
	if !e.Run.Schema.SampleStats || e.Draws == 0 {
		return Verdict{}
	}
	v := Verdict{Final: !e.Partial, Approximate: e.Fit != nil, Chains: e.Run.Settings.Chains, Draws: e.Draws}
	if e.Partial {
		v.Pending = fmt.Sprintf("only the %d most doubtful parameters have been checked", len(e.Columns))
	}
	if e.Fit != nil {
		v.Add(Reason{Optimiser, e.optimiserFinding()})
	} else {
		v.Figures = e.figures()
		v.Add(
			Reason{StuckChains, e.stuckFinding()},
			Reason{Modes, e.ModesFinding()},
			Reason{RHat, e.rhatFinding()},
			Reason{Divergences, DivergenceFinding(e.Divergences)},
			Reason{LowESS, e.essFinding()},
		)
	}
	v.AddChecks(e.Run)
	return v
}

// worst returns the judged column with the largest value of a measure, or nil if all are NaN.
func (e *Evidence) worst(measure func(*Column) float64) (worst *Column, value float64) {
	value = math.NaN()
	for i := range e.Columns {
		c := &e.Columns[i]
		if x := measure(c); !c.Auxiliary && !math.IsNaN(x) && !(x <= value) {
			worst, value = c, x
		}
	}
	return worst, value
}

// slowest returns the judged column with the smallest ESS of some kind. A constant has no Monte Carlo error.
func (e *Evidence) slowest(ess func(*Column) float64) (*Column, float64) {
	c, negated := e.worst(func(c *Column) float64 {
		if c.SD == 0 {
			return math.NaN()
		}
		return -ess(c)
	})
	return c, -negated
}

func (e *Evidence) leastMixed() (*Column, float64) {
	return e.worst(func(c *Column) float64 { return c.RHat })
}

func (e *Evidence) figures() *Figures {
	_, rhat := e.leastMixed()
	_, bulk := e.slowest(func(c *Column) float64 { return c.ESSBulk })
	_, tail := e.slowest(func(c *Column) float64 { return c.ESSTail })
	return &Figures{RHat: store.Float(min(rhat, math.MaxFloat64)), ESSBulk: store.Float(bulk), ESSTail: store.Float(tail)}
}

// ChainsAgree reports whether no chain is stuck, and every column passes RHatThreshold.
func (e *Evidence) ChainsAgree() bool {
	_, rhat := e.leastMixed()
	return e.Stuck == nil && !(rhat > e.RHatThreshold())
}

func (e *Evidence) stuckFinding() string {
	switch {
	case e.Stuck != nil:
		return fmt.Sprintf("%s never reached the posterior mass", phrase.Count(len(e.Stuck.Chains), "chain"))
	case !e.Partial && !slices.ContainsFunc(e.Columns, func(c Column) bool { return c.SD != 0 }):
		return "no parameter has moved"
	}
	return ""
}

func (e *Evidence) rhatFinding() string {
	c, rhat := e.leastMixed()
	switch {
	case !(rhat > e.RHatThreshold()):
		return ""
	case math.IsInf(rhat, 1):
		return "some chains never move in " + c.Label
	}
	return fmt.Sprintf("the R-hat of %s is %.3f, above %g", c.Label, rhat, diag.MaxRHat)
}

// DivergenceFinding returns the text of the reason Divergences; "" if there are none.
func DivergenceFinding(count int64) string {
	if count == 0 {
		return ""
	}
	return phrase.Count(count, "transition") + " diverged"
}

// TooFewDraws reports whether the chains are too short for R-hat and ESS.
func (e *Evidence) TooFewDraws() bool {
	return !diag.EnoughDraws(e.Run.Settings.Chains, e.Draws) && e.Superchains == 0
}

func (e *Evidence) essFinding() string {
	if e.TooFewDraws() {
		return fmt.Sprintf("there are only %s per chain", phrase.Count(e.Draws, "draw"))
	}
	if c, ess := e.slowest((*Column).ESS); ess < e.ESSThreshold() {
		return fmt.Sprintf("the ESS of %s is %.0f, below %g", c.Label, math.Floor(ess), diag.MinESS(e.Run.Settings.Chains))
	}
	return ""
}
