// Package mortality is a multilevel model of death rates by cause in the urban and rural United States.
package mortality

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rates has one row per cause, sex and area (urban or rural).
type Rates struct {
	Cause model.Groups `drey:"cause"`
	Rural tensor.Value `drey:"rural"` // 0 or 1
	Male  tensor.Value `drey:"male"`  // 0 or 1
	Rate  tensor.Value `drey:"rate,log,optional"`
}

// Mortality gives each cause an intercept (the log rate among urban women) and random slopes for rural areas and for
// men. Partial pooling shrinks poorly determined slopes towards those of the other causes.
func Mortality(c *model.Context, d Rates) {
	country := c.Sample("country", dist.Normal(0, 0.5))
	men := c.Sample("men", dist.Normal(0, 1))
	spread := c.Sample("spread", dist.HalfNormal(0.5))
	sigma := c.Sample("sigma", dist.HalfNormal(0.5))
	cause := c.Plate("cause", d.Cause.Len())
	level := cause.Sample("level", dist.Normal(3, 2))
	inCountry := cause.Sample("in_country", dist.Normal(country, spread))
	ofMen := cause.Sample("of_men", dist.Normal(men, spread))
	log := level.At(d.Cause).Add(inCountry.At(d.Cause).Mul(d.Rural)).Add(ofMen.At(d.Cause).Mul(d.Male))
	c.Plate("row", d.Rural.Dim(0)).Observe("rate", dist.Normal(log, sigma), d.Rate)
}

//go:embed mortality.json
var rows []byte

// Data returns the rates for 2011 to 2013; the JSON file cites the source.
func Data() (drey.Data, error) { return drey.ParseData("mortality.json", rows) }
