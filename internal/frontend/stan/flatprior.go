package stan

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// flatPrior is the distribution of every parameter's site. The priors in the program are separate terms of the log
// density.
type flatPrior struct {
	support      dist.Constraint
	batch, event []int
}

// Name returns the distribution's name in the output.
func (flatPrior) Name() string { return "parameter" }

func (d flatPrior) Batch() []int { return d.batch }
func (d flatPrior) Event() []int { return d.event }
func (d flatPrior) Support() dist.Constraint {
	return dist.Independent(d.support, len(d.event)-d.support.EventDim())
}

// LogProb is 0, because the constraining transform keeps values within the support.
func (d flatPrior) LogProb(x tensor.Value) tensor.Value {
	return tensor.In(x, 0.0).BroadcastTo(slices.Clone(x.Shape()[:x.Rank()-len(d.event)])...)
}

func (flatPrior) Sample(rng.Key, ...int) tensor.Value {
	panic(&tensor.Error{Msg: "can't be drawn anew, from the prior or for more rows or groups: a Stan program doesn't say how"})
}
