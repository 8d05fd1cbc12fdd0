package svi

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// scoreMatch fits the flow to the posterior's gradients at some positions, f[N, D] each, with columns in Order. Like
// nutpie, it minimises the Fisher divergence in the flow's noise space: Seyboldt, Carlson & Carpenter (2026),
// "Preconditioning Hamiltonian Monte Carlo by minimizing Fisher divergence". This reduces to one regression per
// coordinate. If the flow can represent the posterior, the fit is exact wherever the positions come from.
//
// The remaining divergence f[] is not finite if some coordinate has a constant value or gradient.
func (g Coupling) scoreMatch(positions, gradients tensor.Value) (params, divergence tensor.Value) {
	centre, unit := positions.Mean(0), columnSD(positions)
	x, gradients := positions.Sub(centre).Div(unit), gradients.Mul(unit)
	parts, layers := []tensor.Value{centre, unit}, g.layers()
	weights := make([]tensor.Value, len(layers))
	divergence = filled(x, 0)
	for i, l := range slices.Backward(layers) {
		own := l.of(gradients)
		weights[i] = l.scoreMatch(x, own)
		p := l.given(weights[i], x)
		off, scale := l.of(x).Sub(p.shift), p.logScale.Exp()
		if divergence = divergence.Add(own.Mul(scale).Add(off.Div(scale)).Square().Mean(0).Sum()); i > 0 {
			gradients = gradients.Slice(1, 0, l.first).Add(l.pullback(weights[i], x, own, off))
		}
	}
	return ravel(append(parts, weights...)...), divergence
}

// columnSD returns the standard deviation of each column.
func columnSD(x tensor.Value) tensor.Value { return x.Sub(x.Mean(0)).Square().Mean(0).Sqrt() }

// pullback returns the correction, f[N, first], to the earlier stages' gradients from holding this stage's noise fixed
// instead of its values. Only the corrected gradients describe the marginal distribution of those stages. gradients are
// this stage's own, and off is its values minus their shifts.
func (l layer) pullback(weights, x, gradients, off tensor.Value) tensor.Value {
	byLogScale := off.Mul(gradients).Add(1)
	_, more := grad.Of(func(earlier tensor.Value) tensor.Value {
		p := l.given(weights, earlier)
		return p.shift.Mul(gradients).Add(p.logScale.Mul(byLogScale)).Sum()
	}, x.Slice(1, 0, l.first))
	return more
}

// column is one coordinate at all positions, f[N] each, with the initial weights f[terms, inputs] of its regression.
type column struct{ Values, Gradients, Partners, First tensor.Value }

// scoreMatch fits the stage's weights to standardised positions and the stage's gradients. Without regressors the best
// normal has a closed form, which also initialises the general case.
func (l layer) scoreMatch(x, gradients tensor.Value) tensor.Value {
	variance := columnSD(gradients).Reciprocal()
	mean, logScale := gradients.Mean(0).Mul(variance).ExpandDims(1), variance.Mul(2).Log().Mul(0.5).ExpandDims(1)
	first := tensor.Concat(1, mean, logScale, mean, logScale, tensor.ZerosLike(mean)).Slice(1, 0, l.terms).ExpandDims(2)
	if l.inputs() == 1 {
		return first
	}
	all := column{Values: l.of(x).Transpose(), Gradients: gradients.Transpose(), First: tensor.Concat(2, first, filled(x, 0, l.size, l.terms, l.inputs()-1))}
	if l.paired {
		all.Partners = l.partners(x).Transpose()
	}
	shared := l.shared(x).Transpose()
	_, weights := tensor.Scan(struct{}{}, all, func(none struct{}, c column) (struct{}, tensor.Value) {
		r := regression{c, shared}
		if l.paired {
			r.inputs = tensor.Concat(0, shared, c.Partners.ExpandDims(0))
		}
		return none, r.solve()
	})
	return weights
}

// regression regresses one coordinate on its inputs f[inputs, N].
type regression struct {
	column
	inputs tensor.Value
}

// Precisions of the normal priors on the weights, which are centred on the initial weights, in standardised units. The
// priors regularise a flow that cannot match the posterior's gradients, and are negligible for one that can. The second
// density and the fifth term are regularised more strongly.
const (
	biasPrecision   = 0.25
	firstPrecision  = 4
	secondPrecision = 25
)

const (
	maxIterations = 50
	// The iterations end when a step with damping below minDamping lowers the cost, a deviance, by less than minGain.
	minGain, minDamping = 0.1, 0.01
	// varianceFloor is the mean squared error that counts as zero.
	varianceFloor = 1e-10
	// The damping is a multiple of the diagonal. It is divided by dampingFactor after an accepted step, and multiplied
	// by its square after a rejected one.
	initialDamping, dampingFactor, maxDamping = 0.1, 3, 1e4
)

