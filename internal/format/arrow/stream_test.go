package arrow

import (
	"bufio"
	"bytes"
	"os"
	"slices"
	"testing"
)

// TestDictionaryHasOwnBuffer: if numeric entries took over the buffer of the record batches, each delta of a few bytes
// would keep a whole batch in memory.
func TestDictionaryHasOwnBuffer(t *testing.T) {
	data, err := os.ReadFile("../datafile/spool/testdata/batches.arrows")
	if err != nil {
		t.Fatal(err)
	}
	const hold = 1 << 20
	s, err := OpenStream(bufio.NewReader(bytes.NewReader(data)), StreamOptions{Hold: hold, Room: func(int64) error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	s.Select([]int{slices.IndexFunc(s.Schema.Fields, func(f Field) bool { return f.Name == "numbered" })})
	s.held = make([]byte, hold)
	b, err := s.Next()
	if err != nil {
		t.Fatal(err)
	}
	if cap(s.held) != hold {
		t.Error("the batches have lost their buffer")
	}
	if first := b.Columns[0].Entries()[0].Integer(0); first != 7 {
		t.Errorf("the first entry is %d, want 7", first)
	}
}
