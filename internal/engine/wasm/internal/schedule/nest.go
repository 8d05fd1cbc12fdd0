package schedule

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Nest is a fused loop in terms of memory: what it reads and writes, and how that goes from element to element.
type Nest struct {
	*Item
	Lanes  int // as Item.Lanes, unless a loop of single words is written with vectors
	Plan   *Plan
	w      Places
	Dims   []int
	Leaves map[tensor.Value]*Leaf // by operand Value
	Stores map[*tensor.Node]*Access
	Takes  map[*tensor.Node]*Access // what the axes other than the taken one add to an address
	Sums   []*LaneSum
	Folds  []*Fold

	// As often as instructions have them, in the order of these.
	Operands []*Leaf
	Accesses []*Access
}

// Local is the index of a local of the module's function. The first one is always zero.
type Local int

// Places says where a loop finds what others have computed.
type Places interface {
	// AtHand sees to it that a scalar is in a local.
	AtHand(v tensor.Value)
	// AccessOf returns the access to a view, with strides in bytes. Where one is negative, or back is set, Dyn has all of the address, so that
	// no index falls below zero.
	AccessOf(w View, strides []int, back bool) Access
}

// Access is a strided access of a loop to memory: element (i0, i1, …) lies at Addr + Dyn + Σ Strides[k]·ik bytes.
type Access struct {
	DType   tensor.DType
	Addr    int
	Dyn     Local
	Strides []int // bytes, one per dimension of the nest
	Short   bool  // memory has the rows of a block alone
}

// Still reports whether an access finds the same element everywhere.
func (a Access) Still() bool {
	return !slices.ContainsFunc(a.Strides, func(s int) bool { return s != 0 })
}

// Leaf is an operand that a loop does not compute itself.
type Leaf struct {
	Acc    Access
	Scalar tensor.Value // set where the operand is one scalar
}

// LaneSum is a sum in four lanes.
type LaneSum struct {
	Node  *tensor.Node
	Full  bool   // over the whole domain, not per row
	Store Access // of each row's
}

// Fold is a reduction that accumulates in memory.
type Fold struct {
	Node *tensor.Node
	Acc  Access
}

// Nest describes a loop. With rows its first dimension stays apart, so that it can run over a block of rows at a time.
func (p *Plan) Nest(it *Item, rows bool, w Places) *Nest {
	l := &Nest{Item: it, Lanes: it.Lanes, Plan: p, w: w, Dims: slices.Clone(it.Domain), Leaves: map[tensor.Value]*Leaf{}, Stores: map[*tensor.Node]*Access{}, Takes: map[*tensor.Node]*Access{}}
	if len(l.Dims) == 0 {
		l.Dims = []int{1}
	}
	for _, n := range it.Nodes {
		l.describe(n)
	}
	l.list()
	l.collapse(rows)
	return l
}

// describe lists what an instruction reads and writes.
func (l *Nest) describe(n *tensor.Node) {
	v := n.Results()[0]
	if IsView(n.Op) {
		w := l.Plan.Through(v)
		if w.Root == v { // a reshape that no strides express: its operand is a block
			x := l.Plan.View(n.In[0])
			w = View{Root: x.Root, Off: x.Off, Strides: tensor.Strides(n.Shape)}
		}
		l.addLeaf(v, w, n.Shape)
	}
	for i, x := range n.In {
		l.describeOperand(n, i, x)
	}
	if n.Op == tensor.OpTake {
		l.describeTake(n)
	}
	if n.Op.IsReduction() {
		l.describeReduction(n)
	} else if _, ok := l.Plan.Address(v); ok {
		s := l.result(n, squeezeStrides(n.Shape, tensor.Strides(n.Shape), n.DType.Size()))
		l.Stores[n] = &s
	}
}

