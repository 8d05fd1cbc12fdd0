package dataset

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Column is a data array in the layout of a program parameter: row-major, little-endian, one byte per Bool. Floats are
// NaN only for the missing elements of a Partial field and in the data of an imported model.
type Column struct {
	Name  string
	DType tensor.DType
	Shape []int
	Bytes []byte
	// Groups are the factor levels that the codes 0, 1, … represent; nil for a numeric column.
	Groups  []string
	Reach   int  // the result of Below if the elements are in another process, otherwise 0
	ordered bool // Groups are the levels declared by the model's field
	// Transform is the preprocessing applied to the values; nil for none.
	Transform *Transform
	Declared  *Declaration `json:"-"` // see Field.Declared
}

// ColumnOf returns a column with the given name and the elements of a.
func ColumnOf(name string, a *tensor.Array) Column {
	size := a.DType.Size()
	c := Column{Name: name, DType: a.DType, Shape: a.Shape, Bytes: make([]byte, 0, size*len(a.Bits))}
	for _, bits := range a.Bits {
		c.Bytes = appendElement(c.Bytes, size, bits)
	}
	return c
}

// Param returns the parameter of a program that takes the column.
func (c Column) Param() tensor.Param {
	return tensor.Param{Name: c.Name, DType: c.DType, Shape: c.Shape}
}

// Below returns an exclusive upper bound on the elements of an index column, and 0 for other columns. Without declared
// levels, every group is assumed to occur.
func (c Column) Below() int {
	if c.Reach > 0 {
		return c.Reach
	}
	if c.DType != tensor.I32 || c.Groups != nil && !c.ordered {
		return len(c.Groups)
	}
	highest := int32(-1)
	for i := 0; i+4 <= len(c.Bytes); i += 4 {
		highest = max(highest, int32(binary.LittleEndian.Uint32(c.Bytes[i:])))
		if len(c.Groups) > 0 && int(highest) == len(c.Groups)-1 { // every trace asks, and no code can be higher
			break
		}
	}
	return int(highest) + 1
}

// Rounded returns an f64 column in f32.
func (c Column) Rounded() (Column, error) {
	out := c
	out.DType, out.Bytes = tensor.F32, make([]byte, 0, len(c.Bytes)/2)
	for i := 0; i < len(c.Bytes); i += 8 {
		x := tensor.DecodeFloat(tensor.F64, readElement(c.Bytes[i:], 8))
		if math.Abs(x) > math.MaxFloat32 && !math.IsInf(x, 0) {
			return c, fmt.Errorf("data %q: %s = %v is too large for f32, in which mixed precision has it", c.Name, ElementName(c.Name, c.Shape, i/8), x)
		}
		out.Bytes = appendElement(out.Bytes, 4, tensor.EncodeFloat(tensor.F32, x))
	}
	return out, nil
}

// Array returns the column as a constant.
func (c Column) Array() *tensor.Array {
	a := tensor.NewArray(c.DType, c.Shape)
	size := c.DType.Size()
	for i := range a.Bits {
		a.Bits[i] = readElement(c.Bytes[i*size:], size)
	}
	return a
}

// Shared is like Array, but shares the column's memory where possible.
func (c Column) Shared() *tensor.Array {
	if c.DType.Size() == 8 {
		if bits := numbersOf[uint64](c.Bytes); bits != nil {
			return &tensor.Array{DType: c.DType, Shape: c.Shape, Bits: bits}
		}
	}
	return c.Array()
}

// Values returns the column as an Array of floats, booleans or integers. U64 values of 2⁶³ and above become negative.
// It shares the column's memory where possible.
func (c Column) Values() Array {
	out := Array{Shape: c.Shape, Groups: c.Groups, Done: c.Transform, Declared: c.Declared}
	size := c.DType.Size()
	n := len(c.Bytes) / size
	word := func(i int) uint64 { return readElement(c.Bytes[i*size:], size) }
	switch c.DType {
	case tensor.F64, tensor.F32:
		if c.DType == tensor.F64 {
			out.F64 = numbersOf[float64](c.Bytes)
		}
		if out.F64 == nil {
			out.F64 = make([]float64, n)
			for i := range out.F64 {
				out.F64[i] = tensor.DecodeFloat(c.DType, word(i))
			}
		}
	case tensor.Bool:
		out.Bool = make([]bool, n)
		for i := range out.Bool {
			out.Bool[i] = word(i) != 0
		}
	default:
		if size == 8 {
			out.I64 = numbersOf[int64](c.Bytes)
		}
		if out.I64 == nil {
			out.I64 = make([]int64, n)
			for i := range out.I64 {
				if out.I64[i] = int64(word(i)); c.DType == tensor.I32 {
					out.I64[i] = int64(int32(word(i)))
				}
			}
		}
	}
	return out
}

func readElement(b []byte, size int) uint64 {
	switch size {
	case 1:
		return uint64(b[0])
	case 4:
		return uint64(binary.LittleEndian.Uint32(b))
	}
	return binary.LittleEndian.Uint64(b)
}

func appendElement(b []byte, size int, bits uint64) []byte {
	switch size {
	case 1:
		return append(b, byte(bits))
	case 4:
		return binary.LittleEndian.AppendUint32(b, uint32(bits))
	}
	return binary.LittleEndian.AppendUint64(b, bits)
}

