package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GaussianRandomWalkDist is a random walk with normal increments. Its first value is one step from 0.
type GaussianRandomWalkDist struct {
	shape
	Scale tensor.Value
}

// GaussianRandomWalk returns the distribution of the first steps ≥ 1 positions of a random walk that starts at 0 and
// has Normal(0, scale) increments.
func GaussianRandomWalk(scale any, steps int) GaussianRandomWalkDist {
	if steps < 1 {
		tensor.Fail("GaussianRandomWalk", "num_steps is %d, want at least 1", steps)
	}
	p := newParams("GaussianRandomWalk")
	d := GaussianRandomWalkDist{Scale: p.positive("scale", scale)}
	d.shape = p.shape(steps)
	return d
}

func (d GaussianRandomWalkDist) Support() Constraint               { return RealVector }
func (d GaussianRandomWalkDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d GaussianRandomWalkDist) LogProb(x tensor.Value) tensor.Value {
	n := d.event[0]
	square := x.Take(0, -1).Square()
	if n > 1 {
		square = square.Add(x.Slice(-1, 1, n).Sub(x.Slice(-1, 0, n-1)).Square().Sum(-1))
	}
	return d.full(square.Div(d.Scale.Square()).Mul(-0.5).Sub(d.Scale.Log().Add(halfLog2Pi).Mul(float64(n))))
}

func (d GaussianRandomWalkDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Normal(d.whole(sample)...).Cumsum(-1).Mul(d.Scale.ExpandDims(-1))
}

func (d GaussianRandomWalkDist) Mean() tensor.Value { return d.filled(tensor.Lift(0.0)) }
func (d GaussianRandomWalkDist) Variance() tensor.Value {
	steps := make([]float64, d.event[0])
	for i := range steps {
		steps[i] = float64(i + 1)
	}
	return d.filled(d.Scale.Square().ExpandDims(-1).Mul(steps))
}
