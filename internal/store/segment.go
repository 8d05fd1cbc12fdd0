package store

import (
	"encoding/binary"
	"io"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Phase of a draw. Its numbers are those of a segment's phase column.
type Phase int8

// The phases. The zero value is the one that results come from.
const (
	Sampling Phase = 0
	Warmup   Phase = 1
	phases         = 2
)

// String returns sampling or warmup.
func (p Phase) String() string {
	if p == Warmup {
		return "warmup"
	}
	return "sampling"
}

// rows is a range of draws of consecutive chains in one phase, as one byte slice per column.
type rows struct {
	chain  int // the first
	chains int
	phase  Phase
	first  int64    // number of the first draw
	n      int      // draws per chain
	cols   [][]byte // [chain][draw][element], as Append takes them: little-endian, Bool one byte an element
}

// batchBytes limits the bytes copied to merge ranges of rows into one batch. Merging saves per-column headers, which
// take hundreds of bytes and can outweigh a few draws of one chain.
const batchBytes = 4 << 20

// longRun is the size above which a range's header overhead is negligible.
const longRun = 1 << 20

// writeSegment writes runs of rows as one Arrow IPC file, in their order.
func writeSegment(w io.Writer, schema *arrow.Schema, cols []column, runs []rows) error {
	out := newSumming(w)
	f, err := arrow.NewWriter(out, schema)
	if err != nil {
		return err
	}
	for len(runs) > 0 {
		n := together(runs)
		rec := record(schema, cols, runs[:n])
		sums, err := sumsOf(rec, cols)
		if err == nil {
			out.rows = append(out.rows, sums)
			err = f.Write(rec)
		}
		runs = runs[n:]
		if err != nil {
			return err
		}
	}
	return f.Close()
}

// together returns how many leading runs form one batch. Long ones are not merged, to avoid copying them.
func together(runs []rows) int {
	held := 0
	for i := range runs {
		size := 0
		for _, c := range runs[i].cols {
			size += len(c)
		}
		if held += size; i > 0 && (held > batchBytes || size > longRun) {
			return i
		}
		if size > longRun {
			return 1
		}
	}
	return len(runs)
}

// record wraps runs of rows as an Arrow batch. A single run's values are not copied, except that Bools are packed.
func record(schema *arrow.Schema, cols []column, runs []rows) *arrow.Batch {
	n := 0
	for i := range runs {
		n += runs[i].chains * runs[i].n
	}
	out := &arrow.Batch{Rows: n, Columns: places(schema, runs, n)}
	for i := range cols {
		c := &cols[i]
		values := runs[0].cols[i]
		if len(runs) > 1 {
			values = make([]byte, 0, n*c.bytes)
			for k := range runs {
				values = append(values, runs[k].cols[i]...)
			}
		}
		if c.dtype == scalar.Bool {
			values = pack(values)
		}
		a := arrow.Array{Type: &schema.Fields[firstColumn+i].Type, Len: n, Values: values}
		if !c.plain {
			a.Values, a.Children = nil, []arrow.Array{{Type: a.Type.Elem(), Len: n * c.width, Values: values}}
		}
		out.Columns = append(out.Columns, a)
	}
	return out
}

// places returns the chain, draw and phase columns of n rows.
func places(schema *arrow.Schema, runs []rows, n int) []arrow.Array {
	chain, draw, phase := make([]byte, 4*n), make([]byte, 8*n), make([]byte, n)
	at := 0
	for i := range runs {
		b := &runs[i]
		for c := range b.chains {
			chain, draw, phase := chain[4*at:], draw[8*at:], phase[at:]
			for k := range b.n {
				binary.LittleEndian.PutUint32(chain[4*k:], uint32(b.chain+c))
				binary.LittleEndian.PutUint64(draw[8*k:], uint64(b.first)+uint64(k))
				phase[k] = byte(b.phase)
			}
			at += b.n
		}
	}
	return []arrow.Array{
		{Type: &schema.Fields[colChain].Type, Len: n, Values: chain},
		{Type: &schema.Fields[colDraw].Type, Len: n, Values: draw},
		{Type: &schema.Fields[colPhase].Type, Len: n, Values: phase},
	}
}

// pack converts bytes of 0 and 1 to an Arrow bitmap, least significant bit first.
func pack(b []byte) []byte {
	out := make([]byte, (len(b)+7)/8)
	for i, v := range b {
		out[i>>3] |= v << (i & 7)
	}
	return out
}
