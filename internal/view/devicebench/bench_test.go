package devicebench

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/execute/engines/probe"
	"github.com/drey-sampler/drey/pkg/diag"
)

// normal summarises 4 chains of 1,000 normal draws. Each chain's mean is drift above the one before.
func normal(seed uint64, mean, sd, drift float64) []diag.Summary {
	random, x := rand.New(rand.NewPCG(seed, 0)), make([][]float64, 4)
	for i := range 4000 {
		x[i%4] = append(x[i%4], mean+drift*float64(i%4)+sd*random.NormFloat64())
	}
	return []diag.Summary{diag.Summarise(x, 0.9)}
}

func TestCheck(t *testing.T) {
	for name, c := range map[string]struct {
		draws []diag.Summary
		says  string
	}{
		"correct":      {normal(2, 0, 1, 0), "| agree |"},
		"shifted":      {normal(2, 0.2, 1, 0), "differs from wasm's"},
		"too narrow":   {normal(2, 0, 0.85, 0), "differs from wasm's"},
		"not mixed":    {normal(2, -1.5, 1, 1), "not converged"},
		"not a number": {normal(2, math.NaN(), 1, 0), "FAILED"},
	} {
		r := Result{Model: "normal", Engine: "xla:cuda", LeapfrogRate: 1}
		if err := r.check(c.draws, normal(1, 0, 1, 0)); err != nil {
			r.Problem = err.Error()
		}
		if text := Markdown([]Result{r}); !strings.Contains(text, c.says) || (Err([]Result{r}) == nil) != (name == "correct") {
			t.Errorf("%s: want %q in\n%s", name, c.says, text)
		}
	}
}

func TestTargets(t *testing.T) {
	cpu, gpus := probe.Report{Name: "xla:cpu", Works: true}, probe.Report{Name: "xla:cuda", Works: true, Devices: []string{"A100", "A100"}}
	if got := targetsOf([]probe.Report{cpu, gpus, {Name: "xla:tpu"}}); len(got) != 1 || got[0] != (target{"xla:cuda", 2 * deviceChains, xlaDraws}) {
		t.Errorf("with two GPUs: %v", got)
	}
	if _, err := Run(t.Context(), []probe.Report{{Name: "wasm", Works: true}, {Name: "xla:cpu"}}, nil); !errors.Is(err, ErrNoXLA) {
		t.Errorf("without XLA: %v", err)
	}
}

// TestRunOnXLA compares XLA with wasm on both models.
func TestRunOnXLA(t *testing.T) {
	require.SlowXLA(t)
	results, err := Run(t.Context(), []probe.Report{probe.Platform(require.Platform())}, func(string, string) {})
	if err != nil || len(results) != 4 || Err(results) != nil {
		t.Fatalf("%v\n%s", err, Markdown(results))
	}
	for _, r := range results {
		if !(r.LeapfrogRate > 0 && r.ESSRate > 0) || (r.LargestDifference == 0) != (r.Engine == "wasm") {
			t.Errorf("%+v", r)
		}
	}
}