func (l *Nest) describeOperand(n *tensor.Node, i int, x tensor.Value) {
	switch {
	case IsView(n.Op), n.Op == tensor.OpTake && i == 0, l.Plan.InRegister(l.Item, n, i):
		return
	case Standalone(n):
		shape := x.Shape()
		w := l.Plan.View(x)
		flat := append(slices.Clone(shape[:n.Attr.Axis]), tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2]))
		l.addLeaf(x, View{Root: w.Root, Off: w.Off, Strides: tensor.Strides(flat)}, flat)
	case n.Op == tensor.OpTake:
		w := l.Plan.View(x) // the index, seen in the shape of the result
		b := View{Root: w.Root, Off: w.Off, Dyn: w.Dyn, Strides: make([]int, len(n.Shape))}
		copy(b.Strides[n.Attr.Axis:], w.Strides)
		l.addLeaf(x, b, n.Shape)
	default:
		l.addLeaf(x, l.Plan.View(x), x.Shape())
	}
}

func (l *Nest) addLeaf(x tensor.Value, w View, shape []int) {
	if l.Leaves[x] != nil {
		return
	}
	f := &Leaf{}
	l.Leaves[x] = f
	if IsScalar(w.Root) {
		f.Scalar = w.Root
		if !IsConstant(w.Root) {
			l.w.AtHand(w.Root)
		}
		return
	}
	f.Acc = l.w.AccessOf(w, squeezeStrides(shape, w.Strides, w.Root.DType().Size()), false)
}

// describeTake works out what the axes other than the taken one add to an address.
func (l *Nest) describeTake(n *tensor.Node) {
	w := l.Plan.View(n.In[0])
	if IsScalar(w.Root) {
		l.addLeaf(n.In[0], w, n.In[0].Shape())
		return
	}
	axis, idxRank := n.Attr.Axis, n.In[1].Rank()
	strides := make([]int, len(n.Shape))
	copy(strides, w.Strides[:axis])
	copy(strides[axis+idxRank:], w.Strides[axis+1:])
	acc := l.w.AccessOf(w, squeezeStrides(n.Shape, strides, w.Root.DType().Size()), w.Strides[axis] < 0)
	l.Takes[n] = &acc
}

func (l *Nest) describeReduction(n *tensor.Node) {
	size, st := n.DType.Size(), tensor.Strides(n.Shape)
	if n.Op == tensor.OpReduceSum && n.Attr.Order == tensor.SumLanes {
		s := &LaneSum{Node: n, Full: len(Squeezed(n.Shape)) == 0}
		if !SumsUp(n) {
			s.Store = l.result(n, append(squeezeStrides(n.Shape, st, size), 0))
		}
		l.Sums = append(l.Sums, s)
		return
	}
	full := slices.Concat(st[:n.Attr.Axis], make([]int, n.Attr.Axis2-n.Attr.Axis), st[n.Attr.Axis:])
	l.Folds = append(l.Folds, &Fold{n, l.result(n, squeezeStrides(n.In[0].Shape(), full, size))})
}

// result returns the access to the result of n.
func (l *Nest) result(n *tensor.Node, strides []int) Access {
	v := n.Results()[0]
	at, ok := l.Plan.Address(v)
	if !ok {
		panic(fmt.Sprintf("wasm: %s of %s has no place in memory", n.Op, v))
	}
	return Access{DType: n.DType, Addr: at, Strides: strides, Short: l.Plan.InBlocks(v)}
}

// squeezeStrides returns byte strides for the axes of shape that are not of length one.
func squeezeStrides(shape, strides []int, size int) []int {
	var out []int
	for i, n := range shape {
		if n != 1 {
			out = append(out, strides[i]*size)
		}
	}
	if len(out) == 0 {
		out = []int{0}
	}
	return out
}

// list collects operands and accesses.
func (l *Nest) list() {
	operand := func(v tensor.Value) {
		f := l.Leaves[v]
		if f == nil {
			return
		}
		l.Operands = append(l.Operands, f)
		if !f.Scalar.IsValid() {
			l.Accesses = append(l.Accesses, &f.Acc)
		}
	}
	for _, n := range l.Nodes {
		operand(n.Results()[0])
		for _, v := range n.In {
			operand(v)
		}
		for _, a := range []*Access{l.Takes[n], l.Stores[n]} {
			if a != nil {
				l.Accesses = append(l.Accesses, a)
			}
		}
	}
	for _, s := range l.Sums {
		if !s.Full {
			l.Accesses = append(l.Accesses, &s.Store)
		}
	}
	for _, m := range l.Folds {
		l.Accesses = append(l.Accesses, &m.Acc)
	}
}

