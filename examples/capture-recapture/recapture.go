// Package capturerecapture estimates the annual survival of birds from recaptures. A bird that is not recaptured has
// either died or been missed.
package capturerecapture

import (
	_ "embed"
	"fmt"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Histories has a row for each bird, and a column for each year: 1 where it was caught.
type Histories struct {
	Caught tensor.Value `drey:"caught"`
}

// CaptureRecapture is the Cormack-Jolly-Seber model. After its first capture a bird survives each year with constant
// probability, and while alive is recaptured with another. The discrete alive/dead states are marginalised out.
func CaptureRecapture(c *model.Context, d Histories) {
	survival := c.Sample("survival", dist.Uniform(0, 1))
	capture := c.Sample("capture", dist.Uniform(0, 1))
	bird := c.Plate("bird", d.Caught.Dim(0))
	alive, ringed := tensor.Lift(1.0), inYear(d, 0).Gt(0)
	for year := 1; year < d.Caught.Dim(1); year++ {
		alive = bird.Sample(fmt.Sprintf("alive_%d", year), dist.Bernoulli(tensor.Select(ringed, survival.Mul(alive), 1))).Float()
		bird.Mask(ringed).Observe(fmt.Sprintf("caught_%d", year), dist.Bernoulli(capture.Mul(alive)), inYear(d, year))
		ringed = ringed.Or(inYear(d, year).Gt(0))
	}
}

func inYear(d Histories, year int) tensor.Value { return d.Caught.Slice(1, year, year+1).Squeeze(1) }

//go:embed birds.json
var birds []byte

// Data returns the histories of 120 birds over seven years, simulated by ../testdata/reference.py.
func Data() (drey.Data, error) { return drey.ParseData("birds.json", birds) }
