package dataset

import (
	"encoding/binary"
	"unsafe"
)

// littleEndian reports whether this machine's byte order matches that of columns, so that data need not be copied.
var littleEndian = binary.NativeEndian.Uint16([]byte{1, 0}) == 1

// bytesOf reinterprets numbers as a column's bytes. It returns nil on a big-endian machine.
func bytesOf[T float64 | int64 | int32](x []T) []byte {
	if !littleEndian || len(x) == 0 {
		return nil
	}
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(x))), int(unsafe.Sizeof(x[0]))*len(x))
}

// numbersOf reinterprets a column's bytes as numbers. It returns nil if they are misaligned or the machine is
// big-endian.
func numbersOf[T float64 | int64 | uint64](b []byte) []T {
	p := unsafe.Pointer(unsafe.SliceData(b))
	if !littleEndian || len(b) == 0 || uintptr(p)%8 != 0 {
		return nil
	}
	return unsafe.Slice((*T)(p), len(b)/8)
}
