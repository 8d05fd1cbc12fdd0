// Package stochasticvolatility models daily returns whose volatility changes slowly.
package stochasticvolatility

import (
	"math"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/bench/recipe"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Returns has an asset's returns, one row per day.
type Returns struct {
	Day    tensor.Value `drey:"day"`
	Return tensor.Value `drey:"return,optional"`
}

// StochasticVolatility models the log volatility as a random walk (Hoffman & Gelman (2014), section 4.2).
func StochasticVolatility(c *model.Context, d Returns) {
	sigma := c.Sample("sigma", dist.Exponential(50))
	nu := c.Sample("nu", dist.Exponential(0.1))
	model.Scan(c, "day", d.Day.Dim(0), tensor.Lift(0.0), func(c *model.Context, s, t tensor.Value) tensor.Value {
		s = c.Sample("s", dist.Normal(s, sigma))
		c.Observe("return", dist.StudentT(nu, 0, s.Exp()), d.Return)
		return s
	})
}

// The length and true parameters of the series that Data simulates.
const (
	Days  = 1000
	Sigma = 0.05
	Nu    = 8
)

// Data returns 1,000 days simulated with bench/recipe's random numbers. The log volatility starts at 0 and takes steps
// of standard deviation 0.05.
func Data() (drey.Data, error) {
	days, returns, s := make([]float64, Days), make([]float64, Days), 0.0
	for i := range days {
		at := uint64(i * (Nu + 2))
		s += Sigma * recipe.Normal(at)
		square := 0.0
		for k := range uint64(Nu) {
			z := recipe.Normal(at + 2 + k)
			square += z * z
		}
		days[i], returns[i] = float64(i), math.Exp(s)*recipe.Normal(at+1)/math.Sqrt(square/Nu)
	}
	return drey.Data{"day": days, "return": returns}, nil
}
