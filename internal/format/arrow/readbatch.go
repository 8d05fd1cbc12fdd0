package arrow

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// BodyLen returns the bytes of the body that belongs to a message.
func BodyLen(message []byte) (n int64, err error) {
	defer damage(&err)
	return root(message).number(3, 8, 0), nil
}

// Batch reads rows from a message with its body, in which their values stay.
func (s *Schema) Batch(message, body []byte) (b *Batch, err error) {
	defer damage(&err)
	return s.batch(message, body, nil)
}

// headOf returns what a message of that type has.
func headOf(message []byte, want int64) (table, error) {
	m := root(message)
	if got := m.number(1, 1, 0); got != want {
		return table{}, fmt.Errorf("a message of type %d where one of type %d is to be", got, want)
	}
	t, ok := m.table(2)
	if !ok {
		return table{}, errors.New("an empty message")
	}
	return t, nil
}

// batch reads rows. room is asked before something is unpacked.
func (s *Schema) batch(message, body []byte, room func(int64) error) (*Batch, error) {
	t, err := headOf(message, batchMessage)
	if err != nil {
		return nil, err
	}
	l := s.loader(t, message, body, room)
	out := &Batch{Rows: int(t.number(0, 8, 0)), Columns: make([]Array, len(s.Fields))}
	for i := range s.Fields {
		a, err := l.array(&s.Fields[i].Type)
		if err == nil && a.Len != out.Rows {
			err = fmt.Errorf("it has %d of %d rows", a.Len, out.Rows)
		}
		if err != nil {
			return nil, fmt.Errorf("column %q: %w", s.Fields[i].Name, err)
		}
		out.Columns[i] = a
	}
	return out, nil
}

// loader returns one for the arrays that t has, a batch's table in a message.
func (s *Schema) loader(t table, message, body []byte, room func(int64) error) *loader {
	l := &loader{t: t, body: body, big: s.big, old: root(message).number(0, 2, 0) < version, room: room, codec: -1}
	if packed, ok := t.table(3); ok {
		l.codec = packed.number(0, 1, 0)
	}
	l.nodes, l.nodesLeft = t.vector(1, 16)
	l.buffers, l.buffersLeft = t.vector(2, 16)
	l.counts, l.countsLeft = t.vector(4, 8)
	return l
}

// loader takes the arrays of a batch, which follow one another without their types.
type loader struct {
	t           table
	body        []byte
	big         bool // numbers are big-endian
	old         bool // of a version before 1.0 of the format, in which unions can be null
	room        func(int64) error
	codec       int64 // by which buffers are compressed; -1: none
	nodes       int   // where the next array's length stands
	nodesLeft   int
	buffers     int // where the next buffer's place stands
	buffersLeft int
	counts      int // where the next view's number of buffers stands
	countsLeft  int
}

// array takes the next array, of that type, with those below it.
func (l *loader) array(t *Type) (Array, error) {
	if l.nodesLeft == 0 {
		return Array{}, errors.New("it is missing")
	}
	a := Array{Type: t, Len: int(integer(l.t.b[l.nodes:l.nodes+8], false)), Nulls: int(integer(l.t.b[l.nodes+8:l.nodes+16], false))}
	l.nodes, l.nodesLeft = l.nodes+16, l.nodesLeft-1
	if a.Len < 0 || a.Nulls < 0 || a.Nulls > a.Len {
		return a, fmt.Errorf("%d of %d elements are null", a.Nulls, a.Len)
	}
	if t.Indices != nil {
		return a, l.fill(&a, t.Indices, 0)
	}
	views := 0
	if t.Kind == BinaryView || t.Kind == TextView {
		if l.countsLeft == 0 {
			return a, errors.New("its text is missing")
		}
		views = int(integer(l.t.b[l.counts:l.counts+8], false))
		l.counts, l.countsLeft = l.counts+8, l.countsLeft-1
	}
	if err := l.fill(&a, t, views); err != nil {
		return a, err
	}
	for i := range t.Fields {
		child, err := l.array(&t.Fields[i].Type)
		if err != nil {
			return a, err
		}
		a.Children = append(a.Children, child)
	}
	if t.Kind == FixedList && a.Children[0].Len/t.Size < a.Len {
		return a, errors.New("its lists are short")
	}
	return a, nil
}

