// Package randomwalk models the flow of the Nile as a latent random walk observed with noise.
package randomwalk

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Flows has a river's flow, one row per year.
type Flows struct {
	Flow tensor.Value `drey:"flow,standardise"`
}

// RandomWalk is the local level model of Durbin & Koopman (2001), chapter 2.
func RandomWalk(c *model.Context, d Flows) {
	step := c.Sample("step", dist.HalfNormal(1))
	noise := c.Sample("noise", dist.HalfNormal(1))
	start := c.Sample("start", dist.Normal(0, 2))
	walk := c.Sample("walk", dist.GaussianRandomWalk(1, d.Flow.Dim(0)), model.Dims("year"))
	level := c.Deterministic("level", start.Add(step.Mul(walk)), model.Dims("year"))
	c.Plate("year", d.Flow.Dim(0)).Observe("flow", dist.Normal(level, noise), d.Flow)
}

//go:embed nile.json
var nile []byte

// Data returns the flow of the Nile at Aswan from 1871 to 1970 (Cobb (1978), Biometrika 65, 243-251).
func Data() (drey.Data, error) { return drey.ParseData("nile.json", nile) }
