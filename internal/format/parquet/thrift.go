package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// A file's metadata and its page headers are Thrift structs in the compact protocol (github.com/apache/thrift,
// doc/specs/thrift-compact-protocol.md).

// kind is a Thrift wire type.
type kind byte

const (
	kindTrue   kind = 1 // as a field; in a list, any boolean
	kindFalse  kind = 2
	kindByte   kind = 3
	kindI16    kind = 4
	kindI32    kind = 5
	kindI64    kind = 6
	kindDouble kind = 7
	kindBinary kind = 8
	kindList   kind = 9
	kindSet    kind = 10
	kindMap    kind = 11
	kindStruct kind = 12
)

var errShort = errors.New("unexpected end of data")

// maxDepth exceeds the nesting depth of Parquet's structs and lists.
const maxDepth = 32

// decoder reads Thrift values. Its first error is sticky, and later reads return zero.
type decoder struct {
	in    []byte
	depth int
	err   error
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err = err
	}
	d.in = nil
}

func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.in)) {
		d.fail(errShort)
		return nil
	}
	b := d.in[:n]
	d.in = d.in[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) uvarint() uint64 {
	x, n := binary.Uvarint(d.in)
	if n <= 0 {
		d.fail(errShort)
		return 0
	}
	d.in = d.in[n:]
	return x
}

func (d *decoder) int() int64 {
	x := d.uvarint()
	return int64(x>>1) ^ -int64(x&1)
}

func (d *decoder) text() string { return string(d.take(d.uvarint())) }

// structure reads a struct. field must read the value of a field that it knows, and return false for others, which are
// skipped.
func (d *decoder) structure(field func(id int, k kind) bool) {
	d.deeper(func() {
		for id := 0; d.err == nil; {
			head := d.byte()
			if head == 0 {
				return
			}
			if step := int(head >> 4); step > 0 {
				id += step
			} else {
				id = int(d.int())
			}
			if k := kind(head & 15); !field(id, k) {
				d.skip(k, false)
			}
		}
	})
}

// list calls element for each element of a list.
func (d *decoder) list(element func(k kind)) {
	head := d.byte()
	n := uint64(head >> 4)
	if n == 15 {
		n = d.uvarint()
	}
	if n > uint64(len(d.in)) { // each takes at least a byte
		d.fail(errShort)
	}
	d.deeper(func() {
		for ; n > 0 && d.err == nil; n-- {
			element(kind(head & 15))
		}
	})
}

func (d *decoder) deeper(f func()) {
	if d.depth++; d.depth > maxDepth {
		d.fail(errors.New("it is nested too deep"))
	}
	f()
	d.depth--
}

// skip discards a value. A boolean takes a byte in a list and none in a struct, where its wire type is its value.
func (d *decoder) skip(k kind, inList bool) {
	switch k {
	case kindTrue, kindFalse:
		if inList {
			d.byte()
		}
	case kindByte:
		d.byte()
	case kindI16, kindI32, kindI64:
		d.uvarint()
	case kindDouble:
		d.take(8)
	case kindBinary:
		d.take(d.uvarint())
	case kindList, kindSet:
		d.list(func(k kind) { d.skip(k, true) })
	case kindStruct:
		d.structure(func(int, kind) bool { return false })
	case kindMap:
		n := d.uvarint()
		if n == 0 {
			return
		}
		kinds := d.byte()
		for ; n > 0 && d.err == nil; n-- {
			d.skip(kind(kinds>>4), true)
			d.skip(kind(kinds&15), true)
		}
	default:
		d.fail(fmt.Errorf("it has a field of the unknown wire type %d", k))
	}
}

// encoder writes Thrift values. The fields of a struct must be written in order of ID.
type encoder struct {
	out  []byte
	last []int // the last field ID of each open struct
}

func (e *encoder) begin() { e.last = append(e.last, 0) }

func (e *encoder) end() {
	e.out = append(e.out, 0)
	e.last = e.last[:len(e.last)-1]
}

// field starts a field whose ID exceeds the previous one by less than 16.
func (e *encoder) field(id int, k kind) {
	last := &e.last[len(e.last)-1]
	e.out = append(e.out, byte(id-*last)<<4|byte(k))
	*last = id
}

func (e *encoder) int(id int, k kind, x int64) {
	e.field(id, k)
	e.varint(x)
}

func (e *encoder) varint(x int64) { e.out = binary.AppendUvarint(e.out, uint64(x<<1)^uint64(x>>63)) }

func (e *encoder) text(id int, s string) {
	e.field(id, kindBinary)
	e.string(s)
}

func (e *encoder) string(s string) {
	e.out = append(binary.AppendUvarint(e.out, uint64(len(s))), s...)
}

// structure writes a struct field.
func (e *encoder) structure(id int, fields func()) {
	e.field(id, kindStruct)
	e.begin()
	fields()
	e.end()
}

// list starts a list field. The caller writes its n elements.
func (e *encoder) list(id int, k kind, n int) {
	e.field(id, kindList)
	if n < 15 {
		e.out = append(e.out, byte(n)<<4|byte(k))
		return
	}
	e.out = binary.AppendUvarint(append(e.out, 15<<4|byte(k)), uint64(n))
}
