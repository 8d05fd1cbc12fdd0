package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sort"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// mapped is a memory-mapped segment, valid until release is called.
type mapped struct {
	path    string
	number  int // set by the Reader that keeps it open
	schema  *arrow.Schema
	recs    []*arrow.Batch // their values lie in the mapped file
	starts  []int          // number of each batch's first row in the segment
	sums    [][]rowSum     // checksums per batch; nil for files from earlier versions
	data    []byte         // the file
	release func()
}

// openSegment maps a segment with the run's schema. If the file is damaged and salvage is true, it returns the readable
// part along with the error.
func openSegment(path string, schema *arrow.Schema, salvage bool) (m *mapped, err error) {
	data, release, err := mapFile(path)
	if err != nil {
		return nil, err
	}
	m = &mapped{path: path, schema: schema, data: data, release: release}
	if err := m.load(data); err != nil {
		err = fmt.Errorf("%s is damaged, or not a segment of this run: %w", path, err)
		if salvage {
			return m, err
		}
		release()
		return nil, err
	}
	return m, nil
}

// load reads the batches. The run's own schema stands in for the file's, which may be damaged.
func (m *mapped) load(data []byte) error {
	if len(data) < len(arrowStart)+len(arrow.Magic) {
		return errors.New("it is not a complete Arrow file")
	}
	batches, problem := batchesOf(data)
	if magic := []byte(arrow.Magic); problem == nil && (!bytes.HasPrefix(data, magic) || !bytes.HasSuffix(data, magic)) {
		problem = errors.New("it is not a complete Arrow file")
	}
	rows := 0
	for i := range batches {
		n := 0
		for _, s := range batches[i].sums {
			n += int(s.Rows)
		}
		if batches[i].meta == nil {
			rows += n
			continue
		}
		rec, err := m.schema.Batch(batches[i].meta, batches[i].body)
		if err != nil {
			return cmp.Or(problem, err)
		}
		m.recs, m.starts, m.sums = append(m.recs, rec), append(m.starts, rows), append(m.sums, batches[i].sums)
		rows += rec.Rows
	}
	return problem
}

// batchesOf returns a file's record batches, or with an error those that it could find.
func batchesOf(data []byte) (out []batch, err error) {
	rest := data[len(arrowStart):]
	for i := 0; ; i++ {
		meta, body, err := nextMessage(&rest)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			found, _ := readSums(data, data[max(0, bytes.LastIndex(data, []byte(sumsMagic))):])
			return found, err
		}
		if i > 0 { // the first is the schema
			out = append(out, batch{meta: meta, body: body})
		}
	}
	summed, ok := readSums(data, rest[8:])
	switch {
	case !ok && bytes.HasPrefix(rest[8:], []byte(sumsMagic)):
		return out, errors.New("its checksums are damaged")
	case !ok: // an earlier version, without checksums
		return out, nil
	}
	for i := range summed {
		if summed[i].meta == nil {
			return summed, fmt.Errorf("batch %d has a damaged header", i)
		}
	}
	return summed, nil
}

// arrowStart precedes the first message of an Arrow file: its magic, padded to eight bytes.
const arrowStart = "ARROW1\x00\x00"

var errShort = errors.New("it ends inside a message")

// nextMessage consumes one message from data: continuation marker, metadata length, metadata and body.
func nextMessage(data *[]byte) (meta, body []byte, err error) {
	if len(*data) < 8 {
		return nil, nil, errShort
	}
	if binary.LittleEndian.Uint32(*data) != 0xffffffff {
		return nil, nil, errors.New("a message has an invalid prefix")
	}
	n := uint64(binary.LittleEndian.Uint32((*data)[4:]))
	rest := (*data)[8:]
	if n == 0 {
		return nil, nil, io.EOF
	}
	if n > uint64(len(rest)) {
		return nil, nil, errShort
	}
	meta, rest = rest[:n], rest[n:]
	size, err := arrow.BodyLen(meta)
	if err == nil && (size < 0 || size > int64(len(rest))) {
		err = errShort
	}
	if err != nil {
		return nil, nil, err
	}
	*data = rest[size:]
	return meta, rest[:size], nil
}

// values returns the bytes of column col (an index of the Arrow schema) of batch i.
func (m *mapped) values(i, col int, c *column) (vals view, err error) {
	rec := m.recs[i]
	n := rec.Rows * c.width
	need := n * c.dtype.Size()
	if c.dtype == scalar.Bool {
		need = (n + 7) / 8
	}
	raw := rawValues(&rec.Columns[col])
	if len(raw) < need {
		return view{}, fmt.Errorf("%s is damaged: batch %d, column %s", m.path, i, m.schema.Fields[col].Name)
	}
	return view{dtype: c.dtype, raw: raw[:need]}, nil
}

// part returns n rows of a column, starting at a row of the segment. They must lie in one batch.
func (m *mapped) part(row, n, col int, c *column) (view, error) {
	i := sort.SearchInts(m.starts, row+1) - 1
	if i < 0 || row+n-m.starts[i] > m.recs[i].Rows {
		return view{}, fmt.Errorf("%s is damaged: no batch contains rows %d to %d", m.path, row, row+n-1)
	}
	v, err := m.values(i, col, c)
	if err != nil {
		return view{}, err
	}
	return v.rows(row-m.starts[i], n, c.width), nil
}

// rawValues returns the bytes of a column's values, or nil if some are null.
func rawValues(a *arrow.Array) []byte {
	if a.Type.Kind == arrow.FixedList {
		a = &a.Children[0]
	}
	if a.Nulls != 0 {
		return nil
	}
	return a.Values
}
