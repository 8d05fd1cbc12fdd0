package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LowRankMultivariateNormalDist is a multivariate normal distribution with the low-rank-plus-diagonal covariance
// Factor·Factorᵀ + diag(Diagonal).
type LowRankMultivariateNormalDist struct {
	shape
	Loc, Factor, Diagonal tensor.Value
}

// LowRankMultivariateNormal returns the multivariate normal distribution with mean loc […, n] and covariance
// factor·factorᵀ + diag(diagonal), where factor is […, n, r] and diagonal > 0 is […, n]. Its density costs O(n·r²)
// instead of O(n³).
func LowRankMultivariateNormal(loc, factor, diagonal any) LowRankMultivariateNormalDist {
	p := newParams("LowRankMultivariateNormal")
	d := LowRankMultivariateNormalDist{
		Loc: p.take("loc", loc, 1, "a finite number", isFinite), Factor: p.take("cov_factor", factor, 2, "a finite number", isFinite),
		Diagonal: p.take("cov_diag", diagonal, 1, "> 0", func(v float64) bool { return v > 0 && isFinite(v) }),
	}
	n := d.Loc.Dim(-1)
	if d.Factor.Dim(-2) != n || d.Diagonal.Dim(-1) != n {
		tensor.Fail("LowRankMultivariateNormal", "loc is %s, cov_factor %s and cov_diag %s, want n, n×r and n", d.Loc, d.Factor, d.Diagonal)
	}
	d.shape = p.shape(n)
	return d
}

func (d LowRankMultivariateNormalDist) Support() Constraint               { return RealVector }
func (d LowRankMultivariateNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb uses the Woodbury identity. With W = D^-½ F and the Cholesky factor C of I + WᵀW, the determinant is |D||C|²
// and the quadratic form is |D^-½ x|² - |C⁻¹ Wᵀ D^-½ x|².
func (d LowRankMultivariateNormalDist) LogProb(x tensor.Value) tensor.Value {
	n, r := d.event[0], d.Factor.Dim(-1)
	root := d.Diagonal.Sqrt()
	w := d.Factor.Div(root.ExpandDims(-1))
	c := w.SwapAxes(-1, -2).MatMul(w).Add(tensor.Select(onDiagonal(r), 1.0, 0.0)).Cholesky()
	z := x.Sub(d.Loc).Div(root)
	u := solveFactor(c, z.ExpandDims(-1).Mul(w).Sum(-2), false)
	square := z.Square().Sum(-1).Sub(u.Square().Sum(-1))
	logDet := root.Log().Sum(-1).Add(c.Diagonal().Log().Sum(-1))
	return d.full(square.Mul(-0.5).Sub(logDet.Add(float64(n) * halfLog2Pi)))
}

func (d LowRankMultivariateNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	few := slices.Concat(all[:len(all)-1], []int{1, d.Factor.Dim(-1)})
	shared := k.Fold(0).Normal(few...).Mul(d.Factor).Sum(-1)
	return k.Fold(1).Normal(all...).Mul(d.Diagonal.Sqrt()).Add(shared).Add(d.Loc)
}

func (d LowRankMultivariateNormalDist) Mean() tensor.Value { return d.filled(d.Loc) }
func (d LowRankMultivariateNormalDist) Variance() tensor.Value {
	return d.filled(d.Factor.Square().Sum(-1).Add(d.Diagonal))
}
