package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// updateInput is the input to the update of one discrete element, or of n independent ones with the same support.
type updateInput struct {
	r              rng.Series                            // one for each element
	at             func(value tensor.Value) tensor.Value // the unnormalised log density of each element
	lowest, values tensor.Value                          // i32[], the support, as in Discrete
	warming, count tensor.Value                          // bool[], and DiscreteState.Count
}

// elementState is the state that an update changes: f[] for one element, f[n] for several.
type elementState struct {
	Value, LogDensity tensor.Value
	Width             tensor.Value // of the random walk
	Proposed          tensor.Value // of an enumerable element
	Steps             tensor.Value // i32[], evaluations
}

// acceptIf moves x to value wherever takes is true.
func (x elementState) acceptIf(takes, value, logDensity tensor.Value) elementState {
	x.Value, x.LogDensity = tensor.Select(takes, value, x.Value), tensor.Select(takes, logDensity, x.LogDensity)
	return x
}

// updateElement updates by enumeration or by random walk, depending on the support.
func (c Discrete) updateElement(u updateInput, x elementState) elementState {
	listed := func() elementState {
		if c.Proposal == ProposeWalk || c.Proposal == ProposeModifiedWalk {
			return c.proposeUniform(u, x)
		}
		return c.enumerate(u, x)
	}
	switch longest, walking := c.supports(); {
	case !walking:
		return listed()
	case longest == 0:
		return u.walk(x)
	}
	return tensor.Cond(u.values.Gt(0).And(u.values.Le(maxEnumerated)), listed, func() elementState { return u.walk(x) })
}

// walk makes walkSteps random-walk Metropolis steps.
func (u updateInput) walk(x elementState) elementState {
	x.Steps = x.Steps.Add(walkSteps)
	return foriLoop(tensor.ZerosLike(x.Steps), tensor.In(x.Steps, int32(walkSteps)), x, func(j tensor.Value, x elementState) elementState {
		r, width := u.r.Part(j), x.Width
		side := r.Uniform(0).Mul(2.0).Sub(1.0)
		value := x.Value.Add(side.Abs().Log().Mul(width).Neg().Floor().Add(1.0).Mul(side.Sign()))
		logDensity := u.at(value)
		accept := acceptProb(logDensity.Sub(x.LogDensity))
		x.Width = tensor.Cond(u.warming,
			func() tensor.Value {
				return width.Mul(accept.Sub(walkTarget).Mul(gain(u.count)).Exp()).Clamp(minWidth, maxWidth)
			},
			func() tensor.Value { return width })
		return x.acceptIf(r.Uniform(1).Lt(accept), value, logDensity)
	})
}

// cyclicShift returns the value that lies by, i32, places after value, wrapping around the support.
func (u updateInput) cyclicShift(value, by tensor.Value) tensor.Value {
	to := value.Convert(tensor.I32).Sub(u.lowest).Add(by)
	return tensor.Select(to.Ge(u.values), to.Sub(u.values), to).Add(u.lowest).Convert(value.DType())
}

// proposeUniform proposes a value uniformly from the support, excluding the current one for ProposeModifiedWalk.
func (c Discrete) proposeUniform(u updateInput, x elementState) elementState {
	least := 0
	if c.Proposal == ProposeModifiedWalk {
		least = 1
	}
	among := u.values.Sub(least)
	value := u.cyclicShift(x.Value, u.r.Uniform(0).Mul(among.Convert(x.Value.DType())).Floor().Convert(tensor.I32).Min(among.Sub(1)).Max(0).Add(least))
	logDensity := u.at(value)
	x.Steps = x.Steps.Add(1)
	return x.acceptIf(u.r.Uniform(1).Lt(acceptProb(logDensity.Sub(x.LogDensity))), value, logDensity)
}

// enumerate evaluates all other values of the support and draws one.
func (c Discrete) enumerate(u updateInput, x elementState) elementState {
	longest, _ := c.supports()
	rows := tensor.Iota(tensor.I32, 0, append([]int{longest}, x.Value.Shape()...)...)
	all := foriLoop(tensor.In(x.Steps, int32(1)), u.values, tensor.Select(rows.Eq(0), x.LogDensity, math.Inf(-1)), func(by, all tensor.Value) tensor.Value {
		return all.SetRow(by, u.at(u.cyclicShift(x.Value, by)))
	})
	by, takes := c.sampleValue(all, u.r.Uniform(0), u.r.Uniform(1))
	x.Proposed, x.Steps = u.cyclicShift(x.Value, by), x.Steps.Add(u.values.Sub(1))
	if by.Rank() == 0 {
		return x.acceptIf(takes, x.Proposed, all.Row(by))
	}
	return x.acceptIf(takes, x.Proposed, tensor.Select(rows.Eq(by), all, 0.0).Sum(0))
}

// sampleValue draws an index from the log densities all, f[V], whose first entry is the current value's, and reports
// whether it is accepted. u and v are uniform. With an extra trailing axis on all arguments it handles several
// elements.
func (c Discrete) sampleValue(all, u, v tensor.Value) (by, takes tensor.Value) {
	all = tensor.Select(all.IsFinite(), all, math.Inf(-1))
	n, weights := all.Dim(0), all.Sub(all.MaxOver(0)).Exp()
	first := 0
	if c.Proposal == ProposeModified {
		first = 1
	}
	sums := []tensor.Value{tensor.ZerosLike(u)} // exclusive cumulative weights
	for i := first; i < n; i++ {
		sums = append(sums, sums[i-first].Add(weights.At(i)))
	}
	total := sums[n-first]
	by, takes = tensor.In(u, tensor.Zeros(tensor.I32, u.Shape()...)).Add(min(first, n-1)), total.Gt(0.0)
	for _, sum := range sums[min(1, n-first) : n-first] {
		by = by.Add(sum.Le(u.Mul(total)).And(sum.Lt(total)).Convert(tensor.I32))
	}
	if c.Proposal == ProposeModified { // accept with probability (1 - p(old)) / (1 - p(new))
		rest := weights.At(0)
		for i := 1; i < n; i++ {
			rest = rest.Add(weights.At(i).Mul(by.Ne(i).Convert(u.DType())))
		}
		takes = v.Mul(rest).Lt(total)
	}
	return by, takes
}
