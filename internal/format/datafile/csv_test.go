package datafile

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unsafe"

	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
)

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
	defer func(first, others int) { delimited.FirstChunkSize, delimited.ChunkSize = first, others }(delimited.FirstChunkSize, delimited.ChunkSize)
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
			delimited.FirstChunkSize, delimited.ChunkSize = first, others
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
