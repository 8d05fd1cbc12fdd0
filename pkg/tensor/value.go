package tensor

import (
	"slices"
	"strings"
)

// Value is a traced value: a handle to one result of a program that is being built. The zero Value means absent.
// Values are immutable and comparable; they belong to one trace and one region of it.
type Value struct{ n *Node }

// Node is one instruction of a program. Passes and engines read nodes; only this package creates them.
type Node struct {
	Op      Op
	DType   DType
	cut     bool // an integer division written in user code
	In      []Value
	Attr    *Attr // never nil; read-only, because copies of the instruction share it
	Shape   []int
	Regions []*Region
	ID      int // position in its trace, unique within a Func

	several *several // of While, Cond, Scan and Call
	owner   *builder // nil while the node is built from literals alone
	region  *Region
	weak    *literal
}

// several holds the results of a multi-result instruction.
type several struct {
	specs []spec
	gets  []Value // the OpGet instructions, which follow the node
}

// noAttr is the Attr of instructions without attributes.
var noAttr = &Attr{}

// indices holds shared Attrs for the first parameters and results, since programs have thousands of them.
var indices = func() (out [64]Attr) {
	for i := range out {
		out[i].Index = i
	}
	return out
}()

// indexed returns the Attr of a parameter or result without a name.
func indexed(i int) *Attr {
	if i < len(indices) {
		return &indices[i]
	}
	return &Attr{Index: i}
}

type spec struct {
	dtype DType
	shape []int
}

// Region is a sequence of instructions with parameters and results: a Func's body, or a body of control flow. It may
// use Values of the regions around it.
type Region struct {
	Params  []Value
	Nodes   []*Node // in execution order, parameters left out
	Results []Value
	parent  *Region
}

// Inputs returns the Values that n reads: its operands, then those that its regions capture. The caller must not
// modify the elements.
func (n *Node) Inputs() []Value {
	in := n.In[:len(n.In):len(n.In)]
	for _, r := range n.Regions {
		in = append(in, r.Captures()...)
	}
	return in
}

// Captures returns the Values of enclosing regions that r or its nested regions use, in order of first use.
func (r *Region) Captures() []Value {
	inside := map[*Node]bool{}
	seen := map[*Node]bool{}
	var out []Value
	use := func(vs []Value) {
		for _, v := range vs {
			if n := v.Node(); !inside[n] && !seen[n] {
				seen[n] = true
				out = append(out, v)
			}
		}
	}
	var walk func(r *Region)
	walk = func(r *Region) {
		for _, p := range r.Params {
			inside[p.Node()] = true
		}
		for _, n := range r.Nodes {
			if n.Op != OpGet {
				use(n.In)
			}
			inside[n] = true
			for _, s := range n.Regions {
				walk(s)
			}
		}
		use(r.Results)
	}
	walk(r)
	return out
}

// builder is the state of one trace.
type builder struct {
	float   DType
	cur     *Region
	nextID  int
	adopted map[adoptKey]Value
	params  map[*Node]Param // of the program
	root    *Region         // its body
	slab    []Node          // preallocated nodes: allocating them one by one costs about 5% of compile time
	places  []Value         // likewise, for operands
}

// nodesAtOnce is the number of nodes in a slab, about 10 KiB.
const nodesAtOnce = 32

// node returns memory for a node.
func (b *builder) node() *Node {
	if len(b.slab) == 0 {
		b.slab = make([]Node, nodesAtOnce)
	}
	n := &b.slab[0]
	b.slab = b.slab[1:]
	return n
}

// operands returns memory for n operands of a node.
func (b *builder) operands(n int) []Value {
	if len(b.places) < n {
		b.places = make([]Value, max(n, 4*nodesAtOnce))
	}
	out := b.places[:n:n]
	b.places = b.places[n:]
	return out
}

type adoptKey struct {
	n      *Node
	want   DType
	region *Region
}

// Absent returns a Value that is invalid, like the zero Value, but has a dtype. It represents data that were not
// supplied.
func Absent(d DType) Value { return Value{&Node{DType: d}} }

// IsValid reports whether v is present. It is false for an absent optional field and for the zero Value.
func (v Value) IsValid() bool { return v.n != nil && v.n.Op != OpInvalid }

// Node returns the instruction that produces v, for passes over programs.
func (v Value) Node() *Node { return v.n }

// Shape returns the dimensions; callers must not change the slice. A scalar has none.
func (v Value) Shape() []int { return v.node("shape").Shape }

