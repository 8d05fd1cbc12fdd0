package datafile

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
)

// TestPartial checks that a column with missing elements carries an error, along with the elements that are present.
func TestPartial(t *testing.T) {
	gap := math.NaN()
	for _, c := range []struct {
		file, text string
		want       []float64
		shape      []int
	}{
		{"d.csv", "ok,y\n1,2\n2,\n3,4\n", []float64{2, gap, 4}, []int{3}},
		{"d.csv", "ok,y\n1,NA\n2,2.5\n3,4\n", []float64{gap, 2.5, 4}, []int{3}},
		{"d.csv", "ok,y\n1,2.5\n,\n,\n3,NA\n", []float64{2.5, gap, gap, gap}, []int{4}},
		{"d.csv", "ok,y\n1,\n2,\n", []float64{gap, gap}, []int{2}},
		{"d.csv", "ok,y\r\n1,2\r\n2,\r\n3,4\r\n", []float64{2, gap, 4}, []int{3}}, // line endings of Windows and of Python's csv module
		{"d.csv", "ok,y\r\n1,2.5\r\n2,\r\n3,\"\"\r\n4,", []float64{2.5, gap, gap, gap}, []int{4}},
		{"d.json", `{"y": [null, 1, "NA", 2]}`, []float64{gap, 1, gap, 2}, []int{4}},
		{"d.json", `{"y": [1.5, null]}`, []float64{1.5, gap}, []int{2}},
		{"d.json", `{"y": [[1, null], [null, 2]]}`, []float64{1, gap, gap, 2}, []int{2, 2}},
		{"d.json", `{"y": [null]}`, []float64{gap}, []int{1}},
		{"d.json", `{"y": [true, null, false]}`, []float64{1, gap, 0}, []int{3}},
		{"d.csv", "ok,y\n1,\n2,True\n3,False\n", []float64{gap, 1, 0}, []int{3}},
		{"d.csv", "ok,y\n1,no\n2,NA\n3,Yes\n4,\n", []float64{0, gap, 1, gap}, []int{4}},
		{"d.json", `[{"x": 1}, {"y": 3}, {"y": null}, {"y": 5, "x": 1}, {"x": 2}]`, []float64{gap, 3, gap, 5, gap}, []int{5}},
		{"d.json", `[{"x": 1}, {"y": [1, 2]}]`, nil, nil},
	} {
		cols, err := readText(t, c.file, c.text)
		if err != nil {
			t.Errorf("%s: %v", c.text, err)
			continue
		}
		y := cols.Get("y")
		if y.Err == nil || (y.Partial != nil) != (c.want != nil) {
			t.Errorf("%s: %+v", c.text, y)
		} else if c.want != nil && (!sameNumbers(y.Partial.F64, c.want) || !slices.Equal(y.Partial.Shape, c.shape)) {
			t.Errorf("%s: %v of shape %v, want %v", c.text, y.Partial.F64, y.Partial.Shape, c.want)
		}
	}
}

// TestPartialTexts does the same for labels and dates, which may start in any row.
func TestPartialTexts(t *testing.T) {
	defer func(first, others int) { delimited.FirstChunkSize, delimited.ChunkSize = first, others }(delimited.FirstChunkSize, delimited.ChunkSize)
	for _, c := range []struct {
		file, text string
		want       []string
	}{
		{"d.csv", "ok,y\n1,Linz\n2,\n", []string{"Linz", ""}},
		{"d.csv", "ok,y\n1,\n2,\n3,Linz\n4,Linz\n", []string{"", "", "Linz", "Linz"}},
		{"d.csv", "ok,y\n1,1\n2,\n3,Linz\n", []string{"1", "", "Linz"}},
		{"d.csv", "ok,y\n,\n,\n1,2024-03-31\n2,NA\n", []string{"", "", "2024-03-31", ""}},
		{"d.csv", "ok,y\r\n1,2.5\r\n2,\r\n3,-\r\n4,", []string{"2.5", "", "-", ""}},
		{"d.csv", "ok,y\n1,yes\n2,\n3,maybe\n", []string{"yes", "", "maybe"}},
		{"d.json", `{"y": [null, "Linz", ""]}`, []string{"", "Linz", ""}},
		{"d.json", `[{"y": "Linz"}, {"x": 1}]`, []string{"Linz", ""}},
	} {
		for _, size := range []int{1, 1 << 20} {
			delimited.FirstChunkSize, delimited.ChunkSize = size, size
			cols, err := readText(t, c.file, c.text)
			if err != nil {
				t.Errorf("%s: %v", c.text, err)
				continue
			}
			if y := cols.Get("y"); y.Err == nil || y.Partial == nil || !slices.Equal(y.Partial.Strings, c.want) || y.Partial.Place(len(c.want)-1) == "" {
				t.Errorf("%s in pieces of %d: %+v", c.text, size, y)
			}
		}
	}
}

func sameNumbers(got, want []float64) bool {
	return slices.EqualFunc(got, want, func(x, y float64) bool { return x == y || x != x && y != y })
}

// TestNulls does the same for nulls in Arrow and Parquet files.
func TestNulls(t *testing.T) {
	gap := math.NaN()
	for _, file := range []string{"bad_null.arrow", "bad_null.parquet"} {
		y, err := Read(filepath.Join("testdata", file))
		if err != nil {
			t.Fatal(err)
		}
		if p := y.Get("y").Partial; p == nil || !sameNumbers(p.F64, []float64{1, gap, 3}) {
			t.Errorf("%s: %+v", file, y.Get("y"))
		}
	}
}

// TestPartialParts checks that a multi-file table has the elements of all files if one lacks some or all of a column,
// also when read in parts.
func TestPartialParts(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"part-1.csv": "y,c,end,left,x\n1,Linz,,yes,\n,Graz,,No,\n",
		"part-2.csv": "y,c,end,left,x\n3,,2024-03-31,,a\n4,Wien,,no,a\n",
		"part-3.csv": "y,c,end,left,x\n5,Wien,2024-04-01,,1\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	cols, err := Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	table, err := Options{}.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	gap := math.NaN()
	for _, want := range []Column{
		{Name: "y", F64: []float64{1, gap, 3, 4, 5}}, {Name: "c", Strings: []string{"Linz", "Graz", "", "Wien", "Wien"}},
		{Name: "x", Strings: []string{"", "", "a", "a", "1"}}, {Name: "end", Strings: []string{"", "", "2024-03-31", "", "2024-04-01"}}, {Name: "left", F64: []float64{1, 0, gap, 0, gap}, Words: [2]string{"No", "yes"}},
	} {
		c := cols.Get(want.Name)
		if p := c.Partial; c.Err == nil || p == nil || !sameNumbers(p.F64, want.F64) || !slices.Equal(p.Strings, want.Strings) || p.Words != want.Words {
			t.Errorf("%+v, want %+v", c.Partial, want)
		}
		for i, rows := range table.Rows() {
			some, err := table.Part(i, []string{want.Name})
			if err != nil {
				t.Fatal(err)
			}
			if part := some[0].Known(); part.Kind() != c.Partial.Kind() && part.Bool == nil && part.Called == nil || part.Len() != rows {
				t.Errorf("part %d of %s: %+v", i, want.Name, part)
			}
		}
	}
}
