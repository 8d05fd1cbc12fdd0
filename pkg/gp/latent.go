package gp

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Latent declares and returns the values at inputs x of a zero-mean Gaussian process with kernel k, for use with any
// likelihood. It is non-centred: chains sample the standard normal site NAME_base. Predictions at new inputs are
// conditioned on the values at the training inputs.
func Latent(c *model.Context, name string, k Kernel, x any, opts ...model.SiteOption) (f tensor.Value) {
	rows := places(x)
	covariance := k.matrix(rows)
	d := latentDist{conditional{k, rows, tensor.Zeros(covariance.DType(), rows.Dim(0))}, steady(covariance, covariance).Cholesky()}
	program := model.Program(func(c *model.Context) {
		f = c.Sample(name, dist.MultivariateNormalTril(d.mean, d.factor), opts...)
	})
	program.With(model.Reparam(map[string]model.Reparameterization{name: d}))(c)
	return f
}

// latentDist is a Gaussian process at given inputs.
type latentDist struct {
	conditional
	factor tensor.Value // L, the Cholesky factor of the covariance
}

// Reparam implements model.Reparameterization with f = L·z.
func (d latentDist) Reparam(s *model.Site) tensor.Value {
	z := s.Auxiliary(s.Name+"_base", noiseDist{d, dist.ToEvent(dist.Expand(dist.Normal(0, 1), d.x.Dim(0)), 1)}, d.toNoise)
	return z.MatMul(d.factor.Transpose())
}

// toNoise returns z for f.
func (d latentDist) toNoise(f tensor.Value) tensor.Value {
	if f.Rank() == 1 {
		return d.factor.TriangularSolve(f, true, false)
	}
	n := f.Dim(-1)
	columns := f.Reshape(f.Size()/n, n).Transpose()
	return d.factor.TriangularSolve(columns, true, false).Transpose().Reshape(f.Shape()...)
}

// noiseDist is the distribution of z.
type noiseDist struct {
	latentDist
	dist.Distribution
}

// Given returns the predictive distribution of z at new inputs, given the value z of the distribution old.
func (d noiseDist) Given(old dist.Distribution, z tensor.Value) dist.Distribution {
	o := old.(noiseDist)
	mean, covariance := d.given(o.x, z.MatMul(o.factor.Transpose()), o.factor)
	return noiseGiven{d.latentDist, dist.MultivariateNormal(mean, covariance)}
}

// noiseGiven is the distribution of z implied by a distribution of f = L·z.
type noiseGiven struct {
	latentDist
	dist.Distribution // of the values
}

func (d noiseGiven) LogProb(z tensor.Value) tensor.Value {
	return d.Distribution.LogProb(z.MatMul(d.factor.Transpose())).Add(d.factor.Diagonal().Log().Sum(-1))
}

func (d noiseGiven) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.toNoise(d.Distribution.Sample(k, sample...))
}
