// Package fields writes and reads values field by field, little-endian.
//
// This package is part of drey's implementation, and not meant for users.
package fields

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// Coder writes values or reads them: one function of a type says its form for both. Numbers have a fixed width, so that a value has one
// form only. Writing changes no value, so that several goroutines may write one. The zero Coder writes. After an error all that is read is zero.
type Coder struct {
	Out     []byte // what is written
	In      []byte // what is left to read
	Reading bool
	Err     error // of reading, the first one
}

// Writer returns a Coder that appends to dst.
func Writer(dst []byte) *Coder { return &Coder{Out: dst} }

// Reader returns a Coder that reads b.
func Reader(b []byte) *Coder { return &Coder{In: b, Reading: true} }

var errShort = errors.New("it ends too soon")

// Fail notes why what is read can't be.
func (c *Coder) Fail(err error) {
	if c.Err == nil {
		c.Err = err
	}
	c.In = nil
}

// Next returns the next n bytes of what is read; nil if there are fewer.
func (c *Coder) Next(n int) []byte {
	if c.Err != nil || n < 0 || n > len(c.In) {
		c.Fail(errShort)
		return nil
	}
	b := c.In[:n:n]
	c.In = c.In[n:]
	return b
}

// U8 is for a byte.
func (c *Coder) U8(v *uint8) {
	if !c.Reading {
		c.Out = append(c.Out, *v)
	} else if b := c.Next(1); b != nil {
		*v = b[0]
	}
}

// U32 is for four bytes.
func (c *Coder) U32(v *uint32) {
	if !c.Reading {
		c.Out = binary.LittleEndian.AppendUint32(c.Out, *v)
	} else if b := c.Next(4); b != nil {
		*v = binary.LittleEndian.Uint32(b)
	}
}

// U64 is for eight bytes.
func (c *Coder) U64(v *uint64) {
	if !c.Reading {
		c.Out = binary.LittleEndian.AppendUint64(c.Out, *v)
	} else if b := c.Next(8); b != nil {
		*v = binary.LittleEndian.Uint64(b)
	}
}

// I64 is for eight bytes with a sign.
func (c *Coder) I64(v *int64) {
	u := uint64(*v)
	if c.U64(&u); c.Reading {
		*v = int64(u)
	}
}

// Int is for a number of things, four bytes.
func (c *Coder) Int(v *int) {
	u := uint32(*v)
	if c.U32(&u); c.Reading {
		*v = int(u)
	}
}

// F64 is for the bits of a float, NaN's too.
func (c *Coder) F64(v *float64) {
	u := math.Float64bits(*v)
	if c.U64(&u); c.Reading {
		*v = math.Float64frombits(u)
	}
}

// Floats is for n floats without their number; reading makes them, nil for none.
func (c *Coder) Floats(v *[]float64, n int) {
	if !c.Reading {
		for _, x := range *v {
			c.Out = binary.LittleEndian.AppendUint64(c.Out, math.Float64bits(x))
		}
		return
	}
	*v = nil
	if n < 0 || n > len(c.In)/8 {
		c.Fail(errShort)
		return
	}
	b := c.Next(8 * n)
	if len(b) == 0 {
		return
	}
	*v = make([]float64, n)
	for i := range *v {
		(*v)[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
	}
}

// Bool is for a byte that is 0 or 1.
func (c *Coder) Bool(v *bool) {
	var b uint8
	if *v {
		b = 1
	}
	if c.U8(&b); b > 1 {
		c.Fail(fmt.Errorf("a truth value is %d", b))
	}
	if c.Reading {
		*v = b == 1
	}
}

// Fixed is for bytes whose number is known.
func (c *Coder) Fixed(v []byte) {
	if !c.Reading {
		c.Out = append(c.Out, v...)
	} else if b := c.Next(len(v)); b != nil {
		copy(v, b)
	}
}

// Bytes is for at most limit bytes after their number; none are nil.
func (c *Coder) Bytes(v *[]byte, limit int) {
	n := uint32(len(*v))
	c.U32(&n)
	if !c.Reading {
		c.Out = append(c.Out, *v...)
		return
	}
	if int64(n) > int64(limit) {
		c.Fail(fmt.Errorf("%d bytes where %d are allowed", n, limit))
		return
	}
	*v = append([]byte(nil), c.Next(int(n))...)
}

// Text is for at most limit bytes of text after their number.
func (c *Coder) Text(v *string, limit int) {
	b := []byte(*v)
	if c.Bytes(&b, limit); c.Reading {
		*v = string(b)
	}
}

// List is for at most limit elements after their number; each has at least a byte, so that a number can't ask for more memory than was sent.
func List[T any](c *Coder, v *[]T, limit int, element func(*T)) {
	n := uint32(len(*v))
	c.U32(&n)
	if !c.Reading {
		for i := range *v {
			element(&(*v)[i])
		}
		return
	}
	*v = nil
	if int64(n) > int64(limit) {
		c.Fail(fmt.Errorf("%d elements where %d are allowed", n, limit))
	}
	for range n {
		if c.Err != nil {
			return
		}
		var e T
		element(&e)
		*v = append(*v, e)
	}
}

// End returns the error of reading a whole value, which names what it was: also where bytes are left.
func (c *Coder) End(what string) error {
	if c.Err == nil && len(c.In) > 0 {
		c.Err = fmt.Errorf("%d bytes follow it", len(c.In))
	}
	if c.Err != nil {
		return fmt.Errorf("%s is damaged, or of another version: %w", what, c.Err)
	}
	return nil
}
