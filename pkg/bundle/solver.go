package bundle

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Names of the solver calls that package ode emits. Their results are the solution at each time, followed by what the
// backward pass needs: ring buffers of the steps' times, lengths, initial states and end times, and the step count.
const (
	dormandPrince = "ode.DormandPrince"
	rosenbrock    = "ode.Rosenbrock"
)

// Solver outcomes.
const (
	reachedAll = iota
	tooManySteps
	unbounded // the solution blew up: see growth
)

// growth is the factor by which a solution's last values must exceed max(its initial values, 1) to indicate a pole. A
// stiff equation stops at values of ordinary size.
const growth = 1e6

// WatchSolvers returns a program with f's parameters that reports the outcome of each ODE solve in f. It returns nil if
// f has no solves outside loops. SolverGaveUp interprets its results.
func WatchSolvers(f *tensor.Func) (*tensor.Func, error) {
	solves := func(n *tensor.Node) bool {
		return n.Op == tensor.OpCall && (n.Attr.Name == dormandPrince || n.Attr.Name == rosenbrock) && slices.Contains(f.Body.Nodes, n)
	}
	if !slices.ContainsFunc(f.Body.Nodes, solves) {
		return nil, nil
	}
	var names []string
	w, err := tensor.Trace(f.Name+".solvers", f.Float, f.In, func(args []tensor.Value) []tensor.Value {
		var ends []tensor.Value
		f.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			if !solves(n) {
				return nil, false
			}
			out := tensor.CopyRegion(n.Regions[0], tensor.Env{}, in, nil)
			names, ends = append(names, n.Attr.Name), append(ends, ended(in, out))
			return out, true
		}, args...)
		return ends
	})
	if err != nil {
		return nil, err
	}
	for i := range w.Out {
		w.Out[i].Name = names[i]
	}
	return w, nil
}

// ended returns the outcome of a solve, given its arguments and results. Non-finite arguments do not count as a solver
// failure.
func ended(in, out []tensor.Value) tensor.Value {
	finite := tensor.Lift(true)
	for _, v := range in {
		if v.DType().IsFloat() {
			finite = finite.And(v.IsFinite().All())
		}
	}
	solution, before, taken := out[0], out[3], out[5]
	last := before.Row(taken.Sub(1).Max(0).Rem(before.Dim(0))).Abs().MaxOver()
	grows := last.Gt(in[0].Abs().MaxOver().Max(1.0).Mul(growth))
	gaveUp := finite.And(solution.IsFinite().All().Not())
	return tensor.Select(gaveUp, tensor.Select(grows, unbounded, tooManySteps), reachedAll)
}

// SolverGaveUp says which solver failed, why and what to do, given a program from WatchSolvers and its results. It
// returns "" if none failed.
func SolverGaveUp(w *tensor.Func, results []*tensor.Array) string {
	for i, r := range results {
		switch name := w.Out[i].Name; {
		case r.Bits[0] == unbounded:
			return fmt.Sprintf("%s gives up, for the solution of the equation grows without bounds: priors that keep its rates smaller leave such parameters out", name)
		case r.Bits[0] == tooManySteps && name == dormandPrince:
			return name + " gives up, for it needs more steps than it may take, as where the equation is stiff: solve it with ode.Rosenbrock{}, the last argument of ode.Solve"
		case r.Bits[0] == tooManySteps:
			return name + " gives up, for it needs more steps than it may take: give it more, as in ode.Rosenbrock{MaxSteps: 10000}, or a larger RelTol"
		}
	}
	return ""
}
