package library

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const hmmArguments = "matrix, matrix, vector -> "

// hmmFunctions are the functions of hidden Markov models. They take the log densities of the observations [states,
// steps], the transition matrix and the initial distribution.
var hmmFunctions = []builtin{
	{"hmm_marginal", hmmArguments + "real", func(s *values.State, a []*values.Value) *values.Value {
		return s.Batched(checkHMMSizes(a), syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value {
			_, logs := forwardFilter(s, x)
			return logs.Sum(0)
		})
	}},
	{"hmm_hidden_state_prob", hmmArguments + "matrix", func(s *values.State, a []*values.Value) *values.Value {
		return s.Batched(checkHMMSizes(a), syntax.Of(syntax.Matrix), a[0].Shape, func(x []tensor.Value) tensor.Value {
			return backwardPass(s, x, func(p, _ tensor.Value) tensor.Value { return p })
		})
	}},
}

func checkHMMSizes(a []*values.Value) []*values.Value {
	for _, n := range slices.Concat(a[1].Shape, a[2].Shape) {
		checkSizes(a[0].Shape[0], n)
	}
	return a
}

// lastFirst moves the last axis to the front. firstLast is its inverse.
func lastFirst(x tensor.Value) tensor.Value {
	for axis := x.Rank() - 1; axis > 0; axis-- {
		x = x.SwapAxes(axis, axis-1)
	}
	return x
}

func firstLast(x tensor.Value) tensor.Value {
	for axis := range x.Rank() - 1 {
		x = x.SwapAxes(axis, axis+1)
	}
	return x
}

// predictStates returns the state probabilities one step later.
func predictStates(p, transition tensor.Value) tensor.Value {
	return p.ExpandDims(-1).Mul(transition).Sum(-2)
}

// forwardFilter is the forward algorithm. It returns, with the steps along the first axis, the filtered state
// probabilities and the log predictive density of each observation.
func forwardFilter(s *values.State, x []tensor.Value) (probabilities, logs tensor.Value) {
	seen := lastFirst(x[0])
	top := seen.MaxOver(-1).StopGradient()
	_, out := tensor.ScanN([]tensor.Value{tensor.In(s.Trace, x[2])}, []tensor.Value{seen.Sub(top.ExpandDims(-1)).Exp()}, seen.Dim(0), false, func(before, seen []tensor.Value) (_, _ []tensor.Value) {
		p := before[0].Mul(seen[0])
		sum := p.Sum(-1)
		p = p.Div(sum.ExpandDims(-1))
		return []tensor.Value{predictStates(p, x[1])}, []tensor.Value{p, sum}
	})
	return out[0], out[1].Log().Add(top)
}

// backwardPass runs the backward recursion and returns a matrix [states, steps]. At each step, choose receives the
// state probabilities given its result for the following step, and the index of the step.
func backwardPass(s *values.State, x []tensor.Value, choose func(p, step tensor.Value) tensor.Value) tensor.Value {
	p, _ := forwardFilter(s, x)
	n := p.Dim(0)
	_, out := tensor.ScanN([]tensor.Value{predictStates(p.At(n-1), x[1])}, []tensor.Value{p, tensor.Iota(tensor.I32, 0, n)}, n, true, func(after, now []tensor.Value) (_, _ []tensor.Value) {
		expected := predictStates(now[0], x[1])
		gain := tensor.Select(expected.Eq(0.0), 0.0, after[0].Div(expected))
		made := []tensor.Value{choose(now[0].Mul(gain.ExpandDims(-2).Mul(x[1]).Sum(-1)), now[1])}
		return made, made
	})
	return firstLast(out[0])
}

// hmmLatentRNG returns hmm_latent_rng, which samples the hidden states by forward filtering and backward sampling.
func hmmLatentRNG() *Function {
	states := func(s *values.State, a []*values.Value, k rng.Key) *values.Value {
		var x []tensor.Value
		for _, v := range checkHMMSizes(a) {
			x = append(x, s.Tensor(s.Broadcast(v, s.Lanes)))
		}
		n := a[0].Shape[0]
		chosen := backwardPass(s, x, func(p, step tensor.Value) tensor.Value {
			return dist.Categorical(p).Sample(k.FoldAt(step)).ExpandDims(-1).Eq(tensor.Iota(tensor.I32, 0, n)).Float()
		})
		return s.Wrap(syntax.ArrayOf(syntax.Of(syntax.Int), 1), a[0].Shape[1:], s.Lanes, chosen.Mul(tensor.Iota(tensor.I32, 0, n, 1).Float().Add(1.0)).Sum(-2))
	}
	return &Function{
		Name: "hmm_latent_rng", signatures: signatures(hmmArguments + "[]int"), Random: states,
		params: []param{{}, transitionMatrix, simplexVector},
	}
}

// kalman is the Kalman filter. It returns the log density of y [r, steps] under a dynamic linear model with parameters
// F, G, V, W, m0 and C0: West & Harrison (1997), theorem 4.1.
func kalman(y tensor.Value, p []tensor.Value) tensor.Value {
	t := func(x tensor.Value) tensor.Value { return x.SwapAxes(-1, -2) }
	f, g, v, w := p[0], p[1], p[2], p[3]
	_, logs := tensor.ScanN([]tensor.Value{p[4].ExpandDims(-1), p[5]}, []tensor.Value{lastFirst(y)}, y.Dim(-1), false, func(state, y []tensor.Value) (_, _ []tensor.Value) {
		mean, covariance := g.MatMul(state[0]), g.MatMul(state[1]).MatMul(t(g)).Add(w)
		covariance = covariance.Add(t(covariance)).Mul(0.5)
		cross := t(f).MatMul(covariance)
		l := cross.MatMul(f).Add(v).Cholesky()
		z, gain := l.TriangularSolve(y[0].ExpandDims(-1).Sub(t(f).MatMul(mean)), true, false), l.TriangularSolve(cross, true, false)
		log := z.Square().Sum(-2, -1).Mul(-0.5).Sub(l.Diagonal().Log().Sum(-1))
		return []tensor.Value{mean.Add(t(gain).MatMul(z)), covariance.Sub(t(gain).MatMul(gain))}, []tensor.Value{log}
	})
	return logs[0].Sum(0).Sub(float64(y.Dim(-1)*y.Dim(-2)) * logRoot2Pi)
}
