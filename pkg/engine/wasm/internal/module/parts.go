package module

import (
	"github.com/drey-sampler/drey/pkg/engine/wasm/internal/cores"
	"github.com/drey-sampler/drey/pkg/engine/wasm/internal/schedule"
)

// parts writes independent pipelines: as one call that may run them on several threads if all have machine code, and
// otherwise one after the other.
func (e *emitter) parts(it *schedule.Item) {
	if e.attempt(func() bool { return e.callParts(it.Parts) }) {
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

// callParts writes that call, and reports false if a part has no machine code.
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
