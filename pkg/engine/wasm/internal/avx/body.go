package avx

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/engine/native"
	"github.com/drey-sampler/drey/pkg/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// body writes what a loop does with a vector. Results are in registers until nobody needs them; where there are too few, the one that is
// needed last goes to memory.
type body struct {
	*machine
	s        *Loop
	l        *schedule.Nest
	pointers map[string]*pointer
	order    []*pointer
	sums     map[*schedule.LaneSum]native.Reg
	sumOf    map[*tensor.Node]*schedule.LaneSum
	foldOf   map[*tensor.Node]*schedule.Fold
	masks    map[*schedule.Leaf]native.Reg // see hoistMasks

	count    int // elements in the vector: four, or what is left of a row
	unit     int // which of the vectors that are written in turn
	vector   int // which of an unrolled row
	now      int // position of the instruction that is being written
	uses     map[tensor.Value][]int
	values   [2]map[tensor.Value]*inVector // by unit
	held     [16]*inVector
	locked   [16]bool      // by the instruction that is being written
	reserved [16]bool      // by sums and masks
	spilled  map[int][]int // places in memory, by the position of their last use
	free     []int         // places in memory
	next     fetching
	quads    *schedule.Leaf // the indices that come in quads in the code that is being written
}

// inVector is the result of an instruction for the current vector.
type inVector struct {
	uses  []int // positions at which it is still needed
	reg   int   // -1 if in none
	place int   // -1 if not in memory
}

// plan notes where results are needed, and how each reduction accumulates.
func (b *body) plan() {
	b.sumOf, b.foldOf = map[*tensor.Node]*schedule.LaneSum{}, map[*tensor.Node]*schedule.Fold{}
	for _, s := range b.l.Sums {
		b.sumOf[s.Node] = s
	}
	for _, f := range b.l.Folds {
		b.foldOf[f.Node] = f
	}
	b.uses, b.spilled = map[tensor.Value][]int{}, map[int][]int{}
	for at, n := range b.l.Nodes {
		for i := range n.In {
			if v, ok := b.l.Made(n, i); ok {
				b.uses[v] = append(b.uses[v], at)
			}
		}
		if _, ok := b.l.Stores[n]; ok && !b.s.within {
			b.uses[n.Results()[0]] = append(b.uses[n.Results()[0]], len(b.l.Nodes)+at)
		}
	}
	for _, at := range b.uses {
		slices.Sort(at)
	}
}

// vectors writes the loop's instructions for one or two vectors, of which count elements are there. Two are written instruction by instruction in turn.
func (b *body) vectors(units, count int) {
	b.count, b.held = count, [16]*inVector{}
	for u := range units {
		b.values[u] = map[tensor.Value]*inVector{}
	}
	nodes := b.l.Nodes
	for at, n := range nodes {
		for b.unit = range units {
			b.now = 2*at + b.unit
			b.instruction(n)
			b.settle()
		}
		if count == 4 {
			b.fetch(&b.next, units, at+1, len(nodes))
		}
	}
	if !b.s.within { // a result may lie where an operand is read
		for at, n := range nodes {
			if s, ok := b.l.Stores[n]; ok {
				for b.unit = range units {
					b.now = 2*(len(nodes)+at) + b.unit
					b.store(*s, b.reg(b.value(n.Results()[0])))
					b.settle()
				}
			}
		}
	}
	b.unit = 0
}

// instruction writes n for the current unit.
func (b *body) instruction(n *tensor.Node) {
	switch {
	case n.Op.IsReduction():
		b.reduce(n)
		return
	case schedule.IsView(n.Op):
		b.define(n, b.reg(b.leaf(b.l.Leaves[n.Results()[0]])))
	case n.Op == tensor.OpTake:
		b.define(n, b.take(n))
	default:
		b.define(n, b.element(n))
	}
	if s, ok := b.l.Stores[n]; ok && b.s.within {
		b.store(*s, native.Reg(b.values[b.unit][n.Results()[0]].reg))
	}
}

// settle ends an instruction: what nobody needs any more gives its register up.
func (b *body) settle() {
	b.locked = [16]bool{}
	b.drop()
}

// drop forgets results that are not needed after the current instruction.
func (b *body) drop() {
	for r, v := range b.held {
		if v != nil && v.after(b.now) < 0 {
			b.held[r], v.reg = nil, -1
		}
	}
	b.free = append(b.free, b.spilled[b.now]...)
	delete(b.spilled, b.now)
}

