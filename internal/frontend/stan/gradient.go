package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
)

// This file finds the loop that keeps the log density from being differentiated. Reverse mode can't pass through a loop
// of unknown length, and by the time the model is differentiated, the program's lines are no longer known.

// sumHandler is a dryRunHandler that adds up the log density.
type sumHandler struct {
	dryRunHandler
	sum tensor.Value
}

func (h *sumHandler) observe(name string, d dist.Distribution, y tensor.Value) {
	h.factor(name, d.LogProb(y))
}

func (h *sumHandler) factor(_ string, v tensor.Value) { h.sum = h.sum.Add(v.Sum()) }

// traceDensity traces the log density, without Jacobians, as a function of one placeholder for all parameters. prepare
// configures the interpreter.
func (b *boundProgram) traceDensity(prepare func(*interpreter)) (*tensor.Func, error) {
	var problem error
	f, err := tensor.Trace("stan", tensor.F64, []tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h := &sumHandler{dryRunHandler{in[0]}, tensor.In(in[0], 0.0)}
		m := b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0]})
		prepare(m)
		problem = m.catch(func() {
			m.logDensity(b, h)
			m.emitSites(b, h)
		})
		return []tensor.Value{h.sum}
	})
	if problem != nil {
		return nil, problem
	}
	return f, err
}

// checkGradient returns an error if the gradient of the log density would have to pass through one of the given loops,
// whose lengths depend on parameters. Such a loop is fine if only ints or generated quantities depend on it.
func (b *boundProgram) checkGradient(loops []syntax.Pos) error {
	differentiable := func(detached []syntax.Pos) bool {
		f, err := b.traceDensity(func(m *interpreter) { m.detached = detached })
		if err == nil {
			_, err = grad.ValueAndGrad(f, 0)
		}
		return err == nil
	}
	if len(loops) == 0 || differentiable(nil) {
		return nil
	}
	// Detach one more loop at a time. If that never helps, the cause is elsewhere, and compiling the model reports it.
	for i, at := range slices.Backward(loops) {
		if differentiable(loops[i:]) {
			return syntax.Errorf(at, "the log density depends on this loop, whose number of iterations depends on parameters, "+
				"and drey can't differentiate such a loop: use a for loop with a fixed number of iterations, or solve_newton for a root")
		}
	}
	return nil
}

// noteWhile records a loop whose length depends on parameters, and detaches its results if checkGradient asks for that.
func (m *interpreter) noteWhile(at syntax.Pos, results []tensor.Value) {
	m.noteLoop(loopRun{pos: at, how: runsAsWhile})
	if !slices.Contains(m.whiles, at) {
		m.whiles = append(m.whiles, at)
	}
	if slices.Contains(m.detached, at) {
		for i, x := range results {
			results[i] = x.StopGradient()
		}
	}
}
