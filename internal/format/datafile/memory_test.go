package datafile

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/drey-sampler/drey/internal/format/bound"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// TestRoom checks that a small file of 1,000,000 zeros, 8 MB uncompressed, is read if there is enough memory and
// rejected otherwise.
func TestRoom(t *testing.T) {
	zeros := make([]float64, 1_000_000)
	for name, data := range map[string][]byte{
		"x.csv": []byte("x\n" + strings.Repeat("0.00000\n", len(zeros))), "x.csv.gz": gzipped(t, "x\n"+strings.Repeat("0.00000\n", len(zeros))),
		"x.npz": npzOf(t, zeros), "x.arrow": arrowOf(t, zeros), "x.parquet": parquetOf(t, zeros),
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			withMemory(t, 1<<30)
			cols, err := Read(path)
			if err != nil {
				t.Fatal(err)
			}
			if n := cols[0].Len(); n != len(zeros) {
				t.Fatalf("%d elements", n)
			}
			withMemory(t, 15<<20)
			if _, err := Read(path); err == nil || !strings.HasPrefix(err.Error(), path+": has ") || !strings.Contains(err.Error(), "16 MB are free") {
				t.Errorf("with too little memory: %v", err)
			}
		})
	}
}

// TestRoomForLargeText checks that only the parsed numbers of a streamed file count against the memory limit.
func TestRoomForLargeText(t *testing.T) {
	defer func(old int) { delimited.LargeText = old }(delimited.LargeText)
	delimited.LargeText = 1 << 20
	path := filepath.Join(t.TempDir(), "x.csv")
	if err := os.WriteFile(path, []byte("x,y\n"+strings.Repeat("0.3455841920647861,-1.0455841920647861\n", 100_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	withMemory(t, 5<<20) // for 3 times 100,000 × 2 numbers; the file has 4 MB
	if _, err := Read(path); err != nil {
		t.Error(err)
	}
	withMemory(t, 4<<20)
	if _, err := Read(path); err == nil || !strings.Contains(err.Error(), "has 1.6 MB of data") {
		t.Error(err)
	}
}

// TestOpenTableHoldsNoRows: a small text file is read as a whole to find its types, and must not stay in memory.
func TestOpenTableHoldsNoRows(t *testing.T) {
	const files, rows = 8, 50_000
	dir, text := t.TempDir(), "n,x,word,flag\n"+strings.Repeat("1,0.5,north,TRUE\n2,1.5,south,FALSE\n", rows/2)
	for i := range files {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".csv")), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := live()
	table, err := Options{}.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	const oneColumn = 8 * files * rows
	if held := live() - before; held > oneColumn/2 {
		t.Errorf("the open table holds %d bytes", held)
	}
	runtime.KeepAlive(table)
}

// TestGrowth checks that a file that decompresses a thousandfold is rejected long before memory runs out.
func TestGrowth(t *testing.T) {
	withMemory(t, 1<<50)
	old := bound.FreeGrowth
	t.Cleanup(func() { bound.FreeGrowth = old })
	bound.FreeGrowth = 1 << 20
	bomb := gzipped(t, strings.Repeat("\x00", 1<<20+1))
	if _, err := Parse("x.csv.gz", bomb); err == nil || !strings.Contains(err.Error(), "unpack it first") {
		t.Error(err)
	}
}

func withMemory(t *testing.T, n int64) {
	old := limit.FreeMemory
	t.Cleanup(func() { limit.FreeMemory = old })
	limit.FreeMemory = func() int64 { return n }
}

func gzipped(t *testing.T, text string) []byte {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := io.WriteString(z, text); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func npzOf(t *testing.T, x []float64) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, err := z.Create("x.npy")
	if err != nil {
		t.Fatal(err)
	}
	header := "{'descr': '<f8', 'fortran_order': False, 'shape': (1000000,), }"
	header += strings.Repeat(" ", 117-len(header)) + "\n"
	if _, err := io.WriteString(w, columnar.NPYMagic+"\x01\x00\x76\x00"+header); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(make([]byte, 8*len(x))); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func arrowOf(t *testing.T, x []float64) []byte {
	s := arrow.NewSchema([]arrow.Field{{Name: "x", Type: arrow.PrimitiveTypes.Float64}}, nil)
	build := array.NewRecordBuilder(memory.DefaultAllocator, s)
	build.Field(0).(*array.Float64Builder).AppendValues(x, nil)
	var b bytes.Buffer
	w := ipc.NewWriter(&b, ipc.WithSchema(s), ipc.WithZstd())
	if err := w.Write(build.NewRecordBatch()); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func parquetOf(t *testing.T, x []float64) []byte {
	root := schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, schema.FieldList{
		schema.NewFloat64Node("x", parquet.Repetitions.Required, -1)}, -1))
	var b bytes.Buffer
	w := file.NewParquetWriter(&b, root, file.WithWriterProps(parquet.NewWriterProperties(parquet.WithCompression(compress.Codecs.Zstd))))
	group, err := w.AppendRowGroupChecked()
	if err != nil {
		t.Fatal(err)
	}
	c, err := group.NextColumn()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.(*file.Float64ColumnChunkWriter).WriteBatch(x, nil, nil); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}
