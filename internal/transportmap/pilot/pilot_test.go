package pilot

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/rng"
)

// started returns a pilot on independent coordinates with the given log density and derivative. Chain i starts at
// standard normal draws plus shift(i).
func started(dim int, density func(x float64) (value, slope float64), shift func(chain int) float64) *Chains {
	at := func(q []float64) State {
		s := State{Q: q, Gradient: make([]float64, dim)}
		for i, x := range q {
			value, slope := density(x)
			s.Value += value
			s.Gradient[i] = slope
		}
		return s
	}
	r := vec.Random{Stream: rng.NewStream(testseed.Shift(1), 0, 0, rng.PurposeInit, 0)}
	c := New(&marginal.Density{}, r, func(*marginal.Density) func([]float64) State { return at })
	c.Step, c.Target, c.MaxSteps = QuarterPeriod, 0.8, 16
	var states []State
	for i := range Width {
		states = append(states, at(vec.Each(r.Normals(dim), func(x float64) float64 { return x + shift(i) })))
	}
	c.Start(states)
	return c
}

func unshifted(int) float64 { return 0 }

func normal(sd float64) func(float64) (float64, float64) {
	return func(x float64) (float64, float64) { return -x * x / (2 * sd * sd), -x / (sd * sd) }
}

// TestReport: on a normal with sd 2, an accurate trajectory rotates by an eighth of a period.
func TestReport(t *testing.T) {
	for _, dim := range []int{1, 2} {
		c, r := started(dim, normal(2), unshifted), &Report{}
		c.Step = 0.1
		c.Sample(&Report{}, 20)
		c.Sample(r, 300)
		// The standard errors are 0.05, 0.1 and 0.007.
		mean, variance := r.Moments(dim - 1)
		if correlation := r.Correlation(dim, 1); math.Abs(mean) > 0.25 || math.Abs(variance-4) > 0.5 || math.Abs(correlation-math.Cos(math.Pi/4)) > 0.04 {
			t.Errorf("%d dimensions: mean %v, variance %v, autocorrelation %v", dim, mean, variance, correlation)
		}
	}
}

func TestAdaptFindsStep(t *testing.T) {
	c, r := started(100, normal(0.6), unshifted), &Report{}
	for round := range 300 {
		c.Adapt(min(1, 2/float64(round+1)))
	}
	if c.Sample(r, 100); math.Abs(r.Rejection()-0.2) > 0.06 {
		t.Errorf("the step size %v has the rejection rate %v", c.Step, r.Rejection())
	}
}

func TestSlowMixingGetsMoreRounds(t *testing.T) {
	rounds := func(sd float64) int {
		c, r := started(10, normal(sd), unshifted), &Report{}
		c.Step = 0.2
		c.SampleUntilMixed(r, 1000)
		return r.Rounds
	}
	if quick, slow := rounds(1), rounds(4); quick > 6 || slow < 20 || slow == 1000 {
		t.Errorf("independent draws agree after %d rounds, and slow ones after %d", quick, slow)
	}
}

// TestOnlySiblingsReplace has a far lower mode at 100. One chain there is replaced, but a superchain stays and disagrees.
func TestOnlySiblingsReplace(t *testing.T) {
	twoModes := func(x float64) (float64, float64) {
		if x > 50 {
			return -1000 - (x-100)*(x-100)/2, 100 - x
		}
		return -x * x / 2, -x
	}
	for period, agree := range map[int]bool{Width: true, Superchains: false} {
		c, r := started(1, twoModes, func(i int) float64 { return 100 * float64(1-min(1, i%period)) }), &Report{}
		c.Adapt(1)
		if c.SampleUntilMixed(r, 20); r.Agree() != agree {
			t.Errorf("one chain in %d is apart: R-hat is %v", period, r.RHat())
		}
	}
}

// TestWalls adds a wall to a normal. Shorter steps climb a steep one, but none climbs a vertical one.
func TestWalls(t *testing.T) {
	for steepness, diverges := range map[float64]bool{100: false, math.Inf(1): true} {
		c, r := started(1, func(x float64) (float64, float64) {
			if x > 1 {
				return -x*x/2 - steepness*(x-1)*(x-1)/2, -x - steepness*(x-1)
			}
			return -x * x / 2, -x
		}, func(int) float64 { return -5 }), &Report{}
		c.Step = QuarterPeriod / 2
		if c.Sample(r, 50); (r.Divergences > 0) != diverges || !r.IsRough() {
			t.Errorf("steepness %v: %d divergences, %d large energy errors", steepness, r.Divergences, len(r.Troubles))
		}
		if reached, _ := c.ReachTails([]float64{0}, []int{0}, 1); reached == diverges {
			t.Errorf("steepness %v: reached is %v with the step size %v", steepness, reached, c.Step)
		}
	}
}

// TestCorrelationSeesSlowDrift adds independent noise to a slow AR(1) process of equal variance. The lag-one autocorrelation
// is then 0.48, but the integrated autocorrelation time is 20, which an AR(1) chain has at 0.9.
func TestCorrelationSeesSlowDrift(t *testing.T) {
	const slow = 0.95
	random := vec.Random{Stream: rng.NewStream(testseed.Shift(1), 0, 0, rng.PurposeInit, 0)}
	r := &Report{Rounds: 400}
	for chain := range Width {
		drift := random.Normals(1)[0]
		from := []float64{drift + random.Normals(1)[0]}
		for range r.Rounds {
			z := random.Normals(2)
			drift = slow*drift + math.Sqrt(1-slow*slow)*z[0]
			to := State{Q: []float64{drift + z[1]}}
			r.add(chain, from, transition{to: to})
			from = to.Q
		}
	}
	// The logarithm of the estimated time has a standard error of 0.25, so four of them give 0.76 to 0.96.
	if got := r.Correlation(1, 1); got < 0.75 || got > 0.97 {
		t.Errorf("the autocorrelation is %v, and at lag one %v", got, r.lagOneCorrelation(0, 1))
	}
}
