package kernels

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Slice is coordinate-wise slice sampling, in the coordinates of the metric. An interval around the current position
// steps out until it covers the slice, then shrinks until a point drawn from it lies in the slice. One Tick is one
// evaluation of the density. It uses no gradient, so the density need not be differentiable. The step size is the
// interval's initial width. Source: Neal (2003), "Slice sampling", section 4, figures 3 and 5.
type Slice struct {
	// MaxExpansions bounds the number of stepping-out steps, 1 to 10,000. Default 100.
	MaxExpansions int
}

// DefaultSlice returns the defaults.
func DefaultSlice() Slice { return Slice{MaxExpansions: 100} }

// Validate returns an error if a setting is out of range.
func (s Slice) Validate() error {
	if s.MaxExpansions < 1 || s.MaxExpansions > 10_000 {
		return fmt.Errorf("max expansions %d is not in 1 … 10000", s.MaxExpansions)
	}
	return nil
}

// TargetAcceptanceRate balances expansions and contractions, which roughly minimises the evaluations per draw. Source:
// Tibbits, Groendyke, Haran & Liechty (2014), "Automated factor slice sampling".
func (Slice) TargetAcceptanceRate() float64 { return 0.5 }

// Statistics describes the numbers of expansions and contractions in a transition.
func (Slice) Statistics() []tensor.Param { return statistics("expansions", "contractions") }

// The point that the next evaluation tests for membership of the slice.
const (
	sliceBelow  = iota // the interval's lower end
	sliceAbove         // its upper end
	sliceWithin        // a point drawn from it
)

// Interval brackets the current position along one axis, in units of the metric.
type Interval struct {
	Low, High    tensor.Value // f[]
	Below, Above tensor.Value // i32[], expansions remaining at each end
	Level        tensor.Value // f[], log slice level
	Next         tensor.Value // i32[], sliceBelow, sliceAbove or sliceWithin
}

// SliceState is the state of Slice. Only Chain persists between transitions.
type SliceState struct {
	Chain        Point // the current point
	Interval     Interval
	Width        tensor.Value // f[]
	Axis         tensor.Value // i32[]
	Steps        tensor.Value // i32[], evaluations
	Expansions   tensor.Value // i32[]
	Contractions tensor.Value // i32[]
}

// Current returns the chain's current point.
func (s SliceState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c Slice) Init(t Target, e bundle.Env, position tensor.Value) SliceState {
	at := evalPoint(t, e, position)
	zero, count := tensor.ZerosLike(at.LogDensity), tensor.In(position, int32(0))
	return SliceState{
		Chain: at, Interval: Interval{zero, zero, count, count, zero, count},
		Width: zero, Axis: count, Steps: count, Expansions: count, Contractions: count,
	}
}

// Refresh recomputes the log density and gradient.
func (c Slice) Refresh(t Target, e bundle.Env, s SliceState) SliceState {
	s.Chain = evalPoint(t, e, s.Chain.Position)
	return s
}

// Begin draws the slice and the interval of the first axis.
func (c Slice) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SliceState) SliceState {
	count := tensor.In(s.Steps, int32(0))
	s.Width, s.Axis, s.Steps, s.Expansions, s.Contractions = p.StepSize, count, count, count, count
	s.Interval = c.newInterval(k, s)
	return s
}

// newInterval draws the slice level, places an interval of one width at random around the current position, and splits
// the expansion budget between its ends.
func (c Slice) newInterval(k rng.Key, s SliceState) Interval {
	k = k.With(rng.PurposeTrajectory).At(s.Axis)
	first, second := k.Block(tensor.In(s.Axis, int32(0))), k.Block(tensor.In(s.Axis, int32(1)))
	low := uniform(s.Width, first[2], first[3]).Mul(s.Width).Neg()
	below := uniform(s.Width, second[0], second[1]).Mul(c.MaxExpansions).Floor().Min(c.MaxExpansions - 1).Convert(tensor.I32)
	above := below.Neg().Add(c.MaxExpansions - 1)
	return Interval{
		Low: low, High: low.Add(s.Width), Below: below, Above: above,
		Level: uniform(s.Width, first[0], first[1]).Log().Add(s.Chain.LogDensity), Next: nextProbe(below, above),
	}
}

