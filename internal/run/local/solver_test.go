package local_test

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSolverThatGivesUpOnTheWay has a rate whose posterior extends to where the solver exceeds its step limit, while
// chains start below that.
func TestSolverThatGivesUpOnTheWay(t *testing.T) {
	for what, method := range map[string]ode.Method{"ode.DormandPrince gives up": ode.DormandPrince{MaxSteps: 60}, "": ode.Rosenbrock{}} {
		m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d struct{}) {
			k := c.Sample("k", dist.Normal(4, 1)).Exp()
			y := ode.Solve(func(t, y tensor.Value) tensor.Value { return t.Cos().Sub(y).Mul(k) }, []float64{0}, 0, []float64{5}, method)
			c.Factor("end", y.Sum().Mul(0.01))
		}, model.Data{})}
		cfg, notices := localtest.Short(1), []string(nil)
		cfg.Notice = func(line string) { notices = append(notices, line) }
		r, err := local.Run(context.Background(), cfg, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Draws.Close()
		if all := strings.Join(notices, "\n"); what == "" && all != "" || !strings.Contains(all, what) {
			t.Errorf("notices %q, want %q", notices, what)
		}
	}
}
