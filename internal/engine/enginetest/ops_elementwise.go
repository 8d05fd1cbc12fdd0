package enginetest

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// maker adds one instruction of an operation, and what its operands need, and returns the results.
type maker func(g *generator) []tensor.Value

// makers has an entry for every operation but OpParam and OpGet, which only come with others.
var makers map[tensor.Op]maker

// operations are those of makers, in their own order.
var operations []tensor.Op

func init() { // the makers of control flow add instructions by the table itself
	makers = map[tensor.Op]maker{
		tensor.OpConst: single(func(g *generator) tensor.Value {
			return tensor.In(g.anchor(), g.array(g.dtype(allDTypes...), g.shape()))
		}),
		tensor.OpSelect: single(func(g *generator) tensor.Value {
			s, d := g.shape(), g.dtype(allDTypes...)
			return tensor.Select(g.operand(tensor.Bool, s), g.operand(d, s), g.operand(d, s))
		}),
	}
	for op := tensor.OpNeg; op.IsUnary(); op++ {
		makers[op] = unaryMaker(op)
	}
	for op := tensor.OpAdd; op.IsBinary(); op++ {
		makers[op] = binaryMaker(op)
	}
	for _, table := range []map[tensor.Op]maker{reductionMakers, shapeMakers, indexMakers, linalgMakers, controlMakers} {
		for op, m := range table {
			makers[op] = m
		}
	}
	operations = slices.Sorted(maps.Keys(makers))
}

func single(f func(g *generator) tensor.Value) maker {
	return func(g *generator) []tensor.Value { return []tensor.Value{f(g)} }
}

func unaryMaker(op tensor.Op) maker {
	return single(func(g *generator) tensor.Value {
		from, attr := floats, &tensor.Attr{}
		switch op {
		case tensor.OpNeg, tensor.OpAbs, tensor.OpSign:
			from = signed
		case tensor.OpNot:
			from = append([]tensor.DType{tensor.Bool}, ints...)
		case tensor.OpPopcount:
			from = ints
		case tensor.OpStopGradient:
			from = allDTypes
		case tensor.OpConvert:
			from, attr.DType = allDTypes, pick(g, allDTypes)
		case tensor.OpBitcast:
			from = numbers
		}
		d := g.dtype(from...)
		x := g.operand(d, g.shape())
		if op == tensor.OpBitcast {
			attr.DType = pick(g, sameSize(d))
			if d.IsFloat() { // the bits of a NaN are unspecified
				x = tensor.Select(x.IsNaN(), tensor.ZerosLike(x), x)
			}
		}
		return tensor.Emit(op, attr, x)
	})
}

// body applies some functions to the same elements, one after the other. Where they are special ones, a fused loop has some
// thousand instructions: more than engines write out twice, also for rows that are shorter than a turn of their loops.
func body(g *generator) tensor.Value {
	d, s, ops, count := g.dtype(floats...), g.shape(), ofFloats, g.between(2, 10)
	if g.chance(0.15) {
		s, ops, count = []int{g.between(2, 7)}, special, g.between(5, 8)
	}
	x := g.operand(d, s)
	for range count {
		op, w := pick(g, ops), g.operand(d, s)
		in := []tensor.Value{x, w}
		if op.IsUnary() {
			in = in[:1]
		}
		y := tensor.Emit(op, nil, in...)
		x = tensor.Select(y.Abs().Lt(20), y, w) // stays among numbers that tell
	}
	return x
}

// special are the functions that engines compute in some hundred instructions.
var special = []tensor.Op{tensor.OpErfc, tensor.OpErfInv, tensor.OpLgamma, tensor.OpDigamma, tensor.OpTrigamma, tensor.OpPow}

// ofFloats are the elementwise operations that make floats of floats.
var ofFloats = func() (out []tensor.Op) {
	for op := tensor.OpNeg; op <= tensor.OpLogAddExp; op++ {
		switch op {
		case tensor.OpIsFinite, tensor.OpNot, tensor.OpPopcount, tensor.OpConvert, tensor.OpBitcast:
		default:
			out = append(out, op)
		}
	}
	return out
}()

func sameSize(d tensor.DType) []tensor.DType {
	if d.Size() == 4 {
		return []tensor.DType{tensor.I32, tensor.U32, tensor.F32}
	}
	return []tensor.DType{tensor.I64, tensor.U64, tensor.F64}
}

func binaryMaker(op tensor.Op) maker {
	from := numbers
	switch op {
	case tensor.OpAnd, tensor.OpOr, tensor.OpXor:
		from = append([]tensor.DType{tensor.Bool}, ints...)
	case tensor.OpShl, tensor.OpShr:
		from = ints
	case tensor.OpPow, tensor.OpAtan2, tensor.OpLogAddExp:
		from = floats
	case tensor.OpEq, tensor.OpNe:
		from = allDTypes
	}
	return single(func(g *generator) tensor.Value {
		d, s := g.dtype(from...), g.shape()
		x := g.operand(d, s)
		if g.chance(0.1) {
			return tensor.Emit(op, nil, x, x)
		}
		return tensor.Emit(op, nil, x, g.operand(d, s))
	})
}
