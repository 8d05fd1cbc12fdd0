package effects_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/pkg/model"
)

// Contrasts, R² and expected values against their closed forms, on the same draws.

// row checks the mean of a table's row, whose last label is given.
func (f fit) row(table *estimate.Table, label string, want func(draw int) float64) {
	f.Helper()
	mean := 0.0
	for d := range effectDraws {
		mean += want(d) / effectDraws
	}
	i := slices.IndexFunc(table.Rows, func(r estimate.Row) bool { return r.Labels[len(r.Labels)-1] == label })
	if i < 0 || !(math.Abs(table.Rows[i].Mean-mean) < 1e-6*math.Abs(mean)) { // slopes are finite differences
		f.Errorf("%s: want the mean %v in\n%s", label, mean, table.Text())
	}
}

func (f fit) compare(o effects.Options, c effects.Comparison) *estimate.Table {
	o.Prob = 0.9
	return must(effects.Compare(f.Context(), f.run(), o, c))
}

// predicted returns the draws of a site for one row of the data, which are the run's if they are nil.
func (f fit) predicted(data model.Data, kind effects.Prediction, site string, row int) []float64 {
	o := predict.Options{InMemory: true}
	if data != nil {
		o.Data = &predict.NewData{Name: "data", Data: data}
	}
	return localtest.Elements(f.T, must(effects.Predict(f.Context(), f.run(), o, kind)).Draws, site, row)
}

func (t table) variance(of func(row int) float64) float64 {
	mean := t.mean(of)
	return t.mean(func(i int) float64 { return (of(i) - mean) * (of(i) - mean) })
}

// TestBinomial: shares count each trial once, and marginal means are averaged on the logit scale.
func TestBinomial(t *testing.T) {
	data := newTable(48)
	for i, n := range data["w"] {
		data["hits"] = append(data["hits"], math.Round(n/(1+math.Exp(-data["y"][i]/2))))
	}
	f := data.fit(t, "hits | trials(w) ~ x + factor(feed) + (1 | pen); family binomial")
	a, b, feed, sd, own := f.site("Intercept", 0), f.site("x", 0), f.site("feed", 0), f.site("sd_pen", 0), f.site("r_pen", 7)
	share := func(d int, x, level float64) float64 { return 1 / (1 + math.Exp(-a[d]-b[d]*x-feed[d]*level)) }
	x, n := data["x"], data["w"]
	f.equal("share", f.last(false, values{"feed": 1}), func(d int) float64 {
		return data.mean(func(i int) float64 { return n[i] * share(d, x[i], 1) }) / data.mean(func(i int) float64 { return n[i] })
	})

	centre, means := data.mean(func(i int) float64 { return x[i] }), effects.Method{MarginalMeans: true}
	byFeed := effects.Options{Of: "feed", Method: means}
	f.row(f.compare(byFeed, effects.Comparison{Measure: effects.OddsRatio}), "1 / 0", func(d int) float64 { return math.Exp(feed[d]) })
	f.row(f.compare(byFeed, effects.Comparison{Measure: effects.Ratio}), "1 / 0", func(d int) float64 {
		return share(d, centre, 1) / share(d, centre, 0)
	})
	steps := f.compare(effects.Options{Of: "x", Values: []string{"-1", "0", "2"}, Method: means}, effects.Comparison{Contrast: effects.Consecutive})
	f.row(steps, "0 - (-1)", func(d int) float64 { return share(d, 0, 0.5) - share(d, -1, 0.5) })
	if len(steps.Rows) != 2 || steps.Rows[0].Probability < 0.9 {
		t.Errorf("consecutive contrasts:\n%s", steps.Text())
	}
	f.row(f.compare(effects.Options{Of: "x", By: "feed", Method: means}, effects.Comparison{Slope: true}), "1", func(d int) float64 {
		return b[d] * share(d, centre, 1) * (1 - share(d, centre, 1))
	})
	f.row(must(effects.R2(t.Context(), f.run(), 0.9)), "ICC pen", func(d int) float64 { return 1 / (1 + math.Pi*math.Pi/3/(sd[d]*sd[d])) })

	f.equal("link", f.predicted(nil, effects.Prediction{Scale: effects.LinkScale}, "hits_link", 7), func(d int) float64 {
		return a[d] + b[d]*x[7] + feed[d] + own[d]
	})
	rows := model.Data{"x": []float64{math.NaN(), 2}, "feed": []float64{0, 1}, "w": []float64{5, 5}} // no groups, and an empty cell
	f.equal("population", f.predicted(rows, effects.Prediction{Expected: true, Population: true}, "hits_share", 0), func(d int) float64 {
		return share(d, 2, 1)
	})
}

// TestLogResponse: the effects and predictions of log(y) ~ … are both the lognormal mean of y.
func TestLogResponse(t *testing.T) {
	data := newTable(48)
	f := data.fit(t, "log(size) ~ x")
	a, b, sigma := f.site("Intercept", 0), f.site("x", 0), f.site("sigma", 0)
	want := func(d int) float64 { return math.Exp(a[d] + b[d] + sigma[d]*sigma[d]/2) }
	f.equal("effect", f.last(false, values{"x": 1}), want)
	f.equal("prediction", f.predicted(model.Data{"x": []float64{1}}, effects.Prediction{Expected: true}, "size_expected", 0), want)
	link := effects.Options{Of: "x", Method: effects.Method{Scale: effects.LinkScale}}
	f.row(f.compare(link, effects.Comparison{Slope: true}), "log(size)", func(d int) float64 { return b[d] })

	for want, q := range map[string]struct {
		effects.Options
		effects.Comparison
	}{
		"has no odds ratio":   {effects.Options{Of: "x"}, effects.Comparison{Measure: effects.OddsRatio}},
		"needs --by":          {effects.Options{Of: "x"}, effects.Comparison{Contrast: effects.Interaction}},
		"at least two values": {effects.Options{Of: "x", Values: []string{"1"}}, effects.Comparison{}},
		"--scale link":        {link, effects.Comparison{Measure: effects.Ratio}},
	} {
		if _, err := effects.Compare(t.Context(), f.run(), q.Options, q.Comparison); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestVarianceShares: R² and the intraclass correlation with correlated random slopes.
func TestVarianceShares(t *testing.T) {
	data := newTable(48)
	f := data.fit(t, "y ~ m + (1 + m | pen)")
	a, b, sigma, cor := f.site("Intercept", 0), f.site("m", 0), f.site("sigma", 0), f.site("cor_pen", 0)
	sd0, sd1, m := f.site("sd_pen", 0), f.site("sd_pen", 1), data["m"]
	var r [][]float64
	for k := range 24 {
		r = append(r, f.site("r_pen", k))
	}
	shares := must(effects.R2(t.Context(), f.run(), 0.9))
	for label, groups := range map[string]float64{"R2 conditional": 1, "R2 marginal": 0} {
		f.row(shares, label, func(d int) float64 {
			mu := func(i int) float64 { return a[d] + b[d]*m[i] + groups*(r[2*(i%12)][d]+r[2*(i%12)+1][d]*m[i]) }
			return 1 / (1 + data.variance(func(i int) float64 { return data["y"][i] - mu(i) })/data.variance(mu))
		})
	}
	f.row(shares, "ICC pen", func(d int) float64 {
		between := data.mean(func(i int) float64 { return sd0[d]*sd0[d] + 2*m[i]*cor[d]*sd0[d]*sd1[d] + m[i]*m[i]*sd1[d]*sd1[d] })
		return between / (between + sigma[d]*sigma[d])
	})
}
