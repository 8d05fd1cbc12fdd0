package parquet

import (
	"encoding/binary"
	"math"
)

// Values collects the rows of an optional column, in the PLAIN encoding. The zero value is empty.
type Values struct {
	rows    int
	defined []byte // a bit for each row
	plain   []byte
}

// Len returns the number of rows.
func (v *Values) Len() int { return v.rows }

func (v *Values) addLevel(level byte) {
	if v.rows%8 == 0 {
		v.defined = append(v.defined, 0)
	}
	v.defined[v.rows/8] |= level << (v.rows % 8)
	v.rows++
}

// Null appends a null.
func (v *Values) Null() { v.addLevel(0) }

// Int64 appends a value to a column of that type.
func (v *Values) Int64(x int64) {
	v.addLevel(1)
	v.plain = binary.LittleEndian.AppendUint64(v.plain, uint64(x))
}

// Double appends a value to a column of that type.
func (v *Values) Double(x float64) { v.Int64(int64(math.Float64bits(x))) }

// Text appends a value to a column of the type ByteArray.
func (v *Values) Text(s string) {
	v.addLevel(1)
	v.plain = append(binary.LittleEndian.AppendUint32(v.plain, uint32(len(s))), s...)
}

// OptionalGroup writes a row group of optional columns, with one page each, and empties them. They must have the same
// positive length.
func (w *Writer) OptionalGroup(columns []Values) error {
	g := written{rows: columns[0].rows}
	for i, v := range columns {
		levels := binary.AppendUvarint(nil, uint64(len(v.defined))<<1|1) // one bit-packed run
		levels = append(levels, v.defined...)
		w.split = binary.LittleEndian.AppendUint32(w.split[:0], uint32(len(levels)))
		w.split = append(append(w.split, levels...), v.plain...)
		chunk := writtenChunk{at: w.at}
		if err := w.page(&chunk, &w.columns[i], v.rows, w.split); err != nil {
			return err
		}
		g.chunks = append(g.chunks, chunk)
		columns[i] = Values{defined: v.defined[:0], plain: v.plain[:0]}
	}
	w.groups = append(w.groups, g)
	return nil
}
