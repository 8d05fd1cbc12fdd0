// Package proportions is an A/B test of two proportions: did a campaign attract more customers?
package proportions

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Groups has a row for those who saw the campaign, and one for the others.
type Groups struct {
	Campaign tensor.Value `drey:"campaign"` // 0 or 1
	People   tensor.Value `drey:"people"`
	Bought   tensor.Value `drey:"bought,optional"`
}

// Proportions has the log odds of buying in the control group, and the campaign's effect on them.
func Proportions(c *model.Context, d Groups) {
	level := c.Sample("level", dist.Normal(0, 2))
	effect := c.Sample("effect", dist.Normal(0, 1))
	c.Deterministic("lift", level.Add(effect).Sigmoid().Sub(level.Sigmoid())) // increase in the probability of buying
	c.Plate("group", d.People.Dim(0)).Observe("bought", dist.BinomialLogits(d.People, level.Add(effect.Mul(d.Campaign))), d.Bought)
}

//go:embed proportions.json
var rows []byte

// Data returns synthetic counts for 10,000 people in two groups.
func Data() (drey.Data, error) { return drey.ParseData("proportions.json", rows) }
