package markov

import "github.com/drey-sampler/drey/pkg/tensor"

// over reduces log weights over axes: log-sum-exp or the maximum.
type over func(v tensor.Value, axes ...int) tensor.Value

// along runs the forward recursion in log space. For each state of the last step it returns the log weight of all paths
// to it, or of the best one: [K, …].
func (c Chain) along(of over) tensor.Value {
	last, _ := c.steps(of)
	return last
}

// steps is like along, but also returns the log weights at every step except the first, [steps-1, K, …].
func (c Chain) steps(of over) (last, all tensor.Value) {
	stepsFirst := func(v tensor.Value, axis int) tensor.Value {
		order := []int{axis}
		for i := range v.Rank() {
			if i != axis {
				order = append(order, i)
			}
		}
		return v.Transpose(order...)
	}
	xs := []tensor.Value{c.each(stepsFirst(c.At, 1))}
	moves := stepsFirst(c.Moves, 2)
	step := func([]tensor.Value) tensor.Value { return moves.At(0) }
	if moves.Dim(0) == c.Steps-1 {
		xs, step = append(xs, moves), func(x []tensor.Value) tensor.Value { return x[1] }
	}
	end, ys := tensor.ScanN([]tensor.Value{c.First}, xs, c.Steps-1, false, func(now, x []tensor.Value) (carry, y []tensor.Value) {
		next := of(now[0].ExpandDims(1).Add(step(x)), 0).Add(x[0])
		return []tensor.Value{next}, []tensor.Value{next}
	})
	return end[0], ys[0]
}

// Max returns the log weight of the best (Viterbi) path, […].
func (c Chain) Max() tensor.Value { return c.whole().along(tensor.Value.MaxOver).MaxOver(0) }

// Path returns the states of one path, i32 [steps, …]. choose receives log weights, [steps, K, …, K], and returns an
// index along the last axis. If it samples in proportion to the weights, the path is a posterior draw (forward
// filtering, backward sampling). If it takes the largest and best is set, the path is the Viterbi path.
func (c Chain) Path(best bool, choose func(logWeights tensor.Value) tensor.Value) tensor.Value {
	c = c.whole()
	of := over(tensor.Value.LogSumExp)
	if best {
		of = tensor.Value.MaxOver
	}
	last, all := c.steps(of)
	to := tensor.Concat(0, c.First.ExpandDims(0), all.Slice(0, 0, c.Steps-2)) // all steps but the last
	// Choose a predecessor for every possible next state at once; the backward pass then uses one per step.
	moves := c.Moves.Transpose(append(append([]int{2, 1}, axes(3, c.Moves.Rank())...), 0)...)
	weights := behind(to.SwapAxes(0, 1), 1).ExpandDims(1).Add(moves)
	end := behind(last, 1).ExpandDims(0).ExpandDims(0).BroadcastTo(append([]int{1}, weights.Shape()[1:]...)...)
	from := choose(tensor.Concat(0, weights, end))
	at := from.At(c.Steps - 1).At(0)
	_, path := tensor.ScanN([]tensor.Value{at}, []tensor.Value{from.Slice(0, 0, c.Steps-1)}, c.Steps-1, true, func(next, x []tensor.Value) (carry, y []tensor.Value) {
		now := behind(x[0], 1).TakeAlong(next[0])
		return []tensor.Value{now}, []tensor.Value{now}
	})
	return tensor.Concat(0, path[0], at.ExpandDims(0))
}
