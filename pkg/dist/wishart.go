package dist

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// WishartDist is the Wishart distribution of positive definite matrices X = Σ z zᵀ, a sum over Concentration normal
// vectors z with covariance S. It also represents the inverse Wishart distribution, and the distribution of the
// Cholesky factor of either.
type WishartDist struct {
	shape
	Concentration tensor.Value
	ScaleTril     tensor.Value // […, n, n], the Cholesky factor of S

	inverse, cholesky bool
}

// Wishart returns the Wishart distribution with concentration > n-1 degrees of freedom and scale matrix scale […, n, n]; its mean is
// concentration·scale.
func Wishart(concentration, scale any) WishartDist {
	return wishart("Wishart", concentration, "scale_matrix", scale, tensor.Value.Cholesky, false, false)
}

// WishartRate is Wishart parameterised by the inverse of its scale matrix.
func WishartRate(concentration, rate any) WishartDist {
	return wishart("WishartRate", concentration, "rate_matrix", rate, factorOfInverse, false, false)
}

// WishartTril is Wishart parameterised by the lower Cholesky factor of its scale matrix.
func WishartTril(concentration, scaleTril any) WishartDist {
	return wishart("WishartTril", concentration, "scale_tril", scaleTril, asItIs, false, false)
}

// WishartCholesky is the distribution of the lower Cholesky factor of a Wishart matrix.
func WishartCholesky(concentration, scale any) WishartDist {
	return wishart("WishartCholesky", concentration, "scale_matrix", scale, tensor.Value.Cholesky, false, true)
}

// WishartCholeskyRate is WishartCholesky parameterised by the inverse of the scale matrix.
func WishartCholeskyRate(concentration, rate any) WishartDist {
	return wishart("WishartCholeskyRate", concentration, "rate_matrix", rate, factorOfInverse, false, true)
}

// WishartCholeskyTril is WishartCholesky parameterised by the lower Cholesky factor of the scale matrix.
func WishartCholeskyTril(concentration, scaleTril any) WishartDist {
	return wishart("WishartCholeskyTril", concentration, "scale_tril", scaleTril, asItIs, false, true)
}

// InverseWishart returns the inverse Wishart distribution: that of X⁻¹ for X ~ Wishart(concentration, scale⁻¹). Its
// mean is scale/(concentration-n-1).
func InverseWishart(concentration, scale any) WishartDist {
	return wishart("InverseWishart", concentration, "scale_matrix", scale, tensor.Value.Cholesky, true, false)
}

// InverseWishartRate is InverseWishart parameterised by the inverse of its scale matrix.
func InverseWishartRate(concentration, rate any) WishartDist {
	return wishart("InverseWishartRate", concentration, "rate_matrix", rate, factorOfInverse, true, false)
}

// InverseWishartTril is InverseWishart parameterised by the lower Cholesky factor of its scale matrix.
func InverseWishartTril(concentration, scaleTril any) WishartDist {
	return wishart("InverseWishartTril", concentration, "scale_tril", scaleTril, asItIs, true, false)
}

// InverseWishartCholesky is the distribution of the lower Cholesky factor of an inverse Wishart matrix.
func InverseWishartCholesky(concentration, scale any) WishartDist {
	return wishart("InverseWishartCholesky", concentration, "scale_matrix", scale, tensor.Value.Cholesky, true, true)
}

// InverseWishartCholeskyRate is InverseWishartCholesky parameterised by the inverse of the scale matrix.
func InverseWishartCholeskyRate(concentration, rate any) WishartDist {
	return wishart("InverseWishartCholeskyRate", concentration, "rate_matrix", rate, factorOfInverse, true, true)
}

// InverseWishartCholeskyTril is InverseWishartCholesky parameterised by the lower Cholesky factor of the scale matrix.
func InverseWishartCholeskyTril(concentration, scaleTril any) WishartDist {
	return wishart("InverseWishartCholeskyTril", concentration, "scale_tril", scaleTril, asItIs, true, true)
}

func asItIs(v tensor.Value) tensor.Value { return v }

