package algebra

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Affine describes a Value as an affine function of another Value x. Each element is slope·x[k] + rest, for an element
// k of x that was broadcast, gathered or reshaped.
type Affine struct {
	Slope, Rest tensor.Value                                        // absent: 1 and 0
	Pick        func(x tensor.Value) tensor.Value                   // x[k] for each element
	Sums        func(w tensor.Value, shape []int) (of tensor.Value) // the transpose of Pick: sums w over the copies of each element of x
}

// AffineIn expresses v as an affine function of x, or returns false if it cannot.
func AffineIn(v, x tensor.Value) (Affine, bool) {
	n := v.Node()
	if n == x.Node() {
		return Affine{Pick: func(x tensor.Value) tensor.Value { return x }, Sums: func(w tensor.Value, _ []int) tensor.Value { return w }}, true
	}
	at := -1
	for i, in := range n.In {
		if DependsOn(in, x, map[*tensor.Node]bool{}) {
			if at >= 0 {
				return Affine{}, false
			}
			at = i
		}
	}
	if at < 0 {
		return Affine{}, false
	}
	a, ok := AffineIn(n.In[at], x)
	if !ok {
		return Affine{}, false
	}
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape, tensor.OpTake:
		return a.moved(n), at == 0
	case tensor.OpAdd:
		return a.plus(n.In[1-at]), true
	case tensor.OpSub:
		if at == 1 {
			return a.times(tensor.Lift(-1.0)).plus(n.In[0]), true
		}
		return a.plus(n.In[1].Neg()), true
	case tensor.OpNeg:
		return a.times(tensor.Lift(-1.0)), true
	case tensor.OpMul:
		return a.times(n.In[1-at]), true
	case tensor.OpDiv:
		return a.times(n.In[1].Reciprocal()), at == 0
	}
	return Affine{}, false
}

func (a Affine) plus(y tensor.Value) Affine {
	if a.Rest.IsValid() {
		y = a.Rest.Add(y)
	}
	a.Rest = y
	return a
}

func (a Affine) times(m tensor.Value) Affine {
	if !m.IsValid() {
		return a
	}
	if a.Rest.IsValid() {
		a.Rest = a.Rest.Mul(m)
	}
	if a.Slope.IsValid() {
		m = a.Slope.Mul(m)
	}
	a.Slope = m
	return a
}

// moved applies n, an operation that rearranges elements, to a.
func (a Affine) moved(n *tensor.Node) Affine {
	move := func(v tensor.Value) tensor.Value {
		if !v.IsValid() || v.Rank() == 0 && n.In[0].Rank() > 0 { // one number for all elements
			return v
		}
		return tensor.Emit(n.Op, n.Attr, append([]tensor.Value{v}, n.In[1:]...)...)
	}
	before, shape := a, n.In[0].Shape()
	a.Slope, a.Rest = move(a.Slope), move(a.Rest)
	a.Pick = func(x tensor.Value) tensor.Value { return move(before.Pick(x)) }
	a.Sums = func(w tensor.Value, of []int) tensor.Value {
		switch n.Op {
		case tensor.OpReshape:
			w = w.Reshape(shape...)
		case tensor.OpBroadcast:
			w = sumRepeated(w, n.Attr.Axes, shape)
		default:
			w = tensor.Full(0.0, shape...).ScatterAdd(n.Attr.Axis, n.In[1].Reshape(n.In[1].Size()), w.Reshape(flattened(shape, n.Attr.Axis, n.In[1].Size())...))
		}
		return before.Sums(w, of)
	}
	return a
}

// flattened returns shape with the given axis set to length n.
func flattened(shape []int, axis, n int) []int {
	out := append([]int(nil), shape...)
	out[axis] = n
	return out
}

// sumRepeated is the transpose of a broadcast in which axis i of shape became axis axes[i] of w: it sums w over the
// repeated axes.
func sumRepeated(w tensor.Value, axes, shape []int) tensor.Value {
	var over []int
	kept := map[int]bool{}
	for i, axis := range axes {
		kept[axis] = shape[i] == w.Dim(axis)
	}
	for axis := range w.Rank() {
		if !kept[axis] {
			over = append(over, axis)
		}
	}
	if len(over) > 0 {
		w = w.Sum(over...)
	}
	return w.Reshape(shape...)
}

// SumTo sums w to a shape that broadcasts to its own.
func SumTo(w tensor.Value, shape []int) tensor.Value {
	axes := make([]int, len(shape))
	for i := range axes {
		axes[i] = w.Rank() - len(shape) + i
	}
	return sumRepeated(w, axes, shape)
}
