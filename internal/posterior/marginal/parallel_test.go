package marginal_test

import (
	"cmp"
	"errors"
	"fmt"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// TestParallelChargesUsedIterations breaks out of loops whose later iterations have already run.
func TestParallelChargesUsedIterations(t *testing.T) {
	run, s := testmodels.Funnel()
	p := testmodels.Problem(t, run, s)
	for _, n := range []int{0, 1, 2, 50} {
		p.AddThreads(3) // a new pool does not know that the loop is brief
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

// TestParallelNested compares three levels of loops, with limits and early ends, with one thread's, for every budget.
func TestParallelNested(t *testing.T) {
	var tree func(p *marginal.Problem, depth int, at float64) string
	tree = func(p *marginal.Problem, depth int, at float64) string {
		out := fmt.Sprint(p.At([]float64{at, 0}, p.Z).Value)
		branch := func(p *marginal.Problem, i int) string { return tree(p, depth-1, at/2+float64(i)) }
		switch depth {
		case 3:
			out += fmt.Sprint(marginal.CollectUntil(p, 6, 25, branch))
		case 2:
			out += fmt.Sprint(marginal.Both(p,
				func(p *marginal.Problem) error { return p.Limited(2+int(at), func() { branch(p, 0) }) },
				func(p *marginal.Problem) string { return branch(p, 1) }))
		case 1:
			out += fmt.Sprint(marginal.Collect(p, 3, branch))
		}
		return out
	}
	run, s := testmodels.Funnel()
	p := testmodels.Problem(t, run, s)
	for budget := range 40 {
		var want string
		for _, threads := range []int{1, 2, 5, 40} {
			p.AddThreads(threads)
			p.Count, p.Budget, p.Err = 0, budget, nil
			got := tree(p, 3, 0)
			got += fmt.Sprint(p.Count, p.Err)
			if want = cmp.Or(want, got); got != want {
				t.Fatalf("budget %d, %d threads:\n%s, want\n%s", budget, threads, got, want)
			}
		}
	}
	if want := 1 + 7 + 8 + 9 + 9; p.Count != want || p.Err != nil {
		t.Errorf("with enough budget: %d gradients, want %d: %v", p.Count, want, p.Err)
	}
}

// TestParallelStopsAtBudget ends the budget at each gradient of a loop. Exactly those before it must succeed.
func TestParallelStopsAtBudget(t *testing.T) {
	const iterations, each = 5, 3
	run, s := testmodels.Funnel()
	p := testmodels.Problem(t, run, s)
	for budget := range iterations*each + 1 {
		p.AddThreads(2)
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
