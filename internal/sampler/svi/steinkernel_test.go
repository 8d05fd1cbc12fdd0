package svi

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestRepulsion checks that the repulsion is the sum of the kernel's gradients with respect to the other particles. The
// median distance, which is treated as constant, belongs to a pair that excludes the perturbed particle.
func TestRepulsion(t *testing.T) {
	const n, p = 4, 2
	x := []float64{0, 0, 0.5, 0.1, 0.4, 0.7, -1, 0.9}
	for _, kernel := range []string{IMQ, ProbabilityProduct, GaussNewton, RBF, RandomFeature} {
		f := traced(t, []int{n * p}, func(v []tensor.Value) []tensor.Value {
			pairs, apart := gram(kernel, v[0].Reshape(n, p), tensor.In(v[0], anywhere(1, n*p)).Reshape(n, p))
			return []tensor.Value{pairs, apart}
		})
		out := f(x)
		for k := range p { // of a function of x − y the push is the negative gradient by the particle itself
			const moved = n - 1
			want := 0.0
			for other := range moved {
				if kernel == ProbabilityProduct {
					want += derivative(func(x []float64) []float64 { return f(x)[0] }, x, other*p+k)[moved*n+other]
				} else {
					want -= derivative(func(x []float64) []float64 { return f(x)[0] }, x, moved*p+k)[moved*n+other]
				}
			}
			if got := out[1][moved*p+k]; !near(got, want) {
				t.Errorf("%s: the push along %d is %v, want %v", kernel, k, got, want)
			}
		}
		if want := math.Exp(-0.25 / (1 + math.Exp(0.2)) / 2); kernel == ProbabilityProduct && !near(out[0][1], want) {
			t.Errorf("%s is %v, want %v", kernel, out[0][1], want)
		}
	}
}
