package module

import (
	"encoding/binary"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Segment is a part of the memory that a session begins with.
type Segment struct {
	Offset int
	Bytes  []byte
	fill   func(dst []byte) // replaces Bytes if not nil
}

// CopyTo writes the segment into a session's memory.
func (s *Segment) CopyTo(mem []byte) {
	if s.fill != nil {
		s.fill(mem[s.Offset:])
	} else {
		copy(mem[s.Offset:], s.Bytes)
	}
}

// memory is what a module has beside a plan's arrays: constants, and room for what its code keeps.
type memory struct {
	top     int // end
	initial []Segment
	consts  map[uint64]int       // the constant pool: bits of 64 → address
	quads   map[uint64]int       // constants, four times each
	pairs   map[[2]uint64]int    // constants of machine code
	arrays  map[*tensor.Node]int // constant arrays
	fixed   map[int]bool         // addresses of the pool and of homes
}

func newMemory(from int) memory {
	return memory{top: (from + 15) &^ 15, consts: map[uint64]int{}, quads: map[uint64]int{}, pairs: map[[2]uint64]int{}, arrays: map[*tensor.Node]int{}, fixed: map[int]bool{}}
}

// alloc reserves static memory, aligned to 16 bytes.
func (m *memory) alloc(bytes int) int {
	at := m.top
	m.top += (bytes + 15) &^ 15
	return at
}

// allocVector reserves static memory that is aligned to the vectors of machine code.
func (m *memory) allocVector(bytes int) int {
	m.top = (m.top + 31) &^ 31
	return m.alloc(bytes)
}

// isConstant reports whether 64 bits of static memory stay as they are, but for the one store of a home.
func (m *memory) isConstant(at int) bool { return m.fixed[at] }

// pool returns the address of a 64-bit number in the constant pool.
func (m *memory) pool(bits uint64) int {
	at, ok := m.consts[bits]
	if !ok {
		at = m.alloc(8)
		m.consts[bits], m.fixed[at] = at, true
		m.initial = append(m.initial, Segment{Offset: at, Bytes: littleEndian(tensor.F64, []uint64{bits})})
	}
	return at
}

func (m *memory) constantArray(n *tensor.Node) int {
	if at, ok := m.arrays[n]; ok {
		return at
	}
	if size := tensor.NumElements(n.Shape); n.Op == tensor.OpIota && size >= largeIota {
		m.arrays[n] = m.alloc(size * n.DType.Size())
		m.initial = append(m.initial, Segment{Offset: m.arrays[n], fill: iotaWriter(n.DType, n.Shape, n.Attr.Axis)})
		return m.arrays[n]
	}
	bits := []uint64(nil)
	if n.Op == tensor.OpConst {
		bits = n.Attr.Array.Bits
	} else {
		bits = iotaBits(n)
	}
	at := m.alloc(len(bits) * n.DType.Size())
	m.arrays[n] = at
	m.initial = append(m.initial, Segment{Offset: at, Bytes: littleEndian(n.DType, bits)})
	return at
}

// largeIota is the number of elements from which an Iota is written straight into each session. Otherwise merely
// compiling a program with large matrices would take much of the memory that running it does.
const largeIota = 1 << 16

// iotaWriter returns a function that writes an Iota to the start of dst.
func iotaWriter(d tensor.DType, shape []int, axis int) func(dst []byte) {
	size := d.Size()
	return func(dst []byte) {
		dst = dst[:tensor.NumElements(shape)*size]
		run := tensor.Strides(shape)[axis] * size
		var word [8]byte
		for i := range shape[axis] {
			binary.LittleEndian.PutUint64(word[:], tensor.EncodeFloat(d, float64(i)))
			for at := i * run; at < (i+1)*run; at += size {
				copy(dst[at:], word[:size])
			}
		}
		for period, at := shape[axis]*run, shape[axis]*run; at < len(dst); at += period {
			copy(dst[at:], dst[:period])
		}
	}
}

func iotaBits(n *tensor.Node) []uint64 {
	out := make([]uint64, tensor.NumElements(n.Shape))
	stride := tensor.Strides(n.Shape)[n.Attr.Axis]
	for i := range out {
		out[i] = tensor.EncodeFloat(n.DType, float64(i/stride%n.Shape[n.Attr.Axis]))
	}
	return out
}

func littleEndian(d tensor.DType, bits []uint64) []byte {
	size := d.Size()
	out := make([]byte, 0, len(bits)*size)
	for _, b := range bits {
		for k := range size {
			out = append(out, byte(b>>(8*k)))
		}
	}
	return out
}

// pair returns the address of two numbers of 64 bits, one after the other.
func (m *memory) pair(low, high uint64) int {
	key := [2]uint64{low, high}
	at, ok := m.pairs[key]
	if !ok {
		at = m.alloc(16)
		m.pairs[key] = at
		m.initial = append(m.initial, Segment{Offset: at, Bytes: littleEndian(tensor.U64, key[:])})
	}
	return at
}

// quad returns the address of a constant in four lanes.
func (m *memory) quad(bits uint64) int {
	at, ok := m.quads[bits]
	if !ok {
		at = m.allocVector(32)
		m.quads[bits] = at
		m.initial = append(m.initial, Segment{Offset: at, Bytes: littleEndian(tensor.U64, []uint64{bits, bits, bits, bits})})
	}
	return at
}
