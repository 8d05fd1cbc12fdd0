package dist

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Complex is the set of complex numbers, represented as pairs: the last axis holds the real and imaginary parts.
var Complex Constraint = complexSet{}

type complexSet struct{}

func (complexSet) Check(x tensor.Value) tensor.Value { return x.IsFinite().All(-1) }
func (complexSet) EventDim() int                     { return 1 }
func (complexSet) Discrete() bool                    { return false }
func (complexSet) String() string                    { return "a complex number, as a pair" }
func (complexSet) Bijector() Bijector                { return ComplexTransform }

// ComplexTransform maps two real numbers to the complex number with those parts. On pairs it is the identity.
var ComplexTransform Bijector = complexPair{}

type complexPair struct{ vectors }

func (complexPair) Forward(u tensor.Value) tensor.Value { return u }
func (complexPair) Inverse(x tensor.Value) tensor.Value { return x }
func (complexPair) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(u.Sum(-1))
}
func (complexPair) Image(Constraint) Constraint { return Complex }

// RealFastFourierTransform maps real arrays of the given shape to their discrete Fourier transform, with complex
// numbers as pairs. Like NumPy's rfft, it omits the redundant conjugate half of the last axis.
func RealFastFourierTransform(shape ...int) Bijector {
	if len(shape) == 0 || slices.Min(shape) < 1 {
		tensor.Fail("RealFastFourierTransform", "shape %v, want the length of each axis", shape)
	}
	return fourier{slices.Clone(shape)}
}

type fourier struct{ shape []int }

func (t fourier) half() int        { return t.shape[len(t.shape)-1]/2 + 1 }
func (t fourier) DomainDim() int   { return len(t.shape) }
func (t fourier) CodomainDim() int { return len(t.shape) + 1 }
func (t fourier) ConstrainedShape(u []int) []int {
	return append(resized(u, t.half()), 2)
}
func (t fourier) UnconstrainedShape(x []int) []int {
	return resized(x[:len(x)-1], t.shape[len(t.shape)-1])
}
func (t fourier) Image(Constraint) Constraint { return Independent(Complex, len(t.shape)) }

// spin computes a discrete Fourier transform along an axis: it multiplies each re + i·im by exp(i·sign·2πjk/n) and sums
// over the axis.
func spin(re, im tensor.Value, axis, n int, sign float64) (tensor.Value, tensor.Value) {
	cos, sin := turns(n).Cos(), turns(n).Sin().Mul(sign)
	along := func(v, m tensor.Value) tensor.Value { return rotate(v.SwapAxes(axis, -1), m).SwapAxes(axis, -1) }
	return along(re, cos).Sub(along(im, sin)), along(re, sin).Add(along(im, cos))
}

func (t fourier) Forward(u tensor.Value) tensor.Value {
	re, im := spin(u, tensor.ZerosLike(u), -1, t.shape[len(t.shape)-1], -1)
	re, im = re.Slice(-1, 0, t.half()), im.Slice(-1, 0, t.half())
	for axis := -len(t.shape); axis < -1; axis++ {
		re, im = spin(re, im, axis, t.shape[len(t.shape)+axis], -1)
	}
	return tensor.Stack(-1, re, im)
}

func (t fourier) Inverse(x tensor.Value) tensor.Value {
	re, im := x.Take(0, -1), x.Take(1, -1)
	for axis := -len(t.shape); axis < -1; axis++ {
		re, im = spin(re, im, axis, t.shape[len(t.shape)+axis], 1)
	}
	// Every coefficient also represents its conjugate, except the first and, for an even length, the last.
	n, m := t.shape[len(t.shape)-1], t.half()
	cos, sin := make([][]float64, n), make([][]float64, n)
	for j := range cos {
		cos[j], sin[j] = make([]float64, m), make([]float64, m)
		for k := range m {
			cos[j][k] = 2 * math.Pi / float64(n) * float64(j*k%n)
			sin[j][k] = cos[j][k]
		}
	}
	times := make([]float64, m)
	for k := range times {
		times[k] = 2
		if k == 0 || 2*k == n {
			times[k] = 1
		}
	}
	sum := rotate(re.Mul(times), tensor.Lift(cos).Cos()).Sub(rotate(im.Mul(times), tensor.Lift(sin).Sin()))
	return sum.Mul(1 / float64(tensor.NumElements(t.shape)))
}