// factorOfInverse returns the Cholesky factor of the inverse of m.
func factorOfInverse(m tensor.Value) tensor.Value {
	root := solveMatrix(m.Cholesky(), unitMatrix(m.Dim(-1)))
	return root.SwapAxes(-1, -2).MatMul(root).Cholesky()
}

func unitMatrix(n int) tensor.Value { return tensor.Select(onDiagonal(n), 1.0, 0.0) }

// solveMatrix returns L⁻¹·m, with the batch shapes broadcast.
func solveMatrix(l, m tensor.Value) tensor.Value {
	lead, ok := tensor.BroadcastShapes(l.Shape()[:l.Rank()-2], m.Shape()[:m.Rank()-2])
	if !ok {
		tensor.Fail("matrix", "%s does not broadcast with %s", m, l)
	}
	l = l.BroadcastTo(slices.Concat(lead, l.Shape()[l.Rank()-2:])...)
	return l.TriangularSolve(m.BroadcastTo(slices.Concat(lead, m.Shape()[m.Rank()-2:])...), true, false)
}

func wishart(name string, concentration any, matrix string, m any, factor func(tensor.Value) tensor.Value, inverse, cholesky bool) WishartDist {
	p := newParams(name)
	v := p.take(matrix, m, 2, "a finite number", isFinite)
	n := v.Dim(-1)
	if v.Dim(-2) != n {
		tensor.Fail(name, "%s is %s, want n×n", matrix, v)
	}
	least := float64(n - 1)
	c := p.take("concentration", concentration, 0, "above n-1", func(x float64) bool { return x > least && isFinite(x) })
	return WishartDist{shape: p.shape(n, n), Concentration: c, ScaleTril: factor(v), inverse: inverse, cholesky: cholesky}
}

