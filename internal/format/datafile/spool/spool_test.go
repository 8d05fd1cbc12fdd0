package spool

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/bound"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
)

// stream returns a stream that testdata/streams.py has written.
func stream(t *testing.T, name string) []byte {
	data, err := os.ReadFile(filepath.Join("testdata", name+".arrows"))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// memorySpill is a small arrow.Spill.
type memorySpill struct{ data []byte }

func (m *memorySpill) ReadAt(b []byte, at int64) (int, error) {
	return bytes.NewReader(m.data).ReadAt(b, at)
}

func (m *memorySpill) WriteAt(b []byte, at int64) (int, error) {
	m.data = append(m.data[:at], b...)
	return len(b), nil
}

func spooled(t *testing.T, data []byte, uses func(string) bool, hold int64) ([]byte, []Omitted, error) {
	room := func(size int64) error {
		if size > 1<<20 {
			return io.ErrShortBuffer
		}
		return nil
	}
	var out bytes.Buffer
	omitted, err := write(t.Context(), &out, bufio.NewReader(bytes.NewReader(data)), Options{Uses: uses, Spill: &memorySpill{}, Room: room}, hold)
	return out.Bytes(), omitted, err
}

func columnsOf(t *testing.T, data []byte, uses func(string) bool) (column.Columns, []Omitted) {
	file, omitted, err := spooled(t, data, uses, heldBytes)
	if err != nil {
		t.Fatal(err)
	}
	columns, err := columnar.ParseParquet("", file)
	if err != nil {
		t.Fatal(err)
	}
	return columns, omitted
}

// meaning returns what a model learns from a column.
func meaning(c *column.Column) string {
	k := c.Known()
	if k.Err != nil {
		return "unusable"
	}
	return fmt.Sprintln(c.Err, k.Shape, k.F64, k.I64, k.Bool, k.Strings, k.Categories, k.Ordinal, k.IsDates(), k.Note, k.About, k.Declaration())
}

// TestTypes compares the spool with what the reader of Arrow files makes of the same stream.
func TestTypes(t *testing.T) {
	data := stream(t, "batches")
	want, err := columnar.ParseArrow("", data)
	if err != nil {
		t.Fatal(err)
	}
	got, omitted := columnsOf(t, data, nil)
	if len(omitted) != 2 || omitted[0].Name != "struct" || omitted[1].Name != "map" || omitted[0].Err == nil {
		t.Fatalf("omitted: %v", omitted)
	}
	if len(got) != len(want)-len(omitted) {
		t.Fatalf("%d columns of %d", len(got), len(want))
	}
	for i := range got {
		c := &got[i]
		switch c.Name {
		case "uuid": // only Parquet's are read
			if c.Known().Len() != 21 || len(slices.Max(c.Known().Strings)) != 36 {
				t.Errorf("uuid: %s", meaning(c))
			}
		case "null":
			if !strings.Contains(meaning(c), "null, 21 of 21") {
				t.Errorf("null: %s", meaning(c))
			}
		default:
			if a, b := meaning(c), meaning(want.Get(c.Name)); a != b || (a == "unusable") != (c.Name == "ragged") {
				t.Errorf("%s:\n got %s\nwant %s", c.Name, a, b)
			}
		}
	}
	if levels := got.Get("numbered").Known().Categories; !slices.Equal(levels, []string{"7", "30", "10", "20"}) {
		t.Errorf("the levels are %q", levels)
	}
}

func TestUnusedColumnsAreOmitted(t *testing.T) {
	data := stream(t, "batches")
	all, _ := columnsOf(t, data, nil)
	got, omitted := columnsOf(t, data, func(name string) bool { return name == "view" || name == "factor" })
	if len(got) != 2 || meaning(&got[0]) != meaning(all.Get("view")) || meaning(&got[1]) != meaning(all.Get("factor")) {
		t.Errorf("the spool has %v", got.Names())
	}
	if len(omitted) != len(all) || slices.ContainsFunc(omitted, func(o Omitted) bool { return o.Err != nil }) {
		t.Errorf("omitted: %v", omitted)
	}
	if none, _ := columnsOf(t, data, func(string) bool { return false }); len(none) > 0 {
		t.Errorf("the spool has %v", none.Names())
	}
}

// TestSameFile: neither the batches, their compression nor the part of them that waits on disk changes a byte.
func TestSameFile(t *testing.T) {
	want, _, _ := spooled(t, stream(t, "batches"), nil, heldBytes)
	for _, name := range []string{"batches", "zstd", "lz4"} {
		for _, hold := range []int64{0, 1000, 2500, heldBytes} {
			if got, _, err := spooled(t, stream(t, name), nil, hold); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s, holding %d bytes: another file, %v", name, hold, err)
			}
		}
	}
}

