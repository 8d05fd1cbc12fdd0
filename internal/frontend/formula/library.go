package formula

import (
	"sync"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/gmrf"
	"github.com/drey-sampler/drey/pkg/gp"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// library returns the functions that a program may call; methods are keyed by receiver type. The table is built on
// first use, so that binaries without formulas link none of it. It lists methods explicitly because looking them up by
// reflection would keep every exported method in every binary.
func library() map[string]any {
	libraryOnce.Do(func() { libraryTable = newLibrary() })
	return libraryTable
}

var (
	libraryOnce  sync.Once
	libraryTable map[string]any
)

func newLibrary() map[string]any {
	return map[string]any{
		"dist.Normal": dist.Normal, "dist.HalfNormal": dist.HalfNormal, "dist.StudentT": dist.StudentT,
		"dist.Cauchy":     dist.Cauchy,
		"dist.HalfCauchy": dist.HalfCauchy, "dist.Laplace": dist.Laplace, "dist.Logistic": dist.Logistic,
		"dist.Exponential": dist.Exponential,
		"dist.Gamma":       dist.Gamma, "dist.InverseGamma": dist.InverseGamma, "dist.LogNormal": dist.LogNormal,
		"dist.Uniform": dist.Uniform,
		"dist.Beta":    dist.Beta, "dist.Weibull": dist.Weibull, "dist.Folded": dist.Folded,
		"dist.Truncated": dist.Truncated, "dist.Sorted": dist.Sorted,
		"dist.BernoulliLogits": dist.BernoulliLogits, "dist.BinomialLogits": dist.BinomialLogits,
		"dist.BetaBinomial":   dist.BetaBinomial,
		"dist.BetaProportion": dist.BetaProportion, "dist.Poisson": dist.Poisson,
		"dist.NegativeBinomial2": dist.NegativeBinomial2, "dist.Wald": dist.Wald,
		"dist.VonMises": dist.VonMises, "dist.ExGaussian": dist.ExGaussian,
		"dist.AsymmetricLaplaceQuantile": dist.AsymmetricLaplaceQuantile,
		"dist.ZeroInflatedLogits":        dist.ZeroInflatedLogits, "dist.HurdleLogits": dist.HurdleLogits,
		"dist.OrderedLogistic": dist.OrderedLogistic,
		"dist.OrderedProbit":   dist.OrderedProbit, "dist.RightCensored": dist.RightCensored,
		"dist.LeftCensored":            dist.LeftCensored,
		"dist.GeneralizedExtremeValue": dist.GeneralizedExtremeValue, "dist.Dirichlet": dist.Dirichlet,
		"dist.Categorical": dist.Categorical, "dist.Marked": dist.Marked,

		"model.Coords": model.Coords, "model.Dims": model.Dims, "model.Level": model.Level, "model.Slope": model.Slope,
		"model.Uncorrelated": model.Uncorrelated, "model.LKJ": model.LKJ, "model.Centred": model.Centred,
		"model.Called": model.Called, "model.Related": model.Related,
		"model.AlsoIn": model.AlsoIn, "model.Standardised": model.Standardised, "model.NextPredictor": model.NextPredictor,

		"regress.Treatment": regress.Treatment, "regress.Sum": regress.Sum, "regress.Helmert": regress.Helmert,
		"regress.TensorProduct": regress.TensorProduct, "regress.Contrasts": regress.Contrasts,
		"regress.Powers": regress.Powers, "regress.Poly": regress.Poly, "regress.BSpline": regress.BSpline,
		"regress.NaturalSpline": regress.NaturalSpline,
		"regress.Smooth":        regress.Smooth, "regress.Intercept": regress.Intercept,
		"regress.SampleRescaled": regress.SampleRescaled, "regress.Monotonic": regress.Monotonic,
		"regress.MeasurementError": regress.MeasurementError, "regress.Probit": regress.Probit,
		"regress.Cloglog": regress.Cloglog, "regress.Cauchit": regress.Cauchit,
		"regress.Logit": regress.Logit, "regress.MultinomialLogit": regress.MultinomialLogit,
		"regress.StoppingRatio": regress.StoppingRatio, "regress.AdjacentCategory": regress.AdjacentCategory,
		"regress.SkewNormal": regress.SkewNormal, "regress.Autoregressive": regress.Autoregressive,
		"regress.ProbitApprox": regress.ProbitApprox,
		"regress.Squareplus":   regress.Squareplus, "regress.Cumulative": regress.Cumulative,
		"regress.HurdleCumulative": regress.HurdleCumulative,
		"regress.Frechet":          regress.Frechet, "regress.ShiftedLogNormal": regress.ShiftedLogNormal,
		"regress.Breslow": regress.Breslow, "regress.BreslowDist.After": regress.BreslowDist.After,
		"dist.ZeroSumNormal": dist.ZeroSumNormal,
		"regress.Cox":        regress.Cox, "regress.Wiener": regress.Wiener,
		"regress.ZeroInflated": regress.ZeroInflated, "regress.ZeroOneInflated": regress.ZeroOneInflated,
		"regress.ConditionalMultinomial": regress.ConditionalMultinomial,
		"regress.ConditionalDirichlet":   regress.ConditionalDirichlet, "regress.Concentration": regress.Concentration,
		"regress.Remainder":                       regress.Remainder,
		"regress.ConditionalDirichletMultinomial": regress.ConditionalDirichletMultinomial,
		"regress.ExtendedBeta":                    regress.ExtendedBeta, "regress.Mixture": regress.Mixture,
		"regress.OrderedIntercepts": regress.OrderedIntercepts, "regress.Panel": regress.Panel,
		"regress.ARMA": regress.ARMA, "regress.PanelARMA": regress.PanelARMA, "regress.Interval": regress.Interval,
		"regress.Polynomial": regress.Polynomial, "regress.TensorSmooth": regress.TensorSmooth,
		"regress.CubicMargin": regress.CubicMargin, "regress.CyclicMargin": regress.CyclicMargin,
		"regress.Penalised.Basis": regress.Penalised.Basis, "regress.Penalised.Scales": regress.Penalised.Scales,
		"regress.SmoothWeights": regress.SmoothWeights, "regress.SmoothAtKnots": regress.SmoothAtKnots,

		"regress.Unstructured": regress.Unstructured, "regress.UnstructuredDist.WithPatterns": regress.UnstructuredDist.WithPatterns,

		"gmrf.Areas": gmrf.Areas, "gmrf.Levels": gmrf.Levels, "gmrf.Times": gmrf.Times, "gmrf.Periods": gmrf.Periods,
		"gmrf.BYM2": gmrf.BYM2, "gmrf.ICAR": gmrf.ICAR, "gmrf.CAR": gmrf.CAR, "gmrf.IID": gmrf.IID,
		"gmrf.RW1": gmrf.RW1, "gmrf.RW2": gmrf.RW2, "gmrf.AR1": gmrf.AR1, "gmrf.Effect": gmrf.Effect,
		"gmrf.Axis.Dated": gmrf.Axis.Dated, "gmrf.Structure.WithTrend": gmrf.Structure.WithTrend,
		"gmrf.Structure.Anchored": gmrf.Structure.Anchored,

		"gp.HilbertSpace": gp.HilbertSpace, "gp.SquaredExponential": gp.SquaredExponential, "gp.Within": gp.Within,

		"tensor.Lift": tensor.Lift, "tensor.Stack": tensor.Stack, "tensor.Select": tensor.Select,
		"tensor.Value.Or": tensor.Value.Or, "tensor.Value.Not": tensor.Value.Not, "tensor.Value.Sign": tensor.Value.Sign,
		"tensor.Value.Trunc": tensor.Value.Trunc, "tensor.Value.MatMul": tensor.Value.MatMul,

		"tensor.Value.Add": tensor.Value.Add, "tensor.Value.Sub": tensor.Value.Sub, "tensor.Value.Mul": tensor.Value.Mul,
		"tensor.Value.Div": tensor.Value.Div, "tensor.Value.Pow": tensor.Value.Pow, "tensor.Value.Neg": tensor.Value.Neg,
		"tensor.Value.Square": tensor.Value.Square, "tensor.Value.Log": tensor.Value.Log,
		"tensor.Value.Exp":  tensor.Value.Exp,
		"tensor.Value.Sqrt": tensor.Value.Sqrt, "tensor.Value.Abs": tensor.Value.Abs,
		"tensor.Value.Log1p": tensor.Value.Log1p,
		"tensor.Value.Expm1": tensor.Value.Expm1, "tensor.Value.Sin": tensor.Value.Sin,
		"tensor.Value.Cos": tensor.Value.Cos,
		"tensor.Value.Tan": tensor.Value.Tan, "tensor.Value.Tanh": tensor.Value.Tanh,
		"tensor.Value.Floor": tensor.Value.Floor,
		"tensor.Value.Ceil":  tensor.Value.Ceil, "tensor.Value.Round": tensor.Value.Round,
		"tensor.Value.Sigmoid":  tensor.Value.Sigmoid,
		"tensor.Value.Softplus": tensor.Value.Softplus, "tensor.Value.Lgamma": tensor.Value.Lgamma,
		"tensor.Value.Reciprocal": tensor.Value.Reciprocal,
		"tensor.Value.Rsqrt":      tensor.Value.Rsqrt, "tensor.Value.Min": tensor.Value.Min,
		"tensor.Value.Max": tensor.Value.Max,
		"tensor.Value.Eq":  tensor.Value.Eq, "tensor.Value.Ne": tensor.Value.Ne, "tensor.Value.Lt": tensor.Value.Lt,
		"tensor.Value.Le": tensor.Value.Le,
		"tensor.Value.Gt": tensor.Value.Gt, "tensor.Value.Ge": tensor.Value.Ge, "tensor.Value.Float": tensor.Value.Float,
		"tensor.Value.At":   tensor.Value.At,
		"tensor.Value.Take": tensor.Value.Take, "tensor.Value.Dot": tensor.Value.Dot, "tensor.Value.Sum": tensor.Value.Sum,
		"tensor.Value.Slice": tensor.Value.Slice, "tensor.Value.Reshape": tensor.Value.Reshape,
		"tensor.Value.ExpandDims": tensor.Value.ExpandDims,
		"tensor.Value.Atan2":      tensor.Value.Atan2, "tensor.Value.Dim": tensor.Value.Dim,
		"model.Partial.Dim": model.Partial.Dim, "model.Partial.Fill": model.Partial.Fill,

		"*model.Context.Sample": (*model.Context).Sample, "*model.Context.Observe": (*model.Context).Observe,
		"*model.Context.Impute": (*model.Context).Impute, "*model.Context.Plate": (*model.Context).Plate,
		"*model.Context.Scale": (*model.Context).Scale,
		"*model.Context.Vary":  (*model.Context).Vary, "*model.Context.Correlation": (*model.Context).Correlation,
		"*model.Context.VaryJointly":         (*model.Context).VaryJointly,
		"*model.Context.UniformCorrelations": (*model.Context).UniformCorrelations,
		"gp.Kernel.Scale":                    gp.Kernel.Scale,
	}
}
