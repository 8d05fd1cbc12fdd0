package library

import (
	"context"
	"math"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type stalls struct {
	Stall model.Groups
	X     tensor.Value
}

// TestVary: without observations chains draw the prior, in whatever coordinates. Standard deviations are Uniform(1, 2), or small ones half normal; a
// correlation of k effects has the variance 1/(2η + k - 1) under LKJ(η).
func TestVary(t *testing.T) {
	for name, c := range map[string]struct {
		slopes         int
		sd             dist.Distribution
		options        []model.VaryOption
		effect, paired float64 // mean squares
	}{
		"a level":        {0, dist.Uniform(1, 2), nil, 7.0 / 3, 0},
		"two":            {1, dist.Uniform(1, 2), []model.VaryOption{model.LKJ(3)}, 7.0 / 3, 1.0 / 7},
		"three, centred": {2, dist.Uniform(1, 2), []model.VaryOption{model.LKJ(4), model.Centred()}, 7.0 / 3, 1.0 / 10},
		"standardised":   {1, dist.Uniform(1, 2), []model.VaryOption{model.Standardised()}, 7.0 / 3, 1.0 / 3},
		"small":          {1, dist.HalfNormal(1e-3), []model.VaryOption{model.Uncorrelated()}, 1e-6, 0},
	} {
		t.Run(name, func(t *testing.T) {
			post, err := drey.Sample(context.Background(), func(m *model.Context, d stalls) {
				parts := []model.VaryOption{model.Level(), model.Slope("x", d.X), model.Slope("x2", d.X.Square())}[:1+c.slopes]
				m.Deterministic("rows", m.Vary(d.Stall, c.sd, append(parts, c.options...)...))
			}, drey.Data{"stall": []string{"b", "a"}, "x": []float64{2, 3}}, drey.Seed(testseed.Shift(1)))
			if err != nil {
				t.Fatal(err)
			}
			for site, want := range map[string]float64{"r_stall": c.effect, "cor_stall": c.paired} {
				if want == 0 {
					continue
				}
				squares := elementOf(post.Draws(site), c.slopes*(c.slopes-1))
				for _, chain := range squares {
					for i := range chain {
						chain[i] *= chain[i]
					}
				}
				if mean, _ := meanAndSD(squares); !(math.Abs(mean-want) < 4*diag.MCSEMean(squares)) {
					t.Errorf("%s has the mean square %v, want %v", site, mean, want)
				}
			}
			want := 0.0
			for k := range c.slopes + 1 { // the first row is of the second group
				want += elementOf(post.Draws("r_stall"), c.slopes+1+k)[0][0] * math.Pow(2, float64(k))
			}
			if got := post.Draws("rows").At(0, 0, 0); math.Abs(got-want) > 1e-12 {
				t.Errorf("a row has %v of its group, want %v", got, want)
			}
		})
	}
}

// TestVaryRows: groups of different sizes have the posterior that normal rows give them exactly, where their standard deviation is as good as known.
func TestVaryRows(t *testing.T) {
	type rows struct {
		Stall model.Groups
		Y     tensor.Value `drey:"y,optional"`
	}
	post, err := drey.Sample(context.Background(), func(m *model.Context, d rows) {
		m.Observe("y", dist.Normal(m.Vary(d.Stall, dist.Uniform(1.999, 2.001), model.Level()), 1), d.Y)
	}, drey.Data{"stall": []string{"a", "b", "b", "b"}, "y": []float64{3, -1, -2, -3}}, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	other, err := post.PredictRows(context.Background(), drey.Data{"stall": []string{"b", "a", "a"}}) // whose groups have other sizes
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []float64{3 / 1.25, -6 / 3.25} {
		for _, draws := range [][][]float64{elementOf(post.Draws("r_stall"), i), elementOf(other.Draws("y"), 1-i)} {
			if mean, _ := meanAndSD(draws); !(math.Abs(mean-want) < 4*diag.MCSEMean(draws)) {
				t.Errorf("group %d has the mean %v, want %v", i, mean, want)
			}
		}
	}
}

// TestSeriesByGroup: a forecast goes on from the last error of its own group, and a row that is no later than those of the run from none.
func TestSeriesByGroup(t *testing.T) {
	data := drey.Data{"g": []string{"a", "b", "c", "b", "a"}, "t": []float64{1, 1, 1, 2, 2}, "y": []float64{1, 2, 5, 4, -8}}
	post, err := drey.Formula(context.Background(), "y ~ 0 + ar(t, g); prior ar ~ Uniform(0.4999, 0.5001); prior sigma ~ constant(0.1)", data, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	next, err := post.PredictRows(context.Background(), drey.Data{"g": []string{"b", "a", "c", "b"}, "t": []float64{3, 3, 1, 4}})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range [][2]float64{{2, 0.1}, {-4, 0.1}, {0, 0.1}, {1, math.Hypot(0.1, 0.05)}} {
		if mean, sd := meanAndSD(elementOf(next.Draws("y"), i)); !(math.Abs(mean-want[0]) < 0.01 && math.Abs(sd-want[1]) < 0.005) {
			t.Errorf("row %d is predicted as %v ± %v, want %v", i, mean, sd, want)
		}
	}
}
