package shards

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// written returns the path of the only file, or of the folder if there are several.
func written(t *testing.T, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(dir, files[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(files[i+1]), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if len(files) == 2 {
		return filepath.Join(dir, files[0])
	}
	return dir
}

func dataAt(t *testing.T, path string) dataset.Data {
	t.Helper()
	columns, err := datafile.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	return DataOf(columns)
}

func rowLabels(c dataset.Column) (labels []string) {
	for _, k := range c.Values().I64 {
		labels = append(labels, c.Groups[k])
	}
	return labels
}

// wantGroups binds a column as groups, whole and in parts, and compares their order and the group of each row.
func wantGroups(t *testing.T, path string, field dataset.Field, order, rows string) *dataset.Bound {
	t.Helper()
	field.Kind = dataset.Groups
	whole, err := dataset.Bind([]dataset.Field{field}, dataAt(t, path), tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	table, err := datafile.Options{}.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	parts, err := dataset.BindParts([]dataset.Field{field}, PartsOf(table), tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	var inParts []string
	for i := range table.Rows() {
		columns, err := parts.Part(i, tensor.F64)
		if err != nil {
			t.Fatal(err)
		}
		inParts = append(inParts, rowLabels(columns[0])...)
	}
	got := [][]string{whole.Columns[0].Groups, parts.Columns[0].Groups, rowLabels(whole.Columns[0]), inParts}
	for i, want := range []string{order, order, rows, rows} {
		if strings.Join(got[i], " ") != want {
			t.Errorf("%s, %s: groups and rows, whole and in parts, are %q; want %q and %q", filepath.Base(path), field.Name, got, order, rows)
			break
		}
	}
	return whole
}

// TestCategoriesKeepTheirOrder reads what testdata/categories.py of internal/format/datafile wrote.
func TestCategoriesKeepTheirOrder(t *testing.T) {
	size := [3]string{"size", "small medium large", "large large small medium"}
	pandas := [][3]string{
		size, {"arm", "placebo drug", "drug placebo drug placebo"}, {"gears", "8 6 4", "4 6 8 4"}, {"plain", "V1 V2 V10", "V10 V2 V1 V2"},
	}
	polars := [][3]string{size, {"seen", "a m z", "z a m z"}}
	for file, columns := range map[string][][3]string{
		"categories.parquet":        append(slices.Clone(pandas), [3]string{"year", "2020 2021 2022", "2021 2020 2022 2020"}),
		"categories.feather":        append(slices.Clone(pandas), [3]string{"year", "2022 2021 2020", "2021 2020 2022 2020"}),
		"categories-polars.parquet": polars,
		"categories-polars.feather": polars,
		"categories.dta":            {{"died", "Survived Died", "Died Survived Survived Died"}},
	} {
		path := filepath.Join("..", "datafile", "testdata", file)
		for _, c := range columns {
			wantGroups(t, path, dataset.Field{Name: c[0]}, c[1], c[2])
			if a := dataAt(t, path)[c[0]].(dataset.Array); a.Ordinal != (c[0] == "size") || (a.Categories == nil) != (c[0] == "plain") {
				t.Errorf("%s, %s: categories %q, ordinal %v", file, c[0], a.Categories, a.Ordinal)
			}
		}
	}
	path := written(t, "d.json", `{"g": ["a", "b", "c"], "_categories": {"g": {"names": ["c", "a"]}}}`)
	wantGroups(t, path, dataset.Field{Name: "g"}, "c a b", "a b c")
	wantGroups(t, path, dataset.Field{Name: "g", Levels: []string{"b", "c", "a"}}, "b c a", "a b c")
}

func TestIdentifiersStayApart(t *testing.T) {
	const long, next = "9007199254740992", "9007199254740993"
	for _, c := range []struct {
		files       []string
		order, rows string
		noted       bool
	}{
		{[]string{"d.csv", "g\n\"1.1\"\n\"1.10\"\n\"1.2\"\n"}, "1.1 1.2 1.10", "1.1 1.10 1.2", true},
		{[]string{"d.csv", "y,g\n1,1.10\n2,1.2\n"}, "1.10 1.2", "1.10 1.2", false},
		{[]string{"d.json", `{"g": [1.1, 1.10, 1.2]}`}, "1.1 1.2 1.10", "1.1 1.10 1.2", true},
		{[]string{"d.json", `[{"g": 2}, {"y": 0}, {"g": 1.10}, {"g": null}, {"g": 1.1}]`}, "1.1 1.10 2 none", "2 none 1.10 none 1.1", true},
		{[]string{"d.json", `{"g": [1e3, 1000, 20]}`}, "20 1e3 1000", "1e3 1000 20", true},
		{[]string{"d.json", `{"g": [2.0, 1.0, 1.25]}`}, "1 1.25 2", "2 1 1.25", false},
		{[]string{"a.json", `{"g": [1.10]}`, "b.json", `{"g": [1.1]}`}, "1.1 1.10", "1.10 1.1", true},
		{[]string{"d.csv", "g\n1\n01\n"}, "01 1", "1 01", true},
		{[]string{"d.csv", "g\n1e3\n1000\n20\n"}, "20 1e3 1000", "1e3 1000 20", true},
		{[]string{"d.csv", "g\n2.0\n1.0\n1.25\n"}, "1 1.25 2", "2 1 1.25", false},
		{[]string{"d.csv", "g\n2.50\n1.00\n"}, "1 2.5", "2.5 1", false},
		{[]string{"d.csv", "g\n1.0\n"}, "1", "1", false},
		{[]string{"d.csv", "y,g\n1," + next + "\n2,\n3," + long + "\n"}, long + " " + next + " none", next + " none " + long, false},
		{[]string{"d.json", `{"g": [` + next + `, null, ` + long + `]}`}, long + " " + next + " none", next + " none " + long, false},
		{[]string{"d.csv", "g\n1" + next + "001\n1" + next + "000\n"}, "1" + next + "000 1" + next + "001", "1" + next + "001 1" + next + "000", false},
		{[]string{"a.csv", "g\n1.10\n", "b.csv", "g\n2\n", "c.csv", "g\n1.1\n"}, "1.1 1.10 2", "1.10 2 1.1", true},
		{[]string{"a.csv", "g\n1.10\n", "b.csv", "g\nx\n1.1\n"}, "1.1 1.10 x", "1.10 x 1.1", true},
		{[]string{"a.csv", "g\n7\n", "b.csv", "g\n007\n"}, "007 7", "7 007", true},
		{[]string{"g=1.1/a.csv", "y\n1\n", "g=1.10/a.csv", "y\n2\n"}, "1.1 1.10", "1.1 1.10", true},
		{[]string{"d.csv", "g\n2\n.\n1\n"}, ". 1 2", "2 . 1", false},
	} {
		b := wantGroups(t, written(t, c.files...), dataset.Field{Name: "g", Missing: "none"}, c.order, c.rows)
		if noted := strings.Contains(strings.Join(b.Notes, "\n"), "equal as numbers"); noted != c.noted {
			t.Errorf("%q: notes %q", c.files, b.Notes)
		}
	}
}

// TestIdentifiersOfOtherRows checks that a new row is matched to a group by spelling, and otherwise by value.
func TestIdentifiersOfOtherRows(t *testing.T) {
	fields := []dataset.Field{{Name: "g", Kind: dataset.Groups}}
	for _, c := range [][3]string{{"1.1\n1.10", "1.10", "1.10"}, {"1.1\n1.10", "1.1", "1.1"}, {"1.1\n2", "1.10\n2.0\n1.1", "1.1 2 1.1"}} {
		run, err := dataset.Bind(fields, dataAt(t, written(t, "d.csv", "g\n"+c[0])), tensor.F64)
		if err != nil {
			t.Fatal(err)
		}
		all, _, err := run.Complete(dataAt(t, written(t, "d.csv", "g\n"+c[1])), false)
		if err != nil {
			t.Fatal(err)
		}
		if b, err := dataset.Bind(fields, all, tensor.F64); err != nil || strings.Join(rowLabels(b.Columns[0]), " ") != c[2] {
			t.Errorf("%q: %v, %v", c, b.Columns, err)
		}
	}
}

// TestBytewise: runs that have no copy of their data get the groups that they had before natural sorting.
func TestBytewise(t *testing.T) {
	for _, c := range [][3]string{
		{filepath.Join("..", "datafile", "testdata", "categories.parquet"), "size", "large medium small"},
		{written(t, "d.csv", "g\nV2\nV10\n"), "g", "V10 V2"},
		{written(t, "d.csv", "g\n1.10\n1.1\n10\n2\n"), "g", "1.1 2 10"},
	} {
		table, err := datafile.Options{}.Open(c[0])
		if err != nil {
			t.Fatal(err)
		}
		b, err := dataset.BindParts([]dataset.Field{{Name: c[1], Kind: dataset.Groups}}, Bytewise(PartsOf(table)), tensor.F64)
		if err != nil || strings.Join(b.Columns[0].Groups, " ") != c[2] {
			t.Errorf("%q: %v, %v", c, b, err)
		}
	}
}

// TestLevelsOfEarlierRuns checks the levels with which streamed runs resume. Those of release 6c5d99cf were read from its
// output.
func TestLevelsOfEarlierRuns(t *testing.T) {
	const typed = "../../frontend/formula/testdata/columns/"
	for _, c := range []struct{ path, column, now, before string }{
		{written(t, "a.csv", "g\n2_1\n11_3\n", "b.csv", "g\n1_12\n"), "g", "1_12|2_1|11_3", "2_1|1_12|11_3"},
		{written(t, "a.csv", "g\n2_1\n1_12\n", "b.csv", "g\nz\n"), "g", "1_12|2_1|z", "1_12|2_1|z"},
		{typed + "labels.dta", "site", "Home|Other (2)|Other (3)", "Home|Other"},
	} {
		table, err := datafile.Options{}.Open(c.path)
		if err != nil {
			t.Fatal(err)
		}
		for i, parts := range []dataset.Parts{PartsOf(table), Undeclared(PartsOf(table))} {
			b, err := dataset.BindParts([]dataset.Field{{Name: c.column, Kind: dataset.Groups}}, parts, tensor.F64)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := strings.Join(b.Columns[0].Groups, "|"), []string{c.now, c.before}[i]; got != want {
				t.Errorf("the levels are %s, want %s", got, want)
			}
		}
	}
}

// TestLabelsOfSeveralFiles joins the declarations of a table's files.
func TestLabelsOfSeveralFiles(t *testing.T) {
	site := dataAt(t, "../../frontend/formula/testdata/columns/labels.*")["site"].(dataset.Array)
	if d := site.Declared; len(site.I64) != 72 || !d.Is(dataset.DeclaredLabelled) || !slices.Equal(d.Values, []string{"1", "2", "3"}) {
		t.Errorf("%d rows, declared as %+v", len(site.I64), d)
	}
}
