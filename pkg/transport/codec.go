package transport

import (
	"encoding/binary"
	"fmt"
	"hash"
	"hash/crc32"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

// codec visits a message's fields in order to encode, decode or describe them. One visitor serves all three, so they
// cannot diverge. Numbers are little-endian and of fixed size, and each message has exactly one encoding.
type codec struct {
	mode  codecMode
	buf   []byte // writing: the output; reading: the remaining input
	err   error  // the first error
	where string // field name prefix within list elements
	doc   []Field
	sum   *sum // if not nil, hashes the output incrementally so that buf stays small

	omitted []func(*codec) // the empty optional fields since the last that was written
	padding bool           // those are being written, because a later one is not empty
}

// sum accumulates the digest and length of the output.
type sum struct {
	draws bool // include column data
	sha   hash.Hash
	crc   uint32
	size  int
}

func (s *sum) add(b []byte) {
	s.sha.Write(b)
	s.crc = crc32.Update(s.crc, castagnoli, b)
	s.size += len(b)
}

// small is the size threshold for buffering fields before hashing them.
const small = 1024

type codecMode uint8

const (
	writing codecMode = iota
	reading
	describing
)

// Field describes a field of a message for docs/internals/wire.md.
type Field struct {
	Name string // Go field name; Outer[].Name within list elements
	Form string // how it is encoded
}

func (c *codec) fail(name, format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("%s%s: %w", c.where, name, fmt.Errorf(format, args...))
	}
}

// describe records a field's encoding. It reports whether the caller should skip the field: when describing, or after
// an error.
func (c *codec) describe(name, form string) bool {
	if c.mode == describing {
		c.doc = append(c.doc, Field{c.where + name, form})
	}
	return c.mode == describing || c.err != nil
}

// take returns the next n bytes, nil if there are fewer.
func (c *codec) take(name string, n int) []byte {
	if n > len(c.buf) {
		c.fail(name, "the message is truncated: %d bytes are left of %d", len(c.buf), n)
		return nil
	}
	b := c.buf[:n:n]
	c.buf = c.buf[n:]
	return b
}

func (c *codec) u8(name string, v *uint8) {
	if c.describe(name, "u8") {
		return
	}
	if c.mode == writing {
		c.buf = append(c.buf, *v)
	} else if b := c.take(name, 1); b != nil {
		*v = b[0]
	}
}

// choice visits a u8 enumeration with values below n.
func (c *codec) choice(name string, v *uint8, n uint8) {
	if c.describe(name, "u8 below "+strconv.Itoa(int(n))) {
		return
	}
	c.u8(name, v)
	if c.err == nil && *v >= n {
		c.fail(name, "%d is not one of its %d values", *v, n)
	}
}

func (c *codec) flag(name string, v *bool) {
	var b uint8
	if *v {
		b = 1
	}
	c.choice(name, &b, 2)
	if c.mode == reading {
		*v = b == 1
	}
}

func (c *codec) u32(name string, v *uint32) {
	if c.describe(name, "u32") {
		return
	}
	if c.mode == writing {
		c.buf = binary.LittleEndian.AppendUint32(c.buf, *v)
	} else if b := c.take(name, 4); b != nil {
		*v = binary.LittleEndian.Uint32(b)
	}
}

func (c *codec) u64(name string, v *uint64) {
	if c.describe(name, "u64") {
		return
	}
	if c.mode == writing {
		c.buf = binary.LittleEndian.AppendUint64(c.buf, *v)
	} else if b := c.take(name, 8); b != nil {
		*v = binary.LittleEndian.Uint64(b)
	}
}

func (c *codec) i64(name string, v *int64) {
	if c.describe(name, "i64") {
		return
	}
	u := uint64(*v)
	c.u64(name, &u)
	*v = int64(u)
}

// f64 visits a float, preserving its bits even if it is NaN.
func (c *codec) f64(name string, v *float64) {
	if c.describe(name, "f64") {
		return
	}
	u := math.Float64bits(*v)
	c.u64(name, &u)
	if c.mode == reading && c.err == nil {
		*v = math.Float64frombits(u)
	}
}

func (c *codec) floats(name string, v *[]float64, limit int) {
	if c.describe(name, "u32 count ≤ "+strconv.Itoa(limit)+", f64 each") {
		return
	}
	n := c.count(name, len(*v), limit, 8)
	if c.mode == reading && n > 0 {
		*v = make([]float64, n)
	}
	for i := range *v {
		c.f64(name, &(*v)[i])
	}
}

