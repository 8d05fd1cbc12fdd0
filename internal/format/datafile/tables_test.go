package datafile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/jsondata"
	"github.com/drey-sampler/drey/internal/format/datafile/statistical"
)

// TestOrdinaryFiles reads the same data as saved by R, Excel, pandas, Stata and others.
func TestOrdinaryFiles(t *testing.T) {
	entries, err := os.ReadDir("testdata/tables")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]float64{"y": {28, 8, -3, 7, -1, 1, 18, 12}, "sigma": {15, 10, 16, 11, 9, 11, 10, 18}}
	for _, e := range entries {
		cols, err := Read(filepath.Join("testdata/tables", e.Name()))
		if err != nil {
			t.Errorf("%s: %v", e.Name(), err)
			continue
		}
		for name, values := range want {
			i := slices.IndexFunc(cols, func(c Column) bool { return strings.EqualFold(c.Name, name) })
			if i < 0 {
				t.Errorf("%s: no column %s in %q", e.Name(), name, cols.Names())
				continue
			}
			got, err := cols[i].Float64s()
			if !slices.Equal(got, values) || !slices.Equal(cols[i].Shape, []int{8}) {
				t.Errorf("%s: %s of shape %v is %v, %v", e.Name(), name, cols[i].Shape, got, err)
			}
		}
		if len(cols) > 4 {
			t.Errorf("%s: columns %q", e.Name(), cols.Names())
		}
	}
}

