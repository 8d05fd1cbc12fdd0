package explore

// This file decides where the pilot of a block map starts, and starts it again where its own evidence and the audit's masses
// show a better place. The audit alone rejects no map: its optima may be bumps of one mode.

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/transportmap"
)

const (
	// maxPilots bounds the pilots of one attempt. A resource bound; growth curves in the units of their data take up to three.
	maxPilots = 4
	// Chains cover an optimum within coveredDistance standard deviations. Halfway between normal modes that far apart, the
	// density has fallen by about e³, so chains still cross. Tuned.
	// Lower: at 3, the bumps of a model with Student-t errors cost a second pilot on a third of the seeds.
	// Higher: no case.
	coveredDistance = 5
)

// pilotStarts sets Starts and InModes of a block map's options, and InAllModes of its result.
type pilotStarts func(*transportmap.Options, *plan.MapFit) error

// firstStarts are dispersed, or the user's, unless the audit knows several optima. The chains must not be left to find the
// right one. They start in all that matter, and agree if those are only bumps of one mode.
func (e *Explorer) firstStarts(o *transportmap.Options, fit *plan.MapFit) (err error) {
	modes, tall := e.facts.Audit.Modes, e.facts.Structure.Tall
	if modes == plan.SeveralModes && tall { // its subsample is accurate in one mode only
		return e.heaviestStarts(o, fit)
	}
	if modes == plan.DominantMode || modes == plan.SeveralModes || tall {
		o.Starts, err = e.Audit.InitialPositions(transportmap.MaxStarts)
		o.InModes = o.Starts != nil
		if fit.InAllModes = o.InModes; o.InModes || err != nil {
			return err
		}
	}
	o.Starts, err = e.Positions(0)
	return err
}

// heaviestStarts are in the audit's heaviest mode alone.
func (e *Explorer) heaviestStarts(o *transportmap.Options, _ *plan.MapFit) (err error) {
	o.Starts, err = e.Audit.HeaviestPositions(transportmap.MaxStarts)
	o.InModes = o.Starts != nil
	return err
}

// settle gives the candidates of an attempt to the audit, and repeats it until its chains agree in the heaviest mode or there
// is no better place to start. It returns the last one.
func (e *Explorer) settle(made *attempt) (_ *attempt, err error) {
	inHeaviest := false // a pilot has started there
	for pilots, spent := 1, 0; ; pilots++ {
		found := e.Consider(made.Candidates)
		if found.NewHeaviest {
			inHeaviest = false
			e.forgetMaps()
		}
		if found.Optima > 1 && made.Leaders != nil {
			e.dropNegligible(made)
		}
		var starts pilotStarts
		switch {
		case e.Audit == nil:
		case !inHeaviest && (e.inLightMode(made, found) || e.inSeveralModes(made, found)):
			starts, inHeaviest = e.heaviestStarts, true
		case made.Unsettled:
			starts = startsAt(made.Leaders)
		}
		if starts == nil || pilots == maxPilots {
			return made, nil
		}
		spent += max(made.Fit.Gradients, made.RefusedAfter) // a map that doesn't pay has both
		if made, err = e.attemptMap(starts, spent); err != nil {
			return nil, err
		}
	}
}

// dropNegligible takes the superchains in modes that the audit finds negligible from the leaders of a failed pilot. It weighs
// them more exactly than the pilot can.
func (e *Explorer) dropNegligible(made *attempt) {
	if e.Audit == nil {
		return
	}
	e.recordAudit(func() error {
		kept, err := e.Audit.WithMass(made.Leaders)
		if err == nil && len(kept) >= transportmap.MinLeaders && len(kept) < len(made.Leaders) {
			made.Leaders, made.Unsettled = kept, true
		}
		return err
	})
}

// startsAt returns the starts at some positions in the posterior.
func startsAt(positions [][]float64) pilotStarts {
	return func(o *transportmap.Options, _ *plan.MapFit) error {
		o.Starts, o.InModes, o.Thorough = positions, true, true
		return nil
	}
}

// forgetMaps drops the attempts that were made in a mode which is no longer the heaviest.
func (e *Explorer) forgetMaps() {
	clear(e.facts.Maps[:])
	clear(e.Fitted)
}

// inLightMode reports whether a pilot has agreed in another mode than the heaviest, and not just on another bump of it.
func (e *Explorer) inLightMode(made *attempt, found audit.Findings) bool {
	return made.Ends != nil && found.FirstIsLight && !covers(made.Ends, e.Dominant)
}

// inSeveralModes reports whether the audit explains why a pilot has failed, and knows which of its chains to follow. It
// then warns of the others that have mass. That pays only if the heaviest mode has no map yet.
func (e *Explorer) inSeveralModes(made *attempt, found audit.Findings) bool {
	regression := e.facts.Maps[plan.FirstRegression]
	hasMap := regression != nil && regression.Reason == nil
	knowsHeaviest := e.facts.Audit.Modes != plan.UnknownModes && !e.ModeSearch.Incomplete
	return made.Leaders != nil && found.Optima > 1 && knowsHeaviest && !hasMap
}

// covers reports whether each element of a position is within coveredDistance standard deviations of the mean of some draws.
func covers(draws [][]float64, position []float64) bool {
	n := float64(len(draws))
	for j, x := range position {
		mean, squares := 0.0, 0.0
		for _, draw := range draws {
			mean += draw[j] / n
		}
		for _, draw := range draws {
			squares += vec.Square(draw[j] - mean)
		}
		if math.Abs(x-mean) > coveredDistance*math.Sqrt(squares/(n-1)) {
			return false
		}
	}
	return true
}
