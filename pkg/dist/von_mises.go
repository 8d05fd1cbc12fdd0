package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// VonMisesDist is the von Mises (circular normal) distribution of angles: density ∝ exp(Concentration·cos(x - Loc)).
type VonMisesDist struct {
	shape
	Loc, Concentration tensor.Value
}

// VonMises returns the von Mises distribution of angles in radians, with mean direction loc and concentration > 0.
// Draws are in [-π, π]; observations may be any angle.
func VonMises(loc, concentration any) VonMisesDist {
	p := newParams("VonMises")
	d := VonMisesDist{Loc: p.real("loc", loc), Concentration: p.positive("concentration", concentration)}
	d.shape = p.shape()
	return d
}

func (d VonMisesDist) Support() Constraint               { return Circular }
func (d VonMisesDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is κ(cos(x - loc) - 1) - log(2π e^-κ I₀(κ)). It uses the half-angle formula for the cosine, which stays
// accurate for large κ.
func (d VonMisesDist) LogProb(x tensor.Value) tensor.Value {
	half := x.Sub(d.Loc).Mul(0.5).Sin()
	return d.full(half.Square().Mul(d.Concentration).Mul(-2.0).Sub(special.BesselI0e(d.Concentration).Log().Add(2 * halfLog2Pi)))
}

// Sample uses rejection sampling with a wrapped Cauchy proposal: Best & Fisher (1979), "Efficient simulation of the von
// Mises distribution". It works with s-1 and 1-f, because s and f approach 1 for large concentrations.
func (d VonMisesDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	usable := d.Concentration.Gt(0.0).And(d.Concentration.IsFinite())
	c := tensor.Select(usable, d.Concentration, 1.0).Max(1e-12) // below this the distribution is effectively uniform
	root := c.Square().Mul(4.0).Add(1.0).Sqrt()
	r := root.Add(1.0)
	rho := c.Mul(2.0).Mul(r.Sqrt()).Div(r.Mul(r.Sqrt().Add(math.Sqrt2)))
	less := c.Mul(2.0).Sub(r).Add(r.Mul(2.0).Sqrt()).Div(c.Mul(2.0)) // 1 - rho
	s := tensor.Select(c.Gt(1.0), less, rho.Neg().Add(1.0)).Square().Div(rho.Mul(2.0))
	turns, uniforms := k.Fold(0), k.Fold(1)
	f := reject(k, all, usable.Not(), func(round tensor.Value) (x, accept tensor.Value) {
		z := turns.At(round).Uniform(all...).Mul(math.Pi).Cos()
		f := s.Mul(z.Neg().Add(1.0)).Div(s.Add(1.0).Add(z))
		excess := s.Add(f).Mul(c)
		return f, excess.Div(uniforms.At(round).Uniform(all...)).Log().Add(1.0).Sub(excess).Ge(0.0)
	})
	half := f.Mul(0.5)
	angle := half.Sqrt().Atan2(half.Neg().Add(1.0).Max(0.0).Sqrt()).Mul(2.0)
	angle = tensor.Select(k.Fold(2).Uniform(all...).Lt(0.5), angle, angle.Neg()).Add(d.Loc)
	return tensor.Select(usable, wrapped(angle), math.NaN())
}

// wrapped wraps angles into [-π, π].
func wrapped(x tensor.Value) tensor.Value {
	return x.Sub(x.Mul(1/(2*math.Pi)).Round().Mul(2*math.Pi)).Clamp(-math.Pi, math.Pi)
}

// Mean is the mean direction.
func (d VonMisesDist) Mean() tensor.Value { return d.filled(wrapped(d.Loc)) }

// Variance is the circular variance, 1 - I₁(κ)/I₀(κ).
func (d VonMisesDist) Variance() tensor.Value {
	return d.filled(special.BesselI1e(d.Concentration).Div(special.BesselI0e(d.Concentration)).Neg().Add(1.0))
}

// Circular is the set of angles in radians, which contains every finite number. Its bijector keeps sampled values in
// (-π, π).
var Circular Constraint = circle{}

type circle struct{}

func (circle) Check(x tensor.Value) tensor.Value { return x.IsFinite() }
func (circle) EventDim() int                     { return 0 }
func (circle) Discrete() bool                    { return false }
func (circle) String() string                    { return "an angle" }
func (circle) Bijector() Bijector {
	return affineSigmoid{lo: tensor.Lift(-math.Pi), hi: tensor.Lift(math.Pi)}
}
