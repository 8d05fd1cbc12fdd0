// Package motorcycle is Gaussian process regression of head acceleration in a motorcycle crash.
package motorcycle

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Crash has a row for each measurement.
type Crash struct {
	Time  tensor.Value `drey:"time"`           // ms after the impact
	Accel tensor.Value `drey:"accel,optional"` // in g
}

// Motorcycle uses a Hilbert space approximation with 30 basis functions, which avoids the cubic cost in the number of
// rows of an exact Gaussian process.
func Motorcycle(c *model.Context, d Crash) {
	height := c.Sample("height", dist.HalfNormal(50))      // in g
	length := c.Sample("length", dist.LogNormal(1.6, 0.5)) // ms
	sigma := c.Sample("sigma", dist.HalfNormal(50))
	curve := gp.HilbertSpace(c, "curve", gp.SquaredExponential(length).Scale(height), d.Time, gp.Within(-20, 80, 30))
	c.Plate("row", d.Time.Dim(0)).Observe("accel", dist.Normal(curve, sigma), d.Accel)
}

//go:embed motorcycle.json
var crash []byte

// Data returns 133 measurements; the JSON file cites the source.
func Data() (drey.Data, error) { return drey.ParseData("motorcycle.json", crash) }
