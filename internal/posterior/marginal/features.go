package marginal

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file has the functions of θ from which the mean and the factor of x are built. A posterior that is narrow in θ
// needs only polynomials. Across a wide range of a log scale t, an effect with information w has the shrinkage
// w/(w + e^−2t), a logistic function; its log sd is a softplus; and its non-centred mean is a hyperbolic secant. These
// also have the right limits, so the map stays accurate beyond the points that it was fitted to.

// shape is a function of one variable.
type shape uint8

// The shapes of a Feature.
const (
	constant shape = iota
	Linear
	Exponential
	Logistic
	Softplus
	Sech
)

// Feature is Shape((θ[Axis] − Centre)·Slope).
type Feature struct {
	Shape         shape
	Axis          int
	Centre, Slope float64
}

// at returns the feature's value and its derivative in θ[Axis].
func (f Feature) at(theta []float64) (value, derivative float64) {
	if f.Shape == constant {
		return 1, 0
	}
	t := float64((theta[f.Axis] - f.Centre) * f.Slope)
	if f.Shape == Linear {
		return t, f.Slope
	}
	if f.Shape == Exponential {
		return numeric.Exp(t), numeric.Exp(t) * f.Slope
	}
	e := numeric.Exp(-math.Abs(t))
	rising, falling := 1/(1+e), e/(1+e)
	if t < 0 {
		rising, falling = falling, rising
	}
	switch f.Shape {
	case Logistic:
		return rising, rising * falling * f.Slope
	case Softplus:
		return max(t, 0) + numeric.Log(1+e), rising * f.Slope
	}
	value = 2 * e / (1 + vec.Square(e))
	return value, -math.Copysign((1-vec.Square(e))/(1+vec.Square(e)), t) * value * f.Slope
}

// Term is a product of features, by their indices. Feature 0 is the constant 1.
type Term [3]int

// At returns the product, given the values of all features.
func (t Term) At(values []float64) float64 { return values[t[0]] * values[t[1]] * values[t[2]] }

// FeatureValues evaluates features, with their derivatives.
func FeatureValues(features []Feature, theta []float64) (values, derivatives []float64) {
	values, derivatives = make([]float64, len(features)), make([]float64, len(features))
	for i, f := range features {
		values[i], derivatives[i] = f.at(theta)
	}
	return values, derivatives
}

// LinearFeatures returns the constant, then each element of θ in units of a scale.
func LinearFeatures(centre, scales []float64) []Feature {
	features := []Feature{{}}
	for k, c := range centre {
		features = append(features, Feature{Linear, k, c, 1 / scales[k]})
	}
	return features
}

// Expansion is a vector as a function of θ: the sum of terms, each times a vector of coefficients.
type Expansion struct {
	Size         int
	Terms        []Term
	Coefficients [][]float64
}

// Expansions are the consecutive parts of one vector.
type Expansions []Expansion

func (e Expansions) at(values []float64) []float64 {
	size := 0
	for _, part := range e {
		size += part.Size
	}
	out := make([]float64, size)
	rest := out
	for _, part := range e {
		for i, t := range part.Terms {
			vec.AddScaled(rest, t.At(values), part.Coefficients[i])
		}
		rest = rest[part.Size:]
	}
	return out
}

// pull adds to the gradient in the features what follows from the gradient in the vector.
func (e Expansions) pull(toFeatures, values, gradient []float64) {
	for _, part := range e {
		for i, t := range part.Terms {
			if t == (Term{}) {
				continue
			}
			by := vec.Dot(part.Coefficients[i], gradient)
			for k, f := range t {
				toFeatures[f] += float64(by * values[t[(k+1)%3]] * values[t[(k+2)%3]])
			}
		}
		gradient = gradient[part.Size:]
	}
}
