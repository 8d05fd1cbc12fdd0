// Package predatorprey fits an ordinary differential equation model to hare and lynx populations.
package predatorprey

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Pelts has the numbers of hare and lynx pelts, one row per year.
type Pelts struct {
	Year  tensor.Value `drey:"year"`           // years since the first row
	Pelts tensor.Value `drey:"pelts,optional"` // [years, 2]
}

// PredatorPrey solves the Lotka-Volterra equations. theta holds the hares' birth and predation rates, then the lynxes'
// death and birth rates.
func PredatorPrey(c *model.Context, d Pelts) {
	start := c.Plate("animal", 2).Sample("start", dist.LogNormal(tensor.Lift(10.0).Log(), 1))
	theta := c.Sample("theta", dist.Truncated(dist.Normal([]float64{1, 0.05, 1, 0.05}, []float64{0.2, 0.01, 0.2, 0.01}), 0, nil))
	sigma := c.Plate("animal", 2).Sample("sigma", dist.LogNormal(-1, 1))
	z := ode.Solve(func(t, z tensor.Value) tensor.Value {
		hares, lynxes := z.At(0), z.At(1)
		return tensor.Stack(0,
			theta.At(0).Sub(theta.At(1).Mul(lynxes)).Mul(hares),
			theta.At(3).Mul(hares).Sub(theta.At(2)).Mul(lynxes))
	}, start, 0, d.Year)
	c.Observe("pelts", dist.LogNormal(z.Log(), sigma), d.Pelts, model.Dims("animal"))
}

//go:embed pelts.json
var pelts []byte

// Data returns pelts of the Hudson Bay Company from 1900 to 1920 (Hewitt (1921), The Conservation of the Wild Life of Canada).
func Data() (drey.Data, error) { return drey.ParseData("pelts.json", pelts) }
