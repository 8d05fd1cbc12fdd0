package effects_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// The tests compare each draw of an effect with the closed form of the same posterior draw. So chains may be short, and
// the priors don't matter.

const effectDraws = 60

// table is synthetic data: 12 tanks, numbered 0 to 5 within each of two feeds, and 0 to 11 as pens.
type table map[string][]float64

func newTable(rows int) table {
	r, t := rand.New(rand.NewPCG(testseed.Shift(1), 2)), table{}
	for i := range rows {
		pen, x := float64(i%12), r.NormFloat64()
		m, pop := x+r.NormFloat64(), math.Exp(1.8*r.NormFloat64())
		gap := x
		if i%5 == 0 {
			gap = math.NaN()
		}
		for name, v := range map[string]float64{
			"pen": pen, "feed": math.Floor(pen / 6), "tank": math.Mod(pen, 6), "volume": math.Cos(pen), "x": x, "m": m, "pop": pop,
			"y": m + 2*math.Sin(pen) + r.NormFloat64(), "count": math.Round(pop * math.Exp(0.3*m+0.5*math.Sin(pen))),
			"w": 1 + pen, "gap": gap, "size": math.Exp(m),
		} {
			t[name] = append(t[name], v)
		}
	}
	return t
}

func (t table) mean(of func(row int) float64) (sum float64) {
	for row := range t["x"] {
		sum += of(row) / float64(len(t["x"]))
	}
	return sum
}

func (t table) model(test *testing.T, text string) *model.Model {
	test.Helper()
	f, err := formula.Read(text)
	if err != nil {
		test.Fatal(err)
	}
	data := model.Data{}
	for name, x := range t {
		data[name] = x
	}
	m, err := f.New(model.F64, "test", data)
	if err != nil {
		test.Fatal(err)
	}
	return m
}

// fit is a short run of a formula.
type fit struct {
	*testing.T
	m     modeldata.Model
	draws results.Draws
}

func (t table) fit(test *testing.T, text string) fit {
	test.Helper()
	m, cfg := modeldata.Model{Model: t.model(test, text)}, localtest.Config(testseed.Shift(1))
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Dir = 1, 100, effectDraws, filepath.Join(test.TempDir(), "run")
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		test.Fatal(err)
	}
	test.Cleanup(func() { _ = r.Draws.Close() })
	return fit{test, m, r.Draws}
}

func (f fit) site(name string, element int) []float64 {
	return localtest.Elements(f.T, f.draws, name, element)
}

type values = map[string]float64

func (f fit) effects(fitted bool, changes ...effects.Change) *effects.Averages {
	f.Helper()
	e, err := effects.Average(context.Background(), f.draws, f.m, changes, effects.Method{FittedGroups: fitted})
	if err != nil {
		f.Fatal(err)
	}
	return e
}

// last returns the draws of the last outcome when columns are set.
func (f fit) last(fitted bool, set values) []float64 {
	f.Helper()
	e := f.effects(fitted, effects.Change{Set: set})
	return e.Outcomes[len(e.Outcomes)-1].Draws[0][0]
}

// equal compares draws up to rounding.
func (f fit) equal(what string, got []float64, want func(draw int) float64) {
	f.Helper()
	for d := range effectDraws {
		if !(math.Abs(got[d]-want(d)) <= 1e-9*max(1, math.Abs(want(d)))) {
			f.Errorf("%s: draw %d is %v, want %v", what, d, got[d], want(d))
			return
		}
	}
}

func (f fit) refuses(set values, want string) {
	f.Helper()
	_, err := effects.Average(context.Background(), f.draws, f.m, []effects.Change{{Set: set}}, effects.Method{})
	if !errors.Is(err, effects.ErrChange) || !strings.Contains(fmt.Sprint(err), want) {
		f.Errorf("%v: got %v, want %q", set, err, want)
	}
}

// TestSplitPlot: the effect of a whole-plot treatment is its coefficient, with or without the fitted groups. Moving the
// rows to the tanks of the other feed would add the difference between those tanks.
func TestSplitPlot(t *testing.T) {
	f := newTable(48).fit(t, "y ~ factor(feed) + (1 | feed:tank)")
	intercept, feed := f.site("Intercept", 0), f.site("feed", 0)
	tanks := make([]float64, effectDraws)
	for k := range 12 {
		for d, r := range f.site("r_feed:tank", k) {
			tanks[d] += r / 12
		}
	}
	for level := range 2 {
		set := values{"feed": float64(level)}
		f.equal("population", f.last(false, set), func(d int) float64 { return intercept[d] + float64(level)*feed[d] })
		f.equal("fitted", f.last(true, set), func(d int) float64 { return intercept[d] + float64(level)*feed[d] + tanks[d] })
	}
	own := f.site("r_feed:tank", 8)
	f.equal("named", f.last(false, values{"feed": 1, "tank": 2}), func(d int) float64 { return intercept[d] + feed[d] + own[d] })
	f.refuses(values{"tank": 2}, "only together with feed")
}