// LogAbsDetJacobian is taken over the free real and imaginary parts, as in NumPyro.
func (t fourier) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	size, own := float64(tensor.NumElements(t.shape)), 1.0 // own counts the self-conjugate coefficients
	for _, n := range t.shape {
		own *= float64(2 - n%2)
	}
	log := tensor.Lift(size).Log().Mul(size).Sub(math.Ln2 * (size - own)).Mul(0.5)
	return tensor.ZerosLike(sumOver(u, len(t.shape))).Add(log)
}

// PackRealFastFourierCoefficientsTransform maps n real numbers to the RealFastFourierTransform coefficients of a vector
// of length n. The input holds the real parts, then the imaginary parts that are not identically 0.
func PackRealFastFourierCoefficientsTransform(n int) Bijector {
	if n < 1 {
		tensor.Fail("PackRealFastFourierCoefficientsTransform", "length %d, want at least 1", n)
	}
	return packed{fourier{[]int{n}}}
}

type packed struct{ fourier }

func (t packed) Forward(u tensor.Value) tensor.Value {
	n, m := t.shape[0], t.half()
	edge := zeros(resized(u.Shape(), 1))
	im := tensor.Concat(-1, edge, u.Slice(-1, m, n))
	if n%2 == 0 {
		im = tensor.Concat(-1, im, edge)
	}
	return tensor.Stack(-1, u.Slice(-1, 0, m), im)
}

func (t packed) Inverse(x tensor.Value) tensor.Value {
	return tensor.Concat(-1, x.Take(0, -1), x.Take(1, -1).Slice(-1, 1, 1+t.shape[0]-t.half()))
}

func (t packed) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value { return tensor.ZerosLike(u.Sum(-1)) }

// PositiveDefiniteCirculantVector returns the set of first rows of positive definite circulant n×n matrices, which
// CirculantNormal takes.
func PositiveDefiniteCirculantVector(n int) Constraint {
	if n < 1 {
		tensor.Fail("PositiveDefiniteCirculantVector", "length %d, want at least 1", n)
	}
	return circulantRow{n}
}

type circulantRow struct{ n int }

func (c circulantRow) Check(x tensor.Value) tensor.Value {
	f := fourier{[]int{c.n}}.Forward(x)
	near := f.Take(1, -1).Abs().Le(x.Abs().Sum(-1).Mul(sumTolerance).ExpandDims(-1))
	return near.And(f.Take(0, -1).Gt(0.0)).All(-1)
}
func (circulantRow) EventDim() int  { return 1 }
func (circulantRow) Discrete() bool { return false }
func (c circulantRow) String() string {
	return fmt.Sprintf("the first row of a positive definite circulant %d×%[1]d matrix", c.n)
}
func (c circulantRow) Bijector() Bijector { return circulantExp{fourier{[]int{c.n}}} }

// circulantExp maps the logarithms of the n/2+1 distinct eigenvalues to the first row.
type circulantExp struct{ fourier }

func (t circulantExp) CodomainDim() int                 { return 1 }
func (t circulantExp) ConstrainedShape(u []int) []int   { return resized(u, t.shape[0]) }
func (t circulantExp) UnconstrainedShape(x []int) []int { return resized(x, t.half()) }
func (t circulantExp) Image(Constraint) Constraint      { return circulantRow{t.shape[0]} }

func (t circulantExp) Forward(u tensor.Value) tensor.Value {
	spectrum := u.Exp()
	return t.fourier.Inverse(tensor.Stack(-1, spectrum, tensor.ZerosLike(spectrum)))
}

func (t circulantExp) Inverse(x tensor.Value) tensor.Value {
	return t.fourier.Forward(x).Take(0, -1).Log()
}

// LogAbsDetJacobian takes the first n/2+1 entries as coordinates: their cosine matrix has determinant n^(-(n/2+1)/2).
func (t circulantExp) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return u.Sum(-1).Sub(tensor.Lift(float64(t.shape[0])).Log().Mul(float64(t.half()) / 2))
}