func (d WishartDist) Support() Constraint {
	if d.cholesky {
		return LowerCholesky
	}
	return PositiveDefinite
}
func (d WishartDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is a function of the Cholesky factor L of X: log |X| is 2 Σ log L_ii, and tr(S⁻¹X) the sum of squares of T⁻¹L.
func (d WishartDist) LogProb(x tensor.Value) tensor.Value {
	n := d.event[0]
	l := x
	if !d.cholesky {
		l = x.Cholesky()
	}
	in, l := positiveFactor(l)
	logs, logT := l.Diagonal().Log(), d.ScaleTril.Diagonal().Log().Sum(-1)
	half := d.Concentration.Mul(0.5)
	size := float64(n)
	constant := lgammaSum(half, n).Add(half.Mul(size * log2)).Add(size * (size - 1) / 4 * logPi)
	logDet := logs.Sum(-1)
	var lp tensor.Value
	if d.inverse {
		lp = d.Concentration.Mul(logT).Sub(d.Concentration.Add(size + 1).Mul(logDet)).Sub(squares(solveMatrix(l, d.ScaleTril)))
	} else {
		lp = d.Concentration.Sub(size + 1).Mul(logDet).Sub(d.Concentration.Mul(logT)).Sub(squares(solveMatrix(d.ScaleTril, l)))
	}
	if d.cholesky { // the Jacobian of X with respect to L
		count := make([]float64, n)
		for i := range count {
			count[i] = float64(n - i)
		}
		lp = lp.Add(logs.Mul(count).Sum(-1)).Add(size * log2)
	}
	return d.full(within(in, lp.Sub(constant)))
}

// positiveFactor returns whether each triangular matrix has a positive diagonal, and the matrices with the identity
// substituted where it does not. A failed Cholesky factorisation, which gives NaN, is one such case.
func positiveFactor(l tensor.Value) (in, factor tensor.Value) {
	in = l.Diagonal().Gt(0.0).All(-1)
	return in, tensor.Select(in.ExpandDims(-1).ExpandDims(-1), l, unitMatrix(l.Dim(-1)))
}

// squares returns half the sum of squares of the entries of matrices.
func squares(m tensor.Value) tensor.Value { return m.Square().Sum(-2, -1).Mul(0.5) }

// Sample uses the Bartlett decomposition X = T A Aᵀ Tᵀ, where A has normal entries below the diagonal and square roots
// of chi-squared variables on it.
func (d WishartDist) Sample(k rng.Key, sample ...int) tensor.Value {
	n := d.event[0]
	lead := slices.Concat(sample, d.batch)
	less := make([]float64, n)
	for i := range less {
		less[i] = float64(i) / 2
	}
	g := drawLogGamma(k.Fold(0), d.Concentration.Mul(0.5).ExpandDims(-1).Sub(less), slices.Concat(lead, []int{n}))
	diagonal := g.Add(log2).Mul(0.5).Exp()
	below := strictlyLower(k.Fold(1).Normal(append(slices.Clone(lead), n*(n-1)/2)...), n)
	a := tensor.Select(onDiagonal(n), diagonal.ExpandDims(-1), below)
	if !d.inverse {
		l := d.ScaleTril.MatMul(a)
		if d.cholesky {
			return l
		}
		return l.MatMul(l.SwapAxes(-1, -2))
	}
	// The inverse of T⁻ᵀ A Aᵀ T⁻¹ is (T A⁻ᵀ)(T A⁻ᵀ)ᵀ.
	b := solveMatrix(a, d.ScaleTril.SwapAxes(-1, -2))
	x := b.SwapAxes(-1, -2).MatMul(b)
	if d.cholesky {
		return x.Cholesky()
	}
	return x
}

// moments returns the scale matrix, and the products of its diagonal entries.
func (d WishartDist) moments() (scale, product tensor.Value) {
	if d.cholesky {
		tensor.Fail("Wishart", "for the Cholesky factor of an inverse it is not known")
	}
	scale = d.ScaleTril.MatMul(d.ScaleTril.SwapAxes(-1, -2))
	diagonal := scale.Diagonal()
	return scale, diagonal.ExpandDims(-1).Mul(diagonal.ExpandDims(-2))
}

// factorMoments returns the mean and variance of the entries of the Cholesky factor T·A, with A as in Sample.
func (d WishartDist) factorMoments() (mean, variance tensor.Value) {
	n := d.event[0]
	less := make([]float64, n)
	for i := range less {
		less[i] = float64(i)
	}
	free := d.Concentration.ExpandDims(-1).Sub(less)
	root := lgammaRise(free.Mul(0.5), tensor.Lift(0.5)).Exp().Mul(math.Sqrt2)
	mean = d.ScaleTril.Mul(root.ExpandDims(-2))
	below := tensor.Full(1.0, n, n).Tril(-1)
	square := tensor.Select(onDiagonal(n), free.ExpandDims(-2), below)
	return mean, d.ScaleTril.Square().MatMul(square).Sub(mean.Square())
}

func (d WishartDist) Mean() tensor.Value {
	if d.cholesky && !d.inverse {
		mean, _ := d.factorMoments()
		return d.filled(mean)
	}
	scale, _ := d.moments()
	v := d.Concentration.ExpandDims(-1).ExpandDims(-1)
	if !d.inverse {
		return d.filled(scale.Mul(v))
	}
	rest := v.Sub(float64(d.event[0] + 1))
	return d.filled(tensor.Select(rest.Gt(0.0), scale.Div(rest), math.NaN()))
}

func (d WishartDist) Variance() tensor.Value {
	if d.cholesky && !d.inverse {
		_, variance := d.factorMoments()
		return d.filled(variance)
	}
	scale, product := d.moments()
	v := d.Concentration.ExpandDims(-1).ExpandDims(-1)
	if !d.inverse {
		return d.filled(scale.Square().Add(product).Mul(v))
	}
	rest := v.Sub(float64(d.event[0])) // v - n
	sum := rest.Add(1.0).Mul(scale.Square()).Add(rest.Sub(1.0).Mul(product))
	finite := sum.Div(rest.Mul(rest.Sub(1.0).Square()).Mul(rest.Sub(3.0)))
	return d.filled(tensor.Select(rest.Gt(3.0), finite, math.NaN()))
}
