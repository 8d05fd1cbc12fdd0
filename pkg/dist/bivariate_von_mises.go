package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// SineBivariateVonMisesDist is the distribution of two dependent angles φ and ψ with density ∝ exp(κ₁ cos φ' + κ₂ cos ψ' + ρ sin φ' sin ψ'),
// where φ' and ψ' are measured from PhiLoc and PsiLoc.
type SineBivariateVonMisesDist struct {
	shape
	PhiLoc, PsiLoc, PhiConcentration, PsiConcentration, Correlation tensor.Value
}

// SineBivariateVonMises returns the sine-model bivariate von Mises distribution of two angles, with concentrations > 0.
// correlation is ρ; the density is bimodal if ρ² exceeds the product of the concentrations. Source: Singh, Hnizdo &
// Demchuk (2002).
func SineBivariateVonMises(phiLoc, psiLoc, phiConcentration, psiConcentration, correlation any) SineBivariateVonMisesDist {
	p := newParams("SineBivariateVonMises")
	d := SineBivariateVonMisesDist{
		PhiLoc: p.real("phi_loc", phiLoc), PsiLoc: p.real("psi_loc", psiLoc),
		PhiConcentration: p.positive("phi_concentration", phiConcentration), PsiConcentration: p.positive("psi_concentration", psiConcentration),
		Correlation: p.real("correlation", correlation),
	}
	d.shape = p.shape(2)
	return d
}

func (d SineBivariateVonMisesDist) Support() Constraint               { return Independent(Circular, 1) }
func (d SineBivariateVonMisesDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// given returns the conditional concentration of ψ given sin φ' = s.
func (d SineBivariateVonMisesDist) given(s tensor.Value) tensor.Value {
	return d.PsiConcentration.Square().Add(d.Correlation.Mul(s).Square()).Sqrt()
}

// logMarginal returns the log of exp(κ₁ cos φ')·I₀(conditional concentration of ψ), the unnormalised marginal density
// of φ.
func (d SineBivariateVonMisesDist) logMarginal(angle tensor.Value) tensor.Value {
	c := d.given(angle.Sin())
	return d.PhiConcentration.Mul(angle.Cos()).Add(c).Add(special.BesselI0e(c).Log())
}

// circlePoints is the number of quadrature points for the marginal density of φ. The error is exp(-points²/2κ),
// negligible for concentrations below 3000.
const circlePoints = 512

// around evaluates logMarginal on a grid around the circle, along a new first axis.
func (d SineBivariateVonMisesDist) around() tensor.Value {
	angles := make([]float64, circlePoints)
	for i := range angles {
		angles[i] = 2 * math.Pi / circlePoints * float64(i)
	}
	return d.logMarginal(tensor.Lift(angles).Reshape(append([]int{circlePoints}, ones(len(d.batch))...)...))
}

func (d SineBivariateVonMisesDist) LogProb(x tensor.Value) tensor.Value {
	phi, psi := x.Take(0, -1).Sub(d.PhiLoc), x.Take(1, -1).Sub(d.PsiLoc)
	lp := d.PhiConcentration.Mul(phi.Cos()).Add(d.PsiConcentration.Mul(psi.Cos())).Add(d.Correlation.Mul(phi.Sin()).Mul(psi.Sin()))
	constant := d.around().LogSumExp(0).Add(math.Log(4 * math.Pi * math.Pi / circlePoints))
	return d.full(lp.Sub(constant))
}

// Sample draws φ by rejection sampling with a uniform proposal, then ψ from its von Mises conditional. Between two grid
// points the density of φ is bounded by the larger of their densities times exp(curvature·distance²/8).
func (d SineBivariateVonMisesDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	all = all[:len(all)-1]
	square := d.Correlation.Square()
	curvature := square.Min(square.Div(d.PsiConcentration)).Mul(2.0).Add(d.PhiConcentration)
	const step = 2 * math.Pi / circlePoints
	top := d.around().MaxOver(0).Add(curvature.Mul(step * step / 8))
	usable := top.IsFinite()
	angles, tests := k.Fold(0), k.Fold(1)
	phi := reject(k, all, usable.Not(), func(round tensor.Value) (x, accept tensor.Value) {
		x = angles.At(round).Uniform(all...).Sub(0.5).Mul(2 * math.Pi)
		return x, tests.At(round).Uniform(all...).Log().Lt(d.logMarginal(x).Sub(top))
	})
	phi = tensor.Select(usable, phi, math.NaN())
	turn := d.Correlation.Mul(phi.Sin()).Atan2(d.PsiConcentration)
	psi := VonMisesDist{shape{batch: all}, turn.Add(d.PsiLoc), d.given(phi.Sin())}.Sample(k.Fold(2))
	return tensor.Stack(-1, wrapped(phi.Add(d.PhiLoc)), psi)
}
