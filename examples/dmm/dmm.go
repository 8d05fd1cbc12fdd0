// Package dmm is a deep Markov model of tunes, after NumPyro's example stein_dmm. Source: Krishnan, Shalit & Sontag (2017), "Structured inference networks
// for nonlinear state space models".
package dmm

import (
	"math"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Tunes records whether each key is played, indexed by [tune, beat, key].
type Tunes struct {
	Played tensor.Value `drey:"played"`
}

// Sizes of the latent state and of the hidden layers.
const (
	state  = 3
	hidden = 12
)

// layers declares dense layers. A Scan cannot declare parameters, so layers are declared before it and applied inside.
type layers struct {
	*model.Context
	random *rng.Stream
}

func (l layers) dense(name string, in, out int) func(tensor.Value) tensor.Value {
	first := make([]float64, in*out)
	for i := range first {
		first[i] = (2*l.random.Float64() - 1) * math.Sqrt(6/float64(in+out))
	}
	weights := l.Param(name+"/weights", tensor.ArrayOf(tensor.F64, []int{in, out}, first), dist.Real)
	biases := l.Param(name+"/biases", make([]float64, out), dist.Real)
	return func(x tensor.Value) tensor.Value { return x.MatMul(weights).Add(biases) }
}

// begin returns the layer builder for the model or the guide, the plate of tunes, the notes as [beat, tune, key], and
// each tune's initial state.
func (d Tunes) begin(c *model.Context, seed uint64) (l layers, tune *model.Context, played, start tensor.Value) {
	tune = c.Plate("tune", d.Played.Dim(0))
	played = d.Played.Float().Transpose(1, 0, 2)
	return layers{c, rng.NewStream(seed, 0, 0, rng.PurposeInit, 0)}, tune, played, c.Param("start", make([]float64, state), dist.Real).BroadcastTo(played.Dim(1), state)
}

// DMM has a gated transition network from one latent state to the next, and an emission network from state to keys.
func DMM(c *model.Context, d Tunes) {
	l, tune, played, start := d.begin(c, 1)
	inner, gate, proposed := l.dense("next/hidden", state, hidden), l.dense("next/gate", hidden, state), l.dense("next/proposed", hidden, state)
	linear, spread := l.dense("next/linear", state, state), l.dense("next/spread", hidden, state)
	chord, keys := l.dense("keys/hidden", state, hidden), l.dense("keys/out", hidden, played.Dim(2))
	model.Scan(tune, "beat", played.Dim(0), start, func(c *model.Context, z, t tensor.Value) tensor.Value {
		h, mean := inner(z).Tanh(), linear(z)
		z = c.Sample("z", dist.ToEvent(dist.Normal(mean.Add(gate(h).Sigmoid().Mul(proposed(h).Sub(mean))), spread(h).Softplus()), 1))
		c.Observe("keys", dist.ToEvent(dist.BernoulliLogits(keys(chord(z).Tanh())), 1), played.At(t))
		return z
	})
}

// Listener is the guide (variational approximation). A gated recurrent unit reads a tune backwards, and each beat's
// state is inferred from the remaining beats and the previous state.
func Listener(c *model.Context, d Tunes) {
	l, tune, played, start := d.begin(c, 2)
	both := played.Dim(2) + hidden
	reset, update, fresh := l.dense("read/reset", both, hidden), l.dense("read/update", both, hidden), l.dense("read/fresh", both, hidden)
	last, mean, spread := l.dense("find/last", state, hidden), l.dense("find/mean", hidden, state), l.dense("find/spread", hidden, state)
	_, coming := model.Scan(c, "back", played.Dim(0), tensor.ZerosLike(last(start)), func(_ *model.Context, h, t tensor.Value) tensor.Value {
		now := played.At(t.Neg().Add(played.Dim(0) - 1))
		seen := tensor.Concat(1, now, h)
		return h.Add(update(seen).Sigmoid().Mul(fresh(tensor.Concat(1, now, h.Mul(reset(seen).Sigmoid()))).Tanh().Sub(h)))
	})
	model.Scan(tune, "beat", played.Dim(0), start, func(c *model.Context, z, t tensor.Value) tensor.Value {
		h := last(z).Tanh().Add(coming.At(t.Neg().Add(played.Dim(0) - 1)))
		return c.Sample("z", dist.ToEvent(dist.Normal(mean(h), spread(h).Softplus()), 1))
	})
}

// Sizes of the generated tunes.
const (
	Count  = 8
	Beats  = 8
	Chords = 4 // of three keys each
)

// Rounds returns generated tunes, each cycling through the chords from one of four starts: an entropy of log 4 = 1.39
// nats.
func Rounds() (drey.Data, error) {
	played := make([]float64, Count*Beats*3*Chords)
	for i := range Count * Beats {
		first := (i/Beats + i) % Chords * 3
		copy(played[i*3*Chords+first:], []float64{1, 1, 1})
	}
	return drey.Data{"played": model.Array{Shape: []int{Count, Beats, 3 * Chords}, F64: played}}, nil
}
