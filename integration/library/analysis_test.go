package library

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
)

// TestAnalysesOfGoModel: a hand-written model has tables, checks and groups too, and bad requests are errors.
func TestAnalysesOfGoModel(t *testing.T) {
	ctx, post, dir := t.Context(), sample(t), t.TempDir()
	replicated, err := post.Predict(ctx)
	if err != nil {
		t.Fatal(err)
	}
	prior, err := drey.PriorPredictive(ctx, EightSchools, drey.Data{"y": []float64{1, 2}, "sigma": []float64{3, 4}}, drey.Draws(20), drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	table, err := post.PredictionTable(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := table.Column("obs_mean").Values[3], replicated.Summary().Parameter("obs[3]").Mean; got != want {
		t.Errorf("the table has the mean %v, and the draws %v", got, want)
	}
	for _, p := range []*drey.Posterior{post, replicated, prior} {
		if plot, err := p.Plot(ctx, drey.PlotOptions{Kind: drey.CheckPlot}); err != nil || !strings.Contains(plot.String(), "obs") {
			t.Errorf("a check: %v, %v", plot, err)
		}
	}
	groups, err := post.InferenceData(ctx, replicated, prior)
	if err != nil {
		t.Fatal(err)
	}
	for group, p := range map[string]*drey.Posterior{"posterior_predictive": replicated, "prior_predictive": prior} {
		obs := groups[group].Variables["obs"]
		if !slices.Equal(obs.Dims, []string{"chain", "draw", "school"}) || obs.Values[1] != p.Draws("obs").At(0, 0, 1) {
			t.Errorf("%s has the dimensions %v, or other draws", group, obs.Dims)
		}
	}
	errOf := func(_ any, err error) error { return err }
	for want, err := range map[string]error{
		"not fitted from a formula": errOf(post.Effects(ctx, "sigma", drey.EffectOptions{})),
		"want at least 1":           errOf(post.Forecast(ctx, 0)),
		"sigma are unknown":         errOf(post.Forecast(ctx, 1)),
		"want one of interval":      errOf(post.Plot(ctx, drey.PlotOptions{Kind: "pie"})),
		"probability 90":            errOf(post.Plot(ctx, drey.PlotOptions{Prob: 90})),
		"not predictive draws":      errOf(post.InferenceData(ctx, post)),
		"two sets of draws":         errOf(post.InferenceData(ctx, prior, prior)),
		"unknown format":            post.Export(ctx, filepath.Join(dir, "a.txt"), drey.ExportOptions{}),
		"not a posterior sample":    prior.Report(ctx, filepath.Join(dir, "a.html"), drey.ReportOptions{}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}
