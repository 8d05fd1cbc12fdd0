package avx

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// body writes what a loop does with a vector. Results are in registers until nobody needs them; where there are too few, the one that is
// needed last goes to memory.
type body struct {
	*machine
	f        *format
	s        *Loop
	l        *schedule.Nest
	pointers map[string]*pointer
	order    []*pointer
	sums     map[*schedule.LaneSum]native.Reg
	sumOf    map[*tensor.Node]*schedule.LaneSum
	foldOf   map[*tensor.Node]*schedule.Fold
	masks    map[*schedule.Leaf]native.Reg // see hoistMasks

	flat  bool // see isFlat
	width int  // of a row in packedRows, otherwise 0

	count    int // elements in the vector: all, or what is left of a row
	unit     int // which of the vectors that are written in turn
	vector   int // which of an unrolled row
	now      int // position of the instruction that is being written
	uses     map[tensor.Value][]int
	values   [mostUnits]map[tensor.Value]*inVector // by unit
	held     [16]*inVector
	locked   [16]bool      // by the instruction that is being written
	reserved [16]bool      // by sums and masks
	spilled  map[int][]int // places in memory, by the position of their last use
	free     []int         // places in memory
	next     fetching
	quads    *schedule.Leaf // the indices that come in quads in the code that is being written
}

// mostUnits is the most vectors that are written in turn, as in loops over packed arrays. Tuned on BenchmarkLanes: with two,
// loops of f32 wait for their own results, and take a tenth longer.
const mostUnits = 4

// constant returns the place of a constant in all elements.
func (b *body) constant(bits uint64) native.Operand { return b.machine.constant(b.f.repeated(bits)) }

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

// vectors writes the loop's instructions for some vectors, of which count elements are there. They are written instruction by instruction in turn.
func (b *body) vectors(units, count int) {
	b.count, b.held = count, [16]*inVector{}
	for u := range units {
		b.values[u] = map[tensor.Value]*inVector{}
	}
	nodes := b.l.Nodes
	for at, n := range nodes {
		for b.unit = range units {
			b.now = mostUnits*at + b.unit
			b.instruction(n)
			b.settle()
		}
		if count == b.f.per {
			b.fetch(&b.next, units, at+1, len(nodes))
		}
	}
	if !b.s.within { // a result may lie where an operand is read
		for at, n := range nodes {
			if s, ok := b.l.Stores[n]; ok {
				for b.unit = range units {
					b.now = mostUnits*(len(nodes)+at) + b.unit
					b.store(n, *s, b.reg(b.value(n.Results()[0])))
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
		b.store(n, *s, native.Reg(b.values[b.unit][n.Results()[0]].reg))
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
		x.uses = append(x.uses, mostUnits*at+b.unit)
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
	case b.l.Fills(a.DType) && b.hasTwoRows():
		return b.twoRows(a)
	case b.l.Fills(a.DType):
		return b.strided(inner(a), func(k int) native.Operand { return b.place(a, k) })
	case a.DType == tensor.Bool && (inner(a) == 0 || inner(a) == 1):
		r := b.room()
		b.loadMask(r, a)
		return native.Register(r)
	}
	b.failed = true
	return native.Register(0)
}

// strided returns where the elements of a vector within one row are, whose places are stride bytes apart.
func (b *body) strided(stride int, place func(k int) native.Operand) native.Operand {
	switch stride {
	case b.f.size:
		return place(0)
	case 0:
		r := b.room()
		b.V(b.f.broadcast, r, 0, place(0))
		return native.Register(r)
	}
	return native.Register(b.gather(place))
}

// gather returns a register with the elements at places 0, 1, …, as many as there are.
func (b *body) gather(place func(k int) native.Operand) native.Reg {
	if b.f == words {
		return b.gatherWords(place)
	}
	return b.gatherDoubles(b.count, place)
}

func (b *body) gatherDoubles(count int, place func(k int) native.Operand) native.Reg {
	r := b.room()
	b.V(native.LoadSD, r, 0, place(0))
	if count > 1 {
		b.V(native.LoadHighPD, r, r, place(1))
	}
	if count > 2 {
		high := b.room()
		b.V(native.LoadSD, high, 0, place(2))
		if count > 3 {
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
		if still && stride == b.f.size {
			return native.At(native.Memory, from.Addr).By(native.AX, stride)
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
	if inner(index.Acc) == 0 { // one index selects a whole row
		if b.hasTwoRows() {
			return b.halves(inner(*from), element)
		}
		return b.reg(b.strided(inner(*from), element))
	}
	if index != b.quads || !from.Still() {
		return b.gather(element)
	}
	r := b.room()
	b.V(native.BroadcastSD, r, 0, element(0))
	return r
}

// store stores the result of n.
func (b *body) store(n *tensor.Node, s schedule.Access, x native.Reg) {
	to := b.place(s, 0)
	switch {
	case inner(s) != natural(s):
		b.failed = true
	case b.l.Fills(s.DType):
		b.storeElements(to, x)
	case s.DType == tensor.Bool:
		b.storeMask(to, x)
	case s.DType == tensor.F64:
		b.storeWidened(to, x, n.In[0].DType())
	default:
		b.failed = true
	}
}

// storeElements stores as many elements as there are.
func (b *body) storeElements(to native.Operand, x native.Reg) {
	if b.f == words {
		b.storeWords(to, x)
		return
	}
	if b.count == 3 { // which changes the register
		r := b.room()
		b.V(native.LoadPD, r, 0, native.Register(x))
		x = r
	}
	b.StoreFirst(to, x, b.count)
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
		switch {
		case b.f == words:
			b.addWords(r, b.reg(x))
		case b.count == 4:
			b.V(native.AddPD, r, r, x)
		default:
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
	if f.Node.DType != b.f.float || inner(f.Acc) != b.f.size {
		b.failed = true
		return
	}
	if f == b.columnSums() {
		b.V(native.AddPD, sumRegs[b.vector], sumRegs[b.vector], x)
		return
	}
	at := b.place(f.Acc, 0)
	sum := at
	switch { // a load that is wider than the previous row's store would stall
	case b.f == words && b.count == half:
		sum = native.Register(b.room())
		b.V(vmovupsLoad.Half(), sum.Reg, 0, at)
	case b.count < b.f.per:
		sum = native.Register(b.gather(func(k int) native.Operand { return b.place(f.Acc, k) }))
	}
	b.storeElements(at, b.combine(f.Node.Op, sum, x))
}

// combine returns a register with what a reduction makes of what it has and the next elements.
func (b *body) combine(op tensor.Op, x, y native.Operand) native.Reg {
	switch op {
	case tensor.OpReduceMin:
		return b.extreme(b.f.min, x, y)
	case tensor.OpReduceMax:
		return b.extreme(b.f.max, x, y)
	}
	i := b.f.add
	if op == tensor.OpReduceProd {
		i = b.f.mul
	}
	r := b.room()
	b.Load(r, x)
	b.V(i, r, r, y)
	return r
}
