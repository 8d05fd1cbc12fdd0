package arrow

import (
	"bytes"
	"encoding/binary"
)

// builder makes a FlatBuffer, from its end to its beginning: what a table refers to is written before the table. Places are counted from the end,
// 0 is none. Tables with the same fields at the same places share the list of these.
type builder struct {
	buf    []byte
	head   int // where what is written begins in buf
	align  int // the largest of what is written
	fields []int
	begin  int   // of the open table: what was written before it
	places []int // of the lists of fields
}

// at returns the place of what was written last.
func (b *builder) at() int { return len(b.buf) - b.head }

// take returns n zeros before what is written.
func (b *builder) take(n int) []byte {
	if b.head < n {
		more := max(len(b.buf), n, 1024)
		b.buf = append(make([]byte, more, more+len(b.buf)), b.buf...)
		b.head += more
	}
	b.head -= n
	return b.buf[b.head : b.head+n]
}

// room writes zeros so that something of a size, a power of two, stands at a multiple of it once more bytes are before it.
func (b *builder) room(size, more int) {
	b.align = max(b.align, size)
	b.take(-(b.at() + more) & (size - 1))
}

// number writes a number of 1, 2, 4 or 8 bytes.
func (b *builder) number(size int, x int64) {
	b.room(size, 0)
	for i, place := 0, b.take(size); i < size; i++ {
		place[i] = byte(x >> (8 * i))
	}
}

// refer writes a reference to a place.
func (b *builder) refer(place int) {
	b.room(4, 0)
	b.number(4, int64(b.at()+4-place))
}

// text writes a text.
func (b *builder) text(s string) int {
	b.room(4, len(s)+1)
	copy(b.take(len(s)+1), s)
	b.number(4, int64(len(s)))
	return b.at()
}

// references writes a list of references.
func (b *builder) references(places []int) int {
	b.room(4, 4*len(places))
	for i := len(places) - 1; i >= 0; i-- {
		b.refer(places[i])
	}
	b.number(4, int64(len(places)))
	return b.at()
}

// numbers writes a list of structures of as many numbers of 8 bytes.
func (b *builder) numbers(x [][]int64, each int) int {
	b.room(4, 8*each*len(x))
	b.room(8, 8*each*len(x))
	for i := len(x) - 1; i >= 0; i-- {
		for k := each - 1; k >= 0; k-- {
			b.number(8, x[i][k])
		}
	}
	b.number(4, int64(len(x)))
	return b.at()
}

// open begins a table. Until close, set and link write its fields.
func (b *builder) open() { b.fields, b.begin = make([]int, 8), b.at() }

// set writes a field that is a number; none if it is 0.
func (b *builder) set(slot, size int, x int64) {
	if x != 0 {
		b.number(size, x)
		b.fields[slot] = b.at()
	}
}

// link writes a field that is a reference; none if the place is 0.
func (b *builder) link(slot, place int) {
	if place != 0 {
		b.refer(place)
		b.fields[slot] = b.at()
	}
}

// close ends a table and returns its place.
func (b *builder) close() int {
	b.number(4, 0)
	table := b.at()
	for len(b.fields) > 0 && b.fields[len(b.fields)-1] == 0 {
		b.fields = b.fields[:len(b.fields)-1]
	}
	var list []byte
	for _, place := range b.fields {
		if place != 0 {
			place = table - place
		}
		list = binary.LittleEndian.AppendUint16(list, uint16(place))
	}
	known := 0
	for i := len(b.places) - 1; i >= 0 && known == 0; i-- {
		at := b.buf[len(b.buf)-b.places[i]:]
		if size := int(binary.LittleEndian.Uint16(at)); bytes.Equal(at[4:size], list) {
			known = b.places[i]
		}
	}
	if known == 0 {
		copy(b.take(len(list)), list)
		b.number(2, int64(table-b.begin))
		b.number(2, int64(len(list)+4))
		known = b.at()
		b.places = append(b.places, known)
	}
	binary.LittleEndian.PutUint32(b.buf[len(b.buf)-table:], uint32(known-table))
	return table
}

// finish ends the buffer, whose first table is at a place.
func (b *builder) finish(place int) []byte {
	b.room(b.align, 4)
	b.refer(place)
	return b.buf[b.head:]
}
