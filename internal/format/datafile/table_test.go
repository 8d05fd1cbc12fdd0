package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/parquet"
)

// wholeOf returns a column of all parts of a table.
func wholeOf(t *testing.T, table *Table, name string) Column {
	t.Helper()
	var parts []Columns
	var files []string
	for i := range table.Rows() {
		cols, err := table.Part(i, []string{name})
		if err != nil {
			t.Fatal(err)
		}
		if len(cols) != 1 || cols[0].Err == nil && cols[0].Shape[0] != table.Rows()[i] {
			t.Fatalf("part %d has %d columns, want %s with %d rows", i, len(cols), name, table.Rows()[i])
		}
		parts, files = append(parts, cols), append(files, cols[0].File)
	}
	return column.Concat(name, files, parts)
}

// sameElements returns an error unless columns have the same elements in the same places.
func sameElements(a, b Column) error {
	for _, c := range []*Column{&a, &b} {
		if p := c.Partial; p != nil {
			c.F64, c.Strings, c.Words, c.Note, c.Shape = p.F64, p.Strings, p.Words, p.Note, p.Shape
		}
		for i, x := range c.F64 {
			c.F64[i] = math.Float64frombits(column.CanonicalBits(x))
		}
	}
	said := func(c *Column) string {
		return fmt.Sprint(c.Shape, c.F64, c.I64, c.Bool, c.Strings, c.Words, c.Note, c.Err)
	}
	if said(&a) != said(&b) {
		return fmt.Errorf("%s, want %s", said(&a), said(&b))
	}
	for i := range a.Len() {
		if a.Err == nil && a.Place(i) != b.Place(i) {
			return fmt.Errorf("%s, want %s", a.Place(i), b.Place(i))
		}
	}
	return nil
}

// numbers returns little-endian elements.
func numbers(n int, of func(i int) uint64) []byte {
	var b []byte
	for i := range n {
		b = binary.LittleEndian.AppendUint64(b, of(i))
	}
	return b
}

