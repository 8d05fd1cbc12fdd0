package datafile

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"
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

// told returns the full contents of columns as text.
func told(cols Columns, err error) string {
	var b strings.Builder
	fmt.Fprintln(&b, err)
	for i := range cols {
		c := &cols[i]
		fmt.Fprintln(&b, c.Name, c.Shape, c.Line, c.I64, c.F64, c.Bool, c.Strings, c.Err)
		if c.Partial != nil {
			fmt.Fprintln(&b, c.Partial.F64)
			c = c.Partial
		}
		for k := range c.Len() {
			fmt.Fprintln(&b, c.Place(k))
		}
	}
	return b.String()
}

func TestPiecesGiveWhatOneGives(t *testing.T) {
	defer func(first, others int) { firstChunkSize, chunkSize = first, others }(firstChunkSize, chunkSize)
	rng := rand.New(rand.NewPCG(5, 6))
	tables := 0
	for range 1500 {
		data := []byte("a,b\n")
		usual := [][]string{{"1", "2", "-0"}, {"1", "2.5", "-0"}, {"7", "Linz", "\"Bad\nIschl\""}, {"3", "NA"}}
		first, second := usual[rng.IntN(4)], usual[rng.IntN(4)]
		for range rng.IntN(12) {
			row := first[rng.IntN(len(first))] + "," + second[rng.IntN(len(second))]
			data = append(data, []string{row, row, row, row, row, row, row, ",", "", "99999999999999999999,1", "1,2,3"}[rng.IntN(11)]+"\n"...)
		}
		read := func(first, others int) string {
			firstChunkSize, chunkSize = first, others
			cols, err := Options{}.parseCSV("d.csv", data)
			if err == nil {
				tables++
			}
			return told(cols, err)
		}
		if one, many := read(1<<20, 1<<20), read(1, rng.IntN(12)); one != many {
			t.Fatalf("%q:\n%s\nin pieces\n%s", data, one, many)
		}
	}
	if tables < 1500 {
		t.Errorf("only %d tables", tables)
	}
}

func TestTextThatRowsShareIsKeptOnce(t *testing.T) {
	cols, err := Options{}.parseCSV("d.csv", []byte("city,id\nLinz,a\nWien,b\nLinz,c\n"))
	if err != nil {
		t.Fatal(err)
	}
	city := cols[0].Strings
	if want := []string{"Linz", "Wien", "Linz"}; !reflect.DeepEqual(city, want) {
		t.Fatal(city)
	}
	if unsafe.StringData(city[0]) != unsafe.StringData(city[2]) {
		t.Error("Linz is in memory twice")
	}
}
