package summary_test

import (
	"context"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// visits are rows of twelve shops.
type visits struct {
	Shop   model.Groups `drey:"shop"`
	X      tensor.Value `drey:"x"`
	Double tensor.Value `drey:"double"`
	Year   tensor.Value `drey:"year"`
	Y      tensor.Value `drey:"y"`
	Bought tensor.Value `drey:"bought"`
	Late   tensor.Value `drey:"late"`
}

// visited returns rows with little information per shop; nobody buys in C, and bought late is 1 for those who came
// after 2010.
func visited() model.Data {
	var shop []string
	columns := map[string][]float64{}
	add := func(name string, x float64) { columns[name] = append(columns[name], x) }
	for i := range 48 {
		x := math.Sin(float64(i*i)) * 1.5
		shop = append(shop, string(rune('A'+i%12)))
		add("x", x)
		add("double", 2*x+1)
		add("year", float64(2000+i%20))
		add("y", 1+0.3*x+math.Cos(float64(7*i)))
		add("bought", float64((i/12+i)%2*min(1, (i+10)%12)))
		add("late", float64(i%20/10))
	}
	data := model.Data{"shop": shop}
	for name, x := range columns {
		data[name] = x
	}
	return data
}

// line is a regression of y with effects that are given.
func line(c *model.Context, d visits, mean tensor.Value) {
	c.Plate("row", d.X.Dim(0)).Observe("sales", dist.Normal(mean, c.Sample("s", dist.HalfNormal(5))), d.Y)
}

// slopes has a correlated random intercept and slope for each shop.
func slopes(c *model.Context, d visits) {
	mu := c.Sample("mu", dist.ToEvent(dist.Normal([]float64{0, 0}, 5), 1))
	sd := c.Sample("sd", dist.ToEvent(dist.HalfNormal([]float64{2, 2}), 1))
	factor := c.Sample("L", dist.LKJCholesky(2, 2))
	at := c.Plate("shop", d.Shop.Len()).Sample("ab", dist.MultivariateNormalTril(mu, sd.ExpandDims(-1).Mul(factor))).At(d.Shop)
	line(c, d, at.Take(0, -1).Add(at.Take(1, -1).Mul(d.X)))
}

// TestFollowed checks that a model that mixes poorly gets advice, and mixes well once that is followed. With the
// default metric some need none.
func TestFollowed(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: samples fourteen models")
	}
	wide, narrow := dist.Normal(0, 1000), dist.Normal(0, 2.5)
	number := func(c *model.Context, name string, d dist.Distribution) tensor.Value { return c.Sample(name, d) }
	logistic := func(prior dist.Distribution) func(c *model.Context, d visits) {
		return func(c *model.Context, d visits) {
			year := d.Year.Sub(2009.5).Div(6)
			logit := number(c, "a", prior).Add(number(c, "b", prior).Mul(year))
			c.Plate("row", d.X.Dim(0)).Observe("bought late", dist.BernoulliLogits(logit), d.Late)
		}
	}
	byShop := func(prior dist.Distribution) func(c *model.Context, d visits) {
		return func(c *model.Context, d visits) {
			a := c.Plate("shop", d.Shop.Len()).Sample("a", prior)
			c.Plate("row", d.X.Dim(0)).Observe("buys", dist.BernoulliLogits(a.At(d.Shop)), d.Bought)
		}
	}
	for _, c := range []struct {
		name   string
		bad    func(*model.Context, visits)
		advice string
		good   func(*model.Context, visits)
		// conflict says that one warning must remain: separated data pull against any prior that limits the effect.
		conflict bool
	}{
		{name: "correlated slopes", bad: slopes, advice: `sample ab non-centred: model.With(f, model.NonCentred("ab")) instead of the model f`, good: model.With(slopes, model.NonCentred("ab"))},
		{name: "a predictor that decides", bad: logistic(wide), advice: "year perfectly predicts bought late, which is 0 up to 2009 and 1 from 2010 on", good: logistic(narrow), conflict: true},
		{name: "a shop where nobody buys", bad: byShop(wide), advice: "only the prior bounds a[C]", good: byShop(narrow)},
		{name: "a level beside a level for each shop", bad: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", wide).Add(c.Plate("shop", d.Shop.Len()).Sample("b", wide).At(d.Shop)))
		}, advice: "The data identify only the sums of a and b", good: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", wide).Add(c.Sample("b", dist.ZeroSumNormal(10, d.Shop.Len())).At(d.Shop)))
		}},
		{name: "two columns that say the same", bad: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", wide).Add(number(c, "b", wide).Mul(d.X)).Add(number(c, "b2", wide).Mul(d.Double)))
		}, advice: "is collinear with", good: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", wide).Add(number(c, "b", wide).Mul(d.X)))
		}},
		{name: "a column far from 0", bad: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", dist.Normal(0, 1e6)).Add(number(c, "b", wide).Mul(d.Year)))
		}, advice: "year is far from 0 (from 2000 to 2019), so a and b have a correlation of -1.0000: subtract its mean (add centre to its field's tag)", good: func(c *model.Context, d visits) {
			line(c, d, number(c, "a", dist.Normal(0, 1e6)).Add(number(c, "b", wide).Mul(d.Year.Sub(2009.5))))
		}},
		{name: "heavy tails", bad: func(c *model.Context, _ visits) { c.Plate("of", 6).Sample("x", dist.Cauchy(0, 1)) },
			advice: "has heavy tails", good: func(c *model.Context, _ visits) { c.Plate("of", 6).Sample("x", dist.StudentT(4, 0, 1)) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if all := strings.Join(advised(t, plan.MetricDefault, 4, c.bad), "\n"); !strings.Contains(all, c.advice) {
				t.Errorf("%q does not say %q", all, c.advice)
			}
			all := advised(t, plan.MetricAuto, 4, c.good)
			if c.conflict {
				if len(all) != 1 || !strings.HasPrefix(all[0], "Prior-data conflict: the prior of b") {
					t.Errorf("the advice was followed, and %q is not the one warning about the prior", all)
				}
			} else if len(all) > 0 {
				t.Errorf("the advice was followed, and there is more: %q", all)
			}
		})
	}
}

