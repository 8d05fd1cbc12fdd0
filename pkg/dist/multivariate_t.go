package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MultivariateStudentTDist is the multivariate Student's t distribution: Loc + L·Z·√(DF/V) with Z normal and V
// chi-squared.
type MultivariateStudentTDist struct {
	shape
	DF, Loc, ScaleTril tensor.Value
}

// MultivariateStudentT returns the multivariate Student's t distribution with df > 0 degrees of freedom, location loc
// […, n] and the lower Cholesky factor scaleTril […, n, n] of its scale matrix.
func MultivariateStudentT(df, loc, scaleTril any) MultivariateStudentTDist {
	p := newParams("MultivariateStudentT")
	d := MultivariateStudentTDist{
		DF: p.positive("df", df), Loc: p.take("loc", loc, 1, "a finite number", isFinite),
		ScaleTril: p.take("scale_tril", scaleTril, 2, "a finite number", isFinite),
	}
	n := d.Loc.Dim(-1)
	if d.ScaleTril.Dim(-1) != n || d.ScaleTril.Dim(-2) != n {
		tensor.Fail("MultivariateStudentT", "loc is %s and scale_tril is %s, want n numbers and n×n", d.Loc, d.ScaleTril)
	}
	d.shape = p.shape(n)
	return d
}

func (d MultivariateStudentTDist) Support() Constraint               { return RealVector }
func (d MultivariateStudentTDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d MultivariateStudentTDist) LogProb(x tensor.Value) tensor.Value {
	n := float64(d.event[0])
	square := solveFactor(d.ScaleTril, x.Sub(d.Loc), false).Square().Sum(-1)
	half := d.DF.Mul(0.5)
	constant := lgammaRise(half, tensor.Lift(n/2)).Sub(d.DF.Log().Add(logPi).Mul(n / 2)).Sub(d.ScaleTril.Diagonal().Log().Sum(-1))
	return d.full(constant.Sub(square.Div(d.DF).Log1p().Mul(half.Add(n / 2))))
}

func (d MultivariateStudentTDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	half := d.DF.Mul(0.5)
	inflate := half.Log().Sub(drawLogGamma(k.Fold(1), half, all[:len(all)-1])).Mul(0.5).Exp().ExpandDims(-1)
	return applyFactor(d.ScaleTril, k.Fold(0).Normal(all...), false).Mul(inflate).Add(d.Loc)
}

// Mean is NaN for df ≤ 1.
func (d MultivariateStudentTDist) Mean() tensor.Value {
	return d.filled(tensor.Select(d.DF.Gt(1.0).ExpandDims(-1), d.Loc, math.NaN()))
}

// Variance is Inf for 1 < df ≤ 2, NaN for df ≤ 1.
func (d MultivariateStudentTDist) Variance() tensor.Value {
	df := d.DF.ExpandDims(-1)
	finite := df.Div(df.Sub(2.0)).Mul(d.ScaleTril.Square().Sum(-1))
	return d.filled(tensor.Select(df.Gt(2.0), finite, tensor.Select(df.Gt(1.0), math.Inf(1), math.NaN())))
}
