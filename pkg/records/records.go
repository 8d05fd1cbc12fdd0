// Package records reads the draws of a run as arrow-go records, to pass them to DuckDB, ADBC or Flight, or to write other
// file formats. To compute with the draws, use drey.Open.
package records

import (
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/drey-sampler/drey/internal/store"
)

// mostRows is how many draws a record has at most.
const mostRows = 4096

// Selection says which draws to read. Its zero value selects the draws after warmup of all sites but auxiliary ones.
// The field Sites, a []string, names the sites in order. Stats, a bool, adds the sampler's statistics. Phase can be Warmup.
type Selection = store.Selection

// Warmup is the Phase of a Selection that reads the warmup draws, if the run saved them.
const Warmup = store.Warmup

// Reader reads records of up to 4,096 draws of one chain, chain after chain. It is an array.RecordReader: a record is valid until the next
// one is read, unless it is retained.
type Reader struct {
	references atomic.Int64
	run        *store.Reader
	schema     *arrow.Schema
	arrays     []*store.Array
	phase      store.Phase

	chain, draw int // of the next record
	now         arrow.RecordBatch
	err         error
}

var _ array.RecordReader = (*Reader)(nil)

// Open opens the draws of a run's directory. The columns are chain (int32) and draw (int64), then the statistics and sites that are
// selected, with their own types. A site of several elements is a FixedSizeList of them in row-major order, whose field has the metadata
// "shape" and "dims". Release closes the directory.
func Open(dir string, selection Selection) (*Reader, error) {
	run, err := store.OpenWhole(dir)
	if err != nil {
		return nil, err
	}
	arrays, err := run.Selected(selection)
	if err != nil {
		_ = run.Close() // the error above is the one to report
		return nil, err
	}
	fields := []arrow.Field{{Name: "chain", Type: arrow.PrimitiveTypes.Int32}, {Name: "draw", Type: arrow.PrimitiveTypes.Int64}}
	for _, a := range arrays {
		fields = append(fields, fieldOf(a))
	}
	r := &Reader{run: run, schema: arrow.NewSchema(fields, nil), arrays: arrays, phase: selection.Phase}
	r.references.Store(1)
	return r, nil
}

var types = map[store.DType]arrow.DataType{
	store.F64: arrow.PrimitiveTypes.Float64, store.F32: arrow.PrimitiveTypes.Float32, store.I32: arrow.PrimitiveTypes.Int32,
	store.I64: arrow.PrimitiveTypes.Int64, store.U32: arrow.PrimitiveTypes.Uint32, store.U64: arrow.PrimitiveTypes.Uint64,
	store.Bool: arrow.FixedWidthTypes.Boolean,
}

func fieldOf(a *store.Array) arrow.Field {
	s := a.Site()
	f := arrow.Field{Name: a.ColumnName(), Type: types[s.DType]}
	if len(s.Shape) > 0 {
		f.Type = arrow.FixedSizeListOfNonNullable(int32(elements(a)), f.Type)
		f.Metadata = arrow.NewMetadata([]string{"shape", "dims"}, []string{strings.Trim(fmt.Sprint(s.Shape), "[]"), strings.Join(s.Dims, " ")})
	}
	return f
}

// elements returns how many a draw has.
func elements(a *store.Array) int {
	n := 1
	for _, size := range a.Site().Shape {
		n *= size
	}
	return n
}

// Schema returns the columns.
func (r *Reader) Schema() *arrow.Schema { return r.schema }

// Err returns the error that ended the reading, if any.
func (r *Reader) Err() error { return r.err }

// RecordBatch returns the record that Next has read.
func (r *Reader) RecordBatch() arrow.RecordBatch { return r.now }

// Record returns the record that Next has read.
//
// Deprecated: RecordBatch has its name of today.
func (r *Reader) Record() arrow.RecordBatch { return r.now }

// Retain increments the reference count.
func (r *Reader) Retain() { r.references.Add(1) }

// Release decrements the reference count, and closes the run when it reaches zero.
func (r *Reader) Release() {
	if r.references.Add(-1) > 0 {
		return
	}
	r.drop()
	if err := r.run.Close(); r.err == nil {
		r.err = err
	}
}

func (r *Reader) drop() {
	if r.now != nil {
		r.now.Release()
		r.now = nil
	}
}

// Next reads the next record. It returns false at the end, or after an error, which Err returns.
func (r *Reader) Next() bool {
	r.drop()
	draws := r.run.Len(r.phase)
	if r.draw == draws {
		r.chain, r.draw = r.chain+1, 0
	}
	if r.err != nil || r.chain >= r.run.Run().Settings.Chains || draws == 0 {
		return false
	}
	end := min(r.draw+mostRows, draws)
	r.now, r.err = r.read(end)
	r.draw = end
	return r.err == nil
}

// read returns the draws of the chain up to end.
func (r *Reader) read(end int) (arrow.RecordBatch, error) {
	n := end - r.draw
	chains, draws := array.NewInt32Builder(memory.DefaultAllocator), array.NewInt64Builder(memory.DefaultAllocator)
	defer chains.Release()
	defer draws.Release()
	for i := range n {
		chains.Append(int32(r.chain))
		draws.Append(int64(r.run.Number(r.phase, r.draw+i)))
	}
	columns := []arrow.Array{chains.NewArray(), draws.NewArray()}
	defer func() {
		for _, c := range columns {
			c.Release()
		}
	}()
	for i, a := range r.arrays {
		raw, err := a.AppendRaw(nil, r.chain, r.draw, end)
		if err != nil {
			return nil, err
		}
		columns = append(columns, column(r.schema.Field(i+2).Type, a.Site().DType, raw, n, elements(a)))
	}
	return array.NewRecordBatch(r.schema, columns, int64(n)), nil
}

// column returns n rows of elements in the memory of raw.
func column(t arrow.DataType, d store.DType, raw []byte, n, width int) arrow.Array {
	if d == store.Bool {
		raw = packed(raw)
	}
	values := array.NewData(types[d], n*width, []*memory.Buffer{nil, memory.NewBufferBytes(raw)}, nil, 0, 0)
	defer values.Release()
	if _, list := t.(*arrow.FixedSizeListType); !list {
		return array.MakeFromData(values)
	}
	rows := array.NewData(t, n, []*memory.Buffer{nil}, []arrow.ArrayData{values}, 0, 0)
	defer rows.Release()
	return array.MakeFromData(rows)
}

// packed returns a bit for each byte, the first one the lowest.
func packed(bytes []byte) []byte {
	bits := make([]byte, (len(bytes)+7)/8)
	for i, b := range bytes {
		bits[i/8] |= b << (i % 8)
	}
	return bits
}