func TestChangingDictionaries(t *testing.T) {
	got, _ := columnsOf(t, stream(t, "dictionaries"), nil)
	g := got[0].Known()
	if !slices.Equal(g.Strings, []string{"y", "z", "x", "z", "a", "", "z"}) || !slices.Equal(g.Categories, []string{"z", "y", "x", "a"}) || got[0].Partial == nil {
		t.Errorf("%q with the levels %q", g.Strings, g.Categories)
	}
}

// TestCutOff includes the ends between two batches, at which a shorter table would look whole.
func TestCutOff(t *testing.T) {
	for name, step := range map[string]int{"dictionaries": 1, "zstd": 61} {
		data := stream(t, name)
		for n := len(data) - 1; n >= 0; n -= step {
			if _, _, err := spooled(t, data[:n], nil, heldBytes); !errors.Is(err, arrow.ErrCutOff) {
				t.Fatalf("%d of the %d bytes of %s: %v", n, len(data), name, err)
			}
		}
	}
}

// TestLongValue: a value beyond the limit is refused by its offsets, before it is read from the spill.
func TestLongValue(t *testing.T) {
	text := arrow.Type{Kind: arrow.LargeText}
	schema := &arrow.Schema{Fields: []arrow.Field{{Name: "g", Type: text}}}
	var file bytes.Buffer
	w, err := arrow.NewWriter(&file, schema)
	if err == nil {
		offsets := binary.LittleEndian.AppendUint64(make([]byte, 8), bound.Row+1)
		err = w.Write(&arrow.Batch{Rows: 1, Columns: []arrow.Array{{Type: &text, Len: 1, Offsets: offsets, Values: []byte("a")}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	const paddedMagic = 8 // the rest of a file is a stream
	if _, _, err := spooled(t, file.Bytes()[paddedMagic:], nil, 0); !errors.Is(err, arrow.ErrLongValue) {
		t.Error(err)
	}
}

// recordingSpill keeps all that was ever written to it.
type recordingSpill struct {
	memorySpill
	written []byte
}

func (r *recordingSpill) WriteAt(b []byte, at int64) (int, error) {
	r.written = append(r.written, b...)
	return r.memorySpill.WriteAt(b, at)
}

// TestLargeDictionary: a dictionary that exceeds the bytes held goes to the spill too, where a long value can be refused.
func TestLargeDictionary(t *testing.T) {
	data, spill := stream(t, "dictionaries"), new(recordingSpill)
	o := Options{Spill: spill, Room: func(int64) error { return nil }}
	var got bytes.Buffer
	if _, err := write(t.Context(), &got, bufio.NewReader(bytes.NewReader(data)), o, 0); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(spill.written, []byte("zy")) {
		t.Error("the spill never had the first two levels")
	}
	if want, _, _ := spooled(t, data, nil, heldBytes); !bytes.Equal(got.Bytes(), want) {
		t.Error("the spill changes the file")
	}
}

// TestDamage checks that changed bytes cause no panic, and that some are noticed.
func TestDamage(t *testing.T) {
	data, random, noticed := stream(t, "batches"), rand.New(rand.NewPCG(1, 2)), 0
	for i := range 1000 {
		damaged := slices.Clone(data)
		damaged[random.IntN(len(data))] = byte(random.Uint32())
		if _, _, err := spooled(t, damaged, nil, int64(i%2)*heldBytes); err != nil {
			noticed++
		}
	}
	if noticed < 100 {
		t.Errorf("only %d errors", noticed)
	}
}
