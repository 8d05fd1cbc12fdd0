package effects_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// survfit is testdata/survfit.json. Each row of Rows and Averaged has the survival probabilities, then the restricted mean.
type survfit struct {
	Data, New          table
	Times              []float64
	Rows, SE, Averaged [][]float64
}

// TestSurvfit: survival curves and restricted means are those of R's survfit, within a third of a standard error. The
// Monte Carlo error of 1,000 draws is about 0.04 of one for a mean, and 3 % for a standard deviation.
func TestSurvfit(t *testing.T) {
	var want survfit
	if err := json.Unmarshal(must(os.ReadFile("testdata/survfit.json")), &want); err != nil {
		t.Fatal(err)
	}
	m, cfg := modeldata.Model{Model: want.Data.model(t, "Surv(start, time, died) ~ x + arm + strata(site)")}, localtest.Config(testseed.Shift(1))
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Dir = 1, 300, 1000, filepath.Join(t.TempDir(), "run")
	f := fit{t, m, must(local.Run(t.Context(), cfg, m, nil)).Draws}
	t.Cleanup(func() { _ = f.draws.Close() })

	rows := predict.Options{InMemory: true, Data: &predict.NewData{Data: model.Data{"x": want.New["x"], "arm": want.New["arm"], "site": want.New["site"]}}}
	predicted := must(effects.Predict(t.Context(), f.run(), rows, effects.Prediction{Times: want.Times})).Draws
	for i := range want.Rows {
		for k, site := range []string{"survival_20", "survival_100", "survival_450", "survival_1000", "rmst_1000"} {
			draws := localtest.Elements(t, predicted, "time_"+site, i)
			// A probability near 0 has a skewed posterior, whose mean lies well above a plug-in estimate.
			median, sd := slices.Sorted(slices.Values(draws))[len(draws)/2], numeric.SD(draws)
			if !(math.Abs(median-want.Rows[i][k]) <= sd/3) {
				t.Errorf("%s of row %d is %.4f ± %.4f, want %v", site, i, median, sd, want.Rows[i][k])
			}
			if k == len(want.Times) {
				continue
			}
			for d, p := range draws { // survfit's standard errors are those of log S, by the delta method
				draws[d] = math.Log(p)
			}
			if sd, se := numeric.SD(draws), want.SE[i][k]/want.Rows[i][k]; !(math.Abs(sd-se) <= 0.15*se) {
				t.Errorf("log %s of row %d has the standard deviation %.4f, want %.4f", site, i, sd, se)
			}
		}
	}

	r := must(effects.Compute(t.Context(), f.run(), effects.Options{Of: "arm", Prob: 0.9, Curve: true, Method: effects.Method{Times: want.Times}}))
	if len(r.Outcomes) != 5 || r.Outcomes[1].Label != "P(time > 100)" || r.Outcomes[4].Label != "RMST(time, 1000)" {
		t.Fatalf("the outcomes are\n%s", r.Tables())
	}
	curves := r.Curves()
	for arm, averaged := range want.Averaged {
		for k, x := range averaged {
			if draws := r.Outcomes[k].Draws[arm][0]; !(math.Abs(numeric.Mean(draws)-x) < numeric.SD(draws)/3) {
				t.Errorf("%s of arm %d is %.4f ± %.4f, want %v", r.Outcomes[k].Label, arm, numeric.Mean(draws), numeric.SD(draws), x)
			}
		}
		points := curves.Series[arm].Points
		at := float64(points[slices.Index(curves.X, 450)].Mean)
		if curves.Axis != "time" || points[0].Mean != 1 || math.Abs(at-numeric.Mean(r.Outcomes[2].Draws[arm][0])) > 1e-12 {
			t.Errorf("the curve of arm %d over %s is %v at %v", arm, curves.Axis, points, curves.X)
		}
	}

	// Replicated times have the same distribution, given each row's entry.
	replicated := must(effects.Predict(t.Context(), f.run(), predict.Options{InMemory: true}, effects.Prediction{})).Draws
	own := must(effects.Predict(t.Context(), f.run(), predict.Options{InMemory: true}, effects.Prediction{Times: []float64{10, 450}})).Draws
	for row, start := range want.Data["start"][:12] {
		times, entered := localtest.Elements(t, replicated, "time", row), localtest.Elements(t, own, "time_survival_10", row)
		excess := 0.0
		for d, p := range localtest.Elements(t, own, "time_survival_450", row) {
			if start > 0 {
				p /= entered[d]
			}
			if excess -= p; times[d] > 450 {
				excess++
			}
		}
		if math.Abs(excess) > 4*math.Sqrt(1000)/2 || slices.Min(times) <= start { // four standard deviations
			t.Errorf("row %d: %.0f more draws than expected are above 450, and the least is %v", row, excess, slices.Min(times))
		}
	}
}

