package store

import (
	"container/list"
	"errors"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/store/internal/table"
)

// maxChunks is the size in bytes of a reader's column chunk cache: enough to follow one chain through all columns of
// the row groups that hold it.
const maxChunks = 128 << 20

// maxTables bounds the tables that are open.
const maxTables = 64

// tables holds a reader's open tables and cached column chunks.
type tables struct {
	open   map[*tableFile]*openTable
	chunks map[chunkKey]*list.Element
	recent list.List // of *chunk, the least recently used first
	bytes  int       // of the chunks
	clock  int
	latest chunkKey // the last read-once chunk, kept only until the next
	once   []byte
}

type openTable struct {
	*table.Table
	used int
}

// chunk is a column of a row group: little-endian values, with Bools bit-packed.
type chunk struct {
	key chunkKey
	raw []byte
}

type chunkKey struct {
	table       *tableFile
	group, leaf int
}

// leaves are the columns of a run's tables: chain, draw and phase, then each element of each column.
type leaves struct {
	columns []table.Column
	first   []int // per column, the index of its first leaf
}

var tableTypes = map[scalar.Type]table.Type{
	scalar.F64: table.Float64, scalar.F32: table.Float32, scalar.I64: table.Int64, scalar.I32: table.Int32, scalar.U64: table.Uint64, scalar.U32: table.Uint32,
	scalar.Bool: table.Bool,
}

// TableType returns the type of the Parquet columns of a site's elements.
func TableType(d DType) table.Type { return tableTypes[d.Type()] }

// leaves returns the table columns. A site's elements use flat names regardless of the export naming, unless the site's
// name collides with another column.
func (s *Schema) leaves() leaves {
	l := leaves{columns: []table.Column{{Name: "chain", Type: table.Int32, Key: true}, {Name: "draw", Type: table.Int64, Key: true}, {Name: "phase", Type: table.Int8, Key: true}}}
	cols := s.columns()
	for i := range cols {
		c := &cols[i]
		l.first = append(l.first, len(l.columns))
		site := Site{Name: c.name}
		if k := i - s.siteColumn(0); k >= 0 {
			site.Shape = s.Sites[k].Shape
		}
		for _, name := range FlatNames(site) {
			l.columns = append(l.columns, table.Column{Name: name, Type: tableTypes[c.dtype]})
		}
	}
	return l
}

// strip is a strided view of one element in an extent: the value for a row is at index at+row*step.
type strip struct {
	view
	at, step int
}

func (s *strip) index(row int) int { return s.at + row*s.step }

// strip returns an element's values, bypassing the cache if once is set. The caller holds mu while using them.
func (r *Reader) strip(b *extent, col, element int, once bool) (strip, error) {
	if b.table == nil {
		v, err := r.view(b, col)
		return strip{v, element, r.cols[col].width}, err
	}
	raw, err := r.chunk(chunkKey{b.table, b.segment, r.leaves().first[col] + element}, once)
	if err != nil {
		return strip{}, err
	}
	return strip{view{dtype: r.cols[col].dtype, raw: raw}.rows(b.row, b.n, 1), 0, 1}, nil
}

// whole returns a column's values in an extent, in row-major order. The caller holds mu while using them.
func (r *Reader) whole(b *extent, col int) (view, error) {
	c := &r.cols[col]
	if b.table == nil {
		return r.view(b, col)
	}
	if c.width == 1 {
		s, err := r.strip(b, col, 0, false)
		return s.view, err
	}
	size := c.dtype.Size()
	raw := make([]byte, b.n*c.bytes)
	var values []byte
	for e := range c.width {
		s, err := r.strip(b, col, e, false)
		if err != nil {
			return view{}, err
		}
		values = s.appendRaw(values[:0], 1, 0, b.n)
		for i := range b.n {
			copy(raw[(i*c.width+e)*size:], values[i*size:(i+1)*size])
		}
	}
	if c.dtype == scalar.Bool {
		raw = pack(raw)
	}
	return view{dtype: c.dtype, raw: raw}, nil
}

// chunk returns a column of a row group. The caller holds mu.
func (r *Reader) chunk(key chunkKey, once bool) ([]byte, error) {
	t := &r.tables
	t.clock++
	if c := t.chunks[key]; c != nil {
		t.recent.MoveToBack(c)
		return c.Value.(*chunk).raw, nil
	}
	if once && t.latest == key {
		return t.once, nil
	}
	f, err := r.table(key.table)
	if err != nil {
		return nil, err
	}
	raw, err := f.Read(key.group, key.leaf, key.table.groups[key.group])
	if err != nil {
		return nil, err
	}
	if r.leaves().columns[key.leaf].Type == table.Bool {
		raw = pack(raw)
	}
	if once {
		t.latest, t.once = key, raw
		return raw, nil
	}
	if t.chunks == nil {
		t.chunks = map[chunkKey]*list.Element{}
	}
	for t.bytes += len(raw); t.bytes > maxChunks && len(t.chunks) > 0; {
		oldest := t.recent.Remove(t.recent.Front()).(*chunk)
		t.bytes -= len(oldest.raw)
		delete(t.chunks, oldest.key)
	}
	t.chunks[key] = t.recent.PushBack(&chunk{key, raw})
	return raw, nil
}

// table returns an open table. The caller holds mu.
func (r *Reader) table(file *tableFile) (*openTable, error) {
	t := &r.tables
	if f := t.open[file]; f != nil {
		f.used = t.clock
		return f, nil
	}
	for len(t.open) >= maxTables {
		var oldest *tableFile
		for k, f := range t.open {
			if oldest == nil || f.used < t.open[oldest].used {
				oldest = k
			}
		}
		if err := t.open[oldest].Close(); err != nil {
			return nil, err
		}
		delete(t.open, oldest)
	}
	f, err := table.Open(file.path, r.leaves().columns)
	if err != nil {
		return nil, err
	}
	if t.open == nil {
		t.open = map[*tableFile]*openTable{}
	}
	t.open[file] = &openTable{f, t.clock}
	return t.open[file], nil
}

// close closes all tables.
func (t *tables) close() error {
	var errs []error
	for _, f := range t.open {
		errs = append(errs, f.Close())
	}
	*t = tables{}
	return errors.Join(errs...)
}