// count visits the length of a sequence whose elements take at least size bytes each. It returns 0 after an error.
func (c *codec) count(name string, n, limit, size int) int {
	u := uint32(min(n, math.MaxUint32))
	c.u32(name, &u)
	switch {
	case c.err != nil:
	case int64(u) > int64(limit):
		c.fail(name, "a length of %d, at most %d", u, limit)
	case c.mode == reading && int64(u)*int64(size) > int64(len(c.buf)):
		c.fail(name, "the message is truncated: %d elements in %d bytes", u, len(c.buf))
	default:
		return int(u)
	}
	return 0
}

func (c *codec) bytes(name string, v *[]byte, limit int) {
	if c.describe(name, "u32 length ≤ "+strconv.Itoa(limit)+", bytes") {
		return
	}
	n := c.count(name, len(*v), limit, 1)
	if c.err != nil {
		return
	}
	switch {
	case c.mode == writing && c.sum != nil && n > small:
		c.sum.add(c.buf)
		c.sum.add(*v)
		c.buf = c.buf[:0]
	case c.mode == writing:
		c.buf = append(c.buf, *v...)
	case n > 0:
		*v = c.take(name, n)
	}
}

// text visits a UTF-8 string.
func (c *codec) text(name string, v *string, limit int) {
	if c.describe(name, "u32 length ≤ "+strconv.Itoa(limit)+", UTF-8") {
		return
	}
	b := []byte(*v)
	c.bytes(name, &b, limit)
	if c.err == nil && !utf8.Valid(b) {
		c.fail(name, "the text is not UTF-8")
	}
	if c.mode == reading {
		*v = string(b)
	}
}

// token visits a RunID or a PartyID.
func (c *codec) token(name string, v *string) {
	if c.describe(name, "u32 length ≤ "+strconv.Itoa(MaxToken)+", token") {
		return
	}
	c.text(name, v, MaxToken)
	if c.err == nil && !IsToken(*v) {
		c.fail(name, "%q is not a valid token: 1 to %d letters, digits, - and _", *v, MaxToken)
	}
}

func (c *codec) run(name string, v *RunID)     { c.token(name, (*string)(v)) }
func (c *codec) party(name string, v *PartyID) { c.token(name, (*string)(v)) }
func (c *codec) pack(name string, v *PackID)   { c.u32(name, (*uint32)(v)) }
func (c *codec) epoch(name string, v *Epoch)   { c.u64(name, (*uint64)(v)) }

func (c *codec) digest(name string, v *Digest) {
	if c.describe(name, "32 bytes") {
		return
	}
	if c.mode == writing {
		c.buf = append(c.buf, v[:]...)
	} else if b := c.take(name, len(v)); b != nil {
		copy(v[:], b)
	}
}

// silent marks the descriptions of the optional fields that more visits.
const silent = "; with what follows absent where it says nothing"

// more visits optional trailing fields, added to a message after its release. They are encoded only if says returns
// true, so messages without them keep their original encoding, or if later ones are encoded, which would otherwise be
// read in their place.
func (c *codec) more(says func() bool, visit func(*codec)) {
	switch {
	case c.mode == describing:
		from := len(c.doc)
		visit(c)
		for i := range c.doc[from:] {
			if f := &c.doc[from+i]; !strings.Contains(f.Name, "[") && !strings.HasSuffix(f.Form, silent) {
				f.Form += silent
			}
		}
	case c.mode == writing && c.padding:
		visit(c)
	case c.mode == writing && says():
		c.padding = true
		for _, earlier := range c.omitted {
			earlier(c)
		}
		c.omitted, c.padding = nil, false
		visit(c)
	case c.mode == writing:
		c.omitted = append(c.omitted, visit)
	case c.mode == reading && c.err == nil && len(c.buf) > 0:
		if visit(c); c.err == nil && !says() && len(c.buf) == 0 { // otherwise they pad for a later field
			c.fail("its end", "optional fields are present but empty")
		}
	}
}

// list visits a count and then each element, using visit.
func list[T any](c *codec, name string, v *[]T, limit int, visit func(*codec, *T)) {
	outer := c.where
	if c.describe(name, "u32 count ≤ "+strconv.Itoa(limit)+", elements of") {
		if c.mode == describing {
			c.where = outer + name + "[]."
			visit(c, new(T))
			c.where = outer
		}
		return
	}
	n := c.count(name, len(*v), limit, 1)
	for i := 0; i < n && c.err == nil; i++ {
		c.where = outer + name + "[" + strconv.Itoa(i) + "]."
		if c.mode == reading {
			var zero T
			*v = append(*v, zero)
		}
		visit(c, &(*v)[i])
	}
	c.where = outer
}