func (r regression) precisions() tensor.Value {
	n := r.inputs.Dim(0)
	var out []float64
	for _, slope := range []float64{firstPrecision, firstPrecision, secondPrecision, secondPrecision, secondPrecision}[:r.First.Dim(0)] {
		out = append(append(out, biasPrecision), slices.Repeat([]float64{slope}, n-1)...)
	}
	return tensor.In(r.inputs, tensor.ArrayOf(r.inputs.DType(), []int{len(out)}, out))
}

// trial is a regression evaluated at some weights.
type trial struct {
	Change         tensor.Value // f[terms × inputs], weights minus initial weights
	Errors, Slopes tensor.Value // f[N], and their derivatives with respect to the terms, f[terms, N]
	Variance, Cost tensor.Value // f[]: mean squared error; −2 × log posterior of the weights at that variance
}

// at evaluates the regression. An error is the posterior's gradient with respect to the coordinate's noise, minus that
// of a standard normal.
func (r regression) at(change tensor.Value) trial {
	p := productOf(r.First.Add(change.Reshape(r.First.Shape()...)).MatMul(r.inputs))
	scale, rest := p.logScale.Exp(), tensor.Sub(1, p.share)
	noise, pull := r.Values.Sub(p.shift).Div(scale), r.Gradients.Mul(scale)
	byShift, byLogScale := scale.Reciprocal().Neg(), pull.Sub(noise)
	byOdds := byShift.Mul(p.apart).Mul(p.share).Mul(rest).Mul(2)
	t := trial{Change: change, Errors: pull.Add(noise)}
	byFirst, byFifth := byLogScale.Mul(rest), tensor.Value{}
	if p.lift.IsValid() {
		more := byShift.Mul(p.lifted)
		byFirst, byOdds, byFifth = byFirst.Add(more), byOdds.Sub(more.Mul(p.share).Mul(2)), byShift.Mul(p.lift)
	}
	t.Slopes = ravel(byShift.Mul(rest), byFirst.Add(byOdds), byShift.Mul(p.share), byLogScale.Mul(p.share).Sub(byOdds), byFifth).Reshape(-1, noise.Size())
	t.Variance = t.Errors.Square().Mean().Add(varianceFloor)
	t.Cost = t.Variance.Log().Mul(float64(noise.Size())).Add(change.Square().Mul(r.precisions()).Sum())
	return t
}

// marquardtState is the loop state of solve.
type marquardtState struct {
	Best       trial
	Damping    tensor.Value // f[]
	Iterations tensor.Value // i32[]
}

// solve minimises the cost by Levenberg-Marquardt and returns the weights f[terms, inputs]. Source: Marquardt (1963),
// "An algorithm for least-squares estimation of nonlinear parameters".
func (r regression) solve() tensor.Value {
	n, precisions := r.First.Size(), r.precisions()
	first := marquardtState{r.at(filled(r.First, 0, n)), filled(r.First, initialDamping), tensor.In(r.First, int32(0))}
	first.Best.Cost = tensor.Select(first.Best.Cost.IsNaN(), math.Inf(1), first.Best.Cost)
	last := tensor.While(first, func(d marquardtState) tensor.Value {
		return d.Iterations.Lt(maxIterations).And(d.Damping.Lt(maxDamping))
	}, func(d marquardtState) marquardtState {
		b := d.Best
		jacobian := b.Slopes.ExpandDims(1).Mul(r.inputs).Reshape(n, -1)
		curvature := jacobian.MatMul(jacobian.Transpose()).Div(b.Variance)
		factor := curvature.Add(curvature.Diagonal().Mul(d.Damping).Add(precisions).Diag()).Cholesky()
		slope := matVec(jacobian, b.Errors).Div(b.Variance).Add(b.Change.Mul(precisions))
		next := r.at(b.Change.Sub(solveLower(factor, solveLower(factor, slope, false), true)))
		gain := b.Cost.Sub(next.Cost)
		return tensor.Cond(gain.Gt(0), func() marquardtState {
			return marquardtState{next, d.Damping.Div(dampingFactor), tensor.Select(gain.Lt(minGain).And(d.Damping.Lt(minDamping)), maxIterations, d.Iterations.Add(1))}
		}, func() marquardtState {
			return marquardtState{b, d.Damping.Mul(dampingFactor * dampingFactor), d.Iterations.Add(1)}
		})
	})
	return r.First.Add(last.Best.Change.Reshape(r.First.Shape()...))
}
