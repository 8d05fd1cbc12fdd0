package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
)

// IsLaplace reports whether a function belongs to the embedded Laplace approximation. These take two user-defined
// functions.
func IsLaplace(name string) bool {
	name = strings.Replace(name, "_tol", "", 1)
	return name == "laplace_marginal" || name == "laplace_latent_rng" || name == "laplace_latent_solve"
}

// LatentGaussian is a latent Gaussian model: a zero-mean normal vector with a log likelihood. Its posterior is
// approximated by a normal distribution around the mode (Margossian 2023).
type LatentGaussian struct {
	Likelihood, Covariance         Callee
	LikelihoodArgs, CovarianceArgs []*values.Value // the likelihood's follow the latent vector
	HessianBlockSize               int             // the likelihood's Hessian is block diagonal
	Start                          *values.Value   // initial guess for the mode; nil means 0
}

// mode returns the mode, the log density there without the prior's constant, the covariance K, and I + K·W, where W is
// the negative Hessian of the log likelihood.
func (l LatentGaussian) mode(s *values.State) (mode, log, covariance, widened tensor.Value) {
	k := l.Covariance(s, l.CovarianceArgs)
	n := k.Shape[0]
	if checkSizes(n, k.Shape[1]); l.HessianBlockSize < 1 || n%l.HessianBlockSize != 0 {
		values.Fail("the Hessian has %d rows, which blocks of %d don't fill", n, l.HessianBlockSize)
	}
	covariance = tensor.In(s.Trace, s.Tensor(k))
	at := func(x tensor.Value) (log, slope tensor.Value) {
		return grad.Through(func(x tensor.Value) tensor.Value {
			return callInRegion(s, x, l.Likelihood, slices.Concat([]*values.Value{{Type: syntax.Of(syntax.Vector), Shape: []int{n}, Traced: x}}, l.LikelihoodArgs))
		}, x)
	}
	start := tensor.ZerosLike(covariance.Sum(0))
	if l.Start != nil {
		checkSizes(n, l.Start.Size())
		start = start.Add(s.Tensor(l.Start))
	}
	mode = solve.Root(func(x tensor.Value) tensor.Value { _, slope := at(x); return x.Sub(covariance.Dot(slope)) }, start, 1e-6, 500)
	log, slope := at(mode)
	places := tensor.In(mode, tensor.Iota(tensor.I32, 0, n))
	block, curvature := places.Sub(places.Rem(l.HessianBlockSize)), tensor.ZerosLike(covariance)
	for j := range l.HessianBlockSize { // column j of all blocks at once
		picked := places.Rem(l.HessianBlockSize).Eq(j)
		_, columns := grad.Through(func(x tensor.Value) tensor.Value { _, slope := at(x); return tensor.Select(picked, slope, 0.0).Sum() }, mode)
		curvature = curvature.Sub(tensor.Select(block.ExpandDims(-1).Eq(block).And(picked), columns.ExpandDims(-1), 0.0))
	}
	return mode, log.Sub(mode.Dot(slope).Mul(0.5)), covariance, covariance.MatMul(curvature).Add(tensor.Eye(n))
}

// Marginal returns the approximate log marginal likelihood.
func (l LatentGaussian) Marginal(s *values.State) *values.Value {
	if !s.Trace.IsValid() {
		return s.Fold(nil, func(s *values.State, _ []*values.Value) *values.Value { return l.Marginal(s) })
	}
	requireNoLanes(s, "each has a Laplace approximation")
	_, log, _, widened := l.mode(s)
	volume, sign := linalg.LogDeterminant(widened)
	return s.Wrap(syntax.Of(syntax.Real), nil, nil, tensor.Select(sign.Gt(0.0), log.Sub(volume.Mul(0.5)), math.NaN()))
}

// Sample draws the latent vector from its approximate posterior.
func (l LatentGaussian) Sample(s *values.State, k rng.Key) *values.Value {
	requireNoLanes(s, "each has a Laplace approximation")
	mode, _, covariance, widened := l.mode(s)
	return s.Wrap(syntax.Of(syntax.Vector), mode.Shape(), nil, mode.Add(linalg.Solve(widened, covariance).Cholesky().Dot(k.Normal(mode.Dim(0)))))
}

// LatentSolutionType returns the type of laplace_latent_solve.
func LatentSolutionType() syntax.Type {
	return syntax.Type{Kind: syntax.Tuple, Parts: []syntax.Type{syntax.Of(syntax.Vector), syntax.Of(syntax.Matrix)}}
}

// Solve returns the mean of the approximate posterior and the Cholesky factor of its covariance, as a tuple.
func (l LatentGaussian) Solve(s *values.State) *values.Value {
	t := LatentSolutionType()
	if !s.Trace.IsValid() {
		part := func(i int) *values.Value {
			return s.Fold(nil, func(s *values.State, _ []*values.Value) *values.Value { return l.Solve(s).Parts[i] })
		}
		return &values.Value{Type: t, Parts: []*values.Value{part(0), part(1)}}
	}
	requireNoLanes(s, "each has a Laplace approximation")
	mode, _, covariance, widened := l.mode(s)
	factor := linalg.Solve(widened, covariance).Cholesky()
	return &values.Value{Type: t, Parts: []*values.Value{
		s.Wrap(t.Parts[0], mode.Shape(), nil, mode),
		s.Wrap(t.Parts[1], factor.Shape(), nil, factor),
	}}
}

// laplaceOptions returns Stan's default options. Only the first, the initial guess, has an effect in drey.
func laplaceOptions(_ *values.State, a []*values.Value) *values.Value {
	start := a[0]
	if start.Type.Is(syntax.Int) {
		start = values.FromSlice(syntax.Of(syntax.Vector), []int{size(start)}, make([]float64, size(start)))
	}
	return &values.Value{Type: syntax.Of(syntax.Tuple), Parts: []*values.Value{start, values.Real(0x1p-26), values.Int(500), values.Int(1), values.Int(1000), values.Int(1)}}
}
