package datafile

import (
	"archive/zip"
	"bytes"
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"
)

// workbook returns a workbook of one sheet, with number formats that the styles 1, 2, … of its cells have.
func workbook(t *testing.T, formats []string, sheet string) []byte {
	t.Helper()
	styles := `<styleSheet><numFmts>`
	for i, code := range formats {
		styles += fmt.Sprintf(`<numFmt numFmtId="%d" formatCode="%s"/>`, 164+i, html.EscapeString(code))
	}
	styles += `</numFmts><cellXfs><xf numFmtId="0"/>`
	for i := range formats {
		styles += fmt.Sprintf(`<xf numFmtId="%d"/>`, 164+i)
	}
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range map[string]string{
		"xl/workbook.xml":            `<workbook xmlns:r="r"><sheets><sheet name="a" r:id="a"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="a" Target="worksheets/1.xml"/></Relationships>`,
		"xl/styles.xml":              styles + `</cellXfs></styleSheet>`,
		"xl/worksheets/1.xml":        `<worksheet><sheetData>` + sheet + `</sheetData></worksheet>`,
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
	return b.Bytes()
}

// TestExcelTimes checks that a number is read as its format displays it, including the time of day.
func TestExcelTimes(t *testing.T) {
	for _, c := range []struct{ format, number, want string }{
		{"yyyy-mm-dd hh:mm", "45382.586921296294", "2024-03-31 14:05:10"},
		{"m/d/yyyy", "45382", "2024-03-31"},
		{"h:mm", "0.5", "12:00:00"},
		{"h:mm", "45382.5", "2024-03-31 12:00:00"},
		{`[$-407]mmm\ yy;@`, "45382", "2024-03-31"},
		{"mmmm", "45382", "2024-03-31"},
		{"[h]:mm", "1.5", "1.5"},
		{"mm:ss", "0.25", "0.25"},
		{`0.0\d`, "45382.5", "45382.5"},
		{`0.0\ "days"`, "2.5", "2.5"},
		{"#,##0.00_d", "2.5", "2.5"},
		{"0.0;yyyy", "2.5", "2.5"},
		{"General", "2.5", "2.5"},
	} {
		text := `<row r="1"><c r="A1" t="str"><v>x</v></c></row><row r="2"><c r="A2" s="1"><v>` + c.number + `</v></c></row>`
		cols, err := Options{}.parseExcel("d.xlsx", workbook(t, []string{c.format}, text))
		if err != nil {
			t.Fatal(err)
		}
		if got := cols.Get("x").Text(0); got != c.want {
			t.Errorf("%s in the format %s is %s, want %s", c.number, c.format, got, c.want)
		}
	}
}

// TestExcelPaddedNumbers checks that numeric cells are spelled as their formats display them, unless that rounds.
func TestExcelPaddedNumbers(t *testing.T) {
	sheet := `<row r="1"><c r="A1" t="str"><v>plot</v></c></row>`
	for i, c := range [][2]string{{"0", "1.1000000000000001"}, {"1", "1.1000000000000001"}, {"1", "1.234"}, {"2", "2"}, {"3", "2.5"}} {
		sheet += fmt.Sprintf(`<row r="%d"><c r="A%[1]d" s="%s"><v>%s</v></c></row>`, i+2, c[0], c[1])
	}
	cols, err := Options{}.parseExcel("d.xlsx", workbook(t, []string{"0.00", "#,##0.0", "0.00%"}, sheet))
	if err != nil {
		t.Fatal(err)
	}
	c := cols.Get("plot")
	got, err := c.Spellings()
	if want := []string{"1.1", "1.10", "1.234", "2.0", "2.5"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("spelled %q, %v, want %q", got, err, want)
	}
	if want := []float64{1.1, 1.1, 1.234, 2, 2.5}; !slices.Equal(c.F64, want) {
		t.Errorf("values %v, want %v", c.F64, want)
	}
}

// TestExcelCodes checks that a number in a text cell also serves as a label, spelled as written.
func TestExcelCodes(t *testing.T) {
	row := func(line int, code, version string) string {
		return fmt.Sprintf(`<row r="%d"><c r="A%[1]d" t="inlineStr"><is><t>%[2]s</t></is></c><c r="B%[1]d" t="inlineStr"><is><t>%[3]s</t></is></c><c r="C%[1]d"><v>7</v></c></row>`, line, code, version)
	}
	cols, err := Options{}.parseExcel("d.xlsx", workbook(t, nil, strings.Replace(row(1, "code", "version"), "<v>7</v>", "<v>x</v>", 1)+row(2, "1010", "1.9")+row(3, "01010", "1.10")))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]string{"code": {"1010", "01010"}, "version": {"1.9", "1.10"}, "x": {"7", "7"}} {
		c := cols.Get(name)
		c.ToNumbers()
		if got := []string{c.Text(0), c.Text(1)}; !slices.Equal(got, want) || c.F64 == nil && c.I64 == nil {
			t.Errorf("%s: %q, want %q as numbers and as names", name, got, want)
		}
	}
}
