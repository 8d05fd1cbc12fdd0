package arrow

import (
	"encoding/binary"
	"fmt"
	"runtime"
)

// table is a table of a FlatBuffer, the format of Arrow's metadata (github.com/dvidelabs/flatcc, doc/binary-format.md). Its methods panic where an offset leads out of
// the buffer; damage makes an error of that.
type table struct {
	b  []byte
	at int
}

// damage returns, from functions that defer it, an error for what a damaged file made them do.
func damage(err *error) {
	if p := recover(); p != nil {
		bad, ok := p.(runtime.Error)
		if !ok {
			panic(p)
		}
		*err = fmt.Errorf("damaged metadata: %w", bad)
	}
}

func u32(b []byte, at int) int { return int(binary.LittleEndian.Uint32(b[at:])) }

// root returns the table that a buffer is of.
func root(b []byte) table { return table{b, u32(b, 0)} }

// field returns the place of a field, 0 if the table does not have it.
func (t table) field(slot int) int {
	places := t.at - int(int32(u32(t.b, t.at)))
	at := 4 + 2*slot
	if at+2 > int(binary.LittleEndian.Uint16(t.b[places:])) {
		return 0
	}
	if off := int(binary.LittleEndian.Uint16(t.b[places+at:])); off > 0 {
		return t.at + off
	}
	return 0
}

// number returns a field of 1, 2, 4 or 8 bytes, or absent if the table does not have it.
func (t table) number(slot, size int, absent int64) int64 {
	at := t.field(slot)
	if at == 0 {
		return absent
	}
	return integer(t.b[at:at+size], false)
}

// integer returns a little-endian number of 1, 2, 4 or 8 bytes.
func integer(b []byte, unsigned bool) int64 {
	x := uint64(0)
	switch len(b) {
	case 1:
		x = uint64(b[0])
	case 2:
		x = uint64(binary.LittleEndian.Uint16(b))
	case 4:
		x = uint64(binary.LittleEndian.Uint32(b))
	default:
		x = binary.LittleEndian.Uint64(b)
	}
	if free := 64 - 8*len(b); !unsigned {
		return int64(x<<free) >> free
	}
	return int64(x)
}

// table returns the table that a field refers to.
func (t table) table(slot int) (table, bool) {
	at := t.field(slot)
	if at == 0 {
		return table{}, false
	}
	return table{t.b, at + u32(t.b, at)}, true
}

// vector returns the elements of a list: the bytes from the first on, and how many there are.
func (t table) vector(slot, size int) (first, n int) {
	at := t.field(slot)
	if at == 0 {
		return 0, 0
	}
	at += u32(t.b, at)
	n = u32(t.b, at)
	_ = t.b[at+4 : at+4+size*n] // panics unless it is there
	return at + 4, n
}

func (t table) text(slot int) string {
	at, n := t.vector(slot, 1)
	return string(t.b[at : at+n])
}

// tables returns the tables that a list refers to.
func (t table) tables(slot int) []table {
	at, n := t.vector(slot, 4)
	out := make([]table, n)
	for i := range out {
		out[i] = table{t.b, at + 4*i + u32(t.b, at+4*i)}
	}
	return out
}

func (t table) metadata(slot int) Metadata {
	var out Metadata
	for _, pair := range t.tables(slot) {
		out = append(out, [2]string{pair.text(0), pair.text(1)})
	}
	return out
}
