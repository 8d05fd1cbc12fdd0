// Package ar2 is a second-order autoregressive model of the ten-year cycle of the Canadian lynx.
package ar2

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Trappings has the number of lynxes trapped, one row per year.
type Trappings struct {
	Year tensor.Value  `drey:"year"`
	Lynx model.Partial `drey:"lynx,log,optional"`
}

// State holds the log counts of the previous two years.
type State struct{ Last, Before tensor.Value }

// AR2 regresses each year's log count on those of the previous two years. Missing counts are imputed or forecast.
func AR2(c *model.Context, d Trappings) {
	constant := c.Sample("constant", dist.Normal(0, 5))
	alpha1 := c.Sample("alpha_1", dist.Normal(0, 1))
	alpha2 := c.Sample("alpha_2", dist.Normal(0, 1))
	sigma := c.Sample("sigma", dist.HalfNormal(1))
	start := c.Plate("before", 2).Sample("start", dist.Normal(6.5, 1.5))
	model.Scan(c, "year", d.Year.Dim(0), State{start.At(1), start.At(0)}, func(c *model.Context, s State, t tensor.Value) State {
		mean := constant.Add(alpha1.Mul(s.Last)).Add(alpha2.Mul(s.Before))
		y := c.Impute("lynx", dist.Normal(mean, sigma), d.Lynx)
		return State{y, s.Last}
	})
}

//go:embed lynx.json
var lynx []byte

// Data returns the lynxes trapped in the Mackenzie River district in 114 years (Campbell & Walker (1977), JRSS A 140, 411-431).
func Data() (drey.Data, error) { return drey.ParseData("lynx.json", lynx) }
