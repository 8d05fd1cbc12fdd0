// Package module writes the code of a plan as WebAssembly: loops of vectors, real branches, and linear algebra in registers. It decides nothing that
// others have to know, and runs nothing.
package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// Module is the code of a plan, and what it needs to run.
type Module struct {
	Pages      int           // of 64 KiB: its memory
	Initial    []Segment     // what memory begins with
	Runs       map[int]*Runs // by parameter of indices
	Calls      []Call        // what the code calls, by number
	Loops      []*avx.Code   // the machine code among that
	Machine    []byte        // the whole as machine code, nil where there is none
	Lacks      error         // why there is none, where there could be
	Concurrent bool          // some call may use several threads
	Safepoints []*Safepoint  // by the number of a call; nil for most
	Budget     int           // address of the i64 that the host sets to PollWork at a safepoint, 0 if there is none
	Steps      int           // comparisons that ordering the code took
	// Groups has the functions that the host runs for a call, by its number. Such calls are nil in Calls.
	Groups map[int][]Function
	Maps   map[int]*Map // likewise
	bodies [][]byte     // of the program and of those functions
}

// Write writes the code of a plan, which calls k for large matrices unless k is nil. Code that is to run often is put in order.
func Write(p *schedule.Plan, k *native.Kernels, often bool) *Module {
	e := newEmitter(p, k)
	e.program()
	o, steps := p.Options, 0
	e.p, e.frame = nil, frame{} // frees the plan and its copy of the program
	if often {
		for _, a := range e.allFunctions() {
			code, n := arrange(a, o.Limits, e.isConstant)
			a.code, steps = code, steps+n
		}
	}
	m := &Module{Runs: e.runs, Calls: e.natives, Loops: e.codes, Concurrent: e.concurrent, Steps: steps, Groups: e.groups, Maps: e.maps}
	m.Safepoints, m.Budget = make([]*Safepoint, len(m.Calls)), e.safepoints.budget
	for call, s := range e.safepoints.byCall {
		m.Safepoints[call] = s
	}
	if o.MachineCode {
		m.Machine, m.Lacks = e.machine(o.Limits)
	}
	if m.Machine == nil {
		for _, a := range e.allFunctions() {
			m.bodies = append(m.bodies, a.body())
		}
	}
	m.Initial = e.initial
	m.Pages = (2*e.top + 1<<16 + 64) >> 16 // an index may reach the end of static memory, and the proof looks as far again
	return m
}

// machine returns the function as machine code.
func (e *emitter) machine(limits schedule.Limits) ([]byte, error) {
	types := make([]byte, len(e.a.types))
	for i, t := range e.a.types {
		types[i] = byte(t)
	}
	f := native.Function{Code: e.a.code, Locals: types, Zero: int(e.a.base), Alloc: e.alloc, Constant: e.pair, Fixed: e.isConstant, Routines: e.routines}
	if len(f.Code) > limits.Code {
		f.MaxBlock = limits.Straight
	}
	return f.Compile()
}

// Call does a piece of work on a session's memory. What the module knows only when it calls are three offsets.
type Call func(mem []byte, at [3]int)

// CallOperands are those of the module's call: the number of a Call, and its offsets.
const CallOperands = 4

// Control has the addresses through which the host and a function speak about pauses, as ResumeAt and FuelAt do.
type Control struct{ Resume, Fuel int }

// The Control of the program's own function.
const (
	ResumeAt = 16 // i32: number of the suspended pipeline, 0 if none
	FuelAt   = 24 // i64: work that may still be done in this call
)

// Binary returns the module as WebAssembly: with one memory of the size it has (exported "m"), and functions without parameters and results:
// the program (exported "run") and those of Groups. Where it calls machine code, function 0 is imported for that. Machine must be nil.
func (m *Module) Binary() []byte {
	calls := len(m.Calls) > 0
	b := []byte{0, 'a', 's', 'm', 1, 0, 0, 0}
	types, run := []byte{1, 0x60, 0, 0}, 0
	if calls {
		types = slices.Concat([]byte{2, 0x60, 0, 0, 0x60, CallOperands}, slices.Repeat([]byte{byte(tI32)}, CallOperands), []byte{0})
		run = 1
	}
	b = appendSection(b, 1, types)
	if calls {
		b = appendSection(b, 2, []byte{1, 1, 'n', 1, 'n', 0, 1})
	}
	n := len(m.bodies)
	b = appendSection(b, 3, append(appendULEB(nil, uint64(n)), make([]byte, n)...)) // all have type 0
	mem := appendULEB([]byte{1, 1}, uint64(m.Pages))
	b = appendSection(b, 5, appendULEB(mem, uint64(m.Pages)))
	exports, code := append(appendULEB(nil, uint64(1+n)), 1, 'm', 2, 0), appendULEB(nil, uint64(n))
	for i, body := range m.bodies {
		name := "run"
		if i > 0 {
			name = partName(i - 1)
		}
		exports = appendULEB(append(appendSized(exports, []byte(name)), 0), uint64(run+i))
		code = appendSized(code, body)
	}
	return appendSection(appendSection(b, 7, exports), 10, code)
}

func appendSection(b []byte, id byte, content []byte) []byte {
	return appendSized(append(b, id), content)
}

func appendSized(b, content []byte) []byte {
	return append(appendULEB(b, uint64(len(content))), content...)
}
