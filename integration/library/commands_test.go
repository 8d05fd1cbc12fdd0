package library

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
)

const formula = "log(sales) ~ date + (1 | shop)"

// command runs a command line, and returns its standard output.
func command(t *testing.T, line string, more ...string) string {
	t.Helper()
	program := cli.Drey(cli.Daemons{}, nil)
	program.Languages = languages.All()
	var out, notes bytes.Buffer
	if program.Run(t.Context(), append(strings.Fields(line), more...), cli.Streams{Out: &out, Err: &notes}) != cli.ExitDone {
		t.Fatalf("drey %s: %s", line, &notes)
	}
	return out.String()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func read(path string) string { return string(must(os.ReadFile(path))) }

func written(write func(io.Writer) error) string {
	var b strings.Builder
	return must(&b, write(&b)).String()
}

func sameText(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want || got == "" {
		t.Errorf("%s: the library has\n%.1500s\nand the command\n%.1500s", what, got, want)
	}
}

// TestSameAsCommands compares a run of the command line with the same draws in memory, and opened from its directory.
func TestSameAsCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := "date,shop,sales\n"
	for i := range 36 {
		rows += fmt.Sprintf("2026-03-%02d,%c,%.2f\n", 1+i/3, 'a'+i%3, float64(10+i/3+5*(i%3))+math.Sin(float64(i*i)))
	}
	if err := os.WriteFile("shops.csv", []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	command(t, "run --data shops.csv --chains 2 --warmup 80 --draws 40 --seed 1 --quiet --out run", formula)
	opened := must(drey.Open("run"))
	defer opened.Close()
	data := must(drey.ReadData("shops.csv"))
	posteriors := []*drey.Posterior{
		opened, must(drey.Formula(t.Context(), formula, data, drey.Chains(2), drey.Warmup(80), drey.Draws(40), drey.Seed(1))),
	}
	// The order matters: the commands of later steps add predictions to the directory.
	for _, step := range []struct {
		name    string
		compare func(*testing.T, []*drey.Posterior)
	}{
		{"effects", compareEffects}, {"estimates", compareEstimates},
		{"predictions", comparePredictions}, {"export", compareExports}, {"report", compareReports},
	} {
		t.Run(step.name, func(t *testing.T) { step.compare(t, posteriors) })
	}
}

func compareEffects(t *testing.T, posteriors []*drey.Posterior) {
	const line = "effects run --of date --by shop --prob 0.8"
	object, text := command(t, line+" --json --to effects.svg"), command(t, line+" --to effects.csv")
	for _, p := range posteriors {
		e := must(p.Effects(t.Context(), "date", drey.EffectOptions{By: "shop", Prob: 0.8}))
		sameText(t, "JSON", string(must(json.Marshal(e)))+"\n", object)
		sameText(t, "text", e.String(), text)
		sameText(t, "CSV", written(e.WriteCSV), read("effects.csv"))
		sameText(t, "plot", written(e.Plot().WriteSVG), read("effects.svg"))
		c := e.Slopes[2].Change
		if want := fmt.Sprintf(`"by":"c","step":1,"change":{"mean":%v,"low":%v,"high":%v}`, c.Mean, c.Low, c.High); !strings.Contains(object, want) {
			t.Errorf("the command does not have %s", want)
		}
	}
}

func compareEstimates(t *testing.T, posteriors []*drey.Posterior) {
	ctx, p := t.Context(), posteriors[1]
	ratios := drey.ContrastOptions{EffectOptions: drey.EffectOptions{MarginalMeans: true}, Measure: drey.Ratio}
	for line, q := range map[string]*drey.Quantities{
		"hypothesis run r_shop[c]>r_shop[a] exp(date) --prob 0.8": must(p.Hypothesis(ctx, 0.8, "r_shop[c]>r_shop[a]", "exp(date)")),
		"r2 run": must(p.R2(ctx, 0)),
		"effects run --of shop --marginal-means --measure ratio": must(p.Contrasts(ctx, "shop", ratios)),
		"effects run --of date --slope":                          must(p.Slopes(ctx, "date", drey.ContrastOptions{})),
	} {
		sameText(t, line, string(must(json.Marshal(q)))+"\n", command(t, line+" --json --to q.svg"))
		sameText(t, line, q.String(), command(t, line+" --to q.csv"))
		sameText(t, line, written(q.WriteCSV), read("q.csv"))
		sameText(t, line, written(q.Plot().WriteSVG), read("q.svg"))
	}
	command(t, "predict run --expected --population --out expected --to expected.csv")
	o := drey.PredictionOptions{Expected: true, Population: true}
	sameText(t, "table", written(must(p.PredictionTableWith(ctx, o)).WriteCSV), read("expected.csv"))
	sameText(t, "draws", written(must(must(p.PredictWith(ctx, o)).PredictionTable(ctx)).WriteCSV), read("expected.csv"))
}

func comparePredictions(t *testing.T, posteriors []*drey.Posterior) {
	ctx, plots := t.Context(), map[string]drey.PlotOptions{
		"--sort mean": {Sort: "mean"}, "--kind trace --sites sigma": {Kind: drey.TracePlot, Sites: []string{"sigma"}},
		"--kind check --x shop": {Kind: drey.CheckPlot, X: "shop"}, "--x shop --prob 0.5": {X: "shop", Prob: 0.5},
	}
	before := written(must(posteriors[0].PredictionTable(ctx)).WriteCSV) // the directory has no predictions yet
	command(t, "predict run --to own.csv")
	command(t, "predict run --ahead 3 --to ahead.csv")
	sameText(t, "table", before, read("own.csv"))
	for _, p := range posteriors {
		sameText(t, "table", written(must(p.PredictionTable(ctx)).WriteCSV), read("own.csv"))
		ahead := must(p.Forecast(ctx, 3))
		sameText(t, "forecast", written(must(ahead.PredictionTable(ctx)).WriteCSV), read("ahead.csv"))
		plot := must(ahead.Plot(ctx, drey.PlotOptions{Kind: drey.ForecastPlot}))
		sameText(t, "forecast plot", written(plot.WriteSVG), command(t, "plot run --kind forecast"))
		if !strings.Contains(written(plot.WriteSVG), ">2026-03-10<") {
			t.Error("the axis of the forecast does not have the dates of the history")
		}
		for flags, o := range plots {
			sameText(t, flags, written(must(p.Plot(ctx, o)).WriteSVG), command(t, "plot run "+flags))
		}
	}
}

func compareExports(t *testing.T, posteriors []*drey.Posterior) {
	ctx, opened, memory := t.Context(), posteriors[0], posteriors[1]
	command(t, "export run --to command.nc")
	must(0, opened.Export(ctx, "library.nc", drey.ExportOptions{}))
	if read("library.nc") != read("command.nc") {
		t.Error("the netCDF files differ")
	}
	must(0, memory.Export(ctx, "draws.csv", drey.ExportOptions{Stats: true}))
	sameText(t, "CSV", read("draws.csv"), command(t, "export run --format csv --stats"))
	want := must(opened.InferenceData(ctx))
	got := must(memory.InferenceData(ctx, must(memory.Predict(ctx)), must(memory.Forecast(ctx, 3))))
	for _, group := range strings.Fields("posterior sample_stats log_likelihood posterior_predictive predictions " +
		"observed_data constant_data predictions_constant_data") {
		if len(want[group].Variables) == 0 {
			t.Errorf("there is no group %s", group)
		}
		sameText(t, group, fmt.Sprint(got[group]), fmt.Sprint(want[group]))
	}
}

func compareReports(t *testing.T, posteriors []*drey.Posterior) {
	command(t, "report run --to command.html")
	results := func(path string) string { // what precedes and follows them names files and commands
		_, text, _ := strings.Cut(read(path), "<h2>Estimates")
		text, _, _ = strings.Cut(text, "<h2>Diagnostics")
		return text
	}
	for _, p := range posteriors {
		o := drey.ReportOptions{Include: []*drey.Posterior{must(p.Forecast(t.Context(), 3))}}
		must(0, p.Report(t.Context(), "library.html", o))
		sameText(t, "report", results("library.html"), results("command.html"))
	}
	if text := results("command.html"); !strings.Contains(text, "<h3>Forecast") || !strings.Contains(text, "<h2>Posterior predictive checks") ||
		!strings.Contains(text, "Contrasts (ratio) by shop") {
		t.Error("the report lacks the forecast, the predictive checks or the contrasts")
	}
}
