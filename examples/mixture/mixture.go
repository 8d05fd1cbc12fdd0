// Package mixture fits a two-component Gaussian mixture to the eruptions of Old Faithful.
package mixture

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Values holds the observations.
type Values struct {
	Y tensor.Value `drey:"y"`
}

// Mixture orders the means to prevent label switching. The component assignments are marginalised out of the density,
// so there is no discrete variable to sample.
func Mixture(c *model.Context, d Values) {
	mu := c.Sample("mu", dist.ImproperUniform(dist.Ordered, nil, []int{2}), model.Dims("component"))
	c.Factor("mu_prior", dist.Normal(0, 10).LogProb(mu).Sum())
	sigma := c.Plate("component", 2).Sample("sigma", dist.HalfNormal(2))
	weight := c.Sample("weight", dist.Beta(2, 2)) // of the first component
	weights := tensor.Stack(0, weight, weight.Neg().Add(1.0))
	value := c.Plate("value", d.Y.Dim(0))
	value.Observe("obs", dist.MixtureSameFamily(dist.Categorical(weights), dist.Normal(mu, sigma)), d.Y)
}

//go:embed faithful.json
var faithful []byte

// Data returns the durations of 272 eruptions, in minutes (Azzalini & Bowman (1990), Applied Statistics 39, 357-365).
func Data() (drey.Data, error) { return drey.ParseData("faithful.json", faithful) }
