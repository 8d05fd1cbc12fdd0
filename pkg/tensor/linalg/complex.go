package linalg

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Complex is an array of complex numbers. Its real and imaginary parts have the same shape.
type Complex struct{ Re, Im tensor.Value }

// Real returns x as complex numbers with zero imaginary part.
func Real(x tensor.Value) Complex { return Complex{x, tensor.ZerosLike(x)} }

// Polar returns the complex numbers with the given modulus and argument.
func Polar(modulus, angle tensor.Value) Complex {
	return Complex{modulus.Mul(angle.Cos()), modulus.Mul(angle.Sin())}
}

// Each applies f to the real and imaginary parts. f must be linear: it may rearrange elements, sum them, or scale them
// by real numbers.
func (z Complex) Each(f func(tensor.Value) tensor.Value) Complex { return Complex{f(z.Re), f(z.Im)} }

// Add returns z + w.
func (z Complex) Add(w Complex) Complex { return Complex{z.Re.Add(w.Re), z.Im.Add(w.Im)} }

// Sub returns z - w.
func (z Complex) Sub(w Complex) Complex { return Complex{z.Re.Sub(w.Re), z.Im.Sub(w.Im)} }

// Scale returns z multiplied by the real x.
func (z Complex) Scale(x any) Complex { return Complex{z.Re.Mul(x), z.Im.Mul(x)} }

// Conj returns the complex conjugate.
func (z Complex) Conj() Complex { return Complex{z.Re, z.Im.Neg()} }

func (z Complex) product(w Complex, times func(x tensor.Value, y any) tensor.Value) Complex {
	return Complex{times(z.Re, w.Re).Sub(times(z.Im, w.Im)), times(z.Re, w.Im).Add(times(z.Im, w.Re))}
}

// Mul returns the elementwise product.
func (z Complex) Mul(w Complex) Complex { return z.product(w, tensor.Value.Mul) }

// MatMul returns the matrix product.
func (z Complex) MatMul(w Complex) Complex { return z.product(w, tensor.Value.MatMul) }

// Div returns the elementwise quotient.
func (z Complex) Div(w Complex) Complex { return z.Mul(w.Conj()).Scale(w.Norm().Reciprocal()) }

// Norm returns the squared modulus of each element.
func (z Complex) Norm() tensor.Value { return z.Re.Square().Add(z.Im.Square()) }

// Exp returns e^z.
func (z Complex) Exp() Complex { return Polar(z.Re.Exp(), z.Im) }

// Log returns the principal logarithm, whose imaginary part is in [-π, π].
func (z Complex) Log() Complex { return Complex{z.Norm().Log().Mul(0.5), z.Im.Atan2(z.Re)} }

// Sqrt returns the principal square root, whose real part is non-negative.
func (z Complex) Sqrt() Complex { return Polar(z.Norm().Sqrt().Sqrt(), z.Im.Atan2(z.Re).Mul(0.5)) }

// Adjoint returns the conjugate transpose.
func (z Complex) Adjoint() Complex { return z.Each(transposed).Conj() }

// Solve returns x with z·x = b.
func (z Complex) Solve(b Complex) Complex { return folded(Solve(z.unfolded(), b.unfolded())) }

// Unitary returns the factor Q of the QR decomposition of z: orthonormal columns, of which the first k span the first k
// columns of z.
func (z Complex) Unitary() Complex {
	q, _ := QR(z.unfolded(), false)
	return folded(q)
}

// unfolded returns the real representation of z, with a block [re, -im; im, re] for each element. It preserves matrix
// products.
func (z Complex) unfolded() tensor.Value {
	m, n := z.Re.Dim(-2), z.Re.Dim(-1)
	blocks := tensor.Stack(-3, tensor.Stack(-1, z.Re, z.Im.Neg()), tensor.Stack(-1, z.Im, z.Re))
	return blocks.Reshape(slices.Concat(z.Re.Shape()[:z.Re.Rank()-2], []int{2 * m, 2 * n})...)
}

func folded(x tensor.Value) Complex {
	first := x.Reshape(slices.Concat(x.Shape()[:x.Rank()-2], []int{x.Dim(-2) / 2, 2, x.Dim(-1) / 2, 2})...).Take(0, -1)
	return Complex{first.Take(0, -2), first.Take(1, -2)}
}

// Fourier returns the discrete Fourier transform along the last axis, Σ z[j]·exp(-2πijk/n), using the FFT of Cooley &
// Tukey (1965). Its cost is proportional to n times the sum of the prime factors of n.
func (z Complex) Fourier() Complex {
	const small = 16
	n, lead := z.Re.Dim(-1), z.Re.Shape()[:z.Re.Rank()-1]
	p := min(n, small)
	for n%p != 0 {
		p--
	}
	for p < n && (p == 1 || n%p != 0) {
		p++
	}
	shaped := func(shape ...int) func(tensor.Value) tensor.Value {
		return func(x tensor.Value) tensor.Value { return x.Reshape(shape...) }
	}
	roots := func(rows, columns, of int) Complex {
		j, k := tensor.In(z.Re, tensor.Iota(tensor.I32, 0, rows, 1)).Convert(z.Re.DType()), tensor.In(z.Re, tensor.Iota(tensor.I32, 0, columns)).Convert(z.Re.DType())
		angle := j.Mul(k).Rem(float64(of)).Mul(-2 * math.Pi / float64(of))
		return Complex{angle.Cos(), angle.Sin()}
	}
	out := z.Each(shaped(-1, p, n/p)).Each(transposed).Each(shaped(-1, p)).MatMul(roots(p, p, p))
	if p < n {
		out = out.Each(shaped(-1, n/p, p)).Mul(roots(n/p, p, n)).Each(transposed).Fourier().Each(transposed)
	}
	return out.Each(shaped(append(slices.Clone(lead), n)...))
}