// TestNamedGroup checks that setting a group also sets its enclosing group and its group-level predictors.
func TestNamedGroup(t *testing.T) {
	f := newTable(48).fit(t, "y ~ volume + (1 | feed) + (1 | pen); noncentred")
	intercept, volume, feed, pen := f.site("Intercept", 0), f.site("volume", 0), f.site("r_feed", 1), f.site("r_pen", 7)
	f.equal("pen 7", f.last(false, values{"pen": 7}), func(d int) float64 {
		return intercept[d] + volume[d]*math.Cos(7) + feed[d] + pen[d]
	})
	f.equal("feed 1", f.last(false, values{"feed": 1, "volume": 0}), func(d int) float64 { return intercept[d] + feed[d] })
	f.refuses(values{"pen": 7, "feed": 0}, "pen is nested in feed")
}

// TestTrendWithRandomIntercept checks that a numeric column that also labels groups has the marginal effect of its
// slope, between groups too.
func TestTrendWithRandomIntercept(t *testing.T) {
	f := newTable(48).fit(t, "y ~ pen + (1 | pen)")
	intercept, slope := f.site("Intercept", 0), f.site("pen", 0)
	for _, x := range []float64{3, 3.5} {
		f.equal("trend", f.last(false, values{"pen": x}), func(d int) float64 { return intercept[d] + x*slope[d] })
	}
}

// TestLatentSeries: times within the data have the series' values, and others are refused.
func TestLatentSeries(t *testing.T) {
	f := newTable(48).fit(t, "y ~ rw1(pen)")
	intercept, last := f.site("Intercept", 0), f.site("rw1(pen)", 11)
	f.equal("the last time", f.last(false, values{"pen": 11}), func(d int) float64 { return intercept[d] + last[d] })
	f.refuses(values{"pen": 12}, "pen=12 is beyond the times of the data")
	f.refuses(values{"pen": -1}, "pen=-1 is beyond the times of the data")
	_, err := effects.Average(t.Context(), f.draws, f.m, []effects.Change{{Add: values{"pen": 1}}}, effects.Method{})
	if !errors.Is(err, effects.ErrChange) {
		t.Errorf("a step later in all rows: %v", err)
	}
}

// TestLogLink: random slopes, an offset and weights.
func TestLogLink(t *testing.T) {
	data := newTable(48)
	f := data.fit(t, "count | weights(w) ~ x + offset(log(pop)) + (1 + x | pen); family poisson")
	intercept, slope := f.site("Intercept", 0), f.site("x", 0)
	var r [][]float64
	for k := range 24 {
		r = append(r, f.site("r_pen", k))
	}
	for fitted, share := range map[bool]float64{false: 0, true: 1} {
		f.equal(fmt.Sprint("fitted ", fitted), f.last(fitted, values{"x": 2}), func(d int) float64 {
			return data.mean(func(i int) float64 {
				own := r[2*(i%12)][d] + 2*r[2*(i%12)+1][d]
				return data["w"][i] * data["pop"][i] * math.Exp(intercept[d]+2*slope[d]+share*own)
			}) / data.mean(func(i int) float64 { return data["w"][i] })
		})
	}
}

// TestAveraged: the handler has the weighted mean of each block of rows.
func TestAveraged(t *testing.T) {
	f := newTable(48).fit(t, "y | weights(w) ~ x")
	other, err := f.m.WithRows(model.Data{"x": []float64{0, 4, 1, 1}, "w": []float64{3, 1, 1, 1}}, false)
	if err != nil {
		t.Fatal(err)
	}
	drawn, err := predict.Posterior(context.Background(), f.draws, f.m, &predict.NewRows{Model: modeldata.Model{Model: other.With(model.Averaged(2))}})
	if err != nil {
		t.Fatal(err)
	}
	intercept, slope := f.site("Intercept", 0), f.site("x", 0)
	for block := range 2 {
		f.equal("block", localtest.Elements(t, drawn, model.Expected+"y", block), func(d int) float64 { return intercept[d] + slope[d] })
	}
}

