package library

import (
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// kfoldData has 200 rows in 20 groups, a multilevel model of them, and brms's K-fold estimates.
const kfoldData = "../../internal/analysis/loo/testdata/kfold/"

// succeeded returns a function that returns a value, and ends the test if it comes with an error.
func succeeded[T any](v T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func multilevelFit(t testing.TB, options ...drey.Option) *drey.Posterior {
	text := succeeded(os.ReadFile(kfoldData + "model.formula"))(t)
	data := succeeded(drey.ParseData("data.csv", succeeded(os.ReadFile(kfoldData+"data.csv"))(t)))(t)
	return succeeded(drey.Formula(t.Context(), string(text), data, append(options, drey.Seed(testseed.Shift(1)))...))(t)
}

// TestKFoldOfBrms compares K-fold estimates by row and by group with those of brms::kfold on the same folds.
func TestKFoldOfBrms(t *testing.T) {
	var columns [4][]float64 // the folds by row and by group, then their estimates
	for _, line := range strings.Fields(string(succeeded(os.ReadFile(kfoldData + "brms.csv"))(t)))[1:] {
		for i, cell := range strings.Split(line, ",") {
			columns[i] = append(columns[i], succeeded(strconv.ParseFloat(cell, 64))(t))
		}
	}
	post := multilevelFit(t)
	// The likelihood of a held-out row has a coefficient of variation of about 0.4 over the draws, and 0.9 if its group
	// is new. Both programs have an ESS of 2,000 or more.
	for i, variation := range []float64{0.4, 0.9} {
		got := succeeded(post.KFold(t.Context(), drey.KFoldOptions{By: "fold", Values: columns[i]}))(t)
		var total, squares float64
		for k, want := range columns[2+i] {
			total, squares = total+want, squares+math.Pow(got.Observations[k].ELPD-want, 2)
		}
		mcse, rms := variation*math.Sqrt(2.0/2000), math.Sqrt(squares/200)
		t.Logf("elpd_kfold %.2f, brms %.2f, pointwise RMS difference %.4f", got.ELPD, total, rms)
		if rms > 2*mcse || math.Abs(got.ELPD-total) > 4*mcse*math.Sqrt(200) || got.UnconvergedRefits > 0 {
			t.Errorf("the Monte Carlo error of a row is %.4f:\n%s", mcse, got)
		}
	}
}

type measurements struct {
	Y tensor.Value `drey:"y"`
}

// normalMean has a posterior predictive distribution in closed form: see exactELPD.
func normalMean(c *model.Context, d measurements) {
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Normal(c.Sample("mu", dist.Normal(0, 2)), 1), d.Y)
}

const normalMeanInStan = `data { int N; vector[N] y; } parameters { real mu; } model { mu ~ normal(0, 2); y ~ normal(mu, 1); }`

// exactELPD returns the log density of y[i] under normalMean given the kept rows, and the Monte Carlo error of its
// estimate from independent draws.
func exactELPD(y []float64, i int, kept func(k int) bool, draws float64) (elpd, mcse float64) {
	precision, sum := 0.25, 0.0
	for k := range y {
		if kept(k) {
			precision, sum = precision+1, sum+y[k]
		}
	}
	density := func(variance float64) float64 {
		return math.Exp(-math.Pow(y[i]-sum/precision, 2)/(2*variance)) / math.Sqrt(2*math.Pi*variance)
	}
	mean, meanSquare := density(1+1/precision), density(0.5+1/precision)/(2*math.Sqrt(math.Pi))
	return math.Log(mean), math.Sqrt((meanSquare/(mean*mean) - 1) / draws)
}

// checkELPD compares the estimates for the rows from first on with the exact ones.
func checkELPD(t *testing.T, got *drey.LOO, y []float64, first int, kept func(i, k int) bool) {
	t.Helper()
	if len(got.Observations) != len(y)-first {
		t.Fatalf("%d observations, want %d", len(got.Observations), len(y)-first)
	}
	for i := first; i < len(y); i++ {
		const ess = 1000 // of 4,000 draws
		want, mcse := exactELPD(y, i, func(k int) bool { return kept(i, k) }, ess)
		if o := got.Observations[i-first]; !(math.Abs(o.ELPD-want) < 4*mcse) {
			t.Errorf("%s: %.3f, want %.3f ± %.3f", o.Name, o.ELPD, want, mcse)
		}
	}
}

// TestRefitsAreExact compares each scheme with the closed form, for each way in which a model states its likelihood.
func TestRefitsAreExact(t *testing.T) {
	ctx, y, group := t.Context(), []float64{1.2, -0.3, 2.1, 0.8, 1.9, 2.6}, []float64{7, 7, 3, 5, 3, 5}
	stan := func(more string) *drey.Posterior {
		return succeeded(drey.Stan(ctx, normalMeanInStan+more, drey.Data{"N": len(y), "y": y}, drey.Seed(testseed.Shift(1))))(t)
	}
	for name, post := range map[string]*drey.Posterior{
		"Go":      succeeded(drey.Sample(ctx, normalMean, drey.Data{"y": y}, drey.Seed(testseed.Shift(1))))(t),
		"Stan":    stan(""),
		"log_lik": stan(`generated quantities { vector[N] log_lik; for (i in 1:N) log_lik[i] = normal_lpdf(y[i] | mu, 1); }`),
	} {
		t.Run(name, func(t *testing.T) {
			run := func(o drey.KFoldOptions) *drey.LOO { return succeeded(post.KFold(ctx, o))(t) }
			checkELPD(t, run(drey.KFoldOptions{}), y, 0, func(i, k int) bool { return k != i })
			checkELPD(t, run(drey.KFoldOptions{By: "g", Values: group}), y, 0, func(i, k int) bool { return group[k] != group[i] })
			checkELPD(t, run(drey.KFoldOptions{Time: "row", Initial: 2, Folds: 2}), y, 2, func(i, k int) bool { return k < i/2*2 })
		})
	}
}

type spectrum struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// TestRefitsFindTheModes fits one line to a spectrum with two, and compares K-fold with quadrature. Dispersed chains stay at
// the weaker line, or at none. The fold with the top of the stronger line moves the mass to the weaker one.
func TestRefitsFindTheModes(t *testing.T) {
	const width, noise = 0.3, 0.5
	line := func(x, peak float64) float64 { return math.Exp(-math.Pow((x-peak)/width, 2) / 2) }
	var x, y, fold []float64
	for i := range 81 {
		at := -2 + float64(i)/20
		x, y = append(x, at), append(y, 3*line(at, -1)+2*line(at, 1))
		if math.Abs(at+1) < 1.1*width {
			fold = append(fold, 2)
		} else {
			fold = append(fold, float64(i%2))
		}
	}
	post := succeeded(drey.Sample(t.Context(), func(c *model.Context, d spectrum) {
		z := d.X.Sub(c.Sample("peak", dist.Normal(0, 1))).Div(width)
		c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Normal(z.Mul(z).Mul(-0.5).Exp().Mul(3), noise), d.Y)
	}, drey.Data{"x": x, "y": y}, drey.Name("spectrum"), drey.Seed(testseed.Shift(1))))(t)
	got := succeeded(post.KFold(t.Context(), drey.KFoldOptions{By: "fold", Values: fold}))(t)
	if got.UnconvergedRefits > 0 {
		t.Error(got)
	}
	likelihood := func(i int, peak float64) float64 {
		return math.Exp(-math.Pow((y[i]-3*line(x[i], peak))/noise, 2)/2) / (noise * math.Sqrt(2*math.Pi))
	}
	for i := range y {
		var mass, sum, squares float64
		for peak := -3.0; peak < 3; peak += 0.005 {
			weight := math.Exp(-peak * peak / 2)
			for k := range y {
				if fold[k] != fold[i] {
					weight *= likelihood(k, peak)
				}
			}
			own := likelihood(i, peak)
			mass += weight
			sum += weight * own
			squares += weight * own * own
		}
		const ess = 400 // that of a run that has converged
		want, mcse := math.Log(sum/mass), math.Sqrt(max(0, squares*mass/(sum*sum)-1)/ess)
		if o := got.Observations[i]; !(math.Abs(o.ELPD-want) < 4*mcse+1e-6) {
			t.Errorf("%s: %.3f, want %.3f ± %.3f", o.Name, o.ELPD, want, mcse)
		}
	}
}

