package library

import (
	"math"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const kernelSignatures = "[]real, real, real -> matrix; []real, []real, real, real -> matrix; []vector, real, real -> matrix; []vector, real, []real -> matrix; " +
	"[]vector, []vector, real, real -> matrix; []vector, []vector, real, []real -> matrix"

// covariances are the covariance functions of Gaussian processes.
var covariances = []builtin{
	{"gp_exp_quad_cov", kernelSignatures, stationaryKernel(func(d2 tensor.Value) tensor.Value { return d2.Mul(-0.5).Exp() })},
	{"cov_exp_quad", kernelSignatures, stationaryKernel(func(d2 tensor.Value) tensor.Value { return d2.Mul(-0.5).Exp() })},
	{"gp_exponential_cov", kernelSignatures, stationaryKernel(func(d2 tensor.Value) tensor.Value { return safeSqrt(d2).Neg().Exp() })},
	{"gp_matern32_cov", kernelSignatures, stationaryKernel(func(d2 tensor.Value) tensor.Value {
		r := safeSqrt(d2).Mul(math.Sqrt(3))
		return r.Add(1.0).Mul(r.Neg().Exp())
	})},
	{"gp_matern52_cov", kernelSignatures, stationaryKernel(func(d2 tensor.Value) tensor.Value {
		r := safeSqrt(d2).Mul(math.Sqrt(5))
		return r.Add(1.0).Add(d2.Mul(5.0 / 3)).Mul(r.Neg().Exp())
	})},
	{"gp_periodic_cov", "[]real, real, real, real -> matrix; []real, []real, real, real, real -> matrix; []vector, real, real, real -> matrix; []vector, []vector, real, real, real -> matrix",
		func(s *values.State, a []*values.Value) *values.Value {
			return pairwise(s, a, func(x, y tensor.Value, p []tensor.Value) tensor.Value { // σ² exp(-2 sin²(π d/period)/ℓ²)
				d := safeSqrt(x.Sub(y).Square().Sum(-1))
				return d.Mul(math.Pi).Div(p[2]).Sin().Div(p[1]).Square().Mul(-2.0).Exp().Mul(p[0].Square())
			})
		}},
	{"gp_dot_prod_cov", "[]real, real -> matrix; []real, []real, real -> matrix; []vector, real -> matrix; []vector, []vector, real -> matrix",
		func(s *values.State, a []*values.Value) *values.Value {
			return pairwise(s, a, func(x, y tensor.Value, p []tensor.Value) tensor.Value { return x.Mul(y).Sum(-1).Add(p[0].Square()) })
		}},
}

// safeSqrt returns √x with a gradient of 0 at 0, since the distance of a point to itself is constant.
func safeSqrt(x tensor.Value) tensor.Value {
	zero := x.Eq(0.0)
	return tensor.Select(zero, 0.0, tensor.Select(zero, 1.0, x).Sqrt())
}

// stationaryKernel returns the covariance function σ²·f(Σ(d/ℓ)²).
func stationaryKernel(f func(d2 tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		return pairwise(s, a, func(x, y tensor.Value, p []tensor.Value) tensor.Value {
			scale := p[1]
			if a[len(a)-1].Type.ArrayRank == 1 { // one length scale per dimension
				scale = scale.ExpandDims(-2).ExpandDims(-2)
				return f(x.Sub(y).Div(scale).Square().Sum(-1)).Mul(p[0].Square())
			}
			return f(x.Sub(y).Square().Sum(-1).Div(scale.Square())).Mul(p[0].Square())
		})
	}
}

// pairwise calls f with points of shapes [rows, 1, dimensions] and [1, columns, dimensions], and with the
// hyperparameters. Scalar hyperparameters broadcast against a matrix.
func pairwise(s *values.State, a []*values.Value, f func(x, y tensor.Value, p []tensor.Value) tensor.Value) *values.Value {
	sets := 1
	if a[1].Type.ArrayRank == 1 {
		sets = 2
	}
	other := a[sets-1]
	return s.Batched(a, syntax.Of(syntax.Matrix), []int{a[0].Shape[0], other.Shape[0]}, func(v []tensor.Value) tensor.Value {
		points := func(i int) tensor.Value {
			if len(a[i].Shape) == 1 {
				return v[i].ExpandDims(-1)
			}
			return v[i]
		}
		p := v[sets:]
		for i := range p {
			p[i] = tensor.Select(p[i].Ge(0.0), p[i], math.NaN()) // Stan rejects a negative value, which squaring would hide
			if len(a[sets+i].Shape) == 0 {
				p[i] = p[i].ExpandDims(-1).ExpandDims(-1)
			}
		}
		return f(points(0).ExpandDims(-2), points(sets-1).ExpandDims(-3), p)
	})
}