// TestAllRows: with skewed exposures no subsample has the average of all rows, however many values a plot asks for.
func TestAllRows(t *testing.T) {
	data := newTable(3000)
	f := data.fit(t, "count ~ x + offset(log(pop)); family poisson")
	intercept, pop := f.site("Intercept", 0), data.mean(func(i int) float64 { return data["pop"][i] })
	changes := make([]effects.Change, 40)
	for i := range changes {
		changes[i].Set = values{"x": float64(i) / 40}
	}
	curve := f.effects(false, changes...).Outcomes[0].Draws[0][0]
	f.equal("curve", curve, func(d int) float64 { return pop * math.Exp(intercept[d]) })
	if !slices.Equal(curve, f.last(false, values{"x": 0})) {
		t.Error("the average at a value depends on which other values are computed")
	}
}

// TestImputedPredictor: a step changes the imputed values too.
func TestImputedPredictor(t *testing.T) {
	f := newTable(48).fit(t, "y ~ mi(gap)")
	draws := f.effects(false, effects.Change{}, effects.Change{Add: values{"gap": 1}}).Outcomes[0].Draws
	before, slope := draws[0][0], f.site("mi(gap)", 0)
	f.equal("step", draws[1][0], func(d int) float64 { return before[d] + slope[d] })
}

// TestMediation: total effects through mediators, against their closed forms.
func TestMediation(t *testing.T) {
	data := newTable(48)
	for _, text := range []string{"m ~ x; y ~ m + x", "log(size) ~ x; y ~ log(size) + x", "log10(size) ~ x; y ~ log10(size) + x"} {
		f := data.fit(t, text)
		mediator := strings.Fields(text)[0]
		a, b, direct := f.site(mediator+"_x", 0), f.site("y_"+mediator, 0), f.site("y_x", 0)
		before := f.last(false, values{"x": 0})
		f.equal(text, f.last(false, values{"x": 1}), func(d int) float64 { return before[d] + direct[d] + a[d]*b[d] })
	}

	// A log link needs the mediator's whole distribution: E exp(b m) = exp(b mean + b² sd² / 2).
	f := data.fit(t, "m ~ x; count ~ m; family gaussian, poisson")
	a0, a, sd := f.site("m_Intercept", 0), f.site("m_x", 0), f.site("m_sigma", 0)
	b0, b := f.site("count_Intercept", 0), f.site("count_m", 0)
	sum, variance := 0.0, 0.0
	for d, got := range f.last(false, values{"x": 1}) {
		v := b[d] * b[d] * sd[d] * sd[d]
		sum += got/math.Exp(b0[d]+b[d]*(a0[d]+a[d])+v/2) - 1
		variance += math.Expm1(v) / (48 * 20) // of a mean of lognormal draws, relative to its square
	}
	if !(math.Abs(sum) < 4*math.Sqrt(variance)) {
		t.Errorf("the relative errors add up to %v, with a Monte Carlo error of %v", sum, math.Sqrt(variance))
	}
	f.equal("held fixed", f.last(false, values{"x": 1, "m": 2}), func(d int) float64 { return math.Exp(b0[d] + 2*b[d]) })
	data.fit(t, "sqrt(size) ~ x; y ~ size").refuses(values{"x": 1}, "the effect through sqrt(size)")
}

// TestDesign: the weights and the intervals of all kinds of censoring.
func TestDesign(t *testing.T) {
	inf := math.Inf(1)
	data := table{"y": {1, 2, 3, 4}, "how": {0, 1, -1, 2}, "until": {0, 0, 0, 6}, "late": {0, 1, 0, 0}, "early": {0, -1, 0, 0}}
	for text, want := range map[string]predict.Design{
		"y ~ 1":                      {},
		"y | weights(until + 1) ~ 1": {Weights: []float64{1, 1, 1, 7}},
		"y | cens(late) ~ 1":         {Lower: data["y"], Upper: []float64{1, inf, 3, 4}},
		"y | cens(early) ~ 1":        {Lower: []float64{1, -inf, 3, 4}, Upper: data["y"]},
		"y | cens(how, until) ~ 1":   {Lower: []float64{1, 2, -inf, 4}, Upper: []float64{1, inf, 3, 6}},
	} {
		if got, err := predict.DesignOf(data.model(t, text), "y"); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: %v (%v), want %v", text, got, err, want)
		}
	}
}
