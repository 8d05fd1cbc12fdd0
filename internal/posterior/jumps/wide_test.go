package jumps

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
)

// student returns the density of independent Student-t elements.
func student(nu, scale float64) LogDensity {
	constant := math.Log(math.Gamma((nu+1)/2) / math.Gamma(nu/2) / math.Sqrt(nu*math.Pi) / scale)
	return func(position []float64) (logDensity float64, gradient []float64) {
		for _, x := range position {
			logDensity += constant - (nu+1)/2*math.Log1p(x*x/(nu*scale*scale))
			gradient = append(gradient, -(nu+1)*x/(nu*scale*scale+x*x))
		}
		return logDensity, gradient
	}
}

// withSpike mixes a share of a slab with the standard normal.
func withSpike(share float64, slab LogDensity) LogDensity {
	return func(position []float64) (float64, []float64) {
		wide, gradient := slab(position)
		wide += math.Log(share)
		narrow := math.Log1p(-share)
		for _, x := range position {
			narrow -= (x*x + math.Log(2*math.Pi)) / 2
		}
		both := max(wide, narrow) + math.Log1p(math.Exp(-math.Abs(wide-narrow)))
		for i, x := range position {
			gradient[i] = math.Exp(wide-both)*gradient[i] - math.Exp(narrow-both)*x
		}
		return both, gradient
	}
}

func standardMode(dim int) []bundle.Mode {
	m := bundle.Mode{Position: make([]float64, dim), Factor: make([]float64, dim*dim)}
	for i := range dim {
		m.Factor[i*dim+i] = 1
	}
	return []bundle.Mode{m}
}

// TestSearch: a slab is found once, with about its mass, by any budget and from draws.
func TestSearch(t *testing.T) {
	const share = 0.05
	for dim, scale := range map[int]float64{2: 1e4, 4: 10, 10: 10, 30: 4} {
		density := withSpike(share, student(5, scale))
		modes := standardMode(dim)
		draw := slices.Repeat([]float64{scale}, dim)
		for route, found := range map[string][]bundle.Mode{
			"no budget":  SearchWide(density, modes, 0),
			"all starts": SearchWide(density, modes, math.MaxInt),
			"draws":      WideFromDraws(density, modes, [][][]float64{{draw}}),
		} {
			if len(found) != 2 {
				t.Fatalf("%d dimensions, %s: %d components, want 2", dim, route, len(found))
			}
			// The ELBO is low by the KL divergence, about 0.03 per element. Its Monte Carlo error is below 0.1.
			got := LaplaceMass(found[1])
			if want := math.Log(share) - 0.03*float64(dim); math.Abs(got-want) > 0.4 {
				t.Errorf("%d dimensions, %s: log mass %.2f, want %.2f", dim, route, got, want)
			}
		}
	}
}

// TestNoComponent: heavy tails are no component, nor is a density that is flat or ends at a wall.
func TestNoComponent(t *testing.T) {
	flat := func(x []float64) (float64, []float64) { return 0, make([]float64, len(x)) }
	wall := func(x []float64) (float64, []float64) {
		if slices.Max(append(slices.Clone(x), 0)) > 50 {
			return math.Inf(-1), nil
		}
		return student(1, 1)(x)
	}
	for name, density := range map[string]LogDensity{"Cauchy": student(1, 1), "Student-t": student(4, 1), "flat": flat, "wall": wall} {
		for _, dim := range []int{0, 1, 2, 20} {
			if found := SearchWide(density, standardMode(dim), math.MaxInt); len(found) != 1 {
				t.Errorf("%s in %d dimensions: %d components", name, dim, len(found))
			}
		}
	}
}

// TestIndependentMixtures: three mixtures have eight combinations of spike and slab.
func TestIndependentMixtures(t *testing.T) {
	one := withSpike(0.2, student(5, 20))
	three := func(x []float64) (logDensity float64, gradient []float64) {
		for part := range slices.Chunk(x, 5) {
			l, g := one(part)
			logDensity += l
			gradient = append(gradient, g...)
		}
		return logDensity, gradient
	}
	if found := SearchWide(three, standardMode(15), 100_000); len(found) != 8 {
		t.Errorf("%d components, want 8", len(found))
	}
}

// TestNarrowLaplace: a spike gets its mass although its Hessian is far too large, as at a cusp.
func TestNarrowLaplace(t *testing.T) {
	density := withSpike(0.5, student(5, 20))
	modes := standardMode(6)
	modes[0].LogDensity, _ = density(modes[0].Position)
	for i := range modes[0].Factor {
		modes[0].Factor[i] *= 100
	}
	found := SearchWide(density, modes, math.MaxInt)
	if mass := math.Exp(LaplaceMass(found[0])); len(found) != 2 || math.Abs(mass-0.5) > 0.01 {
		t.Errorf("%d components, of which the spike has the mass %.3g; want 2 and 0.5", len(found), mass)
	}
}
