package arrow

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	lib "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/endian"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// TestWrite: the bytes are those of the Arrow project's library, which wrote the files of drey's first versions.
func TestWrite(t *testing.T) {
	numbers := func(bits int, kind Kind, unsigned bool) Type { return Type{Kind: kind, Bits: bits, Unsigned: unsigned} }
	f64, b := numbers(64, Float, false), numbers(1, Bool, false)
	schema := &Schema{Meta: Metadata{{"drey", `{"a": 1}`}, {"", "x"}}, Fields: []Field{
		{Name: "chain", Type: numbers(32, Int, false)},
		{Name: "draw", Type: numbers(64, Int, false), Meta: Metadata{{"values", "0=sampling"}}},
		{Name: "phase", Type: numbers(8, Int, false)},
		{Name: "f", Type: numbers(32, Float, false)}, {Name: "", Type: numbers(32, Int, true)}, {Name: "ü", Type: numbers(64, Int, true)},
		{Name: "ok", Type: b},
		{Name: "a", Type: ListOf(2, f64), Meta: Metadata{{"shape", "[2]"}, {"dims", ""}}},
		{Name: "s", Type: LargeListOf(Type{Kind: LargeText})},
	}}
	theirs := lib.NewMetadata([]string{"drey", ""}, []string{`{"a": 1}`, "x"})
	types := lib.PrimitiveTypes
	same := lib.NewSchema([]lib.Field{
		{Name: "chain", Type: types.Int32},
		{Name: "draw", Type: types.Int64, Metadata: lib.NewMetadata([]string{"values"}, []string{"0=sampling"})},
		{Name: "phase", Type: types.Int8},
		{Name: "f", Type: types.Float32}, {Name: "", Type: types.Uint32}, {Name: "ü", Type: types.Uint64},
		{Name: "ok", Type: lib.FixedWidthTypes.Boolean},
		{Name: "a", Type: lib.FixedSizeListOfNonNullable(2, types.Float64), Metadata: lib.NewMetadata([]string{"shape", "dims"}, []string{"[2]", ""})},
		{Name: "s", Type: lib.LargeListOfNonNullable(lib.BinaryTypes.LargeString)},
	}, &theirs)
	var got, want bytes.Buffer
	w, err := NewWriter(&got, schema)
	if err != nil {
		t.Fatal(err)
	}
	v, err := ipc.NewFileWriter(&want, ipc.WithSchema(same))
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, rows := range []int{3, 1, 200} {
		batch, record := &Batch{Rows: rows}, []lib.Array(nil)
		for i := range schema.Fields {
			a := made(&schema.Fields[i].Type, rows, random)
			batch.Columns = append(batch.Columns, a)
			record = append(record, array.MakeFromData(dataOf(&a, same.Field(i).Type)))
		}
		if err := w.Write(batch); err != nil {
			t.Fatal(err)
		}
		if err := v.Write(array.NewRecordBatch(same, record, int64(rows))); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(w.Close(), v.Close()); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got.Bytes(), want.Bytes()) {
		i := 0
		for i < got.Len() && i < want.Len() && got.Bytes()[i] == want.Bytes()[i] {
			i++
		}
		t.Errorf("%d bytes, want %d; they differ from byte %d on", got.Len(), want.Len(), i)
	}
	if _, err := NewWriter(io.Discard, &Schema{Fields: []Field{{Name: "x", Type: Type{Kind: Decimal}}}}); err == nil {
		t.Error("a column of decimals was begun")
	}
}

// made returns an array of n elements.
func made(t *Type, n int, random *rand.Rand) Array {
	a := Array{Type: t, Len: n}
	bytes := func(n int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(random.Uint32())
		}
		return b
	}
	ends := func(each int) []byte {
		var b []byte
		for i := range n + 1 {
			b = binary.LittleEndian.AppendUint64(b, uint64(i*each))
		}
		return b
	}
	switch t.Kind {
	case FixedList:
		a.Children = []Array{made(t.Elem(), n*t.Size, random)}
	case LargeList:
		a.Offsets, a.Children = ends(3), []Array{made(t.Elem(), 3*n, random)}
	case LargeText:
		a.Offsets, a.Values = ends(2), bytes(2*n)
	default:
		a.Values = bytes((n*t.Bits + 7) / 8)
	}
	return a
}

func dataOf(a *Array, t lib.DataType) lib.ArrayData {
	buffers, children := []*memory.Buffer{nil}, []lib.ArrayData(nil)
	if a.Offsets != nil {
		buffers = append(buffers, memory.NewBufferBytes(a.Offsets))
	}
	if a.Children != nil {
		children = []lib.ArrayData{dataOf(&a.Children[0], t.(lib.ListLikeType).Elem())}
	} else {
		buffers = append(buffers, memory.NewBufferBytes(a.Values))
	}
	return array.NewData(t, a.Len, buffers, children, 0, 0)
}

