//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// deviceLoops lets XLA put loops into CUDA graphs (its command buffers), besides what it puts there by default. A loop
// then runs without returning to the host. XLA ignores WHILE and CONDITIONAL before CUDA 12.3.
var deviceLoops = pjrt.Option{Name: "xla_gpu_enable_command_buffer", Value: "FUSION,CUBLAS,CUBLASLT,CUDNN,CUSTOM_CALL,CONDITIONAL,WHILE"}

// graphProbe finds out, once, whether loops in CUDA graphs work with a plugin and driver.
type graphProbe struct {
	once sync.Once
	err  error
}

// programWithGraphs is program, with deviceLoops on a GPU. It falls back to loops that the host drives if the probe
// fails or the module does not compile that way. Command buffers that the user chooses in XLA_FLAGS take precedence.
func (e *Engine) programWithGraphs(module string, options []pjrt.Option) (*pjrt.Executable, error) {
	if e.platform == lower.CUDA && !strings.Contains(e.flags, deviceLoops.Name) {
		all := pjrt.CompileOptions(append(slices.Clone(options), deviceLoops)...)
		e.graphs.once.Do(func() { e.graphs.err = e.probeLoops(all) })
		if e.graphs.err == nil {
			if x, err := e.program(module, all); err == nil || errors.Is(err, engine.ErrOutOfMemory) {
				return x, err
			}
		}
	}
	return e.program(module, pjrt.CompileOptions(options...))
}

// probeSize is the side of the probe's matrix, large enough for XLA to call cuBLAS.
const probeSize = 64

// traceProbe returns a program with the control flow of a sampler: a matrix product, in a loop, in a branch, in a loop.
// Given a matrix of ones it returns probeSize² times probeSize⁴, after four products with that matrix.
func traceProbe() (*tensor.Func, error) {
	type carry struct{ I, X tensor.Value }
	in := []tensor.Param{{Name: "ones", DType: tensor.F64, Shape: []int{probeSize, probeSize}}}
	return tensor.Trace("probe", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		one := v[0].At(0, 0).Convert(tensor.I32) // unknown to the compiler, like the trip counts that follow from it
		repeat := func(n, x tensor.Value, body func(i, x tensor.Value) tensor.Value) tensor.Value {
			return tensor.While(carry{tensor.ZerosLike(n), x},
				func(c carry) tensor.Value { return c.I.Lt(n) },
				func(c carry) carry { return carry{c.I.Add(1), body(c.I, c.X)} }).X
		}
		product := func(_, x tensor.Value) tensor.Value { return x.MatMul(v[0]) }
		return []tensor.Value{repeat(one.Mul(4), v[0], func(i, x tensor.Value) tensor.Value {
			return tensor.Cond(i.And(1).Eq(1), func() tensor.Value { return repeat(i, x, product) }, func() tensor.Value { return x })
		}).Sum()}
	})
}

// probeLoops compiles and runs the probe. A failure in a sampler's own call would lose the state of its chains, which
// the call overwrites.
func (e *Engine) probeLoops(options []byte) error {
	f, err := traceProbe()
	if err != nil {
		return err
	}
	text, err := module(f, engine.Options{}, false)
	if err != nil {
		return err
	}
	x, err := e.program(text, options)
	if err != nil {
		return err
	}
	call, err := x.NewCall(f.In, f.Out, nil)
	if err != nil {
		return errors.Join(err, x.Destroy())
	}
	return errors.Join(runProbe(call), call.Destroy(), x.Destroy())
}

// runProbe calls the probe several times, since XLA records a graph in one call and updates it in later ones.
func runProbe(call *pjrt.Call) error {
	const want = float64(probeSize * probeSize * probeSize * probeSize * probeSize * probeSize)
	ones := slices.Repeat(binary.LittleEndian.AppendUint64(nil, math.Float64bits(1)), probeSize*probeSize)
	for range 3 {
		result := make([]byte, 8)
		if err := errors.Join(call.Put(0, ones), call.Run(), call.Get(0, result)); err != nil {
			return err
		}
		if got := math.Float64frombits(binary.LittleEndian.Uint64(result)); got != want {
			return fmt.Errorf("the probe returns %v, want %v", got, want)
		}
	}
	return nil
}
