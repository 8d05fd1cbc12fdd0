package laplace

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/blockmap"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// checkThreads requires the same map, modes, refusal and count of gradients from any number of threads.
func checkThreads(t *testing.T, o transportmap.Options, fit func(transportmap.Options) (*transportmap.Result, *store.ModeSearch, error)) {
	t.Helper()
	var want []any
	for _, o.Threads = range []int{1, 2, 7} {
		r, modes, err := fit(o)
		got := []any{r, modes, err}
		if err == nil {
			got, r.Map = append(got, testmodels.Must(r.Map.Encode())), nil
		} else if !errors.As(err, new(*transportmap.Refusal)) {
			t.Fatal(err)
		}
		if want == nil {
			want = got
		} else if !reflect.DeepEqual(got, want) {
			t.Errorf("budget %d, %d threads: got %+v, %+v, %v\nwant %+v, %+v, %v", o.Budget, o.Threads, r, modes, err, want[0], want[1], want[2])
		}
	}
}

func TestThreadsChangeNoFit(t *testing.T) {
	for name, problem := range map[string]func() (*bundle.Reduced, *structure.Structure){
		"funnel": testmodels.Funnel,
		"many modes": func() (*bundle.Reduced, *structure.Structure) {
			return testmodels.RunOf(func(c *model.Context) {
				for i := range 3 {
					c.Factor(fmt.Sprint("modes", i), testmodels.TwoNormals(c.Sample(fmt.Sprint("theta", i), dist.Normal(0, 3)), 0.3))
				}
				c.Plate("i", 3).Sample("x", dist.StudentT(9, 0, 1))
			}), testmodels.FirstGlobal(3, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run, s := problem()
			for o := options(run, 1); o.Budget < 4000; o.Budget = 3*o.Budget/2 + 77 {
				checkThreads(t, o, func(o transportmap.Options) (*transportmap.Result, *store.ModeSearch, error) {
					return Fit(t.Context(), run, s, o)
				})
			}
		})
	}
	t.Run("spectral", func(t *testing.T) {
		run, s := testmodels.ManyFactors(func(c *model.Context) tensor.Value { return c.Sample("mu", dist.Normal(0, 2)) })
		checkThreads(t, options(run, 1), func(o transportmap.Options) (*transportmap.Result, *store.ModeSearch, error) {
			return Fit(t.Context(), run, s, o)
		})
	})
	for _, name := range []string{"correlated slopes", "lognormal"} {
		t.Run(name, func(t *testing.T) {
			run := blockmap.blockCases[name].run()
			checkThreads(t, options(run, 1), func(o transportmap.Options) (*transportmap.Result, *store.ModeSearch, error) {
				return testmodels.Must(blockmap.Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), o)), nil, nil
			})
		})
	}
}

// TestParallelChargesUsedIterations breaks out of loops whose later iterations have already run.
func TestParallelChargesUsedIterations(t *testing.T) {
	run, s := testmodels.Funnel()
	p := marginal.NewProblem(open(t, run, s), &run.Manifest, s)
	p.AddThreads(3)
	for _, n := range []int{0, 1, 2, 50} {
		before := p.Count
		for i, d := range marginal.Parallel(p, n, func(p *marginal.Problem, _ int) *marginal.Density {
			p.At([]float64{0, 0}, p.Z)
			return p.Density
		}) {
			if n > 1 && d == p.Density {
				t.Errorf("iteration %d of %d did not run ahead", i, n)
			}
			if i == 4 {
				break
			}
		}
		if got := p.Count - before; got != min(n, 5) || p.Err != nil {
			t.Errorf("%d iterations: %d gradients: %v", n, got, p.Err)
		}
	}
}

// TestParallelStopsAtBudget ends the budget at each gradient of a loop. Exactly those before it must succeed.
func TestParallelStopsAtBudget(t *testing.T) {
	const iterations, each = 5, 3
	run, s := testmodels.Funnel()
	p := marginal.NewProblem(open(t, run, s), &run.Manifest, s)
	p.AddThreads(2)
	for budget := range iterations*each + 1 {
		p.Count, p.Budget, p.Err = 0, budget, nil
		succeeded := 0
		for _, n := range marginal.Parallel(p, iterations, func(p *marginal.Problem, _ int) (n int) {
			for range each {
				if numeric.IsFinite(p.At([]float64{0, 0}, p.Z).Value) {
					n++
				}
			}
			return n
		}) {
			succeeded += n
		}
		if succeeded != budget || p.Count != budget || errors.Is(p.Err, marginal.ErrTooLong) != (budget < iterations*each) {
			t.Errorf("budget %d: %d of %d gradients succeeded: %v", budget, succeeded, p.Count, p.Err)
		}
	}
}
