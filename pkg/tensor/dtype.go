package tensor

import "github.com/drey-sampler/drey/internal/numeric/scalar"

// DType is the element type of a Value.
type DType = scalar.Type

// The element types. A trace has one float type, F64 or F32; indices are I32.
const (
	Invalid   = scalar.Invalid
	Bool      = scalar.Bool
	I32       = scalar.I32
	I64       = scalar.I64
	U32       = scalar.U32
	U64       = scalar.U64
	F32       = scalar.F32
	F64       = scalar.F64
	weakInt   = scalar.IntLiteral
	weakFloat = scalar.FloatLiteral
)

// ParseDType returns the dtype with the given name, or Invalid.
func ParseDType(name string) DType { return scalar.Parse(name) }
