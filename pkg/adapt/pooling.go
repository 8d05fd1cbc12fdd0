package adapt

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Pooling makes the decisions of pooled (cross-chain) warmup. A decision depends only on the reports, which are sorted
// by chain, and not on which worker ran a chain, in which pack, or when.
type Pooling struct {
	Adaptation
	Warmup     int  // maximum number of transitions
	Chains     int  // in the run
	Superchain int  // chains that share an initial position: see SuperchainSize
	Early      bool // end warmup once the chains have converged
	Shorten    bool // reduce the final step size if transitions diverge: see StepSizeReduction
	InTurns    bool // the kernel is a Gibbs block: it targets a conditional, so the draws' non-normality is irrelevant
}

// Thresholds of pooled warmup.
const (
	convergedRHat    = 1.01  // the nested R-hat of Margossian et al. (2024), section 5, as diag.MaxRHat
	convergedESS     = 400.0 // over all chains; gives variances to 7 %
	convergedWindows = 2     // consecutive; a single one may look converged by chance
	// suspectDistance is in standard deviations of the other chains' means; one of 10,000 chains does not reach it by
	// chance.
	suspectDistance = 5.0
)

// Decide returns the decision that follows last (nil for the first), given the chains' reports on that window. In the
// first OpenWindows windows it accepts reports from half of the chains or more, but then never ends warmup early.
func (p Pooling) Decide(last *Decision, reports []Report) (*Decision, error) {
	if p.Chains < 1 || p.Superchain < 1 || p.Chains%p.Superchain != 0 {
		return nil, fmt.Errorf("%d chains do not make superchains of %d", p.Chains, p.Superchain)
	}
	d := &Decision{Windows: p.PooledSchedule(p.Warmup), Window: -1}
	if last != nil {
		d.Windows, d.Window, d.Converged, d.Rounds = last.Windows, last.Window, last.Converged, last.Rounds
		d.LogStepSize, d.InverseMass, d.Directions = last.LogStepSize, last.InverseMass, last.Directions
	}
	var err error
	if d.Window, err = nextBarrier(d.Windows, d.Next()); err != nil {
		return nil, err
	}
	if err := p.checkReports(reports, d.Window < OpenWindows(d.Windows)); err != nil {
		return nil, err
	}
	v, err := p.merge(reports)
	if err != nil {
		return nil, err
	}
	d.RHat, d.ESS, d.Suspects = v.rhat, v.minESS, v.lagging
	d.Shared = meanShared(v.arrived())
	scale := p.decide(d, v)
	if d.LogStepSize, d.StepSize, err = stepSize(d.LogStepSize, scale); err != nil {
		return nil, err
	}
	return d, d.check()
}

// decide fills in the decision for its window. The caller must multiply the step size by √scale, which accounts for the
// change of metric.
func (p Pooling) decide(d *Decision, v *pooledStats) (scale float64) {
	scale = 1
	switch d.Windows[d.Window].Kind {
	case WindowOpening:
		d.InverseMass, d.Search = p.Metric.find().pool(v, nil), p.Metric.Adapted()
		d.poolSteps(v.reports)
	case WindowPooled:
		before := d.InverseMass
		d.InverseMass, d.Search = p.Metric.find().pool(v, before), p.Metric.find().needsSearch()
		d.poolSteps(v.arrived())
		scale = v.curvature(before) / v.curvature(d.InverseMass)
		if m, ok := p.Metric.find().(hostMetric); ok {
			m.improve(v, d)
		}
		p.checkConvergence(d, v)
	case WindowSettle:
		d.poolSteps(v.arrived())
		if p.Metric.EstimatedOnHost() { // this is the last window
			scale = p.finalStepScale(v.arrived(), d)
		}
	case WindowRound:
		p.newtonRound(d, v.reports)
	case WindowProbation:
		p.extendProbation(d, v.reports)
	}
	if !(scale > 0) || math.IsInf(scale, 0) {
		scale = 1
	}
	return scale
}

// poolSteps sets the step size to the geometric mean of the chains' averaged step sizes, ignoring those that are not
// finite.
func (d *Decision) poolSteps(reports []Report) {
	sum, n := 0.0, 0.0
	for i := range reports {
		if x := reports[i].LogStepSize; isFinite(x) {
			sum, n = sum+x, n+1
		}
	}
	if n > 0 {
		d.LogStepSize = sum / n
	}
	d.Rounds = NewtonState{}
}

// The final step size is multiplied by nonNormalFactor, plus up to normalBonus as the posterior approaches normality.
const (
	nonNormalFactor = 0.7
	normalBonus     = 0.5
)

// finalStepScale returns the square of the factor applied to the final step size. A normal posterior tolerates larger
// steps than the target acceptance rate implies. Any other has regions of high curvature that few draws have visited,
// and needs smaller ones. Divergences reduce the step size further.
func (p Pooling) finalStepScale(reports []Report, d *Decision) float64 {
	if !p.Shorten {
		return 1
	}
	divergences, transitions := 0.0, 0.0
	for i := range reports {
		divergences, transitions = divergences+reports[i].Divergences, transitions+reports[i].Positions.Count
	}
	by := StepSizeReduction(int64(divergences), int64(transitions))
	if off, ok := fisherDivergence(reports, d); ok && off >= 0 && !p.InTurns {
		by *= nonNormalFactor + normalBonus/(1+float64(off*off))
	}
	return by * by
}

