package gmrf

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// determinantSeries gives log det(D − ρW) of a proper CAR field for 0 ≤ ρ < 1, where W is the adjacency matrix and D
// holds the numbers of neighbours. It is a Chebyshev interpolant through a few dozen sparse factorisations; the
// eigenvalues that the closed form needs would take cubic time.
//
// The log determinant is log det D + Σ log(1 − ρλ), over the eigenvalues λ of D⁻¹W. Each component has one λ = 1, whose
// term is added exactly. The others are in [−1, 1 − gap], so in s = log((1 − ρ + gap) / (1 + ρ)) their singularities
// are at a distance of π from the real axis, and the interpolant converges geometrically whatever the graph.
type determinantSeries struct {
	gap           float64
	middle, reach float64 // s is within middle ± reach
	components    float64 // other than islands
	coefficients  []float64
}

// determinantDigits is the number of decimal digits that the interpolant is sized for.
const determinantDigits = 10

func (g *Graph) interpolateDeterminant() *determinantSeries {
	// The trace of a generalised inverse of the normalised Laplacian bounds its largest eigenvalue, 1/gap.
	traces, diagonal := make([]float64, len(g.sizes)), make([]float64, len(g.areas))
	for i, variance := range g.intrinsic().variances {
		diagonal[i] = float64(max(1, g.degree(i)))
		traces[g.component[i]] += float64(diagonal[i] * variance)
	}
	s := &determinantSeries{gap: 1 / max(1, slices.Max(traces))}
	for _, size := range g.sizes {
		s.components += float64(min(1, size-1))
	}
	ends := evaluate(tensor.Value.Log, s.gap/2, 1+s.gap)
	s.middle, s.reach = (ends[0]+ends[1])/2, (ends[1]-ends[0])/2
	b := math.Pi / s.reach
	rate := logProduct([]float64{b + math.Sqrt(1+float64(b*b))}) // of the Bernstein ellipse through the singularities
	nodes := make([]float64, 1+int(determinantDigits*math.Ln10/rate))
	n := float64(len(nodes))
	for i := range nodes {
		nodes[i] = math.Pi * (float64(i) + 0.5) / n
	}
	s.coefficients = make([]float64, len(nodes))
	for _, x := range evaluate(tensor.Value.Cos, nodes...) {
		ratio := evaluate(tensor.Value.Exp, s.middle+float64(s.reach*x))[0]
		rho := (1 + s.gap - ratio) / (1 + ratio)
		_, d := g.factor(diagonal, rho)
		y := logProduct(d) - float64(s.components*logProduct([]float64{1 - rho}))
		before, chebyshev := x, 1.0
		for k := range s.coefficients {
			s.coefficients[k] += 2 * y * chebyshev / n
			before, chebyshev = chebyshev, float64(2*x*chebyshev)-before
		}
	}
	return s
}

// at returns the log determinant, by Clenshaw's recurrence.
func (s *determinantSeries) at(rho tensor.Value) tensor.Value {
	rest := tensor.Sub(1.0, rho)
	x := rest.Add(s.gap).Div(rho.Add(1.0)).Log().Sub(s.middle).Div(s.reach)
	twice, next, after := x.Mul(2.0), tensor.ZerosLike(x), tensor.ZerosLike(x)
	for _, c := range slices.Backward(s.coefficients[1:]) {
		next, after = twice.Mul(next).Sub(after).Add(c), next
	}
	return x.Mul(next).Sub(after).Add(s.coefficients[0] / 2).Add(rest.Log().Mul(s.components))
}
