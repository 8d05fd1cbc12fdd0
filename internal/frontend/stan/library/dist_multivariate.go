package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// vectorValued returns the distributions over real vectors.
func vectorValued() []*Distribution {
	const (
		normal     = "lines, lines, matrix -> real"
		normalRNG  = "line, matrix -> vector; lines, matrix -> []vector"
		student    = "lines, real, lines, matrix -> real"
		studentRNG = "real, line, matrix -> vector; real, lines, matrix -> []vector"
	)
	return []*Distribution{{
		Name: "multi_normal", EventDim: 1, params: []param{location, covariance}, takes: normal, rngTakes: normalRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.MultivariateNormal(p[0], p[1]) },
		dropped:      []summand{multiNormalConstant, halfLogDet(2, false, times(-1))},
		Go:           "MultivariateNormal($1, $2)",
	}, {
		Name: "multi_normal_cholesky", EventDim: 1, params: []param{location, lowerTriangular},
		takes: normal, rngTakes: normalRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.MultivariateNormalTril(p[0], p[1]) },
		dropped:      []summand{multiNormalConstant, halfLogDet(2, true, times(-1))},
		Go:           "MultivariateNormalTril($1, $2)",
	}, {
		Name: "multi_normal_prec", EventDim: 1, params: []param{finite, covariance}, takes: normal, rngTakes: normalRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution {
			return dist.MultivariateNormalPrecision(p[0], p[1])
		},
		dropped: []summand{multiNormalConstant, halfLogDet(2, false, times(1))},
		Go:      "MultivariateNormal($1, linalg.Inverse($2))",
	}, {
		Name: "multi_student_t", EventDim: 1, params: []param{positive, finite, covariance},
		takes: student, rngTakes: studentRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution {
			return dist.MultivariateStudentT(p[0], p[1], p[2].Cholesky())
		},
		dropped: []summand{multiStudentPi, multiStudentGamma, halfLogDet(3, false, times(-1))},
		Go:      "MultivariateStudentT($1, $2, @3.Cholesky())",
	}, {
		Name: "multi_student_t_cholesky", EventDim: 1, params: []param{positive, finite, choleskyFactor},
		takes: student, rngTakes: studentRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution {
			return dist.MultivariateStudentT(p[0], p[1], p[2])
		},
		dropped: []summand{multiStudentPi, multiStudentGamma, halfLogDet(3, true, times(-1))},
	}, {
		Name: "dirichlet", EventDim: 1, Support: "simplex", variateSet: "simplex", params: []param{positive},
		takes: "lines, lines -> real", rngTakes: "vector -> vector",
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.Dirichlet(p[0]) },
		dropped: []summand{{"1", func(p args) tensor.Value {
			return p.x[1].Sum(-1).Lgamma().Sub(p.x[1].Lgamma().Sum(-1))
		}}},
		Go: "Dirichlet($1)",
	}}
}

// correlationAndCovariance returns the distributions over correlation matrices, covariance matrices and their
// Cholesky factors.
func correlationAndCovariance() []*Distribution {
	const (
		lkj, lkjRNG         = "matrix, real -> real", "int, real -> matrix"
		wishart, wishartRNG = "matrix, real, matrix -> real", "real, matrix -> matrix"
	)
	return []*Distribution{{
		Name: "lkj_corr", EventDim: 2, Support: "corr_matrix", variateSet: "corr_matrix",
		params: []param{dimension, positive}, takes: lkj, rngTakes: lkjRNG,
		multivariate: func(k int, p []tensor.Value) dist.Distribution { return dist.LKJ(k, p[0]) },
		dropped:      []summand{lkjConstant},
		Go:           "LKJ($0, $1)",
	}, {
		Name: "lkj_corr_cholesky", EventDim: 2, Support: "cholesky_factor_corr", variateSet: triangular,
		params: []param{dimension, positive}, takes: lkj, rngTakes: lkjRNG,
		multivariate: func(k int, p []tensor.Value) dist.Distribution { return dist.LKJCholesky(k, p[0]) },
		dropped:      []summand{lkjConstant},
		Go:           "LKJCholesky($0, $1)",
	}, {
		Name: "wishart", EventDim: 2, Support: "cov_matrix", variateSet: symmetric,
		params: []param{positive.uncheckedInDensity(), covariance}, rngCheck: enoughDegreesOfFreedom,
		takes: wishart, rngTakes: wishartRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.Wishart(p[0], p[1]) },
		dropped: []summand{
			wishartConstant,
			{"12", func(p args) tensor.Value { return p.x[1].Mul(logSqrtDet(p.x[2])).Neg() }},
			{"01", func(p args) tensor.Value { return p.x[1].Sub(p.k() + 1).Mul(logSqrtDet(p.x[0])) }},
			{"02", func(p args) tensor.Value { return negHalfTrace(p.x[2], p.x[0]) }},
		},
		Go: "Wishart($1, $2)",
	}, {
		Name: "inv_wishart", EventDim: 2, Support: "cov_matrix", variateSet: symmetric,
		params: []param{positive.uncheckedInDensity(), covariance}, rngCheck: enoughDegreesOfFreedom,
		takes: wishart, rngTakes: wishartRNG,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.InverseWishart(p[0], p[1]) },
		dropped: []summand{
			{"1", func(p args) tensor.Value { return lmgamma(int(p.k()), p.half(1)).Neg() }},
			{"12", func(p args) tensor.Value { return p.x[1].Mul(logSqrtDet(p.x[2])).Sub(p.half(1).Mul(p.k() * math.Ln2)) }},
			{"012", func(p args) tensor.Value { return p.x[1].Add(p.k() + 1).Mul(logSqrtDet(p.x[0])).Neg() }},
			{"02", func(p args) tensor.Value { return negHalfTrace(p.x[0], p.x[2]) }},
		},
		Go: "InverseWishart($1, $2)",
	}, {
		Name: "wishart_cholesky", EventDim: 2, Support: "cholesky_factor_cov",
		params: []param{positive.uncheckedInDensity(), choleskyFactor.uncheckedInDensity()},
		takes:  wishart, rngTakes: wishartRNG, rngCheck: enoughDegreesOfFreedom,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution { return dist.WishartCholeskyTril(p[0], p[1]) },
		dropped:      []summand{wishartCholeskyConstant},
	}, {
		Name: "inv_wishart_cholesky", EventDim: 2, Support: "cholesky_factor_cov",
		params: []param{positive.uncheckedInDensity(), choleskyFactor.uncheckedInDensity()},
		takes:  wishart, rngTakes: wishartRNG, rngCheck: enoughDegreesOfFreedom,
		multivariate: func(_ int, p []tensor.Value) dist.Distribution {
			return dist.InverseWishartCholeskyTril(p[0], p[1])
		},
		dropped: []summand{wishartCholeskyConstant},
	}}
}

