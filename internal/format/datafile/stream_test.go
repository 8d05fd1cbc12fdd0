package datafile

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
)

// largeFile returns a table of 60 ordinary rows, and others that may be of any kind.
func largeFile(rng *rand.Rand) string {
	sep := []string{",", ",", ";", "\t", "|", " "}[rng.IntN(6)]
	end := []string{"\n", "\n", "\r\n"}[rng.IntN(3)]
	usual := [][]string{{"1", "-20"}, {"1.5", "0.25", "-3e-5"}, {"2,5", "1,25"}, {"Linz", `"Bad` + end + `Ischl"`, `"a""b"`}}
	rows := []string{strings.Join([]string{"a", "b", "c"}, sep)}
	first, second, third := usual[rng.IntN(4)], usual[rng.IntN(2)], usual[rng.IntN(4)]
	for i := range 60 + rng.IntN(60) {
		row := []string{first[rng.IntN(len(first))], second[rng.IntN(len(second))], third[rng.IntN(len(third))]}
		if sep == "," {
			for k := range row {
				row[k] = strings.ReplaceAll(row[k], ",", ".")
			}
		}
		if i > 60 && rng.IntN(40) == 0 {
			row[rng.IntN(3)] = []string{"3.5", "3,5", "1,234", "NA", "", `"`, "M\xfcnchen", "München", "St. Pölten", "99999999999999999999"}[rng.IntN(10)]
		}
		rows = append(rows, strings.Join(row, sep))
		if i > 60 && rng.IntN(100) == 0 {
			rows = append(rows, "")
		}
	}
	return []string{"", "", "\ufeff", "A title" + end}[rng.IntN(4)] + strings.Join(rows, end) + []string{"", end}[rng.IntN(2)]
}

// TestLargeFilesAreReadAlike checks that streaming a file gives the same result as reading it from memory.
func TestLargeFilesAreReadAlike(t *testing.T) {
	defer func(large, head, long, first, others int) {
		delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize = large, head, long, first, others
	}(delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize)
	rng := rand.New(rand.NewPCG(7, 8))
	path := filepath.Join(t.TempDir(), "d.csv")
	piecewise := 0
	for range 300 {
		text := largeFile(rng)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		o := Options{Decimal: []string{"", "", Comma, Point}[rng.IntN(4)]}
		delimited.LargeText = 1 << 20
		want := told(o.Read(path))
		delimited.LargeText, delimited.HeadText, delimited.LongRow, delimited.FirstChunkSize, delimited.ChunkSize = 1, len(text)*3/4, 1+rng.IntN(8), 1+rng.IntN(8), 1+rng.IntN(100)
		if got := told(o.Read(path)); got != want {
			t.Fatalf("%q:\n%s\npiece by piece:\n%s", text, want, got)
		}
		if _, err := o.readLarge(path); err != delimited.ErrNotStreamable {
			piecewise++
		}
	}
	if piecewise < 60 {
		t.Errorf("only %d files were read piece by piece", piecewise)
	}
}