// fill takes the buffers of an array of a type.
func (l *loader) fill(a *Array, t *Type, views int) error {
	var err error
	take := func(bits int) (b []byte) {
		if err == nil {
			b, err = l.buffer(bits)
		}
		return b
	}
	switch t.Kind {
	case Null:
		a.Nulls = a.Len
		return nil
	case RunEnds:
		return nil
	case Union:
		for _, has := range []bool{l.old, true, t.dense} {
			if has {
				take(0)
			}
		}
		return err
	}
	a.Valid = take(0)
	switch t.Kind {
	case Binary, Text, List, Map, ListView:
		a.Offsets = take(32)
	case LargeBinary, LargeText, LargeList, LargeListView:
		a.Offsets = take(64)
	}
	switch t.Kind {
	case Struct, FixedList, List, Map, LargeList:
	case BinaryView, TextView:
		a.Values = take(0)
		for ; views > 0 && err == nil; views-- {
			a.more = append(a.more, take(0))
		}
	default:
		a.Values = take(t.Bits)
	}
	if err != nil {
		return err
	}
	return a.whole(t)
}

// whole returns an error if buffers of an array of a type are too short for its elements.
func (a *Array) whole(t *Type) error {
	if a.Nulls == 0 {
		a.Valid = nil
	} else if 8*len(a.Valid) < a.Len {
		return errors.New("it is not known which elements are null")
	}
	if size := a.offsetSize(); size > 0 && a.Len > 0 && len(a.Offsets)/size <= a.Len {
		return fmt.Errorf("%d bytes for the places of %d elements", len(a.Offsets), a.Len)
	}
	if t.Bits > 0 && 8*len(a.Values)/t.Bits < a.Len {
		return fmt.Errorf("%d bytes for %d elements", len(a.Values), a.Len)
	}
	return nil
}

// buffer takes the next buffer, which holds numbers of that many bits.
func (l *loader) buffer(bits int) ([]byte, error) {
	if l.buffersLeft == 0 {
		return nil, errors.New("it has less than its type wants")
	}
	from, n := integer(l.t.b[l.buffers:l.buffers+8], false), integer(l.t.b[l.buffers+8:l.buffers+16], false)
	l.buffers, l.buffersLeft = l.buffers+16, l.buffersLeft-1
	if n == 0 {
		return nil, nil
	}
	if from < 0 || n < 0 || from > int64(len(l.body))-n {
		return nil, errors.New("its values are not all in the file")
	}
	b := l.body[from : from+n : from+n]
	if l.codec >= 0 {
		var err error
		if b, err = l.unpack(b); err != nil {
			return nil, err
		}
	}
	if size := bits / 8; l.big && size > 1 {
		b = slices.Clone(b)
		for at := 0; at+size <= len(b); at += size {
			slices.Reverse(b[at : at+size])
		}
	}
	return b, nil
}

// mostGrowth is how many bytes one compressed byte can stand for at most, in zstd: a block of 128 KiB that is one byte repeated takes four. What claims
// more is damaged, and asks for no memory.
const mostGrowth = 1 << 16

// unzstd decompresses zstd; it is for several goroutines at a time.
var unzstd = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		panic(err) // options that contradict each other, and there are none
	}
	return d
})

// unpack returns the content of a compressed buffer, whose size stands before it.
func (l *loader) unpack(b []byte) ([]byte, error) {
	if len(b) < 8 {
		return nil, errors.New("a compressed buffer without a size")
	}
	size := int64(binary.LittleEndian.Uint64(b))
	if b = b[8:]; size == -1 { // it did not get smaller
		return b, nil
	}
	if size < 0 || size > mostGrowth*int64(len(b)) {
		return nil, fmt.Errorf("%d bytes can't be compressed to %d", size, len(b))
	}
	if l.room != nil {
		if err := l.room(size); err != nil {
			return nil, err
		}
	}
	out := make([]byte, size)
	var err error
	switch l.codec {
	case 0:
		_, err = io.ReadFull(lz4.NewReader(bytes.NewReader(b)), out)
	case 1:
		if out, err = unzstd().DecodeAll(b, out[:0]); err == nil && int64(len(out)) != size {
			err = fmt.Errorf("a buffer of %d bytes has %d", size, len(out))
		}
	default:
		err = fmt.Errorf("buffers compressed by codec %d can't be read: write the file with zstd or lz4", l.codec)
	}
	return out, err
}
