package datafile

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/format/datafile/spreadsheet"
	"github.com/drey-sampler/drey/internal/format/datafile/statistical"
)

// Tests of the files of SPSS, R and LibreOffice. testdata/packages/make.R wrote them.

func packageFile(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata/packages", name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// cellsText returns a column's elements, with its categories in brackets; < marks ordered ones.
func cellsText(c *Column) string {
	if c == nil {
		return "no such column"
	}
	if c = c.Known(); c.Err != nil {
		return c.Err.Error()
	}
	texts := make([]string, c.Len())
	for i := range texts {
		texts[i] = c.Text(i)
	}
	text := strings.Join(texts, "|")
	if c.Categories != nil {
		text += " [" + strings.Join(c.Categories, map[bool]string{true: "<", false: " "}[c.Ordinal]) + "]"
	}
	return text
}

func wantCells(t *testing.T, file string, cols Columns, want map[string]string) {
	t.Helper()
	for name, text := range want {
		if got := cellsText(cols.Get(name)); got != text {
			t.Errorf("%s: %s is %q, want %q", file, name, got, text)
		}
	}
}

// TestSameTable checks that every format and compression gives the cells of the CSV file, by name and from a pipe.
func TestSameTable(t *testing.T) {
	withMemory(t, 1<<30)
	want, err := Read("testdata/packages/trial.csv")
	paths, _ := filepath.Glob("testdata/packages/trial*")
	if err != nil || len(paths) < 11 {
		t.Fatal(paths, err)
	}
	files := map[string][]byte{}
	for _, path := range paths {
		files[filepath.Base(path)] = packageFile(t, filepath.Base(path))
	}
	z, _ := zstd.NewWriter(nil) // as R 4.5 can write
	files["trial-zstd.rds"] = z.EncodeAll(files["trial-native.rds"], nil)
	for file, data := range files {
		named, err := Parse(file, data)
		piped, pipeErr := Options{}.readPipe("standard input", bytes.NewReader(data))
		if err != nil || pipeErr != nil || !slices.Equal(named.Names(), want.Names()) {
			t.Errorf("%s: columns %q: %v; from a pipe: %v", file, named.Names(), err, pipeErr)
			continue
		}
		for i := range want {
			text := cellsText(&want[i])
			if want[i].Name == "dose" && !strings.HasSuffix(file, ".csv") && !strings.HasSuffix(file, ".ods") {
				text += " [none low high]"
			} else if got := named[i].Known().Kind(); got != want[i].Known().Kind() {
				t.Errorf("%s: %s has %s", file, want[i].Name, got)
			}
			wantCells(t, file, named, map[string]string{want[i].Name: text})
			wantCells(t, "piped "+file, piped, map[string]string{want[i].Name: text})
		}
		if err := named.Get("score").Err; err == nil || !strings.Contains(err.Error(), "row 5") {
			t.Errorf("%s: missing scores: %v", file, err)
		}
	}
}

func TestKindsOfColumns(t *testing.T) {
	want := map[string]string{
		"a_name_of_more_than_eight_bytes": "-1.5|0|1e+10", "grade": "poor||good [poor<fair<good]",
		"died": "Died|Survived|Died [Survived Died]", "sex": "Man||Woman [Woman Man]", "town": "Graz|Linz| [Linz Graz]",
		"essay": strings.Repeat("0123456789", 60) + "||ü", "born": "1931-05-17||2024-02-29",
		"seen": "2024-03-31 14:05:09|1969-12-31 23:59:59|2000-01-01", "took": "90|3600|5",
	}
	for _, file := range []string{"kinds.sav", "kinds.rds"} {
		cols, err := Parse(file, packageFile(t, file))
		if err != nil {
			t.Fatal(err)
		}
		wantCells(t, file, cols, want)
		if got := cols.Get("died").I64; !slices.Equal(got, []int64{1, 0, 1}) {
			t.Errorf("%s: the codes of died are %v", file, got)
		}
		if file == "kinds.sav" {
			if len(cols) != len(want) {
				t.Errorf("columns %q", cols.Names())
			}
			continue
		}
		wantCells(t, file, cols, map[string]string{
			"flag": "true||false", "id": "9007199254740993|-1|2", "row": "1|2|3", "gears": "8|4|6 [8 6 4]", "digits": "10|2.5|3",
			"sorted": "1|2|3", "latin": "ä|é|x", "x": "1|4|2|5|3|6",
			"nested": "1|2|3",
		})
	}
}

func TestRObjects(t *testing.T) {
	stan := Columns{i64("N", nil, 2), f64("y", []int{2}, 0.5, 2), i64("one", []int{1}, 7),
		i64("cube", []int{2, 3, 2}, 1, 7, 3, 9, 5, 11, 2, 8, 4, 10, 6, 12)}
	for _, c := range []struct {
		file, sheet string
		want        Columns
		problem     string
	}{
		{file: "stan.rds", want: stan},
		{file: "stan.RData", want: stan},
		{file: "matrix.rds", want: Columns{i64("a", []int{2}, 1, 2), i64("b", []int{2}, 3, 4)}},
		{file: "two.RData", sheet: "second", want: Columns{i64("z", []int{2}, 3, 4)}},
		{file: "two.RData", problem: "has the data frames first, second: --sheet NAME"},
		{file: "two.RData", sheet: "third", problem: `has no data frame "third"`},
		{file: "trial.RData", sheet: "fn", problem: "holds a function, not data"},
		{file: "model.rds", problem: `holds an object of class "lm", not data`},
		{file: "ascii.rds", problem: "ascii = FALSE"},
	} {
		cols, err := Options{Sheet: c.sheet}.Read(filepath.Join("testdata/packages", c.file))
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s: got %v, want %q", c.file, err, c.problem)
		}
		sameColumns(t, c.file, cols, c.want)
	}
}

