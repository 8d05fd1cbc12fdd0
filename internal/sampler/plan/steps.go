package plan

// This file decides whether the chains of split move in step, as the lanes of shared passes, and in which precision.

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/rows/pass"
)

const (
	// From manyRows on, chains under a map are not thinned, and may share rows that are in memory. A resource bound:
	// fewer make under seven shards for the cores to divide.
	manyRows = 100_000

	// A row counts as one for each plainRowBytes that a chain reads of it, since lanes share those reads, and look a spline up
	// instead of reading its basis. Such wide rows must still fill four shards. Tuned on a smooth beside two factors.
	// Lower: with a slope and two factors, a row has 24 bytes, and 28 of them for each parameter are slower in lanes.
	// Higher: with the smooth it has 112, and 7 for each parameter take two thirds of the time in lanes.
	plainRowBytes, leastWideRows = 24, 4 * pass.ShardRows

	// They must be minRowsPerParameter times as many as the parameters, on each of which a step spends as long as on some
	// twenty rows. Tuned.
	// Lower: the model crossed of the suite tall, with 14, is no faster with shared rows.
	// Higher: its model mixed has 50.
	minRowsPerParameter = 30

	// The rows must also take minRowsShare times as long as the rest of the gradient, which one thread computes for a whole
	// pack. Tuned, with no case on either side.
	minRowsShare = 4

	// maxForceError bounds ForceCheck.SquareError. Derived: an error δ of the force adds δ·Δq to a trajectory's energy error,
	// and so at most about 2|δ|² to its variance. At this bound, an acceptance rate of 0.85 falls to 0.83.
	maxForceError = 0.02

	// A trajectory needs minF32Steps to repay its pass for the value. Derived: that costs two thirds of a gradient, and a
	// force two fifths, so two steps save a quarter. A device repeats a row's arithmetic for each factor of a gradient, so there
	// one step repays it.
	minF32Steps = 2
)

// movesInStep reports whether the chains draw the length of their trajectories together. Only a map gives all the same step size.
func (p *Plan) movesInStep() bool { return p.UsesMap && p.Form == SharedRows }

// deviceHoldsRows reports whether shared rows would be summed on a device.
func (p *Plan) deviceHoldsRows() bool { return p.Facts.HoldsRows || p.onDevice() }

// suitsLanes reports whether rows in memory would be summed sooner by passes whose lanes are chains in step.
func (p *Plan) suitsLanes() bool {
	f := &p.Facts
	plainRows := max(f.Rows, int(f.DataBytes/plainRowBytes))
	isTall := f.Rows >= leastWideRows && plainRows >= max(manyRows, minRowsPerParameter*f.Dimension)
	hasLanes := p.deviceHoldsRows() || (!f.forXLA() && !f.CustomGradient)
	return isTall && hasLanes && !f.Loops.Adaptive
}

// lanesPay reports whether that holds for the chains of this plan.
func (p *Plan) lanesPay() bool {
	if !p.UsesMap || !p.suitsLanes() {
		return false
	}
	// Passes differentiate the density anew, without the model's own rules. A pilot must have run on that gradient.
	isPilotedByPasses := p.Attempt == Multilevel || (p.Facts.Structure != nil && p.Facts.Structure.Tall)
	return !p.Facts.CustomGradient || isPilotedByPasses
}

// lanesBeatChains completes lanesPay once the rows are separated. On a CPU, a chain sums its own sorted rows in half to two
// thirds of a lane's time, unless the lanes look splines up. Other rows are shared only if they are worth dividing among workers.
func (p *Plan) lanesBeatChains(s *Separation) bool {
	seconds := p.Facts.GradientSeconds
	return minRowsShare*s.RestSeconds <= seconds && (s.Splines || p.deviceHoldsRows() || seconds >= pass.MinSharedSeconds)
}

// MayStepInF32 reports whether the fit of a map must supply MapFit.Forces.
func (p *Plan) MayStepInF32() bool {
	c, f := &p.given, &p.Facts
	mayShare := c.ShareRows == Yes || (c.ShareRows == "" && (f.OutOfCore || p.sharingPays() || p.suitsLanes()))
	return mayShare && f.F64 && c.StepPrecision == ""
}

// f32Steps returns why leapfrog steps don't take their forces in 32 bits; nil if they do.
func (p *Plan) f32Steps() error {
	fit := p.Facts.Maps[p.Attempt]
	switch {
	case !p.movesInStep():
		return errors.New("the chains don't move in step")
	case !p.Facts.F64:
		return errors.New("the rows have 32 bits already")
	case fit == nil || fit.Forces == nil:
		return errors.New("no pilot has checked forces in 32 bits")
	case fit.Steps < minF32Steps && !p.deviceHoldsRows():
		return errors.New("a draw takes too few steps to repay a further pass for the Metropolis test")
	case fit.Forces.Failure != nil:
		return fit.Forces.Failure
	case !(fit.Forces.SquareError <= maxForceError):
		return fmt.Errorf("forces in 32 bits would lower the acceptance rate: their squared error is %.2g", fit.Forces.SquareError)
	}
	return nil
}
