package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Standard is a distribution of X = there(Z), where Z is standardised: its distribution has no location or scale. It is
// the analogue of LocScale for vectors with correlated elements.
type Standard interface {
	Distribution
	// Standard returns the distribution of Z, and the maps from Z to X and back.
	Standard() (z Distribution, there, back func(tensor.Value) tensor.Value)
}

// StandardOf returns d as a Standard, looking through ToEvent. ok is false if it is not one.
func StandardOf(d Distribution) (_ Standard, ok bool) {
	if x, is := d.(IndependentDist); is {
		base, ok := StandardOf(x.Base)
		return standards{x, base}, ok
	}
	x, ok := d.(Standard)
	return x, ok
}

// standards is an IndependentDist of a Standard.
type standards struct {
	IndependentDist
	base Standard
}

func (d standards) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	z, there, back = d.base.Standard()
	return ToEvent(z, d.axes), there, back
}

// standardNormal returns the distribution of independent standard normal variables.
func (s shape) standardNormal() Distribution {
	return ToEvent(Expand(Normal(0, 1), slices.Concat(s.batch, s.event)...), len(s.event))
}

// Standard is X = Loc + L·Z.
func (d MultivariateNormalDist) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	if d.precision {
		return d.standardNormal(),
			func(z tensor.Value) tensor.Value { return solveFactor(d.factor, z, true).Add(d.Loc) },
			func(x tensor.Value) tensor.Value { return applyFactor(d.factor, x.Sub(d.Loc), true) }
	}
	t := choleskyAffine{loc: d.Loc, tril: d.factor}
	return d.standardNormal(), t.Forward, t.Inverse
}

// Standard standardises the dense multivariate normal with the same covariance.
func (d LowRankMultivariateNormalDist) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	return d.normal().Standard()
}

// Standard is X = Loc + ScaleTril·Z, where Z has the same degrees of freedom.
func (d MultivariateStudentTDist) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	t := choleskyAffine{loc: d.Loc, tril: d.ScaleTril}
	z = MultivariateStudentT(d.DF, tensor.ZerosLike(d.Loc), tensor.Select(onDiagonal(d.event[0]), 1.0, 0.0))
	return Expand(z, d.batch...), t.Forward, t.Inverse
}

// Standard is X = Loc + RowTril·Z·ColumnTrilᵀ.
func (d MatrixNormalDist) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	return d.standardNormal(), func(z tensor.Value) tensor.Value {
			return d.RowTril.MatMul(z).MatMul(d.ColumnTril.SwapAxes(-1, -2)).Add(d.Loc)
		}, func(x tensor.Value) tensor.Value {
			return solveMatrix(d.ColumnTril, solveMatrix(d.RowTril, x.Sub(d.Loc)).SwapAxes(-1, -2)).SwapAxes(-1, -2)
		}
}

// Standard is X = Scale·Z.
func (d ZeroSumNormalDist) Standard() (z Distribution, there, back func(tensor.Value) tensor.Value) {
	scale := d.overEvent(d.Scale)
	return Expand(ZeroSumNormal(1, d.event...), d.batch...),
		func(z tensor.Value) tensor.Value { return z.Mul(scale) }, func(x tensor.Value) tensor.Value { return x.Div(scale) }
}