// TestParametricSurvival: an exponential time with the mean m has S(t) = exp(-t/m), and the restricted mean m (1 - S(t)).
func TestParametricSurvival(t *testing.T) {
	data := newTable(48)
	f := data.fit(t, "Surv(size / 2, size, y > -1) ~ x; family exponential")
	a, b := f.site("Intercept", 0), f.site("x", 0)
	for _, horizon := range []float64{0.5, 50} {
		kind := effects.Prediction{Times: []float64{horizon}}
		rows := model.Data{"x": []float64{0.3}, "size": []float64{1}}
		survival, means := f.predicted(rows, kind, fmt.Sprint("size_survival_", horizon), 0), f.predicted(rows, kind, fmt.Sprint("size_rmst_", horizon), 0)
		for d := range a {
			mean := math.Exp(a[d] + 0.3*b[d])
			if s := math.Exp(-horizon / mean); math.Abs(survival[d]-s) > 1e-12 || math.Abs(means[d]/(mean*(1-s))-1) > 2e-3 { // the midpoint rule's error
				t.Fatalf("up to %v: %v and %v, want %v and %v", horizon, survival[d], means[d], s, mean*(1-s))
			}
		}
	}
}

// TestSurvivalTimes: the default times, for both kinds of baseline hazard and with groups, and those that are refused.
func TestSurvivalTimes(t *testing.T) {
	data := newTable(48)
	compute := func(f fit, how effects.Method) (*effects.Result, error) {
		return effects.Compute(t.Context(), f.run(), effects.Options{Of: "feed", Prob: 0.9, Method: how})
	}
	for _, text := range []string{"Surv(w, y > -1) ~ feed + x + (1 | tank)", "Surv(w, y > -1) ~ feed + x; prior sbhaz ~ Dirichlet(1)"} {
		f := data.fit(t, text)
		for _, how := range []effects.Method{{}, {MarginalMeans: true}} {
			var labels []string
			for _, o := range must(compute(f, how)).Outcomes {
				labels = append(labels, o.Label)
			}
			if got, want := strings.Join(labels, "; "), "P(w > 5); P(w > 10); RMST(w, 10)"; got != want {
				t.Errorf("%s has the outcomes %s, want %s", text, got, want)
			}
		}
		typical := f.predicted(model.Data{"feed": []float64{1}, "x": []float64{0}}, effects.Prediction{Expected: true, Population: true}, "w_rmst_10", 0)
		if slices.Min(typical) < 1 || slices.Max(typical) > 10 {
			t.Errorf("%s: restricted means of %v", text, typical)
		}
		for want, how := range map[string]effects.Method{
			"the follow-up ends at 12": {Times: []float64{13}}, "numbers above 0": {Times: []float64{0}}, "response scale": {Scale: effects.LinkScale},
		} {
			if _, err := compute(f, how); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", text, err, want)
			}
		}
	}
	if _, err := compute(data.fit(t, "y ~ feed"), effects.Method{Times: []float64{1}}); err == nil || !strings.Contains(err.Error(), "not a survival time") {
		t.Errorf("times of a Gaussian response: %v", err)
	}
}
