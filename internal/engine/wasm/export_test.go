package wasm

import (
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func init() { onlyMachineCode = true }

func planOf(f *tensor.Func, opt engine.Options, threads int) (*schedule.Plan, error) {
	return schedule.New(f, planOptions(opt, threads))
}

// LowerLimits makes pipelines of short rows that suspend themselves after every block, and calls of machine code for small matrices, arranges
// blocks of any length, splits loops of a few instructions and lets no loop keep integers in registers, so that small programs cover all that.
func LowerLimits() (restore func()) {
	all, fuel := limits, firstFuel
	firstFuel = 1e-9
	limits = schedule.Limits{Rows: 8, Heavy: 1, Long: 1, Brief: limits.Brief, Chain: 6, Block: 1, Body: 1, Matrix: 1, Part: 1, Large: 2, Tall: 2,
		Packed: 3, Search: limits.Search, Pending: 16}
	return func() { limits, firstFuel = all, fuel }
}

// LowerBudgets makes the passes treat small programs as they treat very long ones.
func LowerBudgets() (restore func()) {
	before := limits
	limits.Packed, limits.Search, limits.Pending = 8, 100, 32
	limits.Code, limits.Straight = 0, 20
	return func() { limits = before }
}

// SplitBlocks translates every program to machine code as a very long one, in blocks of about so many instructions.
func SplitBlocks(instructions int) (restore func()) {
	before := limits
	limits.Code, limits.Straight = 0, instructions
	return func() { limits = before }
}

// EveryRoutine makes the module's machine code call a routine for each loop that there is one for.
func EveryRoutine() (restore func()) {
	before := limits.Brief
	limits.Brief = 1
	return func() { limits.Brief = before }
}

// SetKernels makes programs call k, or nothing if k is nil.
func SetKernels(k *native.Kernels) (restore func()) {
	before := kernels
	kernels = func() *native.Kernels { return k }
	return func() { kernels = before }
}

// WithoutMachineCode leaves loops to WebAssembly.
func WithoutMachineCode() (restore func()) {
	before := assembles
	assembles = func() bool { return false }
	return func() { assembles = before }
}

// Pipelines returns the numbers of stages of a program's pipelines.
func Pipelines(f *tensor.Func) ([]int, error) {
	p, err := planOf(f, engine.Options{}, 1)
	if err != nil {
		return nil, err
	}
	var out []int
	var visit func(rp *schedule.Region)
	visit = func(rp *schedule.Region) {
		for _, it := range rp.Items {
			if it.Kind == schedule.Pipeline {
				out = append(out, len(it.Stages))
			}
			for _, sub := range it.Regions {
				visit(sub)
			}
		}
	}
	visit(p.Root)
	return out, nil
}

// LongLoops returns the number of a program's calls of 256-bit code, without the routines of short loops.
func LongLoops(f *tensor.Func) (n int, err error) {
	p, err := planOf(f, engine.Options{}, 1)
	if err != nil {
		return 0, err
	}
	for _, c := range module.Write(p, kernels(), false).Loops {
		if !c.Routine {
			n++
		}
	}
	return n, nil
}

// Steps returns the number of look-ups and comparisons that planning a program and ordering its code take.
func Steps(f *tensor.Func) (int, error) {
	p, err := planOf(f, engine.Options{}, 2)
	if err != nil {
		return 0, err
	}
	m := module.Write(p, kernels(), true)
	return p.Steps + m.Steps, nil
}

// CodeWriter plans a program, and returns a function that writes its machine code.
func CodeWriter(f *tensor.Func) (func() []byte, error) {
	p, err := planOf(f, engine.Options{}, 1)
	return func() []byte { return module.Write(p, kernels(), true).Machine }, err
}

// Memory returns the bytes that a program's arrays take.
func Memory(f *tensor.Func) (int, error) {
	p, err := planOf(f, engine.Options{}, 1)
	if err != nil {
		return 0, err
	}
	return p.Top, nil
}

// Parts returns the number of parts of each item of a program that may run on several threads.
func Parts(f *tensor.Func) (parts []int, err error) {
	p, err := planOf(f, engine.Options{}, 2)
	if err != nil {
		return nil, err
	}
	var visit func(rp *schedule.Region)
	visit = func(rp *schedule.Region) {
		for _, it := range rp.Items {
			if it.Parts != nil {
				parts = append(parts, len(it.Parts))
			}
			for _, sub := range it.Regions {
				visit(sub)
			}
		}
	}
	visit(p.Root)
	return parts, nil
}

// Concurrent reports whether a session's program has a call that may use several threads.
func Concurrent(s engine.Session) bool { return s.(*session).x.concurrent }

// MapBodies returns the number of programs that are compiled for the maps of f.
func MapBodies(f *tensor.Func) (int, error) {
	x, err := compile(f, planOptions(engine.Options{}, 1), true)
	if err != nil {
		return 0, err
	}
	return len(x.bodies), x.Close()
}
