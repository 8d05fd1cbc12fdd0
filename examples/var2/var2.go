// Package var2 is a second-order vector autoregression of hare and lynx populations.
package var2

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Pelts has the numbers of hare and lynx pelts, one row per year.
type Pelts struct {
	Pelts tensor.Value `drey:"pelts,log"` // [years, 2]
}

// State holds the log counts of the previous two years.
type State struct{ Last, Before tensor.Value }

// VAR2 regresses each year's log counts on those of both species in the previous two years. It conditions on the first
// two years.
func VAR2(c *model.Context, d Pelts) {
	years := d.Pelts.Dim(0)
	constant := c.Plate("animal", 2).Sample("constant", dist.Normal(0, 2))
	phi := c.Plates("phi", 2, 2, 2).Sample("phi", dist.Normal(0, 1)) // [lag, response, predictor]
	scale := c.Plate("animal", 2).Sample("scale", dist.HalfNormal(1))
	factor := scale.ExpandDims(-1).Mul(c.Sample("correlation", dist.LKJCholesky(2, 1)))
	rest := d.Pelts.Slice(0, 2, years)
	model.Scan(c, "year", years-2, State{d.Pelts.At(1), d.Pelts.At(0)}, func(c *model.Context, s State, t tensor.Value) State {
		mean := constant.Add(phi.At(0).Dot(s.Last)).Add(phi.At(1).Dot(s.Before))
		y := c.Observe("pelts", dist.MultivariateNormalTril(mean, factor), rest)
		return State{y, s.Last}
	})
}

//go:embed pelts.json
var pelts []byte

// Data returns pelts traded by the Hudson Bay Company from 1845 to 1935 (MacLulich (1937); Elton & Nicholson (1942)).
func Data() (drey.Data, error) { return drey.ParseData("pelts.json", pelts) }
