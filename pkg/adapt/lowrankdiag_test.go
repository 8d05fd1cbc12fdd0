package adapt

import (
	"bytes"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric"
)

// normalWith returns a metric of random variances with directions of the given ones, and draws of its normal distribution.
func normalWith(r *rand.Rand, dim, draws int, variances ...float64) (lowRankFit, sample) {
	normal := func() []float64 {
		z := make([]float64, dim)
		for i := range z {
			z[i] = r.NormFloat64()
		}
		return z
	}
	f := lowRankFit{variances: normal()}
	for i, z := range f.variances {
		f.variances[i] = math.Exp(4 * z)
	}
	var vectors [][]float64
	for range variances {
		vectors = append(vectors, normal())
	}
	for k, u := range orthonormal(vectors) {
		f.directions = append(f.directions, Direction{variances[k], u})
	}
	var s sample
	for range draws { // x = F·z, gradient -F⁻ᵀ·z
		z := normal()
		x, g := slices.Clone(z), slices.Clone(z)
		for _, u := range f.directions {
			numeric.AddScaled(x, (math.Sqrt(u.Variance)-1)*numeric.Dot4(u.Vector, z), u.Vector)
			numeric.AddScaled(g, (1/math.Sqrt(u.Variance)-1)*numeric.Dot4(u.Vector, z), u.Vector)
		}
		for i, v := range f.variances {
			x[i], g[i] = x[i]*math.Sqrt(v), -g[i]/math.Sqrt(v)
		}
		s.x, s.g = append(s.x, x), append(s.g, g)
	}
	return f, s
}

// TestLowRankOfNormals: fewer draws than dimensions find the wide and the narrow directions. Other draws then see a distribution that is nearly standard.
func TestLowRankOfNormals(t *testing.T) {
	const dim, draws = 300, 256
	_, all := normalWith(rand.New(rand.NewPCG(testseed.Shift(1), 2)), dim, 2*draws, 400, 100, 1.0/400)
	s, others := all.rows(0, draws), all.rows(draws, len(all.x))
	plain := s.ratios(make([]float64, dim))
	f, ok := s.fitLowRank(plain)
	if !ok || len(f.directions) < 3 || len(f.directions) > 6 { // more make up for what variances lack
		t.Fatalf("found %v, %d directions, want 3", ok, len(f.directions))
	}
	before, _ := others.fisherDivergence(lowRankFit{variances: plain})
	after, _ := others.fisherDivergence(f)
	t.Logf("misfit %.3g, with variances alone %.3g", after, before)
	// A single direction whose variance is off by eigenvalueCutoff has a misfit of 1/2.
	if after > before/100 || after > 3*0.5 {
		t.Errorf("the misfit is %v, and %v with variances alone", after, before)
	}
}

// TestNoDirectionsInNoise: where elements are independent and far from normal, half of the draws have directions that look wide, and the other half don't agree.
func TestNoDirectionsInNoise(t *testing.T) {
	for seed := range uint64(5) {
		r := rand.New(rand.NewPCG(testseed.Shift(seed), 3))
		_, s := normalWith(r, 400, 128)
		for n := range s.x { // of logistic distributions
			for i := range s.x[n] {
				u := r.Float64()
				s.x[n][i], s.g[n][i] = math.Log(u/(1-u)), 1-2*u
			}
		}
		if f, ok := s.fitLowRank(s.ratios(make([]float64, 400))); ok {
			t.Errorf("seed %d: %d directions", seed, len(f.directions))
		}
	}
}

// TestLowRankDegenerateInput: few dimensions, few draws, chains that stand still and numbers that are none give no metric, or one that can be used.
func TestLowRankDegenerateInput(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(5), 6))
	for _, dim := range []int{1, 2, 3, 50} {
		for _, draws := range []int{0, 1, 2, 3, 6, 64} {
			for _, times := range []float64{1, 0, math.NaN(), math.Inf(1)} {
				_, s := normalWith(r, dim, draws, 1e4)
				for _, g := range s.g {
					g[0] *= times
				}
				f, ok := s.fitLowRank(s.ratios(slices.Repeat([]float64{1}, dim)))
				d := Decision{Windows: []Window{{0, 9, WindowPooled}}, StepSize: 1, InverseMass: f.variances, Directions: f.directions}
				if err := d.check(); ok && err != nil {
					t.Errorf("%d dimensions, %d draws, a gradient times %v: %v", dim, draws, times, err)
				}
			}
		}
	}
}

