// Package scalar defines the element types of arrays, and the statistics that kernels report for each draw.
//
// This package is part of drey's implementation, and not meant for users.
package scalar

import (
	"encoding/binary"
	"math"
	"slices"
)

// Type is the type of a number, or of an array's elements.
type Type uint8

// The types. Literals are Go numbers in a program that have not met a typed operand yet; nothing else has them.
const (
	Invalid Type = iota
	Bool
	I32
	I64
	U32
	U64
	F32
	F64
	IntLiteral
	FloatLiteral
)

var names = [...]string{"invalid", "bool", "i32", "i64", "u32", "u64", "f32", "f64", "int literal", "float literal"}

// String returns the name used in programs, files and messages to people: f64, i32, bool, …
func (t Type) String() string {
	if int(t) < len(names) {
		return names[t]
	}
	return names[Invalid]
}

// Parse returns the type with the given name, or Invalid.
func Parse(name string) Type {
	for t := F64; t > Invalid; t-- {
		if names[t] == name {
			return t
		}
	}
	return Invalid
}

// coded has the types by their numbers in messages.
var coded = [...]Type{F64, F32, I64, I32, U64, U32, Bool}

// Codes is how many numbers messages have for types.
const Codes = uint8(len(coded))

// Code returns the number that messages have for t, which is no Code below Codes where they have none.
func (t Type) Code() uint8 { return uint8(slices.Index(coded[:], t)) }

// Coded returns the type that a number below Codes stands for in messages.
func Coded(code uint8) Type { return coded[code] }

// IsFloat reports whether t is F32 or F64.
func (t Type) IsFloat() bool { return t == F32 || t == F64 || t == FloatLiteral }

// IsInt reports whether t is a signed or unsigned integer type.
func (t Type) IsInt() bool { return t >= I32 && t <= U64 || t == IntLiteral }

// IsSigned reports whether t is I32, I64 or a float type.
func (t Type) IsSigned() bool { return t == I32 || t == I64 || t == IntLiteral || t.IsFloat() }

// IsLiteral reports whether t is that of a Go number without a type of its own.
func (t Type) IsLiteral() bool { return t == IntLiteral || t == FloatLiteral }

// Size returns the bytes of one element in memory, files and messages: 1 for Bool, 4 or 8 otherwise.
func (t Type) Size() int {
	switch t {
	case Bool:
		return 1
	case I32, U32, F32:
		return 4
	case I64, U64, F64:
		return 8
	}
	return 0
}

// Bits returns the number of bits of an integer or float element.
func (t Type) Bits() int { return 8 * t.Size() }

// Float returns the first element of little-endian bytes as a float64; 64-bit integers round.
func (t Type) Float(b []byte) float64 {
	switch t {
	case F64:
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	case F32:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	case I32:
		return float64(int32(binary.LittleEndian.Uint32(b)))
	case U32:
		return float64(binary.LittleEndian.Uint32(b))
	case I64:
		return float64(int64(binary.LittleEndian.Uint64(b)))
	case U64:
		return float64(binary.LittleEndian.Uint64(b))
	}
	return float64(b[0])
}

// Floats fills dst with elements, the first of which begins the little-endian bytes and each other step bytes after the one before.
func (t Type) Floats(dst []float64, b []byte, step int) {
	if t != F64 {
		for i := range dst {
			dst[i] = t.Float(b[i*step:])
		}
		return
	}
	for i := range dst {
		dst[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[i*step:]))
	}
}

// Canonical gives every NaN among little-endian elements the bits that it has on every machine: positive, quiet, without payload.
func (t Type) Canonical(b []byte) {
	switch t {
	case F64:
		for ; len(b) >= 32; b = b[32:] { // four at a time, which hardly ever are NaN
			x, y := binary.LittleEndian.Uint64(b)<<1, binary.LittleEndian.Uint64(b[8:])<<1
			z, w := binary.LittleEndian.Uint64(b[16:])<<1, binary.LittleEndian.Uint64(b[24:])<<1
			if max(x, y, z, w) > 0x7FF0000000000000<<1 {
				canonical64(b[:32])
			}
		}
		canonical64(b)
	case F32:
		for ; len(b) >= 4; b = b[4:] {
			if binary.LittleEndian.Uint32(b)&^(1<<31) > 0x7F800000 {
				binary.LittleEndian.PutUint32(b, 0x7FC00000)
			}
		}
	}
}

// canonical64 is Canonical of F64.
func canonical64(b []byte) {
	for ; len(b) >= 8; b = b[8:] {
		if binary.LittleEndian.Uint64(b)&^(1<<63) > 0x7FF0000000000000 {
			binary.LittleEndian.PutUint64(b, 0x7FF8000000000000)
		}
	}
}
