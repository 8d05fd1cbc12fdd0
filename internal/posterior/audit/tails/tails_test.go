package tails

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
)

const ample = 1 << 20 // evaluations

// logNormal is the log density of independent normals with mean 0.
func logNormal(x []float64, sd float64) (sum float64) {
	for _, v := range x {
		sum -= v * v
	}
	return sum/(2*sd*sd) - float64(len(x))*math.Log(sd)
}

func standard(x []float64) float64 { return logNormal(x, 1) }

// wide is standard normal, except that x[from:to] has a share of its mass in a component of the given width.
func wide(from, to int, share, width float64) func([]float64) float64 {
	return func(x []float64) float64 {
		a, b := math.Log(share)+logNormal(x[from:to], width), math.Log(1-share)+standard(x[from:to])
		return standard(x[:from]) + standard(x[to:]) + max(a, b) + math.Log1p(math.Exp(-math.Abs(a-b)))
	}
}

var gaussian = (*rand.Rand).NormFloat64

// posterior has n independent draws, and sites of the given sizes.
func posterior(logDensity func([]float64) float64, draw func(*rand.Rand) float64, seed uint64, n int, sizes ...int) Posterior {
	p, dimension := Posterior{LogDensity: logDensity, Draws: n}, 0
	for _, size := range sizes {
		p.Sites = append(p.Sites, Site{Offset: dimension, Size: size})
		dimension += size
	}
	seed = testseed.Shift(seed)
	p.Draw = func(i int) []float64 {
		r, x := rand.New(rand.NewPCG(seed, uint64(i)*0x9e3779b97f4a7c15)), make([]float64, dimension)
		for j := range x {
			x[j] = draw(r)
		}
		return x
	}
	return p
}

// matches allows about 4.5 standard errors of the log mass. That of g's scale is 0.08. On a ray in 60 dimensions the error of
// the centre spreads the probes by 0.7, and their median by 0.16.
func matches(got, want Result) bool {
	factor := 1.45
	if want.Axis == Several {
		factor = 2.2
	}
	return got.Site == want.Site && got.Axis == want.Axis && want.Mass/factor <= got.Mass && got.Mass <= factor*want.Mass
}

func TestFind(t *testing.T) {
	for _, c := range []struct {
		name       string
		logDensity func(x []float64) float64
		draw       func(*rand.Rand) float64
		sizes      []int
		want       Result
	}{
		{"normal", standard, gaussian, []int{1, 0, 2, 30}, Result{}},
		{"Cauchy", cauchy, func(r *rand.Rand) float64 { return r.NormFloat64() / r.NormFloat64() }, []int{1, 9}, Result{}},
		{"undefined outside", func(x []float64) float64 {
			return 0 * math.Sqrt(1-max(x[0]*x[0], x[1]*x[1], x[2]*x[2], x[3]*x[3]))
		}, func(r *rand.Rand) float64 { return 2*r.Float64() - 1 }, []int{4}, Result{}},
		{"too little to report", wide(0, 4, 0.002, 100), gaussian, []int{4}, Result{}},
		{"wide in one coordinate", wide(3, 4, 0.05, 1000), gaussian, []int{4}, Result{Mass: 0.05, Axis: 3}},
		// The draws reach about 3.3, and three quarters of the wide component lie beyond that.
		{"ten times as wide", wide(0, 1, 0.3, 10), gaussian, []int{1}, Result{Mass: 0.225}},
		{"wide in all", wide(0, 4, 0.2, 100), gaussian, []int{1, 3}, Result{Mass: 0.2, Site: Several, Axis: Several}},
		{"wide in a site", wide(20, 24, 0.05, 1000), gaussian, []int{20, 4, 1}, Result{Mass: 0.05, Site: 1, Axis: Several}},
		// The error of the centre lowers the median by about a fifth in 60 dimensions.
		{"wide in a large site", wide(0, 60, 0.05, 1000), gaussian, []int{60, 1}, Result{Mass: 0.04, Axis: Several}},
		{"wide in the scalars", wide(20, 23, 0.05, 1000), gaussian, []int{20, 1, 1, 1}, Result{Mass: 0.05, Site: Several, Axis: Several}},
	} {
		for _, n := range []int{500, 4000} {
			for seed := range uint64(10) {
				p := posterior(c.logDensity, c.draw, seed, n, c.sizes...)
				p.Strays = seed%2 == 1
				if got, err := Find(p, ample); err != nil || !matches(got, c.want) || got.Coarse != (n < 4000) {
					t.Errorf("%s, %d draws, seed %d: got %+v, %v; want %+v", c.name, n, seed, got, err, c.want)
				}
			}
		}
	}
}

// TestVeryShortRuns: among many coordinates, some have a range that says little about their distribution.
func TestVeryShortRuns(t *testing.T) {
	lopsided := []float64{0, 0.001, 0.002, 1, 0.5, 0.8, 1.2, 0.3}
	p := edited(posterior(standard, gaussian, 1, len(lopsided), 1), func(i int, x []float64) { x[0] = lopsided[i] })
	if got, err := Find(p, ample); err != nil || got.Mass > 0 {
		t.Errorf("lopsided draws: got %+v, %v", got, err)
	}
	for _, n := range []int{fewestDraws, 20, 100} {
		for seed := range uint64(10) {
			if got, err := Find(posterior(standard, gaussian, seed, n, 200), ample); err != nil || got.Mass > 0 {
				t.Errorf("%d draws, seed %d: got %+v, %v", n, seed, got, err)
			}
		}
	}
}

