package schedule

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// scheduler places the instructions of one region. Position 2i is item i, 2i+1 what follows it, -1 the region's start.
type scheduler struct {
	p     *Plan
	rp    *Region
	avail map[tensor.Value]int // from which position on a Value of this region can be read
	loops map[string][]int     // items of a domain and class, ascending
}

func (p *Plan) schedule(r *tensor.Region) *Region {
	rp := &Region{Region: r}
	s := &scheduler{p: p, rp: rp, avail: map[tensor.Value]int{}, loops: map[string][]int{}}
	for _, n := range p.lookupsLast(r) {
		if p.used.of(n) && n.Op != tensor.OpGet {
			s.place(n)
		}
	}
	return rp
}

// lookupsLast returns the instructions of a region in the order in which they are placed. In a program without control flow,
// all that needs no tall gather comes first. Otherwise each table that is made between two gathers would begin another loop.
func (p *Plan) lookupsLast(r *tensor.Region) []*tensor.Node {
	if r != p.Func.Body || slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool { return n.Op.HasRegions() }) {
		return r.Nodes
	}
	var early, late []*tensor.Node
	isLate := make(byNode[bool], p.Func.IDs())
	for _, n := range r.Nodes {
		if p.isTallLookup(n) || slices.ContainsFunc(n.In, func(v tensor.Value) bool { return isLate.of(v.Node()) }) {
			*isLate.at(n) = true
			late = append(late, n)
		} else {
			early = append(early, n)
		}
	}
	return append(early, late...)
}

// isTallLookup reports whether n is a gather with many indices. Constant tables don't count: knots decide the indices of others.
func (p *Plan) isTallLookup(n *tensor.Node) bool {
	return n.Op == tensor.OpTake && n.In[1].Size() >= p.Options.Limits.Tall && !IsConstant(p.View(n.In[0]).Root)
}

func (s *scheduler) place(n *tensor.Node) {
	v := n.Results()[0]
	switch {
	case n.Op == tensor.OpConst || n.Op == tensor.OpIota:
		s.avail[v] = -1
	case n.Op == tensor.OpWhile || n.Op == tensor.OpCond:
		it := &Item{Kind: While, Nodes: []*tensor.Node{n}}
		if n.Op == tensor.OpCond {
			it.Kind = Cond
		}
		for _, r := range n.Regions {
			it.Regions = append(it.Regions, s.p.schedule(r))
		}
		s.appendItem(it, n)
	case n.Op == tensor.OpScan:
		s.appendItem(&Item{Kind: Map, Nodes: []*tensor.Node{n}}, n)
	case IsView(n.Op) && !s.p.solid[v] && !IsScalar(v):
		s.avail[v] = s.availOfView(v)
	case IsScalar(v) && isScalarOp(n.Op):
		s.placeScalar(n, v)
	case s.p.isCleared(n):
		s.appendItem(&Item{Kind: Template, Nodes: []*tensor.Node{n}}, n)
	case isLoopOp(n.Op) || IsView(n.Op):
		s.placeLoop(n, v, n.Shape, n.In)
	case isFusedReduction(n):
		s.placeReduction(n, v)
	default:
		s.appendItem(&Item{Kind: Template, Nodes: []*tensor.Node{n}}, n)
	}
}

// isCleared reports whether n is a large matrix of zeros, such as an empty tape. The host clears it as one block, which
// is faster than a loop over its rows if they are short.
func (p *Plan) isCleared(n *tensor.Node) bool {
	if n.Op != tensor.OpBroadcast || len(n.Shape) < 2 || tensor.NumElements(n.Shape) < p.Options.Limits.Large {
		return false
	}
	x := n.In[0].Node()
	return x.Op == tensor.OpConst && slices.Equal(x.Attr.Array.Bits, []uint64{0})
}

// isScalarOp reports whether a one-element result is computed in a local, outside loops and templates.
func isScalarOp(op tensor.Op) bool { return op.IsElementwise() || IsView(op) || op == tensor.OpTake }

func (s *scheduler) appendItem(it *Item, n *tensor.Node) {
	s.rp.Items = append(s.rp.Items, it)
	*s.p.where.at(n) = it
	for _, v := range n.Results() {
		s.avail[v] = 2 * len(s.rp.Items)
		s.avail[v]-- // after the item
	}
}

// ready returns the position from which on v, or what it is a view of, can be read.
func (s *scheduler) ready(v tensor.Value) int {
	if a, ok := s.avail[v]; ok {
		return a
	}
	return -1 // from around the region
}

func (s *scheduler) availOfView(v tensor.Value) int {
	w := s.p.View(v)
	a := s.ready(w.Root)
	for _, t := range w.Dyn {
		a = max(a, s.ready(t.Start))
	}
	return a
}

