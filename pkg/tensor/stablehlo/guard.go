package stablehlo

import "github.com/drey-sampler/drey/pkg/tensor"

// XLA's simplifier (algebraic_simplifier.cc) takes floats for real numbers where that changes more than rounding: ln aᵇ becomes
// b·ln|a|, which is a number for a < 0; eˣ ≥ 0 becomes true, where x may be NaN; a product with a converted truth value becomes a
// choice of 0, where the other factor may be NaN; and x + a + b becomes x + (a + b), which keeps what x + a rounds away. A guard
// hides where a number comes from: a reduction to the precision that it has. It changes no bit, and Parse leaves it out.

// formats are the bits of the exponent and the mantissa of floats.
var formats = map[tensor.DType][2]int{tensor.F32: {8, 23}, tensor.F64: {11, 52}}

// guard prints a guard of v, whose name is given, and returns its name.
func (w *writer) guard(v tensor.Value, name string) string {
	bits, t, g := formats[v.DType()], typeOf(v), w.fresh()
	w.line(`%s = "stablehlo.reduce_precision"(%s) <{exponent_bits = %d : i32, mantissa_bits = %d : i32}> : (%s) -> %s`, g, name, bits[0], bits[1], t, t)
	return g
}

// arguments names the operands of an elementwise instruction, behind guards where XLA would look through them.
func (w *writer) arguments(n *tensor.Node) string {
	names := ""
	for i, v := range n.In {
		name := w.operand(v)
		if v.DType().IsFloat() && seenThrough(n, i) {
			name = w.guard(v, name)
		}
		if i > 0 {
			names += ", "
		}
		names += name
	}
	return names
}

// isGuarded reports whether the result of an instruction stands behind a guard wherever it is used.
func isGuarded(n *tensor.Node) bool {
	return n.Op == tensor.OpPow || n.Op == tensor.OpConvert && n.DType.IsFloat() && n.In[0].DType() == tensor.Bool
}

// seenThrough reports whether the simplifier would join n with what makes its operand i.
func seenThrough(n *tensor.Node, i int) bool {
	from := origin(n.In[i])
	switch n.Op {
	case tensor.OpLog:
		return from.Op == tensor.OpExp || from.Op == tensor.OpRsqrt
	case tensor.OpSqrt:
		return from.Op == tensor.OpMul && from.In[0] == from.In[1]
	case tensor.OpGe: // wherever the operand comes from: it may be computed around the region
		return i == 0 && isZero(n.In[1])
	case tensor.OpLe:
		return i == 1 && isZero(n.In[0])
	case tensor.OpAdd, tensor.OpSub:
		return isConstant(n.In[1-i]) && (from.Op == tensor.OpAdd || from.Op == tensor.OpSub) && (isConstant(from.In[0]) || isConstant(from.In[1]))
	}
	return false
}

// origin returns the instruction that computes the elements of v.
func origin(v tensor.Value) *tensor.Node {
	n := v.Node()
	for n.Op == tensor.OpBroadcast || n.Op == tensor.OpReshape || n.Op == tensor.OpTranspose || n.Op == tensor.OpStopGradient {
		n = n.In[0].Node()
	}
	return n
}

func isConstant(v tensor.Value) bool {
	_, ok := literal(v)
	return ok
}

func isZero(v tensor.Value) bool {
	bits, ok := splatOf(v)
	return ok && tensor.DecodeFloat(v.DType(), bits) == 0
}
