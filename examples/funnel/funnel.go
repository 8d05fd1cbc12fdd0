// Package funnel is Neal's funnel, with a non-centred parameterisation.
package funnel

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// Centred is the funnel as usually written. Small v confines x to a narrow neck, and a step size that suits the neck is
// too small elsewhere.
func Centred(c *model.Context, _ struct{}) {
	v := c.Sample("v", dist.Normal(0, 3))
	c.Plate("dim", 9).Sample("x", dist.Normal(0, v.Div(2).Exp()))
}

// Funnel is the same distribution, non-centred: the sampler moves x/exp(v/2).
var Funnel = model.With(Centred, model.Reparam(map[string]model.Reparameterization{"x": model.LocScaleReparam{}}))
