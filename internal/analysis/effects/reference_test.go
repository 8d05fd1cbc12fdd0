package effects_test

import (
	"encoding/csv"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/hypothesis"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// Agreement with emmeans and brms. testdata/emmeans.R and testdata/brms.R wrote the expected numbers.

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// records returns the rows of a file in testdata, by column name.
func records(name string) (out []map[string]string) {
	rows := must(csv.NewReader(strings.NewReader(string(must(os.ReadFile("testdata/" + name + ".csv"))))).ReadAll())
	for _, row := range rows[1:] {
		r := map[string]string{}
		for k, cell := range row {
			r[rows[0][k]] = cell
		}
		out = append(out, r)
	}
	return out
}

func number(text string) float64 { return must(strconv.ParseFloat(text, 64)) }

// sample fits a formula to a file in testdata, with 4,000 draws.
func sample(t *testing.T, name, text string) *fitted.Run {
	data := must(source.ReadData("testdata/"+name+".csv", datafile.Options{}))
	m, cfg := modeldata.Model{Model: must(must(formula.Read(text)).New(model.F64, name, data))}, localtest.Config(testseed.Shift(1))
	cfg.Chains, cfg.Warmup, cfg.Draws = 2, 300, 2000
	return fit{t, m, must(local.Run(t.Context(), cfg, m, nil)).Draws}.run()
}

// run returns the fit as the analyses take it.
func (f fit) run() *fitted.Run {
	f.m.File.Name = fitted.FormulaFile
	return (&fitted.Host{Command: "drey"}).Wrap(f.draws, f.m)
}

// question asks for marginal means, or with a Comparison for their contrasts.
type question struct {
	of, by, scale string
	effects.Comparison
}

// answers returns the centre and the ends of each 90 % interval, by the labels of its row.
func (q question) answers(t *testing.T, run *fitted.Run) map[string][3]float64 {
	o := effects.Options{Of: q.of, By: q.by, Prob: 0.9, Method: effects.Method{MarginalMeans: true, Scale: q.scale}}
	out := map[string][3]float64{}
	if q.Comparison == (effects.Comparison{}) {
		values, _ := must(effects.Compute(t.Context(), run, o)).Estimates()
		for _, v := range values {
			out[v.Value] = [3]float64{float64(v.Expected.Mean), float64(v.Expected.Low), float64(v.Expected.High)}
		}
		return out
	}
	for _, r := range must(effects.Compare(t.Context(), run, o, q.Comparison)).Rows {
		out[strings.Join(r.Labels[1:], "; ")] = [3]float64{r.Median, r.QLow, r.QHigh}
	}
	return out
}

// TestEmmeans compares with emmeans on lme4's fits. The unit is the standard error that emmeans's interval implies.
//
// The Monte Carlo error is about 0.04 of that for a centre and 0.07 for an end, at an ESS of 1,000. The methods differ
// too: a posterior interval includes the uncertainty of the variances, which widens it by up to a tenth with this many
// groups. Averages over the rows instead of a balanced grid are several standard errors away.
func TestEmmeans(t *testing.T) {
	const centreTolerance, endTolerance = 0.2, 0.4
	type c = effects.Comparison
	pairs := c{Contrast: effects.Pairwise}
	for design, d := range map[string]struct {
		formula   string
		questions map[string]question
	}{
		"splitplot": {"yield ~ water * variety + (1 | block/water)", map[string]question{
			"means":       {of: "water"},
			"pairs":       {of: "water", Comparison: pairs},
			"pairs by":    {of: "variety", by: "water", Comparison: pairs},
			"interaction": {of: "variety", by: "water", Comparison: c{Contrast: effects.Interaction}},
		}},
		"unbalanced": {"score ~ drug * sex + age * sex + (1 | clinic)", map[string]question{
			"means":       {of: "drug"},
			"pairs":       {of: "drug", Comparison: pairs},
			"slopes":      {of: "age", by: "sex", Comparison: c{Slope: true}},
			"slope pairs": {of: "age", by: "sex", Comparison: c{Slope: true, Contrast: effects.Pairwise}},
		}},
		"logistic": {"germinated | trials(n) ~ soil * light + (1 | tray); family binomial", map[string]question{
			"means":       {of: "soil"},
			"link means":  {of: "soil", scale: effects.LinkScale},
			"odds ratios": {of: "soil", Comparison: c{Measure: effects.OddsRatio}},
			"ratios":      {of: "soil", Comparison: c{Measure: effects.Ratio}},
			"differences": {of: "soil", Comparison: pairs},
			"interaction": {of: "soil", by: "light", Comparison: c{Contrast: effects.Interaction, Measure: effects.OddsRatio}},
		}},
	} {
		t.Run(design, func(t *testing.T) {
			run, answers, unchecked := sample(t, design, d.formula), map[string]map[string][3]float64{}, 0
			for name, q := range d.questions {
				answers[name] = q.answers(t, run)
				unchecked += len(answers[name])
			}
			var worst [3]float64
			for _, r := range records("emmeans") {
				if r["design"] != design {
					continue
				}
				unchecked--
				got, want := answers[r["question"]][r["label"]], [3]float64{number(r["estimate"]), number(r["low"]), number(r["high"])}
				for k := 0; k < 3 && strings.Contains(r["label"], " / "); k++ {
					got[k], want[k] = math.Log(got[k]), math.Log(want[k])
				}
				for k, tolerance := range []float64{centreTolerance, endTolerance, endTolerance} {
					distance := math.Abs(got[k]-want[k]) / ((want[2] - want[1]) / (2 * 1.645))
					if worst[k] = max(worst[k], distance); !(distance < tolerance) {
						t.Errorf("%s, %s: %.4g, and emmeans has %.4g", r["question"], r["label"], got, want)
					}
				}
			}
			if t.Logf("largest distances of centres, lower and upper ends: %.2f standard errors", worst); unchecked != 0 {
				t.Errorf("%d more rows than emmeans", unchecked)
			}
		})
	}
}

// TestBrms compares two samples of the same posterior, within four Monte Carlo standard errors of their difference.
func TestBrms(t *testing.T) {
	ctx := t.Context()
	run := sample(t, "multilevel", "y ~ x + z + (1 | g); "+
		"prior Intercept ~ normal(0, 5); prior b ~ normal(0, 2); prior sd ~ exponential(1); prior sigma ~ exponential(1)")
	rows := must(effects.R2(ctx, run, 0.9)).Rows
	rows = append(rows, must(hypothesis.Evaluate(ctx, run, []string{"b_z > 0", "exp(b_x) / exp(b_z) > 1.5", "sd_g < sigma"}, 0.9)).Rows...)
	for label, population := range map[string]bool{"expected": false, "population": true} {
		p := must(effects.Predict(ctx, run, predict.Options{InMemory: true}, effects.Prediction{Expected: true, Population: population}))
		first := estimate.Table{Prob: 0.9}
		all := localtest.Elements(t, p.Draws, "y_expected", 0)
		first.Add([][]float64{all[:len(all)/2], all[len(all)/2:]}, math.NaN(), label)
		rows = append(rows, first.Rows...)
	}
	byLabel, worst := map[string]estimate.Row{}, 0.0
	for _, r := range rows {
		byLabel[r.Labels[len(r.Labels)-1]] = r
	}
	for _, want := range records("brms") {
		got := byLabel[want["label"]]
		relative := math.Sqrt(1/number(want["ess"]) + 1/min(got.ESSBulk, got.ESSTail))
		check := func(name string, x, sd float64) {
			z := math.Abs(x-number(want[name])) / (sd * relative)
			if worst = max(worst, z); !(z < 4) {
				t.Errorf("%s: the %s is %.4g, and brms has %s", want["label"], name, x, want[name])
			}
		}
		const tail = 2.11 // the standard error of a normal 5 % quantile, relative to that of the mean
		check("mean", got.Mean, got.SD)
		check("sd", got.SD, got.SD)
		check("low", got.QLow, tail*got.SD)
		check("high", got.QHigh, tail*got.SD)
		if want["probability"] != "NA" {
			p := (got.Probability + number(want["probability"])) / 2
			check("probability", got.Probability, math.Sqrt(p*(1-p)))
		}
	}
	t.Logf("largest difference: %.1f Monte Carlo standard errors", worst)
}
