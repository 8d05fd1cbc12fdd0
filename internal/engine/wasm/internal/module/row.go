package module

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// row writes the innermost dimension: whole units (vectors of elements, or single ones), then what is left over.
func (l *nest) row() {
	n := l.Dims[len(l.Dims)-1]
	w := l.Lanes
	rows := slices.ContainsFunc(l.Sums, func(s *schedule.LaneSum) bool { return !s.Full })
	if rows {
		for _, s := range l.Sums {
			if !s.Full {
				l.clear(s)
			}
		}
	}
	l.rowSplats()
	units := n / w
	at := 0
	ptr := l.rowPointers()
	if l.Unrolled(units) {
		if units > 1 {
			l.proveRows()
		}
		at = l.straight(ptr, 0, units, w)
	} else {
		turn := l.Turn()
		ptr = l.rowLoop(ptr, units/turn, turn, w)
		done := units / turn * turn
		at = l.straight(ptr, 0, units-done, w)
		if at+done*w < n {
			l.tail(ptr, at, n)
		}
		at = n
	}
	if at < n {
		l.tail(ptr, at, n)
	}
	if rows {
		for _, s := range l.Sums {
			if !s.Full {
				a := l.e.a
				a.get(l.pointer(s.Store))
				l.total(s)
				a.store(s.Node.DType, s.Store.Addr)
			}
		}
	}
}

// pointers maps patterns of inner strides to locals that hold the byte index within the row.
type pointers struct {
	l     *nest
	moved map[string]local
}

func innerKey(a schedule.Access, l *nest) string {
	if len(l.Dims) == 1 {
		return fmt.Sprint(a.Dyn, a.Strides[0])
	}
	return pattern(a)
}

// pointer returns the local that addresses the start of the current row for an access.
func (l *nest) pointer(a schedule.Access) local {
	if len(l.Dims) == 1 {
		return a.Dyn
	}
	return l.ptrs[pattern(a)]
}

func (l *nest) rowPointers() *pointers { return &pointers{l: l} }

func (p *pointers) of(a schedule.Access) local {
	if x, ok := p.moved[innerKey(a, p.l)]; ok {
		return x
	}
	return p.l.pointer(a)
}

// proveRows proves the pointers of a row that is written out unit by unit: else each unit's access, which goes further
// than the one before, is checked. The base has its proof.
func (l *nest) proveRows() {
	a := l.e.a
	proved := []local{a.base}
	for _, ac := range l.Accesses {
		if x := l.pointer(*ac); ac.Strides[len(l.Dims)-1] != 0 && !slices.Contains(proved, x) {
			a.prove(x)
			proved = append(proved, x)
		}
	}
}

// rowSplats loads what does not change along the row.
func (l *nest) rowSplats() {
	if l.Lanes == 1 {
		return
	}
	a := l.e.a
	for _, f := range l.Operands {
		if f.Scalar.IsValid() || f.Acc.Still() || f.Acc.Strides[len(l.Dims)-1] != 0 || !l.Fills(f.Acc.DType) {
			continue
		}
		if _, ok := l.splatted[f]; !ok {
			l.splatted[f] = a.newLocal(tV128)
		}
		l.e.splatFrom(l.floats(), l.pointer(f.Acc), f.Acc.Addr)
		a.set(l.splatted[f])
	}
}

// straight writes units without a loop, beginning at element from; it returns the element after them.
func (l *nest) straight(p *pointers, from, units, w int) int {
	u := 0
	if l.Lanes > 1 && len(l.Nodes) >= interleaveFrom {
		for ; u+2 <= units; u += 2 {
			l.twoUnits(p, from+u*w, w)
		}
	}
	for ; u < units; u++ {
		l.unit(p, from+u*w, w)
	}
	return from + units*w
}

// interleaveFrom is the number of instructions from which on two units are written instruction by instruction in turn:
// long chains of dependent operations then fill each other's waits.
const interleaveFrom = 12

// twoUnits writes two units in turn.
func (l *nest) twoUnits(p *pointers, at, w int) {
	l.vector = w > 1
	first, second := map[tensor.Value]local{}, map[tensor.Value]local{}
	for _, n := range l.Nodes {
		l.cur = first
		l.instruction(p, n, at, at, w)
		l.cur = second
		l.instruction(p, n, at+w, at+w, w)
	}
	l.cur = first
	l.storeUnit(p, at)
	l.cur = second
	l.storeUnit(p, at+w)
}

