package module

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A fused loop visits its domain once. Every array lies at its static address; an element is loaded where it is first
// needed and stored when it is computed. Rows of 64-bit elements go in pairs, rows of F32s in fours, four such units a turn;
// short rows have no loop at all.

// nest is the state of a loop that is being written.
type nest struct {
	*schedule.Nest
	e        *emitter
	splatted map[*schedule.Leaf]local      // operands in all lanes: scalars, and elements that the row has everywhere
	lanes    map[*schedule.LaneSum][]local // two vectors of pairs, one of four words, or four scalars
	ptrs     map[string]local              // per pattern of dyn and outer strides: the byte index in the current row
	cur      map[tensor.Value]local
	vector   bool // the units being written are vectors
}

func (e *emitter) newNest(it *schedule.Item, rows bool) *nest {
	return &nest{Nest: e.p.Nest(it, rows, e), e: e, splatted: map[*schedule.Leaf]local{}, lanes: map[*schedule.LaneSum][]local{}, ptrs: map[string]local{}, cur: map[tensor.Value]local{}}
}

func (e *emitter) loop(it *schedule.Item) {
	l := e.newNest(it, false)
	l.splats()
	l.clearAll()
	if tensor.NumElements(l.Dims) > 0 {
		l.level(0)
	} else {
		l.emptySums()
	}
	l.finish()
}

// AtHand implements schedule.Places.
func (e *emitter) AtHand(v tensor.Value) { e.asLocal(v) }

// AccessOf implements schedule.Places.
func (e *emitter) AccessOf(w schedule.View, strides []int, back bool) schedule.Access {
	d := w.Root.DType()
	x := schedule.Access{DType: d, Addr: e.address(w.Root) + w.Off*d.Size(), Dyn: e.dynamic(w), Strides: strides, Short: e.p.InBlocks(w.Root)}
	if !back && !slices.ContainsFunc(strides, func(s int) bool { return s < 0 }) {
		return x
	}
	all := e.a.newLocal(tI32)
	e.a.get(x.Dyn)
	e.a.i32c(x.Addr)
	e.a.op(opI32Add)
	e.a.set(all)
	x.Addr, x.Dyn = 0, all
	return x
}

// splats puts scalars into vectors.
func (l *nest) splats() {
	if l.Lanes == 1 {
		return
	}
	for _, f := range l.Operands {
		if _, done := l.splatted[f]; done || !l.Shared(f) {
			continue
		}
		if f.Scalar.IsValid() {
			l.splatted[f] = l.splat(f.Scalar)
			continue
		}
		l.splatted[f] = l.e.a.newLocal(tV128)
		l.e.splatFrom(l.floats(), f.Acc.Dyn, f.Acc.Addr)
		l.e.a.set(l.splatted[f])
	}
}

// clearAll clears accumulators and fills accumulated results with their identity.
func (l *nest) clearAll() {
	for _, s := range l.Sums {
		l.clear(s)
	}
	for _, m := range l.Folds {
		l.e.fill(m.Node)
	}
}

// emptySums stores the sums of rows without elements, which no row does.
func (l *nest) emptySums() {
	for _, s := range l.Sums {
		if !s.Full {
			l.e.fill(s.Node)
		}
	}
}

// lanesOf returns the locals of a sum.
func (l *nest) lanesOf(s *schedule.LaneSum) []local {
	if l.lanes[s] == nil {
		t := typeOf(s.Node.DType)
		if l.Lanes > 1 {
			t = tV128
		}
		for range 4 / l.Lanes {
			l.lanes[s] = append(l.lanes[s], l.e.a.newLocal(t))
		}
	}
	return l.lanes[s]
}

