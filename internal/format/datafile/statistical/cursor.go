package statistical

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// cursor reads the fields of a binary file in order. After the first error it returns zeros.
type cursor struct {
	rest  []byte
	order binary.ByteOrder
	err   error
}

// failf records an error, unless there is one already.
func (c *cursor) failf(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf(format, args...)
	}
}

// take returns the next n bytes, or nil.
func (c *cursor) take(n int) []byte {
	if c.err == nil && (n < 0 || n > len(c.rest)) {
		c.err = column.ErrTruncated
	}
	if c.err != nil {
		return nil
	}
	out := c.rest[:n:n]
	c.rest = c.rest[n:]
	return out
}

func (c *cursor) int32() int {
	if b := c.take(4); b != nil {
		return int(int32(c.order.Uint32(b)))
	}
	return 0
}

func (c *cursor) uint64() uint64 {
	if b := c.take(8); b != nil {
		return c.order.Uint64(b)
	}
	return 0
}

func (c *cursor) float64() float64 { return math.Float64frombits(c.uint64()) }

// holds returns n if the rest of the file can hold n items of at least size bytes, and otherwise fails and returns 0.
// Every count that sizes an allocation or a loop passes through it.
func (c *cursor) holds(n, size int) int {
	if c.err == nil && (n < 0 || n > len(c.rest)/size) {
		c.err = column.ErrTruncated
	}
	if c.err != nil {
		return 0
	}
	return n
}
