package simplify

import (
	"encoding/binary"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// graph is a program during rewriting. Its nodes are hash-consed, so equal nodes are shared across regions, and have no
// fixed position until place assigns them to regions.
type graph struct {
	nodes   []*node // by seq: operands before their users, bodies before the instruction that has them
	slab    []node  // preallocated nodes
	places  []*node // preallocated operands
	table   map[key]*node
	calls   map[callKey]inlinedCall
	root    *region
	cur     *region             // the region that is being read, home of instructions with regions
	env     []*node             // by the ID of the original node
	scalars map[scalarKey]*node // the scalar constants, which are found faster here than in table
	indices []*tensor.Attr      // see indexed
	buf     []byte

	exact   bool // only rewrites that keep all bits
	inexact int  // number of rewrites that may have changed bits
}

// node is an instruction. It is immutable except for the annotations of markLive and place.
type node struct {
	op    tensor.Op
	attr  *tensor.Attr
	dtype tensor.DType
	shape []int
	in    []*node
	seq   int
	home  *region // the innermost region whose parameters it depends on; it can be computed there or deeper

	regions []*region // of While, Cond and Scan
	results []*node   // its OpGet nodes

	live   bool
	demand []*region // regions that use it, some more than once
	places []placed  // set by place; then, during emission, a stack of its copies in the open regions
}

// placed is a node's copy in a region.
type placed struct {
	region *region
	value  tensor.Value
}

// region is a body of control flow.
type region struct {
	parent  *region
	depth   int
	loop    bool  // a loop region rather than a branch, so invariants are hoisted out of it
	owner   *node // the instruction it belongs to, once that is made
	params  []*node
	results []*node
	order   []*node // the nodes that place assigns here
	needs   *node   // the last node that settle found this region to need
	open    bool    // it is being emitted
}

// key identifies equal instructions. Operands are given by seq + 1; more than three and attributes are in rest.
type key struct {
	op      tensor.Op
	dtype   tensor.DType
	a, b, c int32
	rest    string
}

func newGraph() *graph {
	r := &region{}
	return &graph{root: r, cur: r, scalars: map[scalarKey]*node{}, calls: map[callKey]inlinedCall{}}
}

// nodesAtOnce is the number of nodes in a slab. There are thousands, all freed when the program is emitted.
const nodesAtOnce = 64

// add allocates a node and assigns its sequence number.
func (g *graph) add(n node) *node {
	if len(g.slab) == 0 {
		g.slab = make([]node, nodesAtOnce)
	}
	at := &g.slab[0]
	g.slab = g.slab[1:]
	n.seq = len(g.nodes)
	*at = n
	g.nodes = append(g.nodes, at)
	return at
}

// operands returns a copy of in for a node to keep.
func (g *graph) operands(in []*node) []*node {
	if len(g.places) < len(in) {
		g.places = make([]*node, max(len(in), 4*nodesAtOnce))
	}
	out := g.places[:len(in):len(in)]
	g.places = g.places[len(in):]
	copy(out, in)
	return out
}

// indexed returns the attributes of parameter or result i, which all regions share.
func (g *graph) indexed(i int) *tensor.Attr {
	for len(g.indices) <= i {
		g.indices = append(g.indices, &tensor.Attr{Index: len(g.indices)})
	}
	return g.indices[i]
}

func (g *graph) param(r *region, i int, like *tensor.Node) *node {
	return g.add(node{op: tensor.OpParam, attr: g.indexed(i), dtype: like.DType, shape: like.Shape, home: r})
}

// intern returns the existing node with these contents, or a new one.
func (g *graph) intern(op tensor.Op, attr *tensor.Attr, d tensor.DType, shape []int, in ...*node) *node {
	k := g.key(op, attr, d, in)
	if n, ok := g.table[k]; ok {
		return n
	}
	home := g.root
	for _, x := range in {
		if x.home.depth > home.depth {
			home = x.home
		}
	}
	n := g.add(node{op: op, attr: attr, dtype: d, shape: shape, in: g.operands(in), home: home})
	g.table[k] = n
	return n
}

func (g *graph) key(op tensor.Op, attr *tensor.Attr, d tensor.DType, in []*node) key {
	k := key{op: op, dtype: d}
	ids := [3]int32{}
	for i := range min(3, len(in)) {
		ids[i] = int32(in[i].seq) + 1
	}
	if commutes(op) && ids[0] > ids[1] {
		ids[0], ids[1] = ids[1], ids[0]
	}
	k.a, k.b, k.c = ids[0], ids[1], ids[2]
	if op.IsElementwise() { // no attribute but the dtype
		return k
	}
	g.buf = g.buf[:0]
	for _, x := range in[min(3, len(in)):] {
		g.buf = binary.AppendVarint(g.buf, int64(x.seq))
	}
	g.appendAttr(attr)
	k.rest = string(g.buf)
	return k
}

// commutes reports whether op gives the same bits with its operands exchanged.
func commutes(op tensor.Op) bool {
	switch op {
	case tensor.OpAdd, tensor.OpMul, tensor.OpMin, tensor.OpMax, tensor.OpAnd, tensor.OpOr, tensor.OpXor, tensor.OpEq, tensor.OpNe:
		return true
	}
	return false
}

func (g *graph) appendAttr(a *tensor.Attr) {
	flags := 0
	for i, f := range []bool{a.Reverse, a.Lower, a.Transpose} {
		if f {
			flags |= 1 << i
		}
	}
	g.appendInts(a.Axis, a.Axis2, a.Index, a.Length, int(a.Order), flags)
	for _, s := range [][]int{a.Axes, a.Shape, a.Start, a.Limit, a.Step} {
		g.appendInts(len(s))
		g.appendInts(s...)
	}
	if d := a.Dot; d != nil {
		for _, s := range [][]int{d.BatchA, d.BatchB, d.ContractA, d.ContractB} {
			g.appendInts(len(s))
			g.appendInts(s...)
		}
		g.appendInts(int(d.Order))
	}
	if c := a.Array; c != nil {
		g.appendInts(len(c.Shape))
		g.appendInts(c.Shape...)
		for _, b := range c.Bits {
			g.buf = binary.LittleEndian.AppendUint64(g.buf, b)
		}
	}
}

func (g *graph) appendInts(v ...int) {
	for _, x := range v {
		g.buf = binary.AppendVarint(g.buf, int64(x))
	}
}
