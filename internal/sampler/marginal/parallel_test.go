package marginal_test

import (
	"errors"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
)

// TestParallelChargesUsedIterations breaks out of loops whose later iterations have already run.
func TestParallelChargesUsedIterations(t *testing.T) {
	run, s := testmodels.Funnel()
	p := testmodels.Problem(t, run, s)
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
	p := testmodels.Problem(t, run, s)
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
