package structure

// This file recognises factor models whose scores and loadings can be rotated together. Their posterior has a curved ridge
// instead of a mode, which no transport map follows.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
)

// The derivatives along a rotation cancel if their sum is below the share cancelled of either. One counts if it is above the
// share notRounding of its terms.
const cancelled, notRounding = 1e-7, 1e-6

// A factorAxis is an axis of a matrix site along which it may be rotated.
type factorAxis struct {
	site           *bundle.SiteInfo
	length, stride int
}

// factorAxes returns both axes of each unconstrained matrix, if they are short.
func factorAxes(m *bundle.Manifest) (axes []factorAxis) {
	for i := range m.Sites {
		s := &m.Sites[i]
		shape := slices.DeleteFunc(slices.Clone(s.Shape), func(n int) bool { return n == 1 })
		if !s.IsLatent() || s.SummedOut || len(shape) != 2 || s.UnconstrainedSize != shape[0]*shape[1] || (s.Constraint != "" && !s.IsReal()) {
			continue
		}
		axes = append(axes, factorAxis{s, shape[0], shape[1]}, factorAxis{s, shape[1], 1})
	}
	return slices.DeleteFunc(axes, func(a factorAxis) bool { return a.length*a.length > a.site.UnconstrainedSize })
}

// derivative returns that of the log density along the rotation of the first two factors, or 0 if that is mere rounding.
func (a factorAxis) derivative(position, gradient []float64) (sum float64) {
	size := 0.0
	for i := range a.site.UnconstrainedSize {
		if first := a.site.Offset + i; i/a.stride%a.length == 0 {
			term := float64(gradient[first]*position[first+a.stride]) - float64(gradient[first+a.stride]*position[first])
			sum, size = sum+term, size+math.Abs(term)
		}
	}
	if !(math.Abs(sum) > notRounding*size) {
		return 0
	}
	return sum
}

// Rotating returns two sites that the density identifies only up to a common rotation, or nil. It asks for a position at
// random and the gradient there, but only if the shapes allow such a pair.
func Rotating(m *bundle.Manifest, evaluate func() (position, gradient []float64, err error)) (sites []string, err error) {
	var position, gradient []float64
	axes := factorAxes(m)
	for i, a := range axes {
		for _, b := range axes[:i] {
			if a.site == b.site || a.length != b.length {
				continue
			}
			if gradient == nil {
				if position, gradient, err = evaluate(); err != nil {
					return nil, err
				}
			}
			if x := a.derivative(position, gradient); math.Abs(x+b.derivative(position, gradient)) < cancelled*math.Abs(x) {
				return []string{b.site.Name, a.site.Name}, nil
			}
		}
	}
	return nil, nil
}