// TestSPSSSettings edits a file into ones that haven does not write.
func TestSPSSSettings(t *testing.T) {
	edited := func(pairs ...string) (Columns, error) {
		data := string(packageFile(t, "trial-plain.sav"))
		for i := 0; i < len(pairs); i += 2 {
			if !strings.Contains(data, pairs[i]) {
				t.Fatalf("the file has no %q", pairs[i])
			}
			data = strings.ReplaceAll(data, pairs[i], pairs[i+1])
		}
		return Parse("d.sav", []byte(data))
	}
	const utf8, cases = "\xe9\xfd\x00\x00", "\x00\x00\x00\x00\x18\x00\x00\x00" // code page 65001; no weight, 24 cases
	cols, err := edited(utf8, "\xe2\x04\x00\x00", "Łódź", "\xa3\xf3d\x9f   ", cases, "\x03\x00\x00\x00\xff\xff\xff\xff")
	if err != nil || !strings.Contains(cellsText(cols.Get("clinic")), "|Łódź|") || cols[0].Len() != 24 ||
		!strings.Contains(cols[0].About, "weights the cases by visit") {
		t.Errorf("Windows-1250, weights and an unknown number of cases: %v, %+v", err, cols)
	}
	if _, err := edited(utf8, "\xa4\x03\x00\x00"); err == nil || !strings.Contains(err.Error(), `encoding "932"`) {
		t.Errorf("Shift JIS: %v", err)
	}
	// Without a label for the middle code, dose keeps its other labels at any measurement level, as Stata's and haven's
	// columns do, which have none.
	const display = "\x0b\x00\x00\x00\x04\x00\x00\x00\x12\x00\x00\x00"
	for measure, want := range map[string]string{"\x01": "none|2|high|", "\x03": "none|2|high|"} {
		cols, err := edited("\x03low", "\x03   ", display+"\x01", display+measure)
		if got := cellsText(cols.Get("dose")); err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("measure %q: %s, %v", measure, got, err)
		}
	}
}

// flatODS returns a .fods file with the given sheets.
func flatODS(tables string) []byte {
	return fmt.Appendf(nil, `<?xml version="1.0"?><office:document office:mimetype="%s"><style:style style:name="off">
<style:table-properties table:display="false"/></style:style>%s</office:document>`, spreadsheet.ODSMediaType, tables)
}

const odsSample = `<table:table table:name="hidden" table:style-name="off"><table:table-row><table:table-cell><text:p>a</text:p></table:table-cell></table:table-row></table:table>
<table:table table:name="data"><table:table-header-rows><table:table-row>
<table:table-cell><office:annotation><text:p>a comment</text:p></office:annotation><text:p>a<text:s/><text:span>b</text:span></text:p></table:table-cell>
<table:table-cell><text:p>c</text:p></table:table-cell><table:table-cell><text:p>when</text:p></table:table-cell>
<table:table-cell><text:p>at</text:p></table:table-cell><table:table-cell><text:p>ok</text:p></table:table-cell>
<table:table-cell table:number-columns-repeated="16379"/></table:table-row></table:table-header-rows>
<table:table-row table:number-rows-repeated="2">
<table:table-cell table:number-columns-repeated="2" office:value-type="percentage" office:value="0.125"><text:p>13 %</text:p></table:table-cell>
<table:table-cell office:value-type="date" office:date-value="2024-03-31T14:05:00"/><table:table-cell office:value-type="time" office:time-value="PT14H05M00S"/>
<table:table-cell office:value-type="boolean" office:boolean-value="true"><text:p>WAHR</text:p></table:table-cell></table:table-row>
<table:table-row><table:table-cell office:value-type="float" office:value="1.1"><text:p>1,10</text:p></table:table-cell><table:covered-table-cell/>
<table:table-cell office:value-type="date" office:date-value="2024-04-01"/><table:table-cell/><table:table-cell office:value-type="boolean" office:boolean-value="false"/></table:table-row>
<table:table-row table:number-rows-repeated="1048572"><table:table-cell table:number-columns-repeated="16384"/></table:table-row></table:table>`

