package stan

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// flat is the distribution of a parameter: what the program says of it are terms of the density.
type flat struct {
	support      dist.Constraint
	batch, event []int
}

// Name is what the output calls it.
func (flat) Name() string { return "parameter" }

func (d flat) Batch() []int { return d.batch }
func (d flat) Event() []int { return d.event }
func (d flat) Support() dist.Constraint {
	return dist.Independent(d.support, len(d.event)-d.support.EventDim())
}

// LogProb is 0: positions lead to values within the bounds.
func (d flat) LogProb(x tensor.Value) tensor.Value {
	return tensor.In(x, 0.0).BroadcastTo(slices.Clone(x.Shape()[:x.Rank()-len(d.event)])...)
}

func (flat) Sample(rng.Key, ...int) tensor.Value {
	panic(&tensor.Error{Msg: "can't be drawn anew, from the prior or for more rows or groups: a Stan program doesn't say how"})
}
