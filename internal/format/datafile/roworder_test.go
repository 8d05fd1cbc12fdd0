package datafile

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/jsondata"
	"github.com/drey-sampler/drey/internal/format/datafile/spreadsheet"
)

// cellFamilies are cells that occur together in a column, and whose reading depends on each other.
var cellFamilies = [][]string{
	{"1", "-3", "2.5", "1e3"}, {"19,9", "1.250", "7"}, {"1,552", "2.5", "1,552.1", "1.250"}, {"3021,5", "2961,0", "1,234"},
	{"5 kg", "7 kg", "250 g", "3"}, {"$4.50", "($2.00)", "12", "(3)"}, {"12 %", "1,250 %", "0,5 %"}, {"007", "7", "A7"},
	{"true", "TRUE", "False", "false"}, {"yes", "Yes", "no", "NO", "maybe"}, {"1", ".", ".a", "?"}, {"12e345", "17", "12f345"},
	{"98765432109876543210", "5", "2.5"}, {"New York", "Graz"}, {"2024-03-31", "3/4/2024", "20240331"}, {"", "NA", "nan"},
}

// randomCells returns a column with some cells of one family, and now and then one of another.
func randomCells(rng *rand.Rand, rows int) []string {
	pick := func(from []string) string { return from[rng.IntN(len(from))] }
	family := cellFamilies[rng.IntN(len(cellFamilies))]
	some, cells := []string{pick(family), pick(family), pick(family)}, make([]string, rows)
	for i := range cells {
		cells[i] = pick(some)
	}
	switch rng.IntN(4) {
	case 0:
		cells[0] = pick(cellFamilies[rng.IntN(len(cellFamilies))])
	case 1:
		cells[0] = "NA"
	}
	return cells
}

// cellReadings describes the type and value of each cell, or returns nil if the column is unusable.
func cellReadings(c *Column) (out []string) {
	if c = c.Known(); c.Err != nil {
		return nil
	}
	x, _ := c.Float64s() // nil for text
	for i := range c.Len() {
		if c.Strings != nil || c.Words[1] != "" {
			out = append(out, fmt.Sprintf("%s %q", c.Kind(), c.Text(i)))
		} else {
			out = append(out, fmt.Sprint(c.Kind(), " ", x[i]))
		}
	}
	return out
}

// tableWriter writes the rows of a column in some order, as the last column of a table, and reads that.
type tableWriter func(cells []string, order []int) (Columns, error)

// delimitedWriter writes each row by a format with the row's number and its cell.
func delimitedWriter(head, format string) tableWriter {
	return func(cells []string, order []int) (Columns, error) {
		text := head
		for _, row := range order {
			text += fmt.Sprintf(format, row+1, cells[row])
		}
		return Parse("d.csv", []byte(text))
	}
}

func jsonWriter(outer, format string) tableWriter {
	return func(cells []string, order []int) (Columns, error) {
		var rows []string
		for _, row := range order {
			value := cells[row]
			if _, _, _, err := jsondata.JSONNumber(value); column.IsMissing(value) {
				value = "null"
			} else if err != nil {
				value = `"` + value + `"`
			}
			rows = append(rows, fmt.Sprintf(format, row, value))
		}
		return Parse("d.json", fmt.Appendf(nil, outer, strings.Join(rows, ",")))
	}
}

// sheetWriter writes every other cell as text, and the rest as numbers where they are any.
func sheetWriter(cells []string, order []int) (Columns, error) {
	rows := []spreadsheet.SheetRow{{Line: 1, Cells: []string{"Sales"}}, {Line: 2, Cells: []string{"g", "x"}}}
	for i, row := range order {
		r := spreadsheet.SheetRow{Line: 3 + i, Cells: []string{"a", cells[row]}}
		if row%2 == 0 && spreadsheet.IsNonCanonical(cells[row]) {
			r.Codes = []int{1}
		}
		rows = append(rows, r)
	}
	cols, err := spreadsheet.SheetColumns("d.xlsx", rows)
	return column.Finish("d.xlsx", cols, err)
}

