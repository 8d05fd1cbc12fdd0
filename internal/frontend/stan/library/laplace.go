package library

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
	"github.com/drey-sampler/drey/pkg/tensor/solve"
)

// Laplace reports whether a function is one of Laplace's approximation, which take two of the program's.
func Laplace(name string) bool {
	name = strings.Replace(name, "_tol", "", 1)
	return name == "laplace_marginal" || name == "laplace_latent_rng"
}

// Latent is a vector that is normal around 0, with a log likelihood. Given that, it is taken to be normal around its mode (Margossian 2023).
type Latent struct {
	Likelihood, Covariance Callee
	Arguments, Of          []*lanes.Value // of the likelihood after the vector, and of the covariance
	Block                  int            // the size of those that the likelihood's Hessian has along its diagonal
	Start                  *lanes.Value   // of the search for the mode; nil for 0
}

// mode returns the mode, the log density there without the prior's constant, the covariance K, and I + K·W with the likelihood's curvature W.
func (l Latent) mode(s *lanes.Space) (mode, log, covariance, widened tensor.Value) {
	k := l.Covariance(s, l.Of)
	n := k.Shape[0]
	if fits(n, k.Shape[1]); l.Block < 1 || n%l.Block != 0 {
		lanes.Fail("the Hessian has %d rows, which blocks of %d don't fill", n, l.Block)
	}
	covariance = tensor.In(s.Trace, s.Tensor(k))
	at := func(x tensor.Value) (log, slope tensor.Value) {
		return grad.Through(func(x tensor.Value) tensor.Value {
			return within(s, x, l.Likelihood, slices.Concat([]*lanes.Value{{Type: syntax.Of(syntax.Vector), Shape: []int{n}, Traced: x}}, l.Arguments))
		}, x)
	}
	start := tensor.ZerosLike(covariance.Sum(0))
	if l.Start != nil {
		fits(n, l.Start.Size())
		start = start.Add(s.Tensor(l.Start))
	}
	mode = solve.Root(func(x tensor.Value) tensor.Value { _, slope := at(x); return x.Sub(covariance.Dot(slope)) }, start, 1e-6, 500)
	log, slope := at(mode)
	places := tensor.In(mode, tensor.Iota(tensor.I32, 0, n))
	block, curvature := places.Sub(places.Rem(l.Block)), tensor.ZerosLike(covariance)
	for j := range l.Block { // the jth columns of all blocks at once
		picked := places.Rem(l.Block).Eq(j)
		_, columns := grad.Through(func(x tensor.Value) tensor.Value { _, slope := at(x); return tensor.Select(picked, slope, 0.0).Sum() }, mode)
		curvature = curvature.Sub(tensor.Select(block.ExpandDims(-1).Eq(block).And(picked), columns.ExpandDims(-1), 0.0))
	}
	return mode, log.Sub(mode.Dot(slope).Mul(0.5)), covariance, covariance.MatMul(curvature).Add(tensor.Eye(n))
}

// Marginal returns the log likelihood without the vector.
func (l Latent) Marginal(s *lanes.Space) *lanes.Value {
	if !s.Trace.IsValid() {
		return s.Compute(nil, func(s *lanes.Space, _ []*lanes.Value) *lanes.Value { return l.Marginal(s) })
	}
	alone(s, "each has a Laplace approximation")
	_, log, _, widened := l.mode(s)
	volume, sign := linalg.LogDeterminant(widened)
	return s.Made(syntax.Of(syntax.Real), nil, nil, tensor.Select(sign.Gt(0.0), log.Sub(volume.Mul(0.5)), math.NaN()))
}

// Draw returns a draw of the vector.
func (l Latent) Draw(s *lanes.Space, k rng.Key) *lanes.Value {
	alone(s, "each has a Laplace approximation")
	mode, _, covariance, widened := l.mode(s)
	return s.Made(syntax.Of(syntax.Vector), mode.Shape(), nil, mode.Add(linalg.Solve(widened, covariance).Cholesky().Dot(k.Normal(mode.Dim(0)))))
}

// laplaceOptions returns Stan's defaults. Only the first, the start, has an effect here.
func laplaceOptions(_ *lanes.Space, a []*lanes.Value) *lanes.Value {
	start := a[0]
	if start.Type.Is(syntax.Int) {
		start = lanes.Numbers(syntax.Of(syntax.Vector), []int{size(start)}, make([]float64, size(start)))
	}
	return &lanes.Value{Type: syntax.Of(syntax.Tuple), Parts: []*lanes.Value{start, lanes.Number(0x1p-26), lanes.Whole(500), lanes.Whole(1), lanes.Whole(1000), lanes.Whole(1)}}
}
