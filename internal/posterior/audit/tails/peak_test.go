package tails

import (
	"math"
	"math/rand/v2"
	"testing"
)

func cauchy(x []float64) (sum float64) {
	for _, v := range x {
		sum -= math.Log1p(v * v)
	}
	return sum
}

// TestPeak gives Find draws of the slab alone.
func TestPeak(t *testing.T) {
	for _, c := range []struct {
		dimension    int
		share, width float64
		want         float64
	}{
		{1, 0.2, 0.001, 0.2}, {2, 0.1, 0.05, 0.08}, {4, 0.1, 0.15, 0.1}, {2, 0.9, 0.001, 0.9}, {30, 0.5, 0.01, 0.5}, {100, 0.3, 0.1, 0.3},
		{2, 0.02, 0.01, 0},
	} {
		for seed := range uint64(10) {
			p := posterior(wide(0, c.dimension, c.share, c.width), gaussian, seed, 4000, c.dimension)
			p.Mode = make([]float64, c.dimension)
			// Every direction has the same mass, so only the ball's radius is random.
			if got, err := Find(p, ample); err != nil || got.Peak != (c.want > 0) || math.Abs(got.Mass-c.want) > 0.02 {
				t.Errorf("%+v, seed %d: got %+v, %v", c, seed, got, err)
			}
		}
	}
}

// TestPeakWithItsDraws: a density that is convex near its mode is no finding if the draws have its distribution.
func TestPeakWithItsDraws(t *testing.T) {
	spiked := func(r *rand.Rand) float64 {
		if r.Float64() < 0.03 {
			return 0.001 * r.NormFloat64()
		}
		return r.NormFloat64()
	}
	for seed := range uint64(20) {
		for name, p := range map[string]Posterior{
			"a visited spike": posterior(wide(0, 1, 0.03, 0.001), spiked, seed, 4000, 1),
			"Cauchy":          posterior(cauchy, func(r *rand.Rand) float64 { return r.NormFloat64() / r.NormFloat64() }, seed, 4000, 30),
		} {
			p.Mode = make([]float64, p.Sites[0].Size)
			if got, err := Find(p, ample); err != nil || got.Mass > 0 {
				t.Errorf("%s, seed %d: got %+v, %v", name, seed, got, err)
			}
		}
	}
}

// TestPeakInSomeCoordinates: the result names the site, or the coordinate, that has the peak.
func TestPeakInSomeCoordinates(t *testing.T) {
	for _, c := range []struct{ from, to, site, axis int }{{0, 1, 0, 0}, {1, 4, 1, Several}, {9, 10, 2, 9}} {
		for seed := range uint64(10) {
			p := posterior(wide(c.from, c.to, 0.5, 1e-5), gaussian, seed, 4000, 1, 3, 20)
			p.Mode = make([]float64, 24)
			if got, err := Find(p, ample); err != nil || !got.Peak || got.Site != c.site || got.Axis != c.axis || math.Abs(got.Mass-0.5) > 0.02 {
				t.Errorf("%+v, seed %d: got %+v, %v", c, seed, got, err)
			}
		}
	}
}

// TestPeakCostsLittle: a log-concave posterior takes at most two more evaluations for each of its 21 lines.
func TestPeakCostsLittle(t *testing.T) {
	count := func(mode []float64) (calls int) {
		p := posterior(func(x []float64) float64 { calls++; return standard(x) }, gaussian, 1, 4000, 20)
		p.Mode = mode
		if _, err := Find(p, ample); err != nil {
			t.Fatal(err)
		}
		return calls
	}
	if with, without := count(make([]float64, 20)), count(nil); with <= without || with > without+2*21 {
		t.Errorf("%d evaluations with a mode, and %d without", with, without)
	}
}
