// Package gp is Gaussian process regression with a squared exponential covariance.
package gp

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Points are noisy observations of a curve.
type Points struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y,optional"`
}

// GP marginalises out the latent function, so the observations are multivariate normal, with nearby inputs correlated.
// variance, length and noise (also a variance) are as in NumPyro's example.
func GP(c *model.Context, d Points) {
	variance := c.Sample("variance", dist.LogNormal(0, 1))
	length := c.Sample("length", dist.LogNormal(0, 1))
	noise := c.Sample("noise", dist.LogNormal(0, 1))
	curve := gp.SquaredExponential(length).Scale(variance.Sqrt())
	c.Observe("obs", gp.Marginal(curve, d.X, noise.Sqrt()), d.Y)
}

//go:embed gp.json
var points []byte

// Data returns 100 points of a sine curve with noise of standard deviation 0.3; bench/README.md gives the recipe.
func Data() (drey.Data, error) { return drey.ParseData("gp.json", points) }