// recordsOf returns batches with columns of all types that the Arrow project's library writes; values are in those that value has some for.
func recordsOf(t *testing.T, order endian.Endianness) (*lib.Schema, []lib.RecordBatch) {
	t.Helper()
	pool := memory.DefaultAllocator
	word := &lib.DictionaryType{IndexType: lib.PrimitiveTypes.Uint16, ValueType: lib.BinaryTypes.String}
	pair := lib.StructOf(lib.Field{Name: "a", Type: lib.BinaryTypes.String, Nullable: true}, lib.Field{Name: "b", Type: lib.ListOf(lib.PrimitiveTypes.Int8)})
	types := []lib.DataType{
		lib.Null, pair, lib.PrimitiveTypes.Int64, lib.BinaryTypes.StringView, lib.BinaryTypes.BinaryView, lib.BinaryTypes.StringView,
		&lib.Decimal128Type{Precision: 9}, lib.MapOf(lib.BinaryTypes.String, lib.PrimitiveTypes.Int32), word,
		lib.RunEndEncodedOf(lib.PrimitiveTypes.Int32, lib.PrimitiveTypes.Int64), lib.FixedWidthTypes.MonthDayNanoInterval,
		lib.ListViewOf(lib.PrimitiveTypes.Int32), &lib.FixedSizeBinaryType{ByteWidth: 3}, lib.ListOf(word), lib.BinaryTypes.LargeBinary,
		lib.SparseUnionOf([]lib.Field{{Name: "u", Type: lib.PrimitiveTypes.Int32, Nullable: true}}, []lib.UnionTypeCode{0}),
		lib.DenseUnionOf([]lib.Field{{Name: "u", Type: lib.PrimitiveTypes.Int32, Nullable: true}}, []lib.UnionTypeCode{0}),
		lib.FixedWidthTypes.Duration_s, lib.FixedWidthTypes.Time32s, lib.LargeListOf(lib.PrimitiveTypes.Float64), lib.PrimitiveTypes.Int16,
	}
	if order == endian.BigEndian {
		types = []lib.DataType{lib.PrimitiveTypes.Int16, lib.PrimitiveTypes.Uint8}
	}
	fields := make([]lib.Field, len(types))
	for i := range types {
		fields[i] = lib.Field{Name: string(rune('a' + i)), Type: types[i], Nullable: true}
	}
	schema := lib.NewSchemaWithEndian(fields, nil, order)
	var out []lib.RecordBatch
	for part := range 3 {
		b := array.NewRecordBuilder(pool, schema)
		for i, f := range b.Fields() {
			for row := range 5 {
				if text, ok := value(types[i], part, row); !ok {
					f.AppendNull()
				} else if err := f.AppendValueFromString(text); err != nil {
					t.Fatal(types[i], err)
				}
			}
		}
		out = append(out, b.NewRecordBatch())
	}
	return schema, out
}

// value returns a row's value in the library's notation, or false if it is null.
func value(t lib.DataType, part, row int) (string, bool) {
	if row == 3 && part == 1 {
		return "", false
	}
	words := []string{"", "a", "exactly 12 b", "more than twelve bytes", "ü"}
	switch t.ID() {
	case lib.INT64, lib.INT16, lib.UINT8:
		return string('1' + rune(part+row)), true
	case lib.STRING_VIEW, lib.DICTIONARY:
		return words[(part+row)%5], true
	case lib.LARGE_LIST:
		return []string{"[]", "[1.5,2]", "[-3]"}[row%3], true
	}
	return "", false
}

