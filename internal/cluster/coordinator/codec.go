package coordinator

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// coder encodes and decodes commands and snapshots.
type coder struct{ fields.Coder }

// optional codes a trailing field that was added to a command in a later version. It is omitted when zero, so older
// encodings still decode.
func (c *coder) optional(v *uint64) {
	if c.Reading && len(c.In) == 0 || !c.Reading && *v == 0 {
		return
	}
	if c.U64(v); c.Err == nil && *v == 0 {
		c.Fail(errors.New("its end says nothing"))
	}
}

func (c *coder) epoch(v *Epoch) { c.U64((*uint64)(v)) }

func (c *coder) run(v *RunID)       { c.Text((*string)(v), MaxName) }
func (c *coder) worker(v *WorkerID) { c.Text((*string)(v), MaxName) }

// list is fields.List for a coder.
func list[T any](c *coder, v *[]T, limit int, element func(*T)) {
	fields.List(&c.Coder, v, limit, element)
}

// digests codes at most limit digests. It is a fast path: a ledger has very many.
func (c *coder) digests(v *[]Digest, limit int) {
	n := uint32(len(*v))
	c.U32(&n)
	if !c.Reading {
		for i := range *v {
			c.Out = append(c.Out, (*v)[i][:]...)
		}
		return
	}
	*v = nil
	if int64(n) > int64(limit) {
		c.Fail(fmt.Errorf("%d elements where %d are allowed", n, limit))
	}
	b := c.Next(int(n) * len(Digest{}))
	if len(b) == 0 {
		return
	}
	*v = make([]Digest, n)
	for i := range *v {
		copy((*v)[i][:], b[i*len(Digest{}):])
	}
}

// finish returns any error from decoding a complete value.
func (c *coder) finish(what string) error { return c.End(what) }
