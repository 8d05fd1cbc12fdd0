package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Given returns the log of each element of factor i, conditional on all other factors: the log ratio of the marginal
// with and without that element. For an observation this is the leave-one-out log density. A factor that depends on no
// variable is returned unchanged.
//
// The ratio of the marginals without and with an element is the posterior mean of 1/factor over the values of the
// variables. The posterior weights are the derivatives of the log marginal (Darwiche 2003, "A differential approach to
// inference in Bayesian networks").
func (f *Factors) Given(i int) tensor.Value {
	x := f.all[i]
	if len(x.vars) == 0 {
		return x.v.BroadcastTo(x.shape...)
	}
	out := f.without(x.operand, func(of []factor, v tensor.Value) { of[i].v = v })
	if x.start != nil {
		first := f.without(*x.start, func(of []factor, v tensor.Value) {
			start := *x.start
			start.v = v
			of[i].start = &start
		})
		out = tensor.Select(f.atStart(x.operand).BroadcastTo(x.shape...), first, out)
	}
	return out
}

// without computes Given for x, a factor at the first step or at the later ones. set substitutes another Value for x.
func (f *Factors) without(x operand, set func(of []factor, v tensor.Value)) tensor.Value {
	if len(x.vars) == 0 {
		return x.v.BroadcastTo(x.shape...)
	}
	x = f.whole(x, all)
	axes := make([]int, len(x.vars))
	for k := range axes {
		axes[k] = k
	}
	// An element with zero probability for some values would hide their weights, so treat it as merely very unlikely.
	least := x.v.MaxOver(axes...).Sub(unlikely(x.v.DType()))
	_, weights := grad.Of(func(v tensor.Value) tensor.Value {
		g := &Factors{f.pass, slices.Clone(f.all)}
		set(g.all, v)
		sum, _ := g.Sum()
		return sum
	}, x.v.Max(least.BroadcastTo(x.v.Shape()...)))
	v := x.v.Max(least.BroadcastTo(x.v.Shape()...))
	return weights.Log().Sub(v).LogSumExp(axes...).Neg()
}

// unlikely returns the offset below the maximum that substitutes for log 0. exp(-offset) is far below the rounding
// error but does not underflow.
func unlikely(d tensor.DType) float64 {
	if d == tensor.F32 {
		return 60
	}
	return 500
}
