package library

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// formula is a distribution of which the density is all that there is.
type formula struct {
	log func(y tensor.Value) tensor.Value
}

func (formula) Batch() []int                          { return nil }
func (formula) Event() []int                          { return nil }
func (formula) Support() dist.Constraint              { return dist.Real }
func (d formula) LogProb(y tensor.Value) tensor.Value { return d.log(y) }

func (formula) Sample(rng.Key, ...int) tensor.Value {
	panic(&lanes.Problem{Message: "drey has the density of this distribution, and can't draw from it"})
}

// formulas are the families whose distributions are no more than that: their data are no site of the model.
var formulas = []string{"wiener", "yule_simon", "multi_gp", "multi_gp_cholesky", "gaussian_dlm_obs", "lkj_cov"}

// yuleSimon is α·B(n, α + 1), with its distribution function.
type yuleSimon struct {
	formula
	alpha tensor.Value
}

func newYuleSimon(p []tensor.Value) dist.Distribution {
	return yuleSimon{formula{func(n tensor.Value) tensor.Value {
		return tensor.Select(n.Lt(1.0), math.Inf(-1), p[0].Log().Add(lbeta(n, p[0].Add(1.0))))
	}}, p[0]}
}

func (d yuleSimon) CDF(n tensor.Value) tensor.Value    { return d.LogCDF(n).Exp() }
func (d yuleSimon) LogCDF(n tensor.Value) tensor.Value { return special.Log1mExp(d.LogSF(n).Neg()) }
func (d yuleSimon) LogSF(n tensor.Value) tensor.Value {
	return tensor.Select(n.Lt(1.0), 0.0, n.Log().Add(lbeta(n, d.alpha.Add(1.0))))
}

// Sample draws a geometric number whose probability is u^(1/α).
func (d yuleSimon) Sample(k rng.Key, sample ...int) tensor.Value {
	shape := slices.Concat(sample, d.alpha.Shape())
	return k.Fold(0).Uniform(shape...).Log().Div(special.Log1mExp(k.Fold(1).Uniform(shape...).Log().Div(d.alpha).Neg())).Floor().Add(1.0)
}

// ofMatrix is a family of one matrix, whose log density f returns, given all arguments as tensors with the same lanes.
func ofMatrix(f func(a []*lanes.Value, x []tensor.Value) tensor.Value) func(s *lanes.Space, a []*lanes.Value) Density {
	return func(s *lanes.Space, a []*lanes.Value) Density {
		like := &lanes.Value{Type: syntax.Of(syntax.Real)}
		for _, v := range a {
			like.Lanes = cmp.Or(v.Lanes, like.Lanes)
		}
		x := make([]tensor.Value, len(a))
		for i, v := range a {
			x[i] = tensor.In(s.Trace, s.Tensor(s.Each(v, like.Lanes)))
		}
		return Density{Dist: formula{func(tensor.Value) tensor.Value { return f(a, x) }}, Y: x[0], Like: like}
	}
}

// processes returns the log density of rows y[i] that are normal around 0 with the covariance l·lᵀ/w[i].
func processes(y, l, w tensor.Value) tensor.Value {
	rows, n := float64(y.Dim(-2)), float64(y.Dim(-1))
	squares := l.TriangularSolve(y.SwapAxes(-1, -2), true, false).Square().Sum(-2)
	return w.Log().Mul(n).Sub(w.Mul(squares)).Sum(-1).Mul(0.5).Sub(logDiagonal(l).Mul(rows)).Sub(rows * n * logRoot2Pi)
}

// ofMatrices returns the families of one matrix.
func ofMatrices() []*Family {
	family := func(name, takes string, f func(a []*lanes.Value, x []tensor.Value) tensor.Value) *Family {
		return &Family{Name: name, event: 2, takes: signatures(takes), density: ofMatrix(f), axes: func(_ int, v *lanes.Value) int { return len(v.Shape) }}
	}
	const gp = "matrix, matrix, vector -> real"
	return []*Family{
		family("multi_gp", gp, func(a []*lanes.Value, x []tensor.Value) tensor.Value {
			fits(a[0].Shape[0], a[2].Size())
			return processes(x[0], x[1].Cholesky(), x[2])
		}),
		family("multi_gp_cholesky", gp, func(a []*lanes.Value, x []tensor.Value) tensor.Value {
			fits(a[0].Shape[0], a[2].Size())
			return processes(x[0], x[1], x[2])
		}),
		family("lkj_cov", "matrix, vector, vector, real -> real", func(a []*lanes.Value, x []tensor.Value) tensor.Value { // as Stan's, without a Jacobian
			fits(a[0].Shape[0], a[1].Size())
			sd := x[0].Diagonal().Sqrt()
			correlations := dist.LKJ(a[0].Shape[0], x[3]).LogProb(x[0].Div(sd.ExpandDims(-1)).Div(sd.ExpandDims(-2)))
			return dist.LogNormal(x[1], x[2]).LogProb(sd).Sum(-1).Add(correlations)
		}),
		family("gaussian_dlm_obs", "matrix, matrix, matrix, matrix, matrix, vector, matrix -> real; matrix, matrix, matrix, vector, matrix, vector, matrix -> real",
			func(a []*lanes.Value, x []tensor.Value) tensor.Value {
				fits(a[0].Shape[0], a[3].Shape[0])
				fits(a[1].Shape[0], a[4].Shape[0])
				p := slices.Clone(x[1:])
				if len(a[3].Shape) == 1 {
					p[2] = p[2].Diag()
				}
				return kalman(x[0], p)
			}),
	}
}