// collapse joins neighbouring dimensions that every access walks as one. Rows that are summed stay apart, and so does the
// first dimension where keepFirst is set.
func (l *Nest) collapse(keepFirst bool) {
	rows := false
	for _, s := range l.Sums {
		rows = rows || !s.Full
	}
	for k := len(l.Dims) - 2; k >= 0; k-- {
		if rows && k == len(l.Dims)-2 || keepFirst && k == 0 {
			continue
		}
		if slices.ContainsFunc(l.Accesses, func(a *Access) bool { return a.Strides[k] != a.Strides[k+1]*l.Dims[k+1] }) {
			continue
		}
		for _, a := range l.Accesses {
			if len(a.Strides) == len(l.Dims) { // it is not cut already, for another instruction
				a.Strides = slices.Delete(slices.Clone(a.Strides), k, k+1)
			}
		}
		l.Dims[k] *= l.Dims[k+1]
		l.Dims = slices.Delete(l.Dims, k+1, k+2)
	}
}

// Made returns what operand i of n is among the results of the same loop, and false if it comes from elsewhere.
func (l *Nest) Made(n *tensor.Node, i int) (tensor.Value, bool) {
	if !l.Plan.InRegister(l.Item, n, i) {
		return tensor.Value{}, false
	}
	return l.Plan.View(n.In[i]).Root, true
}

// Fills reports whether elements of dtype d fill the lanes of a vector; truth values do not.
func (l *Nest) Fills(d tensor.DType) bool {
	if l.Lanes == 4 {
		return Word(d)
	}
	return Wide(d)
}

// Shared reports whether all elements of a loop of vectors take the same of an operand, which isn't known before.
func (l *Nest) Shared(f *Leaf) bool {
	if f.Scalar.IsValid() {
		return !IsConstant(f.Scalar)
	}
	return l.Fills(f.Acc.DType) && f.Acc.Still()
}

// ClampConstant returns which operand of a float minimum or maximum is a constant that is neither NaN nor zero, -1 if
// none is.
func (l *Nest) ClampConstant(n *tensor.Node) int {
	if n.Op != tensor.OpMin && n.Op != tensor.OpMax {
		return -1
	}
	for c := range 2 {
		w := l.Plan.View(n.In[c])
		if m := w.Root.Node(); IsScalar(w.Root) && m.Op == tensor.OpConst {
			if v := tensor.DecodeFloat(m.DType, m.Attr.Array.Bits[0]); v == v && v != 0 {
				return c
			}
		}
	}
	return -1
}

// Mask returns the bits of a constant scalar in a lane; a truth value is a mask.
func Mask(v tensor.Value) uint64 {
	n := v.Node()
	if n.Op == tensor.OpIota {
		return 0
	}
	if n.DType == tensor.Bool {
		return -n.Attr.Array.Bits[0]
	}
	return n.Attr.Array.Bits[0]
}

// Identity returns the value a reduction starts from.
func Identity(n *tensor.Node) uint64 {
	d := n.DType
	switch n.Op {
	case tensor.OpReduceProd:
		return tensor.EncodeFloat(d, 1)
	case tensor.OpReduceAll:
		return 1
	case tensor.OpReduceMin, tensor.OpReduceMax:
		sign := 1.0
		if n.Op == tensor.OpReduceMax {
			sign = -1
		}
		switch d {
		case tensor.F32, tensor.F64:
			return tensor.EncodeFloat(d, math.Inf(int(sign)))
		case tensor.I32:
			return map[float64]uint64{1: math.MaxInt32, -1: 1 << 31}[sign]
		case tensor.I64:
			return map[float64]uint64{1: math.MaxInt64, -1: 1 << 63}[sign]
		case tensor.U32:
			return map[float64]uint64{1: math.MaxUint32, -1: 0}[sign]
		case tensor.U64:
			return map[float64]uint64{1: math.MaxUint64, -1: 0}[sign]
		}
	}
	return 0
}