// Rank returns the number of dimensions.
func (v Value) Rank() int { return len(v.Shape()) }

// Dim returns the length of an axis; negative axes count from the last.
func (v Value) Dim(axis int) int {
	s := v.Shape()
	return s[normAxis(OpInvalid, axis, len(s))]
}

// Size returns the number of elements.
func (v Value) Size() int { return NumElements(v.Shape()) }

// DType returns the element type, also for a Value from Absent. A Value built only from Go numbers has a literal dtype
// until it joins a trace.
func (v Value) DType() DType {
	if v.n == nil {
		v.node("dtype")
	}
	return v.n.DType
}

// String describes v for messages: its dtype and shape.
func (v Value) String() string {
	if !v.IsValid() {
		return "absent value"
	}
	return strings.Replace(FormatShape(v.n.DType, v.n.Shape), " literal", "", 1)
}

func (v Value) node(what string) *Node {
	if !v.IsValid() {
		failAbsent(what)
	}
	return v.n
}

// value returns v. Structs that embed a Value inherit it, which is how Lift recognises them.
func (v Value) value() Value { return v }

// Lift converts x to a Value. x may be a Value, a struct that embeds one, or a constant: a Go number, a bool or a
// nested slice of numbers.
func Lift(x any) Value {
	switch x := x.(type) {
	case interface{ value() Value }:
		if !x.value().IsValid() {
			failAbsent("operand")
		}
		return x.value()
	case *Array:
		return Value{&Node{Op: OpConst, Attr: &Attr{Array: x}, DType: x.DType, Shape: x.Shape}}
	}
	dt, shape, bits, lit, problem := arrayFromGo(x)
	if problem != "" {
		Fail("operand", "%s", problem)
	}
	n := &Node{Op: OpConst, Attr: noAttr, DType: dt, Shape: shape, weak: lit}
	if lit == nil {
		n.Attr = &Attr{Array: &Array{DType: dt, Shape: shape, Bits: bits}}
	}
	return Value{n}
}

// Static returns the elements of v as float64 if v is a constant built from Go numbers, and false otherwise. It allows
// checks at trace time, such as that of the sign of a scale.
func Static(v Value) ([]float64, bool) {
	if v.n == nil {
		return nil, false
	}
	switch n := v.n; {
	case n.Op == OpConst && n.Attr.Array != nil:
		return n.Attr.Array.Float64s(), true
	case n.Op == OpConst:
		a, problem := n.weak.resolve(F64, n.Shape)
		if problem == "" {
			return a.Float64s(), true
		}
	case n.Op == OpBroadcast || n.Op == OpReshape || n.Op == OpConvert && n.DType.IsFloat():
		return Static(n.In[0])
	case n.Op == OpNeg:
		if s, ok := Static(n.In[0]); ok {
			out := make([]float64, len(s))
			for i, x := range s {
				out[i] = -x
			}
			return out, true
		}
	}
	return nil, false
}

// emit records an instruction. Operands that belong to no trace join the trace of the others; where none belongs to a
// trace, the result belongs to none.
func emit(op Op, attr *Attr, in ...Value) Value {
	if attr == nil {
		attr = noAttr
	}
	b := ownerOf(in)
	if b == nil {
		out := infer(op, attr, in)
		return Value{&Node{Op: op, In: slices.Clone(in), Attr: attr, DType: out.dtype, Shape: out.shape}}
	}
	in = b.adoptAll(op, in)
	out := infer(op, attr, in)
	n := b.node()
	*n = Node{Op: op, In: in, Attr: attr, DType: out.dtype, Shape: out.shape, owner: b}
	b.append(n)
	return Value{n}
}

// Emit records one instruction without regions, checking operands as the tracing functions do: for passes that copy
// programs. Elementwise operands must have one shape. attr is nil where op has none. An *Attr is shared with the
// instruction and must not be changed afterwards; an Attr is copied.
func Emit(op Op, attr Attributes, in ...Value) Value {
	switch attr := attr.(type) {
	case *Attr:
		return emit(op, attr, in...)
	case Attr:
		return emit(op, &attr, in...)
	}
	return emit(op, nil, in...)
}

func ownerOf(in []Value) *builder {
	for _, v := range in {
		if v.n != nil && v.n.owner != nil {
			return v.n.owner
		}
	}
	return nil
}

func (b *builder) append(n *Node) {
	b.checkOpen(n.Op)
	n.ID = b.nextID
	b.nextID++
	n.region = b.cur
	b.cur.Nodes = append(b.cur.Nodes, n)
}