// writeParquet writes a file with a float column x and an integer column n, in row groups of the given size. Values
// start at from.
func writeParquet(t *testing.T, path string, from int, groups ...int) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := parquet.NewWriter(f, []parquet.Column{{Name: "x", Type: parquet.Double}, {Name: "n", Type: parquet.Int64}}, "")
	if err != nil {
		t.Fatal(err)
	}
	for _, rows := range groups {
		err = errors.Join(err, w.Group(func(column int) ([]byte, error) {
			return numbers(rows, func(i int) uint64 {
				if column == 0 {
					return math.Float64bits(float64(from+i) / 3)
				}
				return uint64(from + i)
			}), nil
		}))
		from += rows
	}
	if err := errors.Join(err, w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// writeArrow writes a file with an integer column x and a string column word.
func writeArrow(t *testing.T, path string, batches ...[]string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	schema := &arrow.Schema{Fields: []arrow.Field{{Name: "x", Type: arrow.Type{Kind: arrow.Int, Bits: 64}}, {Name: "word", Type: arrow.Type{Kind: arrow.LargeText}}}}
	w, err := arrow.NewWriter(f, schema)
	if err != nil {
		t.Fatal(err)
	}
	for _, words := range batches {
		c := Column{Strings: words}
		texts := columnar.ArrowArray(&c)
		x := arrow.Array{Type: &schema.Fields[0].Type, Len: len(words), Values: numbers(len(words), func(i int) uint64 { return uint64(i) })}
		err = errors.Join(err, w.Write(&arrow.Batch{Rows: len(words), Columns: []arrow.Array{x, texts}}))
	}
	if err := errors.Join(err, w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestPartsOfTables checks that a table's parts add up to what Read returns, for one file and for several, whatever
// their columns hold.
func TestPartsOfTables(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	writeParquet(t, at("groups.parquet"), 0, 4, 1, 7)
	writeArrow(t, at("truths.arrow"), []string{"yes", "No"}, []string{"YES"})
	writeArrow(t, at("words.arrow"), []string{"yes", "No"}, []string{"maybe", "no"})
	if err := os.Mkdir(at("all"), 0o755); err != nil {
		t.Fatal(err)
	}
	writeParquet(t, at("all/part-10.parquet"), 5, 2)
	writeParquet(t, at("all/part-2.parquet"), 0, 2, 3)
	writeArrow(t, at("all/part-11.arrow"), []string{"a"})
	paths := []string{at("groups.parquet"), at("truths.arrow"), at("words.arrow"), at("all"), at("all/part-*.parquet")}
	for _, name := range []string{"table.parquet", "table.arrow", "stream.arrow", "dates.parquet", "dates.arrow", "pandas.parquet", "bad_null.parquet", "bad_null.arrow"} {
		paths = append(paths, filepath.Join("testdata", name))
	}
	for _, path := range paths {
		want, err := Read(path)
		if err != nil {
			t.Fatal(err)
		}
		table, err := Options{}.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(table.Names(), want.Names()) {
			t.Errorf("%s: columns %q, want %q", path, table.Names(), want.Names())
		}
		for _, c := range want {
			if err := sameElements(wholeOf(t, table, c.Name), c); err != nil {
				t.Errorf("%s: %s: %v", path, c.Name, err)
			}
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	dir := t.TempDir()
	writeParquet(t, filepath.Join(dir, "short.parquet"), 0, 3)
	if err := os.Truncate(filepath.Join(dir, "short.parquet"), 100); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"none.parquet": "no such file", "none-*.parquet": "no such files", "short.parquet": "not a Parquet file", "x.doc": "unknown kind of data file",
	} {
		if _, err := (Options{}).Open(filepath.Join(dir, path)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", path, err, want)
		}
	}
	for _, path := range []string{"testdata/two.npz", "testdata/scalar.npy", "-"} {
		if _, err := (Options{}).Open(path); !errors.Is(err, ErrWhole) {
			t.Errorf("%s: error %v, want ErrWhole", path, err)
		}
	}
}

// TestStretches checks that reading a text file in chunks gives the same result as reading it whole, wherever the
// chunks end.
func TestStretches(t *testing.T) {
	defer func(large, head, long, first, others int, stretch int64) {
		delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize, delimited.SegmentSize = large, head, long, first, others, stretch
	}(delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize, delimited.SegmentSize)
	rng := rand.New(rand.NewPCG(7, 8))
	read := 0
	path := filepath.Join(t.TempDir(), "d.csv")
	for range 150 {
		text := "a,b,c,,d\n"
		usual := [][]string{{"1", "2", "-3"}, {"1", "2.5", "-3"}, {"7", "Linz", "\"Bad\nIschl\""}, {"3", "NA"}, {"true", "False"}, {"yes", "No", "YES"}, {"yes", "maybe"}, {"1e999", "2"}, {""}}
		var cells [5][]string
		for k := range cells {
			cells[k] = usual[rng.IntN(len(usual))]
		}
		for range 12 + rng.IntN(30) {
			for k, of := range cells {
				if k == 3 {
					of = usual[8]
				}
				text += of[min(len(of)-1, rng.IntN(12)/4)] + ","
			}
			if text = strings.TrimSuffix(text, ",") + "\n"; rng.IntN(9) == 0 {
				text += ",,,,\n"
			}
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		delimited.LargeText = 1 << 30
		want, err := Read(path)
		if err != nil {
			t.Fatal(err)
		}
		delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize, delimited.SegmentSize = 1, len(text)*3/4, 1+rng.IntN(8), 1+rng.IntN(8), 1+rng.IntN(100), int64(1+rng.IntN(len(text)))
		table, err := Options{}.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if len(table.Rows()) > 1 {
			read++
		}
		if !reflect.DeepEqual(table.Names(), want.Names()) {
			t.Fatalf("%q: columns %q, want %q", text, table.Names(), want.Names())
		}
		for _, c := range want {
			if err := sameElements(wholeOf(t, table, c.Name), c); err != nil {
				t.Fatalf("%q in stretches of %d: %s: %v", text, delimited.SegmentSize, c.Name, err)
			}
		}
	}
	if read < 15 {
		t.Errorf("only %d files had several stretches", read)
	}
}