// matrixValued returns the distributions over one matrix that have a log density but no _rng function.
func matrixValued() []*Distribution {
	const gp = "matrix, matrix, vector -> real"
	return []*Distribution{{
		Name: "multi_gp", EventDim: 2, params: []param{covariance}, takes: gp, factorOnly: true,
		logDensity: func(a []*values.Value, x []tensor.Value) tensor.Value {
			checkSizes(a[0].Shape[0], a[2].Size())
			return multiGP(x[0], x[1].Cholesky(), x[2])
		},
		dropped: []summand{multiNormalConstant, halfLogDet(1, false, rowsNegated), multiGPWeights},
	}, {
		Name: "multi_gp_cholesky", EventDim: 2, takes: gp, factorOnly: true,
		logDensity: func(a []*values.Value, x []tensor.Value) tensor.Value {
			checkSizes(a[0].Shape[0], a[2].Size())
			return multiGP(x[0], x[1], x[2])
		},
		dropped: []summand{multiNormalConstant, halfLogDet(1, true, rowsNegated), multiGPWeights},
	}, {
		Name: "lkj_cov", EventDim: 2, takes: "matrix, vector, vector, real -> real", factorOnly: true,
		logDensity: func(a []*values.Value, x []tensor.Value) tensor.Value { // without a Jacobian, as in Stan
			checkSizes(a[0].Shape[0], a[1].Size())
			sd := x[0].Diagonal().Sqrt()
			correlations := dist.LKJ(a[0].Shape[0], x[3]).LogProb(x[0].Div(sd.ExpandDims(-1)).Div(sd.ExpandDims(-2)))
			return dist.LogNormal(x[1], x[2]).LogProb(sd).Sum(-1).Add(correlations)
		},
	}, {
		Name: "gaussian_dlm_obs", EventDim: 2, factorOnly: true,
		takes: "matrix, matrix, matrix, matrix, matrix, vector, matrix -> real; " +
			"matrix, matrix, matrix, vector, matrix, vector, matrix -> real",
		logDensity: func(a []*values.Value, x []tensor.Value) tensor.Value {
			checkSizes(a[0].Shape[0], a[3].Shape[0])
			checkSizes(a[1].Shape[0], a[4].Shape[0])
			p := slices.Clone(x[1:])
			if len(a[3].Shape) == 1 {
				p[2] = p[2].Diag()
			}
			return kalman(x[0], p)
		},
		dropped: []summand{multiNormalConstant},
	}}
}

// multiGP returns the log density of independent rows y[i] ~ multi_normal(0, l·lᵀ/w[i]).
func multiGP(y, l, w tensor.Value) tensor.Value {
	rows, n := float64(y.Dim(-2)), float64(y.Dim(-1))
	squares := l.TriangularSolve(y.SwapAxes(-1, -2), true, false).Square().Sum(-2)
	return w.Log().Mul(n).Sub(w.Mul(squares)).Sum(-1).Mul(0.5).Sub(logDiagonal(l).Mul(rows)).Sub(rows * n * logRoot2Pi)
}