// edited returns p with a change to its draws.
func edited(p Posterior, edit func(i int, x []float64)) Posterior {
	draw := p.Draw
	p.Draw = func(i int) []float64 {
		x := draw(i)
		edit(i, x)
		return x
	}
	return p
}

// TestOddDraws: none of these hides that a wide component has 5 % of the mass.
func TestOddDraws(t *testing.T) {
	for name, edit := range map[string]func(int, []float64){
		"strays": func(i int, x []float64) {
			if i < 2 {
				x[0] = 600*float64(i) - 300
			}
		},
		"a constant": func(_ int, x []float64) { x[1] = 0 },
		"on a bound": func(i int, x []float64) {
			if i%7 == 0 {
				x[1] = math.Inf(1)
			}
		},
	} {
		p := edited(posterior(wide(0, 1, 0.05, 100), gaussian, 1, 4000, 2), edit)
		p.Strays = name == "strays"
		if got, err := Find(p, ample); err != nil || !matches(got, Result{Mass: 0.05}) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// TestBudget: a healthy run stays within its budget, and none is too small for a scalar that follows a large site.
func TestBudget(t *testing.T) {
	const large = 500
	const excess = 100 // for the last line, and a few flagged ones at about 12 each
	for _, budget := range []int{0, 1, 1000} {
		evaluations := 0
		counted := func(x []float64) float64 {
			evaluations++
			return standard(x)
		}
		got, err := Find(posterior(counted, gaussian, 1, 4000, large, 1), budget)
		if err != nil || got != (Result{Coarse: true}) || evaluations > screeningDraws+budget+excess {
			t.Errorf("budget %d: %+v, %v after %d evaluations", budget, got, err, evaluations)
		}
		got, err = Find(posterior(wide(large, large+1, 0.05, 1000), gaussian, 1, 500, large, 1), budget)
		if err != nil || !matches(got, Result{Mass: 0.05, Site: 1, Axis: large}) {
			t.Errorf("budget %d: got %+v, %v", budget, got, err)
		}
	}
}

// TestScreeningSuffices: a normal line is flagged less than once in 2,000 times, so few runs have all their draws read.
func TestScreeningSuffices(t *testing.T) {
	read := 0
	for seed := range uint64(10) {
		p := edited(posterior(standard, gaussian, seed, 4000, 20), func(int, []float64) { read++ })
		if _, err := Find(p, ample); err != nil {
			t.Fatal(err)
		}
	}
	if read > 3*4000 {
		t.Errorf("%d draws were read", read)
	}
}

// TestBatches checks that batches change neither the points nor the result.
func TestBatches(t *testing.T) {
	var values []float64
	p := posterior(func(x []float64) float64 {
		values = append(values, wide(7, 8, 0.3, 100)(x))
		return values[len(values)-1]
	}, gaussian, 1, 1000, 1, 20)
	want, _ := Find(p, ample)
	single := slices.Sorted(slices.Values(values))
	values = nil
	largest := 0
	p.LogDensities = func(xs [][]float64) (out []float64) {
		largest = max(largest, len(xs))
		for _, x := range xs {
			out = append(out, p.LogDensity(x))
		}
		return out
	}
	got, err := Find(p, ample)
	slices.Sort(values)
	if err != nil || got != want || got.Axis != 7 || largest != maxBatch || !slices.Equal(values, single) {
		t.Errorf("got %+v, %v from %d points in batches of up to %d; want %+v from %d", got, err, len(values), largest, want, len(single))
	}
}

func TestFitNormal(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for n := 4; n < 100; n++ {
		values := make([]float64, n)
		for i := range values {
			values[i] = float64(r.IntN(n)) // with ties
		}
		sorted := slices.Sorted(slices.Values(values))
		want := normal{mean: sorted[n/2], sd: (sorted[3*n/4] - sorted[n/4]) / 1.349}
		if got := fitNormal(values); got != want {
			t.Errorf("%v: got %v, want %v", sorted, got, want)
		}
	}
}

func TestNoCheckIsNoPass(t *testing.T) {
	for name, p := range map[string]Posterior{
		"no draws":    posterior(standard, gaussian, 1, 0, 1),
		"two draws":   posterior(standard, gaussian, 1, 2, 1),
		"no sites":    posterior(standard, gaussian, 1, 100),
		"constant":    posterior(standard, func(*rand.Rand) float64 { return 1 }, 1, 100, 2),
		"NaN draws":   posterior(standard, func(*rand.Rand) float64 { return math.NaN() }, 1, 100, 2),
		"NaN density": posterior(func([]float64) float64 { return math.NaN() }, gaussian, 1, 100, 2),
	} {
		if got, err := Find(p, ample); err == nil {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
