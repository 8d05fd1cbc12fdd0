// Package gaussianshells is a distribution on two thin intersecting rings in the plane. A sampler needs small steps to
// stay on a ring, and many of them to go round it.
package gaussianshells

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The rings have this radius and thickness, and are centred at (-Apart, 0) and (Apart, 0).
const (
	Radius, Thickness = 2.0, 0.1
	Apart             = 1.0
)

// GaussianShells draws a ring, which is marginalised out, and a point at about Radius from that ring's centre.
func GaussianShells(c *model.Context, _ struct{}) {
	x := c.Sample("x", dist.Uniform(-6, 6))
	y := c.Sample("y", dist.Uniform(-6, 6))
	ring := c.Sample("ring", dist.Bernoulli(0.5))
	distance := x.Sub(ring.Float().Mul(2).Sub(1).Mul(Apart)).Square().Add(y.Square()).Sqrt()
	c.Observe("radius", dist.Normal(distance, Thickness), tensor.Lift(Radius))
}