// TestLeaveFutureOutOfSeries splits one observed series into steps, whose innovations follow normalMean.
func TestLeaveFutureOutOfSeries(t *testing.T) {
	innovations, y := []float64{1.2, -0.3, 2.1, 0.8, 1.9, 2.6}, []float64{0}
	for i, e := range innovations {
		y = append(y, 0.5*y[i]+e)
	}
	post := succeeded(drey.Sample(t.Context(), func(c *model.Context, d measurements) {
		c.Observe("y", dist.AR(6, c.Sample("mu", dist.Normal(0, 2)), []float64{0.5}, 1, []float64{0}), d.Y)
	}, drey.Data{"y": y[1:]}, drey.Name("series"), drey.Seed(testseed.Shift(1))))(t)
	got := succeeded(post.KFold(t.Context(), drey.KFoldOptions{Time: "row"}))(t)
	checkELPD(t, got, innovations, 3, func(i, k int) bool { return k < i })
	if _, err := post.KFold(t.Context(), drey.KFoldOptions{}); err == nil || !strings.Contains(err.Error(), "--time") {
		t.Errorf("random folds of one series: %v", err)
	}
}

// TestRefitLOO has a row that alone informs a parameter, so that importance sampling fails for it. Its Pareto k
// is 0.96, but the estimate from 4,000 draws is often below 0.7. A run must refit the row exactly if it flags it.
func TestRefitLOO(t *testing.T) {
	const seeds = 20
	for seed := range uint64(seeds) {
		if checkRefitLOO(t, testseed.Shift(1+seed)) {
			return
		}
	}
	t.Errorf("none of %d runs has a refit that corrects PSIS", seeds)
}

