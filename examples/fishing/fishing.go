// Package fishing is a zero-inflated Poisson regression of the fish caught by visitors, some of whom did not fish.
package fishing

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parties has a row for each party of visitors.
type Parties struct {
	People tensor.Value `drey:"people"`
	Camper tensor.Value `drey:"camper"` // 0 or 1
	Fish   tensor.Value `drey:"fish,optional"`
}

// Fishing models whether a party fished at all and, if so, how many fish it caught.
func Fishing(c *model.Context, d Parties) {
	idle := c.Sample("idle", dist.Beta(1, 1)) // probability that a party did not fish
	level := c.Sample("level", dist.Normal(0, 1))
	people := c.Sample("people_effect", dist.Normal(0, 1))
	camper := c.Sample("camper_effect", dist.Normal(0, 1))
	rate := level.Add(people.Mul(d.People)).Add(camper.Mul(d.Camper)).Exp()
	c.Plate("party", d.People.Dim(0)).Observe("fish", dist.ZeroInflatedPoisson(idle, rate), d.Fish)
}

//go:embed fishing.json
var rows []byte

// Data returns 200 parties simulated by ../testdata/reference.py.
func Data() (drey.Data, error) { return drey.ParseData("fishing.json", rows) }
