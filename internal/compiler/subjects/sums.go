package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file follows sums over subjects within a loop, such as the cotangent of a shared transition matrix. Each part
// keeps its own partial sum, which is right as long as all that the loop does with it is linear.

// linearRule returns the rule of an instruction whose operand i is a partial sum, or nil if it is not linear in it.
func linearRule(n *tensor.Node, i int) *rule {
	r := &rule{in: make([]layout, len(n.In)), out: partialSum}
	var linear []int // the operands in which it is jointly linear
	switch n.Op {
	case tensor.OpNeg, tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice, tensor.OpDynamicSlice,
		tensor.OpReverse, tensor.OpTake, tensor.OpReduceSum, tensor.OpCumsum:
		linear = []int{0}
	case tensor.OpDiv, tensor.OpConvert:
		if n.DType.IsFloat() {
			linear = []int{0}
		}
	case tensor.OpAdd, tensor.OpSub, tensor.OpPad, tensor.OpDynamicUpdate:
		linear = []int{0, 1}
	case tensor.OpConcat:
		for k := range n.In {
			linear = append(linear, k)
		}
	case tensor.OpScatter, tensor.OpScatterAdd:
		linear = []int{0, 2}
	case tensor.OpMul, tensor.OpDot:
		linear = []int{i}
	case tensor.OpTriangularSolve, tensor.OpCholeskyVJP:
		linear = []int{1}
	case tensor.OpEq:
		linear, r.out = []int{0}, zeroTest
	case tensor.OpSelect:
		linear = []int{1, 2}
	}
	if !slices.Contains(linear, i) {
		return nil
	}
	for _, k := range linear {
		r.in[k] = partialSum
	}
	return r
}

// isGuard reports whether n is select(c == 0, 0, c·x), or the same with c/x. Derivatives use that to keep an infinite x
// from a zero cotangent c. It is linear in c, so each part may test its own term.
func isGuard(n *tensor.Node) bool {
	if n.Op != tensor.OpSelect || !isZero(n.In[1]) {
		return false
	}
	test, product := n.In[0].Node(), n.In[2].Node()
	switch product.Op {
	case tensor.OpMul:
		return testsZero(test, product.In[0]) || testsZero(test, product.In[1])
	case tensor.OpDiv:
		return testsZero(test, product.In[0])
	}
	return false
}

// testsZero reports whether test is c == 0.
func testsZero(test *tensor.Node, c tensor.Value) bool {
	if m := c.Node(); test.Op == tensor.OpBroadcast && m.Op == tensor.OpBroadcast {
		return slices.Equal(test.Attr.Axes, m.Attr.Axes) && testsZero(test.In[0].Node(), m.In[0])
	}
	return test.Op == tensor.OpEq && test.In[0] == c && isZero(test.In[1])
}
