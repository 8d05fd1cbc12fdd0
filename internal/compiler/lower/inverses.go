package lower

// This file turns solves with a Cholesky factor, and its adjoint, into products with the inverse from factorWithInverse.
//
// Other triangles keep their substitution, since inverting one would cost far more than most solves with it.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// inverses holds, for each instruction whose result is a view of Cholesky factors L, the same view of L⁻¹.
type inverses map[*tensor.Node]inverseView

// An inverseView is made of transposes, slices and zeroed upper triangles. The adjoint of a large factor solves with blocks on its
// diagonal, whose inverses are the same blocks of L⁻¹.
type inverseView struct {
	value       tensor.Value
	rows, cols  int // the axes that were those of L
	offDiagonal int // the first row less the first column
}

// factorise returns the form of a Cholesky instruction.
func (v inverses) factorise(n *tensor.Node, a tensor.Value) tensor.Value {
	l, inverseT := factorWithInverse(a)
	v[n] = inverseView{value: transposed(inverseT), rows: a.Rank() - 2, cols: a.Rank() - 1}
	return l
}

// follow notes the view that any instruction makes.
func (v inverses) follow(n *tensor.Node) {
	operand := 0
	if n.Op == tensor.OpSelect {
		operand = 1
	}
	if len(n.In) <= operand {
		return
	}
	view, ok := v[n.In[operand].Node()]
	if !ok {
		return
	}
	switch a := n.Attr; n.Op {
	case tensor.OpTranspose:
		view.value = view.value.Transpose(a.Axes...)
		view.rows, view.cols = slices.Index(a.Axes, view.rows), slices.Index(a.Axes, view.cols)
	case tensor.OpSlice:
		if a.Step[view.rows] != 1 || a.Step[view.cols] != 1 {
			return
		}
		view.value = view.value.SliceStep(a.Start, a.Limit, a.Step)
		view.offDiagonal += a.Start[view.rows] - a.Start[view.cols]
	case tensor.OpSelect:
		if view.offDiagonal != 0 || !keepsLowerTriangle(n.In[0], view.rows, view.cols) {
			return
		}
	default:
		return
	}
	v[n] = view
}

// keepsLowerTriangle reports whether a mask is row ≥ column, for two of its axes. JAX applies it to every factor.
func keepsLowerTriangle(mask tensor.Value, rows, cols int) bool {
	n := mask.Node()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpTranspose:
		return keepsLowerTriangle(n.In[0], operandAxis(n, rows), operandAxis(n, cols))
	case tensor.OpGe:
		return countsAlong(n.In[0], rows) && countsAlong(n.In[1], cols)
	case tensor.OpLe:
		return countsAlong(n.In[0], cols) && countsAlong(n.In[1], rows)
	}
	return false
}

// countsAlong reports whether each element of x is its index on an axis.
func countsAlong(x tensor.Value, axis int) bool {
	n := x.Node()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpTranspose:
		return countsAlong(n.In[0], operandAxis(n, axis))
	case tensor.OpIota:
		return n.Attr.Axis == axis
	}
	return false
}

// operandAxis returns the axis of the operand that an axis of a transpose or a broadcast runs along, or -1.
func operandAxis(n *tensor.Node, axis int) int {
	if axis < 0 {
		return -1
	}
	if n.Op == tensor.OpTranspose {
		return n.Attr.Axes[axis]
	}
	from := slices.Index(n.Attr.Axes, axis)
	if from < 0 || n.In[0].Shape()[from] != n.Shape[axis] {
		return -1
	}
	return from
}

// of returns the inverse of the square matrices x, if they are a view whose lower, or else upper, triangle is that of L.
func (v inverses) of(x tensor.Value, lower bool) (tensor.Value, bool) {
	view, ok := v[x.Node()]
	rows, cols := x.Rank()-2, x.Rank()-1
	if !lower {
		rows, cols = cols, rows
	}
	return view.value, ok && view.offDiagonal == 0 && view.rows == rows && view.cols == cols
}

// form returns the form of an instruction of linear algebra.
func (v inverses) form(n *tensor.Node, in []tensor.Value) tensor.Value {
	if n.Op == tensor.OpCholesky {
		return v.factorise(n, in[0])
	}
	isAdjoint := n.Op == tensor.OpCholeskyVJP
	lower := isAdjoint || n.Attr.Lower
	inverse, ok := v.of(n.In[0], lower)
	if !ok {
		return factorised(n, in)
	}
	l, transpose := in[0], isAdjoint || n.Attr.Transpose
	if !lower {
		l, inverse, transpose = transposed(l), transposed(inverse), !transpose
	}
	solve := func(b tensor.Value) tensor.Value { return refinedSolve(l.Tril(0), inverse, b, transpose) }
	if isAdjoint {
		return CholeskyVJP(l, in[1], solve)
	}
	return solve(in[1])
}

// refinedSolve returns X with L·X = b, or Lᵀ·X = b, given the inverse of L.
//
// The product with the inverse has a residual that grows with the condition number of L. A Gaussian process with little noise would
// lose all digits of its gradient. One step of iterative refinement leaves about the residual of a substitution.
func refinedSolve(l, inverse, b tensor.Value, transpose bool) tensor.Value {
	axis := -1
	if transpose {
		axis = -2
	}
	x := product(inverse, axis, b, -2)
	residual := b.Add(product(l.Neg(), axis, x, -2)) // cuBLAS takes over an addition, but not a subtraction
	return x.Add(product(inverse, axis, residual, -2))
}