func TestODSCells(t *testing.T) {
	cols, err := Parse("d.fods", flatODS(odsSample))
	if err != nil {
		t.Fatal(err)
	}
	wantCells(t, "d.fods", cols, map[string]string{"a b": "0.125|0.125|1.1", "c": "0.125|0.125|", "ok": "true|true|false",
		"when": "2024-03-31 14:05:00|2024-03-31 14:05:00|2024-04-01", "at": "14:05:00|14:05:00|"})
	if spelled, err := cols[0].Spellings(); err != nil || spelled[2] != "1.10" {
		t.Errorf("as displayed: %q, %v", spelled, err)
	}
}

// TestHostileFiles checks that small files that claim to be huge, or nest without end, are refused.
func TestHostileFiles(t *testing.T) {
	withMemory(t, 1<<40)
	const rds = "X\n\x00\x00\x00\x02\x00\x04\x04\x00\x00\x02\x03\x00"
	for _, c := range []struct{ file, data, want string }{
		{"d.rds", rds + "\x00\x00\x00\x0e\x7f\xff\xff\xff", "truncated"},
		{"d.rds", rds + "\x00\x00\x00\x13\xff\xff\xff\xff\x7f\xff\xff\xff\x00\x00\x00\x00", "truncated"},
		{"d.rds", rds + strings.Repeat("\x00\x00\x00\x13\x00\x00\x00\x01", 2*statistical.MaxRDepth), "nested more than 5000 deep"},
		{"d.rds", rds + "\x00\x00\x07\xff", "refers to an object"},
		{"d.sav", strings.Replace(string(packageFile(t, "trial.sav")), "\x18\x00\x00\x00", "\xff\xff\xff\x7f", 1), "after 24 of 2147483647 cases"},
		{"d.fods", string(flatODS(`<table:table><table:table-row table:number-rows-repeated="9999999"><table:table-cell
			table:number-columns-repeated="9999"><text:p>a</text:p></table:table-cell></table:table-row></table:table>`)), "expands to more than 1"},
	} {
		if _, err := Parse(c.file, []byte(c.data)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.file, err, c.want)
		}
	}
}

// packageSamples returns a file of each kind. Those of R are uncompressed, so that damage reaches the parser.
func packageSamples(t testing.TB) map[string][]byte {
	files := map[string][]byte{"sample.fods": flatODS(odsSample)}
	for _, name := range []string{"trial.sav", "trial.zsav", "trial-plain.sav", "kinds.sav", "kinds.rds", "stan.RData", "trial.RData", "matrix.rds"} {
		var err error
		if files[name], err = limit.Uncompressed(name, packageFile(t, name)); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// TestTruncatedPackages checks that a truncated file is an error or has all its cells: never fewer rows in silence.
func TestTruncatedPackages(t *testing.T) {
	withMemory(t, 1<<26)
	files := packageSamples(t)
	for _, name := range []string{"trial.ods", "trial-xz.rds", "trial-2.rds"} {
		files[name] = packageFile(t, name)
	}
	for name, data := range files {
		whole, err := Parse(name, data)
		if err != nil {
			t.Fatal(err)
		}
		for n := 0; n < len(data); n += 1 + len(data)/300 {
			cols, err := Parse(name, data[:n])
			if err == nil && !slices.EqualFunc(cols, whole, func(a, b Column) bool { return cellsText(&a) == cellsText(&b) }) {
				t.Errorf("%s: its first %d of %d bytes are read as another table", name, n, len(data))
			}
		}
	}
}

func FuzzPackages(f *testing.F) {
	for _, data := range packageSamples(f) {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		withMemory(t, 1<<24)
		for _, name := range []string{"d.sav", "d.rds", "d.ods"} {
			cols, err := Parse(name, data)
			checkParsed(t, cols, err)
			for i := range cols {
				cellsText(&cols[i])
			}
		}
	})
}

func TestUnsupportedFormats(t *testing.T) {
	for _, c := range []struct{ file, data, want string }{
		{"d.sas7bdat", "", `d.sas7bdat: a SAS data set can't be read: convert it in R with saveRDS(haven::read_sas("FILE"), "data.rds")`},
		{"D.XPT.gz", "", "haven::read_xpt"},
		{"d.xls", "", "save it as .xlsx"},
		{"d.xlsx", "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "password-protected"},
		{"d.sav", "\x1c\x00\x00\x00\x00\x00\x00\x00ENCRYPTEDSAV", "an encrypted SPSS file"},
		{"d.sav", "y\n1\n", "not an SPSS system file"},
		{"d.rds", "y\n1\n", "not a file of R's saveRDS or save"},
		{"d.ods", "y\n1\n", "not an .ods file"},
	} {
		if _, err := Parse(c.file, []byte(c.data)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.file, err, c.want)
		}
	}
	if _, err := (Options{}).readPipe("pipe", strings.NewReader("HEADER RECORD*******LIBRARY")); err == nil || !strings.Contains(err.Error(), "SAS transport") {
		t.Errorf("a pipe: %v", err)
	}
}
