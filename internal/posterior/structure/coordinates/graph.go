package coordinates

// This file holds the scalar graph: a part of a program with one node for each element. In it, indexing has vanished
// and loops are unrolled, so a recurrence looks the same however a front end traced it.

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// id identifies a scalar of a graph.
type id int32

// unknown stands for a scalar that could not be expanded, and for all that is computed from one.
const unknown id = 0

// maxScalars limits a graph to about 500 MB. That suffices for a million steps of an AR(1) process.
const maxScalars = 1 << 23

// opOpaque marks an element of a value that was not expanded, such as a large matrix product.
const opOpaque = tensor.OpGet

// scalar is an elementwise operation, or a leaf: OpParam (an element of the position), OpConst or opOpaque.
type scalar struct {
	op    tensor.Op
	dtype tensor.DType
	// free marks the current coordinates. Such a scalar is element slot of v, whatever its op.
	free bool
	slot int32
	// alias, unless unknown, computes a former coordinate from the current ones.
	alias id
	in    [3]id // operands, followed by unknown
	// origin is the ID of the instruction that the scalar comes from. For opOpaque it indexes expander.opaque.
	origin int32
	bits   uint64 // OpConst: the value; opOpaque: the index of the element
	// image bounds the values over all positions. A bijective change of variables preserves it.
	image interval
}

type constantKey struct {
	dtype tensor.DType
	bits  uint64
}

type graph struct {
	scalars   []scalar
	position  []id
	constants map[constantKey]id
}

func newGraph(position tensor.Param) *graph {
	g := &graph{scalars: make([]scalar, 1, 1+position.Shape[0]), position: make([]id, position.Shape[0]),
		constants: map[constantKey]id{}}
	for i := range g.position {
		g.position[i] = id(len(g.scalars))
		g.scalars = append(g.scalars,
			scalar{op: tensor.OpParam, dtype: position.DType, free: true, slot: int32(i), image: realLine})
	}
	return g
}

func (g *graph) add(s scalar) id {
	if len(g.scalars) >= maxScalars {
		return unknown
	}
	g.scalars = append(g.scalars, s)
	return id(len(g.scalars) - 1)
}

// resolve follows the aliases of x.
func (g *graph) resolve(x id) id {
	for g.scalars[x].alias != unknown {
		x = g.scalars[x].alias
	}
	return x
}

func (g *graph) constant(dtype tensor.DType, bits uint64) id {
	key := constantKey{dtype, bits}
	x, ok := g.constants[key]
	if !ok {
		x = g.add(scalar{op: tensor.OpConst, dtype: dtype, bits: bits, image: point(tensor.DecodeFloat(dtype, bits))})
		g.constants[key] = x
	}
	return x
}

func (g *graph) number(dtype tensor.DType, x float64) id {
	return g.constant(dtype, tensor.EncodeFloat(dtype, x))
}

// value returns x as a number, if it is a constant.
func (g *graph) value(x id) (float64, bool) {
	s := &g.scalars[x]
	return s.image.lo.at, s.op == tensor.OpConst
}

func (g *graph) equals(x id, want float64) bool {
	got, ok := g.value(x)
	return ok && got == want
}

// array returns the values of xs, or nil unless all are constants.
func (g *graph) array(xs []id, dtype tensor.DType, shape ...int) *tensor.Array {
	for _, x := range xs {
		if g.scalars[x].op != tensor.OpConst {
			return nil
		}
	}
	a := tensor.NewArray(dtype, shape)
	for i, x := range xs {
		a.Bits[i] = g.scalars[x].bits
	}
	return a
}

// apply returns the result of an elementwise operation, with constants folded.
func (g *graph) apply(op tensor.Op, dtype tensor.DType, origin int32, in ...id) id {
	if op == tensor.OpSelect && g.equals(in[0], 1) {
		return in[1]
	}
	if op == tensor.OpSelect && g.equals(in[0], 0) {
		return in[2]
	}
	constant := true
	for _, x := range in {
		if x == unknown {
			return unknown
		}
		constant = constant && g.scalars[x].op == tensor.OpConst
	}
	if op == tensor.OpEq && g.equals(in[1], 0) && g.scalars[in[0]].image.nonZero() { // as in Stan's square root of a variance
		return g.constant(dtype, 0)
	}
	if op.IsBinary() && dtype.IsFloat() {
		if x := g.identity(op, in[0], in[1]); x != unknown {
			return x
		}
	}
	if constant {
		return g.fold(op, dtype, in)
	}
	s := scalar{op: op, dtype: dtype, origin: origin}
	copy(s.in[:], in)
	s.image = g.imageOf(&s)
	return g.add(s)
}

// identity simplifies arithmetic with 0 and 1. It returns unknown if no rule applies.
func (g *graph) identity(op tensor.Op, x, y id) id {
	switch op {
	case tensor.OpAdd, tensor.OpSub:
		if g.equals(y, 0) {
			return x
		}
		if op == tensor.OpAdd && g.equals(x, 0) {
			return y
		}
	case tensor.OpMul:
		if g.equals(y, 1) || g.equals(x, 0) && !g.scalars[y].image.undefined {
			return x
		}
		if g.equals(x, 1) || g.equals(y, 0) && !g.scalars[x].image.undefined {
			return y
		}
	case tensor.OpDiv:
		if g.equals(y, 1) || g.equals(x, 0) && g.scalars[y].image.nonZero() {
			return x
		}
	}
	return unknown
}

func (g *graph) fold(op tensor.Op, dtype tensor.DType, in []id) id {
	arrays := make([]*tensor.Array, len(in))
	for i, x := range in {
		arrays[i] = g.array([]id{x}, g.scalars[x].dtype)
	}
	out, err := eval.Fold(op, attributes(op, dtype), arrays)
	if err != nil {
		return unknown
	}
	return g.constant(dtype, out.Bits[0])
}

// attributes returns those of an elementwise operation whose result has the given dtype.
func attributes(op tensor.Op, dtype tensor.DType) tensor.Attributes {
	if op == tensor.OpConvert || op == tensor.OpBitcast {
		return &tensor.Attr{DType: dtype}
	}
	return nil
}