// after returns the first position after now at which v is needed, -1 if there is none.
func (v *inVector) after(now int) int {
	for len(v.uses) > 0 && v.uses[0] <= now {
		v.uses = v.uses[1:]
	}
	if len(v.uses) == 0 {
		return -1
	}
	return v.uses[0]
}

// room returns a register for the current instruction.
func (b *body) room() native.Reg {
	best, far := -1, -1
	for r, v := range b.held {
		if b.locked[r] || b.reserved[r] {
			continue
		}
		if v == nil {
			best = r
			break
		}
		if next := v.after(b.now - 1); next > far {
			best, far = r, next
		}
	}
	if best < 0 {
		b.failed = true
		return 0
	}
	if v := b.held[best]; v != nil {
		if v.place < 0 {
			v.place = b.spill()
			last := v.uses[len(v.uses)-1]
			b.spilled[last] = append(b.spilled[last], v.place)
			b.Store(native.At(native.Memory, v.place), native.Reg(best))
		}
		b.held[best], v.reg = nil, -1
	}
	b.locked[best] = true
	return native.Reg(best)
}

// spill returns a place for a vector in memory.
func (b *body) spill() int {
	if k := len(b.free); k > 0 {
		at := b.free[k-1]
		b.free = b.free[:k-1]
		return at
	}
	return b.memory.Alloc(32)
}

// define notes that n's result is in r.
func (b *body) define(n *tensor.Node, r native.Reg) {
	v := n.Results()[0]
	x := &inVector{reg: int(r), place: -1}
	for _, at := range b.uses[v] {
		x.uses = append(x.uses, 2*at+b.unit)
	}
	b.values[b.unit][v], b.held[r] = x, x
}

// value returns where a result is.
func (b *body) value(v tensor.Value) native.Operand {
	x := b.values[b.unit][v]
	if x.reg >= 0 {
		b.locked[x.reg] = true
		return native.Register(native.Reg(x.reg))
	}
	return native.At(native.Memory, x.place)
}

// operand returns where operand i of n is: in a register or in memory.
func (b *body) operand(n *tensor.Node, i int) native.Operand {
	if v, ok := b.l.Made(n, i); ok {
		return b.value(v)
	}
	return b.leaf(b.l.Leaves[n.In[i]])
}

// reg returns a register with an operand. It is not to be changed.
func (b *body) reg(o native.Operand) native.Reg {
	if !o.Mem {
		return o.Reg
	}
	r := b.room()
	b.Load(r, o)
	return r
}

// leaf returns where an operand is that the loop does not compute itself.
func (b *body) leaf(f *schedule.Leaf) native.Operand {
	if f.Scalar.IsValid() && schedule.IsConstant(f.Scalar) {
		return b.constant(schedule.Mask(f.Scalar))
	}
	if at, ok := b.s.Places[f]; ok {
		return native.At(native.Memory, at)
	}
	if r, ok := b.masks[f]; ok {
		return native.Register(r)
	}
	a := f.Acc
	switch {
	case schedule.Wide(a.DType) && inner(a) == 8:
		return b.place(a, 0)
	case schedule.Wide(a.DType) && inner(a) == 0:
		r := b.room()
		b.V(native.BroadcastSD, r, 0, b.place(a, 0))
		return native.Register(r)
	case schedule.Wide(a.DType):
		return native.Register(b.gather(func(k int) native.Operand { return b.place(a, k) }))
	case a.DType == tensor.Bool && (inner(a) == 0 || inner(a) == 1):
		r := b.room()
		b.loadMask(r, a)
		return native.Register(r)
	}
	b.failed = true
	return native.Register(0)
}

// gather returns a register with the doubles at places 0 … 3, as many as there are.
func (b *body) gather(place func(k int) native.Operand) native.Reg {
	r := b.room()
	b.V(native.LoadSD, r, 0, place(0))
	if b.count > 1 {
		b.V(native.LoadHighPD, r, r, place(1))
	}
	if b.count > 2 {
		high := b.room()
		b.V(native.LoadSD, high, 0, place(2))
		if b.count > 3 {
			b.V(native.LoadHighPD, high, high, place(3))
		}
		b.V(native.Insert128, r, r, native.Register(high), 1)
	}
	return r
}

