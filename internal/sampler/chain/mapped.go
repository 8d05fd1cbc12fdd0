package chain

// This file keeps copies of a transport map out of XLA's programs. XLA compiles each copy for seconds, and wasm for
// milliseconds. The density would otherwise appear in the start and the run program, and the map also in the transform
// program and at the end of each tick.

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// logJacobianResult is the result of a mapped log density that follows its value and gradient.
const logJacobianResult = 2

// mapCompilesSlowly reports whether the chains run in the coordinates of a transport map, on an engine that takes seconds for each
// copy of it.
func (p *Program) mapCompilesSlowly() bool {
	return engines.Of(p.engine).CompilesSlowly && p.isMapped()
}

func (p *Program) isMapped() bool { return len(p.bundle.LogDensity.Out) > logJacobianResult }

// defersJacobian reports whether the programs are traced after deferJacobian.
func (p *Program) defersJacobian() bool {
	return p.mapCompilesSlowly() || (p.isMapped() && p.cfg.stagesDensity(p.bundle))
}

// compileStart is compileFunc for a start program. The fit of a map has evaluated the density on wasm at the same
// points, so one more gradient for each chain is affordable there, and its loops end.
func (p *Program) compileStart(f *tensor.Func, perLane func(param int) bool, opt engine.Options) (*compiled.Func, error) {
	if !p.mapCompilesSlowly() {
		return p.compileFunc(f, perLane, opt)
	}
	return p.compileOnHost(f, perLane, opt)
}

// compileTransform is compileFunc for the transform program. A device keeps it, since the host could not keep up with
// its draws. So does the run's own engine if the watchdog may have to end a loop.
func (p *Program) compileTransform(f *tensor.Func, perLane func(param int) bool, opt engine.Options) (*compiled.Func, error) {
	if p.chunk > 0 {
		return p.compilePicking(f, perLane)
	}
	if !p.mapCompilesSlowly() || p.bundle.Constrain.Body.Contains(tensor.OpWhile) {
		return p.compileFunc(f, perLane, opt)
	}
	return p.compileOnHost(f, perLane, opt)
}

// compileOnHost is compileFunc on wasm. If a pack exceeds wasm's memory, it uses the run's engine.
func (p *Program) compileOnHost(f *tensor.Func, perLane func(param int) bool, opt engine.Options) (*compiled.Func, error) {
	first := len(f.In) - len(p.columns)
	c, err := compiled.Compile(engines.Host(), f, p.columns, opt, func(f *tensor.Func) (*tensor.Func, error) {
		if p.cfg.Batch <= 0 {
			return f, nil
		}
		return scanLanes(f, p.cfg.Batch, func(param int) bool { return param < first && perLane(param) })
	})
	if err != nil {
		return p.compileFunc(f, perLane, opt)
	}
	return c, nil
}

// scanLanes returns a program with the signature of vectorize's, which computes one lane after another. Its temporary
// arrays therefore do not grow with the width.
func scanLanes(f *tensor.Func, width int, perLane func(param int) bool) (*tensor.Func, error) {
	in := slices.Clone(f.In)
	var batched []int
	for i := range in {
		if perLane(i) {
			in[i].Shape = append(slices.Clone(in[i].Shape), width)
			batched = append(batched, i)
		}
	}
	return tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		var lanes []tensor.Value
		for _, i := range batched {
			byLane := args[i].Reshape(tensor.NumElements(f.In[i].Shape), width).Transpose(1, 0)
			lanes = append(lanes, byLane)
		}
		_, results := tensor.ScanN(nil, lanes, width, false, func(_, lane []tensor.Value) (_, _ []tensor.Value) {
			own := slices.Clone(args)
			for k, i := range batched {
				own[i] = lane[k].Reshape(f.In[i].Shape...)
			}
			return nil, f.ApplyWith(nil, own...)
		})
		for i, out := range f.Out {
			interleaved := results[i].Reshape(width, tensor.NumElements(out.Shape)).Transpose(1, 0)
			results[i] = interleaved.Reshape(append(slices.Clone(out.Shape), width)...)
		}
		return results
	})
}

// deferJacobian moves the log Jacobian from the log density to a last result of Constrain, and returns that result's
// index. A batched kernel would evaluate the map a second time in every tick to report the model's own log density.
// Constrain evaluates it anyway, and only for the draws that are kept.
func (t *tracer) deferJacobian() (result int, err error) {
	b := *t.bundle
	density, constrain := b.LogDensity, b.Constrain
	b.LogDensity, err = tensor.Trace(density.Name, density.Float, density.In, func(args []tensor.Value) []tensor.Value {
		return density.ApplyWith(nil, args...)[:logJacobianResult]
	})
	if err != nil {
		return 0, err
	}
	b.Constrain, err = tensor.Trace(constrain.Name, constrain.Float, constrain.In, func(args []tensor.Value) []tensor.Value {
		return append(constrain.ApplyWith(nil, args...), density.ApplyWith(nil, args...)[logJacobianResult])
	})
	if err != nil {
		return 0, err
	}
	copy(b.Constrain.Out, constrain.Out)
	t.bundle = &b
	return len(constrain.Out), nil
}

// subtractJacobians completes deferJacobian for the first n values of two f64 arrays.
func subtractJacobians(logDensities, logJacobians []byte, n int) {
	for at := 0; at < 8*n; at += 8 {
		x := tensor.F64.Float(logDensities[at:]) - tensor.F64.Float(logJacobians[at:])
		binary.LittleEndian.PutUint64(logDensities[at:], math.Float64bits(x))
	}
}
