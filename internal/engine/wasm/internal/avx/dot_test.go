package avx

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
)

// TestDotIgnoresWhatFollowsItsVector puts integers behind the vector. The processor's denormal flag shows whether it has
// computed with them, which would be slow.
func TestDotIgnoresWhatFollowsItsVector(t *testing.T) {
	if !native.Assembles() {
		t.Skip("skipped: this processor has no AVX2")
	}
	const (
		status, vector, out, matrix, size = 0, 64, 256, 512, 2048 // addresses
		rows                              = 9
		defaultStatus, denormalFlag       = 0x1f80, 2 // of the register MXCSR
	)
	for width := 1; width <= 8; width++ {
		memory := make([]byte, size)
		for at := 0; at < size; at += 8 {
			bits := math.Float64bits(1)
			if at >= vector+8*width && at < out {
				bits = 1
			}
			binary.LittleEndian.PutUint64(memory[at:], bits)
		}
		binary.LittleEndian.PutUint32(memory[status:], defaultStatus)

		m := &machine{Assembler: &native.Assembler{}}
		m.Code = append(m.Code, 0x0f, 0xae, 0x17) // LDMXCSR (DI)
		(&Dot{A: matrix, B: vector, Out: out, StepA: 8 * width, Rows: rows, Width: width}).write(m, rows)
		m.Code = append(m.Code, 0x0f, 0xae, 0x1f) // STMXCSR (DI)
		m.Return()
		code, err := native.Load(m.Code)
		if err != nil {
			t.Fatal(err)
		}
		code.Run(0, memory, 0)
		if err := code.Close(); err != nil {
			t.Fatal(err)
		}

		if binary.LittleEndian.Uint32(memory[status:])&denormalFlag != 0 {
			t.Errorf("%d columns: an operand was subnormal", width)
		}
		for i := range rows {
			if got := math.Float64frombits(binary.LittleEndian.Uint64(memory[out+8*i:])); got != float64(width) {
				t.Errorf("%d columns: row %d has the sum %v", width, i, got)
			}
		}
	}
}
