package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Ladder is the temperature ladder of Tempering's H hot replicas, with the statistics of their swaps. Rung r connects
// replica r to replica r+1.
type Ladder struct {
	Beta  tensor.Value // f[H+1], inverse temperatures from 0 to 1
	Width tensor.Value // f[D], standard deviations of the reference

	Gaps    tensor.Value // f[H-1], differences of log Beta[1:]
	Squares tensor.Value // f[D], running mean of the chain's squared position in warmup
	Refused tensor.Value // f[H], swap rejection probability of each rung in this transition
	Top     tensor.Value // f[], running mean of Refused[0]
	Count   tensor.Value // f[], index of the warmup transition, from 1

	Stones      tensor.Value // f[H], log ratio of each rung's two densities at the hotter replica's position
	Sums        tensor.Value // f[H], log of the sums of these ratios since warmup
	Summed      tensor.Value // f[], number of ratios in each sum
	LogEvidence tensor.Value // f[]; NaN in warmup
}

const (
	// initialLogSpan is -log of the smallest positive β at the start. It suits a posterior 100 times narrower than the
	// reference.
	initialLogSpan = 9.0
	// maxRejectionRate caps the swap rejection rate that rungs are tuned to. With too few replicas, or a target that is
	// zero at most reference draws, the ladder then has one weak rung at the top instead of weak rungs throughout.
	maxRejectionRate = 0.7
	// ladderGain damps the updates of the log gaps, because they all move together.
	ladderGain = 0.4
	// Bounds on a gap and on the sum of the gaps, which keep every β a normal float32.
	minGap, maxLogSpan = 1e-3, 80.0
)

func (l Ladder) hot() int { return l.Refused.Dim(0) }

// initialLadder returns a geometric ladder for a chain at a position.
func (c Tempering) initialLadder(position tensor.Value, hot int) Ladder {
	zero := tensor.ZerosLike(position).At(0)
	rungs := zero.BroadcastTo(hot)
	l := Ladder{
		Gaps: zero.Add(initialLogSpan / float64(hot-1)).BroadcastTo(hot - 1), Squares: position.Square(), Refused: rungs, Top: zero, Count: zero.Add(1.0),
		Stones: rungs, Sums: rungs, Summed: zero, LogEvidence: zero.Add(math.NaN()),
	}
	return c.rebuildLadder(l)
}

// rebuildLadder derives the inverse temperatures from Gaps, and the reference's width from Squares.
func (c Tempering) rebuildLadder(l Ladder) Ladder {
	between := l.Gaps.ReverseCumsum(0).Min(maxLogSpan).Neg().Exp()
	l.Beta = between.Pad(0.0, []int{1}, []int{0}).Pad(1.0, []int{0}, []int{1})
	squares := l.Squares
	if c.Sites != nil {
		var parts []any
		at := 0
		for _, n := range c.Sites {
			parts, at = append(parts, squares.Slice(0, at, at+n).MaxOver().BroadcastTo(n)), at+n
		}
		squares = tensor.Concat(0, parts...)
	}
	l.Width = squares.Sqrt().Mul(2.0).Max(c.Reach)
	return l
}

// proposeSwap returns the probability of swapping a rung's two replicas, and records it in the ladder.
func (l Ladder) proposeSwap(rung tensor.Value, hotter, colder Replica) (Ladder, tensor.Value) {
	step := l.Beta.Row(rung.Add(1)).Sub(l.Beta.Row(rung))
	ratio := func(r Replica) tensor.Value { return r.LogDensity.Add(kinetic(r.Position.Div(l.Width))).Mul(step) }
	stone := ratio(hotter)
	accept := acceptProb(stone.Sub(ratio(colder)))
	l.Refused = l.Refused.SetRow(rung, accept.Neg().Add(1.0))
	l.Stones = l.Stones.SetRow(rung, tensor.Select(stone.IsFinite(), stone, math.Inf(-1)))
	return l, accept
}

// afterSweep updates the ladder after every rung has attempted a swap. position is the cold chain's. During warmup it
// adapts each gap so that all rungs reject as often as the top one. Afterwards it updates the stepping-stone estimate
// of the evidence, the product of the rungs' mean ratios. Source: Xie, Lewis, Fan, Kuo & Chen (2011), "Improving
// marginal likelihood estimation for Bayesian phylogenetic model selection".
func (c Tempering) afterSweep(l Ladder, warming, position tensor.Value) Ladder {
	return tensor.Cond(warming,
		func() Ladder {
			l := l
			l.Top = l.Top.Add(l.Refused.At(0).Sub(l.Top).Mul(gain(l.Count)))
			pull := l.Refused.Slice(0, 1, l.hot()).Neg().Add(l.Top.Min(maxRejectionRate))
			l.Gaps = l.Gaps.Mul(pull.Mul(gain(l.Count).Mul(ladderGain)).Exp()).Clamp(minGap, maxLogSpan)
			l.Squares = l.Squares.Add(position.Square().Sub(l.Squares).Mul(recencyWeight(l.Count)))
			l.Count = l.Count.Add(1.0)
			return c.rebuildLadder(l)
		},
		func() Ladder {
			l := l
			added := tensor.Select(l.Stones.IsFinite(), l.Sums.LogAddExp(l.Stones), l.Sums)
			l.Sums, l.Summed = tensor.Select(l.Summed.Gt(0.0), added, l.Stones), l.Summed.Add(1.0)
			reference := l.Width.Mul(math.Sqrt(2 * math.Pi)).Log().Sum()
			l.LogEvidence = l.Sums.Sub(l.Summed.Log()).Sum().Add(reference)
			return l
		})
}