func (s *scheduler) placeScalar(n *tensor.Node, v tensor.Value) {
	pos := -1
	for _, x := range n.In {
		pos = max(pos, s.availOfView(x))
	}
	if IsView(n.Op) {
		pos = max(pos, s.availOfView(v))
	}
	if pos >= 0 && pos%2 == 0 {
		pos++
	}
	s.avail[v] = pos
	if pos < 0 {
		s.rp.First = append(s.rp.First, n)
		return
	}
	it := s.rp.Items[pos/2]
	it.After = append(it.After, n)
}

// Squeezed returns a shape without the axes of length one.
func Squeezed(shape []int) []int {
	var out []int
	for _, n := range shape {
		if n != 1 {
			out = append(out, n)
		}
	}
	return out
}

// placeLoop puts an elementwise instruction into the earliest loop over its domain that comes after its operands.
func (s *scheduler) placeLoop(n *tensor.Node, v tensor.Value, shape []int, in []tensor.Value) {
	lanes := s.p.lanesOf(n)
	i := s.join(s.loopPosition(n, shape, in, lanes), n, Squeezed(shape), lanes)
	s.avail[v] = 2 * i
}

// placeReduction puts a reduction into a loop over its operand; what the loop cannot add up in the prescribed order on
// the way is read back from memory by a loop of its own.
func (s *scheduler) placeReduction(n *tensor.Node, v tensor.Value) {
	x := n.In[0]
	lanes := s.p.lanesOf(n)
	if standalone(n) {
		// It reads its operand from memory, so it can stand at the end.
		s.rp.Items = append(s.rp.Items, &Item{Kind: Loop, Nodes: []*tensor.Node{n}, Domain: reductionDomain(n), Lanes: lanes})
		i := len(s.rp.Items) - 1
		*s.p.where.at(n) = s.rp.Items[i]
		s.avail[v] = 2*i + 1
		return
	}
	i := s.join(s.loopPosition(n, x.Shape(), n.In, lanes), n, Squeezed(x.Shape()), lanes)
	s.avail[v] = 2*i + 1
}

// standalone reports whether a lane sum does not fit into a loop nest over its operand: lanes follow the flat index of
// the reduced axes, which a nest keeps only where one axis is reduced or rows are whole groups of lanes.
func standalone(n *tensor.Node) bool {
	if n.Op != tensor.OpReduceSum || n.Attr.Order != tensor.SumLanes {
		return false
	}
	shape := n.In[0].Shape()
	reduced := Squeezed(shape[n.Attr.Axis:n.Attr.Axis2])
	if len(reduced) <= 1 {
		return false
	}
	return len(Squeezed(shape)) > len(reduced) || reduced[len(reduced)-1]%4 != 0
}

// reductionDomain is the domain of a standalone reduction: its kept axes and one axis for all that are reduced.
func reductionDomain(n *tensor.Node) []int {
	shape := n.In[0].Shape()
	return append(Squeezed(shape[:n.Attr.Axis]), tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2]))
}

// loopPosition returns the first item index at which n may run: the loop that makes an operand where it is read
// element for element, else after it.
func (s *scheduler) loopPosition(n *tensor.Node, shape []int, in []tensor.Value, lanes int) int {
	at := 0
	for i, x := range in {
		w := s.p.View(x)
		a := s.ready(w.Root)
		for _, t := range w.Dyn {
			a = max(a, s.ready(t.Start))
		}
		it := s.p.where.of(w.Root.Node())
		same := it != nil && it.Kind == Loop && a >= 0 && a%2 == 0 && it.Lanes == lanes && slices.Equal(it.Domain, Squeezed(shape)) &&
			w.identity(x.Shape()) && sameSqueezed(x.Shape(), shape) && !(n.Op == tensor.OpTake && i == 0) && !IsView(n.Op) && isElementResult(w.Root)
		switch {
		case same:
			at = max(at, a/2)
		case a >= 0:
			at = max(at, a/2+1)
		}
	}
	return at
}

// isElementResult reports whether v is an element result of a loop, not a reduction.
func isElementResult(v tensor.Value) bool { return !v.Node().Op.IsReduction() }

func sameSqueezed(a, b []int) bool { return slices.Equal(Squeezed(a), Squeezed(b)) }

// join adds n to the first loop of the domain and class at or after item at, or to a new one at the end. It returns the
// item's index through where.
func (s *scheduler) join(at int, n *tensor.Node, domain []int, lanes int) int {
	key := fmt.Sprint(domain, lanes)
	if k, _ := slices.BinarySearch(s.loops[key], at); k < len(s.loops[key]) {
		i := s.loops[key][k]
		s.rp.Items[i].Nodes = append(s.rp.Items[i].Nodes, n)
		*s.p.where.at(n) = s.rp.Items[i]
		return i
	}
	it := &Item{Kind: Loop, Nodes: []*tensor.Node{n}, Domain: domain, Lanes: lanes}
	s.rp.Items = append(s.rp.Items, it)
	*s.p.where.at(n) = it
	i := len(s.rp.Items) - 1
	s.loops[key] = append(s.loops[key], i)
	return i
}