// checkOpen panics if the trace has ended.
func (b *builder) checkOpen(op Op) {
	if b.cur == nil {
		fail(op, "an operand belongs to a program that is finished: a Value can't be kept for later")
	}
}

// checkVisible panics unless v may be used in the current region.
func (b *builder) checkVisible(op Op, v Value) {
	if v.n.owner != b {
		fail(op, "operand %s belongs to another trace", v)
	}
	b.checkOpen(op)
	for r := b.cur; r != nil; r = r.parent {
		if v.n.region == r {
			return
		}
	}
	fail(op, "operand %s is not visible here: what a While, Cond or Scan body makes must be returned by the body, and a function with its own derivative takes all it uses as arguments", v)
}

// adoptAll gives weak operands the dtype of the strong ones and copies free operands into the trace.
func (b *builder) adoptAll(op Op, in []Value) []Value {
	want := Invalid
	if unifies(op) {
		for i, v := range in {
			if sharesDType(op, i) && !v.n.DType.IsLiteral() {
				want = v.n.DType
				break
			}
			if sharesDType(op, i) && v.n.DType == weakFloat { // integer literals among the operands become floats too
				want = b.float
			}
		}
	}
	out := b.operands(len(in))
	for i, v := range in {
		w := want
		if !sharesDType(op, i) || !v.n.DType.IsLiteral() {
			w = Invalid
		}
		if v.n.owner == nil {
			v = b.adopt(v, w)
		}
		b.checkVisible(op, v)
		out[i] = v
	}
	return out
}

// sharesDType reports whether operand i of an operation has the dtype that its operands share: conditions and indices
// do not.
func sharesDType(op Op, i int) bool {
	switch op {
	case OpSelect:
		return i > 0
	case OpScatterAdd, OpScatter:
		return i != 1
	case OpDynamicUpdate:
		return i < 2
	case OpTake, OpDynamicSlice:
		return i == 0
	}
	return true
}

// unifies reports whether all operands of op must share one dtype.
func unifies(op Op) bool {
	switch op {
	case OpTake, OpDynamicSlice, OpWhile, OpCond, OpScan, OpCall:
		return false
	}
	return true
}

// adopt copies a free value into the trace; weak literals take dtype want, or the default of the trace.
func (b *builder) adopt(v Value, want DType) Value {
	n := v.n
	if want == Invalid && n.DType.IsLiteral() {
		want = b.float
		if n.DType == weakInt {
			want = I32
		}
	}
	key := adoptKey{n, want, b.cur}
	if got, ok := b.adopted[key]; ok {
		return got
	}
	out := b.adoptNode(n, want)
	b.adopted[key] = out
	return out
}

func (b *builder) adoptNode(n *Node, want DType) Value {
	if n.Op == OpConst || n.Op == OpIota { // no operand whose trace it could join
		m := b.node()
		*m = Node{Op: n.Op, Attr: n.Attr, DType: n.DType, Shape: n.Shape, owner: b}
		if n.weak != nil {
			a, problem := n.weak.resolve(want, n.Shape)
			if problem != "" {
				Fail("operand", "%s", problem)
			}
			m.Attr, m.DType = &Attr{Array: a}, want
		}
		b.append(m)
		return Value{m}
	}
	in := make([]Value, len(n.In))
	for i, v := range n.In {
		w := Invalid
		if v.n.DType.IsLiteral() && sharesDType(n.Op, i) {
			w = operandDType(n, v, want, b.float)
		}
		in[i] = b.adopt(v, w)
	}
	if n.Op == OpConvert && n.Attr.DType == weakFloat {
		return emit(OpConvert, &Attr{DType: b.float}, in...)
	}
	out := emit(n.Op, n.Attr, in...)
	out.n.cut = n.cut
	return out
}

// operandDType chooses the dtype of a weak operand v of a free node n whose result is wanted as want.
func operandDType(n *Node, v Value, want, float DType) DType {
	for i, o := range n.In { // a comparison or select beside a typed literal
		if o != v && sharesDType(n.Op, i) && !o.n.DType.IsLiteral() && o.n.DType != Bool && unifies(n.Op) {
			return o.n.DType
		}
	}
	if n.DType.IsLiteral() {
		return want
	}
	for _, o := range n.In {
		if o.n.DType == weakFloat || n.Op == OpIsFinite {
			return float
		}
	}
	return Invalid
}
