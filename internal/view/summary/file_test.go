package summary_test

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"math"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// TestWriteFile checks that a file has one row per parameter in the model's order, with names as text, numbers in full
// precision, and empty cells for missing values.
func TestWriteFile(t *testing.T) {
	s := many(50)
	names := []string{`=HYPERLINK("x")`, "+1", "a\nb", `"quoted", & <so on>`, "Gießen 東京"}
	for i, name := range names {
		s.Parameters[i].Label = name
	}
	s.Parameters[5].SD, s.Parameters[5].ESSBulk, s.Parameters[5].RHat = 0, 4000, math.NaN()
	s.Parameters[6].Mean, s.Parameters[7].Mean = math.Pi*1e-200, math.Inf(1)
	s.Parameters[20].RHat = 1.7 // the first row on a screen
	for _, format := range summary.FileFormats {
		rows := written(t, s, format)
		if len(rows) != 1+len(s.Parameters)-2 { // two are fixed
			t.Fatalf("%s: %d rows of %d parameters", format, len(rows), len(s.Parameters))
		}
		if got := fmt.Sprint(rows[0]); got != "[parameter mean sd median q5 q95 ess_bulk ess_tail r_hat mcse_mean]" {
			t.Errorf("%s: the header is %s", format, got)
		}
		for i, name := range names {
			want := name
			if format == "csv" && i < 2 { // a leading apostrophe marks a CSV cell as text
				want = "'" + name
			}
			if name == "a\nb" && format == "csv" {
				want = `a\nb`
			}
			if got := rows[1+i][0]; got != want {
				t.Errorf("%s: %q is called %q", format, want, got)
			}
		}
		for i := range rows[1:22] {
			p := &s.Parameters[i]
			if got, err := strconv.ParseFloat(rows[1+i][1], 64); err != nil || got != p.Mean {
				t.Errorf("%s: the mean of %s is %s, want %v", format, p.Label, rows[1+i][1], p.Mean)
			}
		}
		if constant := rows[6]; constant[2] != "0" || constant[6] != "" || constant[8] != "" {
			t.Errorf("%s: a constant is %q", format, constant)
		}
	}
}

// written returns the cells of a summary's file.
func written(t *testing.T, s *results.Summary, format string) [][]string {
	t.Helper()
	var b bytes.Buffer
	if err := summary.WriteFile(&b, format, s, summary.View{Sort: summary.Worst}); err != nil {
		t.Fatal(err)
	}
	if format == "csv" {
		rows, err := csv.NewReader(&b).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	z, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	file, err := z.Open("xl/worksheets/sheet1.xml")
	if err != nil {
		t.Fatal(err)
	}
	var sheet struct {
		Rows []struct {
			Cells []struct {
				Place  string `xml:"r,attr"`
				Type   string `xml:"t,attr"`
				Number string `xml:"v"`
				Text   string `xml:"is>t"`
			} `xml:"c"`
		} `xml:"sheetData>row"`
	}
	if err := xml.NewDecoder(file).Decode(&sheet); err != nil {
		t.Fatal(err)
	}
	var rows [][]string
	for _, r := range sheet.Rows {
		row := make([]string, len(sheet.Rows[0].Cells))
		for _, c := range r.Cells {
			if (c.Type == "inlineStr") == (c.Text == "") {
				t.Errorf("%s has the type %q, the text %q and the number %s", c.Place, c.Type, c.Text, c.Number)
			}
			row[c.Place[0]-'A'] = c.Text + c.Number
		}
		rows = append(rows, row)
	}
	return rows
}