// nextProbe returns the point to test next, given the expansions remaining at each end.
func nextProbe(below, above tensor.Value) tensor.Value {
	return tensor.Select(below.Gt(0), sliceBelow, tensor.Select(above.Gt(0), sliceAbove, tensor.In(below, int32(sliceWithin))))
}

// Tick evaluates the density at one point on the axis. It then resizes the interval, or accepts the point and moves to
// the next axis.
func (c Slice) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SliceState) (SliceState, tensor.Value) {
	i := s.Interval
	words := k.With(rng.PurposeProposal).At(s.Steps).Block(tensor.In(s.Steps, int32(0)))
	drawn := uniform(s.Width, words[0], words[1]).Mul(i.High.Sub(i.Low)).Add(i.Low)
	within := i.Next.Eq(sliceWithin)
	offset := tensor.Select(within, drawn, tensor.Select(i.Next.Eq(sliceBelow), i.Low, i.High))
	dim := s.Chain.Position.Dim(0)
	axis := tensor.Select(tensor.Iota(tensor.I32, 0, dim).Eq(s.Axis), offset, 0.0)
	leaf := evalPoint(t, e, s.Chain.Position.Add(p.Metric.velocity(axis)))
	in := leaf.LogDensity.Ge(i.Level) // false for NaN
	s.Steps = s.Steps.Add(1)
	taken := within.And(in)
	s = tensor.Cond(taken,
		func() SliceState {
			s := s
			s.Chain, s.Axis = leaf, s.Axis.Add(1)
			s.Interval = c.newInterval(k, s)
			return s
		},
		func() SliceState { return s.resize(within, in, offset) })
	return s, taken.And(s.Axis.Ge(dim))
}

// resize updates the interval after testing one of its ends, or after rejecting a point inside it.
func (s SliceState) resize(within, in, offset tensor.Value) SliceState {
	i := s.Interval
	below, above := i.Next.Eq(sliceBelow), i.Next.Eq(sliceAbove)
	growsBelow, growsAbove := below.And(in), above.And(in)
	under := within.And(offset.Lt(0.0))
	over := within.And(offset.Lt(0.0).Not())
	s.Interval.Low = tensor.Select(under, offset, tensor.Select(growsBelow, i.Low.Sub(s.Width), i.Low))
	s.Interval.High = tensor.Select(over, offset, tensor.Select(growsAbove, i.High.Add(s.Width), i.High))
	// An end outside the slice stops expanding.
	s.Interval.Below = tensor.Select(below, tensor.Select(in, i.Below.Sub(1), 0), i.Below)
	s.Interval.Above = tensor.Select(above, tensor.Select(in, i.Above.Sub(1), 0), i.Above)
	s.Interval.Next = nextProbe(s.Interval.Below, s.Interval.Above)
	s.Expansions = s.Expansions.Add(growsBelow.Or(growsAbove).Convert(tensor.I32))
	s.Contractions = s.Contractions.Add(within.Convert(tensor.I32))
	return s
}

// End finishes the transition. AcceptanceRate is the fraction of interval changes that were expansions, which decreases
// with the width.
func (c Slice) End(s SliceState) (SliceState, Info) {
	float := func(n tensor.Value) tensor.Value { return n.Convert(s.Width.DType()) }
	grown := float(s.Expansions).Add(0.5)
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: grown.Div(grown.Add(float(s.Contractions)).Add(0.5)),
		StepSize: s.Width, Diverging: tensor.In(s.Width, false), Steps: s.Steps,
		Own: []tensor.Value{s.Expansions, s.Contractions},
	}
}
