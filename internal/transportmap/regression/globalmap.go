package regression

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// The splines of a wide element have their knots at the integers from −lastKnot to lastKnot.
const (
	lastKnot = 3
	knots    = 2*lastKnot + 1
)

// globalMap gives θ for standard normal q. With u = shift + gain ∘ q, whose first elements belong to the wide elements of θ,
//
//	θ = centre + Σₖ pathₖ(uₖ) + Σᵢ root[i]·uᵢ·exp(Σₖ logScaleₖ(uₖ)[i])
//
// where k runs over the wide elements and i over the others. A path rises in its own element and leaves the earlier wide
// elements alone, and root leaves all of them alone, so the Jacobian is triangular. program.go traces the same map.
type globalMap struct {
	shift, gain []float64
	centre      []float64
	paths       []path
	root        [][]float64
}

// path follows the posterior along a wide element of θ, such as the logarithm of a scale that may be 0.
type path struct {
	axis int
	// slopes has the derivative of θ at each knot. It is linear between knots, and constant beyond them.
	slopes [knots][]float64
	// logScales has the logarithms of the scales of the narrow elements, interpolated in the same way.
	logScales [knots][]float64
}

// hat returns the piecewise linear function that is 1 at knot j and 0 at the others, its derivative, and its integral
// from 0.
func hat(j int, u float64) (value, derivative, integral float64) {
	inside := vec.Clamp(u, -lastKnot, lastKnot)
	x := vec.Clamp(inside-float64(j-lastKnot), -1, 1)
	value = 1 - math.Abs(x)
	if inside == u && value > 0 {
		derivative = -math.Copysign(1, x)
	}
	return value, derivative, hatArea(x) - hatArea(vec.Clamp(float64(lastKnot-j), -1, 1)) + float64((u-inside)*value)
}

// hatArea is the integral of 1 − |x| from 0.
func hatArea(x float64) float64 { return x - float64(x*math.Abs(x)/2) }

// at returns θ, the log determinant up to a constant, and a function from the gradient in θ to that in q.
func (m *globalMap) at(q []float64) (theta []float64, logDet float64, pull func([]float64) []float64) {
	u := vec.Plus(m.shift, 1, vec.Multiply(slices.Clone(q), m.gain))
	theta = slices.Clone(m.centre)
	wide := len(m.paths)
	logScale, rise := make([]float64, len(m.root)), make([]float64, wide)
	for k, path := range m.paths {
		for j := range knots {
			value, _, integral := hat(j, u[k])
			vec.AddScaled(theta, integral, path.slopes[j])
			vec.AddScaled(logScale, value, path.logScales[j])
			rise[k] += float64(value * path.slopes[j][path.axis])
		}
	}
	scales := vec.Each(logScale, numeric.Exp)
	for i, r := range m.root {
		vec.AddScaled(theta, u[wide+i]*scales[i], r)
	}
	return theta, numeric.Sum(vec.Each(rise, numeric.Log)) + numeric.Sum(logScale), func(gradient []float64) []float64 {
		out, toScale := make([]float64, len(u)), make([]float64, len(m.root))
		for i, r := range m.root {
			out[wide+i] = vec.Dot(r, gradient) * scales[i]
			toScale[i] = float64(out[wide+i]*u[wide+i]) + 1
		}
		for k, path := range m.paths {
			for j := range knots {
				value, derivative, _ := hat(j, u[k])
				out[k] += float64(value*vec.Dot(path.slopes[j], gradient)) +
					float64(derivative*(vec.Dot(path.logScales[j], toScale)+path.slopes[j][path.axis]/rise[k]))
			}
		}
		return vec.Multiply(out, m.gain)
	}
}

// along returns θ where element k of q is u and the others are 0.
func (m *globalMap) along(k int, u float64) []float64 {
	theta, _, _ := m.at(vec.Moved(make([]float64, len(m.centre)), k, u))
	return theta
}
