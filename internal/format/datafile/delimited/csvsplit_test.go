package delimited

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// randomCSV returns lines of such cells, which may be damaged.
func randomCSV(rng *rand.Rand, cells ...string) []byte {
	var b bytes.Buffer
	for range 1 + rng.IntN(9) {
		for k := range 1 + rng.IntN(3) {
			if k > 0 {
				b.WriteByte(',')
			}
			b.WriteString(cells[rng.IntN(len(cells))])
		}
		b.WriteString([]string{"\n", "\n", "\r\n", "\n\n"}[rng.IntN(4)])
	}
	return b.Bytes()[:b.Len()-rng.IntN(2)]
}

func TestRowsAreThoseOfPackageCSV(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	rows := 0
	for range 6000 {
		data := randomCSV(rng, "1", "", "a b", `"q"`, `"a,b"`, `""`, `"x""y"`, "\"l\nm\"", "\"l\r\nm\"", "\r", `a"`, `"b"c`, `"`)
		text := csvText{dialect: dialect{separator: ','}, path: "d.csv", data: data}
		next, r := text.all(rng.IntN(20)), csv.NewReader(bytes.NewReader(data))
		r.FieldsPerRecord = -1
		for {
			row, line, err := next()
			want, wantErr := r.Read()
			if (err == nil) != (wantErr == nil) || err == nil && !slices.Equal(row, want) {
				t.Fatalf("%q: %q (%v), want %q (%v)", data, row, err, want, wantErr)
			}
			if err != nil {
				if p, ok := wantErr.(*csv.ParseError); ok && err.Error() != fmt.Sprintf("d.csv:%d: %v", p.Line, p.Err) {
					t.Fatalf("%q: %v, want %v", data, err, wantErr)
				}
				break
			}
			if wantLine, _ := r.FieldPos(0); line != wantLine {
				t.Fatalf("%q: %q is in line %d, want %d", data, row, line, wantLine)
			}
			rows++
		}
	}
	if rows < 6000 {
		t.Errorf("only %d rows", rows)
	}
}
