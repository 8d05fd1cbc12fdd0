package native_test

import (
	"math"
	"testing"
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine/native"
)

// TestCode runs code with every form of operand: registers below and above 8, places near and far, with and without an index.
func TestCode(t *testing.T) {
	if !native.Assembles() {
		t.Skip("skipped: no machine code for this processor or system")
	}
	var a native.Assembler
	a.Times(native.BX, native.First, 8)
	a.Add(native.BX, native.Memory)
	a.Zero(native.CX)
	top := a.Here()
	a.Load(9, native.At(native.BX, 0).By(native.CX, 8))
	a.V(native.MulPD, 1, 9, native.At(native.BX, 64).By(native.CX, 8))
	a.Move(12, native.BX)
	a.V(native.AddPD, 10, 1, native.At(12, 1024))
	a.Store(native.At(native.Memory, 2048).By(native.CX, 8), 10)
	a.AddInt(native.CX, 4)
	a.While(native.CX, 8, top)
	a.Return()
	code, err := native.Load(a.Code)
	if err != nil {
		t.Fatal(err)
	}
	defer code.Close()
	const first = 3
	memory := make([]byte, 4096)
	x := unsafe.Slice((*float64)(unsafe.Pointer(&memory[0])), len(memory)/8)
	for i := range x {
		x[i] = math.Sqrt(float64(i))
	}
	code.Run(0, memory, first)
	for i := range 8 {
		if want := float64(x[first+i]*x[first+8+i]) + x[first+128+i%4]; x[256+i] != want {
			t.Errorf("element %d is %v, want %v", i, x[256+i], want)
		}
	}
}