// TestSwappedLabels checks that label switching between chains is reported as different modes.
func TestSwappedLabels(t *testing.T) {
	const chains = 12 // four chains would all share a mode in one run out of eight
	all := strings.Join(advised(t, plan.MetricAuto, chains, func(c *model.Context, d visits) {
		m := c.Plate("k", 2).Sample("m", dist.Normal(0, 5))
		c.Plate("row", d.X.Dim(0)).Observe("sales", dist.MixtureSameFamily(dist.Categorical([]float64{0.5, 0.5}), dist.Normal(m, 0.3)), d.Late.Mul(4).Add(d.Y.Mul(0.2)))
	}), "\n")
	if !strings.Contains(all, "different modes of m[") {
		t.Errorf("%q says nothing of modes", all)
	}
}

// advised returns the advice for a run of NUTS with otherwise default settings.
func advised(t *testing.T, metric string, chains int, fn func(*model.Context, visits)) []string {
	t.Helper()
	bound, err := model.New("visits", tensor.F64, fn, visited())
	if err != nil {
		t.Fatal(err)
	}
	cfg := localtest.Config(testseed.Shift(1))
	cfg.Kernel, cfg.Metric, cfg.Chains = "nuts", metric, chains
	return summary.Advice(explained(t, cfg, bound))
}

// explained samples a model, and returns its summary with the cause of any problem.
func explained(t *testing.T, cfg plan.Config, bound *model.Model) *results.Summary {
	t.Helper()
	m := modeldata.Model{Model: bound}
	r, err := local.Run(context.Background(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	err = summary.Explain(s, r.Draws, func() summary.Data {
		d := summary.Data{Columns: m.AllColumns()}
		if source, err := loo.FromModel(m, nil); err == nil { // otherwise nothing is observed
			if d.Observed, err = source.Observed(); err != nil {
				t.Error(err)
			}
		}
		return d
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}