// TestRowOrder checks that reordering a file's rows changes neither a column's type nor the value of any cell.
func TestRowOrder(t *testing.T) {
	for name, write := range map[string]tableWriter{
		"commas":          delimitedWriter("n,x\n", "%d,%q\n"),
		"semicolons":      delimitedWriter("n;x\n", "%d;%s\n"),
		"tabs":            delimitedWriter("n\tx\n", "%d\t%s\n"),
		"bars":            delimitedWriter("n|x\n", "%d|%s\n"),
		"spaces":          delimitedWriter("n x\n", "%d %q\n"),
		"comma in a name": delimitedWriter("n, all;x\n", "%d;%s\n"),
		"title":           delimitedWriter("Sales\ng,x\n", "g%d,%q\n"),
		"row numbers":     delimitedWriter("g,x\n", "\"%d\",a,%q\n"),
		"row names":       delimitedWriter("g\tx\n", "r%d\ta\t%s\n"),
		"records":         jsonWriter("[%s]", `{"n": %d, "x": %s}`),
		"named records":   jsonWriter("{%s}", `"r%d": {"g": "a", "x": %s}`),
		"worksheet":       sheetWriter,
	} {
		const tables = 300
		rng, usable := rand.New(rand.NewPCG(1, 2)), 0
		for range tables {
			cells := randomCells(rng, 1+rng.IntN(6))
			read := func(order []int) []string {
				out := make([]string, len(cells))
				if cols, err := write(cells, order); err == nil && cols.Get("x") != nil {
					for i, reading := range cellReadings(cols.Get("x")) {
						out[order[i]] = reading
					}
				}
				return out
			}
			order := rng.Perm(len(cells))
			want := read(order)
			if want[0] != "" {
				usable++
			}
			for range cells { // each row comes first once
				order = append(order[1:], order[0])
				if got := read(order); !slices.Equal(got, want) {
					t.Errorf("%s: %q in the order %v: %q, and in another %q", name, cells, order, got, want)
					break
				}
			}
		}
		if usable < tables/10 {
			t.Errorf("%s: only %d of %d tables were read", name, usable, tables)
		}
	}
}

func TestSingleColumnWithSpaces(t *testing.T) {
	for _, rows := range []string{"New York\nGraz\n", "Graz\nNew York\n"} {
		for _, name := range []string{"town", "home town"} {
			cols, err := Parse("d.csv", []byte(name+"\n"+rows))
			if err != nil || cols.Get(name) == nil || !slices.Contains(cols.Get(name).Strings, "New York") {
				t.Errorf("%s with %q: columns %q, %v", name, rows, cols.Names(), err)
			}
		}
	}
}

// streamedNumbers returns the numbers of a column as a streamed run gets them, or nil if some part has none.
func streamedNumbers(t *testing.T, o Options, path, name string) (all []float64) {
	t.Helper()
	table, err := o.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := range table.Rows() {
		cols, err := table.Part(i, []string{name})
		if err != nil {
			t.Fatal(err)
		}
		x, err := cols[0].Known().Float64s()
		if err != nil {
			return nil
		}
		all = append(all, x...)
	}
	return all
}

// TestNumbersInParts checks that a cell's number does not depend on the part of the file that holds it.
func TestNumbersInParts(t *testing.T) {
	rng, path := rand.New(rand.NewPCG(3, 4)), filepath.Join(t.TempDir(), "d.arrow")
	differed := 0
	for range 400 {
		cells := randomCells(rng, 1+rng.IntN(6))
		writeArrow(t, path, slices.Collect(slices.Chunk(cells, 1+rng.IntN(2)))...)
		whole, err := Read(path)
		if err != nil {
			t.Fatal(err)
		}
		want, _ := whole.Get("word").Known().Float64s()
		if got := streamedNumbers(t, Options{}, path, "word"); !sameNumbers(got, want) {
			t.Errorf("%q in parts: %v, want %v", cells, got, want)
		}
		if !sameNumbers(streamedNumbers(t, Options{ByPart: true}, path, "word"), want) {
			differed++
		}
	}
	if differed == 0 {
		t.Error("no column needed its other parts")
	}
}

func TestUnitsOfFiles(t *testing.T) {
	for cells, want := range map[[2]string][]float64{
		{"5 kg", "250 g"}: nil, {"5", "12 %"}: nil, {"5 kg", "7 kg"}: {5, 7}, {"5", "$7"}: {5, 7},
	} {
		dir := t.TempDir()
		for i, cell := range cells {
			if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".csv")), []byte("n,x\n1,"+cell+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cols, err := Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := cols.Get("x").Float64s()
		if streamed := streamedNumbers(t, Options{}, dir, "x"); !slices.Equal(got, want) || !slices.Equal(streamed, want) {
			t.Errorf("%q: %v in memory and %v streamed, want %v", cells, got, streamed, want)
		}
	}
}