const digestChunk = 1 << 20

// Digest returns the SHA-256, in hexadecimal, of the columns' names, dtypes, shapes and little-endian elements in the
// order given: equal data have equal digests on every machine.
func Digest(columns []Column) string {
	h := sha256.New()
	for _, c := range columns {
		fmt.Fprintf(h, "%q %s %d\n", c.Name, tensor.FormatShape(c.DType, c.Shape), len(c.Bytes))
		for part := range slices.Chunk(c.Bytes, digestChunk) { // hashing a large block at once can't be preempted
			h.Write(part)
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// encoder converts the raw elements of one column to its dtype, rejecting values that the dtype cannot hold.
type encoder struct {
	name     string
	dtype    tensor.DType
	infinite bool // ±Inf is allowed
	missing  bool // NaN is allowed
	tagged   bool // see Field.Tagged
}

// column encodes r. The error names the first offending element.
func (e encoder) column(r *raw) (Column, error) {
	if r.texts != nil {
		return Column{}, r.noNumbers(e.name)
	}
	size := e.dtype.Size()
	c := Column{Name: e.name, DType: e.dtype, Shape: r.shape, Bytes: r.shared(e.dtype)}
	shared := c.Bytes != nil
	if shared && e.dtype == tensor.F64 && !slices.ContainsFunc(r.floats, func(x float64) bool { return !(math.Abs(x) <= math.MaxFloat64) }) {
		return c, nil
	}
	if !shared {
		c.Bytes = make([]byte, 0, size*r.size())
	}
	for i := range r.size() {
		bits, problem := e.element(r, i)
		if problem != "" {
			err := fmt.Errorf("data %q: %s %s", e.name, r.where(e.name, i), problem)
			return Column{}, &message.Error{Kind: message.InvalidValue, Err: err, GoRemedy: e.goRemedy(r, i)}
		}
		if !shared {
			c.Bytes = appendElement(c.Bytes, size, bits)
		}
	}
	return c, nil
}

// shared returns the elements' memory if a column of dtype d can use it without copying, and nil otherwise.
func (r *raw) shared(d tensor.DType) []byte {
	switch {
	case !r.own:
	case d == tensor.F64 && r.ints == nil:
		return bytesOf(r.floats)
	case d == tensor.I64 || d == tensor.U64:
		return bytesOf(r.ints)
	}
	return nil
}

func (e encoder) element(r *raw, i int) (bits uint64, problem string) {
	if r.ints == nil {
		x := r.floats[i]
		switch {
		case math.IsNaN(x) && !(e.missing && e.dtype.IsFloat()):
			return 0, "is NaN (a missing value?)"
		case e.dtype.IsFloat():
			return e.float(x)
		case x != math.Trunc(x) || math.Abs(x) >= 1<<63:
			return 0, fmt.Sprintf("= %v is not an integer (dtype %s)", x, e.dtype)
		}
		return e.integer(int64(x))
	}
	if e.dtype.IsFloat() {
		return e.float(float64(r.ints[i]))
	}
	return e.integer(r.ints[i])
}

// goRemedy returns how the field of a Go model could accept element i, which was rejected, or "".
func (e encoder) goRemedy(r *raw, i int) string {
	switch {
	case !e.tagged || r.ints != nil:
	case math.IsNaN(r.floats[i]):
		return "; those of a field of type model.Partial are inferred"
	case math.IsInf(r.floats[i], 0) && e.dtype.IsFloat():
		return `; the tag option "infinite" allows it`
	}
	return ""
}

func (e encoder) float(x float64) (uint64, string) {
	if e.dtype == tensor.F64 && math.Abs(x) <= math.MaxFloat64 {
		return math.Float64bits(x), ""
	}
	bits := tensor.EncodeFloat(e.dtype, x)
	y := tensor.DecodeFloat(e.dtype, bits)
	switch {
	case math.IsInf(x, 0) && !e.infinite:
		return 0, fmt.Sprintf("is %v", x)
	case math.IsInf(y, 0) && !math.IsInf(x, 0):
		return 0, fmt.Sprintf("= %v is too large for %s", x, e.dtype)
	}
	return bits, ""
}

func (e encoder) integer(x int64) (uint64, string) {
	lo, hi := int64(math.MinInt64), uint64(math.MaxInt64)
	switch e.dtype {
	case tensor.Bool:
		lo, hi = 0, 1
	case tensor.I32:
		lo, hi = math.MinInt32, math.MaxInt32
	case tensor.U32:
		lo, hi = 0, math.MaxUint32
	case tensor.U64:
		lo = 0
	}
	if x < lo || x > 0 && uint64(x) > hi {
		return 0, fmt.Sprintf("= %d does not fit %s", x, e.dtype)
	}
	if e.dtype.Size() < 8 {
		return uint64(uint32(x)), ""
	}
	return uint64(x), ""
}

// ElementName formats the name of element i of a column for messages: y, y[3], x[2,5].
func ElementName(name string, shape []int, i int) string {
	if len(shape) == 0 {
		return name
	}
	s := name + "["
	for k, stride := range tensor.Strides(shape) {
		if k > 0 {
			s += ","
		}
		s += fmt.Sprint(i / stride % shape[k])
	}
	return s + "]"
}