// rowLoop writes a loop of turns, each of the given number of units, and returns the pointers after it.
func (l *nest) rowLoop(p *pointers, turns, perTurn, w int) *pointers {
	a := l.e.a
	last := len(l.Dims) - 1
	moved := map[string]local{}
	steps := map[string]int{}
	var order []string
	for _, ac := range l.Accesses {
		key := innerKey(*ac, l)
		if _, ok := moved[key]; ok || ac.Strides[last] == 0 {
			continue
		}
		x := a.newLocal(tI32)
		a.get(l.pointer(*ac))
		a.set(x)
		moved[key], steps[key] = x, ac.Strides[last]*perTurn*w
		order = append(order, key)
	}
	q := &pointers{l: l, moved: moved}
	i := a.newLocal(tI32)
	a.setI32(i, turns)
	a.loop()
	for _, key := range order {
		a.prove(moved[key])
	}
	l.straight(q, 0, perTurn, w)
	for _, key := range order {
		a.addI32(moved[key], steps[key])
	}
	a.get(i)
	a.i32c(1)
	a.op(opI32Sub)
	a.tee(i)
	a.brIf(0)
	a.end()
	return q
}

// tail writes the elements after the last vector one by one. at counts from the pointers; the lane of an element follows
// from its index in the row of n elements.
func (l *nest) tail(p *pointers, at, n int) {
	if l.Lanes == 1 {
		return
	}
	l.vector = false
	for i := n - n%l.Lanes; i < n; i++ {
		clear(l.cur)
		for _, m := range l.Nodes {
			l.instruction(p, m, at, i, 1)
		}
		l.storeUnit(p, at)
		at++
	}
}

// unit writes a vector (w > 1) or an element (w = 1) at element index at of the row.
func (l *nest) unit(p *pointers, at, w int) {
	clear(l.cur)
	l.vector = w > 1
	for _, n := range l.Nodes {
		l.instruction(p, n, at, at, w)
	}
	l.storeUnit(p, at)
}

// storeUnit stores the results of a unit, after all its loads: a result may lie where an operand of another instruction
// is read.
func (l *nest) storeUnit(p *pointers, at int) {
	for _, n := range l.Nodes {
		if s, ok := l.Stores[n]; ok {
			l.storeElement(p, *s, at, l.cur[n.Results()[0]])
		}
	}
}

// instruction writes n for the unit at index at from the pointers; index is the position in the row modulo the lanes.
func (l *nest) instruction(p *pointers, n *tensor.Node, at, index, w int) {
	a := l.e.a
	if n.Op.IsReduction() {
		l.reduce(p, n, at, index)
		return
	}
	v := n.Results()[0]
	t := typeOf(n.DType)
	if l.vector {
		t = tV128
	}
	switch {
	case schedule.IsView(n.Op):
		l.pushLeaf(p, l.Leaves[v], at)
	case n.Op == tensor.OpTake:
		l.take(p, n, at)
	case l.vector:
		l.vectorElement(n, func(i int) { l.operand(p, n, i, at) })
	default:
		l.e.element(n, func(i int) { l.operand(p, n, i, at) })
	}
	x := a.newLocal(t)
	a.set(x)
	l.cur[v] = x
}

// operand pushes operand i of n.
func (l *nest) operand(p *pointers, n *tensor.Node, i, at int) {
	if v, ok := l.Made(n, i); ok {
		l.e.a.get(l.cur[v])
		return
	}
	l.pushLeaf(p, l.Leaves[n.In[i]], at)
}

func (l *nest) pushLeaf(p *pointers, f *schedule.Leaf, at int) {
	a := l.e.a
	last := len(l.Dims) - 1
	if f.Scalar.IsValid() {
		switch {
		case !l.vector:
			l.e.push(f.Scalar)
		case schedule.IsConstant(f.Scalar):
			l.constant(schedule.Mask(f.Scalar))
		default:
			a.get(l.splatted[f])
		}
		return
	}
	st := f.Acc.Strides[last]
	ptr := p.of(f.Acc)
	if !l.vector {
		l.e.loadFrom(f.Acc.DType, ptr, f.Acc.Addr+at*st)
		return
	}
	splat, same := l.splatted[f]
	switch {
	case st == 0 && same:
		a.get(splat)
	case l.Fills(f.Acc.DType) && st == f.Acc.DType.Size():
		a.get(ptr)
		a.simdMem(vLoad, f.Acc.Addr+at*st)
	case l.Lanes == 4:
		l.gather(f.Acc.DType, func(k int) { l.e.loadFrom(f.Acc.DType, ptr, f.Acc.Addr+(at+k)*st) })
	case schedule.Wide(f.Acc.DType):
		l.e.loadPair(ptr, f.Acc.Addr+at*st, ptr, f.Acc.Addr+(at+1)*st)
	default:
		for k := range 2 {
			l.e.loadFrom(f.Acc.DType, ptr, f.Acc.Addr+(at+k)*st)
			a.op(opI64ExtI32U)
			l.maskLane(k)
		}
	}
}