// TestRead checks that the Arrow library's output is read, as a file and as a stream, compressed or not, whatever other
// columns it has.
func TestRead(t *testing.T) {
	schema, records := recordsOf(t, endian.LittleEndian)
	for name, options := range map[string][]ipc.Option{"plain": nil, "zstd": {ipc.WithZstd()}, "lz4": {ipc.WithLZ4()}} {
		options = append(options, ipc.WithSchema(schema))
		var stream, file bytes.Buffer
		w := ipc.NewWriter(&stream, append(options, ipc.WithDictionaryDeltas(true))...)
		f, err := ipc.NewFileWriter(&file, options...)
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range records {
			if err := w.Write(r); err != nil {
				t.Fatal(err)
			}
			if i == 0 { // a file has one dictionary for a column
				err = f.Write(r)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(w.Close(), f.Close()); err != nil {
			t.Fatal(err)
		}
		checkBatches(t, name+" stream", stream.Bytes(), records)
		checkBatches(t, name+" file", file.Bytes(), records[:1])
	}
}

func checkBatches(t *testing.T, name string, data []byte, records []lib.RecordBatch) {
	t.Helper()
	r, err := Open(data, nil)
	if err != nil {
		t.Fatal(name, err)
	}
	file, err := OpenFile(bytes.NewReader(data), int64(len(data)), nil)
	if err != nil || len(file.Rows) != len(records) {
		t.Fatal(name, len(file.Rows), err)
	}
	for part, record := range records {
		b, err := r.Next()
		if err != nil {
			t.Fatal(name, err)
		}
		if alone, err := file.Batch(part); err != nil || !reflect.DeepEqual(alone, b) || file.Rows[part] != b.Rows {
			t.Errorf("%s: batch %d is another one when it is read alone (%v)", name, part, err)
		}
		for i := range b.Columns {
			of := record.Column(i).DataType()
			for row := range b.Rows {
				text, ok := value(of, part, row)
				if a := &b.Columns[i]; ok && show(t, a, row) != text {
					t.Errorf("%s: batch %d, column %s (%s), row %d: %s, want %s", name, part, r.Schema.Fields[i].Name, of, row, show(t, a, row), text)
				} else if !ok && a.Type.Kind != Null && a.Type.Kind != RunEnds && a.Type.Kind != Union && !a.IsNull(row) {
					t.Errorf("%s: batch %d, column %s (%s), row %d is not null", name, part, r.Schema.Fields[i].Name, of, row)
				}
			}
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("%s: %v at the end", name, err)
	}
}

// show returns an element in the library's notation.
func show(t *testing.T, a *Array, i int) string {
	t.Helper()
	switch {
	case a.Type.IsText():
		s, err := a.Text(i)
		if err != nil {
			t.Fatal(err)
		}
		return s
	case a.Type.Kind == Int:
		return string('0' + rune(a.Integer(i)))
	}
	from, to, err := a.List(i)
	if err != nil {
		t.Fatal(err)
	}
	known := map[uint64]string{0x3ff8000000000000: "1.5", 0x4000000000000000: "2", 0xc008000000000000: "-3"}
	var out []byte
	for k := from; k < to; k++ {
		out = append(append(out, ','), known[binary.LittleEndian.Uint64(a.Children[0].Values[8*k:])]...)
	}
	return "[" + string(bytes.TrimPrefix(out, []byte(","))) + "]"
}

// TestBigEndian checks that the numbers of a big-endian file are byte-swapped.
func TestBigEndian(t *testing.T) {
	schema, records := recordsOf(t, endian.BigEndian)
	slices.Reverse(records[0].Column(0).Data().Buffers()[1].Bytes()[:2])
	var b bytes.Buffer
	w := ipc.NewWriter(&b, ipc.WithSchema(schema))
	if err := errors.Join(w.Write(records[0]), w.Close()); err != nil {
		t.Fatal(err)
	}
	r, err := Open(b.Bytes(), nil)
	if err != nil {
		t.Fatal(err)
	}
	batch, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	if got := []int64{batch.Columns[0].Integer(0), batch.Columns[0].Integer(1), batch.Columns[1].Integer(1)}; !reflect.DeepEqual(got, []int64{1, 2 << 8, 2}) {
		t.Errorf("%v", got)
	}
}

// TestDamage checks that corrupted and truncated files give an error or a batch, never a panic.
func TestDamage(t *testing.T) {
	schema, records := recordsOf(t, endian.LittleEndian)
	var b bytes.Buffer
	f, err := ipc.NewFileWriter(&b, ipc.WithSchema(schema), ipc.WithZstd())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Write(records[0]), f.Close()); err != nil {
		t.Fatal(err)
	}
	whole := b.Bytes()
	random := rand.New(rand.NewPCG(3, 4))
	failed := 0
	for range 5000 {
		data := bytes.Clone(whole)
		data[random.IntN(len(data))] ^= 1 << random.IntN(8)
		if random.IntN(4) == 0 {
			data = data[len(Magic)+2 : random.IntN(len(data)-8)+8] // a stream without its end
		}
		if read(data) != nil {
			failed++
		}
		readAlone(data)
	}
	if failed < 100 {
		t.Errorf("%d of 5000 damaged files were refused", failed)
	}
}

func readAlone(data []byte) {
	f, err := OpenFile(bytes.NewReader(data), int64(len(data)), little)
	if err != nil {
		return
	}
	for i := range f.Rows {
		_, _ = f.Batch(i) // neither may panic
	}
}

// little is the memory budget for decompression in tests.
func little(n int64) error {
	if n > 1<<20 {
		return errors.New("no room")
	}
	return nil
}

func read(data []byte) error {
	r, err := Open(data, little)
	for err == nil {
		var b *Batch
		if b, err = r.Next(); err == nil {
			for i := range b.Columns {
				if a := &b.Columns[i]; a.Type.IsText() && a.Len > 0 {
					_, err = a.Text(a.Len - 1)
				}
			}
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// TestEndlessDictionary covers a dictionary that takes no space in the file, and so can claim any length.
func TestEndlessDictionary(t *testing.T) {
	for _, kind := range []Kind{Null, Struct, FixedList} {
		var d dictionary
		if err := d.add(Array{Type: &Type{Kind: kind}, Len: 1 << 50, Nulls: 1 << 50}); err != nil || len(d.gaps) > 0 {
			t.Errorf("%s: %v, %d nulls", kind, err, len(d.gaps))
		}
	}
}
