package laplace

import "math"

// This file has the functions of θ from which the mean and the factor of x are built. A posterior that is narrow in θ
// needs only polynomials. Across a wide range of a log scale t, an effect with information w has the shrinkage
// w/(w + e^−2t), a logistic function; its log sd is a softplus; and its non-centred mean is a hyperbolic secant. These
// also have the right limits, so the map stays accurate beyond the points that it was fitted to.

// shape is a function of one variable.
type shape uint8

const (
	constant shape = iota
	linear
	exponential
	logistic
	softplus
	sech
)

// feature is shape((θ[axis] − centre)·slope).
type feature struct {
	shape         shape
	axis          int
	centre, slope float64
}

// at returns the feature's value and its derivative in θ[axis].
func (f feature) at(theta []float64) (value, derivative float64) {
	if f.shape == constant {
		return 1, 0
	}
	t := float64((theta[f.axis] - f.centre) * f.slope)
	if f.shape == linear {
		return t, f.slope
	}
	if f.shape == exponential {
		return exp(t), exp(t) * f.slope
	}
	e := exp(-math.Abs(t))
	rising, falling := 1/(1+e), e/(1+e)
	if t < 0 {
		rising, falling = falling, rising
	}
	switch f.shape {
	case logistic:
		return rising, rising * falling * f.slope
	case softplus:
		return max(t, 0) + log(1+e), rising * f.slope
	}
	value = 2 * e / (1 + square(e))
	return value, -math.Copysign((1-square(e))/(1+square(e)), t) * value * f.slope
}

// term is a product of features, by their indices. Feature 0 is the constant 1.
type term [3]int

func (t term) at(values []float64) float64 { return values[t[0]] * values[t[1]] * values[t[2]] }

// featureValues evaluates features, with their derivatives.
func featureValues(features []feature, theta []float64) (values, derivatives []float64) {
	values, derivatives = make([]float64, len(features)), make([]float64, len(features))
	for i, f := range features {
		values[i], derivatives[i] = f.at(theta)
	}
	return values, derivatives
}

// linearFeatures returns the constant, then each element of θ in units of a scale.
func linearFeatures(centre, scales []float64) []feature {
	features := []feature{{}}
	for k, c := range centre {
		features = append(features, feature{linear, k, c, 1 / scales[k]})
	}
	return features
}

// wideFeatures returns the features of an element of θ with the given quantiles at −1.5, 0, 1.5 and 3 standard
// deviations.
func wideFeatures(axis int, quantiles [4]float64) (features []feature) {
	// Far below a knot the features are powers of the scale itself, and at 0 they are functions of a correlation.
	knots := append(quantiles[:], quantiles[3]+2)
	if quantiles[0] < 1 && quantiles[2] > -1 {
		knots = append(knots, 0)
	}
	for _, c := range knots {
		features = append(features,
			feature{logistic, axis, c, 2}, feature{logistic, axis, c, -2}, feature{softplus, axis, c, 2}, feature{sech, axis, c, 1})
	}
	return features
}

// expansion is a vector as a function of θ: the sum of terms, each times a vector of coefficients.
type expansion struct {
	size         int
	terms        []term
	coefficients [][]float64
}

// expansions are the consecutive parts of one vector.
type expansions []expansion

func (e expansions) at(values []float64) []float64 {
	size := 0
	for _, part := range e {
		size += part.size
	}
	out := make([]float64, size)
	rest := out
	for _, part := range e {
		for i, t := range part.terms {
			addScaled(rest, t.at(values), part.coefficients[i])
		}
		rest = rest[part.size:]
	}
	return out
}

// pull adds to the gradient in the features what follows from the gradient in the vector.
func (e expansions) pull(toFeatures, values, gradient []float64) {
	for _, part := range e {
		for i, t := range part.terms {
			if t == (term{}) {
				continue
			}
			by := dot(part.coefficients[i], gradient)
			for k, f := range t {
				toFeatures[f] += float64(by * values[t[(k+1)%3]] * values[t[(k+2)%3]])
			}
		}
		gradient = gradient[part.size:]
	}
}
