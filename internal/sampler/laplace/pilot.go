package laplace

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// This file runs a pilot chain of kernels.Split in the map's coordinates, on the host. It adapts the step size, and
// measures whether the map is worth using.

// keptStates is the number of the pilot's states that the tail check starts from.
const keptStates = 4

// pilot is a chain on q = (u, z).
type pilot struct {
	*marginal.Problem
	mode   *marginal.Mode
	points []*marginal.Normal // that the local map was fitted to
	global *globalMap
	local  *marginal.LocalMap
	now    transportmap.State
	step   float64
	target float64 // acceptance rate; 0 for the default
}

func (c *pilot) state(q []float64) transportmap.State {
	k := len(c.Transformed)
	theta, logDet, pull := c.global.at(q[:k])
	e := c.Mapped(c.local, theta, q[k:])
	return transportmap.State{Q: q, Gradient: append(pull(e.Global), e.Local...), Value: e.Value + logDet}
}

// trajectory returns a proposal and its energy error.
func (c *pilot) trajectory(from transportmap.State) (to transportmap.State, energyError float64) {
	return transportmap.NewTrajectory(c.Random, c.step, len(from.Q)).Run(from, func(int, transportmap.State) bool { return true }, nil, c.state)
}

// report describes a stretch of the pilot chain.
type report struct {
	divergences    int
	rejection      float64   // the mean probability
	mean, variance []float64 // of u
	// correlation is the lag-one autocorrelation of the slowest coordinate, less its sampling error.
	correlation float64
	states      [][]float64
	troubles    [][]float64 // values of u at which trajectories with large energy errors began
}

// run makes transitions, and adapts the step size with the given gain by the Robbins–Monro method.
func (c *pilot) run(draws int, gain float64) report {
	k, n := len(c.Transformed), float64(draws)
	r := report{mean: make([]float64, k), variance: make([]float64, k)}
	jumps, sums, squares := make([]float64, len(c.now.Q)), make([]float64, len(c.now.Q)), make([]float64, len(c.now.Q))
	logStep := 0.0
	for i := 0; i < draws && c.Err == nil; i++ {
		before := c.now.Q
		to, energyError := c.trajectory(c.now)
		acceptance := numeric.Exp(min(0, -energyError))
		if c.Float64() < acceptance {
			c.now = to
		}
		r.rejection += (1 - acceptance) / n
		if energyError > kernels.MaxEnergyError {
			r.divergences++
		}
		if energyError > transportmap.LargeEnergyError {
			r.troubles = append(r.troubles, slices.Clone(before[:k]))
		}
		c.step = vec.Clamp(c.step*numeric.Exp((acceptance-cmp.Or(c.target, pilotAcceptance))*gain/math.Sqrt(float64(i+4))), transportmap.QuarterPeriod/(2*transportmap.MaxSteps), transportmap.QuarterPeriod)
		if 2*i >= draws {
			logStep += numeric.Log(c.step) / float64(draws/2)
		}
		for j, q := range c.now.Q {
			jumps[j], sums[j], squares[j] = jumps[j]+vec.Square(q-before[j]), sums[j]+q, squares[j]+vec.Square(q)
		}
		if (draws-1-i)%(draws/keptStates) == 0 && len(r.states) < keptStates {
			r.states = append(r.states, c.now.Q)
		}
	}
	c.step = min(numeric.Exp(logStep), transportmap.QuarterPeriod)
	for j := range jumps {
		variance := squares[j]/n - vec.Square(sums[j]/n)
		if j < k {
			r.mean[j], r.variance[j] = sums[j]/n, variance
		}
		count := len(jumps)
		if j < k {
			count = k
		}
		if least := transportmap.LeastCorrelation(jumps[j]/n, variance, count, n); least > r.correlation {
			r.correlation = least
		}
	}
	return r
}

// reachesTails reports whether trajectories are accepted from far out in each tail of the given elements of u. By
// reversibility the chain then also gets there. A map that is wrong in a tail would otherwise give intervals that are too
// narrow, in a run without any warning.
func (c *pilot) reachesTails(elements []int, states [][]float64) bool {
	for _, k := range elements {
		attempts := 2 * len(states)
		for _, sign := range []float64{-1, 1} {
			accepted, needed := 0.0, transportmap.TailAcceptance*float64(attempts)
			for i := 0; i < attempts && (accepted < min(needed, 0.6*float64(i+1)) || k < len(c.global.paths)); i++ {
				q := slices.Clone(states[i%len(states)])
				q[k] = sign * transportmap.TailDistance
				_, energyError := c.trajectory(c.state(q))
				if accepted += numeric.Exp(min(0, -energyError)); energyError > kernels.MaxEnergyError {
					return false
				}
				if i == attempts-1 && accepted < needed {
					return false
				}
			}
		}
	}
	return true
}
