package module

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Map is a loop with independent iterations, which the host runs for the module.
type Map struct {
	Body   *tensor.Func // schedule.MapProgram.Func
	Kept   map[int]int  // likewise; nil unless the map is one of a pair
	Second bool         // of that pair
	Length int
	// An iteration takes a row of each of Rows and all of Captured, and returns a row of each of Results.
	Rows, Captured, Results []Transfer
	Loops                   []OpenLoop // around the call, outermost first
}

// Transfer connects a parameter or result of a map's body with an array in the module's memory.
type Transfer struct{ Index, Addr int }

// callMap writes the call of a map.
func (e *emitter) callMap(n *tensor.Node, p *schedule.MapProgram) {
	m := &Map{Body: p.Func, Kept: p.Kept, Second: n != p.Maps[0], Length: n.Attr.Length, Loops: e.safepoints.open}
	firstParam, firstResult := 0, 0
	if m.Second {
		firstParam, firstResult = len(schedule.MapOperands(p.Maps[0])), p.Maps[0].NumResults()
	}
	for k, v := range schedule.MapOperands(n) {
		t := Transfer{Index: firstParam + k, Addr: e.blockAddress(v)}
		if k >= len(n.In) {
			m.Captured = append(m.Captured, t)
		} else if _, kept := p.Kept[t.Index]; !kept {
			m.Rows = append(m.Rows, t)
		}
	}
	kept := slices.Collect(maps.Values(p.Kept))
	for k, v := range n.Results() {
		if !slices.Contains(kept, firstResult+k) {
			m.Results = append(m.Results, Transfer{Index: firstResult + k, Addr: e.address(v)})
		}
	}
	e.maps[len(e.natives)] = m
	e.callNative(nil, [3]local{e.a.base, e.a.base, e.a.base})
	e.concurrent = true
}

// blockAddress returns the address of a contiguous array, or that of a copy of a scalar.
func (e *emitter) blockAddress(v tensor.Value) int {
	if schedule.IsScalar(v) {
		at := e.alloc(8)
		e.copies([]tensor.Value{v}, []int{at})
		return at
	}
	w := e.p.View(v)
	return e.address(w.Root) + w.Off*v.DType().Size()
}
