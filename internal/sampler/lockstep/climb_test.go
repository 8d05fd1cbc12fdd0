package lockstep_test

import (
	"context"
	"errors"
	"io"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// climbs ends a warmup before its first trajectories, and keeps the tasks and results of its rounds.
type climbs struct {
	*chain.Rounds
	tasks, results [][][]float64
}

func (c *climbs) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	if program, _, _ := lockstep.ProgramOf(shared); program != lockstep.Climb {
		return nil, io.EOF
	}
	results, err := c.Rounds.Run(ctx, shared, tasks)
	c.tasks, c.results = append(c.tasks, tasks), append(c.results, results)
	return results, err
}

func (w warmer) climb(t *testing.T, chains int) *climbs {
	t.Helper()
	rounds, err := w.program.NewRounds(1)
	if err != nil {
		t.Fatal(err)
	}
	defer rounds.Close()
	c := &climbs{Rounds: rounds}
	if _, _, err := w.program.WarmUp(t.Context(), chain.Ensemble{Chains: chains, Starts: []chain.Start{w.start}}, c); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return c
}

// TestClimbEndsInTypicalSet: coordinates whose scales differ by 100 end with about their variance, not at the mode, and their
// steps are about their sd.
func TestClimbEndsInTypicalSet(t *testing.T) {
	const chains = 512
	sd := []float64{0.03, 0.3, 3}
	c := target{len(sd), func(x tensor.Value) tensor.Value { return x.Div(sd).Square().Sum().Mul(-0.5) }}.compile(t, adapt.MetricWindows, 0).climb(t, chains)
	for k := range sd {
		variance, logStep := 0.0, 0.0
		for _, r := range c.results[len(c.results)-1] {
			variance, logStep = variance+math.Pow(r[1+k]/sd[k], 2)/chains, logStep+math.Log(r[1+2*len(sd)+k]/sd[k])/chains
		}
		if variance < 0.7 || variance > 1.5 || math.Abs(logStep) > math.Ln2 {
			t.Errorf("sd %v: %.2f times the variance, steps of %.2f sd", sd[k], variance, math.Exp(logStep))
		}
	}
}

// TestClimbFitsLocalsFirst: every second chain moves its local parameters towards their conditional distribution, before its
// global one leaves its initial value.
func TestClimbFitsLocalsFirst(t *testing.T) {
	const chains, locals = 16, 50
	c := compileModel(t, adapt.MetricWindows, 0, func(c *model.Context) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		c.Plate("group", locals).Sample("u", dist.Normal(mu, 0.3))
	}).climb(t, chains)
	starts, ends := c.results[0], c.tasks[len(c.tasks)-1]
	for i, start := range starts {
		const beforePoint = 2 // numbers of a task
		end := ends[i][beforePoint:]
		if fitted := end[0] > start[0]/3; end[1] != start[1] || fitted != (i%2 == 0) {
			t.Errorf("chain %d: mu went from %v to %v, and the log density from %.0f to %.0f", i, start[1], end[1], start[0], end[0])
		}
	}
}
