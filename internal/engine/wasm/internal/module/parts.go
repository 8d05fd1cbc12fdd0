package module

import (
	"strconv"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/cores"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// parts writes independent pipelines as one call that may run them on several threads. They run one after the other in
// the condition of a loop without machine code, and in machine code that lacks one of them.
func (e *emitter) parts(it *schedule.Item) {
	if !e.p.Options.MachineCode && len(it.IDs) > 0 {
		e.callFunctions(it.Parts)
		return
	}
	if e.p.Options.MachineCode && e.attempt(func() bool { return e.callParts(it.Parts) }) {
		return
	}
	for _, part := range it.Parts {
		if part.ID == 0 {
			e.pipeline(part)
			continue
		}
		e.goesThrough(part)
		e.a.ifThen()
		e.scoped(func() { e.pipeline(part) })
		e.a.end()
	}
}

// callParts writes the call of parts in machine code, and reports false if a part has no machine code.
func (e *emitter) callParts(parts []*schedule.Item) bool {
	var all []*longCode
	var work []cores.Part
	for _, part := range parts {
		c := e.compileLong(part.Stages, part.Rows)
		if c == nil || c.Routine {
			return false
		}
		all, work = append(all, c), append(work, c.Code)
	}
	threads := e.p.Options.Threads
	e.callNative(func(mem []byte, _ [3]int) { cores.Run(work, mem, threads) }, [3]local{e.a.base, e.a.base, e.a.base})
	for _, c := range all {
		e.collect(c)
	}
	e.concurrent = true
	return true
}

// Function is a part as a WebAssembly function of its own. Several may run at once on the module's memory.
type Function struct {
	Name    string // under which the module exports it
	Control Control
	Fuel    int // work after which it should return to the host: some 100 µs to a millisecond
}

// callFunctions writes the parts as functions, and a call for which the host runs each of them to its end. They need no
// arguments or results: on the way to a pipeline that can be suspended, all scalars have places in memory.
func (e *emitter) callFunctions(parts []*schedule.Item) {
	var all []Function
	for _, part := range parts {
		// Each thread writes its fuel after every block, so no other may use the same cache line.
		at := e.alloc(2*schedule.FalseSharing) + schedule.FalseSharing
		f := Function{Name: partName(len(e.functions)), Control: Control{Resume: at, Fuel: at + 8}, Fuel: 4 * e.p.Options.Limits.Part}
		all, e.functions = append(all, f), append(e.functions, e.writeFunction(part, f.Control))
	}
	e.groups[len(e.natives)] = all
	e.callNative(nil, [3]local{e.a.base, e.a.base, e.a.base})
	e.concurrent = true
}

// writeFunction returns the code of a function that runs a pipeline.
func (e *emitter) writeFunction(part *schedule.Item, c Control) *asm {
	outer, outerAsm := e.frame, e.a
	defer func() { e.frame, e.a = outer, outerAsm }()
	e.frame, e.a = newFrame(c), newAsm()
	e.prologue()
	e.pipeline(part)
	return e.a
}

func partName(i int) string { return "part" + strconv.Itoa(i) }
