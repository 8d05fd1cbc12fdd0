package subjects

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A batched loop runs while any subject is active. A part may stop once its own subjects are idle only if further
// iterations would not change them. That holds for the masked loops of vmap, but not for, say, a Newton iteration that
// refines all elements until the worst has converged. This file proves it by value numbering with constant folding.

// symbol is a value number: Values with equal symbols have equal elements in row-major order.
type symbol struct {
	id       int // 0 for a constant
	constant float64
}

var never, always = symbol{constant: 0}, symbol{constant: 1}

// prover numbers the Values of a part on demand.
type prover struct {
	*batch
	inside  map[*tensor.Node]bool // the nodes of the loop or branch in question
	symbols map[tensor.Value]symbol
	table   map[string]symbol     // by operation and operands
	mask    symbol                // assumed to be false
	masks   map[tensor.Value]bool // the Values that have it
}

// sparesIdle reports whether a While or Cond with the condition any(mask) can be skipped by a part whose mask is false.
func (b *batch) sparesIdle(n *tensor.Node, mask use) bool {
	p := &prover{
		batch:   b,
		inside:  map[*tensor.Node]bool{},
		symbols: map[tensor.Value]symbol{},
		table:   map[string]symbol{},
		masks:   map[tensor.Value]bool{},
	}
	first, second := n.Regions[0], n.Regions[1]
	if !p.enter(n) {
		return false
	}
	p.mask = p.bind(first, second.Params).of(mask.v)
	clear(p.symbols)
	unchanged := second.Params
	if n.Op == tensor.OpCond {
		unchanged = first.Results
	}
	for k, v := range n.Results() {
		if b.isUsed(v) && p.of(second.Results[k]) != p.of(unchanged[k]) {
			return false
		}
	}
	staysIdle := n.Op == tensor.OpCond || p.bind(first, second.Results).of(mask.v) == never
	return staysIdle && !p.readsOthers(mask.as)
}

// readsOthers reports whether an instruction reads the mask in another layout, and so sees the subjects of other parts.
func (p *prover) readsOthers(own layout) bool {
	for m := range p.inside {
		for _, u := range p.uses(m) {
			for !p.masks[u.v] && u.v.Node().Op == tensor.OpBroadcast {
				u = p.operandOf(u)
			}
			if p.masks[u.v] && u.as != own {
				return true
			}
		}
	}
	return false
}

// enter fills inside. It reports false if a loop's condition has control flow, whose results bind could not number anew.
func (p *prover) enter(n *tensor.Node) bool {
	for k, r := range n.Regions {
		for _, m := range r.Nodes {
			p.inside[m] = true
			inCondition := n.Op == tensor.OpWhile && k == 0
			if m.Op.HasRegions() && (inCondition || !p.enter(m)) {
				return false
			}
		}
	}
	return true
}

// bind returns a prover for a loop's condition with the given arguments.
func (p *prover) bind(condition *tensor.Region, args []tensor.Value) *prover {
	inner := *p
	inner.symbols = map[tensor.Value]symbol{}
	for k, v := range condition.Params {
		if p.isUsed(v) {
			inner.symbols[v] = p.of(args[k])
		}
	}
	maps.Copy(inner.symbols, p.symbols)
	return &inner
}

func (p *prover) of(v tensor.Value) symbol {
	s, ok := p.symbols[v]
	if !ok {
		if s = p.evaluate(v); s.id != 0 && s == p.mask {
			s = never
			p.masks[v] = true
		} else if n := v.Node(); n.Op == tensor.OpReshape {
			p.masks[v] = p.masks[n.In[0]]
		}
		p.symbols[v] = s
	}
	return s
}

func (p *prover) intern(key ...any) symbol {
	text := fmt.Sprintln(key...)
	if _, ok := p.table[text]; !ok {
		p.table[text] = symbol{id: len(p.table) + 1}
	}
	return p.table[text]
}

func (p *prover) evaluate(v tensor.Value) symbol {
	n := v.Node()
	if c, ok := uniform(v); ok && c == float64(int32(c)) {
		return symbol{constant: c}
	}
	if n.Op == tensor.OpConst {
		return p.intern(n.DType, n.Attr.Array.Bits)
	}
	if !p.inside[n] && n.Op != tensor.OpBroadcast && n.Op != tensor.OpReshape {
		return p.intern(n.ID)
	}
	if s, ok := p.fold(n); ok {
		return s
	}
	if n.Op == tensor.OpGet {
		return p.intern(n.ID)
	}
	key := []any{n.Op, n.DType, n.Shape}
	if !n.Op.IsElementwise() {
		key = append(key, *n.Attr)
	}
	for _, x := range n.In {
		key = append(key, x.DType(), x.Shape(), p.of(x))
	}
	return p.intern(key...)
}

// fold applies the identities by which masks work. It looks only at the operands that it needs.
func (p *prover) fold(n *tensor.Node) (s symbol, ok bool) {
	in := func(k int) symbol { return p.of(n.In[k]) }
	switch n.Op {
	case tensor.OpReshape:
		return in(0), true
	case tensor.OpBroadcast, tensor.OpTranspose, tensor.OpSlice:
		return in(0), in(0).id == 0
	case tensor.OpReduceAny:
		return never, in(0) == never
	case tensor.OpNot:
		return symbol{constant: 1 - in(0).constant}, n.DType == tensor.Bool && in(0).id == 0
	case tensor.OpAnd:
		return never, in(0) == never || in(1) == never
	case tensor.OpSelect:
		if in(0) == always {
			return in(1), true
		}
		return in(2), in(0) == never || in(1) == in(2)
	case tensor.OpScatter:
		return in(0), in(1).constant < 0
	case tensor.OpScatterAdd:
		return in(0), in(1).constant < 0 || in(2) == never
	case tensor.OpDynamicUpdate:
		return in(0), slices.ContainsFunc(p.users[n.In[0]], func(old *tensor.Node) bool {
			same := old.Op == tensor.OpDynamicSlice && old.ID < n.ID && old.In[0] == n.In[0]
			same = same && slices.Equal(old.In[1:], n.In[2:]) && slices.Equal(old.Shape, n.In[1].Shape())
			return same && p.of(old.Results()[0]) == in(1)
		})
	case tensor.OpGet:
		return p.foldResult(producer(n), n.Attr.Index)
	}
	return symbol{}, false
}

// foldResult is fold for result k of a nested loop or branch.
func (p *prover) foldResult(n *tensor.Node, k int) (s symbol, ok bool) {
	first, last := n.Regions[0], n.Regions[len(n.Regions)-1]
	switch {
	case n.Op == tensor.OpCond:
		s = p.of(last.Results[k])
		return s, p.of(n.In[0]) == never || p.of(first.Results[k]) == s
	case k >= carries(n):
		return symbol{}, false
	case n.Op == tensor.OpWhile && p.bind(first, n.In).of(first.Results[0]) == never:
		return p.of(n.In[k]), true
	}
	return p.of(n.In[k]), p.of(last.Results[k]) == p.of(last.Params[k])
}