// TestTableText covers what text files contain besides their data.
func TestTableText(t *testing.T) {
	y := Columns{i64("y", []int{2}, 1, 2)}
	xy := Columns{i64("x", []int{2}, 3, 4), f64("y", []int{2}, 1.5, 2)}
	for _, c := range []struct {
		file, text string
		want       Columns
	}{
		{"d.csv", "sep=;\nx;y\n3;1,5\n4;2\n", xy},
		{"d.csv", "\"Coaching, 1981\"\n\nx,y\n3,1.5\n4,2\n", xy},
		{"d.csv", "Sales,,\n,,\nx,y,\n3,1.5,\n4,2,\n", xy},
		{"d.csv", ",Sales of 2024,\n,,\n,x,y\n,3,1.5\n,4,2\n", xy}, // the first column is empty
		{"d.csv", "Author:,Anna\nPeriod:,2024\n\nx,y,s\n3,1.5,a\n4,2,b\n", append(slices.Clone(xy), Column{Name: "s", Shape: []int{2}, Strings: []string{"a", "b"}})},
		{"d.csv", "Size,,,Taste,,\na,b,c,d,x,y\n0,0,0,0,3,1.5\n0,0,0,0,4,2\n", append(Columns{i64("a", []int{2}, 0, 0), i64("b", []int{2}, 0, 0), i64("c", []int{2}, 0, 0), i64("d", []int{2}, 0, 0)}, xy...)},
		{"d.csv", "Sales\n\ncity,2023,2024\nLinz,3,1.5\nWien,4,2\n", Columns{{Name: "city", Shape: []int{2}, Strings: []string{"Linz", "Wien"}}, i64("2023", []int{2}, 3, 4), f64("2024", []int{2}, 1.5, 2)}},
		{"d.csv", "x,y\n\n3,1.5\n4,2\n", xy},
		{"d.csv", "x;y;s\n3;1.5;a, b\n4;2;c, 5\n", append(slices.Clone(xy), Column{Name: "s", Shape: []int{2}, Strings: []string{"a, b", "c, 5"}})},
		{"d.csv", "city,kind,n\n\nWien,a,NA\nLinz,b,3\n", Columns{{Name: "city", Shape: []int{2}, Strings: []string{"Wien", "Linz"}}, {Name: "kind", Shape: []int{2}, Strings: []string{"a", "b"}}, f64("n", []int{0})}},
		{"d.csv", "x|y\n3|1.5\n4|2\n", xy},
		{"d.txt", "  x    y\n  3  1.5\n  4    2 \n", xy},
		{"d.txt", "\"x\" \"y\"\n\"AITKIN\" 3 1.5\n\"ST LOUIS\" 4 2\n", xy},
		{"d.tsv", "x\ty\nAITKIN\t3\t1.5\nB\t4\t2\n", xy},
		{"d.csv", "\"x\",\"y\"\n\"1\",3,1.5\n\"2\",4,2\n", xy},
		{"d.csv", "y\n1\n2\n\n\n", y},
		{"d.csv", "y|a\n1\n2\n", Columns{i64("y|a", []int{2}, 1, 2)}},
		{"d.csv", "x,y,\n3,1.5,\n4,2,\n,,\n", xy},
		{"d.csv", "x,1990\n3,1\n4,2\n", Columns{i64("x", []int{2}, 3, 4), i64("1990", []int{2}, 1, 2)}},
		{"d.csv", "\xff\xfey\x00\r\x00\n\x001\x00\n\x002\x00", y},
		{"d.csv", "\x00y\x00\n\x001\x00\n\x002", y},
		{"d.json", "[{\"y\": 1}, {\"y\": 2}]", y},
		{"d.json", "{\"y\": 1}\n{\"y\": 2}\n", y},
		{"d.jsonl", "{\"y\": 1}", Columns{i64("y", []int{1}, 1)}},
		{"d.jsonl", "{\"y\": [1, 2], \"_c\": null}\n{\"y\": [3, 4]}", Columns{i64("y", []int{2, 2}, 1, 2, 3, 4)}},
		{"d.json", "[]", nil},
		{"d.json", `{"columns":["x","y"],"index":[0,1],"data":[[3,1.5],[4,2]]}`, xy}, // as pandas' to_json writes tables
		{"d.json", `{"columns":["s","y"],"data":[["a",1],["b",2]]}`, Columns{{Name: "s", Shape: []int{2}, Strings: []string{"a", "b"}}, i64("y", []int{2}, 1, 2)}},
		{"d.json", `{"0":{"x":3,"y":1.5},"1":{"x":4,"y":2}}`, xy},
		{"d.json", `{"2024-01-31":{"x":3,"y":1.5},"2024-02-29":{"x":4,"y":2}}`, xy},
		{"d.json", `{"Linz":{"y":1,"s":"a"},"Wien":{"s":"b","y":2}}`, Columns{i64("y", []int{2}, 1, 2), {Name: "s", Shape: []int{2}, Strings: []string{"a", "b"}}}},
		{"d.json", `{"schema":{"fields":[{"name":"index"}],"primaryKey":["index"]},"data":[{"index":0,"x":3,"y":1.5},{"index":1,"x":4,"y":2}]}`, xy},
		{"d.json", `{"2020":{"Linz":1,"Wien":2},"2021":{"Linz":1,"Wien":2}}`, Columns{i64("2020", []int{2}, 1, 2), i64("2021", []int{2}, 1, 2)}},
		{"d.json", `{"data":[[1],[2]]}`, Columns{i64("data", []int{2, 1}, 1, 2)}},
		{"d.json", `{"columns":[1,2],"index":[0,1],"x":[1,2]}`, Columns{i64("columns", []int{2}, 1, 2), i64("index", []int{2}, 0, 1), i64("x", []int{2}, 1, 2)}},
		{"d.json", `{"y": {"a": 1, "b": 2}, "x": {"a": 3, "b": 4}}`, Columns{i64("y", []int{2}, 1, 2), i64("x", []int{2}, 3, 4)}},
	} {
		got, err := readText(t, c.file, c.text)
		if c.want == nil {
			if err == nil {
				t.Errorf("%q was read as %q", c.text, got.Names())
			}
			continue
		}
		if err != nil {
			t.Errorf("%q: %v", c.text, err)
			continue
		}
		got = slices.DeleteFunc(got, func(c Column) bool { return c.Name == "" }) // the row names
		sameColumns(t, c.text, got, c.want)
	}
}

