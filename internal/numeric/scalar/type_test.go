package scalar

import (
	"encoding/binary"
	"math"
	"testing"
)

// TestType: a type is found again by its name and by its number in messages, which stay what they are.
func TestType(t *testing.T) {
	for code, name := range []string{"f64", "f32", "i64", "i32", "u64", "u32", "bool"} {
		d := Parse(name)
		if d.String() != name || d.Code() != uint8(code) || Coded(uint8(code)) != d || d.Size() == 0 {
			t.Errorf("%s is %s, with the number %d, want %d, and of %d bytes", name, d, d.Code(), code, d.Size())
		}
	}
	if d := Parse("int literal"); d != Invalid || d.Code() < Codes {
		t.Errorf("a literal is %s, with the number %d", d, d.Code())
	}
}

// TestFloats: elements that do not follow one another are read as numbers, whatever their type.
func TestFloats(t *testing.T) {
	for d, minusTwo := range map[Type][]byte{
		F64: binary.LittleEndian.AppendUint64(nil, math.Float64bits(-2)), F32: binary.LittleEndian.AppendUint32(nil, math.Float32bits(-2)),
		I64: binary.LittleEndian.AppendUint64(nil, 1<<64-2), I32: binary.LittleEndian.AppendUint32(nil, 1<<32-2),
	} {
		raw, got := make([]byte, 5*d.Size()), make([]float64, 2)
		copy(raw[3*d.Size():], minusTwo)
		if d.Floats(got, raw[d.Size():], 2*d.Size()); got[0] != 0 || got[1] != -2 {
			t.Errorf("%s: %v, want 0 and -2", d, got)
		}
	}
}
