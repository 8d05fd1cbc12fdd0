package lower

// This file turns solves with a Cholesky factor, and its adjoint, into products with the inverse from factorWithInverse.
//
// Other triangles keep their substitution, since inverting one would cost far more than most solves with it.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// inverses holds the instructions whose results are views of Cholesky factors.
type inverses map[*tensor.Node]factorView

// A factorView is made of transposes, slices and masks of the upper triangle. The adjoint of a large factor solves with blocks on its
// diagonal, whose inverses are the same blocks of L⁻¹.
type factorView struct {
	negated, inverse tensor.Value // that view of -L and of L⁻¹, without the masks. cuBLAS takes over an addition, but not a subtraction
	rows, cols       int          // the axes that were those of L
	offDiagonal      int          // the first row less the first column
}

// transposed returns the view with its axes permuted.
func (f factorView) transposed(axes []int) factorView {
	f.negated, f.inverse = f.negated.Transpose(axes...), f.inverse.Transpose(axes...)
	f.rows, f.cols = slices.Index(axes, f.rows), slices.Index(axes, f.cols)
	return f
}

// isTriangle reports whether the last two axes of the view are a lower, or else upper, triangle on the factor's diagonal.
func (f factorView) isTriangle(lower bool) bool {
	rows, cols := f.inverse.Rank()-2, f.inverse.Rank()-1
	if !lower {
		rows, cols = cols, rows
	}
	return f.offDiagonal == 0 && f.rows == rows && f.cols == cols
}

// solve returns X with T·X = b, or Tᵀ·X = b, for a view T that is a triangle.
//
// The product with the inverse has a residual that grows with the condition number of T, which costs the gradient of a Gaussian
// process with little noise three digits. One step of iterative refinement leaves about the residual of a substitution.
func (f factorView) solve(b tensor.Value, transpose bool) tensor.Value {
	axis := -1
	if transpose {
		axis = -2
	}
	x := product(f.inverse, axis, b, -2)
	residual := b.Add(product(f.negated, axis, x, -2))
	return x.Add(product(f.inverse, axis, residual, -2))
}

// form returns the form of an instruction of linear algebra.
func (v inverses) form(n *tensor.Node, in []tensor.Value) tensor.Value {
	if n.Op == tensor.OpCholesky {
		l, inverseT := factorWithInverse(in[0])
		v[n] = factorView{negated: l.Neg(), inverse: transposed(inverseT), rows: l.Rank() - 2, cols: l.Rank() - 1}
		return l
	}
	view, isView := v[n.In[0].Node()]
	isAdjoint := n.Op == tensor.OpCholeskyVJP
	switch {
	case !isView || !view.isTriangle(isAdjoint || n.Attr.Lower):
		return factorised(n, in)
	case isAdjoint: // the signs cancel, and spare a copy of the block
		return CholeskyVJP(view.negated, in[1].Neg(), func(b tensor.Value) tensor.Value { return view.solve(b, true) })
	}
	return view.solve(in[1], n.Attr.Transpose)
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
		view = view.transposed(a.Axes)
	case tensor.OpSlice:
		if a.Step[view.rows] != 1 || a.Step[view.cols] != 1 {
			return
		}
		view.negated = view.negated.SliceStep(a.Start, a.Limit, a.Step)
		view.inverse = view.inverse.SliceStep(a.Start, a.Limit, a.Step)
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
