package module

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// emitter writes the code of a plan. Scalars are held in locals, arrays at static addresses.
type emitter struct {
	writer
	frame
	p       *schedule.Plan
	runs    map[int]*Runs   // by parameter of indices
	kernels *native.Kernels // machine code for large matrices, nil if there is none
	natives []Call          // what the module calls, by number
	codes   []*avx.Code     // the machine code among that
	// routines are natives that machine code of the module can call by itself.
	routines   map[int][]byte
	functions  []*asm             // the code of parts without machine code
	groups     map[int][]Function // those functions, by the call that runs them
	maps       map[int]*Map       // by the call that runs them
	concurrent bool               // some call may use several threads
	safepoints safepoints
}

// frame is what the emitter knows of the function that it is writing.
type frame struct {
	locals  map[tensor.Value]local // scalars that are in a local here
	offsets map[string]local       // of views with dynamic starts, by what they are made of
	keys    []string               // all that were added to offsets, in order
	homes   map[tensor.Value]int   // addresses of scalars from around a long loop
	scope   []tensor.Value         // what was added to locals, so that leaving a region takes it out again
	wide    []int                  // the indices in scope of 64-bit integers
	resume  local                  // number of the pipeline that was suspended and is being returned to
	control Control
}

func newFrame(c Control) frame {
	return frame{locals: map[tensor.Value]local{}, homes: map[tensor.Value]int{}, offsets: map[string]local{}, control: c}
}

func newEmitter(p *schedule.Plan, k *native.Kernels) *emitter {
	return &emitter{writer: newWriter(p.Top), frame: newFrame(Control{ResumeAt, FuelAt}), p: p, kernels: k,
		routines: map[int][]byte{}, runs: map[int]*Runs{}, groups: map[int][]Function{}, maps: map[int]*Map{}}
}

// prologue begins a function: it takes the number of the suspended pipeline from memory.
func (e *emitter) prologue() {
	e.a.i32c(0)
	e.a.set(e.a.base)
	if e.p.Heavy > 0 {
		e.resume = e.a.newLocal(tI32)
		e.a.get(e.a.base)
		e.a.mem(opI32Load, e.control.Resume)
		e.a.set(e.resume)
		e.a.get(e.a.base)
		e.a.i32c(0)
		e.a.mem(opI32Store, e.control.Resume)
	}
}

// program writes the whole Func.
func (e *emitter) program() {
	e.prologue()
	e.region(e.p.Root)
	var places []int
	for _, s := range e.p.Out {
		places = append(places, s.Addr)
	}
	e.copies(e.p.Func.Body.Results, places)
	for _, a := range e.allFunctions() {
		a.finishProofs(e.top)
	}
}

// allFunctions returns the code of the program, followed by that of its parts.
func (e *emitter) allFunctions() []*asm { return append([]*asm{e.a}, e.functions...) }

func (e *emitter) region(rp *schedule.Region) {
	if rp.Suspends {
		e.suspending(rp)
		return
	}
	for _, n := range rp.First {
		e.scalar(n)
	}
	for _, it := range rp.Items {
		e.item(it)
		for _, n := range it.After {
			e.scalar(n)
		}
	}
}

func (e *emitter) item(it *schedule.Item) {
	switch it.Kind {
	case schedule.Loop:
		if !e.longLoops([]*schedule.Item{it}, 0) {
			e.loop(it)
		}
	case schedule.Template:
		if !e.longProduct(it) {
			e.template(it.Nodes[0])
		}
	case schedule.While:
		e.while(it)
	case schedule.Cond:
		e.cond(it)
	case schedule.Map:
		e.callMap(it.Nodes[0], it.Program)
	case schedule.Pipeline:
		if it.Parts != nil {
			e.parts(it)
		} else {
			e.pipeline(it)
		}
	}
}

// remember notes that v is in local x until the current region ends.
func (e *emitter) remember(v tensor.Value, x local) {
	e.locals[v] = x
	if d := v.DType(); d == tensor.U64 || d == tensor.I64 {
		e.wide = append(e.wide, len(e.scope))
	}
	e.scope = append(e.scope, v)
}

// scoped runs f; what f puts into locals is forgotten after it.
func (e *emitter) scoped(f func()) {
	mark := len(e.scope)
	f()
	e.forget(mark)
}

// scalar writes a scalar instruction into a local, and into memory where a template wants it there.
func (e *emitter) scalar(n *tensor.Node) {
	v := n.Results()[0]
	if w := e.p.View(v); w.Root != v && schedule.IsScalar(w.Root) {
		return // another name of a scalar
	}
	switch {
	case schedule.IsView(n.Op):
		if w := e.p.Through(v); schedule.IsScalar(w.Root) {
			e.push(w.Root)
		} else {
			e.loadElement(w)
		}
	case n.Op == tensor.OpTake:
		e.takeScalar(n)
	default:
		e.element(n, func(i int) { e.push(n.In[i]) })
	}
	x := e.a.newLocal(typeOf(n.DType))
	e.a.set(x)
	e.remember(v, x)
	e.spill(v, x)
}

