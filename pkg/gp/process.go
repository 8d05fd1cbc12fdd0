package gp

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MarginalDist is the marginal likelihood of a Gaussian process with normal noise; see Marginal.
type MarginalDist struct {
	conditional
	normal dist.MultivariateNormalDist
	factor tensor.Value // the Cholesky factor of its covariance
	noise  tensor.Value // variance, [n]
}

// Marginal returns the distribution of observations at inputs x of a Gaussian process with kernel k, with the latent
// function marginalised. noise is the standard deviation of the normal noise, a scalar or one per input. Predictions at
// new inputs are conditioned on the observations (see dist.Continued).
func Marginal(k Kernel, x, noise any) MarginalDist {
	rows := places(x)
	covariance := k.matrix(rows)
	variance := tensor.Lift(noise).Square().BroadcastTo(rows.Dim(0))
	d := MarginalDist{conditional: conditional{kernel: k, x: rows}, noise: variance}
	d.factor = steady(covariance, covariance).Add(variance.Diag()).Cholesky()
	return d.WithMean(0.0)
}

// WithMean returns the distribution with the given mean, a scalar or one per input, instead of 0.
func (d MarginalDist) WithMean(mean any) MarginalDist {
	d.mean = tensor.Lift(mean).Float().BroadcastTo(d.x.Dim(0))
	d.normal = dist.MultivariateNormalTril(d.mean, d.factor)
	return d
}

// steady adds jitter to the diagonal of a covariance matrix, so that its Cholesky factorisation succeeds despite
// rounding. The jitter is the square root of machine epsilon times the mean variance of from, the source of the errors.
func steady(covariance, from tensor.Value) tensor.Value {
	jitter := 1.5e-8 // √2⁻⁵²
	if covariance.DType() == tensor.F32 {
		jitter = 3.5e-4 // √2⁻²³
	}
	n := covariance.Dim(0)
	return covariance.Add(from.Diagonal().Mean().Mul(jitter).BroadcastTo(n).Diag())
}

func (d MarginalDist) Batch() []int                        { return d.normal.Batch() }
func (d MarginalDist) Event() []int                        { return d.normal.Event() }
func (d MarginalDist) Support() dist.Constraint            { return dist.RealVector }
func (d MarginalDist) LogProb(y tensor.Value) tensor.Value { return d.normal.LogProb(y) }
func (d MarginalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.normal.Sample(k, sample...)
}
func (d MarginalDist) Mean() tensor.Value     { return d.normal.Mean() }
func (d MarginalDist) Variance() tensor.Value { return d.normal.Variance() }

// Given returns the predictive distribution of new observations, given the observations y of the distribution old.
func (d MarginalDist) Given(old dist.Distribution, y tensor.Value) dist.Distribution {
	o := old.(MarginalDist)
	mean, covariance := d.given(o.x, y.Sub(o.mean), o.factor)
	return dist.MultivariateNormal(mean, covariance.Add(d.noise.Diag()))
}

// conditional is a Gaussian process at new inputs.
type conditional struct {
	kernel Kernel
	x      tensor.Value
	mean   tensor.Value
}

// given returns the conditional mean and covariance, given the residuals rest at the inputs old. factor is the Cholesky
// factor of their covariance (Rasmussen & Williams (2006), equations 2.22 to 2.24).
func (c conditional) given(old, rest, factor tensor.Value) (mean, covariance tensor.Value) {
	half := factor.TriangularSolve(c.kernel.between(old, c.x), true, false) // L⁻¹·K(old, new)
	weights := factor.TriangularSolve(half, true, true)                     // K(old)⁻¹·K(old, new)
	mean = rest.MatMul(weights).Add(c.mean)
	prior := c.kernel.matrix(c.x)
	return mean, steady(prior.Sub(half.Transpose().MatMul(half)), prior)
}
