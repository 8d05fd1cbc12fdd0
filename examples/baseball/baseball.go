// Package baseball estimates the batting averages of 18 baseball players from 45 at-bats each.
package baseball

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Players has a row for each player.
type Players struct {
	Player model.Groups `drey:"player"`
	AtBats tensor.Value `drey:"at_bats"`
	Hits   tensor.Value `drey:"hits,optional"`
}

// partialPooling draws the players' abilities from a normal distribution with unknown mean and scale.
func partialPooling(c *model.Context, d Players) {
	mean := c.Sample("mean", dist.Normal(-1, 1)) // log odds of a hit
	spread := c.Sample("spread", dist.HalfCauchy(1))
	player := c.Plate("player", d.Player.Len())
	ability := player.Sample("ability", dist.Normal(mean, spread))
	player.Deterministic("average", ability.Sigmoid())
	c.Plate("row", d.AtBats.Dim(0)).Observe("hits", dist.BinomialLogits(d.AtBats, ability.At(d.Player)), d.Hits)
}

// Baseball is the partial pooling model in its non-centred parameterisation.
var Baseball = model.With(partialPooling, model.Reparam(map[string]model.Reparameterization{"ability": model.LocScaleReparam{}}))

//go:embed baseball.json
var rows []byte

// Data returns the data of Efron and Morris; the JSON file cites the source.
func Data() (drey.Data, error) { return drey.ParseData("baseball.json", rows) }
