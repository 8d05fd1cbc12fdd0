package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Probit returns the log odds of the probability Φ(eta), accurate in both tails.
func Probit(eta tensor.Value) tensor.Value {
	return dist.Normal(0.0, 1.0).LogCDF(eta).Sub(dist.Normal(0.0, 1.0).LogSF(eta))
}

// ProbitApprox is a faster approximation of Probit: the log odds of Stan's Phi_approx.
func ProbitApprox(eta tensor.Value) tensor.Value {
	return eta.Square().Mul(0.07056).Add(1.5976).Mul(eta)
}

// Squareplus returns (eta + √(eta² + 4))/2, which is positive, without cancellation for very negative eta.
func Squareplus(eta tensor.Value) tensor.Value {
	larger := eta.Abs().Add(eta.Square().Add(4.0).Sqrt()).Mul(0.5)
	return tensor.Select(eta.Lt(0.0), larger.Reciprocal(), larger)
}

// Cloglog returns the log odds of the probability 1 - exp(-exp(eta)).
func Cloglog(eta tensor.Value) tensor.Value {
	rate := eta.Exp()
	return rate.Add(rate.Neg().Expm1().Neg().Log())
}

// Cauchit returns the log odds of the standard Cauchy distribution function at eta.
func Cauchit(eta tensor.Value) tensor.Value {
	return dist.Cauchy(0.0, 1.0).LogCDF(eta).Sub(dist.Cauchy(0.0, 1.0).LogSF(eta))
}

// Logit returns the log odds of a probability.
func Logit(p tensor.Value) tensor.Value { return p.Log().Sub(p.Neg().Log1p()) }
