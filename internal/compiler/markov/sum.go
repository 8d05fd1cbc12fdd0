package markov

import (
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sum returns the log of the total weight of all paths, […].
func (c Chain) Sum() tensor.Value {
	c = c.whole()
	args := []tensor.Value{c.First, c.Moves, c.At}
	return tensor.CallN(callName+strconv.Itoa(c.Steps), c.derivatives(args), args, c.body)[0]
}

func (c Chain) of(in []tensor.Value) Chain { return Chain{in[0], in[1], in[2], c.Steps} }

// body returns the sum and its derivatives with respect to First, Moves and At.
func (c Chain) body(in []tensor.Value) []tensor.Value {
	c = c.of(in)
	lead := c.Moves.Sub(c.Moves.MaxOver(0, 1))
	return tensor.CondN(lead.MinOver().Gt(-leastMove(lead.DType())), c.products, func() []tensor.Value {
		out := must(grad.ValueAndGrad(c.logs(), 0, 1, 2)).ApplyWith(nil, in...)
		return out[1:]
	})
}

// leastMove bounds the log ratio of the most likely transition to the least likely. Within it, the mass lost to
// underflow is far below the rounding error of the mass that a transition contributes.
func leastMove(d tensor.DType) float64 {
	if d == tensor.F32 {
		return 30
	}
	return 300
}

// derivatives returns the custom derivatives of body. Its results already hold the first derivatives; second
// derivatives come from logs.
func (c Chain) derivatives(args []tensor.Value) *tensor.Custom {
	float := args[0].DType()
	var in, results []tensor.Param
	for _, v := range args {
		in = append(in, tensor.Param{Name: "of", DType: float, Shape: v.Shape()})
	}
	batch := args[0].Shape()[1:]
	results = append([]tensor.Param{{Name: "sum", DType: float, Shape: batch}}, in...)
	second := func(in, along []tensor.Value) []tensor.Value {
		g := must(grad.ValueAndGrad(c.logs(), 0, 1, 2))
		return must(grad.JVP(g, 0, 1, 2)).ApplyWith(nil, slices.Concat(in, along)...)[7:]
	}
	return &tensor.Custom{
		VJP: must(tensor.Trace("markov_vjp", float, slices.Concat(in, results, results), func(v []tensor.Value) []tensor.Value {
			by, ct, more := v[4:7], v[7], v[8:]
			asked := tensor.Lift(false)
			for _, x := range more {
				asked = asked.Or(x.Ne(0).Any())
			}
			rest := tensor.CondN(asked, func() []tensor.Value { return second(v[:3], more) }, func() []tensor.Value {
				return []tensor.Value{tensor.ZerosLike(v[0]), tensor.ZerosLike(v[1]), tensor.ZerosLike(v[2])}
			})
			return []tensor.Value{
				by[0].Mul(ct).Add(rest[0]),
				by[1].Mul(ct).Add(rest[1]),
				by[2].Mul(ct).Add(rest[2]),
			}
		})),
		JVP: must(tensor.Trace("markov_jvp", float, slices.Concat(in, results, in), func(v []tensor.Value) []tensor.Value {
			by, along := v[4:7], v[7:]
			sum := by[0].Mul(along[0]).Sum(0).Add(by[1].Mul(along[1]).Sum(0, 1, 2)).Add(by[2].Mul(along[2]).Sum(0, 1))
			return append([]tensor.Value{sum}, second(v[:3], along)...)
		})),
	}
}

func must(f *tensor.Func, err error) *tensor.Func {
	if err != nil {
		panic(err) // recovered by the enclosing trace
	}
	return f
}

// scale returns v as a finite constant log scale, which is subtracted and later added back.
func scale(v tensor.Value) tensor.Value {
	return tensor.Emit(tensor.OpStopGradient, nil, v.Clamp(-math.MaxFloat32, math.MaxFloat32))
}

// products computes body by the scaled forward-backward algorithm.
func (c Chain) products() []tensor.Value {
	steps := c.Steps - 1
	least := smallest(c.First.DType())
	begin, most, highest := scale(c.First.MaxOver(0)), scale(c.Moves.MaxOver(0, 1)), scale(c.At.MaxOver(0))
	first, moves, at := c.vector(c.First.Sub(begin).Exp()), c.matrix(c.Moves.Sub(most).Exp()), c.vector(c.At.Sub(highest).Exp())
	for i, v := range at {
		at[i] = c.each(v)
	}
	step := func(x []tensor.Value) matrix { return square(x, len(moves)) } // the transition matrix of one step
	var each []tensor.Value
	if c.Moves.Dim(2) == steps {
		each = moves.flat()
	} else {
		fixed := make([]tensor.Value, 0, len(moves)*len(moves))
		for _, v := range moves.flat() {
			fixed = append(fixed, v.At(0))
		}
		step = func([]tensor.Value) matrix { return square(fixed, len(moves)) }
	}
	k := len(at)

	// Forward pass: the weight of all paths to each state, divided by the sum of the previous step's weights.
	factor := first.sum().Max(least).Reciprocal()
	_, ys := tensor.ScanN(append(slices.Clone(first), factor), slices.Concat(at, each), steps, false, func(now, x []tensor.Value) (carry, y []tensor.Value) {
		next := step(x[k:]).after(now[:k]).times(x[:k]).scaled(now[k])
		carry = append(next, next.sum().Max(least).Reciprocal())
		return carry, carry
	})
	weights, factors := vector(ys[:k]), tensor.Concat(0, factor.ExpandDims(0), ys[k])
	sum := begin.Sub(factors.Log().Sum(0)).Add(c.overSteps(most)).Add(c.overSteps(highest))

	// Backward pass: the weight of all paths from each state.
	end := make([]tensor.Value, k)
	for i, v := range first {
		end[i] = vector{tensor.ZerosLike(v)}[0].Add(factors.At(steps).Reshape(lastOnes(factors.At(steps), v.Rank())...))
	}
	scaled := at.scaled(factors.Slice(0, 0, steps))
	start, rest := tensor.ScanN(end, slices.Concat(scaled, each), steps, true, func(after, x []tensor.Value) (carry, y []tensor.Value) {
		return step(x[k:]).before(vector(after).times(x[:k])), after
	})
	byMoves := c.byMoves(first, weights, vector(rest).times(scaled)).joined().Mul(moves.joined())
	return []tensor.Value{sum, first.times(start).joined(), byMoves, c.like(c.At.Dim(1), weights.times(rest)).joined()}
}

// lastOnes returns the shape of v, padded to rank with trailing axes of length 1.
func lastOnes(v tensor.Value, rank int) []int {
	return append(v.Shape(), slices.Repeat([]int{1}, rank-v.Rank())...)
}

// byMoves returns, for each transition, the forward weight before it times the backward weight after it: per step, or
// summed over steps if Moves is shared.
func (c Chain) byMoves(first, weights, after vector) matrix {
	steps := c.Steps - 1
	before := make(vector, len(first))
	for i, v := range first {
		before[i] = tensor.Concat(0, v.ExpandDims(0), weights[i].Slice(0, 0, steps-1))
	}
	if c.together() {
		if c.Moves.Dim(2) == steps {
			return matrix{{before[0].ExpandDims(-1).Mul(after[0].ExpandDims(-2))}}
		}
		n := before[0].Rank() - 1
		toLast := append(axes(1, n), 0, n) // […, steps, K]
		return matrix{{before[0].Transpose(toLast...).SwapAxes(-1, -2).MatMul(after[0].Transpose(toLast...)).ExpandDims(0)}}
	}
	out := make(matrix, len(before))
	for i, x := range before {
		products := make(vector, len(after))
		for j, y := range after {
			products[j] = x.Mul(y)
		}
		out[i] = c.like(c.Moves.Dim(2), products)
	}
	return out
}

// like returns v, which has one row per step, summed over steps if only one row is wanted.
func (c Chain) like(rows int, v vector) vector {
	if rows == c.Steps-1 {
		return v
	}
	out := make(vector, len(v))
	for i, x := range v {
		out[i] = x.Sum(0).ExpandDims(0)
	}
	return out
}

func axes(from, to int) []int {
	var out []int
	for i := from; i < to; i++ {
		out = append(out, i)
	}
	return out
}

// smallest is a lower bound on any sum of products of transitions within leastMove.
func smallest(d tensor.DType) float64 {
	if d == tensor.F32 {
		return 1e-37
	}
	return 1e-300
}

// logs returns the program that computes Sum in log space, for the whole batch.
func (c Chain) logs() *tensor.Func {
	return c.program(func(c Chain) tensor.Value { return c.along(tensor.Value.LogSumExp).LogSumExp(0) })
}

func (c Chain) program(sum func(c Chain) tensor.Value) *tensor.Func {
	float := c.First.DType()
	in := []tensor.Param{{Name: "first", DType: float, Shape: c.First.Shape()}, {Name: "moves", DType: float, Shape: c.Moves.Shape()}, {Name: "at", DType: float, Shape: c.At.Shape()}}
	return must(tensor.Trace("markov_logs", float, in, func(in []tensor.Value) []tensor.Value {
		sum := sum(c.of(in))
		return []tensor.Value{sum.Sum(), sum}
	}))
}
