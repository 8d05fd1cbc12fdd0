package columnar

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"unsafe"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The metadata of a run's copy of its data. The schema has copyKey, whose value is the layout's version. A field has
// shapeKey for its shape, groupsKey for its level names, doneKey for Column.Done, and declaredKey for Column.Declared.
const (
	copyKey     = "drey-data"
	copyVersion = "1"
	shapeKey    = "shape"
	groupsKey   = "groups"
	doneKey     = "done"
	declaredKey = "declared"
)

// Encode writes columns as an Arrow IPC file with a single row. Each column is one LargeList of all its elements, so
// the columns may have different shapes. NaNs are made canonical. Read returns the same columns.
func Encode(w io.Writer, cols column.Columns) error {
	schema := &arrow.Schema{Meta: arrow.Metadata{{copyKey, copyVersion}}, Fields: make([]arrow.Field, len(cols))}
	batch := &arrow.Batch{Rows: 1, Columns: make([]arrow.Array, len(cols))}
	for i := range cols {
		c := &cols[i]
		if !column.SizeIs(c.Shape, c.Len()) {
			return fmt.Errorf("%s has %d elements for the shape %v", c.Name, c.Len(), c.Shape)
		}
		shape, err := json.Marshal(append([]int{}, c.Shape...))
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		f := &schema.Fields[i]
		if c.Done != "" {
			f.Meta = append(f.Meta, [2]string{doneKey, c.Done})
		}
		if c.Groups != nil {
			names, err := json.Marshal(c.Groups)
			if err != nil {
				return fmt.Errorf("%s: %w", c.Name, err)
			}
			f.Meta = append(f.Meta, [2]string{groupsKey, string(names)})
		}
		if c.Declared != nil {
			text, err := json.Marshal(c.Declared)
			if err != nil {
				return fmt.Errorf("%s: %w", c.Name, err)
			}
			f.Meta = append(f.Meta, [2]string{declaredKey, string(text)})
		}
		f.Meta = append(f.Meta, [2]string{shapeKey, string(shape)})
		values := ArrowArray(c)
		f.Name, f.Type = c.Name, arrow.LargeListOf(*values.Type)
		ends := binary.LittleEndian.AppendUint64(make([]byte, 8, 16), uint64(c.Len()))
		batch.Columns[i] = arrow.Array{Type: &f.Type, Len: 1, Offsets: ends, Children: []arrow.Array{values}}
	}
	f, err := arrow.NewWriter(w, schema)
	if err != nil {
		return err
	}
	if err := f.Write(batch); err != nil {
		return err
	}
	return f.Close()
}

// decodeDeclaration parses the value of declaredKey.
func decodeDeclaration(text string) (*dataset.Declaration, error) {
	d := new(dataset.Declaration)
	if err := json.Unmarshal([]byte(text), d); err != nil {
		return nil, err
	}
	n := len(d.Levels)
	fits := d.Values == nil || len(d.Values) == n && len(d.Labels) == n
	if c := d.Contrasts; c != nil {
		fits = fits && (c.Names == nil || len(c.Names) == len(c.Columns)) &&
			!slices.ContainsFunc(c.Columns, func(weights []float64) bool { return len(weights) != n })
	}
	if !fits {
		return nil, fmt.Errorf("its values, labels or contrasts do not match its %d levels", n)
	}
	return d, nil
}

// ArrowArray returns the elements as an Arrow array.
func ArrowArray(c *column.Column) arrow.Array {
	a := arrow.Array{Len: c.Len()}
	switch {
	case c.I64 != nil:
		a.Type, a.Values = &arrow.Type{Kind: arrow.Int, Bits: 64}, littleEndian(c.I64)
	case c.Bool != nil:
		a.Type, a.Values = &arrow.Type{Kind: arrow.Bool, Bits: 1}, make([]byte, (a.Len+7)/8)
		for i, x := range c.Bool {
			if x {
				a.Values[i>>3] |= 1 << (i & 7)
			}
		}
	case c.Strings != nil:
		a.Type, a.Offsets = &arrow.Type{Kind: arrow.LargeText}, make([]byte, 8, 8+8*a.Len)
		for _, x := range c.Strings {
			a.Values = append(a.Values, x...)
			a.Offsets = binary.LittleEndian.AppendUint64(a.Offsets, uint64(len(a.Values)))
		}
	default:
		a.Type, a.Values = &arrow.Type{Kind: arrow.Float, Bits: 64}, littleEndian(canonical(c.F64))
	}
	return a
}

// canonical returns x with canonical NaNs. It copies x only if it has any.
func canonical(x []float64) []float64 {
	if !slices.ContainsFunc(x, math.IsNaN) {
		return x
	}
	out := make([]float64, len(x))
	for i := range x {
		out[i] = math.Float64frombits(column.CanonicalBits(x[i]))
	}
	return out
}

// littleEndian returns the bytes of x. On a little-endian machine it shares their memory.
func littleEndian[T int64 | float64](x []T) []byte {
	if binary.NativeEndian.Uint16([]byte{1, 0}) == 1 {
		return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(x))), 8*len(x))
	}
	b, _ := binary.Append(nil, binary.LittleEndian, x) // cannot fail for these types
	return b
}
