package check

// This file counts the steps of solvers, and the iterations of other loops of unknown length.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Solver is the work of one kind of solver at one place, in one evaluation of the log density.
type Solver struct {
	Label string `json:"place"`
	Name  string `json:"name,omitempty"` // of an ODE solver; empty for other loops, and in exported programs
	// Steps are the accepted steps of all Solves. Without a name they are iterations, which vectorised solves share.
	Steps  int64 `json:"steps"`
	Solves int64 `json:"solves,omitempty"`
}

// String returns a one-line description.
func (s Solver) String() string {
	if s.Name == "" {
		return fmt.Sprintf("%s: a solver or loop takes %s", s.Label, phrase.Count(int(s.Steps), "iteration"))
	}
	return fmt.Sprintf("%s: %s takes %s in %s", s.Label, s.Name, phrase.Count(int(s.Steps), "step"), phrase.Count(int(s.Solves), "solve"))
}

// stanPrefix precedes the name of Stan's function in that of a solver's call.
const stanPrefix = "ode.Stan."

// findSolvers returns the solvers that depend on the position, and for the body of each loop or call the index of its solver.
func findSolvers(a *meter.Attribution, c *partition) (solvers []Solver, bodies map[*tensor.Region]int) {
	bodies = map[*tensor.Region]int{}
	visit := func(n *tensor.Node) bool {
		isODE := meter.IsODESolver(n)
		if !isODE && !hasUnknownLength(n) {
			return true
		}
		s := Solver{Label: strings.Join(a.Origins(n), " and "), Name: strings.TrimPrefix(n.Attr.Name, stanPrefix)}
		if s.Label == "" { // the compiler has added this loop
			return true
		}
		if !slices.Contains(solvers, s) {
			solvers = append(solvers, s)
		}
		bodies[n.Regions[len(n.Regions)-1]] = slices.Index(solvers, s)
		return !isODE
	}
	for _, n := range a.Density.Body.Nodes {
		if c.owner[n] != nil {
			meter.Walk(n, visit)
		}
	}
	return solvers, bodies
}

// hasUnknownLength reports whether an instruction is such a loop. Exported programs have a While for each scan too.
func hasUnknownLength(n *tensor.Node) bool {
	if n.Op != tensor.OpWhile {
		return false
	}
	bound := cost.BoundOf(n)
	return !bound.Counted || bound.Limit == 0
}

// countSteps returns the solvers with their counts at the initial point.
func (k *checker) countSteps(a *meter.Attribution, c *partition) ([]Solver, error) {
	solvers, bodies := findSolvers(a, c)
	if solvers == nil {
		return nil, nil
	}
	n := len(solvers)
	m := meter.Meter{Count: func(r *tensor.Region, results, counters []tensor.Value) {
		steps, solves := counters[:n], counters[n:]
		switch i, counted := bodies[r]; {
		case !counted:
		case solvers[i].Name == "":
			steps[i] = steps[i].Add(1)
		default: // a vectorised call has an element for each solve, and 0 for padding
			taken := results[meter.StepsResult].Convert(tensor.F64)
			steps[i] = steps[i].Add(taken.Sum())
			solves[i] = solves[i].Add(taken.Min(1).Sum())
		}
	}}
	f, err := tensor.Trace("steps", a.Density.Float, a.Density.In, func(in []tensor.Value) []tensor.Value {
		_, counters := m.Apply(a.Density, in, 2*n)
		return counters
	})
	if err != nil {
		return nil, err
	}
	counts, err := k.evaluate(simplify.Exact(f))
	if err != nil {
		return nil, err
	}
	for i := range solvers {
		solvers[i].Steps = int64(counts[i].Float64s()[0])
		solvers[i].Solves = int64(counts[n+i].Float64s()[0])
	}
	return solvers, nil
}
