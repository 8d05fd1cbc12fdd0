package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// HorseshoeDist is the horseshoe prior for sparse effects, most near 0 and a few large: Normal(0, Scale·l) with l ~
// HalfCauchy(1).
type HorseshoeDist struct {
	shape
	Scale tensor.Value
}

// Horseshoe returns the horseshoe distribution with scale > 0. Its density is infinite at 0 and it has Cauchy tails.
// The equivalent model with an explicit HalfCauchy local scale is easier to sample. Source: Carvalho, Polson & Scott
// (2010).
func Horseshoe(scale any) HorseshoeDist {
	p := newParams("Horseshoe")
	d := HorseshoeDist{Scale: p.positive("scale", scale)}
	d.shape = p.shape()
	return d
}

func (d HorseshoeDist) Support() Constraint               { return Real }
func (d HorseshoeDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of exp(w) E₁(w)/(scale·√(2π³)) with w = (x/scale)²/2.
func (d HorseshoeDist) LogProb(x tensor.Value) tensor.Value {
	w := x.Div(d.Scale).Square().Mul(0.5)
	return d.full(special.LogE1(w).Sub(d.Scale.Log()).Sub((log2 + 3*logPi) / 2))
}

func (d HorseshoeDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	local := k.Fold(1).Uniform(all...).Mul(math.Pi / 2).Tan()
	return k.Fold(0).Normal(all...).Mul(local).Mul(d.Scale)
}

// Mode is 0, where the density is infinite.
func (d HorseshoeDist) Mode() tensor.Value { return d.filled(tensor.Lift(0.0)) }