// TestUnusableColumns checks that a bad column is an error only when it is requested, and that the error gives the
// location.
func TestUnusableColumns(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"d.csv", "ok,y\n1,NA\n2,3\n3,\n", `d.csv:2: row 1, column y: the cell is missing ("NA"), 2 of 3 in all`},
		{"d.csv", "ok,y\n1,2\n,\n2,3\n", `d.csv:3: row 2, column y: the cell is missing ("")`},
		{"d.csv", "y\n1\n\n2\n", `d.csv:3: row 2, column y: the cell is missing`},
		{"d.csv", "ok,y\n1,2024-02-28\n2,2024-02-29\n", `column y, row 1 (line 2): "2024-02-28" is a date`},
		{"d.csv", "ok,y\n1,12 34\n2,5 678\n", `"12 34" is not a number`},
		{"d.csv", "ok,y\n1,Linz\n2,\n", `d.csv:3: row 2, column y: the cell is missing (""), 1 of 2 in all`},
		{"d.json", `{"ok": [1], "y": ["NA", 1, null]}`, `d.json:1: y[0] is missing ("NA"), 2 of 3 in all`},
		{"d.json", "[{\"ok\": 1},\n {\"ok\": 1, \"y\": 1}]", `y is missing in some rows, 1 of 2 in all`},
		{"d.json", `{"y": {"0": 1, "1": 2}, "ok": {"1": 1, "0": 2}, "x": [1]}`, ""},
	} {
		cols, err := readText(t, c.file, c.text)
		if err != nil {
			t.Errorf("%q: %v", c.text, err)
			continue
		}
		if c.want == "" {
			if cols.Get("ok").Err == nil {
				t.Errorf("%q: columns with their rows in two orders", c.text)
			}
			continue
		}
		_, err = cols.Get("y").Float64s()
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.text, err, c.want)
		}
		if ok := cols.Get("ok"); ok != nil && ok.Err != nil && !strings.Contains(c.text, "\n,") {
			t.Errorf("%q: %v", c.text, ok.Err)
		}
	}
}

// TestAmbiguousText checks that ambiguous text is rejected.
func TestAmbiguousText(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"d.tsv", "x\ty\n1,234\t5\n5,678\t6\n", `d.tsv:2: the comma of "1,234" could be a decimal comma or a thousands separator`},
		{"d.csv", "x,y\n1,5,2\n2,5,3\n", "row 1 has 3 cells, the header names 2 columns"},
	} {
		if _, err := readText(t, c.file, c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.text, err, c.want)
		}
	}
	cols, err := readText(t, "d.csv", "x;y\n1,234;5\n5,678;6\n")
	if err != nil {
		t.Fatal(err)
	}
	sameColumns(t, "semicolons", cols, Columns{f64("x", []int{2}, 1.234, 5.678), i64("y", []int{2}, 5, 6)})
}

// TestParts checks that the rows of several files follow the files' numeric order.
func TestParts(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"p10.csv": "y,x,s\n3.5,5,a\n", "p2.csv": "x,y\n3,1\n4,2\n", "p1.csv": "x,y\n", ".hidden": "", "_SUCCESS": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{dir, filepath.Join(dir, "p*.csv")} {
		cols, err := Read(path)
		if err != nil {
			t.Fatal(err)
		}
		sameColumns(t, path, cols[:2], Columns{i64("x", []int{3}, 3, 4, 5), f64("y", []int{3}, 1, 2, 3.5)})
		if place := cols.Get("y").Place(2); !strings.HasSuffix(place, "p10.csv: column y, row 1 (line 2)") {
			t.Errorf("place %s", place)
		}
		if s := cols.Get("s"); s == nil || s.Err == nil {
			t.Errorf("a column that some parts don't have: %v", s)
		}
	}
	if _, err := Read(filepath.Join(dir, "q*.csv")); err == nil || !strings.Contains(err.Error(), "no such files") {
		t.Errorf("a pattern without files: %v", err)
	}
}

// TestPipe checks that the format of unnamed input is detected from its content.
func TestPipe(t *testing.T) {
	files, err := filepath.Glob("testdata/tables/schools*.*")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Options{}.readPipe("standard input", f)
		f.Close()
		if err != nil || len(got) < 2 {
			t.Errorf("%s: %q, %v", file, got.Names(), err)
		}
	}
}

// TestDamagedTables checks that truncated and corrupted files give an error or columns, never a panic.
func TestDamagedTables(t *testing.T) {
	for _, c := range []struct {
		file  string
		parse func(string, []byte) (Columns, error)
	}{
		{"schools.dta", statistical.ParseStata}, {"schools-118.dta", statistical.ParseStata}, {"schools.xlsx", Options{}.parseExcel}, {"schools.csv.zip", Options{}.parseZip},
		{"schools-utf16.csv", Options{}.parseCSV}, {"schools-pandas.json", jsondata.ParseJSON}, {"schools-records.json", jsondata.ParseJSON},
	} {
		whole, err := os.ReadFile(filepath.Join("testdata/tables", c.file))
		if err != nil {
			t.Fatal(err)
		}
		step := 1 + len(whole)/100
		for i := 0; i < len(whole); i += step {
			cols, err := c.parse("d.x", whole[:i])
			checkParsed(t, cols, err)
			b := slices.Clone(whole)
			b[i] ^= 0x11
			cols, err = c.parse("d.x", b)
			checkParsed(t, cols, err)
		}
	}
}
