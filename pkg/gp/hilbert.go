package gp

import (
	"math"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Domain holds the boundaries and the number of basis functions of a HilbertSpace approximation.
type Domain struct {
	low, high []float64
	functions []int // of each dimension
}

// Within returns the domain from low to high, which are numbers or slices with one element per dimension. functions is
// the number of basis functions in each dimension. The approximation is 0 at the boundaries, so they must lie beyond
// the data on each side, by half the data's range or a few length scales.
func Within(low, high any, functions ...int) Domain {
	l, okLow := tensor.Static(tensor.Lift(low))
	h, okHigh := tensor.Static(tensor.Lift(high))
	if !okLow || !okHigh || len(l) != len(h) || len(l) == 0 {
		tensor.Fail("gp.Within", "bounds %v and %v: want a number each, or slices with one for each dimension", low, high)
	}
	for i := range l {
		if !(l[i] < h[i]) || math.IsInf(h[i]-l[i], 0) {
			tensor.Fail("gp.Within", "from %v to %v: want the lower bound first", l[i], h[i])
		}
	}
	if len(functions) == 1 {
		for len(functions) < len(l) {
			functions = append(functions, functions[0])
		}
	}
	if len(functions) != len(l) {
		tensor.Fail("gp.Within", "%d numbers of basis functions for %d dimensions", len(functions), len(l))
	}
	for _, m := range functions {
		if m < 1 {
			tensor.Fail("gp.Within", "%d basis functions: want at least 1", m)
		}
	}
	return Domain{l, h, functions}
}

// HilbertSpace returns the values at inputs x of an approximate Gaussian process with kernel k, which must have a
// spectral density. The approximation is a sum of basis functions with independent normal weights, the site
// NAME_weights (Solin & Särkkä (2020), Riutort-Mayol et al. (2023)). Its cost is linear in the number of rows, and
// predictions need only the weights. The result is NaN where x is outside the domain.
func HilbertSpace(c *model.Context, name string, k Kernel, x any, domain Domain) tensor.Value {
	rows := places(x)
	if d := rows.Dim(1); d != len(domain.low) {
		tensor.Fail("gp.HilbertSpace", "places of %d dimensions in a domain of %d", d, len(domain.low))
	}
	if k.density == nil {
		tensor.Fail("gp.HilbertSpace", "the kernel %s has no spectral density here: SquaredExponential, RationalQuadratic, the Matérn kernels and sums of them have; use HilbertSpacePeriodic for Periodic ones, or Latent", k.name)
	}
	basis, frequencies := domain.basis(rows)
	m := basis.Dim(1)
	weights := c.Sample(name+"_weights", dist.ToEvent(dist.Expand(dist.Normal(0, 1), m), 1))
	return basis.MatMul(weights.Mul(k.weightScales(frequencies)))
}

// weightScales returns the root of the spectral density. That underflows at long length scales, where the root's infinite
// slope must not reach the gradient.
func (k Kernel) weightScales(frequencies tensor.Value) tensor.Value {
	variances := k.density(frequencies)
	return tensor.Select(variances.Eq(0.0), 0.0, variances).Sqrt()
}

// basis returns the eigenfunctions of the Laplace operator on the domain at rows x, [n, m], and the square roots of its eigenvalues, [m, d].
func (s Domain) basis(x tensor.Value) (functions, frequencies tensor.Value) {
	m := 1
	for _, k := range s.functions {
		m *= k
	}
	at := make([]float64, m*len(s.low))
	for i, repeat := len(s.low)-1, 1; i >= 0; i-- {
		width := s.high[i] - s.low[i]
		own := make([]float64, m)
		for j := range m {
			own[j] = float64(j/repeat%s.functions[i]+1) * math.Pi / width
			at[j*len(s.low)+i] = own[j]
		}
		repeat *= s.functions[i]
		column := x.Slice(1, i, i+1).Sub(s.low[i])
		inside := column.Ge(0).And(column.Le(width))
		f := tensor.Select(inside, column, math.NaN()).Mul(own).Sin().Mul(math.Sqrt(2 / width))
		if functions.IsValid() {
			f = functions.Mul(f)
		}
		functions = f
	}
	return functions, tensor.Lift(at).Reshape(m, len(s.low))
}

// HilbertSpacePeriodic returns the values at scalar inputs x of an approximate Gaussian process with kernel
// Periodic(length, period). It is a Fourier series with the given number of cosines and as many sines, whose weights
// are the site NAME_weights. The constant term is omitted, since it would be confounded with the model's intercept, so
// the mean over a period is 0.
func HilbertSpacePeriodic(c *model.Context, name string, length, period, x any, functions int) tensor.Value {
	rows := places(x)
	if rows.Dim(1) != 1 || functions < 1 {
		tensor.Fail("gp.HilbertSpacePeriodic", "%d functions at places %s: want at least 1, and a number for each place", functions, rows)
	}
	order := make([]float64, functions)
	for j := range order {
		order[j] = float64(j + 1)
	}
	turns := rows.Mul(2 * math.Pi).Div(period).Mul(order) // [n, functions]
	deviations := harmonics(tensor.Lift(length), functions+1).Slice(0, 1, functions+1).Sqrt()
	weights := c.Sample(name+"_weights", dist.ToEvent(dist.Expand(dist.Normal(0, 1), 2*functions), 1))
	return tensor.Concat(1, turns.Cos(), turns.Sin()).MatMul(weights.Mul(tensor.Concat(0, deviations, deviations)))
}

// harmonics returns the variances of the first m harmonics: the coefficients of cos(j·t) in exp((cos t − 1)/length²).
// It uses the trapezoidal rule, whose error is about the size of the coefficients near 3m.
func harmonics(length tensor.Value, m int) tensor.Value {
	n := max(64, 4*m)
	step, turns := make([]float64, n), make([][]float64, m) // as fractions of a period
	for i := range n {
		step[i] = float64(i) / float64(n)
	}
	for j := range turns {
		turns[j] = make([]float64, n)
		for i := range n {
			turns[j][i] = step[i*j%n]
		}
	}
	factors := make([]float64, m)
	for j := range factors {
		factors[j] = 2 / float64(n)
	}
	factors[0] /= 2
	cosine := func(turns any) tensor.Value { return tensor.Lift(turns).Mul(2 * math.Pi).Cos() } // not Go's, which differs between machines
	values := cosine(step).Sub(1).Div(length.Square()).Exp()
	return cosine(turns).Dot(values).Mul(factors).Max(0)
}
