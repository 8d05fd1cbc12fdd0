package module

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Minima and maxima of floats are those of numbers that aren't NaN or zeros of two signs (asm.extreme).
var simdF64 = map[tensor.Op]int{
	tensor.OpNeg: vF64Neg, tensor.OpAbs: vF64Abs, tensor.OpSqrt: vF64Sqrt, tensor.OpFloor: vF64Floor, tensor.OpCeil: vF64Ceil,
	tensor.OpRound: vF64Nearest, tensor.OpTrunc: vF64Trunc,
	tensor.OpAdd: vF64Add, tensor.OpSub: vF64Sub, tensor.OpMul: vF64Mul, tensor.OpDiv: vF64Div, tensor.OpMin: vF64PMin, tensor.OpMax: vF64PMax,
	tensor.OpEq: vF64Eq, tensor.OpNe: vF64Ne, tensor.OpLt: vF64Lt, tensor.OpLe: vF64Le, tensor.OpGt: vF64Gt, tensor.OpGe: vF64Ge,
}

// simdI64 lacks products and absolute values, which take wazero several steps (steps.go).
var simdI64 = map[tensor.Op]int{
	tensor.OpNeg: vI64Neg, tensor.OpNot: vNot, tensor.OpAdd: vI64Add, tensor.OpSub: vI64Sub,
	tensor.OpAnd: vAnd, tensor.OpOr: vOr, tensor.OpXor: vXor, tensor.OpEq: vI64Eq, tensor.OpNe: vI64Ne,
}

var simdSigned = map[tensor.Op]int{
	tensor.OpLt: vI64LtS, tensor.OpLe: vI64LeS, tensor.OpGt: vI64GtS, tensor.OpGe: vI64GeS,
}

var simdF32 = map[tensor.Op]int{
	tensor.OpNeg: vF32Neg, tensor.OpAbs: vF32Abs, tensor.OpSqrt: vF32Sqrt, tensor.OpFloor: vF32Floor, tensor.OpCeil: vF32Ceil,
	tensor.OpRound: vF32Nearest, tensor.OpTrunc: vF32Trunc,
	tensor.OpAdd: vF32Add, tensor.OpSub: vF32Sub, tensor.OpMul: vF32Mul, tensor.OpDiv: vF32Div, tensor.OpMin: vF32PMin, tensor.OpMax: vF32PMax,
	tensor.OpEq: vF32Eq, tensor.OpNe: vF32Ne, tensor.OpLt: vF32Lt, tensor.OpLe: vF32Le, tensor.OpGt: vF32Gt, tensor.OpGe: vF32Ge,
}

var simdI32 = map[tensor.Op]int{
	tensor.OpNeg: vI32Neg, tensor.OpNot: vNot, tensor.OpAdd: vI32Add, tensor.OpSub: vI32Sub, tensor.OpMul: vI32Mul,
	tensor.OpAnd: vAnd, tensor.OpOr: vOr, tensor.OpXor: vXor, tensor.OpEq: vI32Eq, tensor.OpNe: vI32Ne,
}

var simdSigned32 = map[tensor.Op]int{
	tensor.OpAbs: vI32Abs, tensor.OpLt: vI32LtS, tensor.OpLe: vI32LeS, tensor.OpGt: vI32GtS, tensor.OpGe: vI32GeS,
}

var simdUnsigned32 = map[tensor.Op]int{
	tensor.OpLt: vI32LtU, tensor.OpLe: vI32LeU, tensor.OpGt: vI32GtU, tensor.OpGe: vI32GeU,
}

var simdMask = map[tensor.Op]int{tensor.OpNot: vNot, tensor.OpAnd: vAnd, tensor.OpOr: vOr, tensor.OpXor: vXor}

// simdOp returns the vector instruction of an elementwise operation on operands of dtype d.
func simdOp(op tensor.Op, d tensor.DType) (int, bool) {
	tables := []map[tensor.Op]int{}
	switch d {
	case tensor.F64:
		tables = append(tables, simdF64)
	case tensor.I64:
		tables = append(tables, simdI64, simdSigned)
	case tensor.U64:
		tables = append(tables, simdI64)
	case tensor.F32:
		tables = append(tables, simdF32)
	case tensor.I32:
		tables = append(tables, simdI32, simdSigned32)
	case tensor.U32:
		tables = append(tables, simdI32, simdUnsigned32)
	case tensor.Bool:
		tables = append(tables, simdMask)
	}
	for _, t := range tables {
		if v, ok := t[op]; ok {
			return v, true
		}
	}
	return 0, false
}

// HasVector reports whether an elementwise operation on operands of dtype d has a vector instruction.
func HasVector(op tensor.Op, d tensor.DType) bool {
	_, ok := simdOp(op, d)
	return ok
}

// simdOf is simdOp for an operation that has one.
func simdOf(op tensor.Op, d tensor.DType) int {
	v, ok := simdOp(op, d)
	if !ok {
		panic(fmt.Sprintf("wasm: no vector instruction for %s of %s", op, d))
	}
	return v
}
