package datafile

import (
	"archive/zip"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDecimalIsSaid(t *testing.T) {
	for _, c := range []struct {
		decimal, text string
		want          []float64
	}{
		{Comma, "x\ty\n1,234\t5\n", []float64{1.234}},
		{Point, "x\ty\n1,234\t5\n-12,345,678.5\t1\n", []float64{1234, -12345678.5}},
		{Comma, "x;y\n1.234.567,5;5\n1.234;1\n", []float64{1234567.5, 1234}},
		{Comma, "x\n1,5\n2,25\n", []float64{1.5, 2.25}},
		{Point, "x,y\n\"1,234\",5\n7.5,6\n", []float64{1234, 7.5}},
	} {
		path := filepath.Join(t.TempDir(), "d.csv")
		if err := os.WriteFile(path, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		cols, err := Options{Decimal: c.decimal}.Read(path)
		if err != nil {
			t.Errorf("%q: %v", c.text, err)
			continue
		}
		got, err := cols.Get("x").Float64s()
		if err != nil || len(got) != len(c.want) {
			t.Errorf("%q: %v, %v", c.text, got, err)
			continue
		}
		for i, want := range c.want {
			if got[i] != want {
				t.Errorf("%q: %v, want %v", c.text, got[i], want)
			}
		}
	}
	for text, decimal := range map[string]string{"x\ty\n1,23\t5\n": Point, "x\ty\n1.5\t5\n": Comma, "x\ty\n,5\t5\n": Point} {
		path := filepath.Join(t.TempDir(), "d.csv")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		cols, err := Options{Decimal: decimal}.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		if x, err := cols.Get("x").Float64s(); err == nil || !strings.Contains(err.Error(), "number") {
			t.Errorf("%q with a decimal %s: %v, %v", text, decimal, x, err)
		}
	}
}

func TestSheetIsSaid(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.xlsx")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	z := zip.NewWriter(f)
	sheet := func(x string) string {
		return `<worksheet><sheetData><row r="1"><c r="A1" t="inlineStr"><is><t>x</t></is></c></row><row r="2"><c r="A2"><v>` + x + `</v></c></row></sheetData></worksheet>`
	}
	for name, text := range map[string]string{
		"xl/workbook.xml": `<workbook xmlns:r="http://schemas.openxmlformats.org/officeDocument/2006/relationships"><sheets>` +
			`<sheet name="old" r:id="a"/><sheet name="new" r:id="b"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="a" Target="worksheets/1.xml"/><Relationship Id="b" Target="worksheets/2.xml"/></Relationships>`,
		"xl/worksheets/1.xml":        sheet("1"), "xl/worksheets/2.xml": sheet("2"),
	} {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path); err == nil || !strings.Contains(err.Error(), `the sheets "old" and "new" have data: a data file is one table: --sheet NAME`) {
		t.Errorf("two sheets: %v", err)
	}
	cols, err := Options{Sheet: "new"}.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	sameColumns(t, "a sheet", cols, Columns{i64("x", []int{1}, 2)})
	if _, err := (Options{Sheet: "New"}).Read(path); err == nil || !strings.Contains(err.Error(), `no sheet "New" (sheets: old, new)`) {
		t.Errorf("a sheet that isn't there: %v", err)
	}
}
