package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// program is a simplified Func, indexed for walks along its data flow in both directions.
type program struct {
	limits limits
	f      *tensor.Func
	data   func(param int) *tensor.Array

	users   map[tensor.Value][]*tensor.Node
	ties    map[tensor.Value][]*tie
	top     map[*tensor.Node]*tensor.Node // the instruction of the body that a node is, or is a result of, or lies in
	nested  map[*tensor.Node]bool         // nodes within loops and branches
	fixed   map[*tensor.Node]bool         // nodes that depend only on the data, and on no loop or branch
	arrays  map[*tensor.Node]*tensor.Array
	batchOf map[*tensor.Node]*batch // for the instructions of the body that run in parts
}

// tie lists Values to which a loop or branch gives one layout, such as a carry before, in and after a loop.
type tie struct {
	defined []tensor.Value // parameters of its regions, and its results
	read    []tensor.Value // its operands, and results of its regions
}

func newProgram(f *tensor.Func, data func(int) *tensor.Array, l limits) *program {
	p := &program{
		limits: l, f: f, data: data,
		users:   map[tensor.Value][]*tensor.Node{},
		ties:    map[tensor.Value][]*tie{},
		top:     map[*tensor.Node]*tensor.Node{},
		nested:  map[*tensor.Node]bool{},
		fixed:   map[*tensor.Node]bool{},
		arrays:  map[*tensor.Node]*tensor.Array{},
		batchOf: map[*tensor.Node]*batch{},
	}
	for _, v := range f.Body.Params[1:] {
		p.fixed[v.Node()] = true
	}
	for _, n := range f.Body.Nodes {
		p.index(n, producer(n))
	}
	return p
}

// producer returns the loop or branch that n is a result of, or else n.
func producer(n *tensor.Node) *tensor.Node {
	if n.Op == tensor.OpGet {
		return n.In[0].Node()
	}
	return n
}

func (p *program) index(n, top *tensor.Node) {
	p.top[n] = top
	for _, v := range n.In {
		p.users[v] = append(p.users[v], n)
	}
	varies := func(v tensor.Value) bool { return !p.fixed[v.Node()] }
	if !n.Op.HasRegions() && !slices.ContainsFunc(n.In, varies) {
		p.fixed[n] = true
	}
	for _, r := range n.Regions {
		for _, v := range r.Params {
			p.top[v.Node()], p.nested[v.Node()] = top, true
		}
		for _, m := range r.Nodes {
			p.nested[m] = true
			p.index(m, top)
		}
		for _, v := range r.Results {
			p.users[v] = append(p.users[v], n)
		}
	}
	for _, t := range tiesOf(n) {
		for _, v := range slices.Concat(t.defined, t.read) {
			p.ties[v] = append(p.ties[v], t)
		}
	}
}

// tiesOf returns the ties of a loop or branch. The rows that a Scan reads or writes are tied to their arrays.
func tiesOf(n *tensor.Node) (ties []*tie) {
	if !n.Op.HasRegions() {
		return nil
	}
	body := n.Regions[len(n.Regions)-1]
	for k, v := range n.Results() {
		t := &tie{defined: []tensor.Value{v}, read: []tensor.Value{body.Results[k]}}
		if n.Op == tensor.OpCond {
			t.read = append(t.read, n.Regions[0].Results[k])
		}
		if k < carries(n) {
			t.read = append(t.read, n.In[k])
			for _, r := range n.Regions {
				t.defined = append(t.defined, r.Params[k])
			}
		}
		ties = append(ties, t)
	}
	for k := carries(n); k < len(body.Params); k++ {
		ties = append(ties, &tie{defined: body.Params[k : k+1], read: n.In[k : k+1]})
	}
	return ties
}

// carries returns the number of Values that a loop carries, and 0 for other instructions.
func carries(n *tensor.Node) int {
	switch n.Op {
	case tensor.OpWhile:
		return len(n.In)
	case tensor.OpScan:
		return n.Attr.Index
	}
	return 0
}

func (p *program) isUsed(v tensor.Value) bool {
	return len(p.users[v]) > 0 || slices.Contains(p.f.Body.Results, v)
}

// array returns the elements of a fixed Value.
func (p *program) array(v tensor.Value) *tensor.Array {
	n := v.Node()
	switch {
	case p.arrays[n] != nil:
	case n.Op == tensor.OpParam:
		p.arrays[n] = p.data(n.Attr.Index)
	case n.Op == tensor.OpConst:
		p.arrays[n] = n.Attr.Array
	default:
		var in []*tensor.Array
		for _, x := range n.In {
			in = append(in, p.array(x))
		}
		a, err := eval.Fold(n.Op, n.Attr, in)
		if err != nil {
			panic(err) // tracing has checked the operands
		}
		p.arrays[n] = a
	}
	return p.arrays[n]
}

// uniform returns the number in all elements of v, if it is a constant or the broadcast of one.
func uniform(v tensor.Value) (float64, bool) {
	n := v.Node()
	for n.Op == tensor.OpBroadcast || n.Op == tensor.OpReshape {
		n = n.In[0].Node()
	}
	if n.Op != tensor.OpConst || len(n.Attr.Array.Bits) != 1 {
		return 0, false
	}
	return tensor.DecodeFloat(n.DType, n.Attr.Array.Bits[0]), true
}

func isZero(v tensor.Value) bool {
	x, ok := uniform(v)
	return ok && x == 0
}
