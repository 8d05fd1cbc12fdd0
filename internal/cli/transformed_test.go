package cli_test

import (
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type gaugings struct {
	Level tensor.Value `drey:"level,log"`
	Flow  tensor.Value `drey:"flow,log,optional"`
}

// rating has no plate. Its flows are close to LogNormal(2 log(level), 1), before and after the fit.
func rating(c *model.Context, d gaugings) {
	b := c.Sample("b", dist.Normal(2, 0.001))
	c.Deterministic("half", b.Div(2))
	c.Observe("obs", dist.Normal(c.Deterministic("mu", b.Mul(d.Level)), 1), d.Flow)
}

func TestTablesAndPlotsOfALoggedOutcome(t *testing.T) {
	w := newWorkspace(t, cli.ModelOf("rating", "", rating, nil))
	w.write("d.csv", "level,flow\n0.5,0.3\n2,4\n3,8\n")
	w.write("new.csv", "level\n1\n0.5\n")
	w.call(cli.ExitDone, "run rating --data d.csv --seed 1 --quiet --out fit")
	for _, from := range []string{"rating --prior --seed 1", "fit"} {
		w.call(cli.ExitDone, "predict "+from+" --data new.csv --hpdi --to t.csv", "one value per row: half", "mu on the model's scale")
		// The 90 % HPDI of LogNormal(0, 1) ends at 3.61, and its central interval at 5.18. With 4,000 draws the logarithms
		// of that end and of the median have standard errors below 0.03.
		for name, want := range map[string]float64{"obs_median": 0.25, "obs_hpdi_high": 0.25 * 3.61, "mu_median": math.Log(0.25)} {
			if got := w.numbers("t.csv", name)[1]; !(math.Abs(math.Log(got/want)) < 0.15) {
				t.Errorf("%s: %s is %g, want %g", from, name, got, want)
			}
		}
	}
	w.call(cli.ExitDone, "summary fit --hpdi", "median hpdi_low hpdi_high")
	w.call(cli.ExitDone, "predict fit")
	if w.call(cli.ExitDone, "plot fit --x level", ">mu</text>", ">obs</text>") == w.call(cli.ExitDone, "plot fit --x level --hpdi") {
		t.Error("--hpdi does not change the plot")
	}
}

func TestDependentRowsAreNotSubsampled(t *testing.T) {
	w := newWorkspace(t, cli.ModelOf("centred", "", func(c *model.Context, d gaugings) {
		d.Level = d.Level.Sub(d.Level.Mean())
		rating(c, d)
	}, nil))
	w.write("d.csv", "level,flow\n"+strings.Repeat("0.5,0.3\n2,4\n3,8\n", 34))
	w.call(cli.ExitDone, "run centred --data d.csv --draws 50 --seed 1 --quiet --out fit")
	w.call(cli.ExitFailed, "loo fit --subsample 100", "can't be subsampled", "all rows at once")
}

func TestPriorOfAFormulaWithoutOutcomes(t *testing.T) {
	w := newWorkspace(t, cli.ModelOf("rating", "", rating, nil))
	w.write("new.csv", "x,g\n-1,a\n0,b\n1,a\n")
	w.write("full.csv", "x,g,y\n-1,a,7\n0,b,3\n1,a,4\n")
	const predict = "predict m.formula --prior --seed 1 --draws 50 --to t.csv --data "
	const priors = "; prior Intercept ~ Normal(1, 1); prior x ~ Normal(0, 1)"
	for _, text := range []string{"log(y) ~ x; family gaussian; prior sigma ~ Exponential(1)", "y ~ x; family poisson"} {
		w.write("m.formula", text)
		w.call(cli.ExitUsage, predict+"new.csv", "no column y, to which the default priors of")
		w.write("m.formula", text+priors)
		w.call(cli.ExitDone, predict+"full.csv")
		want := w.numbers("t.csv", "y_q95")
		if out := w.call(cli.ExitDone, predict+"new.csv"); strings.Contains(out, "observed") {
			t.Errorf("%s: the summary shows placeholders:\n%s", text, out)
		}
		if got := w.numbers("t.csv", "y_q95"); !slices.Equal(got, want) {
			t.Errorf("%s: y_q95 is %v, and %v with outcomes", text, got, want)
		}
	}
	w.write("m.formula", "y ~ x"+priors)
	w.call(cli.ExitUsage, predict+"new.csv", "append the family")
}

func TestPredictionsSkipTheRowsOfAGoRun(t *testing.T) {
	w := newWorkspace(t, cli.ModelOf("rating", "", func(c *model.Context, d struct {
		Level tensor.Value `drey:"level,standardise"`
		Flow  tensor.Value `drey:"flow,log,optional"`
	}) {
		b := c.Sample("b", dist.Normal(0, 1))
		c.Deterministic("average", b.Mul(d.Level.Exp().Mean()))
		c.Observe("obs", dist.Normal(b.Mul(d.Level), 1), d.Flow)
	}, nil))
	w.write("d.csv", "level,flow\n"+strings.Repeat("0.5,0.3\n2,4\n3,8\n", 22_000))
	w.write("new.csv", "level\n1\n0.5\n")
	w.call(cli.ExitDone, "run rating --data d.csv --chains 1 --draws 50 --seed 1 --quiet --out fit")
	var means [][]float64
	for _, file := range []string{store.SurveyFile, store.DataFile} { // either one is enough
		w.must(os.Rename("fit/"+file, "aside"))
		w.call(cli.ExitDone, "predict fit --data new.csv --to t.csv")
		means = append(means, w.numbers("t.csv", "obs_mean"))
		w.must(os.Rename("aside", "fit/"+file))
	}
	if !slices.Equal(means[0], means[1]) {
		t.Errorf("the predictions are %v with the rows, and %v with their survey", means[0], means[1])
	}
}
