package datafile

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
)

// TestAmounts parses numbers with currencies, units and separators. The original text remains available as labels.
func TestAmounts(t *testing.T) {
	for _, c := range []struct {
		cells []string
		want  []float64
		note  string
	}{
		{[]string{"19,90 €", "1.250,00 €", "20"}, []float64{19.9, 1250, 20}, `column x of the data: "19,90 €" is taken for 19.9`},
		{[]string{"$1,234.50", "$ 12", "-$3.25", "$-1", "−$2", "(7.50 $)", "($1,000.00)"}, []float64{1234.5, 12, -3.25, -1, -2, -7.5, -1000}, `"$1,234.50" is taken for 1234.5`},
		{[]string{"EUR 5", "EUR 1 234,50", "12,00"}, []float64{5, 1234.5, 12}, `"EUR 5" is taken for 5`},
		{[]string{"12 %", "-5%", "0.5 %", "100 %"}, []float64{0.12, -0.05, 0.005, 1}, `"12 %" is taken for 0.12`},
		{[]string{"3 kg", "2.5 kg"}, []float64{3, 2.5}, `"3 kg" is taken for 3`},
		{[]string{"1\u00a0250", "1\u202f103", "830"}, []float64{1250, 1103, 830}, "is taken for 1250"},
		{[]string{"1'250.50", "2’103"}, []float64{1250.5, 2103}, `"1'250.50" is taken for 1250.5`},
		{[]string{"1,234,567", "3,512"}, []float64{1234567, 3512}, `"1,234,567" is taken for 1234567`},
		{[]string{"01010", "90210", "1010"}, []float64{1010, 90210, 1010}, ""},
		{[]string{"5", "-3"}, []float64{5, -3}, ""},
	} {
		x := Column{Name: "x", Shape: []int{len(c.cells)}, Strings: slices.Clone(c.cells)}
		x.ToNumbers()
		if !slices.Equal(x.F64, c.want) || !strings.HasSuffix(x.Note, c.note) || (x.Note == "") != (c.note == "") || !slices.Equal(x.Called, c.cells) {
			t.Errorf("%q: %v %q with the note %q, want %v", c.cells, x.F64, x.Called, x.Note, c.want)
		}
	}
}

// TestUncertainAmounts checks that an ambiguous number is an error that names the cell.
func TestUncertainAmounts(t *testing.T) {
	for _, c := range []struct {
		cells []string
		want  string
	}{
		{[]string{"12", "1.234 €"}, `x[1]: the mark in "1.234 €" could be a decimal mark or a thousands separator`},
		{[]string{"19,90 €", "19.90 €"}, `x[1]: "19.90 €" and "19,90 €" have different decimal marks`},
		{[]string{"19,90 €", "$20"}, `x[1]: "$20" has a different unit from "19,90 €"`},
		{[]string{"0.5", "12 %"}, `x[0]: "0.5" has a different unit from "12 %"`},
		{[]string{"3 kg", "250 g"}, `x[1]: "250 g" has a different unit from "3 kg"`},
		{[]string{"5", "(12.00)"}, `x[1]: "(12.00)" could be negative, in accounting notation`},
		{[]string{"12k", "13k"}, `x[0]: "12k" is abbreviated`},
		{[]string{"Room 12", "Room 13"}, `x[0]: "Room 12" is not a number`},
		{[]string{"1.2.3"}, `"1.2.3" is not a number`}, {[]string{"12-14"}, `"12-14" is not a number`}, {[]string{"about 5"}, `"about 5" is not a number`},
		{[]string{"5", "–"}, "if it stands for a missing value, leave the cell empty"},
		{[]string{"14:05", "15:00"}, `"14:05" is a time of day`}, {[]string{"31.3.2024"}, `"31.3.2024" is a date`},
	} {
		x := Column{Name: "x", Shape: []int{len(c.cells)}, Strings: c.cells}
		if _, err := x.Float64s(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.cells, err, c.want)
		}
	}
}

// TestCodes checks that a number with leading zeros is read as a number, and keeps the zeros as a label.
func TestCodes(t *testing.T) {
	defer func(first, others int) { delimited.FirstChunkSize, delimited.ChunkSize = first, others }(delimited.FirstChunkSize, delimited.ChunkSize)
	gap := math.NaN()
	for _, size := range []int{1, 1 << 20} {
		delimited.FirstChunkSize, delimited.ChunkSize = size, size
		for text, want := range map[string]struct {
			x      []float64
			called []string
		}{
			"ok,y\n1,01010\n2,90210\n":               {[]float64{1010, 90210}, []string{"01010", "90210"}},
			"ok,y\n1,90210\n2,01010\n":               {[]float64{90210, 1010}, []string{"90210", "01010"}},
			"ok,y\n1,90210\n2,\n3,01010\n":           {[]float64{90210, gap, 1010}, []string{"90210", "", "01010"}},
			"ok,y\n1,0.5\n2,0\n3,00.5\n4,-0\n5,10\n": {[]float64{0.5, 0, 0.5, 0, 10}, nil},
		} {
			cols, err := readText(t, "d.csv", text)
			if err != nil {
				t.Fatal(err)
			}
			if y := cols.Get("y").Known(); !sameNumbers(y.F64, want.x) || !slices.Equal(y.Called, want.called) {
				t.Errorf("%q: %v called %q, want %v", text, y.F64, y.Called, want)
			}
		}
	}
}

// TestBlanksAroundQuotes covers the spaces that people type after commas.
func TestBlanksAroundQuotes(t *testing.T) {
	for _, text := range []string{
		"\"x\", \"y\"\n\"a\", 1\n\"b, c\", 2\n", "\"x\" , \"y\"\r\n\"a\" , \"1\"\r\n  \"b, c\"  ,  \"2\"  \r\n", "x; y\n \"a\"; 1\n \"b, c\" ; 2\n", "x, y\n \"a\", 1\n \"b, c\", 2",
	} {
		cols, err := readText(t, "d.csv", text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		if x, y := cols.Get("x"), cols.Get("y"); x == nil || y == nil || !slices.Equal(x.Strings, []string{"a", "b, c"}) || y.Text(1) != "2" {
			t.Errorf("%q: %+v", text, cols)
		}
	}
	cols, err := readText(t, "d.csv", "x, y\n \"a\nb\", 1\n")
	if err != nil || cols.Get("x").Strings[0] != "a\nb" {
		t.Errorf("a cell of two lines after a blank: %v, %v", cols, err)
	}
}
