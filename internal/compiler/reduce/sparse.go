package reduce

// This file turns the product of a sparse data matrix with coefficients into lookups, so that a matrix of indicators costs as
// much as an index.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A product of fewer than leastSparse elements takes about a microsecond.
const leastSparse = 4096

// A denseCost returns the work that lookups must beat, in elements of a product.
type denseCost func(rows, columns int) int

// asProduct is the cost of the product itself.
func asProduct(rows, columns int) int { return rows * columns }

// asStatistics is its least cost if sufficient statistics may yet replace the rows.
func asStatistics(rows, columns int) int { return min(rows, columns) * columns }

// lookups returns the rewrite of the products whose sparse form beats a cost.
func lookups(cost denseCost) Rewrite {
	return func(f *tensor.Func, data func(int) *tensor.Array) (*Result, error) { return withLookups(f, data, cost) }
}

func withLookups(f *tensor.Func, data func(param int) *tensor.Array, cost denseCost) (*Result, error) {
	s, w := newSource(f, data), &rewriter{float: f.Float}
	made := map[*tensor.Node]func(*emission) tensor.Value{}
	isLarge := func(n *tensor.Node) bool {
		p := s.dataProductOf(n)
		return p != nil && p.matrix.Size() >= leastSparse
	}
	if !slices.ContainsFunc(f.Body.Nodes, isLarge) {
		return nil, nil
	}
	for _, n := range liveNodes(f) {
		if !isLarge(n) {
			continue
		}
		p := s.dataProductOf(n)
		m := dataMatrix{s.array(p.matrix), p.across}
		if l := m.sparseLayout(cost(m.rows(), m.columns())); l != nil {
			made[n] = p.emitter(w.sparseMatrix(m, l))
		}
	}
	return w.result(f, made, Result{Lookups: len(made)})
}

// liveNodes returns the instructions outside loops and branches on which the results of f depend.
func liveNodes(f *tensor.Func) []*tensor.Node {
	live := map[*tensor.Node]bool{}
	use := func(values []tensor.Value) {
		for _, v := range values {
			live[v.Node()] = true
		}
	}
	use(f.Body.Results)
	for _, n := range slices.Backward(f.Body.Nodes) {
		if live[n] {
			use(n.In)
			for _, r := range n.Regions {
				use(operandsOf(r))
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(f.Body.Nodes), func(n *tensor.Node) bool { return !live[n] })
}

// dataProduct multiplies a stored matrix by a varying vector or matrix.
type dataProduct struct {
	matrix, coefficients tensor.Value
	across, down         int  // their axes that are contracted
	isSecond             bool // the matrix is the second operand, so that its rows are the result's last axis
}

// dataProductOf returns n as such a product, or nil.
func (s *source) dataProductOf(n *tensor.Node) *dataProduct {
	var factors []tensor.Value
	axes := []int{1, 1}
	switch d := n.Attr.Dot; {
	case s.fixed[n] || !n.DType.IsFloat():
	case n.Op == tensor.OpDot && len(d.BatchA) == 0 && len(d.ContractA) == 1:
		factors, axes = n.In, []int{d.ContractA[0], d.ContractB[0]}
	case n.Op == tensor.OpReduceSum:
		factors = rowProductFactors(n.Results()[0])
	}
	i := slices.IndexFunc(factors, isStored)
	if i < 0 || factors[i].Rank() != 2 || factors[i].DType() != n.DType {
		return nil
	}
	p := &dataProduct{matrix: factors[i], coefficients: factors[1-i], across: axes[i], down: axes[1-i], isSecond: i == 1}
	if n.Op == tensor.OpReduceSum {
		p.coefficients, p.down = commonRow(p.coefficients), 0
	}
	if !p.coefficients.IsValid() || p.coefficients.Rank() > 2 {
		return nil
	}
	return p
}

// isStored reports whether v is a view of data. A matrix that the model computes may be too large to hold.
func isStored(v tensor.Value) bool {
	switch n := v.Node(); n.Op {
	case tensor.OpConvert, tensor.OpTranspose, tensor.OpReshape, tensor.OpSlice:
		return isStored(n.In[0])
	case tensor.OpParam:
		return n.Attr.Index > 0
	default:
		return n.Op == tensor.OpConst
	}
}

// commonRow returns the vector that a matrix repeats in each row, or an invalid Value.
func commonRow(v tensor.Value) tensor.Value {
	if n := v.Node(); n.Op == tensor.OpBroadcast && slices.Equal(n.Attr.Axes, []int{1}) && n.In[0].Dim(0) == v.Dim(1) {
		return n.In[0]
	}
	return tensor.Value{}
}

// emitter returns the product, given the sparse form of its matrix.
func (p *dataProduct) emitter(m *sparseMatrix) emitter {
	return func(e *emission) tensor.Value {
		b := e.shared[p.coefficients]
		if p.down == 1 {
			b = b.Transpose()
		}
		y := m.times(e, b)
		if p.isSecond && y.Rank() == 2 {
			return y.Transpose()
		}
		return y
	}
}