// checkConvergence counts consecutive converged windows, and cuts the schedule short once there are enough.
func (p Pooling) checkConvergence(d *Decision, v *pooledStats) {
	converged, windows := d.RHat < convergedRHat && d.ESS >= convergedESS, convergedWindows
	if m, ok := p.Metric.find().(hostMetric); ok {
		converged, windows = m.converged(v, d, p.Chains), 1
	}
	if !converged {
		d.Converged = 0
		return
	}
	d.Converged++
	at := d.Windows[d.Window].Last + 1
	if p.Early && d.Converged >= windows && d.Next() < len(d.Windows) {
		if rest := p.finalWindows(at, p.Warmup); rest[len(rest)-1].Last < p.Warmup {
			d.Windows = append(d.Windows[:d.Next():d.Next()], rest...)
		}
	}
}

// Constants of the Newton rounds, for a target acceptance rate of slopeTarget. The energy error, and with it the
// rejection rate, grows with the square of the step size, so slopes and distances are scaled by the target rejection
// rate.
const (
	slopeTarget  = 0.8
	firstSlope   = 0.5  // −d(rate)/d(log step size) near the target: measured as 0.2 to 0.7
	minSlope     = 0.25 // bounds on the slope estimated from two rounds
	maxSlope     = 1.0
	stepForSlope = 0.1  // least difference in log step size from which a slope is estimated
	longestStep  = 1.0  // largest Newton step, in log step size
	rateForHalf  = 0.05 // distance from the target at which an estimate gets half weight
)

// newtonRound takes a Newton step on the mean acceptance rate as a function of the log step size. A round measures the
// rate to about 0.02. The estimates of all rounds are averaged, with more weight on those near the target. Dual
// averaging, which is designed for single transitions, would need more rounds.
func (p Pooling) newtonRound(d *Decision, reports []Report) {
	sum := 0.0
	for i := range reports {
		sum += reports[i].AcceptanceRate
	}
	rate, r := sum/float64(len(reports)), &d.Rounds
	if math.IsNaN(rate) {
		return
	}
	usual := slopeTarget
	lacks := (1 - p.Step.TargetAcceptanceRate) / (1 - usual) // exactly 1 at slopeTarget
	if r.Count == 0 {
		r.Slope = firstSlope * lacks
	} else if step := d.LogStepSize - r.LogStepSize; math.Abs(step) > stepForSlope {
		r.Slope = min(max((r.Rate-rate)/step, minSlope*lacks), maxSlope*lacks)
	}
	r.Count, r.LogStepSize, r.Rate = r.Count+1, d.LogStepSize, rate
	miss := rate - p.Step.TargetAcceptanceRate
	estimate := d.LogStepSize + min(max(miss/r.Slope, -longestStep), longestStep)
	off := miss / (rateForHalf * lacks)
	weight := 1 / (1 + float64(off*off))
	r.Weight, r.Sum = r.Weight+weight, r.Sum+float64(weight*estimate)
	d.LogStepSize = r.Sum / r.Weight
}

// extendProbation finds chains with an outlying mean log density. If there are any and the warmup budget allows, all
// chains get another probation window. No chain is restarted or dropped.
func (p Pooling) extendProbation(d *Decision, reports []Report) {
	d.Suspects = suspects(reports)
	at := d.Windows[d.Window].Last + 1
	if len(d.Suspects) > 0 && at+probationDraws <= p.Warmup {
		d.Windows = append(d.Windows[:d.Next():d.Next()], Window{at, at + probationDraws - 1, WindowProbation})
	}
}

// suspects returns the chains whose mean log density is NaN or more than suspectDistance standard deviations from the
// mean of the others. It returns none unless at least three others have a finite mean.
func suspects(reports []Report) []int {
	var out []int
	for i := range reports {
		var others Moments
		others.Mean, others.M2 = []float64{0}, []float64{0}
		for k := range reports {
			if k != i && isFinite(reports[k].LogDensity.Mean[0]) {
				others.add(Moments{1, reports[k].LogDensity.Mean, []float64{0}})
			}
		}
		if others.Count < 3 {
			return nil
		}
		distance := reports[i].LogDensity.Mean[0] - others.Mean[0]
		limit := float64(suspectDistance*suspectDistance) * others.M2[0] / (others.Count - 1) * (1 + 1/others.Count)
		if !(float64(distance*distance) <= limit) {
			out = append(out, i)
		}
	}
	return out
}

// stepProgram is the program of stepSize. It is compiled once, since that costs as much as a hundred draws of a small
// model.
var stepProgram, errStepProgram = func() (*eval.Program, error) {
	in := []tensor.Param{{Name: "log_step_size", DType: tensor.F64}, {Name: "scale", DType: tensor.F64}}
	f, err := tensor.Trace("step_size", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		x := v[0].Add(v[1].Log().Mul(0.5))
		return []tensor.Value{x, stepSizeOf(x)}
	})
	if err != nil {
		return nil, err
	}
	return eval.Compile(f)
}()

// stepSize multiplies a step size by √scale and returns its logarithm and value. It uses a traced program, whose exp
// and log are the same on every machine.
func stepSize(logStepSize, scale float64) (log, size float64, err error) {
	if errStepProgram != nil {
		return 0, 0, errStepProgram
	}
	one := func(x float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, nil, []float64{x}) }
	out, err := stepProgram.Run([]*tensor.Array{one(logStepSize), one(scale)})
	if err != nil {
		return 0, 0, fmt.Errorf("the step size of a decision: %w", err)
	}
	return out[0].Float64s()[0], out[1].Float64s()[0], nil
}
