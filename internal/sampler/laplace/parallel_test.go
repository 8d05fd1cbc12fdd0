package laplace

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// checkThreads requires the same map, modes, refusal and count of gradients from any number of threads.
func checkThreads(t *testing.T, o Options, fit func(Options) (*Result, *store.ModeSearch, error)) {
	t.Helper()
	var want []any
	for _, o.Threads = range []int{1, 2, 7} {
		r, modes, err := fit(o)
		got := []any{r, modes, err}
		if err == nil {
			got, r.Map = append(got, must(r.Map.Encode())), nil
		} else if !errors.As(err, new(*Refusal)) {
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
		"funnel": funnel,
		"many modes": func() (*bundle.Reduced, *structure.Structure) {
			return runOf(func(c *model.Context) {
				for i := range 3 {
					c.Factor(fmt.Sprint("modes", i), twoNormals(c.Sample(fmt.Sprint("theta", i), dist.Normal(0, 3)), 0.3))
				}
				c.Plate("i", 3).Sample("x", dist.StudentT(9, 0, 1))
			}), firstGlobal(3, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run, s := problem()
			for o := options(run, 1); o.Budget < 4000; o.Budget = 3*o.Budget/2 + 77 {
				checkThreads(t, o, func(o Options) (*Result, *store.ModeSearch, error) { return Fit(t.Context(), run, s, o) })
			}
		})
	}
	t.Run("spectral", func(t *testing.T) {
		run, s := manyFactors(func(c *model.Context) tensor.Value { return c.Sample("mu", dist.Normal(0, 2)) })
		checkThreads(t, options(run, 1), func(o Options) (*Result, *store.ModeSearch, error) { return Fit(t.Context(), run, s, o) })
	})
	for _, name := range []string{"correlated slopes", "lognormal"} {
		t.Run(name, func(t *testing.T) {
			run := blockCases[name].run()
			checkThreads(t, options(run, 1), func(o Options) (*Result, *store.ModeSearch, error) {
				return must(FitBlocks(t.Context(), run, must(structure.FindCut(run.Bundle)), o)), nil, nil
			})
		})
	}
}

// TestParallelChargesUsedIterations breaks out of loops whose later iterations have already run.
func TestParallelChargesUsedIterations(t *testing.T) {
	run, s := funnel()
	p := newProblem(open(t, run, s), &run.Manifest, s)
	p.addThreads(3)
	for _, n := range []int{0, 1, 2, 50} {
		before := p.count
		for i, d := range parallel(p, n, func(p *problem, _ int) *density {
			p.at([]float64{0, 0}, p.z)
			return p.density
		}) {
			if n > 1 && d == p.density {
				t.Errorf("iteration %d of %d did not run ahead", i, n)
			}
			if i == 4 {
				break
			}
		}
		if got := p.count - before; got != min(n, 5) || p.err != nil {
			t.Errorf("%d iterations: %d gradients: %v", n, got, p.err)
		}
	}
}

// TestParallelStopsAtBudget ends the budget at each gradient of a loop. Exactly those before it must succeed.
func TestParallelStopsAtBudget(t *testing.T) {
	const iterations, each = 5, 3
	run, s := funnel()
	p := newProblem(open(t, run, s), &run.Manifest, s)
	p.addThreads(2)
	for budget := range iterations*each + 1 {
		p.count, p.budget, p.err = 0, budget, nil
		succeeded := 0
		for _, n := range parallel(p, iterations, func(p *problem, _ int) (n int) {
			for range each {
				if finite(p.at([]float64{0, 0}, p.z).value) {
					n++
				}
			}
			return n
		}) {
			succeeded += n
		}
		if succeeded != budget || p.count != budget || errors.Is(p.err, ErrTooLong) != (budget < iterations*each) {
			t.Errorf("budget %d: %d of %d gradients succeeded: %v", budget, succeeded, p.count, p.err)
		}
	}
}
