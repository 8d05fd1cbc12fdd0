package chain

// This file traces the pass over a table that lives on the device into the run program, so that nothing crosses to the host
// within a trajectory. A chain keeps the state of kernels.External, and so can continue wherever the host drives the passes.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// residentRows has the programs of a density whose rows are on the device.
type residentRows struct {
	outside  bundle.Target  // the density, given the sum over the rows
	params   []tensor.Param // the table's arrays
	programs map[pass.Order]*tensor.Func
}

// residentRows must precede stage, which replaces the tracer's density.
func (t *tracer) residentRows(table *pass.Resident) (_ *residentRows, err error) {
	r := &residentRows{
		outside:  bundle.Target{LogDensity: t.bundle.LogDensity, Surrogate: t.bundle.Surrogate},
		params:   table.Params(),
		programs: map[pass.Order]*tensor.Func{},
	}
	orders := []pass.Order{pass.Gradient}
	if t.cfg.stagesDensity(t.bundle) && t.cfg.StepPrecision == settings.StepsF32 {
		orders = []pass.Order{pass.Force, pass.Value}
	}
	for _, order := range orders {
		if r.programs[order], err = table.Program(order); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// tableParams returns the parameters of the run program that hold the resident table. They follow the sum and its gradient.
func (p *Program) tableParams() []int {
	if p.resident == nil {
		return nil
	}
	first := p.layout.runRequests().slope + 1
	return pass.Range{From: first, Until: first + len(p.resident.Params())}.List()
}

// readResident makes a run program take the table, and its kernel sum it.
func readResident[A any](t *tracer, k kernels.External[kernels.Located], spec *runSpec[A]) {
	r, sums := t.resident, len(t.sums())
	var table []tensor.Value // of the program that is being traced
	spec.Data = slices.Concat(t.sums(), r.params, t.columns)
	spec.Env = func(v []tensor.Value) bundle.Env {
		table = v[sums:][:len(r.params)]
		return t.env(slices.Concat(v[:sums], v[sums+len(table):]))
	}
	spec.Kernel = erase(residentKernel{External: k, target: func(s kernels.Located) kernels.Target {
		return residentTarget{Target: r.outside, programs: r.programs, table: table, state: s}
	}})
}

// residentKernel is External without requests. It ignores the answer to one that its state had open.
type residentKernel struct {
	kernels.External[kernels.Located]
	target func(kernels.Located) kernels.Target // for the tick from a state
}

func (r residentKernel) Tick(k rng.Key, _ kernels.Target, e bundle.Env, p kernels.Params, s kernels.ExternalState[kernels.Located]) (kernels.ExternalState[kernels.Located], tensor.Value) {
	moving, done := r.Kernel.Tick(k, r.target(s), e, p, s.Moving)
	s.Moving = moving
	s.Asked = tensor.In(done, false)
	return s, done
}

// residentTarget is the whole density for one tick.
type residentTarget struct {
	bundle.Target
	programs map[pass.Order]*tensor.Func
	table    []tensor.Value
	state    kernels.Located
}

// At makes the passes that Config.needAt names. With steps in 32 bits, the log density lacks the rows before a trajectory's end.
func (t residentTarget) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	values := t.Values(e, position)
	sum := func(order pass.Order) []tensor.Value {
		f := t.programs[order]
		out := f.ApplyWith(nil, append([]tensor.Value{values.Convert(f.In[0].DType)}, t.table...)...)
		for i, v := range out {
			out[i] = v.Convert(values.DType())
		}
		return out
	}
	if t.programs[pass.Force] == nil {
		both := sum(pass.Gradient)
		e.Sum = bundle.Sum{Value: both[0], Gradient: both[1]}
		return t.Target.At(e, position)
	}
	e.Sum.Gradient = sum(pass.Force)[0]
	e.Sum.Value = tensor.Cond(stepsLeft(t.state).Le(1),
		func() tensor.Value { return sum(pass.Value)[0] },
		func() tensor.Value { return tensor.In(values, tensor.Zeros(values.DType())) })
	return t.Target.At(e, position)
}
