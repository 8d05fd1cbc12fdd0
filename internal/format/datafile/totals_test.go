package datafile

import (
	"fmt"
	"strings"
	"testing"
)

// TestTotal checks that a final row of totals is dropped, and that a row that is merely labelled as such gets a note.
func TestTotal(t *testing.T) {
	for _, c := range []struct {
		text  string
		rows  int
		about string
	}{
		{"city,n,price\nLinz,3,1.5\nWien,4,2.25\nTotal,7,3.75\n", 2, `the last row of the data (line 4), "Total", has the sums of the others and is left out`},
		{"city,n,price\nLinz,3,1.5\nWien,4,2.25\nTotal:,7,\n,,\n", 2, "has the sums"},
		{"city;n;price\nLinz;3;1.500,50 €\nWien;;2,25 €\nSumme;;1.502,75 €", 2, `"Summe", has the sums`},
		{"city,price\nLinz,1.26\nWien,2.26\nGesamt,3.5\n", 2, "has the sums"}, // rounded
		{"city,n\nLinz,3\nTotal,3\n", 1, "has the sums"},
		{"city,n\nLinz,3\nWien,4\nTotal,8\n", 3, `the last row of the data (line 4) is called "Total": remove it unless it is an observation`},
		{"city,n\nTotal,3\n", 1, "is called"},
		{"city,n\nTotal,7\nLinz,3\nWien,4\n", 3, ""},
		{"city,n\nLinz,3\nWien,4\nTotals Ltd,7\n", 3, ""},
		{"city,n\nLinz,3\nWien,4\n", 2, ""},
	} {
		cols, err := readText(t, "d.csv", c.text)
		if err != nil {
			t.Errorf("%q: %v", c.text, err)
			continue
		}
		if city := cols.Get("city"); city.Len() != c.rows || !strings.Contains(city.About, c.about) || (city.About == "") != (c.about == "") {
			t.Errorf("%q: %d rows with the note %q, want %d with %q", c.text, city.Len(), city.About, c.rows, c.about)
		}
	}
}

// TestExcelRows checks that empty rows, a title above the table and unnamed cells beside it are ignored.
func TestExcelRows(t *testing.T) {
	sheet := ""
	for line, cells := range map[int]string{2: "Sales of 2024", 4: "city|n", 5: "Linz|3||a remark", 7: "Wien|4", 8: "Total|7"} {
		row := ""
		for i, cell := range strings.Split(cells, "|") {
			row += fmt.Sprintf(`<c r="%c%d" t="inlineStr"><is><t>%s</t></is></c>`, 'C'+i, line, cell)
		}
		sheet = strings.Join([]string{sheet, fmt.Sprintf(`<row r="%d">%s</row>`, line, row)}, "\n")
	}
	rows := strings.Split(strings.TrimSpace(sheet), "\n")
	sorted := make([]string, 9)
	for _, row := range rows {
		var line int
		if _, err := fmt.Sscanf(row, `<row r="%d">`, &line); err != nil {
			t.Fatal(err)
		}
		sorted[line] = row
	}
	cols, err := Options{}.parseExcel("d.xlsx", workbook(t, nil, strings.Join(sorted, "")))
	if err != nil {
		t.Fatal(err)
	}
	city, n := cols.Get("city"), cols.Get("n")
	if city == nil || n == nil || fmt.Sprint(city.Strings, n.I64) != "[Linz Wien] [3 4]" || !strings.Contains(n.About, "line 8") || n.Place(1) != "column n, row 2 (line 7)" {
		t.Errorf("%+v", cols)
	}
}