// maskLane takes a 0 or 1 (i64) from the stack into half k of a mask; for k = 1 the vector lies below it.
func (l *nest) maskLane(k int) {
	a := l.e.a
	if k == 0 {
		a.simd(vI64Splat)
		return
	}
	a.simd(0x1e) // i64x2.replace_lane
	a.op(1)
	a.simd(vI64Neg)
}

// floats returns how floats lie in the vectors of the loop.
func (l *nest) floats() *floats {
	if l.Lanes == 2 {
		return doubles
	}
	return singles
}

// gather pushes four words, element k as load(k) pushes it; truth values become masks.
func (l *nest) gather(d tensor.DType, load func(k int)) {
	a := l.e.a
	splat, replace := vI32Splat, vI32Replace
	if d == tensor.F32 {
		splat, replace = vF32Splat, vF32Replace
	}
	load(0)
	a.simd(splat)
	for k := 1; k < 4; k++ {
		load(k)
		a.simd(replace)
		a.op(byte(k))
	}
	if d == tensor.Bool {
		a.simd(vI32Neg)
	}
}

func (l *nest) storeElement(p *pointers, s schedule.Access, at int, x local) {
	a := l.e.a
	st := s.Strides[len(l.Dims)-1]
	ptr := p.of(s)
	switch {
	case !l.vector:
		a.get(ptr)
		a.get(x)
		a.store(s.DType, s.Addr+at*st)
	case l.Fills(s.DType):
		a.get(ptr)
		a.get(x)
		a.simdMem(vStore, s.Addr+at*st)
	default: // truth values
		for k := range l.Lanes {
			a.get(ptr)
			a.get(x)
			if l.Lanes == 4 {
				a.simd(vI32Extract)
				a.op(byte(k))
			} else {
				a.simd(vI64Extract)
				a.op(byte(k))
				a.op(opI32WrapI64)
			}
			a.i32c(1)
			a.op(opI32And)
			a.store(tensor.Bool, s.Addr+(at+k)*st)
		}
	}
}

// take pushes x[…index…]; the index clamps.
func (l *nest) take(p *pointers, n *tensor.Node, at int) {
	e, a := l.e, l.e.a
	if x := l.Leaves[n.In[0]]; l.Takes[n] == nil { // of one element
		l.pushLeaf(p, x, at)
		return
	}
	w := e.p.View(n.In[0])
	size := w.Root.DType().Size()
	axis := n.Attr.Axis
	limit := n.In[0].Shape()[axis] - 1
	rest := l.takeRest(p, n)
	static := l.Takes[n].Addr
	index := func(k int) local {
		vector := l.vector
		l.vector = false
		if idx := l.Leaves[n.In[1]]; idx == nil {
			a.get(l.cur[e.p.View(n.In[1]).Root])
			if vector {
				a.simd(vI32Extract)
				a.op(byte(k))
			}
		} else {
			l.pushLeaf(p, idx, at+k)
		}
		l.vector = vector
		x := a.newLocal(tI32)
		if n.Attr.Index != schedule.InBounds {
			a.set(x)
			e.clamped(x, limit)
		}
		e.times(w.Strides[axis] * size)
		rest(at + k)
		a.set(x)
		return x
	}
	l.loadIndexed(n.DType, index, static)
}

// loadIndexed pushes elements at offset static from the byte indices that index(k) computes.
func (l *nest) loadIndexed(d tensor.DType, index func(k int) local, static int) {
	var i [4]local
	i[0] = index(0)
	if !l.vector {
		l.e.loadFrom(d, i[0], static)
		return
	}
	for k := 1; k < l.Lanes; k++ {
		i[k] = index(k)
	}
	if l.Lanes == 2 {
		l.e.loadPair(i[0], static, i[1], static)
		return
	}
	l.gather(d, func(k int) { l.e.loadFrom(d, i[k], static) })
}

// takeRest returns a function that adds to the byte offset on the stack what the other axes add for element at of the row.
func (l *nest) takeRest(p *pointers, n *tensor.Node) func(at int) {
	a := l.e.a
	acc := *l.Takes[n]
	plain := len(l.Dims) == 1 && acc.Dyn == a.base && acc.Strides[0] == 0
	return func(at int) {
		if plain {
			return
		}
		a.get(p.of(acc))
		a.op(opI32Add)
		if st := acc.Strides[len(l.Dims)-1]; st*at != 0 {
			a.i32c(st * at)
			a.op(opI32Add)
		}
	}
}