func (l *nest) splat(v tensor.Value) local {
	a := l.e.a
	x := a.newLocal(tV128)
	switch d := v.DType(); {
	case l.Lanes == 4 && d == tensor.F32:
		l.e.push(v)
		a.simd(vF32Splat)
	case l.Lanes == 4 && d == tensor.Bool: // as a mask
		a.i32c(0)
		l.e.push(v)
		a.op(opI32Sub)
		a.simd(vI32Splat)
	case l.Lanes == 4:
		l.e.push(v)
		a.simd(vI32Splat)
	case d == tensor.F64:
		l.e.splatF64(l.e.asLocal(v))
	case schedule.Wide(d):
		l.e.push(v)
		a.simd(vI64Splat)
	default: // truth value or 32-bit: as a mask
		a.i64c(0)
		l.e.push(v)
		a.op(opI64ExtI32U)
		a.op(opI64Sub)
		a.simd(vI64Splat)
	}
	a.set(x)
	return x
}

func (l *nest) clear(s *schedule.LaneSum) {
	a := l.e.a
	for _, x := range l.lanesOf(s) {
		if l.Lanes > 1 {
			a.simd(vConst)
			a.op(make([]byte, 16)...)
		} else {
			l.e.constant(s.Node.DType, 0)
		}
		a.set(x)
	}
}

// fill stores the identity of a reduction into its result.
func (e *emitter) fill(n *tensor.Node) {
	v := n.Results()[0]
	at, id := e.address(v), schedule.Identity(n)
	size, count := n.DType.Size(), e.p.Elements(v)
	if id == 0 && count > 4 {
		e.a.i32c(at)
		e.a.i32c(0)
		e.a.i32c(count * size)
		e.a.memoryFill()
		return
	}
	e.fillStores(n.DType, at, count, id)
}

// fillStores stores one element n times.
func (e *writer) fillStores(d tensor.DType, at, n int, bits uint64) {
	size := d.Size()
	if n <= 8 {
		for i := range n {
			e.a.get(e.a.base)
			e.constant(d, bits)
			e.a.store(d, at+i*size)
		}
		return
	}
	i := e.a.newLocal(tI32)
	e.a.setI32(i, 0)
	e.a.loop()
	e.a.prove(i)
	e.a.get(i)
	e.constant(d, bits)
	e.a.store(d, at)
	e.a.addI32(i, size)
	e.a.get(i)
	e.a.i32c(n * size)
	e.a.op(opI32LtU)
	e.a.brIf(0)
	e.a.end()
}

// level writes dimension k of the nest.
func (l *nest) level(k int) {
	if k == len(l.Dims)-1 {
		l.row()
		return
	}
	a := l.e.a
	l.patterns() // before the loop: pointers start at the dynamic offsets
	i := a.newLocal(tI32)
	a.setI32(i, 0)
	a.block()
	a.loop()
	l.level(k + 1)
	l.advance(k)
	a.addI32(i, 1)
	a.get(i)
	a.i32c(l.Dims[k])
	a.op(opI32LtU)
	a.brIf(0)
	a.end()
	a.end()
}

func pattern(a schedule.Access) string { return fmt.Sprint(a.Dyn, a.Strides) }

// patterns makes the pointers of a nest of several dimensions: accesses with equal strides share one.
func (l *nest) patterns() {
	if len(l.ptrs) > 0 || len(l.Dims) == 1 {
		return
	}
	for _, a := range l.Accesses {
		key := pattern(*a)
		if _, ok := l.ptrs[key]; !ok {
			p := l.e.a.newLocal(tI32)
			l.e.a.get(a.Dyn)
			l.e.a.set(p)
			l.ptrs[key] = p
		}
	}
}

// advance moves the pointers to the next index of dimension k, the inner dimensions back to their start.
func (l *nest) advance(k int) {
	done := map[string]bool{}
	for _, a := range l.Accesses {
		key := pattern(*a)
		if done[key] {
			continue
		}
		done[key] = true
		step := a.Strides[k]
		if k+1 < len(l.Dims)-1 { // dimension k+1 ran to its end and moved the pointer
			step -= a.Strides[k+1] * l.Dims[k+1]
		}
		if step != 0 {
			l.e.a.addI32(l.ptrs[key], step)
		}
	}
}
