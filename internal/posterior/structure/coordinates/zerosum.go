package coordinates

// This file changes sum-to-zero vectors to the Householder basis of PyMC's ZeroSumTransform. For N elements it is
//
//	φᵢ = vᵢ − Σv/(√N + N) for i < N,    φ_N = −Σv/√N.
//
// The basis is orthonormal, and its only dense operation is Σv. The ZeroSumNormal of drey, PyMC and NumPyro has this
// basis already. Stan's sum_to_zero_vector has the Helmert basis, and append_row(x, -sum(x)) is not orthonormal.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// maxDistance is the number of instructions within which a sum-to-zero vector must follow from its sum.
	maxDistance = 6
	// maxDepth limits the operations that compute one element of that vector, likewise.
	maxDepth = 8
)

// zeroSum is a batch of sum-to-zero vectors of equal length.
type zeroSum struct {
	slots         []int32 // of the free elements, [vectors, free]
	vectors, free int
	helmert       bool
	// node is the instruction to replace: the vectors themselves for the Helmert basis, otherwise the sums of x.
	node *tensor.Node
}

// zeroSums returns the change of all sum-to-zero vectors to the Householder basis, or nil.
func (s *search) zeroSums(density *tensor.Func) *change {
	p := s.program(density)
	var e *expander
	var found []*zeroSum
	var available []int32 // 0 for a slot that must not change or is taken
	for i, n := range density.Body.Nodes {
		axes := p.summedAxes(n)
		if axes == nil {
			continue
		}
		vectors := n.In[0].Size() / len(offsets(n.In[0].Shape(), axes))
		later := followers(n, density.Body.Nodes[i+1:], n.In[0].Size()+vectors)
		if len(later) == 0 {
			continue
		}
		if e == nil {
			e, available = p.expander(), s.siteSizes(density.In[0].Shape[0])
		}
		if z := e.zeroSum(n, axes, later); z != nil && claim(available, z.slots) {
			found = append(found, z)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return p.householder(found)
}

// claim takes the slots if they are distinct and available. A failure may take some, which only prevents changes.
func claim(available, slots []int32) bool {
	for _, slot := range slots {
		if available[slot] == 0 {
			return false
		}
		available[slot] = 0
	}
	return true
}

// summedAxes returns the axes over which n sums, if it could belong to a sum-to-zero vector. It is cheap.
func (p *program) summedAxes(n *tensor.Node) (axes []int) {
	switch {
	case n.Op == tensor.OpCumsum && n.Attr.Reverse && n.Attr.Axis == len(n.Shape)-1:
		axes = []int{n.Attr.Axis}
	case n.Op == tensor.OpReduceSum && p.rearrangesPosition(n.In[0]):
		axes = reducedAxes(n)
	default:
		return nil
	}
	x := n.In[0]
	if x.Size() == 0 || p.reads(n).count() < max(x.Size(), p.minimum.site) ||
		len(offsets(x.Shape(), axes))+1 < p.minimum.length {
		return nil
	}
	return axes
}

func (p *program) rearrangesPosition(v tensor.Value) bool {
	switch n := v.Node(); n.Op {
	case tensor.OpReshape, tensor.OpSlice, tensor.OpTranspose, tensor.OpTake:
		return p.rearrangesPosition(n.In[0])
	}
	return v == p.f.Body.Params[0]
}

// followers returns those values of the given size that the later instructions compute from n in a few steps.
func followers(n *tensor.Node, later []*tensor.Node, size int) (out []tensor.Value) {
	distance := map[*tensor.Node]int{n: 0}
	for _, m := range later {
		if m.Op.HasRegions() || tensor.NumElements(m.Shape) > size {
			continue
		}
		for _, v := range m.In {
			if d, ok := distance[v.Node()]; ok && d < maxDistance {
				distance[m] = max(distance[m], d+1)
			}
		}
		// The vector is complete after the last element has been inserted, or the two Helmert terms combined.
		joins := m.Op == tensor.OpConcat || m.Op.IsUpdate() || n.Op == tensor.OpCumsum && m.Op.IsBinary()
		if distance[m] > 0 && joins && tensor.NumElements(m.Shape) == size {
			out = append(out, m.Results()[0])
		}
	}
	return out
}

// zeroSum returns the sum-to-zero vectors that one of the later values forms from the sum n, or nil.
func (e *expander) zeroSum(n *tensor.Node, axes []int, later []tensor.Value) *zeroSum {
	shape := n.In[0].Shape()
	vectors, along := offsets(shape, otherAxes(len(shape), axes...)), offsets(shape, axes)
	z := &zeroSum{vectors: len(vectors), free: len(along), helmert: n.Op == tensor.OpCumsum, node: n}
	terms := e.elements(n.In[0])
	var free []id
	for _, base := range vectors {
		for i, at := range along {
			weight := 1.0
			if z.helmert {
				weight = helmertScale(i + 1)
			}
			form, ok := e.linear(terms[base+at], 1, maxDepth)
			if !ok || len(form) != 1 || !e.scalars[form[0].leaf].free || !e.near(form[0].weight, weight) {
				return nil
			}
			free, z.slots = append(free, form[0].leaf), append(z.slots, e.scalars[form[0].leaf].slot)
		}
	}
	sums := e.makeOpaque(n.Results()[0])
	for _, v := range later {
		if z.helmert && e.isHelmert(e.elements(v), free, sums, z.free) {
			z.node = v.Node()
			return z
		}
		if !z.helmert && e.isCompletion(e.elements(v), free, sums) {
			return z
		}
	}
	return nil
}

// helmertScale normalises column i ≥ 1 of the Helmert basis, which has i ones followed by −i.
func helmertScale(i int) float64 { return 1 / math.Sqrt(float64(float64(i)*float64(i+1))) }

// isHelmert reports whether ys are the vectors with Helmert coordinates free, n for each. sums are the reverse
// cumulative sums of the scaled coordinates.
func (e *expander) isHelmert(ys, free, sums []id, n int) bool {
	for j, y := range ys {
		first, i := j/(n+1)*n, j%(n+1)
		var want []term
		if i < n {
			want = append(want, term{sums[first+i], 1})
		}
		if i > 0 {
			want = append(want, term{free[first+i-1], -float64(i) * helmertScale(i)})
		}
		got, ok := e.linear(y, 1, maxDepth)
		if !ok || !slices.EqualFunc(got, want, func(a, b term) bool { return a.leaf == b.leaf && e.near(a.weight, b.weight) }) {
			return false
		}
	}
	return true
}

// isCompletion reports whether ys are the free elements and their negated sums, in any order.
func (e *expander) isCompletion(ys, free, sums []id) bool {
	want := make(map[id]float64, len(ys))
	for _, x := range free {
		want[x] = 1
	}
	for _, x := range sums {
		want[x] = -1
	}
	for _, y := range ys {
		form, ok := e.linear(y, 1, maxDepth)
		if !ok || len(form) != 1 || form[0].weight != want[form[0].leaf] {
			return false
		}
		delete(want, form[0].leaf)
	}
	return len(want) == 0
}

// near reports whether two coefficients are equal up to a few rounding errors.
func (e *expander) near(got, want float64) bool {
	tolerance := 1e-14
	if e.f.Float == tensor.F32 {
		tolerance = 1e-6
	}
	return math.Abs(got-want) <= tolerance*math.Abs(want)
}

// term is a leaf of the graph times a constant.
type term struct {
	leaf   id
	weight float64
}

// linear returns weight·x as a sum of terms, if x is linear with constant coefficients within depth operations.
func (g *graph) linear(x id, weight float64, depth int) ([]term, bool) {
	s := &g.scalars[x]
	if s.free || s.op == opOpaque {
		return []term{{x, weight}}, true
	}
	if depth == 0 || g.equals(x, 0) {
		return nil, g.equals(x, 0)
	}
	first, firstKnown := g.value(s.in[0])
	second, secondKnown := g.value(s.in[1])
	switch {
	case s.op == tensor.OpNeg:
		return g.linear(s.in[0], -weight, depth-1)
	case s.op == tensor.OpMul && firstKnown:
		return g.linear(s.in[1], weight*first, depth-1)
	case s.op == tensor.OpMul && secondKnown:
		return g.linear(s.in[0], weight*second, depth-1)
	case s.op == tensor.OpDiv && secondKnown:
		return g.linear(s.in[0], weight/second, depth-1)
	case s.op == tensor.OpAdd || s.op == tensor.OpSub:
		left, leftOK := g.linear(s.in[0], weight, depth-1)
		if s.op == tensor.OpSub {
			weight = -weight
		}
		right, rightOK := g.linear(s.in[1], weight, depth-1)
		return append(left, right...), leftOK && rightOK
	}
	return nil, false
}

// emit returns the free elements in the model's own basis, and the replacement of z.node.
func (z *zeroSum) emit(v tensor.Value) (free, replacement tensor.Value) {
	at := make([]address, len(z.slots))
	for i, slot := range z.slots {
		at[i].index = slot
	}
	n := float64(z.free + 1)
	own := assemble([]tensor.Value{v}, at).Reshape(z.vectors, z.free)
	sum := own.Sum(1).ExpandDims(1)
	head, headSum := own.Sub(sum.Mul(1/(math.Sqrt(n)+n))), sum.Mul(1/math.Sqrt(n))
	if !z.helmert {
		return head, headSum
	}
	whole := tensor.Concat(1, head, headSum.Neg())
	i := tensor.In(v, tensor.Iota(v.DType(), 0, z.free)).Add(1.0)
	return head.Cumsum(1).Sub(whole.Slice(1, 1, z.free+1).Mul(i)).Div(i.Mul(i.Add(1.0)).Sqrt()), whole
}

// householder traces the change of the vectors to the Householder basis. From the Helmert basis it is a rotation.
// Otherwise it is x = (I − 11ᵀ/(√N + N)) v, whose determinant is 1/√N by the matrix determinant lemma.
func (p *program) householder(found []*zeroSum) *change {
	at := make([]address, p.f.In[0].Shape[0])
	for i := range at {
		at[i].index = int32(i)
	}
	for k, z := range found {
		for i, slot := range z.slots {
			at[slot] = address{int32(k + 1), int32(i)}
		}
	}
	emit := func(v tensor.Value) (vectors []tensor.Value, replacements map[*tensor.Node]tensor.Value, logDet tensor.Value) {
		vectors, replacements = []tensor.Value{v}, map[*tensor.Node]tensor.Value{}
		logDet = tensor.In(v, tensor.Zeros(v.DType()))
		for _, z := range found {
			free, replacement := z.emit(v)
			vectors, replacements[z.node] = append(vectors, free.Reshape(-1)), replacement.Reshape(z.node.Shape...)
			if !z.helmert {
				logDet = logDet.Sub(tensor.In(v, float64(z.free+1)).Log().Mul(float64(z.vectors) / 2))
			}
		}
		return vectors, replacements, logDet
	}
	forward := trace(p.f, "coordinates", func(args []tensor.Value) []tensor.Value {
		vectors, _, logDet := emit(args[0])
		return []tensor.Value{assemble(vectors, at), logDet}
	})
	rewritten := trace(p.f, p.f.Name, func(args []tensor.Value) []tensor.Value {
		vectors, replacements, logDet := emit(args[0])
		rule := func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			if r, ok := p.positionSlice(n); ok && r.To > r.From {
				return []tensor.Value{assemble(vectors, at[r.From:r.To])}, true
			}
			v, ok := replacements[n]
			return []tensor.Value{v}, ok
		}
		return []tensor.Value{p.f.ApplyWith(rule, withPosition(assemble(vectors, at), args)...)[0].Add(logDet)}
	})
	inverse := func(position []float64) []float64 {
		v := slices.Clone(position)
		for _, z := range found {
			z.invert(v)
		}
		return v
	}
	return &change{forward, rewritten, inverse}
}
