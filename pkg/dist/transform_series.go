package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// HaarTransformAlong is NumPyro's HaarTransform: the Haar wavelet transform along an axis, counted from the right (-1
// is the last), with coefficients ordered from coarse to fine. flip reverses the axis first. Its absolute Jacobian
// determinant is 1.
func HaarTransformAlong(axis int, flip bool) Bijector {
	return alongAxis("HaarTransformAlong", axis, rotation{matrix: func(n int) tensor.Value { return tensor.Lift(wavelets(n, flip)) }}, nil)
}

// DiscreteCosineTransformAlong is NumPyro's DiscreteCosineTransform: the discrete cosine transform along an axis,
// counted from the right, with each coefficient weighted by its frequency to the power smooth. smooth 0 maps white
// noise to white noise, 1 whitens a random walk, and 2 whitens a differentiable path. Its absolute Jacobian determinant
// is 1.
func DiscreteCosineTransformAlong(axis int, smooth float64) Bijector {
	if !isFinite(smooth) {
		tensor.Fail("DiscreteCosineTransformAlong", "smooth is %v, want a finite number", smooth)
	}
	var weight func(n int) tensor.Value
	if smooth != 0 {
		weight = func(n int) tensor.Value {
			frequencies := make([]float64, n)
			for i := range frequencies {
				frequencies[i] = float64(i) + 0.5
			}
			logs := tensor.Lift(frequencies).Log()
			return logs.Sub(logs.Mean()).Mul(smooth).Exp()
		}
	}
	return alongAxis("DiscreteCosineTransformAlong", axis, rotation{matrix: cosines}, weight)
}

func alongAxis(name string, axis int, t rotation, weight func(n int) tensor.Value) Bijector {
	if axis >= 0 {
		tensor.Fail(name, "axis %d, want one counted from the right: -1 is the last", axis)
	}
	return along{rotation: t, axis: axis, weight: weight}
}

// along applies a rotation along an axis, then multiplies by weights whose product is 1.
type along struct {
	rotation
	axis   int
	weight func(n int) tensor.Value // nil for none
}

func (t along) DomainDim() int              { return -t.axis }
func (t along) CodomainDim() int            { return -t.axis }
func (t along) Image(Constraint) Constraint { return Independent(Real, -t.axis) }

func (t along) Forward(u tensor.Value) tensor.Value {
	x := t.rotation.Forward(u.SwapAxes(t.axis, -1))
	if t.weight != nil {
		x = x.Mul(t.weight(x.Dim(-1)))
	}
	return x.SwapAxes(t.axis, -1)
}

func (t along) Inverse(x tensor.Value) tensor.Value {
	x = x.SwapAxes(t.axis, -1)
	if t.weight != nil {
		x = x.Div(t.weight(x.Dim(-1)))
	}
	return t.rotation.Inverse(x).SwapAxes(t.axis, -1)
}

func (t along) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(sumOver(u, -t.axis))
}

// wavelets returns the matrix of the Haar transform: the overall sum, then the differences from the coarsest level to
// the finest, each level followed by its unpaired element, if any.
func wavelets(n int, flip bool) [][]float64 {
	sums := make([][]float64, n)
	for i := range sums {
		sums[i] = make([]float64, n)
		if sums[i][i] = 1; flip {
			sums[i][i], sums[i][n-1-i] = 0, 1
		}
	}
	var finer [][]float64
	for len(sums) > 1 {
		var next, level [][]float64
		for i := 0; i+1 < len(sums); i += 2 {
			s, d := make([]float64, n), make([]float64, n)
			for j := range s {
				s[j], d[j] = (sums[i][j]+sums[i+1][j])/math.Sqrt2, (sums[i][j]-sums[i+1][j])/math.Sqrt2
			}
			next, level = append(next, s), append(level, d)
		}
		finer = append(append(level, sums[2*len(next):]...), finer...)
		sums = next
	}
	return append(sums, finer...)
}
