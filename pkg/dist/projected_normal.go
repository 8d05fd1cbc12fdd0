package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ProjectedNormalDist is the distribution of the direction of a normal vector with mean Concentration and identity
// covariance.
type ProjectedNormalDist struct {
	shape
	Concentration tensor.Value
}

// ProjectedNormal returns the distribution of a normal vector with mean concentration […, n], n ≥ 2, projected onto the
// unit sphere. A latent site needs model.ProjectedNormalReparam.
func ProjectedNormal(concentration any) ProjectedNormalDist {
	p := newParams("ProjectedNormal")
	d := ProjectedNormalDist{Concentration: p.take("concentration", concentration, 1, "a finite number", isFinite)}
	if n := d.Concentration.Dim(-1); n < 2 {
		tensor.Fail("ProjectedNormal", "concentration has %d entries, want 2 or more", n)
	}
	d.shape = p.shape(d.Concentration.Dim(-1))
	return d
}

func (d ProjectedNormalDist) Support() Constraint               { return Sphere }
func (d ProjectedNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb integrates the normal density over the radius r ≥ 0. With t = x·concentration, the integrals I_k of r^k
// exp(rt - r²/2) follow from I_0 = Φ(t)/φ(t) by the recurrence I_k = t·I_(k-1) + (k-1)·I_(k-2), plus 1 for k = 1. For t
// > 0 they are scaled by exp(-t²/2).
func (d ProjectedNormalDist) LogProb(x tensor.Value) tensor.Value {
	n := d.event[0]
	t := x.Mul(d.Concentration).Sum(-1)
	positive := t.Ge(0.0) // not t.Max(0.0), which has no derivative at 0
	up := tensor.Select(positive, t, 0.0).Square().Mul(0.5)
	one := up.Neg().Exp()
	before := logNormalCDF(t).Add(tensor.Select(positive, 0.0, t).Square().Mul(0.5)).Add(halfLog2Pi).Exp()
	now := t.Mul(before).Add(one)
	for k := 2; k < n; k++ {
		before, now = now, t.Mul(now).Add(before.Mul(float64(k-1)))
	}
	square := d.Concentration.Square().Sum(-1).Mul(0.5)
	return d.full(now.Log().Add(up).Sub(square).Sub(float64(n) * halfLog2Pi))
}

func (d ProjectedNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	v := k.Normal(d.whole(sample)...).Add(d.Concentration)
	return v.Div(v.Square().Sum(-1).Sqrt().ExpandDims(-1))
}
