package hdf5

import "encoding/binary"

// heap is a global heap collection (section III.E). It holds variable-length strings and sequences, indexed from 1.
type heap struct {
	objects [][]byte
	size    int
}

const (
	heapHeader     = 16
	minHeapSize    = 4096    // H5HG_MINSIZE
	maxHeapSize    = 1 << 20 // a new collection starts after this many bytes
	maxHeapObjects = 60000   // object indices have two bytes
)

// refer stores bytes in a heap and returns their reference: the number of elements and the heap ID.
func (l *layout) refer(b []byte, elements int) []byte {
	if n := len(l.heaps); n == 0 || l.heaps[n-1].size > maxHeapSize || len(l.heaps[n-1].objects) == maxHeapObjects {
		l.heaps = append(l.heaps, &heap{size: heapHeader})
	}
	i := len(l.heaps) - 1
	h := l.heaps[i]
	h.objects = append(h.objects, b)
	h.size += heapHeader + len(b) + int(padding(int64(len(b))))
	out := binary.LittleEndian.AppendUint32(nil, uint32(elements))
	out = binary.LittleEndian.AppendUint64(out, l.address[i])
	return binary.LittleEndian.AppendUint32(out, uint32(len(h.objects)))
}

func (h *heap) bytes() []byte {
	size := max(minHeapSize, h.size+heapHeader) // includes object 0, the free space
	out := append([]byte("GCOL"), 1, 0, 0, 0)
	out = binary.LittleEndian.AppendUint64(out, uint64(size))
	for i, object := range h.objects {
		out = append(binary.LittleEndian.AppendUint16(out, uint16(i+1)), 0, 0, 0, 0, 0, 0)
		out = binary.LittleEndian.AppendUint64(out, uint64(len(object)))
		out = append(append(out, object...), make([]byte, padding(int64(len(object))))...)
	}
	free := size - len(out)
	out = append(out, 0, 0, 0, 0, 0, 0, 0, 0)
	out = binary.LittleEndian.AppendUint64(out, uint64(free))
	return append(out, make([]byte, size-len(out))...)
}