// spill stores a scalar that also has a place in memory.
func (e *emitter) spill(v tensor.Value, x local) {
	if at, ok := e.p.Address(v); ok {
		e.a.get(e.a.base)
		e.a.get(x)
		e.a.store(v.DType(), at)
	}
}

// push pushes a scalar.
func (e *emitter) push(v tensor.Value) {
	w := e.p.View(v)
	if schedule.IsScalar(w.Root) {
		v = w.Root
	}
	if at, ok := e.homes[v]; ok {
		e.a.get(e.a.base)
		e.a.load(v.DType(), at)
		return
	}
	if x, ok := e.locals[v]; ok {
		e.a.get(x)
		return
	}
	n := v.Node()
	switch {
	case n.Op == tensor.OpConst:
		e.constant(n.DType, n.Attr.Array.Bits[0])
		return
	case n.Op == tensor.OpIota:
		e.constant(n.DType, 0)
		return
	case w.Root != v && !schedule.IsScalar(w.Root):
		e.loadElement(w)
	default:
		at, ok := e.p.Address(v)
		if !ok {
			panic(fmt.Sprintf("wasm: %s of %s is not computed where it is used", n.Op, v))
		}
		e.a.get(e.a.base)
		e.a.load(n.DType, at)
	}
	x := e.a.newLocal(typeOf(v.DType()))
	e.a.tee(x)
	e.remember(v, x)
}

// asLocal returns a local that holds scalar v.
func (e *emitter) asLocal(v tensor.Value) local {
	w := e.p.View(v)
	if schedule.IsScalar(w.Root) {
		v = w.Root
	}
	if x, ok := e.locals[v]; ok {
		return x
	}
	e.push(v)
	if x, ok := e.locals[v]; ok {
		e.a.drop()
		return x
	}
	x := e.a.newLocal(typeOf(v.DType()))
	e.a.set(x)
	e.remember(v, x)
	return x
}

// loadElement pushes the first element of a view of an array.
func (e *emitter) loadElement(w schedule.View) {
	size := w.Root.DType().Size()
	e.a.get(e.dynamic(w))
	e.a.load(w.Root.DType(), e.address(w.Root)+w.Off*size)
}

// dynamic returns a local with the byte offset that the dynamic starts of a view add, or the base.
func (e *emitter) dynamic(w schedule.View) local {
	if len(w.Dyn) == 0 {
		return e.a.base
	}
	size := w.Root.DType().Size()
	key := ""
	for _, t := range w.Dyn {
		key += fmt.Sprint(e.asLocal(t.Start), t.Stride*size, t.Limit, t.Back, " ")
	}
	if x, ok := e.offsets[key]; ok { // then loops have one pointer for both, whose bounds they prove once
		return x
	}
	for i, t := range w.Dyn {
		start := e.asLocal(t.Start)
		if t.Back {
			e.a.i32c(t.Limit)
		}
		if isMasked(e.p.View(t.Start).Root, t.Limit) {
			e.a.get(start)
		} else {
			e.clamped(start, t.Limit)
		}
		if t.Back {
			e.a.op(opI32Sub)
		}
		e.times(t.Stride * size)
		if i > 0 {
			e.a.op(opI32Add)
		}
	}
	x := e.a.newLocal(tI32)
	e.a.set(x)
	e.offsets[key], e.keys = x, append(e.keys, key)
	return x
}

// isMasked reports whether the scalar v is an index masked by a constant from 0 to limit, so that it needs no clamping.
func isMasked(v tensor.Value, limit int) bool {
	n := v.Node()
	return n.Op == tensor.OpAnd && slices.ContainsFunc(n.In, func(operand tensor.Value) bool {
		mask, ok := tensor.Static(operand)
		return ok && len(mask) == 1 && mask[0] >= 0 && mask[0] <= float64(limit)
	})
}

// address returns the static address of an array (or of a scalar that is kept in memory).
func (e *emitter) address(v tensor.Value) int {
	n := v.Node()
	switch n.Op {
	case tensor.OpConst, tensor.OpIota:
		return e.constantArray(n)
	}
	at, ok := e.p.Address(v)
	if !ok {
		panic(fmt.Sprintf("wasm: %s of %s has no place in memory", n.Op, v))
	}
	return at
}

// takeScalar pushes x[i] for a scalar index; the index clamps.
func (e *emitter) takeScalar(n *tensor.Node) {
	w := e.p.View(n.In[0])
	if schedule.IsScalar(w.Root) {
		e.push(w.Root)
		return
	}
	x, axis := e.accessOf(n.In[0]), n.Attr.Axis
	e.clamped(e.asLocal(n.In[1]), n.In[0].Shape()[axis]-1)
	e.a.i32c(x.Strides[axis])
	e.a.op(opI32Mul)
	e.a.get(x.Dyn)
	e.a.op(opI32Add)
	e.a.load(n.DType, x.Addr)
}