// take returns a register with elements whose indices are in memory.
func (b *body) take(n *tensor.Node) native.Reg {
	from := b.l.Takes[n]
	if from == nil {
		return b.reg(b.leaf(b.l.Leaves[n.In[0]]))
	}
	index := b.l.Leaves[n.In[1]]
	if index == nil || index.Scalar.IsValid() || n.Attr.Index != schedule.InBounds || index.Acc.DType != tensor.I32 {
		b.failed = true
		return 0
	}
	w := b.l.Plan.View(n.In[0])
	stride := w.Strides[n.Attr.Axis] * w.Root.DType().Size()
	element := func(k int) native.Operand {
		b.LoadInt32(native.AX, b.place(index.Acc, k))
		still := from.Still() && from.Dyn == 0
		if still && stride == 8 {
			return native.At(native.Memory, from.Addr).By(native.AX, 8)
		}
		b.Times(native.AX, native.AX, stride)
		if still {
			return native.At(native.Memory, from.Addr).By(native.AX, 1)
		}
		o := b.place(*from, k)
		if o.Indexed {
			b.Address(native.AX, native.At(native.AX, 0).By(o.Index, o.Scale))
		}
		return native.At(o.Base, o.Disp).By(native.AX, 1)
	}
	if inner(index.Acc) == 0 && inner(*from) == 8 { // one index selects a whole row
		return b.reg(element(0))
	}
	if index != b.quads || !from.Still() {
		return b.gather(element)
	}
	r := b.room()
	b.V(native.BroadcastSD, r, 0, element(0))
	return r
}

// store stores a result.
func (b *body) store(s schedule.Access, x native.Reg) {
	to := b.place(s, 0)
	switch {
	case schedule.Wide(s.DType) && inner(s) == 8:
		if b.count == 3 { // which changes the register
			r := b.room()
			b.V(native.LoadPD, r, 0, native.Register(x))
			x = r
		}
		b.StoreFirst(to, x, b.count)
	case s.DType == tensor.Bool && inner(s) == 1:
		b.Signs(native.AX, x)
		b.Times(native.AX, native.AX, 0x204081) // a bit to each byte
		b.And32(native.AX, 0x01010101)
		b.StoreBytes(to, native.AX, b.count)
	default:
		b.failed = true
	}
}

// reduce adds the vector to a sum.
func (b *body) reduce(n *tensor.Node) {
	x := b.operand(n, 0)
	if s := b.sumOf[n]; s != nil {
		r, ok := b.sums[s]
		at := native.At(native.Memory, b.s.Sums[s])
		if !ok {
			r = b.room()
			b.Load(r, at)
		}
		if b.count == 4 {
			b.V(native.AddPD, r, r, x)
		} else {
			t := b.room()
			b.V(native.AddPD, t, r, x)
			b.V(native.BlendPD, r, r, native.Register(t), 1<<b.count-1)
		}
		if !ok {
			b.Store(at, r)
		}
		return
	}
	b.fold(b.foldOf[n], x)
}

// fold combines the vector with an accumulator in memory.
func (b *body) fold(f *schedule.Fold, x native.Operand) {
	if f.Node.DType != tensor.F64 || inner(f.Acc) != 8 {
		b.failed = true
		return
	}
	if f == b.columnSums() {
		b.V(native.AddPD, sumRegs[b.vector], sumRegs[b.vector], x)
		return
	}
	at := b.place(f.Acc, 0)
	sum := at
	if b.count < 4 { // a load that is wider than the previous row's store would stall
		sum = native.Register(b.gather(func(k int) native.Operand { return b.place(f.Acc, k) }))
	}
	b.StoreFirst(at, b.combine(f.Node.Op, sum, x), b.count)
}

// combine returns a register with what a reduction makes of what it has and the next elements.
func (b *body) combine(op tensor.Op, x, y native.Operand) native.Reg {
	switch op {
	case tensor.OpReduceMin:
		return b.extreme(native.MinPD, x, y)
	case tensor.OpReduceMax:
		return b.extreme(native.MaxPD, x, y)
	}
	i := native.AddPD
	if op == tensor.OpReduceProd {
		i = native.MulPD
	}
	r := b.room()
	b.Load(r, x)
	b.V(i, r, r, y)
	return r
}
