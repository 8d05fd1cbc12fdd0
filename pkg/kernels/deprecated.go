package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func (c AIES) InTurns(spans []Span) AnyKernel { return c.AsGibbsBlock(spans) }

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func (c ESS) InTurns(spans []Span) AnyKernel { return c.AsGibbsBlock(spans) }

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func (c Tempering) InTurns(spans []Span) AnyKernel { return c.AsGibbsBlock(spans) }

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func (c SMC) InTurns(spans []Span) AnyKernel { return c.AsGibbsBlock(spans) }

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func (c SA) InTurns(spans []Span) AnyKernel { return c.AsGibbsBlock(spans) }

// InTurns is the former name of AsGibbsBlock.
//
// Deprecated: Use AsGibbsBlock.
func InTurns[S Located](k Kernel[Params, S, Info], spans []Span) AnyKernel {
	return AsGibbsBlock(k, spans)
}

// Within is the former name of AsGibbsMain.
//
// Deprecated: Use AsGibbsMain.
func Within[S Located](k Kernel[Params, S, Info], spans []Span) AnyKernel {
	return AsGibbsMain(k, spans)
}

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (c ConcurrentTempering) SideBySide() ConcurrentTempering { return c.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (c SMC) SideBySide() SMC { return c.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (s Surrogate) SideBySide() Surrogate { return s.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (c Tempering) SideBySide() Tempering { return c.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (n NUTS) SideBySide() NUTS { return n.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (c Overrelaxed) SideBySide() Overrelaxed { return c.Batched() }

// SideBySide is the former name of Batched.
//
// Deprecated: Use Batched.
func (h Halving) SideBySide() Halving { return h.Batched() }

// Outside is the former name of ExternalTarget.
//
// Deprecated: Use ExternalTarget.
type Outside = ExternalTarget

// Asking is the former name of External.
//
// Deprecated: Use External.
type Asking[S Located] = External[S]

// AskingState is the former name of ExternalState.
//
// Deprecated: Use ExternalState.
type AskingState[S Located] = ExternalState[S]

// ValuesOf is the former name of ExternalInputs.
//
// Deprecated: Use ExternalInputs.
func ValuesOf(t Target, e bundle.Env, position tensor.Value) tensor.Value {
	return ExternalInputs(t, e, position)
}

// Evaluated is the former name of EvaluationPoint.
//
// Deprecated: Use EvaluationPoint.
func Evaluated(t Target, fn func(Target)) tensor.Value {
	return EvaluationPoint(t, fn)
}

// Question is the former name of HostRequest.
//
// Deprecated: Use HostRequest.
type Question = HostRequest

// Asker is the former name of Requester.
//
// Deprecated: Use Requester.
type Asker = Requester

// Held is the former name of ResidentRows.
//
// Deprecated: Use ResidentRows.
type Held = ResidentRows

// Holding is the former name of RowCache.
//
// Deprecated: Use RowCache.
type Holding[S any] = RowCache[S]

// Expanded is the former name of SurrogateTarget.
//
// Deprecated: Use SurrogateTarget.
type Expanded = SurrogateTarget

// Estimated is the former name of SubsampledTarget.
//
// Deprecated: Use SubsampledTarget.
type Estimated = SubsampledTarget

// Placed is the former name of Relocatable.
//
// Deprecated: Use Relocatable.
type Placed[S any] = Relocatable[S]

// Places is the former name of Points.
//
// Deprecated: Use Points.
type Places = Points

// Sharer is the former name of PooledState.
//
// Deprecated: Use PooledState.
type Sharer = PooledState

// Spread is the former name of ConcurrentTempering.
//
// Deprecated: Use ConcurrentTempering.
type Spread = ConcurrentTempering

// SpreadState is the former name of ConcurrentTemperingState.
//
// Deprecated: Use ConcurrentTemperingState.
type SpreadState = ConcurrentTemperingState

// ErrandWidth is the former name of TrajectoryTaskWidth.
//
// Deprecated: Use TrajectoryTaskWidth.
func ErrandWidth(dim int) int {
	return TrajectoryTaskWidth(dim)
}

// Trajectory is the former name of RunTrajectoryTask.
//
// Deprecated: Use RunTrajectoryTask.
func Trajectory(t Target, e bundle.Env, row tensor.Value) tensor.Value {
	return RunTrajectoryTask(t, e, row)
}

// Own is the former name of ExactConditional.
//
// Deprecated: Use ExactConditional.
type Own = ExactConditional

// OwnState is the former name of ExactConditionalState.
//
// Deprecated: Use ExactConditionalState.
type OwnState = ExactConditionalState

// Part is the former name of AnyKernel.
//
// Deprecated: Use AnyKernel.
type Part = AnyKernel

// PartState is the former name of AnyState.
//
// Deprecated: Use AnyState.
type PartState = AnyState

// PartOf is the former name of Erase.
//
// Deprecated: Use Erase.
func PartOf[S Located](k Kernel[Params, S, Info]) AnyKernel {
	return Erase(k)
}

// Cloud is the former name of Particles.
//
// Deprecated: Use Particles.
type Cloud = Particles

// Climb is the former name of LogDensityGain.
//
// Deprecated: Use LogDensityGain.
type Climb = LogDensityGain

// Length is the former name of LengthAdaptation.
//
// Deprecated: Use LengthAdaptation.
type Length = LengthAdaptation

// Other is the former name of ModifiedProposal.
//
// Deprecated: Use ModifiedProposal.
type Other = ModifiedProposal

// Form is the former name of FactorOperator.
//
// Deprecated: Use FactorOperator.
type Form = FactorOperator

// EnergyFall is the former name of EnergyDecrease.
//
// Deprecated: Use EnergyDecrease.
func EnergyFall(k rng.Key, t Target, e bundle.Env, p Params, at Point) tensor.Value {
	return EnergyDecrease(k, t, e, p, at)
}

// Moved is the former name of BlockMask.
//
// Deprecated: Use BlockMask.
func Moved(dim int, blocks ...Block) []bool {
	return BlockMask(dim, blocks...)
}

// Unmoved is the former name of RemainingSpans.
//
// Deprecated: Use RemainingSpans.
func Unmoved(dim int, blocks ...Block) (spans []Span) {
	return RemainingSpans(dim, blocks...)
}

// ReplicasFor is the former name of DefaultReplicas.
//
// Deprecated: Use DefaultReplicas.
func ReplicasFor(dim int) int {
	return DefaultReplicas(dim)
}

// Told is the former name of Values.
//
// Deprecated: Use Values.
func (i Info) Told() []tensor.Value { return i.Values() }

// Populous is PopulationKernel with its former method name. AsGibbsBlock and AsGibbsMain accept both.
//
// Deprecated: Use PopulationKernel.
type Populous interface {
	InTurns(spans []Span) AnyKernel
}

// populationForm returns the method that gives a population kernel's form within Gibbs; nil for any other kernel.
func populationForm(kernel any) func([]Span) AnyKernel {
	switch k := kernel.(type) {
	case PopulationKernel:
		return k.AsGibbsBlock
	case Populous:
		return k.InTurns
	}
	return nil
}