// TestLowRankRoundTrip: decisions with directions and reports with draws are read as they were written, and no part of them is.
func TestLowRankRoundTrip(t *testing.T) {
	f, _ := normalWith(rand.New(rand.NewPCG(testseed.Shift(7), 8)), 3, 0, 9, 0.1)
	d := &Decision{Windows: []Window{{0, 9, WindowPooled}}, StepSize: 1, InverseMass: f.variances, Directions: f.directions}
	b := d.Append(nil)
	if back, err := ParseDecision(b); err != nil || !reflect.DeepEqual(back.Directions, d.Directions) || !bytes.Equal(back.Append(nil), b) {
		t.Errorf("%+v, %v; want %+v", back, err, d)
	}
	for n := range b {
		if _, err := ParseDecision(b[:n]); err == nil {
			t.Errorf("%d of %d bytes are a decision", n, len(b))
		}
	}
	var reports []Report
	for _, chain := range []int{recentChains - 1, recentChains} {
		m := Moments{2, []float64{1, 2}, []float64{3, 4}}
		r := Report{Chain: chain, Decided: true, LogDensity: Moments{2, []float64{5}, []float64{6}}, Positions: m, Gradients: m}
		rows := func() []float64 { return []float64{1, 2, 3, 4, 0, 0} }
		r.SetRecentDraws(rows, rows)
		reports = append(reports, r)
	}
	b = AppendReports(nil, reports)
	if back, err := ParseReports(b); err != nil || !reflect.DeepEqual(back, reports) || len(back[0].RecentGradients) != 4 || back[1].RecentGradients != nil {
		t.Errorf("%+v, %v; want %+v", back, err, reports)
	}
	for n := range b {
		if _, err := ParseReports(b[:n]); err == nil {
			t.Errorf("%d of %d bytes are reports", n, len(b))
		}
	}
}

// TestInflateVariances: where gradients tell nothing of draws, the element whose draws are much wider than the metric gets their variance. A normal posterior keeps its metric.
func TestInflateVariances(t *testing.T) {
	for _, c := range []struct {
		along float64
		want  []float64
	}{{0, []float64{3, 1}}, {-420, []float64{1, 1}}} {
		r := Report{Along: c.along, Positions: Moments{101, []float64{0, 0}, []float64{300, 150}}, Gradients: Moments{101, []float64{0, 0}, []float64{300, 150}}}
		d := &Decision{InverseMass: []float64{1, 1}}
		if inflateVariances(&pooledStats{reports: []Report{r}, ess: make([]float64, 2)}, d); !slices.Equal(d.InverseMass, c.want) {
			t.Errorf("products of %v: variances %v, want %v", c.along, d.InverseMass, c.want)
		}
	}
}

// TestInflateDenseMetric: an element gets the variance of its draws where it lies on a ridge with others, not where it is far from normal by itself, nor where the
// ridge is very steep.
func TestInflateDenseMetric(t *testing.T) {
	for _, c := range []struct{ gradients, want float64 }{{4, 1}, {20, 4}, {500, 1}} {
		moments := func(variance float64) Moments {
			return Moments{101, []float64{0, 0}, []float64{100 * variance, 0, 0, 100}}
		}
		r := Report{Positions: moments(4), Gradients: moments(c.gradients)}
		d := &Decision{InverseMass: []float64{1, 0.5, 0.5, 1}}
		if inflateVariances(&pooledStats{reports: []Report{r}, ess: make([]float64, 2)}, d); !slices.Equal(d.InverseMass, []float64{c.want, 0.5, 0.5, 1}) {
			t.Errorf("gradients of variance %v: the matrix is %v, want %v first", c.gradients, d.InverseMass, c.want)
		}
	}
}
