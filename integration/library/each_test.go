package library

import (
	"context"
	"encoding/csv"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
)

const normalMeanStan = `
data { int N; vector[N] y; }
parameters { real mu; }
model {
  mu ~ normal(0, 1);
  y ~ normal(mu, 1);
}`

// A Stan run that is reopened from its directory has its model, and the sensitivities that it had.
func TestStanReopened(t *testing.T) {
	dir := t.TempDir() + "/run"
	data := drey.Data{"N": 3, "y": []float64{8, 7, 9}}
	post, err := drey.Stan(t.Context(), normalMeanStan, data, drey.Seed(testseed.Shift(1)), drey.Draws(200), drey.Out(dir))
	if err != nil {
		t.Fatal(err)
	}
	defer post.Close()
	reopened, err := drey.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer reopened.Close()
	var tables [2]string
	for i, p := range []*drey.Posterior{post, reopened} {
		s, err := p.Sensitivity(t.Context(), "mu")
		if err != nil {
			t.Fatal(err)
		}
		tables[i] = s.String()
	}
	if tables[0] != tables[1] || !strings.Contains(tables[0], "may disagree") {
		t.Errorf("sampled:\n%s\nreopened:\n%s", tables[0], tables[1])
	}
	if _, err := drey.Stan(t.Context(), "parameters { real mu }", nil); err == nil {
		t.Error("a program with a syntax error was sampled")
	}
}

// The shift of a conflict is known in this model: Cov(mu, -mu²/2) / sd = -mean × sd. The data sets share a compiled
// prior, and one of them is invalid.
func TestEachPriorChecks(t *testing.T) {
	sets := map[string]drey.Data{"invalid": {"N": 3}}
	for name, y := range map[string]float64{"low": -8, "near": 0.4, "high": 12} {
		sets[name] = drey.Data{"N": 3, "y": []float64{y - 1, y, y + 1}}
	}
	each, err := drey.StanEach(t.Context(), normalMeanStan, sets, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	shifts := map[string]float64{"low": 3, "high": -4.5}
	for _, fit := range each.Fits {
		if (fit.Err != nil) != (fit.Name == "invalid") {
			t.Fatalf("%s: %v", fit.Name, fit.Err)
		} else if fit.Err != nil {
			continue
		}
		check, shift := fit.Summary.PriorCheck, 0.0
		for _, c := range check.Conflicts {
			shift = float64(c.Shift)
		}
		// The estimate is proportional to the sd of 1,000 draws, whose relative error is below 3 %.
		if want := shifts[fit.Name]; !check.Checked || math.Abs(shift-want) > 0.12*math.Abs(want) {
			t.Errorf("%s: %+v, want a shift of %v", fit.Name, check, want)
		}
	}
	var text strings.Builder
	if err := each.WriteCSV(&text); err != nil {
		t.Fatal(err)
	}
	table, err := csv.NewReader(strings.NewReader(text.String())).ReadAll() // fails unless all rows are equally wide
	if err != nil {
		t.Fatal(err)
	}
	var cells []string
	for _, row := range table[1:] {
		cells = append(cells, row[slices.Index(table[0], "prior_data_conflict")])
	}
	if want := []string{"mu", "", "mu", "none"}; !slices.Equal(cells, want) {
		t.Errorf("prior_data_conflict is %q, want %q", cells, want)
	}
}

// The data sets share a compiled prior, but each must be checked with its own scale. With the prior's sd s, the shift is
// Cov(mu, -mu²/2s²) / sd = -mean × sd / s².
func TestEachPriorChecksWithOwnScales(t *testing.T) {
	const program = `data { real s; real y; } parameters { real mu; } model { mu ~ normal(0, s); y ~ normal(mu, 1); }`
	scales, sets := map[string]float64{"a": 0.3, "b": 0.7, "c": 3}, map[string]drey.Data{}
	for name, s := range scales {
		sets[name] = drey.Data{"s": s, "y": 20.0}
	}
	each, err := drey.StanEach(t.Context(), program, sets, drey.Seed(testseed.Shift(1)))
	if err != nil {
		t.Fatal(err)
	}
	for _, fit := range each.Fits {
		if fit.Err != nil {
			t.Fatal(fit.Err)
		}
		s := scales[fit.Name]
		variance := s * s / (1 + s*s)
		want, got := -20*variance*math.Sqrt(variance)/(s*s), fit.Summary.PriorCheck
		if len(got.Conflicts) != 1 || math.Abs(float64(got.Conflicts[0].Shift)/want-1) > 0.12 {
			t.Errorf("prior sd %v: %+v, want a shift of %v", s, got, want)
		}
	}
}

func TestEachRefusals(t *testing.T) {
	sets := map[string]drey.Data{"a": {"y": []float64{1, 2, 4}}}
	if _, err := drey.FormulaEach(t.Context(), "y ~ 1", sets, drey.Out(t.TempDir())); err == nil {
		t.Error("the option Out was accepted")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	each, err := drey.FormulaEach(ctx, "y ~ 1", sets)
	if !errors.Is(err, context.Canceled) || each == nil || each.Fits[0] != (drey.DataSetFit{Name: "a"}) {
		t.Errorf("a cancelled context: %+v, %v", each, err)
	}
}
