package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the monotone functions that make each element of θ nearly normal under a block map.

// skew gives an element of θ as a + b·t plus a multiple of each hinge. For standard normal t that has the exponential tails
// of the logarithm of a scale that may be 0, or of a correlation's inverse hyperbolic tangent.
type skew struct {
	a, b  float64
	tails [len(hinges)]float64
}

// A hinge is sign·softplus(rate·(sign·t − start))². The first two are fitted to draws, and the others to profiles.
var hinges = [...]struct{ sign, start, rate float64 }{{-1, 0, 1}, {1, 0, 1}, {-1, 2, 2}, {1, 2, 2}}

// A normal distribution has the mass reachMass beyond reachDistance.
const reachDistance, reachMass = 3.1, 0.001

// softplusAt returns softplus(t) and its derivative.
func softplusAt(t float64) (value, slope float64) {
	value = max(t, 0) + numeric.Log(1+numeric.Exp(-math.Abs(t)))
	return value, numeric.Exp(t - value)
}

// at returns θ and its first two derivatives.
func (s skew) at(t float64) (theta, slope, bend float64) {
	theta, slope = s.a+float64(s.b*t), s.b
	for i, h := range hinges {
		if k := s.tails[i]; k != 0 {
			value, p := softplusAt(float64(h.rate * (float64(h.sign*t) - h.start)))
			theta, slope = theta+float64(k*h.sign*vec.Square(value)), slope+float64(2*k*h.rate*value*p)
			bend += float64(2 * k * h.sign * vec.Square(h.rate) * p * (p + float64(value*(1-p))))
		}
	}
	return theta, slope, bend
}

// invert finds t by Newton's method, which converges since the slope is at least b and grows away from one point.
func (s skew) invert(theta float64) (t float64) {
	for range 60 {
		at, slope, _ := s.at(t)
		change := (theta - at) / slope
		if t += change; !(math.Abs(change) > 1e-10) {
			break
		}
	}
	return t
}

// skewEvidence is the least fall in the squared error of the quantiles, in variances of the draws, that earns a tail its term.
const skewEvidence = 1.5

// fitSkew regresses the order statistics of some draws on those of a normal distribution.
func fitSkew(draws []float64) skew {
	draws = slices.Sorted(slices.Values(draws))
	terms := make([][]float64, 4)
	for i := range draws {
		p := (float64(i) + 0.625) / (float64(len(draws)) + 0.25)
		t := float64(4.91 * (numeric.Exp(0.14*numeric.Log(p)) - numeric.Exp(0.14*numeric.Log(1-p)))) // Tukey's approximation of the normal quantile
		up, _ := softplusAt(t)
		for k, term := range []float64{1, t, -vec.Square(up - t), vec.Square(up)} {
			terms[k] = append(terms[k], term)
		}
	}
	best, least, variance := skew{b: 1}, math.Inf(1), 0.0
	for _, used := range [][]int32{{0, 1}, {0, 1, 2}, {0, 1, 3}, {0, 1, 2, 3}} {
		var gram, products []float64
		for _, x := range vec.Permuted(terms, used) {
			products = append(products, vec.Dot(x, draws))
			for _, y := range vec.Permuted(terms, used) {
				gram = append(gram, vec.Dot(x, y))
			}
		}
		var c [4]float64
		residuals, inverseGram := slices.Clone(draws), vec.Inverse(len(used), gram)
		for i, k := range used {
			c[k] = vec.Dot(products, inverseGram[i*len(used):])
			vec.AddScaled(residuals, -c[k], terms[k])
		}
		if len(used) == 2 {
			variance = vec.Square(c[1])
		}
		score := vec.Dot(residuals, residuals) + float64(skewEvidence*variance*float64(len(used)))
		if score < least && c[1] > 0.1*math.Sqrt(variance) && c[2] >= 0 && c[3] >= 0 {
			best, least = skew{c[0], c[1], [len(hinges)]float64{c[2], c[3]}}, score
		}
	}
	return best
}

// reach lengthens the tails where they fall short of the quantiles of θ at ±reachDistance by more than a standard deviation.
// Pilot chains rarely visit the plateau on which a scale is near 0, so their draws don't show it.
func (s skew) reach(quantiles [2]float64) skew {
	for side, h := range hinges[2:] {
		theta, slope, _ := s.at(h.sign * reachDistance)
		if short := h.sign * (quantiles[side] - theta); short > slope && numeric.IsFinite(short) {
			value, _ := softplusAt(float64(h.rate * (reachDistance - h.start)))
			s.tails[2+side] = short / vec.Square(value)
		}
	}
	return s
}

// traceSkews is skew.at for a vector. The rows of coefficients are a, b and the tails.
func traceSkews(coefficients, t tensor.Value) (theta, slope tensor.Value) {
	theta, slope = coefficients.At(0).Add(coefficients.At(1).Mul(t)), coefficients.At(1)
	for i, h := range hinges {
		x := t.Mul(h.sign).Sub(h.start).Mul(h.rate)
		weighted := coefficients.At(2 + i).Mul(x.Softplus())
		theta, slope = theta.Add(weighted.Mul(x.Softplus()).Mul(h.sign)), slope.Add(weighted.Mul(x.Sigmoid()).Mul(2*h.rate))
	}
	return theta, slope
}