// checkRefitLOO checks one run, and reports whether a refit replaced a wrong estimate.
func checkRefitLOO(t *testing.T, seed uint64) bool {
	y := []float64{1.2, -0.3, 2.1, 0.8, 1.9, 5}
	post := succeeded(drey.Sample(t.Context(), func(c *model.Context, d measurements) {
		shift := c.Sample("shift", dist.Normal(0, 5)).Mul([]float64{0, 0, 0, 0, 0, 1})
		c.Plate("row", 6).Observe("y", dist.Normal(shift.Add(c.Sample("mu", dist.Normal(0, 2))), 1), d.Y)
	}, drey.Data{"y": y}, drey.Name("shifted"), drey.Seed(seed)))(t)
	psis, exact := succeeded(post.LOO(t.Context(), ""))(t), succeeded(post.RefitLOO(t.Context(), ""))(t)
	flagged := strings.Contains(psis.String(), "Posterior.RefitLOO")
	if !flagged && exact.Refits == 0 && slices.Equal(exact.Observations, psis.Observations) {
		return false
	}
	if !flagged || exact.Refits != 1 || !strings.Contains(exact.String(), "y[5]") {
		t.Fatalf("%s\n%s", psis, exact)
	}
	mean, variance := 5.7/5.25, 26+1/5.25
	want := -math.Pow(5-mean, 2)/(2*variance) - math.Log(2*math.Pi*variance)/2
	const mcse = 0.06 // a coefficient of variation of 2, and an ESS of 1,000
	if got := exact.Observations[5].ELPD; math.Abs(got-want) > 4*mcse {
		t.Errorf("seed %d: %.3f by the refit, want %.3f", seed, got, want)
	}
	change := exact.Observations[5].ELPD - psis.Observations[5].ELPD
	if !slices.Equal(exact.Observations[:5], psis.Observations[:5]) || math.Abs(exact.ELPD-psis.ELPD-change) > 1e-9 {
		t.Errorf("the other estimates changed:\n%s\n%s", psis, exact)
	}
	folds := succeeded(post.KFold(t.Context(), drey.KFoldOptions{Folds: 2}))(t)
	if _, err := drey.Compare(map[string]*drey.LOO{"a": exact, "b": folds}); err == nil {
		t.Error("LOO was compared with K-fold")
	}
	return math.Abs(psis.Observations[5].ELPD-want) > 4*mcse
}

// TestCalibrate passes a right model, and names the error that is planted in it.
func TestCalibrate(t *testing.T) {
	ctx, y, quick := t.Context(), make([]float64, 5), []drey.Option{drey.Chains(1), drey.Draws(400), drey.Seed(testseed.Shift(1))}
	stan := func(old, planted string) *drey.Posterior {
		return succeeded(drey.Stan(ctx, strings.Replace(normalMeanInStan, old, planted, 1), drey.Data{"N": 5, "y": y}, quick...))(t)
	}
	right := succeeded(drey.Sample(ctx, normalMean, drey.Data{"y": y}, quick...))(t)
	for _, c := range []struct {
		name            string
		post, generator *drey.Posterior
		problem         string
	}{
		{"Go", right, nil, ""},
		{"Stan", stan("", ""), nil, ""},
		{"too small a scale", stan("normal(mu, 1)", "normal(mu, 0.4)"), right, "too narrow"},
		{"too large a scale", stan("normal(mu, 1)", "normal(mu, 2)"), right, "too wide"}, // with a larger one, the bias towards the prior offsets the width
		{"an offset", stan("normal(mu, 1)", "normal(mu - 0.4, 1)"), right, "too high"},
	} {
		got := succeeded(c.post.Calibrate(ctx, drey.CalibrateOptions{Generator: c.generator}))(t)
		mu := got.Parameters[0]
		if got.Passed != (c.problem == "") || mu.Problem != c.problem || got.Failed > 0 || !strings.Contains(got.Verdict, c.problem) {
			t.Errorf("%s: want %q:\n%s", c.name, c.problem, got)
		}
		// The posterior variance is 1/5.25, and the prior's 4. The limits are 4 standard errors of 200 simulations.
		if c.problem == "" && (math.Abs(mu.RMSE*math.Sqrt(5.25)-1) > 0.2 || math.Abs((1-mu.Contraction)*21-1) > 0.4 ||
			math.Abs(mu.Coverage-0.9) > 0.085 || math.Abs(mu.ZScore) > 0.28) {
			t.Errorf("%s: recovery:\n%s", c.name, got)
		}
	}
}

// BenchmarkCalibrate runs 1,000 simulations of a multilevel model with 200 rows. In its CPU profile, the sampling is
// local.sample and the machine code that it calls, runtime._ExternalCode.
func BenchmarkCalibrate(b *testing.B) {
	post := multilevelFit(b)
	for b.Loop() {
		if got := succeeded(post.Calibrate(b.Context(), drey.CalibrateOptions{Simulations: 1000}))(b); !got.Passed {
			b.Error(got)
		} else {
			b.Log(got)
		}
	}
}
